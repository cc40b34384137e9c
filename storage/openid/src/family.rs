//! Families: all tokens that descend from one code or device code.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_base::refresh_token::TokenHashes;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, Reply};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::sessions::{EndReason, Method, Rotation, Session};
use janua_state::identity::tenants::Algorithm;
use serde::{Deserialize, Serialize};

use crate::access::require_same_resource;
use crate::events::CLIENT_AUTHORIZED;
use crate::family_end::expire_session;
use crate::logout::SessionClients;
use crate::{Authorization, ClientId, Failure, LiveFamily, ResourceServerId, UserClaims};

/// The user, the client and the id of a family. A family with a session of its own has the id of that session.
pub type FamilyKey = (UserId, (ClientId, SessionId));

/// A family.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Family {
    pub id: SessionId,
    pub authorization: Authorization,
    /// True if it has a session of its own.
    pub is_offline: bool,
    /// True if the access rule has ended a cookie. The record remains, so that a check can report the denial.
    pub is_refused: bool,
    /// Hashes of the current refresh token.
    pub token: TokenHashes,
    /// Time at which that token was issued.
    pub issued: Timestamp,
    pub(crate) rotation: Option<Rotation>,
    /// Thumbprint of the DPoP key to which the refresh tokens of a public client are bound.
    pub(crate) dpop_key: Option<String>,
    /// Expiry of the session, when it was last read.
    pub(crate) expires: Timestamp,
}

impl Record for Family {
    const KIND: u16 = 212;
    const BOUND: Bound = Bound::Setting("sessions.per_user");
    type Key<'a> = FamilyKey;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }

    /// The family remains if its session was extended.
    fn on_expiry(mut self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        match context.get::<Session>(self.session_key())? {
            Some(session) if session.expires > context.now => {
                self.expires = session.expires;
                context.put::<Self>(self.key(), &self)?;
            }
            _ => context.delete::<Self>(self.key()),
        }
        Ok(())
    }
}

impl LiveFamily {
    /// Creates the content of new tokens.
    pub(crate) fn issue(
        &self,
        context: &ApplyContext<'_, '_>,
        family: SessionId,
        scopes: Vec<String>,
    ) -> Result<Box<Issuance>, Failure> {
        Ok(Box::new(Issuance {
            family,
            claims: self.claims(&context.view(), &scopes, context.now)?,
            scopes,
            audience: self.resource.as_ref().map(|server| server.identifier.clone()),
            resource_ttl: self.resource.as_ref().and_then(|server| server.access_ttl),
            resource_algorithm: self.resource.as_ref().and_then(|server| server.algorithm),
            claims_of: self.resource.as_ref().filter(|it| !it.claims.is_empty()).map(|it| it.id),
            nonce: None,
            salt: None,
        }))
    }
}

/// The content of the tokens of one response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Issuance {
    pub family: SessionId,
    pub claims: UserClaims,
    pub scopes: Vec<String>,
    /// Identifier of the resource server.
    pub audience: Option<String>,
    /// Its lifetime of access tokens, in seconds.
    pub resource_ttl: Option<u32>,
    pub resource_algorithm: Option<Algorithm>,
    /// Its id, if it has custom claims.
    pub claims_of: Option<ResourceServerId>,
    pub nonce: Option<String>,
    /// After a rotation, the salt from which the presented token derives its successor.
    pub salt: Option<[u8; 32]>,
}

impl Reply for Box<Issuance> {
    fn user(&self) -> Option<UserId> {
        Some(self.claims.profile.id)
    }
}

/// Lifetimes of sessions, from the tenant's settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lifetimes {
    /// Lifetime of an offline session from its last refresh.
    pub offline: Duration,
    /// Lifetime of a browser's session from its last use, in milliseconds, if its expiry moves with its use.
    pub sliding_ttl_ms: Option<u64>,
}

/// A new family: the token request, and the values that the proposer generates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewFamily {
    pub id: SessionId,
    /// Hashes of its first refresh token.
    pub token: TokenHashes,
    /// The parameter `resource`.
    pub resource: Option<String>,
    /// Thumbprint of the key of the request's DPoP proof.
    pub dpop_key: Option<String>,
    pub lifetimes: Lifetimes,
    /// Maximum number of sessions of a user, and of families of a grant without a session of their own.
    pub max: u32,
}

impl NewFamily {
    /// Starts the family. A denied request only records a refusal, and ends a session whose time is over.
    pub(crate) fn start(
        self,
        context: &mut ApplyContext<'_, '_>,
        authorization: Authorization,
        is_offline: bool,
    ) -> Result<Box<Issuance>, Failure> {
        let browser = authorization.browser;
        let now = context.now;
        let checked = authorization.clone().check(&context.view(), browser, None, now);
        if checked.is_err() {
            authorization.record_refusal(context)?;
            expire_session(context, (authorization.user, browser))?;
        }
        let mut live = checked?;
        context.act_in(&live.session);
        require_same_resource(live.resource.as_ref(), self.resource.as_deref())?;
        let issuance = live.issue(context, self.id, live.scopes())?;

        SessionClients::add(context, &live)?;
        let expires = if is_offline {
            let client_id = live.client.client_id();
            let expires = now.after(self.lifetimes.offline);
            let login = live.login().into_owned();
            let name = live.client.settings.name.clone();
            login.start_offline(context, self.id, client_id, name, expires, self.max)?.expires
        } else {
            Family::make_room(context, &live, self.max)?;
            live.session.expires
        };
        let family = Family {
            id: self.id,
            authorization,
            is_offline,
            is_refused: false,
            token: self.token,
            issued: now,
            rotation: None,
            dpop_key: self.dpop_key.filter(|_| live.client.is_public()),
            expires,
        };
        context.put::<Family>(family.key(), &family)?;
        live.grant.record_use(context)?;
        context.record(live.grant.event(CLIENT_AUTHORIZED, &live.client));
        Ok(issuance)
    }
}

impl Family {
    /// The key of the record.
    pub fn key(&self) -> FamilyKey {
        (self.authorization.user, (self.authorization.client, self.id))
    }

    /// The key of the session with which the family ends.
    pub fn session_key(&self) -> (UserId, SessionId) {
        let session = if self.is_offline { self.id } else { self.authorization.browser };
        (self.authorization.user, session)
    }

    /// Reads the records on which the family depends, and fails if it has ended.
    pub fn live(&self, view: &View<'_>, now: Timestamp) -> Result<LiveFamily, Failure> {
        self.live_at(view, None, None, now)
    }

    /// Ends the family, and its session if it has one of its own.
    pub(crate) fn end(
        &self,
        context: &mut ApplyContext<'_, '_>,
        reason: EndReason,
    ) -> Result<(), StorageError> {
        context.delete::<Self>(self.key());
        match context.get::<Session>(self.session_key())? {
            Some(session) if self.is_offline => session.revoke(context, reason),
            _ => Ok(()),
        }
    }

    /// Ends the families of a user and a client.
    pub(crate) fn end_all(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
        client: ClientId,
    ) -> Result<(), StorageError> {
        let families = context.list::<Self>((user, client))?;
        families.iter().try_for_each(|family| family.end(context, EndReason::Revoked))
    }

    /// Ends the family of a grant that was least recently refreshed, if there are `max` without a session of their own.
    /// A restricted login displaces only the families of its connection, and an impersonation only its like.
    fn make_room(
        context: &mut ApplyContext<'_, '_>,
        live: &LiveFamily,
        max: u32,
    ) -> Result<(), StorageError> {
        let new = &live.authorization;
        let mut families = context.list::<Self>((new.user, new.client))?;
        families.retain(|family| !family.is_offline);
        if live.restriction.is_some() {
            families.retain(|family| family.authorization.connection == new.connection);
        }
        if live.session.is_impersonated() {
            families.retain(|family| family.authorization.methods == [Method::Impersonation]);
        }
        match families.iter().min_by_key(|family| family.issued) {
            Some(oldest) if families.len() >= max as usize => {
                oldest.end(context, EndReason::Displaced)
            }
            _ => Ok(()),
        }
    }
}

/// Ends a family whose client has presented one of its tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeFamily {
    pub key: FamilyKey,
}

impl Command for RevokeFamily {
    const NAME: &'static str = "openid.revoke_family";
    const CLASS: Class = Class::Logout;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if let Some(family) = context.get::<Family>(self.key)? {
            family.end(context, EndReason::Revoked)?;
        }
        Ok(())
    }
}
