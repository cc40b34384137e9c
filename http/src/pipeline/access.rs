//! Access check of endpoints. The actors authorize the operation itself.

use std::net::IpAddr;

use http::{HeaderMap, HeaderName};
use janua_actors::request::administrators::AdministratorCaller;
use janua_base::ids::OrganizationId;
use janua_state::frame::administrator::Role;
use janua_state::frame::command::Rejection;
use janua_state::frame::permission::Permission;

use crate::caller::{Caller, Credential};
use crate::endpoint::router::Parameters;
use crate::endpoint::{Access, Endpoint};
use crate::error::{Code, Error};
use crate::request::request_head::RequestHead;

/// Header that selects the organization of a request.
pub(crate) const ORGANIZATION_ID: HeaderName = HeaderName::from_static("x-organization-id");

/// Checks the caller against the access level that the endpoint declares.
pub(crate) fn check(endpoint: &Endpoint, caller: &Caller) -> Result<(), Error> {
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
pub(crate) fn check_tenant_in_path(parameters: &Parameters, caller: &Caller) -> Result<(), Error> {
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
pub(crate) async fn select_organization(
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
