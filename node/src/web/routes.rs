//! The axum router: the node's service, and the routes below `/auth` that the middleware of the SDKs has.

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{FromRef, Request, State};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, get, post};
use http::header::{CACHE_CONTROL, CONTENT_TYPE, COOKIE, SET_COOKIE, X_CONTENT_TYPE_OPTIONS};
use http::request::Parts;
use http::{HeaderValue, StatusCode};
use janua_http::browser::cookies;
use janua_http::error::Code;
use janua_pages::cookies::Cookie;
use janua_pages::hosted_flow::{HostedFlow, parameter};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tower_service::Service as _;

use super::page::Branding;
use super::rejection::{self, PRIVATE, Rejection};
use super::requests;
use super::visitor::{Credential, Visitor, client_address};
use crate::api::ApiError;
use crate::service::Service;
use crate::sessions::{Caller, Session, SessionOrganization, Sessions};

/// The script of the user button and the organization switcher. `sdk/typescript/scripts/elements.mjs` writes it.
const ELEMENTS: &str = include_str!("elements.js");

/// Maximum size of the body of a logout, which has at most a refresh token and its key.
const MAX_LOGOUT_BYTES: usize = 16 * 1024;

const NO_SNIFF: HeaderValue = HeaderValue::from_static("nosniff");

/// The state of the routes.
#[derive(Clone)]
struct Routes {
    sessions: Sessions,
    /// True if the routes serve the tenant of the first guard, unless that of `sessions` has a guard too.
    follows_guards: bool,
}

/// Selects the tenant at each request, because the application may create its guards after the router.
impl FromRef<Routes> for Sessions {
    fn from_ref(routes: &Routes) -> Self {
        let sessions = &routes.sessions;
        let guarded = sessions.0.guarded_tenants.lock();
        match guarded.first() {
            Some(first) if routes.follows_guards && !guarded.contains(&sessions.0.tenant) => {
                sessions.with_tenant(first.clone())
            }
            _ => sessions.clone(),
        }
    }
}

impl Sessions {
    /// Returns the router of [`Node::router`](crate::Node::router), whose routes below `/auth` serve this tenant, with
    /// these options.
    pub fn router<S>(&self) -> Router<S> {
        self.stateless_router().with_state(Routes { sessions: self.clone(), follows_guards: false })
    }

    /// Returns the router whose routes below `/auth` serve the tenant of the application's guards.
    pub(crate) fn router_of_guards<S>(&self) -> Router<S> {
        self.stateless_router().with_state(Routes { sessions: self.clone(), follows_guards: true })
    }

    fn stateless_router(&self) -> Router<Routes> {
        let service = Service::new(self.0.mount.clone(), self.0.peer_of);
        let prefix = self.prefix();
        // Without a prefix, the API has these paths too.
        let shared = |route: MethodRouter<Routes>| match prefix {
            "" => route.fallback_service(service.clone()),
            _ => route,
        };
        let routes = Router::new()
            .route("/auth/login", shared(get(log_in)))
            .route("/auth/logout", shared(post(log_out)))
            .route("/auth/switch", post(switch))
            .route("/auth/session", get(show_session))
            .route("/auth/elements.js", get(elements));
        match prefix {
            "" => routes.fallback_service(service),
            _ => routes.nest_service(prefix, service),
        }
    }

    /// Returns the path of the public URL; empty if it has none.
    fn prefix(&self) -> &str {
        self.0.public_url.strip_prefix(&self.0.origin).unwrap_or_default()
    }

    /// Returns the page in the parameter `returnTo`. A return to one of these routes would start the next login.
    fn return_url(&self, head: &Parts) -> String {
        let url = self.own_url(&query(head, "returnTo").unwrap_or_else(|| "/".into()));
        let is_route = url.starts_with(&format!("{}/auth/", self.0.origin));
        if is_route { self.own_url("/") } else { url }
    }
}

fn query(head: &Parts, name: &str) -> Option<String> {
    parameter(head.uri.query()?, name)
}

/// Converts the result of a route. The cause of an outage is only logged.
fn respond(head: &Parts, result: Result<impl IntoResponse, ApiError>) -> Response {
    let error = match result {
        Ok(response) => return response.into_response(),
        Err(error) if error.status() == StatusCode::SERVICE_UNAVAILABLE => {
            tracing::warn!(%error, path = head.uri.path(), "a route cannot reach the cluster");
            rejection::unavailable()
        }
        Err(error) => error,
    };
    Rejection::of(&error, &head.headers, None).into_response()
}

async fn log_in(State(sessions): State<Sessions>, head: Parts) -> Response {
    respond(&head, login_page(&sessions, &head).map(|url| Rejection::redirect(&url)))
}

fn login_page(sessions: &Sessions, head: &Parts) -> Result<String, ApiError> {
    if !requests::is_navigation(&head.headers) {
        let message = "Open this URL in a tab of your browser to sign in.";
        return Err(ApiError::new(StatusCode::FORBIDDEN, "navigation_required", message));
    }
    let mut flow = HostedFlow {
        organization: query(head, "organization"),
        asks_for_organization: query(head, "prompt").is_some_and(|it| it == "select_organization"),
        login_hint: query(head, "login_hint"),
        ..sessions.flow_to(&sessions.return_url(head))
    };
    if flow.organization.as_deref() == Some("none") {
        let message = "The parameter organization must be an id or a slug.";
        return Err(ApiError::of(Code::ValidationError, message));
    }
    let page = match query(head, "page").as_deref() {
        Some("sign-up") => "/ui/sign-up",
        Some("continue") => {
            flow.asks_for_organization |= flow.organization.is_none();
            "/ui/continue"
        }
        _ => "/ui/sign-in",
    };
    Ok(sessions.page_url(page, &flow))
}

async fn log_out(State(sessions): State<Sessions>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    if sessions.prefix().is_empty() {
        let body = to_bytes(body, MAX_LOGOUT_BYTES).await.unwrap_or_default();
        if is_for_api(&head, &body) {
            let mut service = Service::new(sessions.0.mount.clone(), sessions.0.peer_of);
            let Ok(response) = service.call(Request::from_parts(head, Body::from(body))).await;
            return response.into_response();
        }
    }
    respond(&head, end_session(&sessions, &head).await)
}

/// True for a logout of the API, which has the same path if the public URL has none.
fn is_for_api(head: &Parts, body: &[u8]) -> bool {
    let media_type = head.headers.get(CONTENT_TYPE);
    let has_json = media_type.is_some_and(|it| it.as_bytes().starts_with(b"application/json"));
    let names_token = || {
        serde_json::from_slice::<Value>(body).is_ok_and(|body| body.get("refreshToken").is_some())
    };
    requests::bearer(&head.headers).is_some()
        || (has_json && (names_token() || !head.headers.contains_key(COOKIE)))
}

/// After a failure the cookie stays, so that the visitor can repeat the logout.
async fn end_session(sessions: &Sessions, head: &Parts) -> Result<Response, ApiError> {
    if requests::is_foreign_change(head, &sessions.0.origin) {
        return Err(rejection::foreign_change());
    }
    let address = client_address(sessions, head)?;
    let mut ended = Vec::from_iter(sessions.end(&head.headers, address).await?);
    let mut response = Rejection::redirect(&sessions.return_url(head)).into_response();
    // Beside a token, the cookie belongs to another session.
    if requests::bearer(&head.headers).is_some() {
        return Ok(response);
    }
    // The application has one logout. Without this, the guards of its other tenants would still admit the browser.
    let mut others = sessions.0.guarded_tenants.lock().clone();
    others.retain(|tenant| *tenant != sessions.0.tenant);
    for other in others {
        match sessions.with_tenant(other).end(&head.headers, address).await {
            Ok(tenant) => ended.extend(tenant),
            // A deleted or suspended tenant admits nobody, and must not prevent the logout from the others.
            Err(error) if error.status().is_client_error() && !error.is_transient() => {}
            Err(error) => return Err(error),
        }
    }
    let is_https = sessions.0.is_https;
    for tenant in ended {
        let removal = cookies::set(&Cookie::Session(&tenant).name(is_https), "", 0, is_https);
        if let Some(line) = removal {
            response.headers_mut().append(SET_COOKIE, line);
        }
    }
    Ok(response)
}

async fn switch(State(sessions): State<Sessions>, head: Parts) -> Response {
    let switched = async {
        let visitor = Visitor::of(&sessions, &head).await?;
        let Some(Caller::Session(session)) = visitor.caller() else {
            return visitor.demand_login(&head);
        };
        let missing =
            || ApiError::of(Code::ValidationError, "The parameter organizationId is required.");
        let organization = query(&head, "organizationId").ok_or_else(missing)?;
        session.client().organizations().switch(&organization).await?;
        Ok(Rejection::redirect(&sessions.return_url(&head)))
    };
    respond(&head, switched.await)
}

async fn show_session(State(sessions): State<Sessions>, head: Parts) -> Response {
    let view = async {
        let visitor = Visitor::of(&sessions, &head).await?;
        let mut view = match (visitor.caller(), visitor.credential()) {
            (Some(Caller::Session(session)), _) => {
                let overview = sessions.overview::<Overview>(&head.headers, visitor.address).await;
                view_of(&sessions, &session, overview.ok().as_deref())
            }
            (_, Credential::Refused(error)) if error.is_transient() => return Err(error),
            _ => json!({ "user": null }),
        };
        if let Some(colors) = Branding::of(&sessions).await.and_then(|branding| branding.colors) {
            view["colors"] = json!(colors);
        }
        let json = HeaderValue::from_static("application/json");
        let headers =
            [(CONTENT_TYPE, json), (CACHE_CONTROL, PRIVATE), (X_CONTENT_TYPE_OPTIONS, NO_SNIFF)];
        Ok((headers, view.to_string()))
    };
    respond(&head, view.await)
}

/// An organization as the elements show it.
#[derive(Serialize, Deserialize)]
struct ShownOrganization {
    #[serde(flatten)]
    names: SessionOrganization,
    #[serde(skip_serializing_if = "Option::is_none")]
    logo: Option<String>,
}

/// The `overview` of a session's check.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Overview {
    organizations: Vec<ShownOrganization>,
    invitation_count: u32,
    can_create_organization: bool,
}

/// Returns the session as the elements show it. If the overview has failed, the user stays signed in, and keeps the
/// organization.
fn view_of(sessions: &Sessions, session: &Session, overview: Option<&Overview>) -> Value {
    let current = session.organization.clone().map(|names| ShownOrganization { names, logo: None });
    let organizations = overview.map(|overview| &overview.organizations);
    let mut listed = organizations.into_iter().flatten();
    let listed = listed.find(|one| Some(&one.names) == session.organization.as_ref());
    let flow = HostedFlow { tenant: Some(sessions.0.tenant.clone()), ..HostedFlow::default() };
    let mut view = json!({
        "user": session.user,
        "organization": listed.or(current.as_ref()),
        "organizations": organizations,
        "permissions": session.permissions(),
        "invitationCount": overview.map_or(0, |overview| overview.invitation_count),
        "accountUrl": sessions.page_url("/ui/account", &flow),
    });
    if overview.is_some_and(|overview| !overview.can_create_organization) {
        view["canCreateOrganization"] = false.into();
    }
    view
}

async fn elements() -> impl IntoResponse {
    let headers = [
        (CONTENT_TYPE, HeaderValue::from_static("text/javascript; charset=utf-8")),
        (CACHE_CONTROL, HeaderValue::from_static("public, max-age=3600")),
        (X_CONTENT_TYPE_OPTIONS, NO_SNIFF),
    ];
    (headers, ELEMENTS)
}
