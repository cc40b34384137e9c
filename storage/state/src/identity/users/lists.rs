//! Lists of users: oldest first, newest first, and by the time of their last change in a directory.
//!
//! Decision: the lists have an index of keys without values. A block of the database contains few accounts but many such
//! keys, so skipping or counting users costs a fraction of reading them.

use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::key_part::KeyPart;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{Profile, User};
use crate::frame::context::ApplyContext;
use crate::frame::pagination::{MAX_RECORDS_READ, Page, PageBuilder, PageRequest};
use crate::frame::record::{self, Bound, Record};
use crate::frame::view::View;
use crate::identity::groups::Scope;

/// Entry of a list of users. Records can only be read in the order of their keys, so each order has its own list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListEntry;

impl Record for ListEntry {
    const KIND: u16 = 173;
    const BOUND: Bound = Bound::Per("User");
    /// The list, and the position in it.
    type Key<'a> = (List, &'a [u8]);
}

/// A list in the index.
#[derive(Debug, Clone, Copy)]
pub enum List {
    /// All users of the tenant, at their [`Order::position`].
    All(Order),
    /// The users of a directory. A position is a time, and then the user's id.
    ///
    /// Invariant: each user has an entry at the `meta.lastModified` of their resource, and none at a later
    /// time. A SCIM filter for recent changes reads this list, and would otherwise miss users. The entry at
    /// the creation of the account may remain beside it.
    Modified(Scope),
}

impl KeyPart for List {
    fn append(&self, key: &mut Vec<u8>) {
        match *self {
            Self::All(Order::Oldest) => key.push(0),
            Self::All(Order::Newest) => key.push(1),
            Self::Modified(scope) => (2_u8, scope).append(key),
        }
    }
}

/// The order of a list of users, by the time of their creation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Order {
    #[default]
    Oldest,
    Newest,
}

impl Order {
    /// The position of a user. Positions ascend in both orders.
    pub fn position(self, user: UserId) -> [u8; 16] {
        match self {
            Self::Oldest => *user.as_bytes(),
            Self::Newest => user.as_bytes().map(|byte| !byte),
        }
    }

    /// The user at a position. Inverting the bytes twice restores them.
    fn user_at(self, position: &[u8]) -> Option<UserId> {
        let bytes: [u8; 16] = position.try_into().ok()?;
        Some(UserId::from_bytes(self.position(UserId::from_bytes(bytes))))
    }
}

/// Adds a new user to the lists of the tenant.
pub(super) fn add(
    context: &mut ApplyContext<'_, '_>,
    profile: &Profile,
) -> Result<(), StorageError> {
    for order in [Order::Oldest, Order::Newest] {
        let position = order.position(profile.id);
        context.put::<ListEntry>((List::All(order), position.as_slice()), &ListEntry)?;
    }
    add_modified(context, Scope::Tenant, profile.id, profile.created)
}

/// Removes a deleted user from the lists of the tenant.
pub(super) fn remove(context: &mut ApplyContext<'_, '_>, profile: &Profile) {
    for order in [Order::Oldest, Order::Newest] {
        let position = order.position(profile.id);
        context.delete::<ListEntry>((List::All(order), position.as_slice()));
    }
    remove_modified(context, Scope::Tenant, profile.id, profile.created);
}

/// Lists a user of a directory as changed at a time.
pub fn add_modified(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    time: Timestamp,
) -> Result<(), StorageError> {
    let position = modified_position(time, user);
    context.put::<ListEntry>((List::Modified(scope), position.as_slice()), &ListEntry)
}

/// Removes an entry of [`add_modified`].
pub fn remove_modified(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    time: Timestamp,
) {
    let position = modified_position(time, user);
    context.delete::<ListEntry>((List::Modified(scope), position.as_slice()));
}

fn modified_position(time: Timestamp, user: UserId) -> Vec<u8> {
    let mut position = Vec::new();
    (time, user).append(&mut position);
    position
}

impl View<'_> {
    /// Reads one page of the ids of all users, and no account.
    pub fn user_ids(
        &self,
        order: Order,
        request: &PageRequest,
    ) -> Result<Page<UserId>, StorageError> {
        let range = record::range::<ListEntry>(self.tenant, List::All(order));
        let page = PageBuilder::new(request, MAX_RECORDS_READ).with_total(self.totals()?.users);
        self.page_of_entries(&range, page, |position, _| {
            Ok(ControlFlow::Continue(order.user_at(position)))
        })
    }

    /// Reads one page of all users.
    pub fn all_users(
        &self,
        order: Order,
        request: &PageRequest,
    ) -> Result<Page<User>, StorageError> {
        // The accounts are stored in this order, so that one scan reads the page.
        if order == Order::Oldest && request.offset == 0 {
            return self.page_of_all::<User>((), request, self.totals()?.users);
        }
        self.user_ids(order, request)?.try_filter_map(|id| self.get::<User>(id))
    }

    /// Reads one page of some users. `select` returns false for a user who is not in the list, and breaks behind the
    /// last one who is.
    pub fn users(
        &self,
        order: Order,
        page: PageBuilder<'_, User>,
        select: impl Fn(&User) -> Result<ControlFlow<(), bool>, StorageError>,
    ) -> Result<Page<User>, StorageError> {
        let range = match order {
            Order::Oldest => record::range::<User>(self.tenant, ()),
            Order::Newest => record::range::<ListEntry>(self.tenant, List::All(order)),
        };
        self.page_of_entries(&range, page, |position, value| {
            let user = match (order, order.user_at(position)) {
                (Order::Oldest, _) => Some(record::decode::<User>(value)?),
                (Order::Newest, Some(id)) => self.get::<User>(id)?,
                (Order::Newest, None) => None,
            };
            let Some(user) = user else { return Ok(ControlFlow::Continue(None)) };
            Ok(select(&user)?.map_continue(|is_selected| is_selected.then_some(user)))
        })
    }

    /// Visits the users of a directory that have changed at `since` or later. It may visit a user twice.
    pub fn visit_modified(
        &self,
        scope: Scope,
        since: Timestamp,
        mut visit: impl FnMut(UserId) -> ControlFlow<()>,
    ) -> Result<(), StorageError> {
        let range = record::range::<ListEntry>(self.tenant, List::Modified(scope));
        // The key of each entry at that time is longer than this one.
        let after = record::range::<ListEntry>(self.tenant, (List::Modified(scope), since));
        self.records.scan(
            &range,
            Some(after.as_slice()),
            &mut |key, _| match key.last_chunk::<16>() {
                Some(id) => visit(UserId::from_bytes(*id)),
                None => ControlFlow::Continue(()),
            },
        )
    }

    /// True if a user of a directory may be unchanged since before a time.
    pub fn has_modified_before(&self, scope: Scope, time: Timestamp) -> Result<bool, StorageError> {
        let bound = record::range::<ListEntry>(self.tenant, (List::Modified(scope), time));
        let first = self.first::<ListEntry>(List::Modified(scope), 1)?;
        Ok(first.iter().any(|(key, _)| *key < bound))
    }
}
