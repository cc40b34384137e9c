//! The storage quota of an organization.

use janua_base::space::SpaceState;
use janua_state::features::accounts;
use janua_state::frame::capability::registry;
use janua_state::frame::record::Bound;
use janua_state::identity::organizations::{Changes, Update};
use janua_state::identity::users;

use super::*;

/// The resource of a user with attributes of this size.
pub(super) fn sized(number: u8, bytes: usize) -> UserData {
    UserData { attributes: "x".repeat(bytes), ..data(number) }
}

pub(super) trait QuotaSteps {
    fn set_quota(&mut self, bytes: u64);
    fn replace_resource(&mut self, number: u8, data: UserData) -> Result<(), Rejection>;
    /// The use of the only organization, which must equal the size of its records.
    fn used(&self) -> u64;
}

/// Proposes changes as a removal.
fn remove(world: &mut World, changes: Vec<Change>) -> Result<(), Rejection> {
    world.act(ScimToken::holder(TOKEN), crate::scim::Remove { changes }).map(drop)
}

impl QuotaSteps for World {
    fn set_quota(&mut self, bytes: u64) {
        let changes = Changes { storage_quota: Some(Some(bytes)), ..Changes::default() };
        self.act(Principal::Operator, Update { changes }).expect("a quota");
    }

    fn replace_resource(&mut self, number: u8, data: UserData) -> Result<(), Rejection> {
        let record = self.get::<ScimUser>((Scope::Organization(org(1)), user(number)));
        let expected = record.map_or(0, |record| record.version);
        let deactivates = data.is_active == Some(false);
        let changes = vec![Change::UpdateUser { id: user(number), expected, data }];
        if deactivates { remove(self, changes) } else { self.provision(changes).map(drop) }
    }

    fn used(&self) -> u64 {
        let counted = self.records.iter().filter(|(key, _)| {
            let (_, kind) = record::type_of(key).expect("a key");
            registry().records().any(|one| one.kind == kind && one.bound == Bound::Quota)
        });
        let size: usize = counted.map(|(key, value)| key.len() + value.len()).sum();
        let used = self.view().storage_of(org(1)).expect("no fault").expect("a quota").used;
        assert_eq!(used, size as u64);
        used
    }
}

#[test]
fn a_directory_stores_no_more_than_the_quota_and_is_warned_once() {
    let mut world = World::with_directory();
    world.set_quota(100_000);
    let bulk = (2..20).map(|number| creation(number, sized(number, 10_000)));
    assert_eq!(world.provision(bulk.collect()), Err(Rejection::QuotaExceeded));
    for number in 2..11 {
        world.provision(vec![creation(number, sized(number, 10_000))]).expect("a user");
        let warnings = world.count_events("organization.storage_quota_warning");
        assert_eq!(warnings, usize::from(world.used() >= 80_000));
    }
    let another = |number| vec![creation(number, sized(number, 10_000))];
    assert_eq!(world.provision(another(11)), Err(Rejection::QuotaExceeded));
    assert_eq!(world.replace_resource(2, sized(2, 20_000)), Err(Rejection::QuotaExceeded));
    world.provision(vec![Change::DeleteUser { id: user(2), expected: 1 }]).expect("a deletion");
    world.provision(another(11)).expect("the deletion has made room");
    world.act(Principal::Operator, Write { changes: another(12) }).expect("a server is exempt");
    assert!(world.used() > 100_000);
}

#[test]
fn a_deactivation_works_beyond_the_quota_and_stores_no_other_value() {
    let mut world = World::with_directory();
    world.provision_user(2);
    world.register(3).expect("a user");
    world.add(3, RoleId::System(SystemRole::Member)).expect("a member without a resource");
    world.set_quota(1);
    let before = world.used();
    for number in [2, 3, 2] {
        let data = UserData { is_active: Some(false), ..sized(number, 60_000) };
        assert_eq!(world.replace_resource(number, data), Ok(()));
        assert_eq!(world.user(number).status, users::Status::Suspended);
    }
    assert!(world.used() < before + 500);
}

#[test]
fn a_full_organization_blocks_no_login_refresh_or_profile_of_its_members() {
    let mut world = World::with_directory();
    world.set_quota(1);
    let before = world.used();
    let changes = users::Changes { first_name: Some(Some("n".repeat(90))), ..Default::default() };
    world.propose_as(acting(1), accounts::Update { changes }).expect("a longer name");
    assert!(world.used() > before);
    let refresh = world.refresh_command(1, 50);
    world.propose_as(Principal::Anonymous, refresh).expect("a refresh");
    world.log_in_by_mail(1);
}

#[test]
fn a_deactivation_works_on_a_full_disk_and_stores_no_other_value() {
    let mut world = World::with_directory();
    world.provision_user(2);
    world.disk = SpaceState::Low;
    let before = world.used();
    assert_eq!(world.replace_resource(2, sized(2, 60_000)), Err(Rejection::InsufficientStorage));
    let data = UserData { is_active: Some(false), ..sized(2, 60_000) };
    assert_eq!(world.replace_resource(2, data), Ok(()));
    assert!(world.used() < before + 500);
}

#[test]
fn repeated_deactivations_in_one_request_work_beyond_the_quota() {
    let mut world = World::with_directory();
    world.provision_user(2);
    world.set_quota(1);
    let changes = (1..5).map(|expected| {
        let data = UserData { is_active: Some(false), ..sized(2, 1000 * expected as usize) };
        Change::UpdateUser { id: user(2), expected, data }
    });
    remove(&mut world, changes.collect()).expect("a deactivation");
}

#[test]
fn a_removal_contains_nothing_else_and_cannot_be_repeated_with_other_values() {
    let mut world = World::with_directory();
    (2..4).for_each(|number| world.provision_user(number));
    let deletion = Change::DeleteUser { id: user(3), expected: 1 };
    assert_eq!(
        remove(&mut world, vec![deletion, creation(4, data(4))]),
        Err(Rejection::WidensAccess)
    );

    let before = world.used();
    let deactivation = |bytes| UserData { is_active: Some(false), ..sized(2, bytes) };
    assert_eq!(world.replace_resource(2, deactivation(5000)), Ok(()));
    assert!(world.used() > before + 4000, "a deactivation with room keeps its values");
    assert_eq!(world.replace_resource(2, deactivation(5001)), Err(Rejection::WidensAccess));
}
