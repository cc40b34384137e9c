//! Single sign-on of organizations: discovery and login. Connections, domains, the role mapping and SAML have files of their own.

mod connections;
mod domains;
mod role_mapping;
mod saml;

pub(crate) use role_mapping::parse_roles;

use garde::Validate;
use http::StatusCode;
use janua_base::ids::ConnectionId;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Json, plain_text};
use janua_http::request::query::Query;
use janua_http::response::output::{Data, WithCookies};
use janua_http::types::fields::{Email, FieldValue};
use janua_state::frame::permission::Permission;
use serde::{Deserialize, Serialize};
use url::form_urlencoded;
use utoipa::ToSchema;

use crate::upstream::{StartQuery, ToProvider, start_login};

const READ: Access = Access::Organization(&Permission::new("settings:read"));
const WRITE: Access = Access::Organization(&Permission::new("settings:write"));

/// The endpoints for single sign-on.
pub fn capability() -> Capability {
    Capability::new(endpoints())
        .with_path_example("connectionId", "conn_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .with_path_example("domain", "acme.example")
}

fn endpoints() -> Vec<Endpoint> {
    let mut endpoints = vec![
        post("/auth/sso/discover", Access::Public, Limit::Api, discover)
            .reads()
            .describes("Find the identity provider with which the owner of an address signs in"),
        get("/auth/sso/{connectionId}", Access::Public, Limit::SingleSignOn, start)
            .uses_flow_cookie()
            .describes("Redirect the browser to the identity provider of an organization")
            .sends(StatusCode::OK, "text/html", plain_text),
    ];
    endpoints.extend(connections::endpoints());
    endpoints.extend(domains::endpoints());
    endpoints.extend(role_mapping::endpoints());
    endpoints.extend(saml::endpoints());
    endpoints
}

/// Request to find the identity provider for an address.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({ "email": "alice@acme.example" })))]
pub struct DiscoverRequest {
    /// Email address that the user has entered. Only its domain counts.
    #[garde(dive)]
    email: Email,
}

/// Identity provider for an address. It depends only on the domain of the address.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Discovered {
    /// True if the organization accepts no other login.
    required: bool,
    /// The connection; absent if no organization with one has verified the domain.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(
        value_type = Option<String>, nullable = false,
        example = "conn_01jhmz5ajs9p9tbgc0n4d5x9xq"
    )]
    connection_id: Option<ConnectionId>,
    /// URL that starts the login. Add the parameter `redirect_uri`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(
        nullable = false,
        example = "https://id.example.com/auth/sso/conn_01jhmz5ajs9p9tbgc0n4d5x9xq"
    )]
    url: Option<String>,
}

async fn discover(
    call: Call,
    Json(body): Json<DiscoverRequest>,
) -> Result<Data<Discovered>, Error> {
    let tenant = call.tenant()?;
    let email = body.email.value()?;
    let found = tenant.discover(&email).await?;
    let url = found.map(|found| {
        let base = format!("{}/auth/sso/{}", tenant.urls().base, found.connection);
        if call.app.settings.default_tenant.as_ref() == Some(tenant.id()) {
            return base;
        }
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.append_pair("tenant_id", tenant.id().as_str());
        format!("{base}?{}", query.finish())
    });
    Ok(Data(Discovered {
        required: found.is_some_and(|found| found.is_required),
        connection_id: found.map(|found| found.connection),
        url,
    }))
}

async fn start(
    call: Call,
    Query(query): Query<StartQuery>,
) -> Result<WithCookies<ToProvider>, Error> {
    let connection: ConnectionId = call.parameter("connectionId")?;
    start_login(&call, query, &connection.to_string()).await
}
