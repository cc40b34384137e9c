//! Idle timeouts. An organization's `sessionTimeout` ends the session of a managed member. The session of a guest
//! continues, and loses access to the organization. The tenant's `tokens.idleTtl` ends every session but offline ones.
//!
//! Invariant: a timeout that has elapsed stays elapsed, even if no request has noticed it. Otherwise raising
//! or removing the setting would revive sessions that had already ended. Each change stores a cutoff for
//! this.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::membership_summary::{Summary, TenantRules};
use super::{Member, Memberships, Organization, Settings};
use crate::frame::command::Rejection;
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::sessions::Session;
use crate::identity::users::User;

/// Maximum age of the recorded activity of a session in use, in milliseconds.
const MAX_RESOLUTION: u64 = 60 * 60 * 1000;

/// Maximum age of the recorded activity under a timeout, in milliseconds.
const MAX_TIMEOUT_RESOLUTION: u64 = 5 * 60 * 1000;

/// Time until the leader has recorded an activity, in milliseconds.
const RECORDING_DELAY: u64 = 2_000;

fn resolution_of(duration_ms: u64) -> u64 {
    match duration_ms {
        // The timeout was removed.
        u64::MAX => MAX_RESOLUTION,
        _ => MAX_TIMEOUT_RESOLUTION.min(duration_ms / 10),
    }
}

/// The time from the recorded activity until a timeout elapses, in milliseconds.
fn with_tolerance(duration_ms: u64) -> u64 {
    duration_ms.saturating_add(resolution_of(duration_ms) + RECORDING_DELAY)
}

impl<Text> Settings<Text> {
    fn timeout_ms(&self) -> Option<u64> {
        self.session_timeout.map(|seconds| u64::from(seconds) * 1000)
    }

    /// The `idle_cutoff` after a change of the timeout at `now`.
    pub(super) fn idle_cutoff_at(&self, now: Timestamp) -> Option<Timestamp> {
        let Some(duration_ms) = self.timeout_ms() else { return self.idle_cutoff };
        let since = self.session_timeout_changed.unwrap_or_default();
        IdleLimit { duration_ms, cutoff: self.idle_cutoff, since }.cutoff_at(now)
    }
}

/// The setting of the tenant or of an organization.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IdleLimit {
    duration_ms: u64,
    cutoff: Option<Timestamp>,
    since: Timestamp,
}

impl IdleLimit {
    /// Derives the limit of the tenant from `tokens.idleTtl`.
    pub(crate) fn configure(
        context: &mut ApplyContext<'_, '_>,
        seconds: Option<u64>,
    ) -> Result<(), StorageError> {
        let duration_ms = seconds.map_or(u64::MAX, |seconds| seconds.saturating_mul(1000));
        let former = TenantRules::read(&context.view())?.idle_limit;
        let since = context.now;
        if former.map_or(u64::MAX, |former| former.duration_ms) == duration_ms {
            return Ok(());
        }
        let cutoff = former.and_then(|former| former.cutoff_at(since));
        TenantRules::change(context, |tenant| {
            tenant.idle_limit = Some(Self { duration_ms, cutoff, since })
        })
    }

    /// The latest recorded activity for which this or an earlier timeout has elapsed at `now`.
    fn cutoff_at(&self, now: Timestamp) -> Option<Timestamp> {
        let mut cutoff = now.unix_ms().saturating_sub(with_tolerance(self.duration_ms));
        if self.since.unix_ms() > cutoff {
            cutoff = cutoff.saturating_sub(MAX_RESOLUTION);
        }
        self.cutoff.max(Some(Timestamp::from_unix_ms(cutoff)))
    }

    /// The limit of an organization. Without a timeout, its duration is the maximum.
    pub(super) fn of<Text>(settings: &Settings<Text>) -> Self {
        Self {
            duration_ms: settings.timeout_ms().unwrap_or(u64::MAX),
            cutoff: settings.idle_cutoff,
            since: settings.session_timeout_changed.unwrap_or_default(),
        }
    }

    /// The limit of an organization as it applies to one member; `None` if it ends none of their sessions.
    pub(super) fn for_member(self, member: &Member) -> Option<Self> {
        let cutoff = self.cutoff.filter(|cutoff| member.joined <= *cutoff);
        let applies = self.duration_ms != u64::MAX || cutoff.is_some();
        applies.then(|| Self { cutoff, since: self.since.max(member.joined), ..self })
    }
}

/// The timeout of one organization for one member, or that of the tenant.
#[derive(Debug, Clone, Copy)]
pub(super) struct Timeout {
    organization: Option<OrganizationId>,
    /// The maximum after the removal of the setting.
    duration_ms: u64,
    /// The `idle_cutoff`, if the user was a member then.
    cutoff: Option<Timestamp>,
    /// Time since which the timeout applies to the member. Earlier activity was recorded with a lower resolution.
    since: Timestamp,
    is_managed: bool,
}

impl Timeout {
    pub(super) fn of(
        view: &View<'_>,
        organization: &Organization,
        member: &Member,
    ) -> Result<Option<Self>, StorageError> {
        let limit = IdleLimit::of(&organization.settings).for_member(member);
        let Some(limit) = limit else { return Ok(None) };
        Ok(Some(Self::new(
            Some(organization.id),
            limit,
            view.manages_user(organization.id, member.user)?,
        )))
    }

    fn new(organization: Option<OrganizationId>, limit: IdleLimit, is_managed: bool) -> Self {
        let IdleLimit { duration_ms, cutoff, since } = limit;
        Self { organization, duration_ms, cutoff, since, is_managed }
    }

    fn resolution(&self) -> u64 {
        resolution_of(self.duration_ms)
    }

    /// The time at which the timeout elapses without further activity. The recorded activity may be older than the last
    /// one, so the timeout elapses somewhat late, and never early.
    fn deadline(&self, session: &Session) -> Timestamp {
        if self.organization.is_none() && session.client_id().is_some() {
            return Timestamp::MAX;
        }
        if let Some(cutoff) = self.cutoff.filter(|cutoff| session.last_active <= *cutoff) {
            return cutoff;
        }
        let recorded = session.last_active.unix_ms();
        let latest = self.since.unix_ms().clamp(recorded, recorded.saturating_add(MAX_RESOLUTION));
        Timestamp::from_unix_ms(latest.saturating_add(with_tolerance(self.duration_ms)))
    }

    /// True if the recorded activity alone delays the deadline by a full timeout from `now`.
    fn allows_lost_activity(&self, session: &Session, now: Timestamp) -> bool {
        let deadline = self.deadline(session).unix_ms();
        deadline == u64::MAX
            || now <= Timestamp::from_unix_ms(deadline.saturating_sub(self.duration_ms))
    }

    fn has_elapsed(&self, session: &Session, now: Timestamp) -> bool {
        self.deadline(session) <= now
    }

    fn has_elapsed_before(&self, session: &Session) -> bool {
        self.organization.is_some_and(|id| session.timed_out.contains(&id))
    }

    /// Rejects a request in the organization after the timeout.
    pub(super) fn require_active(
        &self,
        session: &Session,
        now: Timestamp,
    ) -> Result<(), Rejection> {
        let has_elapsed = self.has_elapsed(session, now);
        if self.is_managed && has_elapsed {
            return Err(Rejection::SessionExpired);
        }
        if has_elapsed || self.has_elapsed_before(session) {
            return Err(Rejection::SessionTimedOut);
        }
        Ok(())
    }
}

/// The timeouts of the tenant and of all organizations of a user.
#[derive(Debug, Clone, Default)]
pub struct Timeouts(Vec<Timeout>);

impl Timeouts {
    /// Reads the timeouts of a user.
    pub fn of(view: &View<'_>, user: UserId) -> Result<Self, StorageError> {
        Self::of_memberships(view, user, view.get::<Memberships>(user)?.as_ref())
    }

    /// Does the same for a caller that has read the user's memberships.
    pub fn of_memberships(
        view: &View<'_>,
        user: UserId,
        memberships: Option<&Memberships>,
    ) -> Result<Self, StorageError> {
        let tenant = TenantRules::read(view)?;
        Self::of_summaries(view, user, &tenant, &tenant.summaries(view, user, memberships)?)
    }

    pub(super) fn of_summaries(
        view: &View<'_>,
        user: UserId,
        tenant: &TenantRules,
        all: &[Summary],
    ) -> Result<Self, StorageError> {
        let of_tenant = tenant.idle_limit.map(|limit| Timeout::new(None, limit, true));
        let mut timeouts = Vec::from_iter(of_tenant);
        if all.iter().any(|summary| summary.idle_limit.is_some()) {
            let manager = view.manager_of(user)?;
            timeouts.extend(all.iter().filter_map(|summary| {
                let id = Some(summary.organization);
                Some(Timeout::new(id, summary.idle_limit?, manager == id))
            }));
        }
        Ok(Self(timeouts))
    }

    /// Maximum age of the recorded last activity, in milliseconds.
    pub(crate) fn resolution(&self) -> u64 {
        self.0.iter().map(Timeout::resolution).min().unwrap_or(MAX_RESOLUTION)
    }

    /// True if the recorded activity of the session or of its user is too old. A refresh records only the former.
    pub fn needs_activity(&self, session: &Session, user: &User, now: Timestamp) -> bool {
        let recorded = session.last_active.min(user.profile.last_active);
        recorded.after(Duration::from_millis(self.resolution())) <= now
    }

    /// The time at which the session ends without further activity: by its expiry, or by the timeout of the tenant or
    /// of the organization that manages the user.
    pub fn end(&self, session: &Session) -> Timestamp {
        let managed = self.0.iter().filter(|timeout| timeout.is_managed);
        managed.map(|timeout| timeout.deadline(session)).fold(session.expires, Timestamp::min)
    }

    /// True if the session has reached its end.
    pub fn has_ended(&self, session: &Session, now: Timestamp) -> bool {
        self.end(session) <= now
    }

    /// True if no timeout elapses early, even if an activity at `now` is never recorded.
    pub fn allows_lost_activity(&self, session: &Session, now: Timestamp) -> bool {
        self.0.iter().all(|timeout| {
            (!timeout.is_managed && timeout.has_elapsed_before(session))
                || timeout.allows_lost_activity(session, now)
        })
    }

    /// The organizations whose timeout rejects a request of the session.
    pub(super) fn rejecting(&self, session: &Session, now: Timestamp) -> Vec<OrganizationId> {
        let rejecting =
            self.0.iter().filter(|timeout| timeout.require_active(session, now).is_err());
        rejecting.filter_map(|timeout| timeout.organization).collect()
    }

    /// The organizations whose timeout has elapsed, and which the session does not list yet.
    pub(crate) fn newly_elapsed(&self, session: &Session, now: Timestamp) -> Vec<OrganizationId> {
        let elapsed = self.0.iter().filter(|timeout| timeout.has_elapsed(session, now));
        let organizations = elapsed.filter_map(|timeout| timeout.organization);
        organizations.filter(|organization| !session.timed_out.contains(organization)).collect()
    }
}
