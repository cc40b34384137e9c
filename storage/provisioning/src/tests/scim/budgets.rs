//! The budget of an organization limits changes that leave only events.

use janua_state::testing::fixtures::organizations::configure_quota;

use super::quota::{QuotaSteps, sized};
use super::*;

/// A directory that may write 320 KiB in a day.
fn limited_directory() -> World {
    let mut world = World::with_directory();
    world.account_changes = "10/day".parse().expect("a rate");
    configure_quota(&mut world, r#"{"organizations":{"storageQuota":50000}}"#);
    world
}

#[track_caller]
fn exhaust(mut change: impl FnMut(usize) -> Result<(), Rejection>) {
    change(0).expect("a first change");
    let rejection = (1..1000).find_map(|round| change(round).err());
    assert!(matches!(rejection, Some(Rejection::LimitReached { .. })), "{rejection:?}");
}

#[test]
fn repeated_updates_end_at_the_budget_but_deactivations_and_deletions_do_not() {
    let mut world = limited_directory();
    (2..4).for_each(|number| world.provision_user(number));
    exhaust(|round| world.replace_resource(2, sized(2, round)));
    world.set_active(2, false);
    let events = world.events().len();
    world
        .replace_resource(2, UserData { is_active: Some(false), ..sized(2, 1) })
        .expect("no change");
    assert_eq!(world.events().len(), events);
    world.provision(vec![Change::DeleteUser { id: user(3), expected: 1 }]).expect("a deletion");
    world.pass(Duration::from_secs(24 * 3600));
    world.set_active(2, true);
}

#[test]
fn cycles_of_creation_and_deletion_end_at_the_budget() {
    let mut world = limited_directory();
    let cycle = vec![creation(2, data(2)), Change::DeleteUser { id: user(2), expected: 1 }];
    exhaust(|_| world.provision(cycle.clone()).map(drop));
    world.pass(Duration::from_secs(3600));
    world.set_quota(1 << 30);
    world.provision(cycle).expect("the budget grows with the quota");
}

#[test]
fn organizations_share_the_budget_of_their_creator_while_the_creator_is_an_owner() {
    let mut world = limited_directory();
    world.register(9).expect("a user");
    for number in [2, 3] {
        let organization = new_organization(org(number), number);
        let create = organizations::Create { organization, has_derived_slug: false, owner: None };
        world.propose_as(acting(9), create).expect("an organization");
        world
            .propose_in(acting(9), number, IssueToken { token: token(number), grace_ms: 0 })
            .expect("a token");
    }
    let cycle = |world: &mut World, number| {
        let data =
            GroupData { name: "Team".into(), attributes: "{}".into(), indexed: Default::default() };
        let (id, added, removed) = (group(1), Vec::new(), Vec::new());
        let save = Change::SaveGroup { id, expected: None, data, added, removed };
        let changes = vec![save, Change::DeleteGroup { id, expected: 1 }];
        world.propose_in(ScimToken::holder(token(number)), number, Write { changes }).map(drop)
    };
    exhaust(|_| cycle(&mut world, 2));
    assert!(matches!(cycle(&mut world, 3), Err(Rejection::LimitReached { .. })));
    world.provision_user(4);

    world.register(8).expect("a user");
    let role = RoleId::System(SystemRole::Owner);
    let add = AddMember { user: user(8), role, permissions: Permissions::default() };
    world.propose_in(Principal::Operator, 3, add).expect("a second owner");
    let remove = organizations::RemoveMember { user: user(9) };
    world.propose_in(acting(8), 3, remove).expect("a removal");
    world.propose_in(acting(8), 3, IssueToken { token: token(3), grace_ms: 0 }).expect("a token");
    cycle(&mut world, 3).expect("another budget");
}

fn new_group(number: u8) -> Change {
    let name = format!("Team {number}");
    let data = GroupData { name, attributes: "{}".into(), indexed: Default::default() };
    let (added, removed) = (Vec::new(), Vec::new());
    Change::SaveGroup { id: group(number), expected: None, data, added, removed }
}

#[test]
fn the_deletions_of_a_batch_allow_no_growth_on_a_full_disk() {
    let mut world = World::with_directory();
    world.is_space_low = true;
    let changes =
        vec![new_group(1), Change::DeleteGroup { id: group(1), expected: 1 }, new_group(2)];
    assert_eq!(world.provision(changes), Err(Rejection::InsufficientStorage));
}

#[test]
fn changes_without_growth_have_a_small_share_of_the_reserve() {
    let mut world = World::with_directory();
    world.account_changes = "2000/day".parse().expect("a rate");
    world.provision(vec![creation(2, sized(2, 60_000))]).expect("a user");
    world.is_space_low = true;
    world.replace_resource(2, sized(2, 59_000)).expect("a smaller resource");
    let rejection =
        (1..50).find_map(|round| world.replace_resource(2, sized(2, 59_000 - round * 10)).err());
    assert_eq!(rejection, Some(Rejection::InsufficientStorage));
    world.set_active(2, false);
    world.is_space_low = false;
    world.set_active(2, true);
}

#[test]
fn large_deactivations_have_a_share_of_the_reserve() {
    let mut world = World::with_directory();
    world.account_changes = "2000/day".parse().expect("a rate");
    world.provision_user(2);
    world.is_space_low = true;
    let padded = |bytes| UserData { is_active: Some(false), ..sized(2, bytes) };
    let rejection = (0..50).find_map(|_| world.replace_resource(2, padded(60_000)).err());
    assert_eq!(rejection, Some(Rejection::InsufficientStorage));
    assert_eq!(world.replace_resource(2, padded(1000)), Ok(()));
}
