//! Endpoints for the grants of a user or a client.

use futures::future::BoxFuture;
use janua_base::ids::UserId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::request::query::Query;
use janua_http::response::output::{Data, Done};
use janua_http::types::pagination::{ListId, PageInfo, PageQuery};
use janua_openid_state::{GrantInfo, RevokeGrant};
use janua_state::frame::pagination::PageRequest;
use janua_state::frame::permission::Permission;
use serde::Serialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::READ;
use super::clients::client_of_path;
use crate::protocol::provider;

const USERS_READ: &Permission = &Permission::new("users:read");
pub(super) const READ_USERS: Access = Access::Permission(USERS_READ);
const WRITE_USERS: Access = Access::Permission(&Permission::new("users:write"));

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/users/me/grants", Access::Session, Limit::Api, list_of_user)
            .describes("List the clients that the current user has authorized"),
        delete("/users/me/grants/{grantId}", Access::Session, Limit::Revocation, revoke)
            .describes("Revoke a grant of the current user, with its tokens and its consent"),
        get("/users/{userId}/grants", READ_USERS, Limit::Api, list_of_user)
            .describes("List the clients that a user has authorized"),
        delete("/users/{userId}/grants/{grantId}", WRITE_USERS, Limit::Revocation, revoke)
            .describes("Revoke a grant of a user, with its tokens and its consent"),
        get("/clients/{clientId}/grants", READ, Limit::Api, list_of_client)
            .describes("List the grants of an OAuth client"),
    ]
}

/// A user's authorization of a client.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct Grant {
    /// Unique id of the grant.
    #[schema(example = "grt_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Present in the list of a client's grants.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    user_id: Option<String>,
    /// Present in the list of a client's grants, if the caller has `users:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "user@example.com")]
    user_email: Option<String>,
    /// The id of the client, or the URL of its metadata document.
    #[schema(example = "cli_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    client_id: String,
    /// Name of the client that the user has authorized.
    #[schema(example = "Grafana")]
    client_name: String,
    /// Scopes that the user has granted to the client.
    #[schema(example = json!(["openid", "email"]))]
    scopes: Vec<String>,
    /// Time at which the user first authorized the client.
    #[schema(format = DateTime)]
    created_at: String,
    /// Time of the last authorization or token request.
    #[schema(format = DateTime)]
    last_used_at: String,
}

/// One page of grants.
#[derive(Serialize, ToSchema)]
struct Grants {
    /// Grants on this page. Each records that a user has authorized a client.
    grants: Vec<Grant>,
    #[serde(flatten)]
    page: PageInfo,
}

impl From<GrantInfo> for Grant {
    fn from(GrantInfo { grant, client, email, .. }: GrantInfo) -> Self {
        Self {
            id: grant.id.to_string(),
            user_id: Some(grant.user.to_string()),
            user_email: email,
            client_id: client.client_id(),
            client_name: client.settings.name,
            scopes: grant.scopes(),
            created_at: grant.created.to_string(),
            last_used_at: grant.last_used.to_string(),
        }
    }
}

/// The user in the path, or else the current one.
fn user_of(call: &Call) -> Result<UserId, Error> {
    match call.parameters.get("userId") {
        Some(_) => call.parameter("userId"),
        None => Ok(call.session()?.user()),
    }
}

async fn list_of_user(call: Call, Query(page): Query<PageQuery>) -> Result<Data<Grants>, Error> {
    let user = user_of(&call)?;
    let list = ListId::new(&call, "grants", &user);
    let found = provider(&call)?.grants_of_user(user, &list.request(page)?).await?;
    let (mut grants, page) = list.split::<_, Grant>(found);
    grants.iter_mut().for_each(|grant| grant.user_id = None);
    Ok(Data(Grants { grants, page }))
}

/// Lists all grants of a user, for the export of the account.
pub(super) fn export(call: &Call, user: UserId) -> BoxFuture<'_, Result<Vec<Value>, Error>> {
    Box::pin(async move {
        let all = provider(call)?.grants_of_user(user, &PageRequest::all()).await?;
        Ok(all.items.into_iter().map(|one| json!(Grant { user_id: None, ..one.into() })).collect())
    })
}

async fn list_of_client(call: Call, Query(page): Query<PageQuery>) -> Result<Data<Grants>, Error> {
    let client = client_of_path(&call).await?;
    let list = ListId::new(&call, "clientGrants", &client);
    let found = provider(&call)?.grants_of_client(client, &list.request(page)?).await?;
    let (grants, page) = list.split(found);
    Ok(Data(Grants { grants, page }))
}

async fn revoke(call: Call, _: Empty) -> Result<Done, Error> {
    let user = user_of(&call)?;
    let id = call.parameter("grantId")?;
    call.propose(RevokeGrant { user, id }).await?;
    Ok(Done("Grant revoked successfully"))
}
