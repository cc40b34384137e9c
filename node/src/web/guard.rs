//! The `tower` layer that protects a route.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use http::header::{CACHE_CONTROL, VARY};
use http::request::Parts;
use http::{HeaderMap, HeaderValue, Request, Response, StatusCode};
use janua_pages::hosted_flow::HostedFlow;
use janua_state::frame::permission::Permission;
use tower_service::Service;

use super::rejection::{self, ForbiddenPage, PRIVATE, Rejection};
use super::requests;
use super::visitor::{Credential, Visitor};
use crate::api::{ApiError, Tenant};
use crate::sessions::{AccessKey, CheckReply, Rights, Sessions};

/// A `tower` layer that admits only signed-in users, or only those with a permission.
///
/// It checks each request, so a logout, a removal or a new role applies to the next request on every node. Handlers
/// receive the result as [`Session`](crate::Session) or [`Caller`](crate::Caller).
///
/// ```
/// use axum::Router;
/// use axum::routing::{get, post};
/// use janua::{Node, Session};
///
/// fn app(janua: &Node) -> Router {
///     Router::new()
///         .route("/", get(home).layer(janua.allow_anonymous()))
///         .route("/profile", get(profile).layer(janua.require_login()))
///         .route("/projects", post(create).layer(janua.require("projects:write")))
///         .merge(janua.router())
/// }
/// # async fn home(_: Option<Session>) {}
/// # async fn profile(_: Session) {}
/// # async fn create(_: Session) {}
/// ```
///
/// # Responses
///
/// A *page* is a `GET` that accepts `text/html`. Errors have the JSON format of the API, or are HTML if the request
/// accepts that.
///
/// | situation | page | other request |
/// |---|---|---|
/// | nobody is signed in | redirect to the sign-in page, and back | 401 `authentication_required` |
/// | the user must create, join or choose an organization | redirect to that step, and back | 403 `insufficient_permissions` |
/// | the session fails a rule of its organization | redirect to that step, and back | 403 with the rule's code, such as `mfa_required` |
/// | the user lacks the permission | 403 | 403 `insufficient_permissions` |
/// | a page of another origin requests a change, or a WebSocket | | 403 `cross_origin_request` |
/// | the access key is invalid, or exceeds `limits.access_keys` | | 401 `invalid_token`, or 429 |
/// | the cluster has no quorum | 503 | 503 `service_unavailable` |
///
/// A response to a signed-in user receives `Cache-Control: private, no-store`, unless the handler sets that header.
///
/// # Access keys
///
/// A request with `Authorization: Bearer jak_…` passes only if the guard names permissions, and the key has them all.
/// Its handler must extract [`Caller`](crate::Caller). Keys are off until you set `accessKeys.enabled`. Users then
/// create them on the hosted pages, and your backend with [`call`](Tenant::call):
///
/// ```
/// # #[tokio::main] async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// use janua::api::{Method, NewOrganization, Value, json};
///
/// # let janua = janua::Node::temporary().await?;
/// let tenant = janua.tenant("default");
/// # let acme = tenant.organizations().create(NewOrganization::named("Acme")).await?;
/// let settings = json!({ "settings": { "accessKeys": { "enabled": true } } });
/// tenant.call(Method::PATCH, "/tenant").json(&settings).send::<Value>().await?;
/// let call = tenant.call(Method::POST, &format!("/organizations/{}/access-keys", acme.id));
/// let created: Value = call.json(&json!({ "name": "CI", "role": "member" })).send().await?;
/// assert!(created["key"].as_str().is_some_and(|key| key.starts_with("jak_")));
/// # Ok(()) }
/// ```
///
/// A key expires after `accessKeys.maxTtl`, a year by default. A rotation ends its former secret at once. The rules of
/// the organization apply to the key's IP address, and to the login of the member who has created or last rotated it.
///
/// # The client's IP address
///
/// Organizations can restrict IP addresses, so a guard needs that of the connection. Serve axum with
/// `into_make_service_with_connect_info::<SocketAddr>()`. With another server, add the `SocketAddr` to the extensions of
/// each request. Without it, the response is a 500 that names this remedy. Behind a proxy, also set
/// [`trusted_proxies`](crate::Builder::trusted_proxies).
#[derive(Clone)]
#[must_use = "a guard protects nothing until it is added as a layer"]
pub struct Guard(Arc<Rules>);

#[derive(Clone)]
struct Rules {
    sessions: Sessions,
    needs_login: bool,
    permissions: Vec<Required>,
    allows_access_keys: bool,
    forbidden_page: Option<ForbiddenPage>,
}

/// A permission that a guard requires.
#[derive(Clone)]
struct Required {
    name: String,
    /// True once the tenant was seen to define it.
    is_defined: Arc<AtomicBool>,
}

impl Sessions {
    /// Returns a guard that admits every request. Its handlers can extract `Option<Session>`.
    pub fn allow_anonymous(&self) -> Guard {
        self.guard(false)
    }

    /// Returns a guard that admits every signed-in user, with or without an organization.
    pub fn require_login(&self) -> Guard {
        self.guard(true)
    }

    /// Returns a guard that admits users and access keys with a permission in their organization.
    ///
    /// # Panics
    ///
    /// The permission is not 1 to 100 of `A-Za-z0-9_.:-`.
    #[track_caller]
    pub fn require(&self, permission: &str) -> Guard {
        self.require_login().and(permission)
    }

    fn guard(&self, needs_login: bool) -> Guard {
        Guard(Arc::new(Rules {
            sessions: self.clone(),
            needs_login,
            permissions: Vec::new(),
            allows_access_keys: false,
            forbidden_page: None,
        }))
    }
}

impl Guard {
    /// Requires a further permission.
    ///
    /// # Panics
    ///
    /// The permission is not 1 to 100 of `A-Za-z0-9_.:-`.
    #[track_caller]
    pub fn and(mut self, permission: &str) -> Self {
        assert!(
            Permission::parse_any(permission).is_ok_and(|it| !it.is_wildcard()),
            "a guard needs a permission such as \"projects:write\", not {permission:?}"
        );
        let rules = Arc::make_mut(&mut self.0);
        rules.needs_login = true;
        rules.permissions.push(Required { name: permission.into(), is_defined: Arc::default() });
        self
    }

    /// Also admits a personal access key without an organization, if the guard names no permission.
    pub fn allow_access_keys(mut self) -> Self {
        Arc::make_mut(&mut self.0).allows_access_keys = true;
        self
    }

    /// Replaces the page for status 403. The function receives the reason as HTML text, and returns a whole page.
    pub fn forbidden_page(mut self, page: impl Fn(&str) -> String + Send + Sync + 'static) -> Self {
        Arc::make_mut(&mut self.0).forbidden_page = Some(Arc::new(page));
        self
    }
}

impl Rules {
    /// Adds the visitor to an admitted request, and returns the caching of its response.
    async fn admit(&self, head: &mut Parts) -> Result<Caching, Rejection> {
        let earlier = head.extensions.remove::<Visitor>();
        let earlier = earlier.filter(|it| Arc::ptr_eq(&it.sessions.0, &self.sessions.0));
        let is_checked = earlier.is_some();
        let mut visitor = match earlier {
            Some(visitor) => visitor,
            None => Visitor::of(&self.sessions, head).await.map_err(|it| self.reject(&it, head))?,
        };
        let caching = match &visitor.credential {
            Credential::Session(reply) => {
                if let Some(missing) = self.permissions.iter().find(|it| !reply.has(&it.name)) {
                    // Boxed to keep the future small.
                    let explained = Box::pin(self.explain(reply, missing, head)).await;
                    return Err(explained.unwrap_or_else(|error| self.reject(&error, head)));
                }
                Caching::Session
            }
            Credential::AccessKey(key) if self.admits_key(key) => {
                visitor.is_key_admitted = true;
                Caching::AccessKey
            }
            Credential::AccessKey(key) if !self.permissions.is_empty() => {
                let missing = self.permissions.iter().find(|it| !key.has(&it.name));
                let name = missing.map_or("", |it| &it.name);
                let message = format!("The access key needs the permission {name}.");
                return Err(self.reject(&rejection::forbidden(message), head));
            }
            _ if self.needs_login => {
                let demanded = visitor.demand_login(head);
                return Err(demanded.unwrap_or_else(|error| self.reject(&error, head)));
            }
            Credential::AccessKey(_) => Caching::AccessKey,
            _ => Caching::Unchanged,
        };
        head.extensions.insert(visitor);
        Ok(if is_checked { Caching::Unchanged } else { caching })
    }

    /// Decision: a key in an organization is limited to its permissions, so a route that names none is closed to it.
    fn admits_key(&self, key: &AccessKey) -> bool {
        if self.permissions.is_empty() {
            return self.allows_access_keys && key.organization_id.is_none();
        }
        self.permissions.iter().all(|required| key.has(&required.name))
    }

    /// Returns the redirect to the step that may give a session a permission, or else the error.
    async fn explain(
        &self,
        reply: &CheckReply,
        missing: &Required,
        head: &Parts,
    ) -> Result<Rejection, ApiError> {
        let needs = format!("You need the permission {}.", missing.name);
        let (organization, error) = match &reply.rights {
            Rights::Member { .. } if self.is_undefined(missing).await => {
                let advice = "Nobody has it, because the application has not defined it.";
                tracing::warn!(permission = missing.name, "a guard needs an undefined permission");
                return Err(rejection::forbidden(format!("{needs} {advice}")));
            }
            Rights::Member { .. } | Rights::Excluded | Rights::LoginRejected => {
                return Err(rejection::forbidden(needs));
            }
            Rights::Rejected { organization, code, message } => {
                (Some(organization.clone()), ApiError::new(StatusCode::FORBIDDEN, code, message))
            }
            Rights::Unselected => {
                (None, rejection::forbidden(format!("Choose an organization first. {needs}")))
            }
        };
        let flow = HostedFlow {
            asks_for_organization: organization.is_none(),
            organization,
            ..self.sessions.flow_to(requests::requested_page(head).ok_or(error)?)
        };
        Ok(Rejection::redirect(&self.sessions.page_url("/ui/continue", &flow)))
    }

    async fn is_undefined(&self, permission: &Required) -> bool {
        if permission.is_defined.load(Ordering::Relaxed) {
            return false;
        }
        let roles = Tenant::new(self.sessions.client()).roles();
        let Ok(defined) = roles.permissions().await else { return false };
        let is_defined = defined.iter().any(|one| one.id == permission.name);
        permission.is_defined.store(is_defined, Ordering::Relaxed);
        !is_defined
    }

    fn reject(&self, error: &ApiError, head: &Parts) -> Rejection {
        Rejection::of(error, &head.headers, self.forbidden_page.as_ref())
    }
}

/// The protection of an admitted request's response against shared caches.
#[derive(Clone, Copy)]
enum Caching {
    Unchanged,
    Session,
    AccessKey,
}

impl Caching {
    fn apply(self, headers: &mut HeaderMap) {
        match self {
            Self::Unchanged => return,
            Self::Session => _ = headers.entry(CACHE_CONTROL).or_insert(PRIVATE),
            // `Vary: Cookie` does not separate the responses to two keys.
            Self::AccessKey => {
                let is_for_caches = |name: &str| {
                    name.ends_with("cache-control")
                        || name.ends_with("expires")
                        || matches!(name, "surrogate-control" | "edge-control")
                };
                let names = headers.keys().filter(|name| is_for_caches(name.as_str()));
                for name in names.cloned().collect::<Vec<_>>() {
                    headers.remove(name);
                }
                headers.insert(CACHE_CONTROL, PRIVATE);
            }
        }
        headers.append(VARY, const { HeaderValue::from_static("Cookie, Authorization") });
    }
}

impl fmt::Debug for Guard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let permissions: Vec<_> = self.0.permissions.iter().map(|it| &it.name).collect();
        f.debug_struct("Guard")
            .field("needs_login", &self.0.needs_login)
            .field("permissions", &permissions)
            .finish_non_exhaustive()
    }
}

impl<S> tower_layer::Layer<S> for Guard {
    type Service = Guarded<S>;

    fn layer(&self, inner: S) -> Guarded<S> {
        Guarded { guard: self.clone(), inner }
    }
}

/// A service behind a [`Guard`].
#[derive(Debug, Clone)]
pub struct Guarded<S> {
    guard: Guard,
    inner: S,
}

impl<S, RequestBody, ResponseBody> Service<Request<RequestBody>> for Guarded<S>
where
    S: Service<Request<RequestBody>, Response = Response<ResponseBody>> + Clone + Send + 'static,
    S::Future: Send,
    RequestBody: Send + 'static,
    ResponseBody: From<String>,
{
    type Response = S::Response;
    type Error = S::Error;
    type Future = BoxFuture<'static, Result<S::Response, S::Error>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<RequestBody>) -> Self::Future {
        // The request needs the service that is ready, so the clone stays here.
        let clone = self.inner.clone();
        let mut inner = std::mem::replace(&mut self.inner, clone);
        let Guard(rules) = self.guard.clone();
        Box::pin(async move {
            let (mut head, body) = request.into_parts();
            let caching = match rules.admit(&mut head).await {
                Ok(caching) => caching,
                Err(rejection) => return Ok(rejection.into_http().map(ResponseBody::from)),
            };
            let mut response = inner.call(Request::from_parts(head, body)).await?;
            caching.apply(response.headers_mut());
            Ok(response)
        })
    }
}
