//! Import of memberships with their roles and permissions. Each one is a part of its own.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::definitions::{known_permissions, role_by_key, sorted};
use super::digests::{Comparison, PartDigests, ShortDigest};
use super::lines::rejection_of;
use super::{ImportLoss, ImportOutcome};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::permission::Permissions;
use crate::frame::view::View;
use crate::identity::organizations::Member;
use crate::identity::roles::{MAX_ADDITIONAL_ROLES, RoleId, RoleKey};
use crate::identity::users::Profile;

/// A membership in another system. An absent value changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedMembership {
    /// Former id of the organization.
    pub organization: String,
    /// The highest system role is the main one, or else the first role.
    pub roles: Option<Vec<RoleKey>>,
    pub permissions: Option<Permissions>,
    pub joined: Option<Timestamp>,
}

/// The memberships of a user that the lists of imports have given.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberOrigins(BTreeMap<OrganizationId, PartDigests>);

impl MemberOrigins {
    /// Ends the imported memberships that the list lacks, and applies the others. New ones need `may_join`.
    pub fn follow(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        list: &[ImportedMembership],
        user: &Profile,
        may_join: bool,
        outcome: &mut ImportOutcome,
    ) -> Result<(), ApplyError> {
        let mut listed = BTreeMap::new();
        for line in list {
            match context.view().imported_organization(&line.organization)? {
                Some(id) => drop(listed.insert(id, line)),
                None => outcome.losses.push(line.loss(Rejection::OrganizationNotFound)),
            }
        }
        for (id, _) in self.0.extract_if(.., |id, _| !listed.contains_key(id)) {
            if context.view().has_organization(id)?
                && let Some(member) = context.get::<Member>((id, user.id))?
            {
                member.end_regardless(context)?;
                outcome.mark_updated();
            }
        }
        for (id, line) in listed {
            let imported = self.0.get(&id).copied();
            if !context.view().has_organization(id)? {
                outcome.kept.insert(line.name());
            } else if may_join || imported.is_some() {
                let digests = line.follow(context, id, user, imported, outcome)?;
                self.0.extend(digests.map(|digests| (id, digests)));
            }
        }
        Ok(())
    }
}

impl ImportedMembership {
    /// The name of the part in a report.
    pub(super) fn name(&self) -> String {
        format!("memberships.{}", self.organization)
    }

    fn loss(&self, reason: Rejection) -> ImportLoss {
        ImportLoss::Membership(self.organization.clone(), reason)
    }

    /// Creates or changes the member. Returns the digests if the line applies.
    fn follow(
        &self,
        context: &mut ApplyContext<'_, '_>,
        id: OrganizationId,
        user: &Profile,
        imported: Option<PartDigests>,
        outcome: &mut ImportOutcome,
    ) -> Result<Option<PartDigests>, ApplyError> {
        let present = context.get::<Member>((id, user.id))?;
        let mut wanted = present
            .clone()
            .unwrap_or_else(|| Member::new(id, user.id, RoleId::VIEWER, context.now));
        let roles = self.known_roles(&context.view(), id, outcome)?;
        if self.roles.is_some() {
            let (main, further) = roles.split_first().unwrap_or((&RoleId::VIEWER, &[]));
            wanted.role = *main;
            wanted.further_roles = further.into();
        }
        if let Some(permissions) = &self.permissions {
            wanted.permissions =
                known_permissions(context, permissions, Some(&self.organization), outcome)?;
        }
        wanted.joined = self.joined.unwrap_or(wanted.joined);

        let keys = self.roles.as_ref().map(BTreeSet::from_iter);
        let source = ShortDigest::of(&(keys, self.permissions.as_ref().map(sorted), self.joined))?;
        let before = present.as_ref().map(digest).transpose()?;
        let after = digest(&wanted)?;
        let part = Comparison { imported, present: before, source, differs: before != Some(after) };
        if !part.admits(&self.name(), outcome) {
            return Ok(None);
        }
        let rejection = match present {
            Some(present) if part.differs => {
                wanted.replace_by_hand(context, &present).map(|_| None)?
            }
            Some(_) => None,
            None if roles.is_empty() => Some(Rejection::RoleNotFound),
            None => rejection_of(wanted.join(context, user, false))?,
        };
        if let Some(rejection) = rejection {
            outcome.losses.push(self.loss(rejection));
            return Ok(None);
        }
        Ok(Some(part.applied(after, outcome)))
    }

    /// The roles that the member can have, the main one first. The outcome reports the others.
    fn known_roles(
        &self,
        view: &View<'_>,
        id: OrganizationId,
        outcome: &mut ImportOutcome,
    ) -> Result<Vec<RoleId>, StorageError> {
        let mut system = None;
        let mut others = Vec::new();
        let mut lost = Vec::new();
        for key in self.roles.iter().flatten() {
            match role_by_key(view, id, *key)? {
                Some(RoleId::System(role)) => system = system.max(Some(role)),
                Some(role) if others.contains(&role) => {}
                Some(role) if others.len() < MAX_ADDITIONAL_ROLES => others.push(role),
                _ => lost.push(*key),
            }
        }
        outcome.losses.extend(lost.first().map(|&first| ImportLoss::Roles {
            organization: self.organization.clone(),
            first,
            count: lost.len() as u32,
        }));
        Ok(system.map(RoleId::System).into_iter().chain(others).collect())
    }
}

/// The digest of the values that an import sets.
///
/// Invariant: no import changes a member whose groups decide. The source of the roles is part of the digest, so such a
/// member counts as changed in Janua.
fn digest(member: &Member) -> Result<ShortDigest, StorageError> {
    let roles = BTreeSet::from_iter(member.roles());
    ShortDigest::of(&(roles, member.role_source, sorted(&member.permissions), member.joined))
}
