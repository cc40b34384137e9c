//! Back-channel logout: the clients of each browser's session, and the notifications after its end.
//!
//! Invariant: the log entry that ends a session also stores its pending notifications. Otherwise a crash of
//! the leader could lose them, and the user would stay signed in to the clients.

use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Command};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record, Restoration};
use janua_state::identity::organizations::Timeouts;
use janua_state::identity::sessions::{EndReason, Session};
use serde::{Deserialize, Serialize};

use crate::family_end::expire_session;
use crate::{Client, ClientId, Family, Grant, LiveFamily};

/// Number of clients of a session above which those without a grant are removed.
const MANY_CLIENTS: usize = 200;

/// The clients that have received tokens in a browser's session.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SessionClients(Vec<ClientId>);

impl Record for SessionClients {
    const KIND: u16 = 214;
    const BOUND: Bound = Bound::Per("Session");
    type Key<'a> = (UserId, SessionId);
}

impl SessionClients {
    pub(crate) fn add(
        context: &mut ApplyContext<'_, '_>,
        live: &LiveFamily,
    ) -> Result<(), StorageError> {
        IdleCheck::schedule(context, live)?;
        let key @ (user, _) = (live.session.user, live.session.id);
        let Self(mut clients) = context.get::<Self>(key)?.unwrap_or_default();
        if clients.contains(&live.client.id) {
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

/// The time at which the idle timeout of a browser's session may elapse. Its clients are then notified without a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IdleCheck {
    session: (UserId, SessionId),
    due: Timestamp,
}

impl Record for IdleCheck {
    const KIND: u16 = 218;
    const BOUND: Bound = Bound::Per("Session");
    type Key<'a> = (UserId, SessionId);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.due)
    }

    /// The record remains if the session was active.
    fn on_expiry(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        context.delete::<Self>(self.session);
        if !expire_session(context, self.session)?
            && let Some(session) = context.get::<Session>(self.session)?
        {
            let due = Timeouts::of(&context.view(), session.user)?.end(&session);
            context.put::<Self>(self.session, &Self { due, ..self })?;
        }
        Ok(())
    }
}

impl IdleCheck {
    /// Schedules the check if the session has an idle timeout, and the client receives logout tokens.
    pub(crate) fn schedule(
        context: &mut ApplyContext<'_, '_>,
        live: &LiveFamily,
    ) -> Result<(), StorageError> {
        let session = (live.session.user, live.session.id);
        let due = live.ends;
        if due < live.session.expires
            && live.client.settings.backchannel_logout_uri.is_some()
            && context.get::<Self>(session)?.is_none_or(|check| due < check.due)
        {
            context.put::<Self>(session, &Self { session, due })?;
        }
        Ok(())
    }
}

/// An ended session whose clients are not all notified yet.
///
/// Invariant: self-registered clients have a queue of their own. Anybody can register one with a slow
/// endpoint, which would otherwise delay the logouts of the tenant's own clients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Logout {
    /// Sequence of the event of the session's end. Later records have higher ones.
    pub sequence: u64,
    pub user: UserId,
    pub session: SessionId,
    pub deliveries: Vec<LogoutDelivery>,
}

impl Record for Logout {
    const KIND: u16 = 215;
    const BOUND: Bound = Bound::Per("Event");
    const RESTORATION: Restoration = Restoration::Queue;
    /// The queue and the sequence.
    type Key<'a> = (bool, u64);
}

impl Logout {
    /// The queues of a tenant. That of self-registered clients is `true`.
    pub const QUEUES: [bool; 2] = [false, true];

    /// Records the notifications of some clients, each with the `sub` of the user. It follows the event that announces the end.
    pub(crate) fn enqueue(
        context: &mut ApplyContext<'_, '_>,
        (user, session): (UserId, SessionId),
        clients: &[(Client, String)],
    ) -> Result<(), StorageError> {
        let mut queues = [Vec::new(), Vec::new()];
        for (client, subject) in
            clients.iter().filter(|(it, _)| it.settings.backchannel_logout_uri.is_some())
        {
            let delivery = LogoutDelivery {
                client: client.id,
                subject: subject.clone(),
                failures: 0,
                failing_since: context.now,
            };
            queues[usize::from(client.is_self_registered())].push(delivery);
        }
        for (queue, deliveries) in Self::QUEUES.into_iter().zip(queues) {
            if !deliveries.is_empty() {
                let sequence = context.last_sequence()?;
                context.put::<Self>(
                    (queue, sequence),
                    &Self { sequence, user, session, deliveries },
                )?;
                context.records_changed::<Self>(None);
            }
        }
        Ok(())
    }
}

/// The pending notification of one client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogoutDelivery {
    pub client: ClientId,
    /// `sub`. The account may end before the delivery.
    pub subject: String,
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
        for queue in Logout::QUEUES {
            let key = (queue, self.sequence);
            let Some(mut logout) = context.get::<Logout>(key)? else { continue };
            let pending = logout.deliveries.len();
            logout.deliveries.retain(|delivery| delivery.client != self.delivery.client);
            if !self.is_final && logout.deliveries.len() < pending {
                logout.deliveries.push(self.delivery.clone());
            }
            if logout.deliveries.is_empty() {
                context.delete::<Logout>(key);
            } else {
                context.put::<Logout>(key, &logout)?;
            }
        }
        Ok(())
    }
}

/// Removes the family of an offline session, or records the notifications of a browser's session.
pub(crate) fn end_session(
    context: &mut ApplyContext<'_, '_>,
    session: &Session,
    reason: EndReason,
) -> Result<(), StorageError> {
    let key @ (user, id) = (session.user, session.id);
    if let Some(client) = session.client_id() {
        let client = ClientId::find(&context.view(), client)?;
        context.delete::<Family>((user, (client, id)));
        return Ok(());
    }
    let Some(SessionClients(clients)) = context.get::<SessionClients>(key)? else { return Ok(()) };
    context.delete::<SessionClients>(key);
    context.delete::<IdleCheck>(key);
    if !session.announces_end(reason, context.now) {
        return Ok(());
    }
    let mut found = Vec::new();
    for client in clients {
        if let Some(client) = Client::of_user(&context.view(), user, client)? {
            let external = client.external_subject(&context.view(), user)?;
            found.push((client, external.unwrap_or_else(|| user.to_string())));
        }
    }
    Logout::enqueue(context, key, &found)
}
