//! Lists of members: by id, by role, or by the beginning of a name or address.

use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::counts::RoleHolder;
use super::{FrozenAccount, Member};
use crate::frame::context::ApplyContext;
use crate::frame::pagination::{Page, PageBuilder, PageRequest};
use crate::frame::record::{self, Bound, Record};
use crate::frame::view::View;
use crate::identity::roles::RoleId;
use crate::identity::users::search::fold;
use crate::identity::users::{Profile, User};

/// Maximum number of entries of an index that one request reads.
const MAX_RECORDS_READ: usize = 2_000;

/// Entry of the search index of an organization. Its key contains a name or address in lower case, and the user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SearchEntry {
    user: UserId,
    /// The previous name of the same user in the order of the index. If it begins with the text of a search, the
    /// search has already found the user.
    previous: Option<String>,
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
    /// The beginning of a name or address, in any case.
    pub search: Option<String>,
}

impl ListFilter {
    /// True if one of the names begins with the text of the search, and one of the roles is the requested one.
    pub fn matches(&self, names: &[&str], mut roles: impl Iterator<Item = RoleId>) -> bool {
        let search = self.search.as_deref().map(fold);
        let is_found = search
            .is_none_or(|search| names.iter().any(|name| fold(name).starts_with(search.as_str())));
        is_found && self.role.is_none_or(|role| roles.any(|held| held == role))
    }
}

/// The names under which a user is found, sorted.
fn names(profile: &Profile) -> Vec<String> {
    let mut names = profile.indexed_names();
    names.insert(fold(&profile.email));
    names.into_iter().collect()
}

fn key(name: &str) -> Vec<u8> {
    let mut key = name.as_bytes().to_vec();
    key.push(0);
    key
}

/// Adds a member to the index.
pub(super) fn add(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    profile: &Profile,
) -> Result<(), StorageError> {
    let mut previous = None;
    for name in names(profile) {
        let entry = SearchEntry { user: profile.id, previous: previous.take() };
        context.put::<SearchEntry>((organization, (&key(&name), profile.id)), &entry)?;
        previous = Some(name);
    }
    Ok(())
}

/// Removes a member from the index.
pub(super) fn remove(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    profile: &Profile,
) -> Result<(), StorageError> {
    for name in names(profile) {
        context.delete::<SearchEntry>((organization, (&key(&name), profile.id)));
    }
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
        let page = PageBuilder::new(request, MAX_RECORDS_READ);
        let users = match (search, filter.role) {
            (Some(text), role) if let Ok(user) = text.parse::<UserId>() => {
                let member = self.get::<Member>((organization, user))?;
                let has_role = |member: &Member| {
                    role.is_none_or(|role| member.roles().any(|held| held == role))
                };
                Page::of(member.filter(has_role).map(|_| user), request, |user| *user)
            }
            (Some(text), role) => {
                let parts = (organization, text.as_bytes());
                let range = record::range::<SearchEntry>(self.tenant, parts);
                self.page_of_range(&range, page, |value| {
                    let SearchEntry { user, previous } = record::decode(value)?;
                    let is_repeated =
                        previous.is_some_and(|previous| previous.starts_with(text.as_str()));
                    let has_role = match role {
                        Some(role) if !is_repeated => {
                            self.get::<RoleHolder>((organization, (role, user)))?.is_some()
                        }
                        _ => true,
                    };
                    Ok(ControlFlow::Continue((!is_repeated && has_role).then_some(user)))
                })?
            }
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
}
