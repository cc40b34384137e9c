//! Effect of a changed `roleMapping` on existing groups and members, in steps.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::{Group, GroupId, Scope, roles};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::job::Job;
use crate::identity::organizations::{Member, Organization};
use crate::identity::single_sign_on;

/// The number of groups or members that are read at once.
const CHUNK: usize = 100;

/// An unfinished update of the roles of an organization's groups, and then of its members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remapping {
    organization: OrganizationId,
    position: Position,
    /// The party that has changed the mapping. The events of the changed roles name it.
    actor: Option<String>,
}

/// The last group or member that was updated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Position {
    Groups(Option<GroupId>),
    Members(Option<UserId>),
    End,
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
        context.with_initiator(self.actor.clone(), |context| self.advance(context))
    }
}

impl Remapping {
    /// Replaces an unfinished update by one that starts with the first group.
    pub(crate) fn start(
        context: &mut ApplyContext<'_, '_>,
        organization: OrganizationId,
    ) -> Result<(), StorageError> {
        let actor = context.impersonator.clone().or_else(|| context.principal.name());
        context.queue_job(&Self { organization, position: Position::Groups(None), actor })
    }

    fn advance(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        // The removal of a deleted organization ends all groups and members.
        if !context.contains::<Organization>(self.organization)? {
            self.position = Position::End;
        }
        loop {
            context.reads += 1;
            self.position = match self.position {
                Position::End => return Ok(true),
                _ if !context.has_room() => return Ok(false),
                Position::Groups(after) => self.update_groups(context, after)?,
                Position::Members(after) => self.update_members(context, after)?,
            };
        }
    }

    fn update_groups(
        &self,
        context: &mut ApplyContext<'_, '_>,
        after: Option<GroupId>,
    ) -> Result<Position, StorageError> {
        let organization = self.organization;
        let scope = Scope::Organization(self.organization);
        let key = after.map(|id| (scope, id));
        let groups = context.view().list_after::<Group>(scope, key, CHUNK)?;
        let Some(last) = groups.last().map(|group| group.id) else {
            return Ok(Position::Members(None));
        };
        context.mapping_changed(organization, &groups)?;
        Ok(Position::Groups(Some(last)))
    }

    fn update_members(
        &self,
        context: &mut ApplyContext<'_, '_>,
        mut after: Option<UserId>,
    ) -> Result<Position, ApplyError> {
        let organization = self.organization;
        let scope = Scope::Organization(self.organization);
        let connections = context.view().connections_of(organization)?;
        let disabled =
            Vec::from_iter(connections.iter().filter(|one| !one.is_enabled).map(|one| one.id));
        let default = roles::default_role(context, scope)?;
        let key = after.map(|user| (organization, user));
        let members = context.view().list_after::<Member>(organization, key, CHUNK)?;
        if members.is_empty() {
            return Ok(Position::End);
        }
        for member in members {
            if !context.has_room() {
                break;
            }
            context.reads += member.sources.logins.len();
            let mut sources = roles::role_sources(context, &member)?;
            sources.logins = single_sign_on::remap(context, &connections, &member, &sources.scim)?;
            member.hide_groups(context, sources, &disabled, default)?;
            after = Some(member.user);
        }
        Ok(Position::Members(after))
    }
}
