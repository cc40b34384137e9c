//! Indexes of the users of a tenant: by the beginning of a name or address, and newest first.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::search::searchable;
use serde::{Deserialize, Serialize};

use super::{EmailOwner, Profile, User};
use crate::frame::context::ApplyContext;
use crate::frame::pagination::{Page, PageBuilder};
use crate::frame::record::{self, Bound, Record};
use crate::frame::view::View;
use crate::identity::organizations;

/// Maximum number of bytes of a name in an index.
const MAX_BYTES: usize = 80;

/// Entry of the index of names. Addresses need none, because they are the keys of `EmailOwner`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct NameHolder(UserId);

impl Record for NameHolder {
    const KIND: u16 = 172;
    const BOUND: Bound = Bound::Per("User");
    /// The name in lower case, a zero byte as its end, and the user.
    type Key<'a> = ((&'a str, u8), UserId);
}

/// Entry of the list of users, newest first. Records can only be read in the order of their keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewestFirst(UserId);

impl Record for NewestFirst {
    const KIND: u16 = 173;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = [u8; 16];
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
}

/// Converts a text to the form in which the indexes of names contain it.
pub(crate) fn fold(text: &str) -> String {
    let text = searchable(text.trim()).replace('\0', "");
    text[..text.floor_char_boundary(MAX_BYTES)].to_owned()
}

impl Profile {
    /// The given and the family name; empty if the user has neither.
    pub fn full_name(&self) -> String {
        let parts = [self.first_name.as_deref(), self.last_name.as_deref()];
        parts.into_iter().flatten().collect::<Vec<_>>().join(" ")
    }

    /// True if the address or a name begins with a text, in any case.
    pub fn has_prefix(&self, prefix: &str) -> bool {
        let folded = fold(prefix);
        self.email().is_some_and(|email| email.starts_with(&prefix.to_lowercase()))
            || self.indexed_names().iter().any(|name| name.starts_with(&folded))
    }

    /// The names under which a user is found.
    pub(crate) fn indexed_names(&self) -> BTreeSet<String> {
        let names = [fold(&self.full_name()), fold(self.last_name.as_deref().unwrap_or_default())];
        names
            .into_iter()
            .chain(self.username.as_deref().map(fold))
            .filter(|name| !name.is_empty())
            .collect()
    }
}

/// Adds a new user to the indexes.
pub(super) fn add(
    context: &mut ApplyContext<'_, '_>,
    profile: &Profile,
) -> Result<(), StorageError> {
    context.put::<NewestFirst>(Order::Newest.position(profile.id), &NewestFirst(profile.id))?;
    add_names(context, profile)
}

/// Removes a deleted user from the indexes.
pub(super) fn remove(context: &mut ApplyContext<'_, '_>, profile: &Profile) {
    context.delete::<NewestFirst>(Order::Newest.position(profile.id));
    remove_names(context, profile);
}

/// Updates the indexes of the tenant and of its organizations after a change of a profile.
pub fn update(
    context: &mut ApplyContext<'_, '_>,
    before: &Profile,
    after: &Profile,
) -> Result<(), StorageError> {
    if before.indexed_names() != after.indexed_names() {
        remove_names(context, before);
        add_names(context, after)?;
    }
    organizations::search::update(context, before, after)
}

fn add_names(context: &mut ApplyContext<'_, '_>, profile: &Profile) -> Result<(), StorageError> {
    for name in profile.indexed_names() {
        context.put::<NameHolder>(((&name, 0), profile.id), &NameHolder(profile.id))?;
    }
    Ok(())
}

fn remove_names(context: &mut ApplyContext<'_, '_>, profile: &Profile) {
    for name in profile.indexed_names() {
        context.delete::<NameHolder>(((&name, 0), profile.id));
    }
}

impl View<'_> {
    /// The users whose address or name begins with a text; `None` if the indexes have more than `max` such entries.
    pub fn users_with_prefix(
        &self,
        prefix: &str,
        max: usize,
    ) -> Result<Option<Vec<UserId>>, StorageError> {
        let mut found = Vec::new();
        let mut add = |user| {
            found.push(user);
            if found.len() > max { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        self.scan(prefix.to_lowercase().as_str(), None, |EmailOwner(user)| add(user))?;
        self.scan(fold(prefix).as_str(), None, |NameHolder(user)| add(user))?;
        if found.len() > max {
            return Ok(None);
        }
        found.sort_unstable();
        found.dedup();
        Ok(Some(found))
    }

    /// Reads one page of users. `select` returns false for a user who is not in the list, and breaks behind the last
    /// one who is.
    pub fn users(
        &self,
        order: Order,
        page: PageBuilder<'_, User>,
        select: impl Fn(&User) -> Result<ControlFlow<(), bool>, StorageError>,
    ) -> Result<Page<User>, StorageError> {
        let kind = match order {
            Order::Oldest => User::KIND,
            Order::Newest => NewestFirst::KIND,
        };
        self.page_of_range(&record::kind_range(self.tenant, kind), page, |value| {
            let user = match order {
                Order::Oldest => Some(record::decode::<User>(value)?),
                Order::Newest => self.get::<User>(record::decode::<NewestFirst>(value)?.0)?,
            };
            let Some(user) = user else { return Ok(ControlFlow::Continue(None)) };
            Ok(select(&user)?.map_continue(|is_selected| is_selected.then_some(user)))
        })
    }
}
