//! Reminders before the last certificate of an identity provider expires.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::ConnectionId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::WARNING_PERIOD;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::notice::{Item, NoticeKind};
use crate::frame::record::{Bound, Record};
use crate::identity::organizations::{Organization, credential_withdrawal};
use crate::identity::single_sign_on::CONNECTION_EXPIRING;

/// Time between the second reminder and the expiry.
const LAST_REMINDER: Duration = Duration::from_secs(7 * 24 * 3600);

/// The next reminder of a connection.
///
/// Invariant: one log entry writes the event and the mails, and moves or removes this record. Otherwise a
/// change of the leader in between could repeat a reminder, or lose it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificateReminder {
    connection: ConnectionId,
    /// Expiry of the last certificate.
    certificate_expires: Timestamp,
    /// Time between the reminder and that expiry.
    lead: Duration,
}

impl Record for CertificateReminder {
    const KIND: u16 = 154;
    const BOUND: Bound = Bound::Per("Connection");
    type Key<'a> = ConnectionId;

    fn expires(&self) -> Option<Timestamp> {
        let lead = Timestamp::MIN.after(self.lead);
        Some(Timestamp::from_unix_ms(
            self.certificate_expires.unix_ms().saturating_sub(lead.unix_ms()),
        ))
    }

    fn on_expiry(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        let remaining = self.certificate_expires.since(context.now);
        if !remaining.is_zero() {
            self.remind(context)?;
        }
        if remaining > LAST_REMINDER {
            return Ok(context.put::<Self>(self.connection, &Self { lead: LAST_REMINDER, ..self })?);
        }
        context.delete::<Self>(self.connection);
        Ok(())
    }
}

impl CertificateReminder {
    /// Schedules the first reminder of an expiry. `None` ends the reminders.
    pub(super) fn set(
        context: &mut ApplyContext<'_, '_>,
        connection: ConnectionId,
        expires: Option<Timestamp>,
    ) -> Result<(), StorageError> {
        context.delete::<Self>(connection);
        let Some(certificate_expires) = expires else { return Ok(()) };
        let reminder = Self { connection, certificate_expires, lead: WARNING_PERIOD };
        context.put::<Self>(connection, &reminder)
    }

    fn remind(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        let Some(connection) = context.view().connection(self.connection)? else { return Ok(()) };
        let Some(organization) = context.get::<Organization>(connection.organization)? else {
            return Ok(());
        };
        let expires = self.certificate_expires;
        let event = connection.event(CONNECTION_EXPIRING).without_origin();
        context.record(event.with("expiresAt", expires.to_string().as_str()));
        let item = Item::Certificate { connection: connection.id, expires };
        credential_withdrawal::notify_owners(
            context,
            &organization,
            (NoticeKind::CertificateExpiring, &[item]),
            None,
        )
    }
}
