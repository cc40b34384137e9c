//! The comparison of a complete scan with the records. It runs at the leader, outside of `apply`.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::error::StorageError;
use janua_base::ids::{LdapConnectionId, UserId};
use janua_state::frame::view::View;
use janua_state::identity::groups::GroupId;
use janua_state::identity::users::{Status, User};

use super::change::Subject;
use super::{Absence, Change, Findings, Run};
use crate::groups::{self, GroupEntry};
use crate::{Entry, EntryAccount};

/// A run is held if more than this number and more than this percentage are missing.
const MAX_MISSING: u32 = 10;

/// Maximum number of groups in the change of one user. Janua stores fewer, and reports a problem.
const MAX_GROUPS: usize = 2000;

/// The content of a directory. Each id occurs once.
#[derive(Default)]
pub struct Scan {
    pub users: Vec<ScannedUser>,
    /// The groups, each with its DN.
    pub groups: Vec<(String, GroupEntry)>,
    /// The reason why the groups are unknown, although the users are complete.
    pub group_error: Option<String>,
    /// The groups that may have further members, and the reason for one of them.
    pub incomplete_groups: BTreeSet<GroupId>,
    pub member_error: Option<String>,
    /// The problems of the entries that were left out.
    pub findings: Findings,
}

impl Scan {
    /// Replaces the ids of reserved groups by their stored ones. Returns the ids of all groups.
    fn apply_reservations(
        &mut self,
        view: &View<'_>,
        connection: LdapConnectionId,
    ) -> Result<BTreeSet<GroupId>, StorageError> {
        let mut found = BTreeSet::new();
        let mut aliases = BTreeMap::new();
        for (_, group) in &self.groups {
            let own = group.group_id(connection);
            let stored = group.stored_id(view, connection)?;
            // Of two entries with a reserved name, the first one receives the group.
            if !found.insert(stored) {
                found.insert(own);
            } else if stored != own {
                aliases.insert(own, stored);
            }
        }
        let stored = |id: &GroupId| *aliases.get(id).unwrap_or(id);
        self.incomplete_groups = self.incomplete_groups.iter().map(stored).collect();
        for id in self.users.iter_mut().flat_map(|user| &mut user.groups) {
            *id = stored(id);
        }
        Ok(found)
    }
}

/// A user of a scan.
pub struct ScannedUser {
    pub dn: String,
    pub entry: Box<Entry>,
    /// The direct and indirect groups.
    pub groups: Vec<GroupId>,
    /// Id of the account, if the entry needs one.
    pub new_user: UserId,
}

/// The work of a run.
pub struct Plan {
    pub is_held: bool,
    pub findings: Findings,
    /// The changes in their order, each with the DN for its problems. Most have no effect.
    pub changes: Vec<(String, Change)>,
}

impl Plan {
    /// Compares a scan with the records.
    ///
    /// Invariant: removals that wait for a confirmation, and groups that cannot be read, delay no other
    /// change. Otherwise one broken group would keep a disabled employee from being suspended.
    pub fn new(view: &View<'_>, run: &Run, mut scan: Scan) -> Result<Self, StorageError> {
        let found = scan.apply_reservations(view, run.connection)?;
        let Scan {
            users,
            groups: scanned_groups,
            group_error,
            incomplete_groups,
            mut findings,
            ..
        } = scan;
        let connection = run.connection;
        let has_groups = group_error.is_none();
        let is_unknown = |group: &GroupId| !has_groups || incomplete_groups.contains(group);
        let with_mfa = view.groups_with_mfa()?;
        let mut known = BTreeMap::new();
        let mut new = Vec::new();
        for mut user in users {
            let account = view.get::<EntryAccount>((connection, &user.entry.id))?;
            if !has_groups {
                user.groups.clear();
            } else if user.groups.len() > MAX_GROUPS {
                let id = account.as_ref().map_or(user.new_user, |account| account.user);
                let present = groups::of_user(view, connection, id)?;
                user.groups.sort_by_cached_key(|group| {
                    !present.contains(group) && !with_mfa.contains(group)
                });
                user.groups.truncate(MAX_GROUPS);
            }
            match account {
                Some(account) => drop(known.insert(account.user, user)),
                None => new.push(user),
            }
        }

        let mut missing = BTreeSet::<Subject>::new();
        let mut suspensions = Vec::new();
        let mut losses = BTreeMap::<GroupId, u32>::new();
        let mut accounts = 0;
        let mut memberships = 0;
        for account in view.list::<EntryAccount>(connection)? {
            let id = account.user;
            let is_newer = account.login_during == Some(run.number);
            let Some(user) = view.get::<User>(id)? else { continue };
            let weight = u32::from(user.status != Status::Suspended);
            let present = groups::of_user(view, connection, id)?;
            accounts += weight;
            memberships += weight * present.len() as u32;
            if is_newer {
                continue;
            }
            let Some(scanned) = known.get_mut(&id) else {
                findings.missing_users += weight;
                missing.insert((id, None));
                suspensions.extend(user.ldap.map(|identity| (id, identity.entry)));
                continue;
            };
            for group in present {
                if scanned.groups.contains(&group) {
                    continue;
                }
                if is_unknown(&group) {
                    scanned.groups.push(group);
                } else if !scanned.entry.is_disabled {
                    findings.missing_memberships += weight;
                    *losses.entry(group).or_default() += weight;
                    missing.insert((id, Some(group)));
                }
            }
        }

        let listed = view.list::<Absence>(connection)?.into_iter();
        let listed: BTreeMap<_, _> = listed.map(|one| (one.subject, one.since)).collect();
        // A held run changes the totals. Its hold therefore lasts while nothing of its list has returned.
        let is_unchanged = |of_groups: bool| {
            let mut list =
                listed.keys().filter(|(_, group)| group.is_some() == of_groups).peekable();
            list.peek().is_some() && list.all(|subject| missing.contains(subject))
        };
        let exceeds_share = |count: u32, all: u32| count > MAX_MISSING.max(all * MAX_MISSING / 100);
        let lacks = |count: u32, all: u32, of_groups: bool| {
            run.confirms.is_none()
                && (exceeds_share(count, all) || (count > MAX_MISSING && is_unchanged(of_groups)))
        };
        let lacks_users = lacks(findings.missing_users, accounts, false);
        let lacks_memberships = lacks(findings.missing_memberships, memberships, true);
        let is_held = lacks_users || lacks_memberships;
        // Groups with large losses hold the other groups only if those have lost too much themselves.
        losses.retain(|_, count| *count > MAX_MISSING);
        let small_losses = findings.missing_memberships - losses.values().sum::<u32>();
        let holds_all_groups = exceeds_share(small_losses, memberships);
        let mut held = missing;
        held.retain(|subject| match (run.confirms, subject.1) {
            (Some(confirmed), _) => listed.get(subject).is_none_or(|since| *since > confirmed),
            // A dry run counts the changes of its confirmation.
            (None, _) if run.is_dry => false,
            (None, None) => lacks_users,
            (None, Some(group)) => {
                lacks_memberships
                    && (holds_all_groups
                        || losses.contains_key(&group)
                        || listed.contains_key(subject))
            }
        });
        let mut held_groups = BTreeSet::new();
        for &(id, group) in &held {
            if let Some(group) = group
                && let Some(user) = known.get_mut(&id)
            {
                user.groups.push(group);
                held_groups.insert(group);
            }
        }

        let unnamed = |change| (String::new(), change);
        let mut changes = Vec::new();
        // The list starts first and ends last, so that a new leader finds it.
        let unlisted = held.iter().filter(|subject| is_held && !listed.contains_key(subject));
        changes.extend(unlisted.copied().map(Change::List).map(unnamed));
        let stored = groups::of_connection(view, connection)?.into_iter().map(|group| group.id);
        let (vanished_with_mfa, mut vanished): (Vec<_>, Vec<_>) = stored
            .filter(|id| has_groups && !found.contains(id))
            .partition(|id| with_mfa.contains(id));
        vanished.retain(|id| !held_groups.contains(id));
        // The rule of these groups applies to all users from now on, also if their members are held.
        changes.extend(vanished_with_mfa.into_iter().map(Change::MissingGroup).map(unnamed));
        suspensions.retain(|(id, _)| !held.contains(&(*id, None)));
        changes
            .extend(suspensions.into_iter().map(|(_, entry)| unnamed(Change::MissingUser(entry))));
        if has_groups {
            changes
                .extend(scanned_groups.into_iter().map(|(dn, group)| (dn, Change::Group(group))));
        }
        let keeps_mfa_rule = with_mfa.iter().any(|id| is_unknown(id) || held_groups.contains(id));
        // Existing accounts come first: they may release an email address.
        for ScannedUser { dn, entry, groups, new_user } in known.into_values().chain(new) {
            changes.push((dn, Change::User { entry, groups, new_user, keeps_mfa_rule }));
        }
        changes.extend(vanished.into_iter().map(Change::MissingGroup).map(unnamed));
        let settled = listed.keys().copied().filter(|subject| {
            !held.contains(subject) && subject.1.is_none_or(|group| !is_unknown(&group))
        });
        changes.extend(settled.map(Change::Unlist).map(unnamed));
        Ok(Self { is_held, findings, changes })
    }
}
