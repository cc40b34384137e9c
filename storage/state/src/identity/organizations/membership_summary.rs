//! The summary of a user's memberships.
//!
//! Invariant: a login, a refresh and a token check read this one record and two organizations: the selected
//! one, and the one that manages the user. Of the others, they read only what [`RuleLimits`] allows.
//! Otherwise owners with large settings could slow down every request of their members.
//!
//! Invariant: a changed rule applies at once, although a job copies it to the members' summaries in steps.
//! Until then, [`TenantRules`] contains it, and requests also read their membership there. Otherwise the
//! members whom the job has not reached would still pass under the old rule.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use janua_base::codec::SkippedText;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::access::{self, Authentication, SessionRequest};
use super::ip_ranges::IpRanges;
use super::timeouts::IdleLimit;
use super::{Admission, Member, Organization, Settings, Timeouts};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::job::Job;
use crate::frame::record::{self, Bound, Record};
use crate::frame::view::View;
use crate::identity::roles::{RoleId, SystemRole};
use crate::identity::sessions::Method;

/// The number of members that an update reads at once.
const READ_AT_ONCE: usize = 50;

/// The organizations of a user, including those that are being removed. The record is absent if there are none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Memberships(pub(super) Vec<Summary>);

/// The part of a membership that concerns requests outside its organization.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Summary {
    pub organization: OrganizationId,
    is_hidden: bool,
    pub idle_limit: Option<IdleLimit>,
    /// The main role; `None` for a custom role, a suspended member or a deleted organization.
    role: Option<SystemRole>,
    rules: Rules,
}

/// The rules of an organization for the sessions of its members, without their lists.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Rules {
    requires_sso: bool,
    requires_mfa: bool,
    forbids_impersonation: bool,
    has_ip_ranges: bool,
    forbids_sso_fallback: bool,
}

impl Rules {
    pub(super) fn of<Text>(settings: &Settings<Text>) -> Self {
        Self {
            requires_sso: settings.sso_required,
            requires_mfa: settings.mfa_required,
            forbids_impersonation: settings.forbids_impersonation,
            has_ip_ranges: !settings.allowed_ip_ranges.is_empty(),
            forbids_sso_fallback: settings.forbids_sso_fallback,
        }
    }
}

/// The settings of an organization that the summary of each member copies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct CopiedSettings {
    idle_limit: IdleLimit,
    rules: Rules,
}

impl CopiedSettings {
    /// Reads the present settings; `None` for a deleted organization.
    fn read(view: &View<'_>, id: OrganizationId) -> Result<Option<Self>, StorageError> {
        Ok(view.get::<Organization<SkippedText>>(id)?.map(|organization| Self {
            idle_limit: IdleLimit::of(&organization.settings),
            rules: Rules::of(&organization.settings),
        }))
    }
}

/// The rules that a request reads besides the summaries of its user. The record is absent if there are none.
///
/// Decision: both fields share one record. Each token check needs the first, so the second costs it no further read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct TenantRules {
    /// The setting `tokens.idleTtl`.
    pub idle_limit: Option<IdleLimit>,
    /// The settings of each organization with a running [`SummaryUpdate`]; `None` for a deleted one.
    pending: BTreeMap<OrganizationId, Option<CopiedSettings>>,
}

impl Record for TenantRules {
    const KIND: u16 = 229;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl TenantRules {
    pub(super) fn read(view: &View<'_>) -> Result<Self, StorageError> {
        Ok(view.get::<Self>(())?.unwrap_or_default())
    }

    /// Changes the record. An equal one is not written, because a write ends the cached token checks of all users.
    pub(super) fn change(
        context: &mut ApplyContext<'_, '_>,
        change: impl FnOnce(&mut Self),
    ) -> Result<(), StorageError> {
        let before = Self::read(&context.view())?;
        let mut after = before.clone();
        change(&mut after);
        if after == before {
            return Ok(());
        }
        if after == Self::default() {
            context.delete::<Self>(());
            return Ok(());
        }
        context.put::<Self>((), &after)
    }

    /// The summaries of a user's memberships, with the present settings of their organizations.
    pub(super) fn summaries<'m>(
        &self,
        view: &View<'_>,
        user: UserId,
        memberships: Option<&'m Memberships>,
    ) -> Result<Cow<'m, [Summary]>, StorageError> {
        let stored = memberships.map(|memberships| memberships.0.as_slice()).unwrap_or_default();
        let mut current = Cow::Borrowed(stored);
        for (index, summary) in stored.iter().enumerate() {
            if let Some(settings) = self.pending.get(&summary.organization)
                && let Some(member) = view.get::<Member>((summary.organization, user))?
            {
                current.to_mut()[index] = Summary::new(&member, *settings);
            }
        }
        Ok(current)
    }
}

/// The system roles of a user in the organizations that accept a session.
#[derive(Debug, Default)]
pub struct SystemRoles {
    /// The roles, in the order of their organizations.
    pub roles: Vec<(OrganizationId, SystemRole)>,
    /// True if organizations are missing because their rules were not read.
    pub is_incomplete: bool,
}

/// The numbers of organizations, besides the selected one, whose rules a request may read.
#[derive(Debug, Clone, Copy)]
pub struct RuleLimits {
    /// Organizations with `allowedIpRanges` or `ssoRequired`.
    pub organizations: usize,
    /// Those of them that have connections, which can be large.
    pub with_connections: usize,
}

impl RuleLimits {
    /// No limits.
    pub const NONE: Self = Self { organizations: usize::MAX, with_connections: usize::MAX };
}

impl Summary {
    /// Summarizes a membership. A deleted organization has no settings.
    fn new(member: &Member, settings: Option<CopiedSettings>) -> Self {
        Self {
            organization: member.organization,
            is_hidden: member.admission == Admission::Hidden,
            idle_limit: settings.and_then(|settings| settings.idle_limit.for_member(member)),
            role: match member.role {
                RoleId::System(role) if settings.is_some() && !member.is_suspended => Some(role),
                _ => None,
            },
            rules: settings.map(|settings| settings.rules).unwrap_or_default(),
        }
    }

    /// True if the rules accept a request; `None` if the limits prevent a necessary read.
    fn accepts(
        &self,
        view: &View<'_>,
        SessionRequest { session, address, .. }: SessionRequest<'_>,
        is_managed: bool,
        limits: &mut RuleLimits,
    ) -> Result<Option<bool>, StorageError> {
        let Self { organization, rules, .. } = *self;
        let login = Authentication::from(session);
        let is_owner_with_passkey = is_managed
            && self.role == Some(SystemRole::Owner)
            && login.methods.contains(&Method::Passkey);
        let needs_sso = rules.requires_sso && !session.is_impersonated() && !is_owner_with_passkey;
        let is_rejected = if session.is_impersonated() {
            rules.forbids_impersonation
        } else {
            (rules.requires_mfa && !access::has_second_factor(organization, login))
                || (needs_sso && !login.is_federated_for(organization, rules.forbids_sso_fallback))
        };
        if is_rejected || !(needs_sso || rules.has_ip_ranges) {
            return Ok(Some(!is_rejected));
        }
        if limits.organizations == 0 || limits.with_connections == 0 {
            return Ok(None);
        }
        limits.organizations -= 1;
        if needs_sso {
            let connections = view.connections_of(organization)?;
            limits.with_connections -= usize::from(!connections.is_empty());
            if !login.is_accepted_by(&connections) {
                return Ok(Some(false));
            }
        }
        if !rules.has_ip_ranges {
            return Ok(Some(true));
        }
        let ranges = view.get::<IpRanges>(organization)?.unwrap_or_default();
        Ok(Some(address.is_some_and(|address| ranges.contains(address))))
    }
}

impl Record for Memberships {
    const KIND: u16 = 27;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = UserId;
}

impl Memberships {
    /// Adds or replaces the summary of a membership.
    pub(super) fn update(
        context: &mut ApplyContext<'_, '_>,
        member: &Member,
    ) -> Result<(), StorageError> {
        let settings = CopiedSettings::read(&context.view(), member.organization)?;
        let summary = Summary::new(member, settings);
        let Self(mut all) = context.get::<Self>(member.user)?.unwrap_or_default();
        match all.binary_search_by_key(&member.organization, |known| known.organization) {
            Ok(index) if all[index] == summary => return Ok(()),
            Ok(index) => all[index] = summary,
            Err(index) => all.insert(index, summary),
        }
        context.put::<Self>(member.user, &Self(all))
    }

    pub(super) fn remove(
        context: &mut ApplyContext<'_, '_>,
        member: &Member,
    ) -> Result<(), StorageError> {
        let mut others = context.get::<Self>(member.user)?.unwrap_or_default();
        others.0.retain(|summary| summary.organization != member.organization);
        if others.0.is_empty() {
            context.delete::<Self>(member.user);
            return Ok(());
        }
        context.put::<Self>(member.user, &others)
    }
}

/// A change of the rules of an organization, or its deletion, that the summaries of some members lack.
#[derive(Debug, Serialize, Deserialize)]
pub struct SummaryUpdate {
    organization: OrganizationId,
    /// The last member that was updated.
    after: Option<UserId>,
}

impl Job for SummaryUpdate {
    const KIND: u8 = 16;
    type Key = OrganizationId;

    fn key(&self) -> Self::Key {
        self.organization
    }

    fn payer(&self) -> Option<OrganizationId> {
        Some(self.organization)
    }

    /// The first step runs in the entry of the change. That of a small organization completes the job.
    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let id = self.organization;
        let is_done = self.update_members(context)?;
        let settings = CopiedSettings::read(&context.view(), id)?;
        TenantRules::change(context, |tenant| {
            if is_done {
                tenant.pending.remove(&id);
            } else {
                tenant.pending.insert(id, settings);
            }
        })?;
        Ok(is_done)
    }
}

impl SummaryUpdate {
    /// Creates the job, at the first member.
    pub(super) const fn new(organization: OrganizationId) -> Self {
        Self { organization, after: None }
    }

    /// Updates the summaries of the next members. Returns true after the last one.
    fn update_members(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, StorageError> {
        let id = self.organization;
        while context.has_room() {
            let after = self.after.map(|user| record::key::<Member>(context.tenant, (id, user)));
            let members = context.view().next::<Member>(id, after.as_deref(), READ_AT_ONCE)?;
            if members.is_empty() {
                return Ok(true);
            }
            for (_, member) in members {
                context.reads += 3;
                Memberships::update(context, &member)?;
                self.after = Some(member.user);
            }
        }
        Ok(false)
    }
}

impl View<'_> {
    /// The ids of a user's organizations, including those that are being removed.
    pub fn organization_ids(&self, user: UserId) -> Result<BTreeSet<OrganizationId>, StorageError> {
        let Memberships(all) = self.get::<Memberships>(user)?.unwrap_or_default();
        Ok(all.iter().map(|summary| summary.organization).collect())
    }

    /// The system roles of a user in the organizations in which a session could act now. A hidden membership counts
    /// only if it is `selected`.
    pub fn system_roles(
        &self,
        request: SessionRequest<'_>,
        selected: Option<OrganizationId>,
        mut limits: RuleLimits,
    ) -> Result<SystemRoles, ApplyError> {
        let user = request.session.user;
        let mut found = SystemRoles::default();
        let Some(memberships) = self.get::<Memberships>(user)? else { return Ok(found) };
        let tenant = TenantRules::read(self)?;
        let summaries = tenant.summaries(self, user, Some(&memberships))?;
        let inactive = Timeouts::of_summaries(self, user, &tenant, &summaries)?
            .rejecting(request.session, request.now);
        let needs_manager = summaries.iter().any(|one| one.is_hidden || one.rules.requires_sso);
        let manager = if needs_manager { self.manager_of(user)? } else { None };
        for summary in summaries.iter() {
            let (id, Some(role)) = (summary.organization, summary.role) else { continue };
            let is_hidden = summary.is_hidden && manager != Some(id);
            let is_shown =
                !is_hidden || (selected == Some(id) && !request.session.is_impersonated());
            if !is_shown || inactive.contains(&id) {
                continue;
            }
            let mut unlimited = RuleLimits::NONE;
            let limits = if selected == Some(id) { &mut unlimited } else { &mut limits };
            match summary.accepts(self, request, manager == Some(id), limits)? {
                Some(true) => found.roles.push((id, role)),
                Some(false) => {}
                None => found.is_incomplete = true,
            }
        }
        Ok(found)
    }

    /// The organization in which a session acts if a request names none: the selected one, else the only one. A hidden
    /// membership does not count.
    pub fn default_organization(
        &self,
        user: UserId,
        selected: Option<OrganizationId>,
    ) -> Result<Option<OrganizationId>, StorageError> {
        let Some(Memberships(mut all)) = self.get::<Memberships>(user)? else { return Ok(None) };
        if all.iter().any(|summary| summary.is_hidden) {
            let manager = self.manager_of(user)?;
            all.retain(|summary| !summary.is_hidden || Some(summary.organization) == manager);
        }
        let ids = all.iter().map(|summary| summary.organization);
        if let Some(id) = ids.clone().find(|id| Some(*id) == selected)
            && self.contains::<Organization>(id)?
        {
            return Ok(Some(id));
        }
        let mut only = None;
        for id in ids {
            if self.contains::<Organization>(id)? && only.replace(id).is_some() {
                return Ok(None);
            }
        }
        Ok(only)
    }
}
