//! A user's approval of a client's request, in the session of a browser.

use std::borrow::Cow;
use std::net::IpAddr;

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, SessionId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::view::View;
use janua_state::identity::organizations::access::{SessionRequest, restriction};
use janua_state::identity::sessions::{Method, Session};
use serde::{Deserialize, Serialize};

use crate::admission::login_address;
use crate::events::CLIENT_AUTHORIZED;
use crate::{
    Access, Applicant, Client, ClientId, Epochs, Grant, GrantId, ResourceServer, Source, scopes,
};

/// A client in a command. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientRef {
    Stored(ClientId),
    /// The content of a metadata document that the proposer has fetched.
    Document(Box<Client>),
}

impl From<&Client> for ClientRef {
    fn from(client: &Client) -> Self {
        match client.source {
            Source::Document(_) => Self::Document(Box::new(client.clone())),
            Source::Api | Source::Registration => Self::Stored(client.id),
        }
    }
}

/// The approval of the current user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Approval {
    pub client: ClientRef,
    pub access: Access,
    /// The organization of the request.
    pub organization: Option<OrganizationId>,
    /// True if the user has consented in this request.
    pub has_consented: bool,
    /// IP address of the browser.
    pub address: Option<IpAddr>,
    /// Id of the grant, if it is a new one.
    pub grant: GrantId,
    /// Maximum number of grants of a user.
    pub max_grants: u32,
}

/// An accepted approval. A code contains it, and then the family of the code.
///
/// Invariant: it copies the login methods and `auth_time` at the time of the approval. If tokens read them
/// from the session, a stolen one would gain the second factor that the user later presents in that browser.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authorization {
    pub user: UserId,
    pub client: ClientId,
    pub epochs: Epochs,
    /// True for forward authentication: the code yields a cookie, and no tokens.
    pub is_for_cookie: bool,
    pub grant: GrantId,
    /// The session of the browser, the `sid` of the tokens.
    pub browser: SessionId,
    pub access: Access,
    /// The organization of the request.
    pub organization: Option<OrganizationId>,
    /// The organization on whose membership the tokens depend, and the time at which the user has joined it.
    pub membership: Option<(OrganizationId, Timestamp)>,
    pub methods: Vec<Method>,
    pub connection: Option<(OrganizationId, ConnectionId)>,
    /// `auth_time`
    pub authenticated: Timestamp,
    /// IP address of the browser. The rules of organizations apply to it, not to the client's server.
    pub address: Option<IpAddr>,
    /// IP address of the browser at its login.
    pub login_address: Option<IpAddr>,
    /// `sub`, if it is not the id of the user.
    pub external_subject: Option<String>,
}

impl Authorization {
    /// The claim `sub`.
    pub fn subject(&self) -> String {
        self.external_subject.clone().unwrap_or_else(|| self.user.to_string())
    }

    /// Reads the resource server, if the authorization has one and it still exists.
    pub(crate) fn read_server(
        &self,
        view: &View<'_>,
    ) -> Result<Option<ResourceServer>, StorageError> {
        self.access.resource.map_or(Ok(None), |id| view.get::<ResourceServer>(id))
    }

    /// Returns a session of the user with the login of this authorization.
    pub(crate) fn with_login<'a>(&self, session: &'a Session) -> Cow<'a, Session> {
        let Self { connection, authenticated, .. } = *self;
        if session.methods == self.methods
            && session.connection == connection
            && session.authenticated == authenticated
            && session.auth_time == authenticated
        {
            return Cow::Borrowed(session);
        }
        Cow::Owned(Session {
            methods: self.methods.clone(),
            connection,
            authenticated,
            auth_time: authenticated,
            ..session.clone()
        })
    }
}

impl Approval {
    /// Checks the rules for the current session, and records the grant.
    pub(crate) fn accept(
        mut self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<Authorization, ApplyError> {
        let session = context.session()?;
        let view = context.view();
        let now = context.now;
        session.as_browser().ok_or(Rejection::InvalidToken)?;
        session.require_renewable(&view, now)?;
        if session.is_impersonated() {
            if self.has_consented {
                return Err(Rejection::ImpersonationNotAllowed.into());
            }
            self.access.scopes.retain(|name| name != scopes::OFFLINE_ACCESS);
        }
        let client = match self.client {
            ClientRef::Stored(id) => Client::enabled(&view, id, now)?.ok_or(Rejection::NotFound)?,
            ClientRef::Document(client) => *client,
        };
        // The client may have lost a scope since its request.
        self.access.scopes.retain(|name| !client.is_denied_scope(name));
        let settings = &client.settings;
        let organization = self.organization.or(settings.organization);
        let request = SessionRequest { session: &session, address: self.address, now };
        let applicant = Applicant::of(&session, self.address);
        let user = context.user()?;
        let member = client.admit(&view, &user, applicant, request, organization)?;
        let earlier = view.get::<Grant>((session.user, client.id))?;
        let is_granted = earlier.is_some_and(|grant| grant.covers(&self.access, organization));
        if !(self.has_consented || settings.is_first_party || is_granted) {
            return Err(Rejection::Stale.into());
        }

        let Self { mut access, address, max_grants, .. } = self;
        let consented = organization.filter(|_| self.has_consented);
        // Tokens need a grant. An impersonation adds nothing to it, and displaces no other.
        let nothing = Access::default();
        let (granted, max_grants) =
            if session.is_impersonated() { (&nothing, u32::MAX) } else { (&access, max_grants) };
        let grant = Grant::extend(
            context,
            session.user,
            &client,
            granted,
            consented,
            self.grant,
            max_grants,
        )?;
        let needs_membership = settings.organization.is_some() || access.has(scopes::ORGANIZATION);
        let member = member.filter(|_| needs_membership);
        let server = access.resource.map_or(Ok(None), |id| context.get::<ResourceServer>(id))?;
        let restricted_to = restriction(&context.view(), session.user, session.connection)?;
        // The grant keeps these scopes. Each later request would otherwise need a consent.
        let withheld =
            client.withheld_scopes(&context.view(), server.as_ref(), &user, restricted_to)?;
        access.scopes.retain(|name| !withheld.contains(name));
        Ok(Authorization {
            user: session.user,
            client: client.id,
            epochs: Epochs::of(&client, server.as_ref()),
            is_for_cookie: false,
            grant: grant.id,
            browser: session.id,
            access,
            organization,
            membership: member.map(|member| (member.organization, member.joined)),
            login_address: login_address(&session),
            external_subject: client.external_subject(&context.view(), session.user)?,
            methods: session.methods,
            connection: session.connection,
            authenticated: session.auth_time,
            address,
        })
    }
}

/// Admits the current session to a SAML application. The assertion has no record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueAssertion {
    pub approval: Approval,
}

impl Command for IssueAssertion {
    const NAME: &'static str = "openid.issue_assertion";
    const CLASS: Class = Class::Login;
    const ALLOWS_RESTRICTED_SESSION: bool = true;
    const ALLOWS_IMPERSONATION: bool = true;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Authorization { user, client, .. } = self.approval.accept(context)?;
        let found = context.get::<Grant>((user, client))?.zip(context.get::<Client>(client)?);
        let (grant, client) = found.ok_or(Rejection::NotFound)?;
        context.record(grant.event(CLIENT_AUTHORIZED, &client));
        Ok(())
    }
}
