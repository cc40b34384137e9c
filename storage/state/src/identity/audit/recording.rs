//! Recording of the events of a command.

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;

use super::Head;
use crate::frame::administrator::AdministratorId;
use crate::frame::authorization::Principal;
use crate::frame::context::ApplyContext;
use crate::frame::effect::Effect;
use crate::frame::event::{ACTOR, EventType, PendingEvent};
use crate::identity::passwords::ACCOUNT_LOCKED;
use crate::identity::sessions::{LOGGED_IN, LOGIN_FAILED};

impl ApplyContext<'_, '_> {
    /// Writes an event together with the changes of the command.
    ///
    /// The event names the party that has caused it as its actor, unless it is about that party.
    pub fn record(&mut self, event: PendingEvent) {
        let named = self.initiator.clone().or_else(|| self.impersonator.clone());
        let event = match named.or_else(|| self.actor(&event)) {
            Some(actor) => event.with(ACTOR, actor.as_str()),
            None => event,
        };
        self.events.push((self.tenant, event));
    }

    /// Runs a part of a command whose events name another actor than its sender.
    pub(crate) fn with_initiator<T>(
        &mut self,
        initiator: Option<String>,
        part: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let before = std::mem::replace(&mut self.initiator, initiator);
        let result = part(self);
        self.initiator = before;
        result
    }

    /// Returns the name of the party that has caused an event. The log of the console names an administrator also in
    /// their own events.
    fn actor(&self, event: &PendingEvent) -> Option<String> {
        let user = match self.principal {
            Principal::User { user, .. } => Some(user),
            Principal::Anonymous if event.event_type == LOGGED_IN => event.user,
            principal => return principal.name(),
        };
        if self.tenant == TenantNumber::CLUSTER {
            return user.map(|user| AdministratorId::from(user).to_string());
        }
        self.principal.name().filter(|_| event.user != user)
    }

    /// Sequence of the tenant's last event, with those of this command.
    pub fn last_sequence(&self) -> Result<u64, StorageError> {
        let head = self.get::<Head>(())?.unwrap_or_default();
        let pending = self.events.iter().filter(|(tenant, _)| *tenant == self.tenant);
        Ok(head.sequence + pending.count() as u64)
    }

    /// Drops the events of a failed login. Its counters and the metrics remain.
    pub(crate) fn drop_failed_logins(&mut self) {
        for (tenant, event) in self.take_events() {
            if [LOGIN_FAILED, ACCOUNT_LOCKED].contains(&event.event_type) {
                self.report_login(&event.event_type);
            } else {
                self.events.push((tenant, event));
            }
        }
    }

    /// Reports the event of a login to the metrics of the leader.
    pub(crate) fn report_login(&mut self, event_type: &EventType) {
        let is_success = event_type.name == LOGGED_IN.name;
        if is_success || event_type.name == LOGIN_FAILED.name {
            self.transaction.effect(Effect::Login { is_success });
        }
    }
}
