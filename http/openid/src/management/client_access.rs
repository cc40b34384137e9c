//! The access rule of a client, and its check for one user.

use std::str::FromStr;

use garde::Validate;
use janua_http::call::Call;
use janua_http::error::{Detail, Error};
use janua_http::request::input::StrictJson;
use janua_http::request::json;
use janua_http::response::output::Data;
use janua_http::types::fields::{FieldValue, IpRanges, UserId};
use janua_openid_state::{AccessRule, AllowList, MfaRule};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::client_options::ClientMfa;
use super::client_types::set;
use super::clients::client_of_path;
use crate::protocol::provider;

/// The rule for the users of a client. In a change, absent fields stay.
#[derive(Default, Serialize, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ClientAccess {
    /// Groups, users and organizations that may sign in; `null` admits every user. Empty lists
    /// admit nobody. A new client with `forwardAuth` or `saml` needs this field.
    #[serde(deserialize_with = "json::nullable_object")]
    #[garde(dive)]
    allow: Option<Option<ClientAllowList>>,
    /// Factor that a login needs: any second factor with `required`, or a `passkey`. The default is
    /// `optional`.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(skip)]
    mfa: Option<Option<ClientMfa>>,
    /// An empty list allows every IP address.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(dive)]
    allowed_ip_ranges: Option<IpRanges>,
    /// True if impersonated sessions may sign in.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(skip)]
    impersonation: Option<bool>,
}

/// One match admits. A missing list is empty, and empty lists admit nobody.
#[derive(Default, Serialize, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ClientAllowList {
    /// Ids of the groups whose members may sign in.
    #[garde(length(max = 100))]
    #[schema(max_items = 100, example = json!(["grp_01jhmz5ajs9p9tbgc0n4d5x9xq"]))]
    group_ids: Option<Vec<String>>,
    /// Ids of the users who may sign in, even with an unverified email address.
    #[garde(length(max = 1000))]
    #[schema(max_items = 1000, example = json!(["usr_01jhmz5ajs9p9tbgc0n4d5x9xq"]))]
    user_ids: Option<Vec<String>>,
    /// Ids of the organizations whose members may sign in, unless they are suspended.
    #[garde(length(max = 100))]
    #[schema(max_items = 100, example = json!(["org_01jhmz5ajs9p9tbgc0n4d5x9xq"]))]
    organization_ids: Option<Vec<String>>,
}

/// Parses the ids in a field of a request.
pub(super) fn parse_ids<T: FromStr>(
    field: &str,
    texts: &Option<Vec<String>>,
) -> Result<Option<Vec<T>>, Error> {
    let parse =
        |texts: &[String]| texts.iter().map(|text| text.parse()).collect::<Result<Vec<T>, _>>();
    let ids = texts.as_deref().map(parse).transpose();
    ids.map_err(|_| Error::invalid(vec![Detail::new(field, "contains an invalid id")]))
}

impl ClientAccess {
    /// True if the request has the field `allow`, even as `null`.
    pub fn has_allow(&self) -> bool {
        self.allow.is_some()
    }

    /// Returns a function that applies the sent fields.
    pub fn changes(&self) -> Result<impl Fn(&mut AccessRule) + Sync + use<>, Error> {
        let allow = match &self.allow {
            Some(Some(lists)) => Some(Some(AllowList {
                groups: parse_ids("access.allow.groupIds", &lists.group_ids)?.unwrap_or_default(),
                users: parse_ids("access.allow.userIds", &lists.user_ids)?.unwrap_or_default(),
                organizations: parse_ids("access.allow.organizationIds", &lists.organization_ids)?
                    .unwrap_or_default(),
            })),
            Some(None) => Some(None),
            None => None,
        };
        let mfa = self.mfa.map(|mfa| mfa.map_or(MfaRule::Optional, Into::into));
        let ip_ranges = self.allowed_ip_ranges.value()?;
        let impersonation = self.impersonation;
        Ok(move |rule: &mut AccessRule| {
            set(&mut rule.allow, &allow);
            set(&mut rule.mfa, &mfa);
            set(&mut rule.ip_ranges, &ip_ranges);
            set(&mut rule.allows_impersonation, &impersonation);
        })
    }
}

/// The user whose access is checked.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AccessCheckRequest {
    /// Id of the user whose access is checked.
    #[garde(dive)]
    user_id: UserId,
}

/// The access of a user. Each login must also meet `allowedIpRanges`, and use the required factor.
#[derive(Serialize, ToSchema)]
pub struct AccessCheck {
    /// False if `GET /users/{userId}/applications` lists a blocker for the client.
    granted: bool,
    /// `everyone`, `user`, `group`, `organization`; or else `client_disabled`,
    /// `user_inactive`, `not_member`, `not_allowed`, `email_not_verified`, `mfa_required`.
    #[schema(example = "group")]
    reason: &'static str,
}

pub(super) async fn check(
    call: Call,
    StrictJson(body, _): StrictJson<AccessCheckRequest, AccessCheck>,
) -> Result<Data<AccessCheck>, Error> {
    let client = client_of_path(&call).await?;
    let user = body.user_id.value()?;
    let reason = provider(&call)?.check_access(client, user).await?;
    Ok(Data(AccessCheck { granted: reason.is_granted(), reason: reason.name() }))
}
