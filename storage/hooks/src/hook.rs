//! The hooks of a tenant: set, rotate and delete them.

use std::str::FromStr;
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::named_enum;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::decision::{Decider, Occasion};
use janua_state::frame::definition::{Define, Definition};
use janua_state::frame::ended_secret::EncryptedSecret;
use janua_state::frame::event::{EventType, PendingEvent};
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::snapshot::Snapshot;
use janua_state::frame::view::View;
use janua_state::identity::authorship::Ending;
use janua_state::identity::failures::{Dependency, DependencyFailure};
use serde::{Deserialize, Serialize};

use crate::{CREATED, DELETED, UPDATED};

/// Time for which calls are also signed with the old secret after a rotation.
const GRACE: Duration = Duration::from_secs(24 * 3600);

named_enum! {
    /// The point at which a hook runs.
    #[serde(rename_all = "lowercase")]
    Point {
        /// Before a person's own action creates an account.
        Registration = "registration",
        /// After all factors, before the session starts.
        Login = "login",
        /// At a login with a password that only a former server can verify.
        Password = "password",
    }
}

impl FromStr for Point {
    type Err = ();

    fn from_str(name: &str) -> Result<Self, ()> {
        Self::parse(name).ok_or(())
    }
}

impl From<Occasion> for Point {
    fn from(occasion: Occasion) -> Self {
        match occasion {
            Occasion::Registration => Self::Registration,
            Occasion::Login => Self::Login,
        }
    }
}

/// The values of a hook that a server sets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HookSettings {
    pub url: String,
    pub timeout_ms: u16,
    /// True if an action continues after a failed call.
    pub allows_failure: bool,
    pub is_enabled: bool,
}

/// A hook. A tenant has at most one for each point.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hook {
    pub point: Point,
    pub settings: HookSettings,
    /// The secret that signs calls, encrypted with the tenant's key.
    pub secret: EncryptedSecret,
    /// The secret before the last rotation, with its expiry.
    pub previous_secret: Option<(EncryptedSecret, Timestamp)>,
    /// Sequence of the event of the last change. A hook therefore shares no revision with a deleted one.
    revision: u64,
    pub created: Timestamp,
}

impl Record for Hook {
    const KIND: u16 = 300;
    const BOUND: Bound = Bound::Servers;
    const DEFINE: Option<Define<Self>> = Some(|hook, _| {
        let values = HookSettings { is_enabled: true, ..hook.settings.clone() };
        let definition = Definition::new(Self::SECTION, hook.point.name(), &values)?;
        Ok(vec![Definition { is_disabled: !hook.settings.is_enabled, ..definition }])
    });
    /// The name of the point.
    type Key<'a> = &'a str;
}

impl ImpersonalReply for Hook {}

impl Hook {
    /// Name of the section in a configuration document.
    pub const SECTION: &str = "hooks";

    /// Associated data of an encrypted secret.
    pub const SECRET_CONTEXT: &[u8] = b"hook";

    /// Reads the hook of a point, if it is enabled.
    pub fn enabled(view: &View<'_>, point: Point) -> Result<Option<Self>, StorageError> {
        Ok(view.get::<Self>(point.name())?.filter(|hook| hook.settings.is_enabled))
    }

    /// Identifies this revision as the source of a decision.
    pub const fn decider(&self) -> Decider {
        Decider::Tenant { revision: self.revision }
    }

    /// Reads a hook that exists.
    pub fn find(view: &View<'_>, point: Point) -> Result<Self, ApplyError> {
        Ok(view.get::<Self>(point.name())?.ok_or(Rejection::NotFound)?)
    }

    fn save(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        event_type: EventType,
    ) -> Result<Self, ApplyError> {
        let name = self.point.name();
        context.record(self.event(event_type));
        context.record_author::<Self>(name, Ending::listed("hook", name))?;
        self.revision = context.last_sequence()?;
        context.put::<Self>(name, &self)?;
        Ok(self)
    }

    /// The event omits the URL, because reading a hook needs more authority than reading the audit log.
    fn event(&self, event_type: EventType) -> PendingEvent {
        let snapshot = Snapshot::default()
            .with("onFailure", if self.settings.allows_failure { "allow" } else { "deny" })
            .with("enabled", self.settings.is_enabled);
        PendingEvent::new(event_type, None).with("point", self.point.name()).with_snapshot(snapshot)
    }
}

/// Lists the enabled hooks whose last call has failed.
pub(crate) fn list_failures(
    view: &View<'_>,
    _: Timestamp,
) -> Result<Vec<DependencyFailure>, StorageError> {
    let mut failures = Vec::new();
    for hook in view.list::<Hook>(())?.into_iter().filter(|hook| hook.settings.is_enabled) {
        failures.extend(view.failure_of(Dependency::Hook, hook.point.name())?);
    }
    Ok(failures)
}

/// Creates the hook of a point, or replaces its settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Set {
    pub point: Point,
    pub settings: HookSettings,
    /// The secret of a new hook, encrypted with the tenant's key.
    pub secret: EncryptedSecret,
    /// True if the secret also replaces those of an existing hook, at once.
    pub replaces_secret: bool,
}

impl Command for Set {
    const NAME: &'static str = "hooks.set";
    type Reply = Hook;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Hook, ApplyError> {
        let Self { point, settings, secret, replaces_secret } = self;
        if let Some(mut hook) = context.get::<Hook>(point.name())? {
            if replaces_secret {
                context.end_secret(hook.secret.hash)?;
                (hook.secret, hook.previous_secret) = (secret, None);
            }
            return Hook { settings, ..hook }.save(context, UPDATED);
        }
        let created = context.now;
        Hook { point, settings, secret, previous_secret: None, revision: 0, created }
            .save(context, CREATED)
    }
}

/// Replaces the secret of a hook. Calls are signed with both for 24 hours.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RotateSecret {
    pub point: Point,
    /// The new secret, encrypted with the tenant's key.
    pub secret: EncryptedSecret,
}

impl Command for RotateSecret {
    const NAME: &'static str = "hooks.rotate_secret";
    type Reply = Hook;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Hook, ApplyError> {
        let hook = Hook::find(&context.view(), self.point)?;
        context.end_secret(hook.secret.hash)?;
        let previous_secret = Some((hook.secret, context.now.after(GRACE)));
        Hook { secret: self.secret, previous_secret, ..hook }.save(context, UPDATED)
    }
}

/// Deletes a hook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delete {
    pub point: Point,
}

impl Command for Delete {
    const NAME: &'static str = "hooks.delete";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let hook = Hook::find(&context.view(), self.point)?;
        context.record(hook.event(DELETED));
        context.delete::<Hook>(self.point.name());
        context.delete::<DependencyFailure>((Dependency::Hook, self.point.name()));
        Ok(())
    }
}
