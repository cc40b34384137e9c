//! Lists of members: by id, by role, or by a part of a name or address.

use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::search::searchable;
use serde::{Deserialize, Serialize};

use super::records::RoleHolder;
use super::{FrozenAccount, Member};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::pagination::{Page, PageBuilder, PageRequest};
use crate::frame::record::{self, Bound, Record};
use crate::frame::view::View;
use crate::identity::groups::Scope;
use crate::identity::roles::RoleId;
use crate::identity::users::search::fold;
use crate::identity::users::{Profile, User, lists};

/// Entry of the search index of an organization. Its key contains a name or address in lower case, and the user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SearchEntry {
    user: UserId,
    /// The earlier names of the same user in the order of the index. If one matches, a search has already found the user.
    earlier: Vec<String>,
}

impl Record for SearchEntry {
    const KIND: u16 = 28;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    /// The text ends with a zero byte, so that a name sorts before longer ones.
    type Key<'a> = (OrganizationId, (&'a [u8], UserId));
}

/// Filters of a list of organizations, members or invitations.
#[derive(Debug, Clone, Default)]
pub struct ListFilter {
    /// The role of the member, of the caller or of the invited person.
    pub role: Option<RoleId>,
    /// A part of a name or address, in any case and without accents.
    pub search: Option<String>,
}

impl ListFilter {
    /// The same filter with the stored id of its role. Rejects a key that no tenant role has.
    pub fn resolve(mut self, view: &View<'_>) -> Result<Self, ApplyError> {
        if let Some(role) = &mut self.role {
            *role =
                view.resolve_role(*role)?.ok_or_else(|| Rejection::UnknownRole("role".into()))?;
        }
        Ok(self)
    }

    /// True if one of the names contains the text of the search, and one of the roles is the requested one.
    pub fn matches(&self, names: &[&str], mut roles: impl Iterator<Item = RoleId>) -> bool {
        let search = self.search.as_deref().map(fold);
        let is_found = search.is_none_or(|search| {
            names.iter().any(|name| searchable(name).contains(search.as_str()))
        });
        is_found && self.role.is_none_or(|role| roles.any(|held| held == role))
    }
}

/// The names under which a user is found, sorted.
fn names(profile: &Profile) -> Vec<String> {
    let mut names = profile.indexed_names();
    names.extend(profile.email().map(fold));
    names.into_iter().collect()
}

fn key(name: &str) -> Vec<u8> {
    let mut key = name.as_bytes().to_vec();
    key.push(0);
    key
}

/// Adds a member to the index, and to the list of the directory.
pub(super) fn add(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    profile: &Profile,
) -> Result<(), StorageError> {
    let mut entry = SearchEntry { user: profile.id, earlier: Vec::new() };
    for name in names(profile) {
        context.put::<SearchEntry>((organization, (&key(&name), profile.id)), &entry)?;
        entry.earlier.push(name);
    }
    lists::add_modified(context, Scope::Organization(organization), profile.id, profile.created)
}

/// Removes the entries of [`add`].
pub(super) fn remove(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    profile: &Profile,
) -> Result<(), StorageError> {
    for name in names(profile) {
        context.delete::<SearchEntry>((organization, (&key(&name), profile.id)));
    }
    lists::remove_modified(context, Scope::Organization(organization), profile.id, profile.created);
    Ok(())
}

/// Updates the indexes of all organizations of a user whose name or address has changed. That of a hidden
/// membership keeps the frozen account.
pub(crate) fn update(
    context: &mut ApplyContext<'_, '_>,
    before: &Profile,
    after: &Profile,
) -> Result<(), StorageError> {
    if names(before) == names(after) {
        return Ok(());
    }
    for organization in context.view().organization_ids(after.id)? {
        if context.contains::<FrozenAccount>((organization, after.id))? {
            continue;
        }
        remove(context, organization, before)?;
        add(context, organization, after)?;
    }
    Ok(())
}

impl View<'_> {
    /// One page of the members of an organization, with their accounts.
    pub fn members(
        &self,
        organization: OrganizationId,
        filter: &ListFilter,
        request: &PageRequest,
    ) -> Result<Page<(Member, User)>, StorageError> {
        let search = filter.search.as_deref().map(fold).filter(|text| !text.is_empty());
        let page = PageBuilder::counting_all(request);
        let users = match (search, filter.role) {
            (Some(text), role) if let Ok(user) = text.parse::<UserId>() => {
                let member = self.get::<Member>((organization, user))?;
                let has_role = |member: &Member| {
                    role.is_none_or(|role| member.roles().any(|held| held == role))
                };
                Page::of(member.filter(has_role).map(|_| user), request, |user| *user)
            }
            (Some(text), role) => self.search_members(organization, &text, role, page)?,
            (None, Some(role)) => {
                let page = page.with_total(self.member_counts(organization)?.with_role(role));
                let range = record::range::<RoleHolder>(self.tenant, (organization, role));
                self.page_of_range(&range, page, |value| {
                    let RoleHolder(user) = record::decode(value)?;
                    Ok(ControlFlow::Continue(Some(user)))
                })?
            }
            (None, None) => {
                let page = page.with_total(self.member_counts(organization)?.total);
                let range = record::range::<Member>(self.tenant, organization);
                self.page_of_range(&range, page, |value| {
                    Ok(ControlFlow::Continue(Some(record::decode::<Member>(value)?.user)))
                })?
            }
        };
        users.try_filter_map(|user| {
            let Some(member) = self.get::<Member>((organization, user))? else { return Ok(None) };
            Ok(self.account_of(&member)?.map(|account| (member, account)))
        })
    }

    /// Reads the index of the organization, and decodes only the entries whose names contain the text.
    fn search_members(
        &self,
        organization: OrganizationId,
        text: &str,
        role: Option<RoleId>,
        page: PageBuilder<'_, UserId>,
    ) -> Result<Page<UserId>, StorageError> {
        let matches = |name: &str| name.contains(text);
        let range = record::range::<SearchEntry>(self.tenant, organization);
        self.page_of_entries(&range, page, |rest, value| {
            let name = rest.split(|byte| *byte == 0).next().unwrap_or_default();
            if !std::str::from_utf8(name).is_ok_and(matches) {
                return Ok(ControlFlow::Continue(None));
            }
            let SearchEntry { user, earlier } = record::decode(value)?;
            let mut is_listed = !earlier.iter().any(|name| matches(name));
            if is_listed && let Some(role) = role {
                is_listed = self.get::<RoleHolder>((organization, (role, user)))?.is_some();
            }
            Ok(ControlFlow::Continue(is_listed.then_some(user)))
        })
    }
}
