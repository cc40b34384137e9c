//! Members of organizations, with their roles and direct permissions.
//!
//! Invariant: the last owner cannot leave or be demoted, because no member could then appoint another. An
//! organization lacks an owner only if the backend or an import has left it so, if its rules have locked the
//! last owner out, or if that owner's unverified account has given way to the real holder of its email
//! address.

use janua_base::codec::SkippedText;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::payer::Payer;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::lifecycle::MAX_PER_USER;
use super::{
    Admission, MEMBER_ADDED, MEMBER_REMOVED, Member, MemberCounts, Memberships, Organization,
    ROLE_CHANGED, RoleSource, authors, credential_withdrawal, earlier_memberships, event, invitees,
    removed_addresses, search, seats,
};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::snapshot::Snapshot;
use crate::frame::view::View;
use crate::identity::role_mapping::RoleRules;
use crate::identity::roles::{Role, RoleId};
use crate::identity::users::{Profile, User};
use crate::identity::{linked_accounts, sessions};

impl Member {
    /// Adds the user to the organization, and ends an invitation of the address.
    pub fn add(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        profile: &Profile,
    ) -> Result<(), ApplyError> {
        self.join(context, profile, true)
    }

    /// Adds a user whom the directory deactivates in the same command. That needs no free seat.
    pub fn add_inactive(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        profile: &Profile,
    ) -> Result<(), ApplyError> {
        self.join(context, profile, false)
    }

    /// Adds the user. An import needs no seat.
    pub(crate) fn join(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        profile: &Profile,
        needs_seat: bool,
    ) -> Result<(), ApplyError> {
        let key = (self.organization, self.user);
        if context.contains::<Self>(key)? {
            return Err(Rejection::MemberAlreadyExists.into());
        }
        if needs_seat {
            seats::require_free(context, self.organization)?;
        }
        let present = context.view().organization_ids(self.user)?.len();
        require_room(&context.view(), self.user, present)?;
        search::add(context, self.organization, profile)?;
        if let Some(email) = profile.email() {
            invitees::revoke(context, email, self.organization)?;
            removed_addresses::clear(context, self.organization, email)?;
        }
        if context.principal.is_server() {
            self.admission = Admission::ByServer;
        }
        self.resume_suspension(context)?;
        // A user who is still linked to a connection receives the roles of the mapping, whoever adds them.
        let rules = RoleRules::of(&context.view(), self.organization)?;
        *self = rules.evaluate(&context.view(), self)?;
        self.save(context, None)?;
        let added = event(MEMBER_ADDED, self.user, self.organization);
        context.record(added.with("role", self.role.name().as_str()));
        if self.is_deactivated(&context.view())? {
            self.record_suspension(context, true)?;
        }
        Ok(())
    }

    /// Writes the record, the index of its roles and their counts. Ends the credentials that the member can no longer
    /// issue.
    pub(crate) fn save(
        &self,
        context: &mut ApplyContext<'_, '_>,
        before: Option<&Self>,
    ) -> Result<(), StorageError> {
        // Another role must not restore what has ended with a change of the present one.
        if let Some(before) = before
            && context.view().has_tenant_withdrawal()?
        {
            credential_withdrawal::after_member_change(context, before, Some(before))?;
        }
        context.put::<Self>((self.organization, self.user), self)?;
        if before.is_none_or(|before| {
            (before.role, before.is_suspended) != (self.role, self.is_suspended)
        }) {
            Memberships::update(context, self)?;
        }
        self.count(context, before, Some(self))?;
        before.map_or(Ok(()), |before| {
            credential_withdrawal::after_member_change(context, before, Some(self))
        })
    }

    /// Removes the record with its entries of the indexes and the user's data in the directory.
    pub(super) fn delete(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.end_membership(self)?;
        context.delete::<Self>((self.organization, self.user));
        Memberships::remove(context, self)?;
        earlier_memberships::forget_account(context, self)?;
        self.count(context, Some(self), None)?;
        self.index_seat(context, false)?;
        authors::report_remaining(context, self)?;
        Ok(credential_withdrawal::after_member_change(context, self, None)?)
    }

    /// Rejects a change of `before` into this member if it would leave the organization without an owner.
    pub(crate) fn require_owner_besides(
        &self,
        context: &ApplyContext<'_, '_>,
        before: &Self,
    ) -> Result<(), ApplyError> {
        if self.role == RoleId::OWNER { Ok(()) } else { before.require_other_owner(context) }
    }

    /// Rejects the removal of the last owner.
    pub(super) fn require_other_owner(
        &self,
        context: &ApplyContext<'_, '_>,
    ) -> Result<(), ApplyError> {
        let counts = context.get::<MemberCounts>(self.organization)?.unwrap_or_default();
        let is_last = self.role == RoleId::OWNER && counts.with_role(RoleId::OWNER) <= 1;
        if is_last { Err(Rejection::LastOwner.into()) } else { Ok(()) }
    }

    /// Ends the membership, unless it is that of the last owner.
    pub fn end(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        self.require_other_owner(context)?;
        self.end_regardless(context)
    }

    /// Ends the membership in a deleted organization.
    pub(super) fn end_with_organization(
        self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), ApplyError> {
        context.record(event(MEMBER_REMOVED, self.user, self.organization).without_origin());
        self.delete(context)
    }

    /// Returns the names under which the list of members shows the user. Data version 3 does not read them.
    fn name_for_event(&self, view: &View<'_>) -> Result<Option<Snapshot>, StorageError> {
        if view.version()? < 4 {
            return Ok(None);
        }
        Ok(view.account_of(self)?.map(|User { profile, .. }| {
            Snapshot::default()
                .with("email", profile.email)
                .with("firstName", profile.first_name)
                .with("lastName", profile.last_name)
                .with_optional("username", profile.username)
        }))
    }

    /// Ends the membership, also that of the last owner.
    pub(crate) fn end_regardless(
        &self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), ApplyError> {
        let has_origin = !context.view().is_hidden(self)?;
        let snapshot = self.name_for_event(&context.view())?;
        removed_addresses::record(context, self)?;
        self.delete(context)?;
        self.retain_suspension(context)?;
        let removed = event(MEMBER_REMOVED, self.user, self.organization);
        context.record(PendingEvent { has_origin, snapshot, ..removed });
        if let Some(user) = context.get::<User>(self.user)? {
            // The member may have moved to an invited address. The organization does not learn that of a hidden one.
            if has_origin
                && user.is_verified()
                && let Some(email) = user.profile.email()
            {
                invitees::revoke(context, email, self.organization)?;
            }
            linked_accounts::unlink_former_organizations(context, &user.profile)?;
            if self.has_lost_login(&context.view(), user.profile.email())? {
                sessions::end_every_login(context, user)?;
            } else {
                sessions::end_restricted(context, user, self.organization)?;
            }
        }
        Ok(())
    }

    /// True if the organization of a former member has removed an address that signs in only through it.
    ///
    /// Invariant: the logins of such a user end, and are not only refused. Otherwise they would work again after a new
    /// invitation, also for whoever has kept a token.
    fn has_lost_login(&self, view: &View<'_>, email: Option<&str>) -> Result<bool, StorageError> {
        Ok(view.version()? >= 4
            && view.organization_requiring_sso(email)?.is_some_and(|it| it.id == self.organization)
            && view.has_removed(self.organization, email)?)
    }
}

/// Rejects another membership of a user who has `present` ones. Those from before a proof of the address have a maximum
/// of their own, which only repeated proofs can reach.
fn require_room(view: &View<'_>, user: UserId, present: usize) -> Result<(), ApplyError> {
    if present < MAX_PER_USER {
        return Ok(());
    }
    let memberships = view.organizations_of(user)?;
    let counted = memberships.iter().filter(|(_, member)| member.admission.is_counted()).count();
    let has_room = counted < MAX_PER_USER && present < 2 * MAX_PER_USER;
    if has_room { Ok(()) } else { Err(Rejection::TooMany.into()) }
}

/// Reads a member who exists, without the direct permissions that were deleted.
pub(crate) fn member(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
    user: UserId,
) -> Result<Member, ApplyError> {
    let mut member = context.get::<Member>((organization, user))?.ok_or(Rejection::NotFound)?;
    context.view().definitions()?.remove_deleted(&mut member.permissions);
    Ok(member)
}

impl Member {
    /// Rejects a change by hand of a member whose groups decide the roles.
    pub(crate) fn require_manual_roles(&self) -> Result<(), Rejection> {
        match self.role_source {
            RoleSource::Manual => Ok(()),
            RoleSource::Groups => Err(Rejection::RolesManagedByGroups),
        }
    }

    /// Stores the roles that a person has chosen, and returns the result. Groups may decide for a former owner instead.
    pub(crate) fn replace_by_hand(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        before: &Self,
    ) -> Result<Self, StorageError> {
        if before.is_owner() && !self.is_owner() {
            let rules = RoleRules::of(&context.view(), self.organization)?;
            self = rules.evaluate(&context.view(), &self)?;
        }
        self.replace(context, before)?;
        Ok(self)
    }

    /// Replaces a member by the same one with other roles or permissions. Another source of the same roles is no event.
    pub(crate) fn replace(
        &self,
        context: &mut ApplyContext<'_, '_>,
        before: &Self,
    ) -> Result<(), StorageError> {
        if self == before {
            return Ok(());
        }
        self.save(context, Some(before))?;
        let granted = self.grants_beyond(before);
        let revoked = before.grants_beyond(self);
        if self.role == before.role && granted.is_empty() && revoked.is_empty() {
            return Ok(());
        }
        let mut changed = event(ROLE_CHANGED, self.user, self.organization)
            .with("role", self.role.name().as_str())
            .with("previousRole", before.role.name().as_str());
        for (name, grants) in [("granted", granted), ("revoked", revoked)] {
            if !grants.is_empty() {
                changed = changed.with(name, grants.as_str());
            }
        }
        context.record(changed);
        Ok(())
    }

    /// Further roles and direct permissions that the other member lacks, separated by commas.
    fn grants_beyond(&self, other: &Self) -> String {
        let is_held = |role: RoleId| other.roles().any(|held| held == role);
        let roles = self.further_roles.iter().filter(|role| !is_held(**role));
        let mut grants: Vec<String> = roles.map(|role| role.name()).collect();
        for permission in self.permissions.iter() {
            if !other.permissions.iter().any(|held| held == permission) {
                grants.push(permission.to_string());
            }
        }
        grants.join(",")
    }
}

impl View<'_> {
    /// The payer for an organization. The organizations of a user divide one share while that user is their creator
    /// and an owner.
    ///
    /// Invariant: a user pays only for organizations that they have created and still own. Otherwise a former
    /// owner could use up the share of an organization, or an attacker could transfer a busy one to a victim
    /// and use up theirs.
    pub fn payer_of(&self, id: OrganizationId) -> Result<Payer, StorageError> {
        let creator = self.storage_of(id)?.and_then(|storage| storage.creator);
        let member = creator.map_or(Ok(None), |user| self.get::<Member>((id, user)))?;
        Ok(Payer::of_organization(
            self.tenant,
            member.filter(Member::is_owner).map(|member| member.user),
            id,
        ))
    }

    /// The organizations of a user, each with the membership, in the order of their creation.
    pub fn organizations_of(
        &self,
        user: UserId,
    ) -> Result<Vec<(Organization, Member)>, StorageError> {
        self.read_memberships(user)
    }

    /// The organizations of a user without their texts, each with the membership.
    pub fn rules_of(
        &self,
        user: UserId,
    ) -> Result<Vec<(Organization<SkippedText>, Member)>, StorageError> {
        self.read_memberships(user)
    }

    fn read_memberships<Text: Serialize + DeserializeOwned>(
        &self,
        user: UserId,
    ) -> Result<Vec<(Organization<Text>, Member)>, StorageError> {
        let mut found = Vec::new();
        for id in self.organization_ids(user)? {
            let organization = self.get(id)?;
            let member = self.get::<Member>((id, user))?;
            let (Some(organization), Some(mut member)) = (organization, member) else { continue };
            if member.admission == Admission::Hidden && !self.is_hidden(&member)? {
                member.admission = Admission::BeforeProof;
            }
            found.push((organization, member));
        }
        Ok(found)
    }

    /// True if a role exists in an organization.
    pub fn has_role(&self, organization: OrganizationId, id: RoleId) -> Result<bool, StorageError> {
        Ok(id.is_system() || self.role_content(organization, id)?.is_some())
    }

    /// The display name of a role; `None` if it was deleted.
    pub fn role_name(
        &self,
        organization: OrganizationId,
        id: RoleId,
    ) -> Result<Option<String>, StorageError> {
        Ok(match id {
            RoleId::System(role) => Some(role.title().into()),
            _ => self.role_content(organization, id)?.map(|(name, _)| name),
        })
    }

    /// The role itself, or `viewer` if it was deleted.
    pub fn role_or_viewer(
        &self,
        organization: OrganizationId,
        id: RoleId,
    ) -> Result<RoleId, StorageError> {
        Ok(if self.has_role(organization, id)? { id } else { RoleId::VIEWER })
    }

    /// A custom role of an organization; `None` if it does not exist.
    pub fn role(
        &self,
        organization: OrganizationId,
        id: RoleId,
    ) -> Result<Option<Role>, StorageError> {
        let RoleId::Custom(id) = id else { return Ok(None) };
        let Some(mut role) = self.get::<Role>((organization, id))? else { return Ok(None) };
        self.definitions()?.remove_deleted(&mut role.permissions);
        Ok(Some(role))
    }
}
