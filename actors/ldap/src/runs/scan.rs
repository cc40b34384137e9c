//! The scan of all users and groups, and the resolution of nested groups.
//!
//! Decision: a run reads the whole directory into memory, within a fixed size, before it changes anything.
//! After a partial scan, users who were not read yet would look deleted, and would be suspended.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_ldap_state::runs::{Scan, ScannedUser};
use janua_ldap_state::{Entry, EntryProblem, LdapConnection};
use janua_state::frame::view::View;
use janua_state::identity::groups::GroupId;
use tokio::time::{Instant, timeout_at};

use crate::client::{
    Client, Dn, Filter, LdapError, Limits, RawEntry, Search, TOO_LARGE, printable,
};
use crate::mapping::{self, GROUP_NAME};
use crate::membership::{MEMBER_UID, allow_hidden_root, member_attributes, root_above};
use crate::reader::{Reader, parse};
use crate::uid::{UID, Uid, present_groups};

/// Invariant: an oversized entry is skipped and counts as missing. Users can edit their own entries, so one
/// of them could otherwise make every scan fail, and prevent the suspension of others.
const LIMITS: Limits = Limits {
    response: Duration::from_secs(15),
    message_bytes: Limits::LOGIN.message_bytes,
    skips_large_entries: true,
    bytes: 512 << 20,
    messages: 250_000,
    requests: 5000,
};

/// Maximum duration of a scan.
const MAX_SCAN: Duration = Duration::from_secs(10 * 60);

/// Maximum size of a group's entry. A larger one counts as missing.
const MAX_GROUP_BYTES: usize = 16 << 20;

/// Maximum memory of a scan. It suffices for 100,000 users with 10 groups each.
const MAX_BYTES: usize = 128 << 20;

/// Memory of an entry besides its values, of a text besides its bytes, and of a membership.
const ENTRY_BYTES: usize = 700;
const TEXT_BYTES: usize = 48;
const MEMBERSHIP_BYTES: usize = 20;

/// Maximum number of memberships that the resolution follows.
const MAX_STEPS: usize = 20_000_000;

/// Maximum number of the values of `uid` with which one entry disputes those of others.
const MAX_UIDS: usize = 16;

/// A scan whose groups are not resolved yet.
#[derive(Default)]
pub(super) struct RawScan {
    scan: Scan,
    /// The DN and the `uid` of each user, in their order in `scan`.
    user_names: Vec<(Dn, Option<Uid>)>,
    /// The number of users with each `uid` in lower case, and of those who have it in their DN.
    uid_counts: HashMap<Dn, (u32, u32)>,
    /// The groups in their order in `scan`, and then those outside the base.
    group_names: Vec<Dn>,
    /// Each member, with the index of its group.
    members: Vec<(Dn, u32)>,
    /// The indexes of the groups whose members were not read completely.
    unread: Vec<u32>,
    /// The ranges of members that need a further request.
    ranges: Vec<MemberRange>,
    /// The ids of the present search.
    ids: HashMap<Vec<u8>, Dn>,
    bytes: usize,
}

/// The members in one attribute of a group, from an index.
struct MemberRange {
    dn: String,
    group: u32,
    attribute: &'static str,
    start: usize,
}

impl RawScan {
    /// Reads the whole directory.
    pub async fn read(
        mut reader: Reader,
        new_user: impl Fn() -> UserId,
    ) -> Result<Self, LdapError> {
        let mut all = Self::default();
        let deadline = Instant::now() + MAX_SCAN;
        let Reader { client, settings, now, version } = &mut reader;
        client.limits = LIMITS;
        let filter = parse(&settings.users.filter)?;
        let attributes = mapping::user_attributes(settings, *version);
        let searched =
            client.search(Search::below(&settings.users.base_dn, &filter, &attributes), |raw| {
                let entry = mapping::user(&raw, settings, *now);
                let Some((name, entry)) = all.admit(&raw, entry, |entry| &entry.id) else {
                    return Ok(());
                };
                let dn = printable(&raw.dn);
                all.reserve(dn.len() + size(&entry))?;
                all.add_names(&raw, name)?;
                all.scan.users.push(ScannedUser {
                    dn,
                    entry: Box::new(entry),
                    groups: Vec::new(),
                    new_user: new_user(),
                });
                Ok(())
            });
        timeout_at(deadline, searched).await.unwrap_or(Err(LdapError::Timeout))?;
        all.ids = HashMap::new();
        let groups = timeout_at(deadline, all.read_groups(reader)).await;
        all.scan.group_error =
            groups.unwrap_or(Err(LdapError::Timeout)).err().map(|error| error.to_string());
        Ok(all)
    }

    /// Adds the names by which groups can list a user.
    fn add_names(&mut self, raw: &RawEntry, name: Dn) -> Result<(), LdapError> {
        let uid = Uid::of(raw);
        let own = uid.as_ref().map(|uid| uid.value.as_str());
        let others = raw.texts(UID).filter(|value| Some(*value) != own);
        for value in own.into_iter().chain(others).take(MAX_UIDS) {
            self.reserve(TEXT_BYTES)?;
            let (all, in_dn) = self.uid_counts.entry(without_case(value)).or_default();
            *all += 1;
            *in_dn += u32::from(Uid::new(&raw.dn, value).is_in_dn);
        }
        self.reserve(own.map_or(0, str::len))?;
        self.user_names.push((name, uid));
        Ok(())
    }

    async fn read_groups(&mut self, reader: Reader) -> Result<(), LdapError> {
        let Reader { mut client, settings, .. } = reader;
        client.limits.message_bytes = MAX_GROUP_BYTES;
        let Some(groups) = &settings.groups else { return Ok(()) };
        let filter = parse(&groups.filter)?;
        let of_members = member_attributes(settings.preset);
        let attributes = [&[settings.attributes.id.as_str(), GROUP_NAME][..], of_members].concat();
        let inside = Search::below(&groups.base_dn, &filter, &attributes);
        let searched = client.search(inside, |raw| {
            let group = mapping::group(&raw, &settings);
            let Some((name, group)) = self.admit(&raw, group, |group| &group.id) else {
                return Ok(());
            };
            self.reserve(2 * group.id.len() + group.name.len())?;
            self.scan.groups.push((printable(&raw.dn), group));
            self.add_group(&raw, name, of_members)
        });
        searched.await?;
        self.read_ranges(&mut client, &filter).await?;

        let mut known: HashSet<_> = self.group_names.iter().copied().collect();
        known.extend(
            self.user_names.iter().flat_map(|(dn, uid)| uid.iter().map(as_member).chain([*dn])),
        );
        let has_unknown = self.members.iter().any(|(member, _)| !known.contains(member));
        let Some(base) = root_above(&groups.base_dn).filter(|_| has_unknown) else { return Ok(()) };
        let searched = client.search(Search { base, ..inside }, |raw| {
            let name = Dn::parse(raw.dn.as_bytes()).filter(|name| known.insert(*name));
            name.map_or(Ok(()), |name| self.add_group(&raw, name, of_members))
        });
        allow_hidden_root(searched.await)?;
        self.read_ranges(&mut client, &filter).await
    }

    /// Adds a group with its first members.
    fn add_group(
        &mut self,
        raw: &RawEntry,
        name: Dn,
        attributes: &[&'static str],
    ) -> Result<(), LdapError> {
        self.reserve(ENTRY_BYTES + 2 * raw.dn.len())?;
        let group = self.group_names.len() as u32;
        self.group_names.push(name);
        attributes.iter().try_for_each(|attribute| {
            self.add_members(raw, MemberRange { dn: raw.dn.clone(), group, attribute, start: 0 })
        })
    }

    /// Reads the further members of large groups.
    async fn read_ranges(&mut self, client: &mut Client, filter: &Filter) -> Result<(), LdapError> {
        const VANISHED: LdapError = LdapError::Protocol("a group has vanished during the scan");
        while let Some(range) = self.ranges.pop() {
            let name = format!("{};range={}-*", range.attribute, range.start);
            let mut found = None;
            let search =
                Search { base: &range.dn, is_subtree: false, filter, attributes: &[&name] };
            let searched = client.search(search, |raw| {
                found = Some(raw);
                Ok(())
            });
            match (searched.await, found) {
                (Ok(()), Some(raw)) => self.add_members(&raw, range)?,
                (Ok(()), None) => self.skip_members(&range, &VANISHED),
                (Err(error @ LdapError::Rejected { .. }), _) => self.skip_members(&range, &error),
                (Err(error), _) => return Err(error),
            }
        }
        Ok(())
    }

    /// Returns a valid entry with its name, unless its id has occurred. An entry that changes may be on two pages.
    fn admit<T>(
        &mut self,
        raw: &RawEntry,
        mapped: Result<T, EntryProblem>,
        id: fn(&T) -> &[u8],
    ) -> Option<(Dn, T)> {
        if let (Some(name), Ok(mapped)) = (Dn::parse(raw.dn.as_bytes()), mapped) {
            let Some(first) = self.ids.get(id(&mapped)) else {
                self.ids.insert(id(&mapped).to_vec(), name);
                return Some((name, mapped));
            };
            if *first == name {
                return None;
            }
        }
        self.scan.findings.report(&printable(&raw.dn), EntryProblem::InvalidId);
        None
    }

    /// Adds a range of members, and notes the next one.
    fn add_members(&mut self, raw: &RawEntry, range: MemberRange) -> Result<(), LdapError> {
        let (members, next) = match raw.range(range.attribute, range.start) {
            Ok(found) => found,
            Err(error) => {
                self.skip_members(&range, &error);
                return Ok(());
            }
        };
        self.reserve(members.len() * MEMBERSHIP_BYTES)?;
        let names = members.iter().filter_map(|member| match range.attribute {
            MEMBER_UID => Some(Dn::of_uid(member)),
            _ => Dn::parse(member),
        });
        self.members.extend(names.map(|name| (name, range.group)));
        self.ranges.extend(next.map(|start| MemberRange { start, ..range }));
        Ok(())
    }

    /// Records that the remaining members of a group are unknown.
    fn skip_members(&mut self, range: &MemberRange, error: &LdapError) {
        self.unread.push(range.group);
        self.scan.member_error = Some(format!("{}: {error}", printable(&range.dn)));
    }

    fn reserve(&mut self, bytes: usize) -> Result<(), LdapError> {
        self.bytes += bytes;
        if self.bytes > MAX_BYTES { Err(TOO_LARGE) } else { Ok(()) }
    }

    /// Finds the direct and indirect groups of each user.
    pub fn resolve(
        mut self,
        view: &View<'_>,
        connection: &LdapConnection,
    ) -> Result<Scan, StorageError> {
        if self.scan.group_error.is_some() {
            return Ok(self.scan);
        }
        let mut ids = Vec::new();
        let mut by_stored_id = HashMap::new();
        for (_, group) in &self.scan.groups {
            let id = group.group_id(connection.id);
            ids.push(id);
            by_stored_id.insert(group.stored_id(view, connection.id)?, id);
        }
        let mut disputed = HashMap::<usize, Vec<GroupId>>::new();
        for (user, (_, uid)) in self.user_names.iter().enumerate() {
            let (Some(uid), entry) = (uid, &self.scan.users[user].entry) else { continue };
            let (all, in_dn) = self.uid_counts[&without_case(&uid.value)];
            let holders = if uid.is_in_dn { in_dn } else { all };
            if holders > 1 || uid.is_taken(view, connection, entry)? {
                let present = present_groups(view, connection, entry)?;
                disputed.insert(
                    user,
                    present.iter().filter_map(|id| by_stored_id.get(id).copied()).collect(),
                );
            }
        }
        self.scan.group_error =
            self.follow_members(&ids, &disputed).err().map(|error| error.to_string());
        Ok(self.scan)
    }

    /// Follows all memberships. `disputed` has the present groups of each user with a disputed `uid`.
    fn follow_members(
        &mut self,
        ids: &[GroupId],
        disputed: &HashMap<usize, Vec<GroupId>>,
    ) -> Result<(), LdapError> {
        self.members.sort_unstable();
        // The unknown members of a group also belong to the groups that contain it.
        let mut incomplete = HashSet::new();
        while let Some(group) = self.unread.pop() {
            if incomplete.insert(group) {
                self.scan.incomplete_groups.extend(ids.get(group as usize));
                let name = self.group_names[group as usize];
                self.unread.extend(parents(&self.members, name));
            }
        }
        let mut steps = 0;
        for (user, (name, uid)) in std::mem::take(&mut self.user_names).into_iter().enumerate() {
            let mut seen = HashSet::new();
            let mut groups_of = |mut open: Vec<Dn>| {
                let mut groups = Vec::<GroupId>::new();
                while let Some(name) = open.pop() {
                    for group in parents(&self.members, name) {
                        steps += 1;
                        if seen.insert(group) {
                            open.push(self.group_names[group as usize]);
                            groups.extend(ids.get(group as usize).copied());
                        }
                    }
                }
                groups
            };
            let mut groups = groups_of(vec![name]);
            let mut by_uid = groups_of(uid.iter().map(as_member).collect());
            if steps > MAX_STEPS {
                return Err(LdapError::Protocol(
                    "users have too many nested groups; narrow groups.filter",
                ));
            }
            if let Some(present) = disputed.get(&user)
                && by_uid.iter().any(|group| !present.contains(group))
            {
                by_uid.retain(|group| present.contains(group));
                self.scan.findings.report(&self.scan.users[user].dn, EntryProblem::UidTaken);
            }
            groups.append(&mut by_uid);
            self.reserve(groups.len() * MEMBERSHIP_BYTES)?;
            groups.shrink_to_fit();
            self.scan.users[user].groups = groups;
        }
        Ok(())
    }
}

fn as_member(uid: &Uid) -> Dn {
    Dn::of_uid(uid.value.as_bytes())
}

/// A `uid` as directories compare it with another one.
fn without_case(uid: &str) -> Dn {
    Dn::of_uid(uid.trim().to_lowercase().as_bytes())
}

/// The indexes of the groups that have a direct member. `members` is sorted.
fn parents(members: &[(Dn, u32)], name: Dn) -> impl Iterator<Item = u32> {
    let first = members.partition_point(|(member, _)| *member < name);
    members[first..].iter().take_while(move |(member, _)| *member == name).map(|(_, group)| *group)
}

/// Estimates the memory of a user.
fn size(entry: &Entry) -> usize {
    let names = [&entry.username, &entry.email].into_iter().chain(entry.profile.names());
    let metadata = entry.app_metadata.iter().flat_map(|(key, values)| values.iter().chain([key]));
    ENTRY_BYTES
        + 2 * entry.id.len()
        + names.flatten().map(String::len).sum::<usize>()
        + metadata.map(|text| TEXT_BYTES + text.len()).sum::<usize>()
}
