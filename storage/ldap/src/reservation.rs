//! Groups that a configuration document names before the first run of their connection.
//!
//! A reserved group is empty, and its id derives from its name. The first entry with that name keeps this id.

use janua_base::error::StorageError;
use janua_base::ids::LdapConnectionId;
use janua_state::frame::command::{ApplyError, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::groups::{Group, GroupId, GroupSource, Scope};
use serde::{Deserialize, Serialize};

use crate::groups::{self, GroupEntry};
use crate::{EntryProblem, LdapConnection, runs};

/// The id of a reserved group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct GroupAlias(GroupId);

impl Record for GroupAlias {
    const KIND: u16 = 402;
    const BOUND: Bound = Bound::Servers;
    /// The connection, and the id that derives from the group's entry. Without an entry, it is the reserved id.
    type Key<'a> = (LdapConnectionId, GroupId);
}

fn reserved_id(connection: LdapConnectionId, name: &str) -> GroupId {
    let id = format!("\0reserved {name}").into_bytes();
    GroupEntry { id, name: String::new() }.group_id(connection)
}

impl GroupEntry {
    /// The id of the entry's group: a reserved one, else [`Self::group_id`].
    pub fn stored_id(
        &self,
        view: &View<'_>,
        connection: LdapConnectionId,
    ) -> Result<GroupId, StorageError> {
        let own = self.group_id(connection);
        if view.contains::<Group>((Scope::Tenant, own))? {
            return Ok(own);
        }
        let kept = view.get::<GroupAlias>((connection, own))?;
        let free = view.get::<GroupAlias>((connection, reserved_id(connection, &self.name)))?;
        Ok(kept.or(free).map_or(own, |GroupAlias(id)| id))
    }

    /// Returns the same id, and keeps a reserved one for this entry.
    pub(crate) fn claim_id(
        &self,
        context: &mut ApplyContext<'_, '_>,
        connection: LdapConnectionId,
    ) -> Result<GroupId, StorageError> {
        let own = self.group_id(connection);
        let id = self.stored_id(&context.view(), connection)?;
        if id != own && !context.contains::<GroupAlias>((connection, own))? {
            context.delete::<GroupAlias>((connection, id));
            context.put::<GroupAlias>((connection, own), &GroupAlias(id))?;
        }
        Ok(id)
    }
}

/// Creates an empty group for the entry of a directory that will have this name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReserveGroup {
    connection: LdapConnectionId,
    name: String,
}

impl ReserveGroup {
    /// Returns the command, if exactly one connection with groups has not completed a run. `only` excludes the others.
    pub fn of(
        view: &View<'_>,
        name: &str,
        only: Option<LdapConnectionId>,
    ) -> Result<Option<Self>, StorageError> {
        let mut unread = Vec::new();
        for LdapConnection { id, settings, .. } in view.list(())? {
            if only.is_none_or(|only| only == id)
                && settings.groups.is_some()
                && runs::last_complete(view, id)?.is_none()
            {
                unread.push(id);
            }
        }
        let [connection] = unread[..] else { return Ok(None) };
        Ok(Some(Self { connection, name: name.into() }))
    }

    /// The id of the group.
    pub fn id(&self) -> GroupId {
        reserved_id(self.connection, &self.name)
    }
}

impl Command for ReserveGroup {
    const NAME: &'static str = "ldap.reserve_group";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let id = self.id();
        let connection = self.connection;
        LdapConnection::find(&context.view(), connection)?;
        if context.contains::<Group>((Scope::Tenant, id))? {
            return Err(Rejection::NameTaken.into());
        }
        match groups::save_name(context, connection, id, &self.name)? {
            None => {}
            Some(EntryProblem::GroupNameTaken) => return Err(Rejection::NameTaken.into()),
            Some(EntryProblem::TooManyGroups) => return Err(Rejection::TooManyGroups.into()),
            Some(_) => return Err(Rejection::InvalidInput.into()),
        }
        groups::set_source(context, id, GroupSource::MissingInLdap(connection))?;
        Ok(context.put::<GroupAlias>((connection, id), &GroupAlias(id))?)
    }
}
