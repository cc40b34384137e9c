//! Notifications of new events, for those who deliver them. An event wakes only the readers of its topics.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use dashmap::DashMap;
use futures::future::select_all;
use janua_base::ids::{OrganizationId, TenantNumber, UserId};
use janua_state::frame::effect::{Effect, Topic};
use tokio::sync::watch::error::RecvError;
use tokio::sync::watch::{self};

/// A change that subscribers wait for.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Key {
    Events(TenantNumber, Topic),
    /// The settings, keys or API keys of a tenant.
    Configuration(TenantNumber),
}

type Senders = DashMap<Key, watch::Sender<()>>;

/// Notifies subscribers of new events on this node's replica.
#[derive(Default)]
pub struct EventNotifier {
    senders: Arc<Senders>,
    is_closed: AtomicBool,
}

/// A subscription to the changes that concern one reader.
pub struct Subscription {
    senders: Arc<Senders>,
    receivers: Vec<(Key, watch::Receiver<()>)>,
}

impl EventNotifier {
    /// Subscribes to the events of an organization or, without one, to all events of the tenant.
    ///
    /// Invariant: the caller subscribes before it reads the events. In the opposite order, an event between
    /// the two steps would send no notification, and stay undelivered until the next one.
    pub fn subscribe(
        &self,
        tenant: TenantNumber,
        organization: Option<OrganizationId>,
    ) -> Subscription {
        let topic = organization.map_or(Topic::Tenant, Topic::Organization);
        self.subscription([Key::Events(tenant, topic)])
    }

    /// Subscribes like `subscribe`, and also to the changes that end the credential of a stream. `user` is the one whose
    /// session has opened it.
    pub(crate) fn subscribe_stream(
        &self,
        tenant: TenantNumber,
        organization: Option<OrganizationId>,
        user: Option<UserId>,
    ) -> Subscription {
        let Some(organization) = organization else { return self.subscribe(tenant, None) };
        let topics = [Topic::Organization(organization)].into_iter().chain(user.map(Topic::User));
        let events = topics.map(|topic| Key::Events(tenant, topic));
        self.subscription(events.chain([Key::Configuration(tenant)]))
    }

    fn subscription(&self, keys: impl IntoIterator<Item = Key>) -> Subscription {
        let receiver = |key| {
            if self.is_closed.load(Ordering::SeqCst) {
                return (key, watch::channel(()).1);
            }
            (key, self.senders.entry(key).or_default().subscribe())
        };
        let receivers = keys.into_iter().map(receiver).collect();
        Subscription { senders: self.senders.clone(), receivers }
    }

    /// Notifies the subscribers that a batch concerns.
    pub(crate) fn notify(&self, effects: &[Effect]) {
        for effect in effects {
            match *effect {
                Effect::Events(tenant, topic) => self.wake(Key::Events(tenant, topic)),
                Effect::Tenant(tenant) => self.wake(Key::Configuration(tenant)),
                Effect::Everything | Effect::Route { .. } | Effect::Suspension(_) => {
                    self.senders.iter().for_each(|one| one.send_replace(()))
                }
                Effect::Message(_)
                | Effect::Changed(..)
                | Effect::Login { .. }
                | Effect::Records { .. }
                | Effect::SessionEnded(_) => {}
            }
        }
    }

    fn wake(&self, key: Key) {
        if let Some(sender) = self.senders.get(&key) {
            sender.send_replace(());
        }
    }

    /// Ends all subscriptions.
    pub(crate) fn close(&self) {
        self.is_closed.store(true, Ordering::SeqCst);
        self.senders.clear();
    }
}

impl Subscription {
    /// Waits for the next change. Fails when the node stops.
    pub async fn changed(&mut self) -> Result<(), RecvError> {
        let changes = self.receivers.iter_mut().map(|(_, receiver)| Box::pin(receiver.changed()));
        select_all(changes).await.0
    }

    /// Ignores the changes so far.
    pub fn mark_unchanged(&mut self) {
        self.receivers.iter_mut().for_each(|(_, receiver)| receiver.mark_unchanged());
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        for (key, receiver) in self.receivers.drain(..) {
            drop(receiver);
            self.senders.remove_if(&key, |_, sender| sender.receiver_count() == 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    const TENANT: TenantNumber = TenantNumber(1);

    fn wakes(notifier: &EventNotifier, subscription: &mut Subscription, effect: Effect) -> bool {
        subscription.mark_unchanged();
        notifier.notify(&[effect]);
        subscription.changed().now_or_never().is_some()
    }

    #[test]
    fn a_subscriber_is_notified_of_its_tenant_only() {
        let notifier = EventNotifier::default();
        let mut subscription = notifier.subscribe(TENANT, None);
        let mut wakes = |effect| wakes(&notifier, &mut subscription, effect);
        assert!(!wakes(Effect::Events(TenantNumber(2), Topic::Tenant)));
        assert!(!wakes(Effect::Tenant(TENANT)));
        assert!(wakes(Effect::Events(TENANT, Topic::Tenant)) && wakes(Effect::Everything));
        drop(subscription);
        assert!(notifier.senders.is_empty());
    }

    #[test]
    fn events_of_others_wake_no_subscriber_and_no_stream_of_an_organization() {
        let notifier = EventNotifier::default();
        let own = OrganizationId::new(1, 1);
        let user = UserId::new(1, 1);
        let mut subscriber = notifier.subscribe(TENANT, Some(own));
        let mut stream = notifier.subscribe_stream(TENANT, Some(own), Some(user));
        let events = |topic| Effect::Events(TENANT, topic);
        for (effect, expected) in [
            (events(Topic::Tenant), (false, false)),
            (events(Topic::Organization(OrganizationId::new(1, 2))), (false, false)),
            (events(Topic::User(UserId::new(1, 2))), (false, false)),
            (events(Topic::Organization(own)), (true, true)),
            (events(Topic::User(user)), (false, true)),
            (Effect::Tenant(TENANT), (false, true)),
        ] {
            let woken =
                [&mut subscriber, &mut stream].map(|one| wakes(&notifier, one, effect.clone()));
            assert_eq!(woken, <[bool; 2]>::from(expected), "{effect:?}");
        }
    }

    #[tokio::test]
    async fn subscriptions_end_when_the_node_stops() {
        let notifier = EventNotifier::default();
        let mut subscriber = notifier.subscribe(TENANT, None);
        notifier.close();
        assert!(subscriber.changed().await.is_err());
        assert!(notifier.subscribe(TENANT, None).changed().await.is_err());
    }
}
