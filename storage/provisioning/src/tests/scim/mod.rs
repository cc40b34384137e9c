//! Users and groups of a directory.

mod authority;
mod events;
mod modified;
mod quota;
mod seats;
mod tenant_groups;

use janua_base::ids::OrganizationId;
use janua_state::frame::permission::Permissions;
use janua_state::identity::groups::{GroupId, GroupMember, IndexedAttribute, IndexedValues, Scope};
use janua_state::identity::organizations;
use janua_state::identity::organizations::{AddMember, Member};
use janua_state::identity::roles::{RoleId, SystemRole};
use janua_state::identity::sessions::Session;
use janua_state::identity::single_sign_on::AddDomain;
use janua_state::identity::users::Status;

use super::*;
use crate::scim::{
    Change, GroupData, IssueToken, ResourceIds, RevokeToken, ScimUser, UserData, Write,
};
use crate::tests::given_name;

const TOKEN: SecretHash = SecretHash([200; 32]);

fn organization(number: u8) -> OrganizationId {
    OrganizationId::new(1, number.into())
}

fn group(number: u8) -> GroupId {
    GroupId::new(1, number.into())
}

fn data(number: u8) -> UserData {
    let name = (IndexedAttribute::UserName, format!("name{number}"));
    UserData {
        attributes: "{}".into(),
        indexed: IndexedValues(vec![name]),
        email: Some(email(number)),
        profile: given_name(Some("Ada")),
        password: None,
        is_active: None,
    }
}

fn creation(number: u8, data: UserData) -> Change {
    Change::CreateUser { id: user(number), data, may_register: true }
}

trait ScimSteps {
    fn propose_in<C: Command>(
        &mut self,
        principal: Principal,
        number: u8,
        command: C,
    ) -> Result<C::Reply, Rejection>;
    /// Creates an organization whose owner is a new user.
    fn found(&mut self, number: u8);
    /// Organization 1 with the domain `example.com`, and the token of its owner.
    fn with_directory() -> Self;
    fn provision(&mut self, changes: Vec<Change>) -> Result<ResourceIds, Rejection>;
    fn provision_user(&mut self, number: u8);
    fn set_active(&mut self, number: u8, is_active: bool);
    fn membership(&self, number: u8) -> Option<Member>;
    fn save_group(&mut self, expected: Option<u32>, name: &str, added: &[u8], removed: &[u8]);
}

impl ScimSteps for World {
    fn propose_in<C: Command>(
        &mut self,
        principal: Principal,
        number: u8,
        command: C,
    ) -> Result<C::Reply, Rejection> {
        let organization = Some(organization(number));
        let authorization =
            Authorization { principal, cookie: None, permission: None, organization };
        let command = EncodedCommand::new(&command).expect("a command");
        decode_reply(self.outcome_of(TENANT, authorization, command))
    }

    fn found(&mut self, number: u8) {
        self.register(number).expect("a user");
        let organization = new_organization(organization(number), number);
        let owner = Some(user(number));
        let create = organizations::Create { organization, has_derived_slug: false, owner };
        self.propose(create).expect("an organization");
    }

    fn with_directory() -> Self {
        let mut world = new_world();
        world.found(1);
        let domain = "example.com".into();
        let txt_value = String::new();
        let verify = AddDomain { domain, txt_value, is_verified: true };
        world.propose_in(Principal::Operator, 1, verify).expect("a domain");
        let issue = IssueToken { token: TOKEN, grace_ms: 0 };
        world
            .while_verified(acting(1), |world| world.propose_in(acting(1), 1, issue))
            .expect("a token");
        world
    }

    fn provision(&mut self, changes: Vec<Change>) -> Result<ResourceIds, Rejection> {
        self.propose_in(ScimToken::holder(TOKEN), 1, Write { changes })
    }

    fn provision_user(&mut self, number: u8) {
        let create = creation(number, data(number));
        self.provision(vec![create]).expect("a user");
    }

    fn set_active(&mut self, number: u8, is_active: bool) {
        let scope = Scope::Organization(organization(1));
        let record = self.get::<ScimUser>((scope, user(number)));
        let expected = record.map_or(0, |record| record.version);
        let data = UserData { is_active: Some(is_active), ..data(number) };
        let update = Change::UpdateUser { id: user(number), expected, data };
        self.provision(vec![update]).expect("a change");
    }

    fn membership(&self, number: u8) -> Option<Member> {
        self.get::<Member>((organization(1), user(number)))
    }

    fn save_group(&mut self, expected: Option<u32>, name: &str, added: &[u8], removed: &[u8]) {
        let data =
            GroupData { name: name.into(), attributes: "{}".into(), indexed: Default::default() };
        let added = added.iter().map(|one| GroupMember { user: user(*one), display: None });
        let removed = removed.iter().map(|one| user(*one)).collect();
        let id = group(1);
        let save = Change::SaveGroup { id, expected, data, added: added.collect(), removed };
        self.provision(vec![save]).expect("a group");
    }
}

#[test]
fn a_provisioned_user_has_an_account_and_a_membership() {
    let mut world = World::with_directory();
    world.provision_user(2);
    assert_eq!(world.user(2).profile.email, Some(email(2)));
    assert_eq!(world.membership(2).expect("a member").role, RoleId::System(SystemRole::Member));
    let again = creation(3, data(2));
    assert_eq!(world.provision(vec![again]), Err(Rejection::MemberAlreadyExists));
    world.register(4).expect("a user");
    let adopted = world.provision(vec![creation(5, data(4))]);
    assert_eq!(adopted, Ok(ResourceIds(vec![*user(4).as_bytes()])));
}

#[test]
fn a_suspended_user_has_no_session_and_can_be_reactivated() {
    let mut world = World::with_directory();
    world.register(2).expect("a user");
    let role = RoleId::System(SystemRole::Member);
    let add = AddMember { user: user(2), role, permissions: Permissions::default() };
    world.propose_in(Principal::Operator, 1, add).expect("a member");
    world.set_active(2, false);
    assert_eq!(world.user(2).status, Status::Suspended);
    assert_eq!(world.list::<Session>(user(2)).len(), 0);
    world.set_active(2, true);
    assert_eq!(world.user(2).status, Status::Active);
    assert!(!world.membership(2).expect("a member").is_suspended);
}

#[test]
fn a_deleted_user_has_no_account_and_leaves_no_record() {
    let mut world = World::with_directory();
    let before = world.count::<ScimUser>();
    world.provision_user(2);
    world.save_group(None, "Developers", &[2], &[]);
    world.set_active(2, false);
    world.provision(vec![Change::DeleteUser { id: user(2), expected: 2 }]).expect("a deletion");
    assert!(world.get::<User>(user(2)).is_none());
    assert_eq!(world.count::<ScimUser>(), before);
    let scope = Scope::Organization(organization(1));
    assert_eq!(world.list::<GroupMember>((scope, group(1))), []);
    assert!(!world.has_event("user.reactivated"));
    world.provision_user(2);
}

#[test]
fn a_change_of_an_older_version_is_rejected_with_all_others() {
    let mut world = World::with_directory();
    world.provision_user(2);
    let changes =
        vec![creation(3, data(3)), Change::UpdateUser { id: user(2), expected: 0, data: data(2) }];
    assert_eq!(world.provision(changes), Err(Rejection::Stale));
    assert!(world.get::<User>(user(3)).is_none());
}

#[test]
fn changes_of_users_and_groups_are_events() {
    let mut world = World::with_directory();
    world.provision_user(2);
    world.save_group(None, "Developers", &[2], &[]);
    world.save_group(Some(1), "Developers", &[], &[2]);
    world.provision(vec![Change::DeleteGroup { id: group(1), expected: 2 }]).expect("a deletion");
    let changed = UserData { attributes: "{\"title\":\"Dr\"}".into(), ..data(2) };
    for expected in [1, 2] {
        let data = changed.clone();
        let update = Change::UpdateUser { id: user(2), expected, data };
        world.provision(vec![update]).expect("a change");
    }
    let repeated = Change::UpdateUser { id: user(2), expected: 2, data: changed };
    world.provision(vec![repeated]).expect("no change, and the same version");
    let events = world.all_events();
    let last = &events[events.len() - 4..];
    let names: Vec<_> = last.iter().map(|event| &*event.name).collect();
    assert_eq!(names, ["group.created", "group.updated", "group.deleted", "user.updated"]);
    assert!(last.iter().all(|event| event.organization == Some(organization(1))));
}

#[test]
fn a_deleted_group_takes_its_role_from_all_members() {
    let mut world = World::with_directory();
    let members: Vec<u8> = (2..=250).collect();
    members.iter().for_each(|number| world.provision_user(*number));
    world.map(&[("IT", RoleId::System(SystemRole::Admin))]);
    world.save_group(None, "IT", &members, &[]);
    let admins = |world: &World| {
        let is_admin = |number: &u8| {
            world.membership(*number).expect("a member").role == RoleId::System(SystemRole::Admin)
        };
        (2..=250).filter(is_admin).count()
    };
    assert_eq!(admins(&world), 249);
    world.provision(vec![Change::DeleteGroup { id: group(1), expected: 1 }]).expect("a deletion");
    world.sweep();
    assert_eq!(admins(&world), 0);
    let scope = Scope::Organization(organization(1));
    assert_eq!(world.list::<GroupMember>((scope, group(1))), []);
}

#[test]
fn a_token_is_valid_until_it_is_replaced_or_revoked() {
    let mut world = World::with_directory();
    let next = SecretHash([201; 32]);
    let issue = IssueToken { token: next, grace_ms: HOUR.as_millis() as u64 };
    world
        .while_verified(acting(1), |world| world.propose_in(acting(1), 1, issue))
        .expect("a token");
    let works = |world: &mut World, token| {
        world.propose_in(ScimToken::holder(token), 1, Write { changes: Vec::new() }).is_ok()
    };
    assert!(works(&mut world, TOKEN) && works(&mut world, next));
    world.pass(HOUR);
    assert!(!works(&mut world, TOKEN) && works(&mut world, next));
    world.found(2);
    let other = world.propose_in(ScimToken::holder(next), 2, Write { changes: vec![] });
    assert_eq!(other, Err(Rejection::InvalidToken));
    world.propose_in(acting(1), 1, RevokeToken).expect("a revocation");
    assert!(!works(&mut world, next));
}

#[test]
fn without_the_feature_a_member_only_deactivates_and_a_token_continues() {
    let mut world = World::with_directory();
    world.default_self_service = Default::default();
    world.provision_user(2);
    let mut write = |change| world.propose_in(acting(1), 1, Write { changes: vec![change] });
    let rename = |is_active| Change::UpdateUser {
        id: user(2),
        expected: 1,
        data: UserData { profile: given_name(None), is_active, ..data(2) },
    };
    for change in [creation(3, data(3)), rename(None)] {
        assert!(matches!(write(change), Err(Rejection::FeatureNotEnabled(_))));
    }
    write(rename(Some(false))).expect("a deactivation");
    let User { status, profile, .. } = world.user(2);
    assert_eq!((status, profile.first_name), (Status::Suspended, Some("Ada".into())));
}
