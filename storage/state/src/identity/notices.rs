//! Limits of [notices](Notice), and their way into the outbox.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{MessageId, UserId};
use janua_base::rate::Rate;

use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::level::Bucket;
use crate::frame::limits::ActionLimit;
use crate::frame::notice::{Item, Notice, NoticeKind, Section};
use crate::frame::outbox;
use crate::frame::outbox::{Content, Urgency};
use crate::frame::subject_index::Subject;
use crate::identity::organizations::Organization;
use crate::identity::users::User;

/// Time for which a notice is worth sending, in milliseconds.
const TTL_MS: u64 = 7 * 24 * 3_600_000;

/// Maximum number of items that one notice lists.
const MAX_ITEMS: usize = 50;

/// Limit of the notices to one address. Members and users can cause any number of them.
const NOTICES: ActionLimit =
    ActionLimit { bucket: Bucket::Notice, rate: Rate::new(20, Duration::from_secs(3600)) };

impl Notice {
    /// Creates a notice for a user; `None` for one without an email address.
    pub fn new(kind: NoticeKind, to: &User) -> Option<Self> {
        Some(Self { kind, to: to.profile.email.clone()?, sections: Vec::new(), has_more: false })
    }

    /// True if there is nothing to report.
    pub(crate) fn is_empty(&self) -> bool {
        self.sections.is_empty() && !self.has_more
    }

    /// Adds items to the list.
    pub(crate) fn list(&mut self, organization: &Organization, mut items: Vec<Item>) {
        let listed: usize = self.sections.iter().map(|section| section.items.len()).sum();
        self.has_more |= listed + items.len() > MAX_ITEMS;
        items.truncate(MAX_ITEMS - listed);
        if !items.is_empty() {
            let name = organization.name.clone();
            self.sections.push(Section { organization: organization.id, name, items });
        }
    }

    /// Writes the mail into the outbox. A full outbox drops it, and does not reject its cause.
    pub fn send(self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        ignore_rejection(self.try_send(context))
    }

    /// Writes a notice about a login or a login method. Users can cause any number of them, so they wait behind urgent mails.
    pub(crate) fn send_change(
        self,
        context: &mut ApplyContext<'_, '_>,
        user: &User,
    ) -> Result<(), StorageError> {
        let counted = self.count_change(context, user);
        ignore_rejection(counted.and_then(|()| self.write(context, Urgency::Ordinary)))
    }

    /// Writes a notice without which its cause must not happen. An account without an email address receives none.
    ///
    /// # Errors
    ///
    /// Rejects the cause if the outbox is full, or if a user exceeds the limit of notices.
    pub fn send_or_reject(
        context: &mut ApplyContext<'_, '_>,
        kind: NoticeKind,
        user: UserId,
    ) -> Result<(), ApplyError> {
        let Some(user) = context.get::<User>(user)? else { return Ok(()) };
        let Some(notice) = Self::new(kind, &user) else { return Ok(()) };
        if !context.principal.is_server() {
            notice.count_change(context, &user)?;
        }
        notice.write(context, Urgency::Ordinary)
    }

    fn count_change(
        &self,
        context: &mut ApplyContext<'_, '_>,
        user: &User,
    ) -> Result<(), ApplyError> {
        // Each kind has its own count, so that one cannot hide another. An unproven address has only one.
        let kind = if user.is_verified() { self.kind as u8 } else { 0 };
        let key = format!("change {kind} {}", user.profile.id);
        NOTICES.take(context, &key).map(drop)
    }

    fn try_send(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        // A stranger can register an address, and create many organizations. These then share one count.
        let is_proven =
            context.view().user_by_email(&self.to)?.is_some_and(|user| user.is_verified());
        let scope =
            |one: &Section| if is_proven { one.organization.to_string() } else { "*".into() };
        let limited = match (self.kind, &*self.sections) {
            (NoticeKind::ScimTokenEnded, [one]) => Some(format!("{} {}", scope(one), self.to)),
            // A separate count, so that the member cannot use it up with SCIM tokens before leaving.
            (NoticeKind::AuthorLeft, [one]) => Some(format!("left {} {}", scope(one), self.to)),
            (NoticeKind::CredentialIssued, [one]) => {
                Some(format!("issued {} {}", scope(one), self.to))
            }
            (NoticeKind::CertificateExpiring, _) => Some(self.to.clone()),
            _ => None,
        };
        let urgency =
            if is_proven || limited.is_none() { Urgency::Urgent } else { Urgency::Ordinary };
        if let Some(key) = limited {
            NOTICES.take(context, &key)?;
        }
        self.write(context, urgency)
    }

    fn write(self, context: &mut ApplyContext<'_, '_>, urgency: Urgency) -> Result<(), ApplyError> {
        // Each cause has an event, and each notice adds changes. The id is therefore unique.
        let position = (u128::from(context.last_sequence()?) << 16) | context.cost() as u128;
        let id =
            MessageId::new(context.now.unix_ms(), (position << 32) | u128::from(context.tenant.0));
        let to = self.to.clone();
        let channel = context.mail_channel;
        outbox::add(
            context,
            Subject::Address(&to),
            (channel, id),
            Content::Notice(self),
            TTL_MS,
            urgency,
        )
    }
}

fn ignore_rejection(result: Result<(), ApplyError>) -> Result<(), StorageError> {
    match result {
        Err(ApplyError::Storage(error)) => Err(error),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use janua_base::ids::OrganizationId;

    use super::*;
    use crate::frame::outbox::Message;
    use crate::testing::World;

    #[test]
    fn more_organizations_bring_an_unproven_address_no_more_notices() {
        let mut world = World::new();
        world.register_guest(1);
        for number in 0..25 {
            let mut notice =
                Notice::new(NoticeKind::AuthorLeft, &world.user(1)).expect("an address");
            let organization = OrganizationId::from_bytes([number; 16]);
            notice.sections.push(Section { organization, name: "Acme".into(), items: Vec::new() });
            // Each notice needs its own id.
            world.pass(Duration::from_secs(1));
            world.change(|context| Ok(notice.send(context)?));
        }
        let mails = world.list::<Message>(());
        assert_eq!(mails.len(), 20);
        assert!(mails.iter().all(|mail| mail.urgency == Urgency::Ordinary));
    }
}
