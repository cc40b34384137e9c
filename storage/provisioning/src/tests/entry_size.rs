//! One entry has a limited size. Large groups change in steps.

use std::ops::Range;

use janua_state::features::accounts::Delete;
use janua_state::identity::groups::{GroupId, GroupMember, Scope, UserGroup};
use janua_state::identity::role_mapping::Remapping;
use janua_state::identity::roles::{RoleId, SystemRole};
use janua_state::testing::fixtures::large_organizations::{employee, organization};
use janua_state::testing::fixtures::single_sign_on::mapping;

use super::*;
use crate::scim::{Change, GroupData, PendingMembers, Write};

const ADMIN: RoleId = RoleId::System(SystemRole::Admin);

fn scope() -> Scope {
    Scope::Organization(organization(1))
}

fn group(number: u128) -> GroupId {
    GroupId::new(1, number)
}

fn save_group(
    number: u128,
    expected: Option<u32>,
    name: &str,
    added: Range<u128>,
    removed: Range<u128>,
) -> Change {
    let data =
        GroupData { name: name.into(), attributes: "{}".into(), indexed: Default::default() };
    let added = added.map(|one| GroupMember { user: employee(one), display: None }).collect();
    let removed = removed.map(employee).collect();
    Change::SaveGroup { id: group(number), expected, data, added, removed }
}

trait EntrySizeSteps {
    fn save(&mut self, change: Change);
    fn holders(&self, role: RoleId) -> u32;
}

impl EntrySizeSteps for World {
    fn save(&mut self, change: Change) {
        self.operate(Write { changes: vec![change] }).expect("a change");
    }

    fn holders(&self, role: RoleId) -> u32 {
        self.view().member_counts(organization(1)).expect("no fault").with_role(role)
    }
}

#[test]
fn an_atomic_command_beyond_the_limit_is_rejected_and_changes_nothing() {
    let mut world = extended(|| World::with_employees(200));
    let changes = (0..20).map(|number| save_group(number, None, "All", 0..200, 0..0)).collect();
    assert_eq!(world.operate(Write { changes }), Err(Rejection::TooManyChanges));
    assert_eq!(world.count::<GroupMember>(), 0);
}

#[test]
fn the_members_of_a_large_group_change_in_steps() {
    let mut world = extended(|| World::with_employees(1500));
    world.operate(mapping(&[("admin", ADMIN)])).expect("a mapping");
    world.complete_steps();
    world.save(save_group(1, None, "admin", 0..1500, 0..0));
    let rename = save_group(1, Some(1), "Other", 0..0, 0..0);
    assert_eq!(world.operate(Write { changes: vec![rename] }), Err(Rejection::Stale));
    while world.count::<PendingMembers>() > 0 {
        world.run_jobs();
    }
    assert_eq!((world.count::<GroupMember>(), world.holders(ADMIN)), (1500, 1500));

    // The last members leave before the update of the roles reaches them.
    world.save(save_group(1, Some(1), "Other", 0..0, 100..1500));
    world.complete_steps();
    assert_eq!((world.count::<GroupMember>(), world.holders(ADMIN)), (100, 0));
    assert_eq!((world.listed("addedMembers"), world.listed("removedMembers")), (1500, 1400));
}

#[test]
fn a_mapping_reaches_the_members_of_a_large_group_in_steps() {
    let mut world = extended(|| World::with_employees(1500));
    world.save(save_group(1, None, "IT", 0..1500, 0..0));
    world.complete_steps();
    world.operate(mapping(&[("IT", ADMIN)])).expect("a mapping");
    world.run_jobs();
    assert!((1..1500).contains(&world.holders(ADMIN)));
    world.complete_steps();
    assert_eq!(world.holders(ADMIN), 1500);
    world.operate(mapping(&[])).expect("a mapping");
    world.complete_steps();
    assert_eq!((world.holders(ADMIN), world.count_jobs::<Remapping>()), (0, 0));
}

#[test]
fn many_renamings_of_a_group_cause_few_events_in_one_entry() {
    let mut world = extended(|| World::with_employees(200));
    world.operate(mapping(&[("admin", ADMIN)])).expect("a mapping");
    world.save(save_group(1, None, "Other", 0..200, 0..0));
    let name = |version: u32| if version.is_multiple_of(2) { "admin" } else { "viewer" };
    let changes = (1..=1000).map(|version| save_group(1, Some(version), name(version), 0..0, 0..0));
    world.operate(Write { changes: changes.collect() }).expect("the changes");
    world.complete_steps();
    assert_eq!(world.holders(ADMIN), 200);
}

#[test]
fn a_member_of_very_many_groups_can_be_deleted() {
    let mut world = extended(|| World::with_employees(1));
    for first in (0..2000).step_by(500) {
        let changes =
            (first..first + 500).map(|number| save_group(number, None, "All", 0..1, 0..0));
        world.operate(Write { changes: changes.collect() }).expect("groups");
    }
    world.propose_as(Principal::Operator, Delete { user: employee(0) }).expect("a deletion");
    assert_eq!(world.view().scim_groups_of(scope(), employee(0)).expect("no fault").count(), 0);
    world.complete_steps();
    assert_eq!((world.count::<GroupMember>(), world.count::<UserGroup>()), (0, 0));
}
