//! The `tower` layer that protects a route.

use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use http::header::{CACHE_CONTROL, VARY};
use http::request::Parts;
use http::{HeaderMap, HeaderValue, Request, Response, StatusCode};
use janua_pages::hosted_flow::HostedFlow;
use janua_state::frame::feature_set::GrantedFeatures;
use janua_state::frame::permission::Permission;
use tower_service::Service;

use super::rejection::{self, Denial, PRIVATE, Rejection};
use super::visitor::{Credential, Visitor};
use super::{page, requests};
use crate::api::{ApiError, Tenant};
use crate::sessions::{AccessKey, CheckReply, Rights, SessionError, Sessions};

/// A `tower` layer that admits only signed-in users, or only those with a permission, a group or a feature.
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
///         .route("/staff", get(profile).layer(janua.require_group("staff")))
///         .route("/reports", get(profile).layer(janua.require_feature("app:reports")))
///         .route("/api/me", get(profile).layer(janua.require_login().accept_clients(["mobile"])))
///         .merge(janua.router())
/// }
/// # async fn home(_: Option<Session>) {}
/// # async fn profile(_: Session) {}
/// # async fn create(_: Session) {}
/// ```
///
/// # Responses
///
/// A *page* is a `GET` that accepts `text/html`, and has no bearer token. Errors have the JSON format of the API, or are HTML if the request
/// accepts that.
///
/// | situation | page | other request |
/// |---|---|---|
/// | nobody is signed in | redirect to the sign-in page, and back | 401 `authentication_required` |
/// | the user must create, join or choose an organization | redirect to that step, and back | 403, as without the permission or the feature |
/// | the session fails a rule of its organization | redirect to that step, and back | 403 with the rule's code, such as `mfa_required` |
/// | the user lacks the permission or the group | 403 | 403 `insufficient_permissions` |
/// | the organization lacks the feature | 403, with a link to `branding.upgradeUrl` | 403 `feature_not_enabled` |
/// | a page of another origin requests a change, or a WebSocket | | 403 `cross_origin_request` |
/// | the access token is invalid, or its application is not accepted | | 401 `invalid_token` |
/// | the access key is invalid, or exceeds `limits.access_keys` | | 401 `invalid_token`, or 429 |
/// | the cluster has no quorum | 503 | 503 `service_unavailable` |
///
/// A response to a signed-in user receives `Cache-Control: private, no-store`, unless the handler sets that header.
///
/// If a request passes several guards, such as one of the router and one of the route, each of them must admit it.
///
/// # Access tokens
///
/// A session's access token in `Authorization: Bearer` passes only with [`accept_clients`](Self::accept_clients) or
/// [`allow_tokens_without_client`](Self::allow_tokens_without_client). It acts in the organization that it names, else in
/// that of its session. Beside a token, the cookie never counts. Errors have the `WWW-Authenticate` of RFC 6750.
///
/// # Access keys
///
/// A request with `Authorization: Bearer jak_…` passes only if the guard names permissions and no group, and the key
/// has them all.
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
    groups: Vec<RequiredGroup>,
    features: Vec<String>,
    allows_access_keys: bool,
    forbidden_page: Option<ForbiddenPage>,
}

/// A function that renders the page for status 403 from its message, which is already escaped.
type ForbiddenPage = Arc<dyn Fn(&str) -> String + Send + Sync>;

/// A group that a guard requires.
#[derive(Clone)]
struct RequiredGroup {
    name: String,
    /// True if the tenant had no such group at the last check. The log then has a warning already.
    is_unknown: Arc<AtomicBool>,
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

    /// Returns a guard that admits the members of one of the tenant's groups; see [`Guard::and_group`].
    ///
    /// # Panics
    ///
    /// The name is empty.
    #[track_caller]
    pub fn require_group(&self, group: &str) -> Guard {
        self.require_login().and_group(group)
    }

    /// Returns a guard that admits users whose organization has a feature; see [`Guard::and_feature`].
    ///
    /// # Panics
    ///
    /// No feature can have this name.
    #[track_caller]
    pub fn require_feature(&self, feature: &str) -> Guard {
        self.require_login().and_feature(feature)
    }

    fn guard(&self, needs_login: bool) -> Guard {
        let mut tenants = self.0.guarded_tenants.lock();
        if !tenants.contains(&self.0.tenant) {
            tenants.push(self.0.tenant.clone());
        }
        Guard(Arc::new(Rules {
            sessions: self.clone(),
            needs_login,
            permissions: Vec::new(),
            groups: Vec::new(),
            features: Vec::new(),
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

    /// Also requires that the user has or inherits a group of the tenant, such as `staff`. It needs no organization.
    ///
    /// An organization's group of that name, a user with an unverified email address, a restricted session and an access
    /// key never pass. If the tenant has no such group, nobody passes, and the log has a warning.
    ///
    /// # Panics
    ///
    /// The name is empty.
    #[track_caller]
    pub fn and_group(mut self, group: &str) -> Self {
        assert!(!group.trim().is_empty(), "a guard needs a group such as \"staff\", not {group:?}");
        let rules = Arc::make_mut(&mut self.0);
        rules.needs_login = true;
        rules.groups.push(RequiredGroup { name: group.into(), is_unknown: Arc::default() });
        self
    }

    /// Also requires that the caller's organization has a [feature](crate::api::Organization::features), such as
    /// `app:reports`. An access key needs it too.
    ///
    /// # Panics
    ///
    /// The name is neither `sso`, `scim`, `domains` or `webhooks`, nor `app:` and 1 to 60 of `a-z0-9_.-`.
    #[track_caller]
    pub fn and_feature(mut self, feature: &str) -> Self {
        assert!(
            GrantedFeatures::parse(&[feature]).is_ok(),
            "a guard needs a feature such as \"app:reports\", not {feature:?}"
        );
        let rules = Arc::make_mut(&mut self.0);
        rules.needs_login = true;
        rules.features.push(feature.into());
        self
    }

    /// Also accepts the access tokens of the applications with these client IDs. [`Sessions::accept_clients`] does
    /// that for several guards.
    ///
    /// # Panics
    ///
    /// A client ID is empty.
    #[track_caller]
    pub fn accept_clients(
        mut self,
        client_ids: impl IntoIterator<Item = impl Into<String>>,
    ) -> Self {
        let rules = Arc::make_mut(&mut self.0);
        rules.sessions = rules.sessions.clone().accept_clients(client_ids);
        self
    }

    /// Also accepts access tokens without the claim `client_id`, such as those from `POST /auth/login`.
    /// [`Sessions::allow_tokens_without_client`] does that for several guards.
    pub fn allow_tokens_without_client(mut self) -> Self {
        let rules = Arc::make_mut(&mut self.0);
        rules.sessions = rules.sessions.clone().allow_tokens_without_client();
        self
    }

    /// Also admits a personal access key without an organization, if the guard names no permission, group or feature.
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
        let mut visitor = match earlier.and_then(|it| it.for_guard(&self.sessions)) {
            Some(visitor) => visitor,
            None => Visitor::of(&self.sessions, head)
                .await
                .map_err(|error| Rejection::of(&error, &head.headers, None))?,
        };
        let credential = visitor.credential();
        let denial = match &credential {
            Credential::Session(reply) => {
                self.judge_session(reply, visitor.address, head).await.err()
            }
            Credential::AccessKey(key) => {
                let denial = self.judge_key(key).err();
                visitor.is_key_admitted |= denial.is_none();
                // A guard that needs no login treats any other key as an anonymous visitor.
                denial.filter(|_| self.needs_login)
            }
            _ if self.needs_login => match visitor.demand_login(head) {
                Ok(redirect) => return Err(redirect),
                Err(error) => Some(Denial::Other(error)),
            },
            _ => None,
        };
        if let Some(denial) = denial {
            // Boxed to keep the future small.
            return Err(Box::pin(self.reject(denial, &visitor, head)).await);
        }
        head.extensions.insert(visitor);
        Ok(match credential {
            _ if requests::bearer(&head.headers).is_some() => Caching::Bearer,
            Credential::Session(_) => Caching::Cookie,
            _ => Caching::Unchanged,
        })
    }

    /// The groups come first, so that no page asks a stranger to create an organization for the staff area.
    async fn judge_session(
        &self,
        reply: &CheckReply,
        address: IpAddr,
        head: &Parts,
    ) -> Result<(), Denial> {
        if !self.groups.is_empty() {
            // Boxed to keep the future small.
            Box::pin(self.judge_groups(address, head)).await?;
        }
        if let Some(missing) = self.permissions.iter().find(|it| !reply.has(&it.name)) {
            let denial = Denial::Permission(missing.name.clone());
            let is_member = matches!(reply.rights, Rights::Member { .. });
            if is_member && Box::pin(self.is_undefined(missing)).await {
                tracing::warn!(permission = missing.name, "a guard needs an undefined permission");
                let advice = "Nobody has it, because the application has not defined it.";
                let message = format!("{} {advice}", denial.error());
                return Err(Denial::Other(rejection::forbidden(message)));
            }
            return Err(denial);
        }
        match self.features.iter().find(|it| !reply.has_feature(it)) {
            Some(missing) => Err(Denial::Feature(missing.clone())),
            None => Ok(()),
        }
    }

    async fn judge_groups(&self, address: IpAddr, head: &Parts) -> Result<(), Denial> {
        let names: Vec<_> = self.groups.iter().map(|it| it.name.as_str()).collect();
        let reply = match self.sessions.check_groups(&names, &head.headers, address).await {
            Ok(reply) => reply,
            Err(SessionError::Unavailable) => return Err(Denial::Other(rejection::unavailable())),
            // The session has ended since its check.
            Err(_) => return Err(Denial::Other(rejection::needs_login())),
        };
        for group in &self.groups {
            let is_unknown = reply.unknown.contains(&group.name);
            let was_unknown = group.is_unknown.swap(is_unknown, Ordering::Relaxed);
            if is_unknown && !was_unknown {
                tracing::warn!(
                    group = group.name,
                    "a guard needs a group that the tenant lacks, so it admits nobody; create the group, or correct its name"
                );
            }
        }
        match self.groups.iter().find(|it| !reply.held.contains(&it.name)) {
            Some(missing) => Err(Denial::Group(missing.name.clone())),
            None => Ok(()),
        }
    }

    /// Decision: an organization's access key passes only a route that names a permission. Otherwise a key
    /// with a single permission could call every route that only requires a login. No key has the groups of
    /// its user, or the script of a staff member could open the routes for staff.
    fn judge_key(&self, key: &AccessKey) -> Result<(), Denial> {
        let is_allowed_personal_key = self.allows_access_keys && key.organization_id.is_none();
        if !self.groups.is_empty() || (self.permissions.is_empty() && !is_allowed_personal_key) {
            return Err(Denial::Other(rejection::needs_user()));
        }
        if let Some(missing) = self.permissions.iter().find(|it| !key.has(&it.name)) {
            let message = format!("The access key needs the permission {}.", missing.name);
            return Err(Denial::Other(rejection::forbidden(message)));
        }
        match self.features.iter().find(|it| !key.has_feature(it)) {
            Some(missing) => Err(Denial::Feature(missing.clone())),
            None => Ok(()),
        }
    }

    /// Returns the response to a denial. A page leads to the step that may give the session its right, if there is one.
    async fn reject(&self, mut denial: Denial, visitor: &Visitor, head: &Parts) -> Rejection {
        if let Some((organization, error)) = open_step(&denial, &visitor.credential()) {
            if let Some(path) = requests::requested_page(head) {
                let flow = HostedFlow {
                    asks_for_organization: organization.is_none(),
                    organization,
                    ..self.sessions.flow_to(path)
                };
                return Rejection::redirect(&self.sessions.page_url("/ui/continue", &flow));
            }
            denial = Denial::Other(error);
        }
        let error = denial.error();
        if error.status() != StatusCode::FORBIDDEN || !requests::accepts_page(&head.headers) {
            return Rejection::of(&error, &head.headers, None);
        }
        let html = match &self.forbidden_page {
            Some(render) => render(&page::escape(&error.to_string())),
            None => page::forbidden(&denial, visitor, head).await,
        };
        Rejection::of(&error, &head.headers, Some(html))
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
}

/// Returns the step that a session must take before it has any permission or feature: the organization whose rule it
/// fails, or none if it must choose one. The error is for a request that cannot be redirected to that step.
fn open_step(denial: &Denial, credential: &Credential) -> Option<(Option<String>, ApiError)> {
    let (Denial::Permission(_) | Denial::Feature(_), Credential::Session(reply)) =
        (denial, credential)
    else {
        return None;
    };
    match &reply.rights {
        Rights::Rejected { organization, code, message } => {
            Some((Some(organization.clone()), ApiError::new(StatusCode::FORBIDDEN, code, message)))
        }
        Rights::Unselected => {
            let error = denial.error();
            let message = format!("Choose an organization first. {error}");
            Some((None, ApiError::new(error.status(), error.code(), message)))
        }
        Rights::Member { .. } | Rights::Excluded | Rights::LoginRejected => None,
    }
}

/// The protection of an admitted request's response against shared caches.
#[derive(Clone, Copy)]
enum Caching {
    Unchanged,
    Cookie,
    /// An access token or an access key.
    Bearer,
}

impl Caching {
    fn apply(self, headers: &mut HeaderMap) {
        match self {
            Self::Unchanged => return,
            Self::Cookie => _ = headers.entry(CACHE_CONTROL).or_insert(PRIVATE),
            // `Vary: Cookie` does not separate the responses to two tokens.
            Self::Bearer => {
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
        // An inner guard may have added it.
        let vary = const { HeaderValue::from_static("Cookie, Authorization") };
        if !headers.get_all(VARY).iter().any(|line| *line == vary) {
            headers.append(VARY, vary);
        }
    }
}

impl fmt::Debug for Guard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let permissions: Vec<_> = self.0.permissions.iter().map(|it| &it.name).collect();
        let groups: Vec<_> = self.0.groups.iter().map(|it| &it.name).collect();
        f.debug_struct("Guard")
            .field("needs_login", &self.0.needs_login)
            .field("permissions", &permissions)
            .field("groups", &groups)
            .field("features", &self.0.features)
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
