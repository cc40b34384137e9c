//! The users of a tenant whom an import has created, in pages that are large enough for a comparison with their source.

use garde::Validate;
use janua_base::ids::{OrganizationId, UserId};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::Error;
use janua_http::request::query::Query;
use janua_http::response::output::Data;
use janua_http::types::fields::{self, FieldValue};
use janua_identity::users::{KnownUser, Users};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::addressed;

pub(super) fn endpoint() -> Endpoint {
    get("/admin/tenants/{tenantId}/users/imported", Access::Operator, Limit::Api, list)
        .describes("List a tenant's imported users with their former ids and organizations")
}

async fn list(
    call: Call,
    Query(query): Query<ImportedUsersQuery>,
) -> Result<Data<ImportedUsers>, Error> {
    let (users, next_cursor) =
        Users::of(&addressed(&call).await?).imported(query.cursor.value()?).await?;
    Ok(Data(ImportedUsers { users: users.into_iter().map(Into::into).collect(), next_cursor }))
}

/// Request for a page of imported users.
#[derive(Deserialize, Validate, ToSchema)]
pub struct ImportedUsersQuery {
    /// The `nextCursor` of the previous page.
    #[garde(dive)]
    cursor: Option<fields::UserId>,
}

/// A page of imported users.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ImportedUsers {
    /// The imported ones among the next 2,000 users.
    users: Vec<ImportedUser>,
    /// Value of `cursor` for the next page, if there may be one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, nullable = false, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    next_cursor: Option<UserId>,
}

/// A user whom an import has created.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ImportedUser {
    /// Id in the former system. For a user who has kept an id of Janua, or had none, it is the id in Janua.
    #[schema(example = "user_2abc")]
    former_id: String,
    /// Present email address of the user.
    #[schema(example = "alice@example.com")]
    email: Option<String>,
    /// Present username of the user.
    #[schema(example = "alice")]
    username: Option<String>,
    /// The organizations of which the user is a member.
    organizations: Vec<ImportedUserOrganization>,
}

/// An organization of an imported user.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ImportedUserOrganization {
    /// Id of the organization in Janua.
    #[schema(value_type = String, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: OrganizationId,
    /// Its id in the former system, if it was imported.
    #[schema(example = "org_2abc")]
    former_id: Option<String>,
    /// The main role of the user.
    #[schema(example = "member")]
    role: String,
}

impl From<KnownUser> for ImportedUser {
    fn from(KnownUser { user, memberships }: KnownUser) -> Self {
        let organizations =
            memberships.into_iter().map(|(member, former_id)| ImportedUserOrganization {
                id: member.organization,
                former_id,
                role: member.role.name(),
            });
        Self {
            former_id: user.former_id.unwrap_or_else(|| user.profile.id.to_string()),
            email: user.profile.email,
            username: user.profile.username,
            organizations: organizations.collect(),
        }
    }
}
