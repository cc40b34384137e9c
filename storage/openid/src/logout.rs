//! Back-channel logout: the clients of each browser's session, and the notifications after its end.
//!
//! Invariant: the entry that ends a session also records its notifications. Each later leader can therefore send them.

use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::capability::sessions::{EndReason, Session};
use janua_state::command::{ApplyError, Command};
use janua_state::record::Record;
use janua_state::state_machine::ApplyContext;
use serde::{Deserialize, Serialize};

use crate::{Client, ClientId, Family, Grant, LiveFamily, Source};

/// Number of clients of a session above which those without a grant are removed.
const MANY_CLIENTS: usize = 200;

/// The stored clients that have received tokens in a browser's session.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SessionClients(Vec<ClientId>);

impl Record for SessionClients {
    const KIND: u8 = 214;
    type Key<'a> = (UserId, SessionId);
}

impl SessionClients {
    pub(crate) fn add(
        context: &mut ApplyContext<'_, '_>,
        live: &LiveFamily,
    ) -> Result<(), StorageError> {
        let key @ (user, _) = (live.session.user, live.session.id);
        let Self(mut clients) = context.get::<Self>(key)?.unwrap_or_default();
        if clients.contains(&live.client.id) || matches!(live.client.source, Source::Document(_)) {
            return Ok(());
        }
        if clients.len() >= MANY_CLIENTS {
            let grants = context.list::<Grant>(user)?;
            clients.retain(|client| grants.iter().any(|grant| grant.client == *client));
        }
        clients.push(live.client.id);
        context.put::<Self>(key, &Self(clients))
    }
}

/// An ended session whose clients are not all notified yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Logout {
    /// Sequence of the event of the session's end. Later records have higher ones.
    pub sequence: u64,
    pub user: UserId,
    pub session: SessionId,
    pub deliveries: Vec<LogoutDelivery>,
}

impl Record for Logout {
    const KIND: u8 = 215;
    type Key<'a> = u64;
}

/// The pending notification of one client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogoutDelivery {
    pub client: ClientId,
    /// Number of failed attempts.
    pub failures: u32,
    /// Time of the first one.
    pub failing_since: Timestamp,
}

/// Records the result of an attempt.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportLogout {
    pub sequence: u64,
    pub delivery: LogoutDelivery,
    /// True if no attempt follows.
    pub is_final: bool,
}

impl Command for ReportLogout {
    const NAME: &'static str = "openid.report_logout";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Some(mut logout) = context.get::<Logout>(self.sequence)? else { return Ok(()) };
        let pending = logout.deliveries.len();
        logout.deliveries.retain(|delivery| delivery.client != self.delivery.client);
        if !self.is_final && logout.deliveries.len() < pending {
            logout.deliveries.push(self.delivery);
        }
        if logout.deliveries.is_empty() {
            context.delete::<Logout>(self.sequence);
            return Ok(());
        }
        Ok(context.put::<Logout>(self.sequence, &logout)?)
    }
}

/// Removes the family of an offline session, or records the notifications of a browser's session.
pub(crate) fn end_session(
    context: &mut ApplyContext<'_, '_>,
    session: &Session,
    reason: EndReason,
) -> Result<(), StorageError> {
    let key @ (user, id) = (session.user, session.id);
    if let Some(client) = session.client_id().map(ClientId::of) {
        context.delete::<Family>((user, (client, id)));
        return Ok(());
    }
    let Some(SessionClients(clients)) = context.get::<SessionClients>(key)? else { return Ok(()) };
    context.delete::<SessionClients>(key);
    if reason == EndReason::Expired {
        return Ok(());
    }
    let mut deliveries = Vec::new();
    for client in clients {
        let found = context.get::<Client>(client)?;
        if found.is_some_and(|found| found.settings.backchannel_logout_uri.is_some()) {
            deliveries.push(LogoutDelivery { client, failures: 0, failing_since: context.now });
        }
    }
    if !deliveries.is_empty() {
        let sequence = context.last_sequence()?;
        context.put::<Logout>(sequence, &Logout { sequence, user, session: id, deliveries })?;
        context.records_changed::<Logout>(None);
    }
    Ok(())
}
