//! Index of the users of a tenant by the beginning of a name or address.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::search::searchable;
use serde::{Deserialize, Serialize};

use super::{EmailOwner, Profile, lists};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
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
    lists::add(context, profile)?;
    add_names(context, profile)
}

/// Removes a deleted user from the indexes.
pub(super) fn remove(context: &mut ApplyContext<'_, '_>, profile: &Profile) {
    lists::remove(context, profile);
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
}
