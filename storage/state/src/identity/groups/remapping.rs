//! Effect of a changed `roleMapping` on existing groups and members, in steps.

use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::key_part::KeyPart;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{Group, GroupId, Scope, roles};
use crate::frame::command::{ApplyError, Charge, Command};
use crate::frame::context::ApplyContext;
use crate::frame::priority::Priority;
use crate::frame::record::{Bound, Record};
use crate::identity::organizations::{Member, Organization, RoleSources};
use crate::identity::single_sign_on;

/// The number of groups or members that are read at once.
const CHUNK: usize = 100;

/// An unfinished update of the roles of an organization's groups, and then of its members. The record expires at once:
/// each removal is one step, and the last one removes the record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remapping {
    organization: OrganizationId,
    position: Position,
    since: Timestamp,
}

/// The last group or member that was updated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Position {
    Groups(Option<GroupId>),
    Members(Option<UserId>),
    End,
}

impl Record for Remapping {
    const KIND: u16 = 125;
    const BOUND: Bound = Bound::Step;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.since)
    }

    fn remove(mut self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        // The removal of a deleted organization ends all groups and members.
        if !context.contains::<Organization>(self.organization)? {
            self.position = Position::End;
        }
        loop {
            self.position = match self.position {
                Position::End => break,
                _ if !context.has_room() => {
                    return Ok(context.put::<Self>(self.organization, &self)?);
                }
                Position::Groups(after) => self.update_groups(context, after)?,
                Position::Members(after) => self.update_members(context, after)?,
            };
        }
        context.delete::<Self>(self.organization);
        Ok(())
    }
}

impl Remapping {
    /// Replaces an unfinished update by one that starts with the first group.
    pub(crate) fn start(
        context: &mut ApplyContext<'_, '_>,
        organization: OrganizationId,
    ) -> Result<(), StorageError> {
        let remapping = Self { organization, position: Position::Groups(None), since: context.now };
        context.put::<Self>(organization, &remapping)
    }

    fn update_groups(
        &self,
        context: &mut ApplyContext<'_, '_>,
        after: Option<GroupId>,
    ) -> Result<Position, StorageError> {
        let (organization, scope) = (self.organization, Scope::Organization(self.organization));
        let groups: Vec<Group> = next_chunk(context, scope, after.map(|id| (scope, id)))?;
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
        let (organization, scope) = (self.organization, Scope::Organization(self.organization));
        let connections = context.view().enabled_connections(organization)?;
        let default = roles::default_role(&context.view(), scope)?;
        let key = after.map(|user| (organization, user));
        let members: Vec<Member> = next_chunk(context, organization, key)?;
        if members.is_empty() {
            return Ok(Position::End);
        }
        for member in members {
            if !context.has_room() {
                break;
            }
            context.reads += member.sources.logins.len();
            let sources = RoleSources {
                logins: single_sign_on::remap(&context.view(), &connections, &member)?,
                ..roles::role_sources(context, &member)?
            };
            member.set_group_roles(context, sources, default)?;
            after = Some(member.user);
        }
        Ok(Position::Members(after))
    }
}

fn next_chunk<R: Record>(
    context: &ApplyContext<'_, '_>,
    parts: impl KeyPart,
    after: Option<R::Key<'_>>,
) -> Result<Vec<R>, StorageError> {
    let mut chunk = Vec::new();
    context.view().scan(parts, after, |record: R| {
        chunk.push(record);
        if chunk.len() < CHUNK { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(chunk)
}

/// Runs the next step in the organization of the request, so that the request need not wait for a background job.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContinueRemapping;

impl Command for ContinueRemapping {
    const NAME: &'static str = "scim.continue_remapping";
    const PRIORITY: Option<Priority> = Some(Priority::Bulk);
    const CHARGE: Charge = Charge::Exempt;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let remapping = context.get::<Remapping>(context.organization()?.id)?;
        remapping.map_or(Ok(()), |remapping| remapping.remove(context, &[]))
    }
}
