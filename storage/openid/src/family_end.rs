//! The end of families that a rule, a lost right or an idle timeout rejects.
//!
//! Invariant: such an end is committed before a response reports it. Otherwise a token that was reported as
//! invalid would work again once somebody widens the rule or raises the timeout.

use std::collections::BTreeMap;
use std::net::IpAddr;

use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_state::frame::command::{ApplyError, Class, Command};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::PendingEvent;
use janua_state::identity::organizations::Member;
use janua_state::identity::sessions::{EndReason, Expire, Session};
use serde::{Deserialize, Serialize};

use crate::events::TOKENS_REVOKED;
use crate::{Client, ClientId, Failure, Family, FamilyKey, Logout};

/// Ends a family that a read has found rejected. The reply is false if the family is alive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndRejectedFamily {
    pub key: FamilyKey,
    /// The present IP address of a browser, if a trusted proxy has reported it.
    pub address: Option<IpAddr>,
}

impl Command for EndRejectedFamily {
    const NAME: &'static str = "openid.end_rejected_family";
    const CLASS: Class = Class::Logout;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let found = context.get::<Family>(self.key)?.filter(|family| !family.is_refused);
        let Some(mut family) = found else { return Ok(true) };
        match family.live_at(&context.view(), None, self.address, context.now) {
            Ok(_) => return Ok(false),
            Err(Failure::Denied(_)) => {}
            Err(Failure::Storage(error)) => return Err(error.into()),
        }
        if self.address.is_some() {
            // The following steps judge the stored families.
            family.authorization.address = self.address;
            context.put::<Family>(self.key, &family)?;
        }
        family.end_rejected(context)?;
        Ok(true)
    }
}

/// Ends a session whose time is over. Returns false if it continues.
pub(crate) fn expire_session(
    context: &mut ApplyContext<'_, '_>,
    (user, session): (UserId, SessionId),
) -> Result<bool, StorageError> {
    match (Expire { user, session }).apply(context) {
        Err(ApplyError::Storage(error)) => Err(error),
        expired => Ok(expired.is_ok()),
    }
}

impl Family {
    /// Ends a rejected family, with those of an equal authorization in its browser.
    pub(crate) fn end_rejected(
        &self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), StorageError> {
        if expire_session(context, self.session_key())? {
            return self.end(context, EndReason::Revoked);
        }
        let (user, (id, _)) = self.key();
        let Some(client) = Client::of_user(&context.view(), user, id)? else {
            return self.end(context, EndReason::Revoked);
        };
        if !self.authorization.is_admitted(&context.view(), &client, None)? {
            return Self::end_without_rights(context, user, &client);
        }
        if self.is_offline {
            return self.end(context, EndReason::Revoked);
        }
        let is_equal =
            |other: &Self| !other.is_offline && other.authorization == self.authorization;
        let (rejected, kept): (Vec<_>, Vec<_>) =
            context.list::<Self>((user, id))?.into_iter().partition(is_equal);
        end_and_announce(context, &client, &rejected, &[], &kept)
    }

    /// Ends the families of a user for which a client has lost a right, or which it no longer admits. It may have newer ones.
    pub(crate) fn end_without_rights(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
        client: &Client,
    ) -> Result<(), StorageError> {
        let mut rejected = Vec::new();
        let mut kept = Vec::new();
        let mut servers = BTreeMap::new();
        let mut refused = Vec::new();
        for family in
            context.list::<Self>((user, client.id))?.into_iter().filter(|it| !it.is_refused)
        {
            let authorization = &family.authorization;
            let server = servers.entry(authorization.access.resource).or_insert(None);
            if server.is_none() {
                *server = authorization.read_server(&context.view())?;
            }
            if !authorization.is_admitted(&context.view(), client, None)? {
                refused.push(family);
            } else if client.has_kept_rights(authorization, server.as_ref()) {
                kept.push(family);
            } else {
                rejected.push(family);
            }
        }
        if let Some(first) = refused.first() {
            first.authorization.record_refusal(context)?;
        }
        end_and_announce(context, client, &rejected, &refused, &kept)
    }
}

/// Ends families of one user and client. The client receives a logout token for each browser in which it keeps none.
/// If it has refused the user, this includes the browsers in which its offline families have started.
fn end_and_announce(
    context: &mut ApplyContext<'_, '_>,
    client: &Client,
    rejected: &[Family],
    refused: &[Family],
    kept: &[Family],
) -> Result<(), StorageError> {
    let mut browsers = BTreeMap::new();
    for (families, is_refused) in [(rejected, false), (refused, true)] {
        for family @ Family { authorization, .. } in families {
            // The end of a session has its own announcement.
            if (is_refused || !family.is_offline)
                && context.contains::<Session>(family.session_key())?
            {
                browsers
                    .insert((authorization.user, authorization.browser), authorization.subject());
            }
            if is_refused && authorization.is_for_cookie {
                context.put::<Family>(family.key(), &Family { is_refused, ..family.clone() })?;
            } else {
                family.end(context, EndReason::Revoked)?;
            }
        }
    }
    for (key @ (user, session), subject) in browsers {
        context.record(
            PendingEvent::new(TOKENS_REVOKED, user)
                .with("sessionId", session.to_string().as_str())
                .with("clientId", client.client_id().as_str()),
        );
        if kept.iter().all(|family| family.is_refused || family.authorization.browser != session) {
            Logout::enqueue(context, key, &[(client.clone(), subject)])?;
        }
    }
    Ok(())
}

/// Ends the offline sessions that depend on a membership.
pub(crate) fn end_membership(
    context: &mut ApplyContext<'_, '_>,
    member: &Member,
) -> Result<(), ApplyError> {
    for session in context.list::<Session>(member.user)? {
        if let Some(client) = session.client_id()
            && let client = ClientId::find(&context.view(), client)?
            && let Some(family) = context.get::<Family>((member.user, (client, session.id)))?
            && family.authorization.membership.is_some_and(|(id, _)| id == member.organization)
        {
            family.end(context, EndReason::Revoked)?;
        }
    }
    Ok(())
}
