//! The applications of a tenant, as they treat one user.

use janua_http::call::Call;
use janua_http::endpoint::{Endpoint, Limit, get};
use janua_http::error::Error;
use janua_http::request::query::Query;
use janua_http::response::output::Data;
use janua_http::types::pagination::{ListId, PageInfo, PageQuery};
use janua_http::types::resources::LoginBlocker;
use janua_openid_state::Client;
use janua_state::identity::applications::ApplicationBlocker;
use serde::Serialize;
use utoipa::ToSchema;

use super::grants::READ_USERS;
use crate::protocol::provider;

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/users/{userId}/applications", READ_USERS, Limit::Api, list)
            .describes("List the applications, each with the rules by which it refuses a user"),
    ]
}

/// One page of applications.
#[derive(Serialize, ToSchema)]
struct UserApplications {
    /// Clients of all kinds, oldest first.
    applications: Vec<UserApplication>,
    #[serde(flatten)]
    page: PageInfo,
}

/// An application, with the rules by which it refuses a user.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct UserApplication {
    /// Unique id of the client.
    #[schema(example = "cli_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// The `clientId`. It equals `id`, unless you chose one at creation.
    #[schema(example = "grafana")]
    client_id: String,
    /// Name of the application, as users see it.
    #[schema(example = "Grafana")]
    name: String,
    /// URL of the application's logo; `null` if there is none.
    #[schema(example = "https://app.example.com/logo.png")]
    logo_url: Option<String>,
    /// URL of the application's home page; `null` if there is none.
    #[schema(example = "https://app.example.com/")]
    home_url: Option<String>,
    /// Rules of this application that block the user; empty if it admits the user.
    blockers: Vec<LoginBlocker>,
}

impl From<(Client, Vec<ApplicationBlocker>)> for UserApplication {
    fn from((client, blockers): (Client, Vec<ApplicationBlocker>)) -> Self {
        Self {
            id: client.id.to_string(),
            client_id: client.client_id(),
            name: client.settings.name,
            logo_url: client.settings.logo_url,
            home_url: client.settings.home_url,
            blockers: blockers.into_iter().map(Into::into).collect(),
        }
    }
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<UserApplications>, Error> {
    let user = call.parameter("userId")?;
    let list = ListId::new(&call, "applications", &user);
    let (applications, page) =
        list.split(provider(&call)?.applications_of(user, &list.request(page)?).await?);
    Ok(Data(UserApplications { applications, page }))
}
