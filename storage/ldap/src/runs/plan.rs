//! The comparison of a complete scan with the records. It runs at the leader, outside of `apply`.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_state::frame::view::View;
use janua_state::identity::groups::GroupId;
use janua_state::identity::users::{Status, User};

use super::change::Subject;
use super::{Absence, Change, Findings, Run};
use crate::groups::{self, GroupEntry};
use crate::{Entry, EntryAccount};

/// A run is held if more than this number and more than this percentage are missing.
const MAX_MISSING: u32 = 10;

/// The content of a directory. Each id occurs once.
#[derive(Default)]
pub struct Scan {
    pub users: Vec<ScannedUser>,
    /// The groups, each with its DN.
    pub groups: Vec<(String, GroupEntry)>,
    /// The reason why the groups are unknown, although the users are complete.
    pub group_error: Option<String>,
    /// The problems of the entries that were left out.
    pub findings: Findings,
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
    pub fn new(view: &View<'_>, run: &Run, scan: Scan) -> Result<Self, StorageError> {
        let Scan { users, groups: scanned_groups, group_error, mut findings } = scan;
        let connection = run.connection;
        let listed = view.list::<Absence>(connection)?.into_iter();
        let listed: BTreeMap<_, _> = listed.map(|one| (one.subject, one.since)).collect();
        let may_remove = |subject: Subject| {
            run.confirms.is_none_or(|held| listed.get(&subject).is_some_and(|since| *since <= held))
        };
        let (mut known, mut new) = (BTreeMap::new(), Vec::new());
        for user in users {
            match view.get::<EntryAccount>((connection, &user.entry.id))? {
                Some(account) => drop(known.insert(account.user, user)),
                None => new.push(user),
            }
        }

        let (mut missing, mut suspensions) = (BTreeSet::new(), Vec::new());
        let (mut accounts, mut memberships) = (0, 0);
        for account in view.list::<EntryAccount>(connection)? {
            let (id, is_newer) = (account.user, account.login_during == Some(run.number));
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
                let identity = user.ldap.filter(|_| may_remove((id, None)));
                suspensions.extend(identity.map(|identity| Change::MissingUser(identity.entry)));
                continue;
            };
            for group in present.into_iter().filter(|_| group_error.is_none()) {
                if !scanned.groups.contains(&group) {
                    findings.missing_memberships += weight;
                    missing.insert((id, Some(group)));
                    scanned.groups.extend((!may_remove((id, Some(group)))).then_some(group));
                }
            }
        }
        let is_too_much =
            |missing: u32, all: u32| missing > MAX_MISSING.max(all * MAX_MISSING / 100);
        let lacks_users = run.confirms.is_none() && is_too_much(findings.missing_users, accounts);
        let is_held = lacks_users
            || (run.confirms.is_none() && is_too_much(findings.missing_memberships, memberships));

        let unnamed = |change| (String::new(), change);
        let mut changes = Vec::new();
        // Invariant: the owner of a group cannot prevent a suspension by holding or failing the run.
        if !lacks_users && (group_error.is_some() || (is_held && !run.is_dry)) {
            let disabled = known.values().filter(|user| user.entry.is_disabled);
            suspensions.extend(disabled.map(|user| Change::MissingUser(user.entry.id.clone())));
            changes.extend(suspensions.drain(..).map(unnamed));
        }
        if group_error.is_some() {
            return Ok(Self { is_held: false, findings, changes });
        }
        let found: BTreeSet<_> =
            scanned_groups.iter().map(|(_, group)| group.group_id(connection)).collect();
        let stored = groups::of_connection(view, connection)?.into_iter().map(|group| group.id);
        let with_mfa = view.login_policy()?.mfa_groups();
        let (with_mfa, vanished): (Vec<_>, Vec<_>) =
            stored.filter(|id| !found.contains(id)).partition(|id| with_mfa.contains(id));
        // The rule of these groups applies to all users from now on, also if the run is held.
        changes.extend(with_mfa.into_iter().map(Change::MissingGroup).map(unnamed));
        if is_held && !run.is_dry {
            let unlisted = missing.iter().filter(|subject| !listed.contains_key(subject));
            changes.extend(unlisted.copied().map(Change::List).map(unnamed));
        } else {
            missing.retain(|subject| !may_remove(*subject));
            changes.extend(suspensions.into_iter().map(unnamed));
            changes
                .extend(scanned_groups.into_iter().map(|(dn, group)| (dn, Change::Group(group))));
            // Existing accounts come first: they may release an email address.
            for ScannedUser { dn, entry, groups, new_user } in known.into_values().chain(new) {
                changes.push((dn, Change::User { entry, groups, new_user }));
            }
            changes.extend(vanished.into_iter().map(Change::MissingGroup).map(unnamed));
        }
        // The list ends last, so that a new leader finds it.
        let settled = listed.keys().filter(|subject| !missing.contains(subject));
        changes.extend(settled.copied().map(Change::Unlist).map(unnamed));
        Ok(Self { is_held, findings, changes })
    }
}
