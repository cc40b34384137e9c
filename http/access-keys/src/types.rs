//! Requests and responses of the endpoints that manage keys.

use garde::Validate;
use janua_access_keys_state::{self as records, Authority};
use janua_base::secret::Secret;
use janua_http::response::serialize;
use janua_http::types::fields::{Permissions, RequiredName, Role, Time};
use janua_http::types::pagination::PageInfo;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A new personal key.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "name": "Laptop" })))]
pub(crate) struct CreatePersonalKeyRequest {
    /// Display name of the key.
    #[garde(dive)]
    pub name: RequiredName,
    /// Id of the organization in which the key acts. Without it, the key has no permissions.
    #[garde(skip)]
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    pub organization_id: Option<String>,
    /// Permissions of the key; none by default. Each counts only while the user holds it in the
    /// organization.
    #[garde(dive)]
    pub permissions: Option<Permissions>,
    /// Expiry of the key. The tenant setting `accessKeys.maxTtl` is the default and the maximum
    /// lifetime.
    #[garde(dive)]
    pub expires_at: Option<Time>,
}

/// A new key of an organization.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "name": "CI", "role": "member" })))]
pub(crate) struct CreateOrganizationKeyRequest {
    /// Display name of the key.
    #[garde(dive)]
    pub name: RequiredName,
    /// Role whose current permissions the key grants: a system role, or the id of a custom role.
    #[garde(dive)]
    pub role: Role,
    /// Expiry of the key. The tenant setting `accessKeys.maxTtl` is the default and the maximum
    /// lifetime.
    #[garde(dive)]
    pub expires_at: Option<Time>,
}

/// An access key.
#[derive(Serialize, ToSchema)]
pub(crate) struct AccessKey {
    // A request may repeat these fields, but not `permissions` or `role` of the other kind of key.
    #[serde(flatten)]
    fields: AccessKeyFields,
    /// Permissions of a personal key. Absent for the key of an organization.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = json!(["content:read"]))]
    permissions: Option<Vec<String>>,
    /// Role whose permissions the key of an organization grants. Absent for a personal key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "member")]
    role: Option<String>,
}

/// The fields that both kinds of access key have.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct AccessKeyFields {
    /// Unique id of the key. A rotation keeps it.
    #[schema(example = "ak_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Display name of the key.
    #[schema(example = "CI")]
    name: String,
    /// The first characters of the secret.
    #[schema(example = "jak_1_Xq3v9T")]
    prefix: String,
    /// Id of the user who owns a personal key; `null` for the key of an organization.
    #[schema(example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    user_id: Option<String>,
    /// Id of the organization in which the key acts; `null` for a personal key without one.
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    /// The user who has created or last rotated it; null for a server.
    #[schema(example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    author_id: Option<String>,
    /// Time at which the key was created.
    #[schema(format = DateTime)]
    created_at: String,
    /// Time at which the key expires. A rotation keeps it.
    #[schema(format = DateTime)]
    expires_at: String,
    /// The key itself. Only the response to a creation or rotation contains it.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize::optional_secret"
    )]
    #[schema(value_type = Option<String>, nullable = false, example = "jak_1_Xq3v9T…")]
    key: Option<Secret>,
}

impl From<records::AccessKey> for AccessKey {
    fn from(key: records::AccessKey) -> Self {
        let (permissions, role) = match &key.authority {
            Authority::User { permissions, .. } => {
                (Some(permissions.iter().map(ToString::to_string).collect()), None)
            }
            Authority::Role { role, .. } => (None, Some(role.name())),
        };
        let fields = AccessKeyFields {
            id: key.id.to_string(),
            user_id: key.authority.user().map(|id| id.to_string()),
            organization_id: key.authority.organization().map(|id| id.to_string()),
            author_id: key.author_id().map(|id| id.to_string()),
            name: key.name,
            prefix: key.prefix,
            created_at: key.created.to_string(),
            expires_at: key.expires.to_string(),
            key: None,
        };
        Self { fields, permissions, role }
    }
}

impl From<(records::AccessKey, Secret)> for AccessKey {
    fn from((key, secret): (records::AccessKey, Secret)) -> Self {
        let mut shown = Self::from(key);
        shown.fields.key = Some(secret);
        shown
    }
}

/// A page of access keys.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct AccessKeyList {
    /// Access keys on this page. Expired keys are omitted.
    pub access_keys: Vec<AccessKey>,
    #[serde(flatten)]
    pub page: PageInfo,
}
