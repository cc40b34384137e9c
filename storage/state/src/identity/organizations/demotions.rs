//! Demotions that outlast a membership in an organization with single sign-on.
//!
//! Invariant: a member cannot undo a demotion, although a login makes the person a member again. It survives leaving,
//! a change of the email address, and the deletion of the account.

use std::collections::BTreeSet;

use janua_base::encryption::mac;
use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::{LoginGroup, Member};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::roles::{RoleId, SystemRole};
use crate::identity::users::Profile;

/// The demotion of a former member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetainedDemotion {
    by_hand: Option<RoleId>,
    /// The groups whose roles were taken away.
    overruled: Vec<LoginGroup>,
    /// The roles that were taken away, and that no group gave when the membership ended.
    dormant: BTreeSet<RoleId>,
}

impl Record for RetainedDemotion {
    const KIND: u16 = 126;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    /// The organization, and the keyed digest of an email address or a user id.
    type Key<'a> = (OrganizationId, [u8; 32]);
}

impl RetainedDemotion {
    /// Removes the parts that are a promotion for the returning member. Custom roles have no order, so their
    /// permissions decide. The role `admin` never returns.
    fn drop_promotion(&mut self, view: &View<'_>, member: &Member) -> Result<(), StorageError> {
        let Some(manual) = self.by_hand else { return Ok(()) };
        let known = view.known_permissions()?;
        let permissions = |role| {
            let holder = Member::new(member.organization, member.user, role, member.joined);
            view.grants(&holder).map(|grants| BTreeSet::from_iter(grants.expand(&known)))
        };
        let held = permissions(manual)?;
        let overruled =
            self.overruled.iter().map(|group| group.role).chain(self.dormant.iter().copied());
        let mut lost = Vec::new();
        for role in member.roles().chain(overruled).collect::<BTreeSet<_>>() {
            let is_lower = if role.is_system() && manual.is_system() {
                role < manual
            } else {
                let given = permissions(role)?;
                given.is_subset(&held) && given != held
            };
            if role != manual && !is_lower {
                lost.push(role);
            }
        }
        self.overruled.retain(|group| lost.contains(&group.role));
        self.dormant.retain(|role| lost.contains(role));
        if lost.is_empty() || manual == RoleId::System(SystemRole::Admin) {
            self.by_hand = None;
        }
        Ok(())
    }
}

/// The random key of an organization's digests. No response contains it, and it ends with the organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DemotionKey([u8; 32]);

impl Record for DemotionKey {
    const KIND: u16 = 143;
    const BOUND: Bound = Bound::Per("Organization");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;
}

impl DemotionKey {
    fn find_or_create(
        context: &mut ApplyContext<'_, '_>,
        organization: OrganizationId,
    ) -> Result<Self, StorageError> {
        if let Some(key) = context.get(organization)? {
            return Ok(key);
        }
        let key = Self(mac(&context.seed, format!("demotions of {organization}").as_bytes()));
        context.put::<Self>(organization, &key)?;
        Ok(key)
    }
}

/// The values by which a returning member is recognized. The identity provider may have changed the email address.
pub(super) fn identifiers(profile: &Profile) -> Vec<&[u8]> {
    [profile.id.as_bytes().as_slice()]
        .into_iter()
        .chain(profile.email().map(str::as_bytes))
        .collect()
}

/// Keeps the demotion of a managed member who gives up the email address. A login could create another account with it.
pub(crate) fn retain_for_address(
    context: &mut ApplyContext<'_, '_>,
    profile: &Profile,
) -> Result<(), StorageError> {
    if let Some(manager) = context.view().organization_by_address(profile.email())?
        && let Some(member) = context.get::<Member>((manager, profile.id))?
    {
        member.retain_demotion(context, profile.email().map(str::as_bytes).as_slice())?;
    }
    Ok(())
}

impl Member {
    /// Keeps the demotion of the member, if there is one, under the digest of each identifier.
    pub(super) fn retain_demotion(
        &self,
        context: &mut ApplyContext<'_, '_>,
        identifiers: &[&[u8]],
    ) -> Result<(), StorageError> {
        let by_hand = self.sources.by_hand.filter(|_| !self.is_owner());
        let mut overruled = self.sources.logins.clone();
        overruled.retain(|group| self.sources.overruled.contains(&group.role));
        let dormant = self.sources.dormant();
        if (by_hand.is_none() && overruled.is_empty() && dormant.is_empty())
            || context.view().connections_of(self.organization)?.is_empty()
        {
            return Ok(());
        }
        let DemotionKey(key) = DemotionKey::find_or_create(context, self.organization)?;
        let retained = RetainedDemotion { by_hand, overruled, dormant };
        for identifier in identifiers {
            context
                .put::<RetainedDemotion>((self.organization, mac(&key, identifier)), &retained)?;
        }
        Ok(())
    }

    /// Continues the demotion of an earlier membership.
    pub(super) fn resume_demotion(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        profile: &Profile,
    ) -> Result<(), StorageError> {
        let Some(DemotionKey(key)) = context.get(self.organization)? else { return Ok(()) };
        let mut found = None;
        for identifier in identifiers(profile) {
            let key = (self.organization, mac(&key, identifier));
            if let Some(retained) = context.get::<RetainedDemotion>(key)? {
                context.delete::<RetainedDemotion>(key);
                found = found.or(Some(retained));
            }
        }
        let Some(mut retained) = found else { return Ok(()) };
        retained.drop_promotion(&context.view(), self)?;
        let mut sources = self.sources.clone();
        if let Some(role) = retained.by_hand
            && sources.by_hand.or(sources.invitation).is_none()
        {
            sources.by_hand = Some(context.view().role_or_viewer(self.organization, role)?);
        }
        sources.overruled.extend(retained.overruled.iter().map(|group| group.role));
        sources.overruled.extend(retained.dormant);
        sources.logins.extend(
            retained.overruled.into_iter().filter(|one| !self.sources.logins.contains(one)),
        );
        sources.logins.sort_by_key(|group| group.connection);
        *self = self.with_sources(sources);
        Ok(())
    }
}
