//! The check of a family, and the records that it has read.
//!
//! Invariant: [`Authorization::check`] reads the session, grant, client and membership at each use of a token
//! family. Deleting one of them therefore invalidates its tokens at once, even if there are too many families
//! to change in one log entry.

use std::borrow::Cow;
use std::sync::Arc;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, SessionId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::ApplyError;
use janua_state::frame::view::View;
use janua_state::identity::organizations::access::SessionRequest;
use janua_state::identity::organizations::{Member, Memberships, Organization, Timeouts, access};
use janua_state::identity::sessions::Session;
use janua_state::identity::users::User;

use crate::{Authorization, Client, Denial, Failure, Grant, GrantType, ResourceServer};

/// The current records on which a family depends.
#[derive(Debug, Clone)]
pub struct LiveFamily {
    pub authorization: Authorization,
    pub client: Arc<Client>,
    pub grant: Grant,
    pub session: Session,
    /// The account, without its metadata.
    pub user: User,
    pub(crate) has_memberships: bool,
    pub timeouts: Timeouts,
    /// The time at which the session ends without further activity.
    pub ends: Timestamp,
    pub resource: Option<ResourceServer>,
    /// The scopes for which the user lacks a group.
    withheld: Vec<String>,
    /// The only organization in which the login can act, if it is restricted.
    pub restriction: Option<OrganizationId>,
}

impl Authorization {
    /// Reads the records on which the tokens depend, and fails if one of them has ended. `client` is the stored
    /// client, if the same request has read it.
    pub(crate) fn check(
        self,
        view: &View<'_>,
        session: SessionId,
        client: Option<&Arc<Client>>,
        now: Timestamp,
    ) -> Result<LiveFamily, Failure> {
        let session = view.get::<Session>((self.user, session))?.ok_or(Denial::Ended)?;
        let grant = view.get::<Grant>((self.user, self.client))?;
        let grant = grant.filter(|grant| grant.id == self.grant).ok_or(Denial::Ended)?;
        let client = match client.filter(|client| client.id == self.client) {
            Some(client) => Arc::clone(client),
            None => Arc::new(grant.read_client(view)?.ok_or(Denial::Ended)?),
        };
        let mut user = view.get::<User>(self.user)?.ok_or(Denial::Ended)?;
        // Outcomes record the claims, and no scope contains the metadata.
        user.profile.metadata.clear();
        let resource = self.read_server(view)?;
        let memberships = view.get::<Memberships>(self.user)?;
        let timeouts = Timeouts::of_memberships(view, self.user, memberships.as_ref())?;
        let ends = timeouts.end(&session);
        if ends <= now
            || session.has_lost_source(view)?
            || !client.has_kept_rights(&self, resource.as_ref())
            || !self.is_admitted(view, &client, Some(&user))?
        {
            return Err(Denial::Ended.into());
        }
        let only = client.settings.organization;
        // The organization of the login may have stopped managing the user since the approval.
        let restriction = access::restriction(view, self.user, self.connection)?;
        if restriction.is_some() && restriction != only {
            return Err(Denial::Ended.into());
        }
        if let Some((id, joined)) = self.membership {
            view.get::<Organization>(id)?.ok_or(Denial::Ended)?;
            let member = view.get::<Member>((id, self.user))?;
            member.filter(|member| member.joined == joined).ok_or(Denial::Ended)?;
        }
        let live = LiveFamily {
            withheld: client.withheld_scopes(view, resource.as_ref(), &user, restriction)?,
            authorization: self,
            client,
            grant,
            session,
            user,
            has_memberships: memberships.is_some(),
            timeouts,
            ends,
            resource,
            restriction,
        };
        // The user may have come under a rule since the login, such as by a group of `login.mfaGroupIds`.
        live.login().require_login_rules(view, now)?;
        // The client of an organization admits its users without reading a claim.
        if only.is_some() {
            live.accepted_member(view, now)?.ok_or(Denial::Ended)?;
        }
        Ok(live)
    }
}

impl LiveFamily {
    /// The session with the login of the authorization.
    pub(crate) fn login(&self) -> Cow<'_, Session> {
        self.authorization.with_login(&self.session)
    }

    /// The membership on which the tokens depend, if the rules of its organization accept the login now.
    pub(crate) fn accepted_member(
        &self,
        view: &View<'_>,
        now: Timestamp,
    ) -> Result<Option<Member>, StorageError> {
        let Some((organization, _)) = self.authorization.membership else { return Ok(None) };
        let session = self.login();
        let request =
            SessionRequest { session: &session, address: self.authorization.address, now };
        match access::authorize(view, organization, request, None) {
            Err(ApplyError::Storage(error)) => Err(error),
            authorized => Ok(authorized.ok()),
        }
    }

    /// True if the client may still use the refresh token.
    pub fn allows_refresh(&self) -> bool {
        !self.authorization.is_for_cookie
            && self.client.has_kept_grant_type(GrantType::RefreshToken, self.authorization.epochs)
    }

    /// The scopes that the client has been allowed since the authorization, and that the user's groups allow now.
    pub(crate) fn kept_scopes(&self) -> Vec<String> {
        self.kept_scopes_among(|_| true)
    }

    fn kept_scopes_among(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<String> {
        let since = self.authorization.epochs;
        let mut kept: Vec<_> = self
            .client
            .kept_standard_scopes(since)
            .filter(|name| is_wanted(name))
            .map(String::from)
            .collect();
        if let Some(server) = &self.resource {
            kept.extend(self.client.kept_scopes(server, since).unwrap_or_default());
        }
        kept.retain(|name| is_wanted(name) && !self.withheld.contains(name));
        kept
    }

    /// The scopes of the family that the client may still use.
    pub fn scopes(&self) -> Vec<String> {
        self.kept_scopes_among(|name| self.authorization.access.has(name))
    }
}
