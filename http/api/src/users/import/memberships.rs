//! The field `memberships` of an imported user.

use std::collections::HashSet;
use std::sync::LazyLock;

use garde::Validate;
use janua_http::error::{Detail, Error};
use janua_http::types::fields::{ExternalId, FieldValue, MAX_PERMISSIONS, Time};
use janua_state::features::accounts::import::ImportedMembership;
use janua_state::frame::permission::{Permission, Permissions};
use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;
use utoipa::openapi::schema::Object;

use super::fields::{
    convert_numeric_ids, decode, empty_invalid_lists, invalid_entry, reject_unknown, schema_of,
    valid_entries, without_invalid,
};

/// Name of the field.
pub const FIELD: &str = "memberships";

/// Maximum number of memberships, and of the roles of one, that reach the log. `apply` has the ordinary limits.
const MAX_ENTRIES: usize = 1000;

/// A membership of an imported user. An absent field changes nothing.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct MembershipLine {
    /// The `formerId` of the organization.
    #[garde(dive)]
    organization: ExternalId,
    /// Keys of system roles, of imported roles of the organization, and of tenant roles. A new membership needs one.
    #[garde(skip)]
    #[schema(value_type = Option<Vec<String>>, example = json!(["member", "billing_manager"]))]
    roles: Option<Vec<Value>>,
    /// Permissions that the member has without a role.
    #[garde(skip)]
    #[schema(value_type = Option<Vec<String>>, example = json!(["reports.view"]))]
    permissions: Option<Vec<Value>>,
    /// Time at which the user joined.
    #[garde(dive)]
    joined_at: Option<Time>,
}

/// Parses the list. Returns `None` if it is absent or no list.
pub fn read(
    list: Option<Value>,
    losses: &mut Vec<Detail>,
) -> Result<Option<Vec<ImportedMembership>>, Error> {
    static SCHEMA: LazyLock<Object> = LazyLock::new(schema_of::<MembershipLine>);
    let Some(Value::Array(list)) = list else {
        losses.extend(
            list.filter(|it| !it.is_null()).map(|_| Detail::new(FIELD, "must be an array")),
        );
        return Ok(None);
    };
    for fields in list.iter().filter_map(Value::as_object) {
        reject_unknown(fields, &SCHEMA, "memberships.")?;
    }
    let mut organizations = HashSet::new();
    Ok(Some(valid_entries(list, FIELD, MAX_ENTRIES, losses, |entry, losses| {
        let membership = parse(entry, losses)?;
        let is_first = organizations.insert(membership.organization.clone());
        if is_first { Ok(membership) } else { Err(invalid_entry("repeats an organization")) }
    })))
}

fn parse(entry: Value, losses: &mut Vec<Detail>) -> Result<ImportedMembership, Error> {
    let Value::Object(mut fields) = entry else { return Err(invalid_entry("must be an object")) };
    convert_numeric_ids(&mut fields, &["organization"]);
    empty_invalid_lists(&mut fields, &["roles", "permissions"], losses);
    let line: MembershipLine = without_invalid(&mut fields, &["organization"], losses, decode)?;
    let roles = line.roles.map(|keys| {
        valid_entries(keys, "roles", MAX_ENTRIES, losses, |key, _| {
            key.as_str()
                .unwrap_or_default()
                .parse()
                .map_err(|_| invalid_entry("must be the key of a role"))
        })
    });
    Ok(ImportedMembership {
        organization: line.organization.value()?,
        roles,
        permissions: line.permissions.map(|list| permissions(list, losses)),
        joined: line.joined_at.value()?,
    })
}

/// Parses the field `permissions` of a membership or a role.
pub fn permissions(list: Vec<Value>, losses: &mut Vec<Detail>) -> Permissions {
    Permissions::from_iter(valid_entries(
        list,
        "permissions",
        MAX_PERMISSIONS,
        losses,
        |text, _| Permission::parse_any(text.as_str().unwrap_or_default()).map_err(invalid_entry),
    ))
}
