//! Messages for one receiver, and the policy for retries.
//!
//! Decision: attempts are counted only in memory, so a failed one writes nothing to the log. After a leader
//! change, the delays start again, and the new leader tries at once.

use std::collections::hash_map::Entry::Vacant;
use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use janua_base::ids::TenantNumber;
use janua_base::payer::Payer;
use janua_base::timestamp::Timestamp;
use janua_services::fair::FairQueue;
use janua_state::frame::outbox::{Channel, MessageAddress};

/// Number of slots for deliveries to one receiver. A tenant itself can hold eight, an organization five.
pub const SLOTS: u32 = 24;

/// Delay after the first failure; it doubles with each further failure.
const FIRST_WAIT: Duration = Duration::from_secs(1);

/// Maximum delay between two attempts. A code in a text message is valid for ten minutes.
const MAX_DELAY: Duration = Duration::from_secs(60);

/// Receiver of messages. Its failures delay no messages for others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Receiver {
    MailServer,
    OwnMailDelivery(TenantNumber),
    SmsRelay(TenantNumber),
}

impl From<MessageAddress> for Receiver {
    fn from(message: MessageAddress) -> Self {
        match message.channel {
            Channel::Sms => Self::SmsRelay(message.tenant),
            Channel::Mail if message.has_own_delivery => Self::OwnMailDelivery(message.tenant),
            Channel::Mail | Channel::Stored => Self::MailServer,
        }
    }
}

/// Messages for one receiver.
pub struct Queue {
    /// Messages that wait for the time of their next attempt.
    due: BTreeSet<(Timestamp, MessageAddress)>,
    /// Messages that wait for a slot.
    ready: FairQueue<MessageAddress>,
    /// All messages that are waiting or in progress.
    known: HashMap<MessageAddress, Entry>,
    /// True if the last attempt has failed.
    is_failing: bool,
}

struct Entry {
    payer: Payer,
    failures: u32,
}

impl Default for Queue {
    fn default() -> Self {
        let ready = FairQueue::new(SLOTS as usize);
        Self { due: BTreeSet::new(), ready, known: HashMap::new(), is_failing: false }
    }
}

impl Queue {
    /// Adds a message, unless it is waiting or in progress.
    pub fn add(&mut self, payer: Payer, message: MessageAddress) {
        if let Vacant(place) = self.known.entry(message) {
            place.insert(Entry { payer, failures: 0 });
            self.ready.push(payer, message);
        }
    }

    /// Starts the next attempt that is due, if its party may have another one.
    pub fn start_next(&mut self, now: Timestamp) -> Option<MessageAddress> {
        while self.next_attempt().is_some_and(|due| due <= now)
            && let Some((_, message)) = self.due.pop_first()
            && let Some(entry) = self.known.get(&message)
        {
            self.ready.push(entry.payer, message);
        }
        self.ready.start_next().map(|(_, message)| message)
    }

    /// Time at which the next failed message is due again.
    pub fn next_attempt(&self) -> Option<Timestamp> {
        self.due.first().map(|(due, _)| *due)
    }

    /// Ends the attempt for a message that is sent, or no longer in the outbox.
    pub fn remove(&mut self, message: MessageAddress) {
        if let Some(entry) = self.known.remove(&message) {
            self.ready.finish(entry.payer);
        }
    }

    /// Ends a successful attempt.
    ///
    /// Decision: the other messages keep their delays, because their failures may concern only their
    /// recipients. Otherwise every delivered mail would repeat all deferred ones.
    pub fn succeed(&mut self, message: MessageAddress) {
        self.remove(message);
        self.is_failing = false;
    }

    /// Ends a failed attempt, and schedules the next one. Returns true if the previous attempt has not failed.
    pub fn fail(&mut self, message: MessageAddress, now: Timestamp) -> bool {
        self.postpone(message, now);
        !std::mem::replace(&mut self.is_failing, true)
    }

    /// Schedules the next attempt after a failure that is not the receiver's. Returns true for the message's first one.
    pub fn postpone(&mut self, message: MessageAddress, now: Timestamp) -> bool {
        let Some(Entry { payer, failures }) = self.known.get_mut(&message) else { return false };
        self.ready.finish(*payer);
        let wait = FIRST_WAIT * (1 << (*failures).min(20));
        *failures += 1;
        self.due.insert((now.after(wait.min(MAX_DELAY)), message));
        *failures == 1
    }

    /// Iterates over all messages that are waiting or in progress.
    pub fn messages(&self) -> impl Iterator<Item = &MessageAddress> {
        self.known.keys()
    }

    /// True if there are no messages.
    pub fn is_empty(&self) -> bool {
        self.known.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use janua_base::ids::{MessageId, UserId};
    use janua_state::frame::outbox::Urgency;

    use janua_base::payer::Party;

    use super::*;

    const START: Timestamp = Timestamp::from_unix_ms(1_736_937_000_000);

    fn queue(messages: u64) -> Queue {
        let mut queue = Queue::default();
        for number in 0..messages {
            let tenant = TenantNumber::DEFAULT;
            let id = MessageId::new(number, 0);
            let message = MessageAddress {
                tenant,
                channel: Channel::Sms,
                id,
                payer: Party::Backend,
                urgency: Urgency::Ordinary,
                has_own_delivery: false,
            };
            queue.add(Payer::of_backend(tenant), message);
        }
        queue
    }

    #[test]
    fn a_failed_message_is_retried_with_increasing_delays() {
        let mut queue = queue(1);
        let mut now = START;
        let mut waits = Vec::new();
        for attempt in 0..9 {
            let message = queue.start_next(now).expect("a message that is due");
            assert_eq!(queue.fail(message, now), attempt == 0);
            assert_eq!(queue.start_next(now), None);
            let next = queue.next_attempt().expect("another attempt");
            waits.push(next.since(now).as_secs());
            now = next;
        }
        assert_eq!(waits, [1, 2, 4, 8, 16, 32, 60, 60, 60]);
    }

    #[test]
    fn a_success_repeats_no_failed_message_early() {
        let mut queue = queue(3);
        let messages: Vec<_> = std::iter::from_fn(|| queue.start_next(START)).collect();
        assert_eq!(messages.len(), 3);
        queue.fail(messages[0], START);
        queue.fail(messages[1], START);
        queue.succeed(messages[2]);
        assert_eq!(queue.start_next(START), None);
        assert_eq!(queue.start_next(START.after(FIRST_WAIT)), Some(messages[0]));
    }

    #[test]
    fn a_password_reset_passes_all_invitations() {
        let mut queue = Queue::default();
        let tenant = TenantNumber::DEFAULT;
        let mail = |number| {
            let id = MessageId::new(number, 0);
            MessageAddress {
                tenant,
                channel: Channel::Mail,
                id,
                payer: Party::Backend,
                urgency: Urgency::Ordinary,
                has_own_delivery: false,
            }
        };
        let inviting = Payer::of_user(tenant, UserId::new(1, 1)).in_background();
        (0..2000).for_each(|number| queue.add(inviting, mail(number)));
        assert_eq!(std::iter::from_fn(|| queue.start_next(START)).count(), 5);
        queue.add(Payer::of_backend(tenant), mail(2000));
        assert_eq!(queue.start_next(START), Some(mail(2000)));
    }

    #[test]
    fn a_receiver_has_a_limited_number_of_concurrent_deliveries() {
        let mut queue = queue(9);
        let messages: Vec<_> = std::iter::from_fn(|| queue.start_next(START)).collect();
        assert_eq!((messages.len(), queue.next_attempt()), (8, None));
        queue.add(Payer::of_backend(TenantNumber::DEFAULT), messages[0]);
        queue.remove(messages[1]);
        assert!(queue.start_next(START).is_some());
        assert!(queue.start_next(START).is_none() && !queue.is_empty());
    }
}
