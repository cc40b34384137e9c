//! Fourth step: checks that the caller may use the endpoint. The actors authorize the operation itself.

use std::net::IpAddr;
use std::sync::Arc;

use http::{HeaderMap, HeaderName, Method};
use janua_actors::request::administrators::AdministratorCaller;
use janua_actors::request::run::Run;
use janua_base::dependencies;
use janua_base::ids::OrganizationId;
use janua_state::frame::administrator::Role;
use janua_state::frame::authorization::Authorization;
use janua_state::frame::command::Rejection;
use janua_state::frame::permission::{Permission, WRITE_EVENTS};
use parking_lot::Mutex;

use super::count::{Counted, Parts};
use super::finish::Findings;
use super::route::Route;
use super::{Incoming, Progress, idempotency};
use crate::app::Listener;
use crate::call::Call;
use crate::caller::{Caller, Credential};
use crate::endpoint::router::Parameters;
use crate::endpoint::{Access, Endpoint};
use crate::error::{Code, Error};
use crate::hosts::{self, issuer_path};
use crate::limits::RateLimitSubject;
use crate::limits::key::Network;
use crate::request::request_head::RequestHead;
use crate::response::output::Response;

/// Header that selects the organization of a request.
pub(crate) const ORGANIZATION_ID: HeaderName = HeaderName::from_static("x-organization-id");

/// The result of a successful access check.
pub(crate) enum Decision<'a> {
    Granted(Authorized<'a>),
    /// A browser must open the page at the tenant's own host, which has its cookies.
    AtOtherHost(Response),
}

/// A request whose caller may use the endpoint.
pub(crate) struct Authorized<'a> {
    parts: Parts<'a>,
    authorization: Authorization,
    /// The refusal by the organization, if the request may be a retry. It applies unless the first attempt has succeeded,
    /// which may have removed the permission. Only the body shows that.
    refusal: Option<Error>,
}

/// Checks the caller's tenant, the access level of the endpoint, and the organization of the request.
pub(crate) async fn check<'a>(
    counted: Counted<'a>,
    progress: &mut Progress,
) -> Result<Decision<'a>, Error> {
    let mut parts = counted.into_parts();
    parts.caller.check_suspension().await?;
    let Parts { route, caller, client, .. } = &parts;
    let Route { request: Incoming { head, .. }, endpoint, parameters } = route;
    progress.credentials.operator |= matches!(caller.credential, Credential::Operator);
    if endpoint.is_token_check
        && matches!(caller.credential, Credential::Operator | Credential::Administrator(_))
        && head.listener != Listener::Embedded
    {
        // These credentials are records of shard 0, which another node may have verified.
        dependencies::forbid_reuse();
    }
    issuer_path::check(&head.headers, caller).await?;
    if endpoint.is_navigation()
        && let Some(redirect) = Box::pin(redirect_to_tenant(route, caller, progress)).await?
    {
        return Ok(Decision::AtOtherHost(redirect));
    }
    check_tenant_in_path(parameters, caller)?;
    check_level(endpoint, caller)?;

    let selected = select_organization(endpoint.access, head, *client, parameters, caller).await;
    let may_be_repeated = endpoint.protocol.allows_retry_without_permission()
        && (progress.is_admitted || progress.attempt > 0 || idempotency::is_given(&head.headers));
    let (organization, refusal) = match selected {
        Ok(organization) => (organization, None),
        Err(error) if error.retry_reason().is_none() && may_be_repeated => {
            (parameters.get("orgId").and_then(|id| id.parse().ok()), Some(error))
        }
        Err(error) => return Err(error),
    };
    let authorization = Authorization { organization, ..caller.authorization(endpoint.access) };
    Ok(Decision::Granted(Authorized { parts, authorization, refusal }))
}

impl<'a> Authorized<'a> {
    pub(super) fn route(&self) -> &Route<'a> {
        &self.parts.route
    }

    /// Returns the party that pays for a token check, also for its cached repetitions.
    pub(super) fn payer(&self) -> Option<RateLimitSubject> {
        let Parts { route: Route { endpoint, .. }, caller, client, .. } = &self.parts;
        let subject = || caller.rate_limit_subject(endpoint.counted_for, Network::of(*client));
        endpoint.is_token_check.then(subject)
    }

    /// Creates the argument of the handler. No other function does.
    pub(super) async fn into_call(self, body: &[u8], findings: &Findings) -> Result<Call, Error> {
        let Parts { route, caller, client, limited_for } = self.parts;
        let Route { request, endpoint, .. } = route;
        let head = &request.head;
        let call = Call {
            app: Arc::clone(request.app),
            listener: head.listener,
            idempotency: idempotency::of(head, endpoint, &caller, body)?,
            operation: head.operation.filter(|_| !endpoint.idempotent),
            run: Run::current(),
            authorization: self.authorization,
            is_foreign: route.is_foreign(),
            is_from_backend: caller.is_server()
                && (client == head.client || caller.lacks_visitor_address),
            caller: *caller,
            allows_impersonation: endpoint.allows_impersonation,
            is_head: head.method == Method::HEAD,
            query: head.uri.query().unwrap_or_default().to_owned(),
            headers: head.headers.clone(),
            host: request.host().cloned(),
            parameters: route.parameters,
            client,
            request_id: head.request_id.clone(),
            limited_for,
            chunks: Mutex::default(),
            named: findings.named.clone(),
        };
        if let Some(error) = self.refusal
            && !call.tenant()?.is_repeated(&call.context()).await?
        {
            return Err(error);
        }
        Ok(call)
    }
}

/// Returns the redirect for a navigation whose tenant has another host.
async fn redirect_to_tenant(
    route: &Route<'_>,
    caller: &Caller,
    progress: &mut Progress,
) -> Result<Option<Response>, Error> {
    let Incoming { app, head, .. } = route.request;
    let tenant = match hosts::tenant_in_query(app.runtime()?, route.endpoint, head, caller).await {
        Some(found) => {
            // The leader of that tenant continues without the default tenant.
            progress.is_admitted = true;
            found?
        }
        None => caller.tenant.clone(),
    };
    let Some(tenant) = tenant else { return Ok(None) };
    hosts::redirect_to_own(app, head, &tenant).await
}

/// Checks the caller against the access level that the endpoint declares.
pub(crate) fn check_level(endpoint: &Endpoint, caller: &Caller) -> Result<(), Error> {
    let access = endpoint.access;
    match (access, &caller.credential) {
        (Access::Service | Access::Public, _) => Ok(()),
        (_, Credential::Session(one))
            if !endpoint.allows_impersonation && one.active.session.is_impersonated() =>
        {
            Err(Rejection::ImpersonationNotAllowed.into())
        }
        (_, Credential::Administrator(one)) => check_administrator(endpoint, caller, one),
        (Access::Administrator, credential) => {
            let is_anonymous = matches!(credential, Credential::Anonymous);
            let code = if is_anonymous {
                Code::AuthenticationRequired
            } else {
                Code::InsufficientPermissions
            };
            Err(Error::new(code, "Sign in to the console; send its cookie and X-Janua-Console: 1"))
        }
        (Access::Operator | Access::OperatorOr(_), Credential::Operator) => Ok(()),
        (Access::Operator | Access::OperatorOr(_), Credential::Anonymous) => Err(Error::new(
            Code::AuthenticationRequired,
            "Send the operator token as Authorization: Bearer jop_…",
        )),
        (_, Credential::Session(session)) if access.allows_sessions() => {
            // The selection of an organization compares it with the restriction.
            let is_admitted = session.active.restriction.is_none()
                || endpoint.allows_restricted_session
                || access.selects_organization();
            if is_admitted { Ok(()) } else { Err(Rejection::RestrictedSession.into()) }
        }
        // The command compares the session with the application.
        (Access::Permission(permission), Credential::Session(_))
            if *permission == WRITE_EVENTS && caller.application.is_some() =>
        {
            Ok(())
        }
        (Access::Client | Access::ClientOr(_), Credential::Client(_)) => Ok(()),
        (Access::Server, _) if caller.is_server() => Ok(()),
        // Only the operator passes. The others receive the usual errors.
        (Access::Server, _) => check_permission(access, &Permission::new("tenant:write"), caller),
        _ => match access.tenant_permission() {
            Some(permission) => check_permission(access, permission, caller),
            None => Err(Error::authentication_required()),
        },
    }
}

/// Hides the tenant in a path below `/admin` from an administrator without a role in it.
fn check_tenant_in_path(parameters: &Parameters, caller: &Caller) -> Result<(), Error> {
    if let Credential::Administrator(one) = &caller.credential
        && let Some(named) = parameters.get("tenantId")
        && !one.roles().is_operator()
        && !one.roles().tenants().any(|(id, _)| id.as_str() == named)
    {
        return Err(Error::not_found());
    }
    Ok(())
}

/// Checks the role of an administrator, and the age of the login.
fn check_administrator(
    endpoint: &Endpoint,
    caller: &Caller,
    administrator: &AdministratorCaller,
) -> Result<(), Error> {
    let has_access = |role: &Role| match endpoint.access {
        Access::Administrator | Access::Server => true,
        Access::Operator => *role == Role::Operator,
        Access::OperatorOr(lowest) => *role >= lowest,
        access => access.tenant_permission().is_some_and(|one| role.permissions().covers(one)),
    };
    if !has_access(&caller.role(administrator)) {
        let lowest = Role::ALL.into_iter().rfind(has_access).unwrap_or(Role::Operator);
        let message = format!("The administrator needs the role {}", lowest.name());
        return Err(Error::new(Code::InsufficientPermissions, message));
    }
    if endpoint.needs_recent_login && !administrator.has_recent_login {
        let message = "The last login to the console is too old for this request; confirm it, or sign in again";
        return Err(Error::new(Code::ReauthenticationRequired, message));
    }
    Ok(())
}

/// Checks a caller without a session, or with one that has no access.
fn check_permission(access: Access, permission: &Permission, caller: &Caller) -> Result<(), Error> {
    if caller.holds(permission) {
        return Ok(());
    }
    if matches!(caller.credential, Credential::Session(_)) && !caller.is_server() {
        let message = format!(
            "Only a server may do this; send a secret key with {permission} as X-API-Key: jsk_…"
        );
        return Err(Error::new(Code::InsufficientPermissions, message));
    }
    // A publishable key identifies an application. Its user still has to sign in.
    let has_key = match &caller.api_key {
        Some(key) => key.is_secret() || !access.allows_sessions(),
        None => false,
    };
    let is_anonymous = matches!(caller.credential, Credential::Anonymous) && !has_key;
    match (is_anonymous, access.allows_sessions()) {
        (true, true) => Err(Error::authentication_required()),
        (true, false) => {
            let message = "Send a secret key as X-API-Key: jsk_…";
            Err(Error::new(Code::AuthenticationRequired, message))
        }
        (false, _) => Err(Rejection::MissingPermission(permission.clone()).into()),
    }
}

/// Selects the organization of a request and checks that the caller may act in it. The path names the organization, else
/// the header `X-Organization-ID`. A user in exactly one organization may omit both, and so may a server at an endpoint
/// for the whole tenant. The client of a protocol has only one.
async fn select_organization(
    access: Access,
    request: &RequestHead,
    client: IpAddr,
    parameters: &Parameters,
    caller: &Caller,
) -> Result<Option<OrganizationId>, Error> {
    let Some(permission) = access.tenant_permission().filter(|_| access.selects_organization())
    else {
        return Ok(None);
    };
    let not_found = || Error::from(Code::OrganizationNotFound);
    let named = match parameters.get("orgId") {
        Some(id) => Some(id.parse().map_err(|_| not_found())?),
        None => organization_header(&request.headers)?,
    };
    let selected = match &caller.credential {
        Credential::Client(client) => {
            let own = client.organization().filter(|own| named.is_none_or(|id| id == *own));
            own.ok_or_else(not_found)?
        }
        Credential::Session(session) => {
            session.organization(named, Some(client), Some(permission)).await?
        }
        _ if named.is_none() && !matches!(access, Access::Organization(_)) => return Ok(None),
        _ => caller.tenant()?.organization_for_server(named).await?,
    };
    Ok(Some(selected))
}

/// Returns the organization that the header `X-Organization-ID` names.
pub fn organization_header(given: &HeaderMap) -> Result<Option<OrganizationId>, Error> {
    let Some(value) = given.get(&ORGANIZATION_ID) else { return Ok(None) };
    let id = value.to_str().ok().and_then(|id| id.parse().ok());
    id.map(Some).ok_or_else(|| Code::OrganizationNotFound.into())
}
