//! The lines of `POST /tenant/import`: permissions, organizations, roles, and users with their memberships.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use garde::Validate;
use janua_base::ids::OrganizationId;
use janua_http::error::{Detail, Error};
use janua_http::request::input::{Schemas, reference};
use janua_http::types::fields::{
    Domain, ExternalId, FieldValue, Name, RequiredName, SinglePermission, SystemRoles,
    TenantRoleKey, Time,
};
use janua_identity::single_sign_on::normalize_domain;
use janua_identity::users::{ForeignLine, ForeignOrganization, ForeignUser};
use janua_state::features::accounts::import::{
    ImportedPermission, ImportedRole, ImportedRoleMapping,
};
use janua_state::identity::role_mapping::RoleMapping;
use janua_state::identity::roles::{CustomRoleId, RoleKey, SystemRole, UpdatePermission};
use janua_state::identity::single_sign_on::MAX_DOMAINS;
use serde::Deserialize;
use serde_json::Value;
use utoipa::openapi::schema::{AnyOf, Object, Schema, Type};
use utoipa::openapi::{ArrayBuilder, ObjectBuilder, Ref, RefOr};
use utoipa::{PartialSchema, ToSchema};

use super::LineFormat;
use super::fields::{
    Fields, convert_numeric_ids, decode, empty_invalid_lists, invalid_entry, reject_unknown,
    schema_of, valid_entries, without_invalid,
};
use super::line::{self, ImportLine};
use super::memberships::{self, MembershipLine};
use crate::organizations::requests::{SettingsRequest, UpdateOrganizationRequest};

static PERMISSION: LazyLock<Object> =
    LazyLock::new(|| typed("permission", schema_of::<PermissionLine>()));
static ROLE: LazyLock<Object> = LazyLock::new(|| typed("role", schema_of::<RoleLine>()));
static SETTINGS: LazyLock<Object> = LazyLock::new(schema_of::<SettingsRequest>);
static DOMAIN: LazyLock<Object> = LazyLock::new(schema_of::<DomainLine>);
static ROLE_MAPPING: LazyLock<Object> = LazyLock::new(schema_of::<RoleMappingLine>);
static ORGANIZATION: LazyLock<Object> = LazyLock::new(|| {
    let mut schema = typed("organization", schema_of::<OrganizationLine>());
    for (name, field) in schema_of::<UpdateOrganizationRequest>().properties {
        schema.properties.entry(name).or_insert(field);
    }
    schema
});

/// Adds the required field `type` to the schema of a line.
fn typed(name: &str, mut schema: Object) -> Object {
    let field = ObjectBuilder::new().schema_type(Type::String).enum_values(Some([name]));
    schema.properties.insert("type".into(), field.description(Some("Type of the line.")).into());
    schema.required.push("type".into());
    schema
}

/// A line of any type.
pub struct TenantImportLine;

impl TenantImportLine {
    fn variants() -> [(&'static str, Object); 4] {
        let mut user = typed("user", schema_of::<ImportLine>());
        user.required.retain(|name| name != "type");
        let list = ArrayBuilder::new().items(Ref::from_schema_name(MembershipLine::name()));
        let text = "All memberships of the user. With `overwrite`, those in other imported organizations end.";
        user.properties.insert(memberships::FIELD.into(), list.description(Some(text)).into());
        [
            ("UserLine", user),
            ("PermissionLine", PERMISSION.clone()),
            ("OrganizationLine", ORGANIZATION.clone()),
            ("RoleLine", ROLE.clone()),
        ]
    }
}

impl PartialSchema for TenantImportLine {
    fn schema() -> RefOr<Schema> {
        let mut any = AnyOf::new();
        any.items.extend(Self::variants().map(|(name, _)| Ref::from_schema_name(name).into()));
        any.description = Some(
            "A user, permission, organization or role. It names only what exists or came earlier."
                .into(),
        );
        any.examples
            .push(serde_json::json!({ "type": "organization", "formerId": "42", "name": "Acme" }));
        Schema::AnyOf(any).into()
    }
}

impl ToSchema for TenantImportLine {
    fn schemas(schemas: &mut Schemas) {
        schemas.extend(Self::variants().map(|(name, schema)| (name.into(), schema.into())));
        reference::<MembershipLine>(schemas);
        reference::<DomainLine>(schemas);
        reference::<RoleMappingLine>(schemas);
    }
}

impl LineFormat for TenantImportLine {
    fn read(fields: Fields, losses: &mut Vec<Detail>) -> Result<ForeignLine, Error> {
        let line_type = fields.get("type").filter(|name| !name.is_null());
        Ok(match line_type.map_or(Some("user"), Value::as_str) {
            Some("user") => ForeignLine::User(user(fields, losses)?.into()),
            Some("permission") => ForeignLine::Permission(permission(fields, losses)?),
            Some("organization") => ForeignLine::Organization(organization(fields, losses)?.into()),
            Some("role") => ForeignLine::Role(role(fields, losses)?),
            _ => return Err(invalid("type", "must be user, permission, organization or role")),
        })
    }

    fn read_restrictions(fields: Fields) -> Option<ForeignLine> {
        line::restrictions(fields, user)
    }
}

fn invalid(field: &'static str, message: &'static str) -> Error {
    Error::invalid(vec![Detail::new(field, message)])
}

fn user(mut fields: Fields, losses: &mut Vec<Detail>) -> Result<ForeignUser, Error> {
    let list = fields.remove(memberships::FIELD);
    let mut user = line::read(fields, losses)?;
    user.account.memberships = memberships::read(list, losses)?;
    Ok(user)
}

fn permission(mut fields: Fields, losses: &mut Vec<Detail>) -> Result<ImportedPermission, Error> {
    reject_unknown(&fields, &PERMISSION, "")?;
    // Without refused `roles`, the default would give the permission to whoever creates an organization.
    let line: PermissionLine = without_invalid(&mut fields, &["id", "roles"], losses, decode)?;
    Ok(ImportedPermission(UpdatePermission {
        permission: line.id.value()?,
        name: line.name.value()?,
        description: line.description,
        category: line.category.value()?,
        roles: line.roles.value()?,
    }))
}

fn role(mut fields: Fields, losses: &mut Vec<Detail>) -> Result<ImportedRole, Error> {
    reject_unknown(&fields, &ROLE, "")?;
    convert_numeric_ids(&mut fields, &["organization"]);
    empty_invalid_lists(&mut fields, &["permissions"], losses);
    let line: RoleLine = without_invalid(&mut fields, &["key", "organization"], losses, decode)?;
    let key = line.key.value()?;
    if SystemRole::reserves(key.as_str()) {
        return Err(invalid(
            "key",
            "must not be that of a system role; a permission names those in `roles`",
        ));
    }
    Ok(ImportedRole {
        key,
        organization: line.organization.value()?,
        new_id: CustomRoleId::new(0, 0),
        name: line.name.value()?,
        description: line.description,
        permissions: line.permissions.map(|list| memberships::permissions(list, losses)),
    })
}

fn organization(
    mut fields: Fields,
    losses: &mut Vec<Detail>,
) -> Result<ForeignOrganization, Error> {
    // The defaults of the last three may admit more than the refused values.
    const ESSENTIAL: [&str; 5] = ["formerId", "name", "settings", "roleMapping", "omittedRemovals"];
    reject_unknown(&fields, &ORGANIZATION, "")?;
    if let Some(Value::Object(settings)) = fields.get("settings") {
        reject_unknown(settings, &SETTINGS, "settings.")?;
    }
    if let Some(Value::Object(mapping)) = fields.get("roleMapping") {
        reject_unknown(mapping, &ROLE_MAPPING, "roleMapping.")?;
    }
    convert_numeric_ids(&mut fields, &["formerId", "externalId"]);
    let line: OrganizationLine = without_invalid(&mut fields, &ESSENTIAL, losses, decode)?;
    let changes: UpdateOrganizationRequest =
        without_invalid(&mut fields, &ESSENTIAL, losses, decode)?;
    for domain in line.domains.iter().flatten().filter_map(Value::as_object) {
        reject_unknown(domain, &DOMAIN, "domains.")?;
    }
    let mut joining = BTreeMap::new();
    let domains = line.domains.map(|list| {
        valid_entries(list, "domains", MAX_DOMAINS, losses, |entry, losses| {
            let (name, domain) = domain(entry, losses)?;
            joining.extend(domain.auto_join.map(|allows_joining| (name.clone(), allows_joining)));
            Ok((name, domain.verified == Some(true)))
        })
    });
    if let Some(count) = line.omitted_removals.filter(|count| *count > 0) {
        let mut message = format!(
            "the export lacks the addresses of removed members ({count}), so a connection admits them again"
        );
        // With `autoJoin`, each of them could return at once.
        if joining.values().any(|allows_joining| *allows_joining) {
            message += "; autoJoin is off until you turn it on";
            joining.values_mut().for_each(|allows_joining| *allows_joining = false);
        }
        losses.push(Detail::new("omittedRemovals", message));
    }
    Ok(ForeignOrganization {
        former_id: line.former_id.value()?,
        id: line.id.and_then(|id| id.parse().ok()),
        created: line.created_at.value()?,
        changes: changes.try_into()?,
        domains: domains.map(FromIterator::from_iter),
        joining,
        role_mapping: line.role_mapping.map(role_mapping).transpose()?,
    })
}

fn role_mapping(line: RoleMappingLine) -> Result<ImportedRoleMapping, Error> {
    let keys = line.groups.into_iter().filter_map(|(group, key)| Some((group, key.parse().ok()?)));
    Ok(ImportedRoleMapping { default_role: line.default_role.value()?, groups: keys.collect() })
}

fn domain(entry: Value, losses: &mut Vec<Detail>) -> Result<(String, DomainLine), Error> {
    let Value::Object(mut fields) = entry else { return Err(invalid_entry("must be an object")) };
    let has_auto_join = fields.get("autoJoin").is_some_and(|value| !value.is_null());
    let mut line: DomainLine = without_invalid(&mut fields, &["domain"], losses, decode)?;
    // An invalid value must not keep the `true` of an earlier import.
    line.auto_join = line.auto_join.or(has_auto_join.then_some(false));
    Ok((normalize_domain(&line.domain.value()?)?, line))
}

/// A permission to be imported. It may replace a built-in one that can be deleted. An absent field changes nothing.
#[derive(Deserialize, Validate, ToSchema)]
struct PermissionLine {
    /// The permission, as roles and checks name it.
    #[garde(dive)]
    id: SinglePermission,
    /// Display name of the permission; its id by default.
    #[garde(dive)]
    name: Option<RequiredName>,
    /// Explanation of what the permission allows.
    #[garde(length(chars, max = 500))]
    #[schema(max_length = 500, example = "View the projects of an organization")]
    description: Option<String>,
    /// Group in which the permission is listed; `Application` by default.
    #[garde(dive)]
    category: Option<Name>,
    /// System roles that have the permission, with the higher ones; `owner` by default.
    #[garde(dive)]
    roles: Option<SystemRoles>,
}

/// A role to be imported. An absent field changes nothing.
#[derive(Deserialize, Validate, ToSchema)]
struct RoleLine {
    /// The key by which memberships name the role.
    #[garde(dive)]
    key: TenantRoleKey,
    /// The `formerId` of the organization of a custom role. Absent for a tenant role.
    #[garde(dive)]
    organization: Option<ExternalId>,
    /// Display name of the role; its key by default.
    #[garde(dive)]
    name: Option<RequiredName>,
    /// Note on the purpose of the role.
    #[garde(length(chars, max = 500))]
    #[schema(max_length = 500, example = "Reads and pays invoices")]
    description: Option<String>,
    /// Permissions that the role grants; at most 100.
    #[garde(skip)]
    #[schema(value_type = Option<Vec<String>>, example = json!(["org:invoices:create"]))]
    permissions: Option<Vec<Value>>,
}

/// An organization to be imported. An absent field changes nothing.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
struct OrganizationLine {
    /// Id in the former system, and the default of `externalId`. It identifies the organization in later lines and imports.
    #[garde(dive)]
    former_id: ExternalId,
    /// Display name of the organization.
    #[garde(dive)]
    name: RequiredName,
    /// Id from an export of Janua, which the organization keeps.
    #[garde(inner(custom(organization_id)))]
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: Option<String>,
    /// Time of creation in the former system.
    #[garde(dive)]
    created_at: Option<Time>,
    /// All domains of the organization. With `overwrite`, the others end.
    #[garde(skip)]
    #[schema(value_type = Option<Vec<DomainLine>>)]
    domains: Option<Vec<Value>>,
    /// Number of removed members whose addresses an export of Janua lacks. Above 0, it turns `autoJoin` off.
    #[garde(skip)]
    #[schema(example = 0)]
    omitted_removals: Option<u64>,
    /// The default role, and the roles of groups.
    #[garde(dive)]
    role_mapping: Option<RoleMappingLine>,
}

/// The role mapping of an imported organization. It names roles by key, as memberships do, so its custom roles must
/// have come earlier: send it in a second line of the organization, after them.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
struct RoleMappingLine {
    /// Key of the role of members who join by single sign-on or SCIM.
    #[garde(dive)]
    default_role: TenantRoleKey,
    /// The key of the role that each group adds; at most 200 entries.
    #[serde(default)]
    #[garde(custom(mapped_keys))]
    #[schema(example = json!({ "IT admins": "admin" }))]
    groups: BTreeMap<String, String>,
}

fn mapped_keys(groups: &BTreeMap<String, String>, (): &()) -> garde::Result {
    let max = RoleMapping::MAX_GROUPS;
    if groups.len() <= max && groups.values().all(|key| key.parse::<RoleKey>().is_ok()) {
        return Ok(());
    }
    Err(garde::Error::new(format!("must have at most {max} entries, each with the key of a role")))
}

fn organization_id(text: &str, (): &()) -> garde::Result {
    let message = "must be an id of Janua; other ids belong in formerId";
    text.parse::<OrganizationId>().map(drop).map_err(|_| garde::Error::new(message))
}

/// A domain of an imported organization.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
struct DomainLine {
    /// The part of email addresses after the `@`.
    #[garde(dive)]
    domain: Domain,
    /// True if the organization has proven that it owns the domain. It then manages the accounts of that domain.
    #[garde(skip)]
    verified: Option<bool>,
    /// True if each user with a verified email address in the domain may join. It needs `verified`.
    #[garde(skip)]
    auto_join: Option<bool>,
}
