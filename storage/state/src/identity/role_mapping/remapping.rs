//! Effect of a change that concerns all members of an organization on their roles, in steps.

use janua_base::codec::Since;
use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::RoleRules;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::job::Job;
use crate::frame::view::View;
use crate::identity::linked_accounts::UNLINKED;
use crate::identity::organizations::{Member, Organization};
use crate::identity::single_sign_on::ConnectionOwner;

/// The number of members that are read at once.
const CHUNK: usize = 100;

/// An unfinished update of the roles of an organization's members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remapping {
    organization: OrganizationId,
    /// The last member that was updated.
    after: Option<UserId>,
    /// The party that has caused the update. The events of the changed roles name it.
    actor: Option<String>,
    /// True if the directory has deleted its last group. It still decides until the update has reached every member,
    /// because some may have groups from a login before the directory's time.
    #[serde(with = "Since::<4>")]
    ends_directory: bool,
}

impl Job for Remapping {
    const KIND: u8 = 7;
    type Key = OrganizationId;

    fn key(&self) -> Self::Key {
        self.organization
    }

    fn payer(&self) -> Option<OrganizationId> {
        Some(self.organization)
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        Ok(context.with_initiator(self.actor.clone(), |context| self.advance(context))?)
    }
}

impl Remapping {
    /// Follows a change of a connection, of a domain, or of the source of groups. It matters only if groups are mapped.
    pub fn start_if_mapped(
        context: &mut ApplyContext<'_, '_>,
        organization: OrganizationId,
    ) -> Result<(), StorageError> {
        if context.view().role_mapping(organization)?.groups.is_empty() {
            return Ok(());
        }
        Self::start(context, organization)
    }

    /// Replaces an unfinished update by one that starts with the first member.
    pub(super) fn start(
        context: &mut ApplyContext<'_, '_>,
        organization: OrganizationId,
    ) -> Result<(), StorageError> {
        let ends_directory = Self::ends_directory(&context.view(), organization)?;
        Self::queue(context, organization, ends_directory)
    }

    /// Follows the deletion of the directory's last group.
    pub fn start_after_last_group(
        context: &mut ApplyContext<'_, '_>,
        organization: OrganizationId,
    ) -> Result<(), StorageError> {
        if context.view().role_mapping(organization)?.groups.is_empty() {
            return Ok(());
        }
        Self::queue(context, organization, context.version()? >= 4)
    }

    fn queue(
        context: &mut ApplyContext<'_, '_>,
        organization: OrganizationId,
        ends_directory: bool,
    ) -> Result<(), StorageError> {
        let actor = context.impersonator.clone().or_else(|| context.principal.name());
        context.queue_job(&Self { organization, after: None, actor, ends_directory })
    }

    /// True while the update after the directory's last group is unfinished.
    pub(super) fn ends_directory(
        view: &View<'_>,
        organization: OrganizationId,
    ) -> Result<bool, StorageError> {
        Ok(view.version()? >= 4
            && view.job::<Self>(organization)?.is_some_and(|job| job.ends_directory))
    }

    /// Updates the members that fit into the entry. Returns true after the last one.
    fn advance(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, StorageError> {
        let organization = self.organization;
        // The removal of a deleted organization ends all members.
        if !context.contains::<Organization>(organization)? {
            return Ok(true);
        }
        let rules = RoleRules::of(&context.view(), organization)?;
        loop {
            let after = self.after.map(|user| (organization, user));
            let members = context.view().list_after::<Member>(organization, after, CHUNK)?;
            let is_last_chunk = members.len() < CHUNK;
            for member in members {
                if !context.has_room() {
                    return Ok(false);
                }
                rules.apply(context, member.user)?;
                self.after = Some(member.user);
            }
            if is_last_chunk {
                return Ok(true);
            }
        }
    }
}

/// Updates the roles of the members whom a command has unlinked from a connection.
///
/// Decision: this runs after the command, because a login may unlink and link again in one command. If the
/// member lost the roles in between, their invitations and access keys would end.
pub(crate) fn after_unlinking(context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
    let mut unlinked = Vec::new();
    for (tenant, event) in &context.events {
        if *tenant == context.tenant && event.event_type == UNLINKED {
            let connection =
                event.text("provider").and_then(|name| name.parse::<ConnectionId>().ok());
            unlinked.extend(event.user.zip(connection));
        }
    }
    for (user, connection) in unlinked {
        let Some(ConnectionOwner(organization)) = context.get::<ConnectionOwner>(connection)?
        else {
            continue;
        };
        // The many roles of a user in many organizations must not prevent the reset of the account.
        if context.has_room() {
            RoleRules::of(&context.view(), organization)?.apply(context, user)?;
        } else {
            Remapping::start(context, organization)?;
        }
    }
    Ok(())
}
