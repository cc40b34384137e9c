//! Authority of a directory over managed members and guests.

mod suspensions;

use janua_state::features::accounts::{Action, Manage};
use janua_state::identity::organizations::{Leave, RemoveMember, SetRole};
use janua_state::identity::single_sign_on::RemoveDomain;
use janua_state::testing::fixtures::accounts::update_account;

use super::*;
use crate::tests::given_name;

const ADMIN: RoleId = RoleId::System(SystemRole::Admin);
const MEMBER: RoleId = RoleId::System(SystemRole::Member);
const OWNER: RoleId = RoleId::System(SystemRole::Owner);
const SCIM_CLIENT: Principal = ScimToken::holder(TOKEN);
const STOLEN: &str = "$argon2id$stolen";

fn takeover(address: u8) -> UserData {
    UserData { password: Some(STOLEN.into()), profile: given_name(Some("Eve")), ..data(address) }
}

fn activity(number: u8, is_active: bool) -> UserData {
    UserData { is_active: Some(is_active), email: None, ..data(number) }
}

trait AuthoritySteps {
    fn add_to(&mut self, organization: u8, number: u8, role: RoleId);
    fn with_guest() -> Self;
    fn version(&self, number: u8) -> u32;
    fn write_as(&mut self, principal: Principal, change: Change) -> Result<(), Rejection>;
    fn update_as(&mut self, by: Principal, number: u8, data: UserData) -> Result<(), Rejection>;
    fn delete_as(&mut self, by: Principal, number: u8) -> Result<(), Rejection>;
    fn has_stolen_password(&self, number: u8) -> bool;
    fn is_suspended(&self, number: u8) -> bool;
    fn has_session(&self, number: u8) -> bool;
}

impl AuthoritySteps for World {
    fn add_to(&mut self, organization: u8, number: u8, role: RoleId) {
        let add = AddMember { user: user(number), role, permissions: Permissions::default() };
        self.propose_in(Principal::Operator, organization, add).expect("a member");
    }

    fn with_guest() -> Self {
        let mut world = Self::with_directory();
        world.register_guest(2);
        world.add_to(1, 2, MEMBER);
        world
    }

    fn version(&self, number: u8) -> u32 {
        let record = self.get::<ScimUser>((Scope::Organization(organization(1)), user(number)));
        record.map_or(0, |record| record.version)
    }

    fn write_as(&mut self, principal: Principal, change: Change) -> Result<(), Rejection> {
        self.propose_in(principal, 1, Write { changes: vec![change] }).map(drop)
    }

    fn update_as(&mut self, by: Principal, number: u8, data: UserData) -> Result<(), Rejection> {
        let expected = self.version(number);
        self.write_as(by, Change::UpdateUser { id: user(number), expected, data })
    }

    fn delete_as(&mut self, by: Principal, number: u8) -> Result<(), Rejection> {
        let expected = self.version(number);
        self.write_as(by, Change::DeleteUser { id: user(number), expected })
    }

    fn has_stolen_password(&self, number: u8) -> bool {
        self.user(number).password.is_some_and(|password| password.phc == STOLEN)
    }

    fn is_suspended(&self, number: u8) -> bool {
        self.user(number).status == Status::Suspended
    }

    fn has_session(&self, number: u8) -> bool {
        self.get::<Session>((user(number), session(number))).is_some()
    }
}

#[test]
fn a_directory_reaches_no_address_outside_its_verified_domains() {
    let mut world = World::with_guest();
    world.register_guest(3);
    let records = world.records.clone();
    // A member, another account, and an address without one.
    for number in [2, 3, 4] {
        let email = Some(format!("guest{number}@elsewhere.example"));
        let data = UserData { email, is_active: Some(false), ..data(number) };
        assert_eq!(
            world.write_as(SCIM_CLIENT, creation(9, data)),
            Err(Rejection::UnverifiedDomain)
        );
    }
    assert_eq!(world.records, records);
    world.provision_user(6);
    let moved = UserData { email: Some("ceo@elsewhere.example".into()), ..data(6) };
    assert_eq!(world.update_as(SCIM_CLIENT, 6, moved), Err(Rejection::UnverifiedDomain));
}

#[test]
fn a_key_adds_any_address_and_changes_no_account_of_a_guest() {
    let mut world = World::with_guest();
    let key = world.secret_key(&["scim:write"]);
    let guest = world.user(2);
    let data = UserData { email: Some("new@elsewhere.example".into()), ..data(9) };
    let closed = Change::CreateUser { id: user(9), data, may_register: false };
    assert_eq!(world.write_as(key, closed), Ok(()));
    assert_eq!(world.update_as(key, 2, takeover(8)), Ok(()));
    assert_eq!(world.user(2), guest);
}

#[test]
fn a_closed_registration_permits_adoption_and_no_creation() {
    let mut world = World::with_directory();
    world.register(2).expect("a user");
    let closed =
        |number| Change::CreateUser { id: user(9), data: data(number), may_register: false };
    assert_eq!(world.write_as(SCIM_CLIENT, closed(3)), Err(Rejection::RegistrationClosed));
    assert_eq!(world.write_as(SCIM_CLIENT, closed(2)), Ok(()));
}

#[test]
fn a_directory_changes_only_the_attributes_and_the_membership_of_a_guest() {
    let mut world = World::with_guest();
    let account = world.user(2);
    assert_eq!(world.update_as(SCIM_CLIENT, 2, takeover(9)), Ok(()));
    assert_eq!(world.update_as(SCIM_CLIENT, 2, activity(2, false)), Ok(()));
    assert!(world.membership(2).expect("a member").is_suspended);
    assert_eq!(world.delete_as(SCIM_CLIENT, 2), Ok(()));
    assert!(world.membership(2).is_none());
    assert_eq!(world.user(2), account);
    assert!(world.has_session(2));
}

#[test]
fn a_directory_changes_the_account_of_a_managed_member_until_the_domain_is_removed() {
    let mut world = World::with_directory();
    world.provision_user(2);
    assert_eq!(world.update_as(SCIM_CLIENT, 2, takeover(9)), Ok(()));
    assert!(world.has_stolen_password(2));
    assert_eq!(world.user(2).profile.email, Some(email(9)));
    world.provision_user(3);
    world.propose_in(acting(1), 1, RemoveDomain { domain: "example.com".into() }).expect("an end");
    assert_eq!(world.update_as(SCIM_CLIENT, 3, takeover(8)), Ok(()));
    assert!(!world.has_stolen_password(3));
}

#[test]
fn a_deleted_member_with_another_organization_keeps_the_account_and_loses_all_sessions() {
    let mut world = World::with_directory();
    world.found(2);
    world.add_to(1, 2, MEMBER);
    assert_eq!(world.delete_as(SCIM_CLIENT, 2), Ok(()));
    assert!(world.membership(2).is_none() && !world.has_session(2) && !world.is_suspended(2));
}

#[test]
fn a_provisioned_managed_member_cannot_leave() {
    let mut world = World::with_directory();
    world.register(2).expect("a user");
    world.add_to(1, 2, MEMBER);
    world.set_active(2, true);
    let leave = Leave { organization: organization(1) };
    assert_eq!(world.propose_as(acting(2), leave), Err(Rejection::ProvisionedMember));
}

#[test]
fn no_permission_lets_a_member_act_as_the_directory() {
    let mut world = World::with_directory();
    world.provision_user(2);
    world.register(5).expect("a user");
    let add = AddMember { user: user(5), role: ADMIN, permissions: Permissions::all() };
    world.propose_in(Principal::Operator, 1, add).expect("a member");
    let rejections = [
        world.propose_in(acting(5), 1, IssueToken { token: token(9), grace_ms: 0 }).err(),
        world.propose_in(acting(5), 1, RevokeToken).err(),
        world.write_as(acting(5), creation(3, data(3))).err(),
        world.update_as(acting(5), 2, activity(2, false)).err(),
        world.delete_as(acting(5), 2).err(),
    ];
    assert_eq!(rejections, [const { Some(Rejection::OwnerRequired) }; 5]);
}

#[test]
fn the_token_of_an_owner_deactivates_the_last_owner_and_deletes_none() {
    let mut world = World::with_directory();
    world.provision_user(2);
    let promote = SetRole { user: user(2), role: Some(OWNER), permissions: None };
    world.propose_in(acting(1), 1, promote).expect("an owner");
    assert_eq!(world.delete_as(SCIM_CLIENT, 2), Err(Rejection::OwnerNotDeletable));
    world.propose_in(acting(1), 1, RemoveMember { user: user(2) }).expect("a removal");
    assert_eq!(world.update_as(SCIM_CLIENT, 1, activity(1, false)), Ok(()));
    assert!(world.is_suspended(1));
}

#[test]
fn a_deactivation_applies_although_other_values_are_dropped() {
    let foreign = UserData { email: Some("ceo@elsewhere.example".into()), ..data(2) };
    let taken_address = UserData { email: Some(email(3)), ..data(2) };
    let taken_name = UserData { email: None, ..data(3) };
    for data in [foreign, taken_address, taken_name] {
        let mut world = World::with_directory();
        world.provision_user(2);
        world.provision_user(3);
        assert!(world.update_as(SCIM_CLIENT, 2, data.clone()).is_err());
        assert_eq!(
            world.update_as(SCIM_CLIENT, 2, UserData { is_active: Some(false), ..data }),
            Ok(())
        );
        assert!(world.is_suspended(2));
        assert_eq!(world.user(2).profile.email, Some(email(2)));
    }
}

#[test]
fn a_key_and_its_token_need_only_the_scope_of_the_directory() {
    for uses_token in [false, true] {
        let mut world = World::with_directory();
        let key = world.secret_key(&["scim:write"]);
        world.propose_in(key, 1, IssueToken { token: TOKEN, grace_ms: 0 }).expect("a token");
        let by = if uses_token { SCIM_CLIENT } else { key };
        assert_eq!(world.write_as(by, creation(2, data(2))), Ok(()));
        assert_eq!(world.update_as(by, 2, takeover(9)), Ok(()));
        assert!(world.has_stolen_password(2) && world.user(2).profile.has_email(&email(9)));
        assert_eq!(world.delete_as(by, 2), Ok(()));
        assert_eq!(world.get::<User>(user(2)), None);
    }
}

#[test]
fn a_directory_does_not_free_the_address_of_an_account_that_a_server_has_suspended() {
    let mut world = World::with_directory();
    world.provision_user(2);
    world.propose(Manage { user: user(2), action: Action::Suspend }).expect("a suspension");
    assert_eq!(world.update_as(SCIM_CLIENT, 2, data(9)), Err(Rejection::AccountSuspended));
    assert_eq!(world.delete_as(SCIM_CLIENT, 2), Ok(()));
    assert_eq!(world.write_as(SCIM_CLIENT, creation(8, data(2))), Ok(()));
    assert!(world.is_suspended(2) && world.get::<User>(user(8)).is_none());
}

#[test]
fn a_directory_adopts_a_managed_member_once() {
    let mut world = World::with_directory();
    world.register(3).expect("a user");
    world.must(update_account(|update| {
        (update.user, update.email_verified) = (user(3), Some(true))
    }));
    world.add_to(1, 3, ADMIN);
    assert_eq!(world.write_as(SCIM_CLIENT, creation(9, takeover(3))), Ok(()));
    assert_eq!(world.membership(3).expect("a member").role, ADMIN);
    assert!(world.version(3) == 1 && world.has_session(3) && !world.has_stolen_password(3));
    let again = UserData { email: Some(email(3)), ..data(9) };
    assert_eq!(
        world.write_as(SCIM_CLIENT, creation(9, again)),
        Err(Rejection::MemberAlreadyExists)
    );
}

#[test]
fn a_directory_resets_the_unverified_account_that_it_adopts() {
    let mut world = World::with_directory();
    world.register(3).expect("a stranger");
    assert_eq!(world.write_as(SCIM_CLIENT, creation(9, data(3))), Ok(()));
    let User { profile, password, .. } = world.user(3);
    assert!(profile.email_verified && password.is_none() && !world.has_session(3));
}
