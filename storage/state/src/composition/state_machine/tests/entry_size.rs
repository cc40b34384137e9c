//! One entry has a limited size. Work that must succeed continues in steps. [`catalogue`] checks the size of every entry.

use std::ops::Range;

use janua_base::ids::{MagicLinkId, OrganizationId};
use janua_provisioning_state::scim::{Change, ContinueGroup, GroupData, Write, is_group_changing};

use super::*;
use crate::features::accounts::Delete;
use crate::features::magic_links::MagicLink;
use crate::frame::event::Detail;
use crate::identity::groups::{GroupId, GroupMember, Scope, UserGroup};
use crate::identity::organizations::{self, Member, Organization};
use crate::identity::roles::{CustomRoleId, RoleId, SystemRole};

const ADMIN: RoleId = RoleId::System(SystemRole::Admin);
const MEMBER: RoleId = RoleId::System(SystemRole::Member);

fn organization(number: u128) -> OrganizationId {
    OrganizationId::new(1, number)
}

fn scope() -> Scope {
    Scope::Organization(organization(1))
}

fn employee(number: u128) -> UserId {
    UserId::new(2, number)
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

impl World {
    fn with_employees(count: u128) -> Self {
        let mut world = Self::new();
        world.register(1).expect("a user");
        world.add_organization(1);
        for number in 0..count {
            world.change(|context| {
                let new = NewUser::with_email(employee(number), format!("{number}@example.com"));
                let user = new.create(context, "import")?;
                user.save(context)?;
                Member::new(organization(1), employee(number), MEMBER, START)
                    .add(context, &user.profile)
            });
        }
        world
    }

    fn add_organization(&mut self, number: u128) {
        let organization = new_organization(organization(number), number);
        let create =
            organizations::Create { organization, has_derived_slug: false, owner: Some(user(1)) };
        self.propose(create).expect("an organization");
    }

    /// Proposes a command of the operator in the first organization.
    fn operate<C: Command>(&mut self, command: C) -> Result<C::Reply, Rejection> {
        let organization = Some(organization(1));
        let authorization = Authorization { organization, ..Principal::Operator.into() };
        let command = EncodedCommand::new(&command).expect("a command");
        decode_reply(self.outcome_of(TENANT, authorization, command))
    }

    fn save(&mut self, change: Change) {
        self.operate(Write { changes: vec![change] }).expect("a change");
    }

    /// Runs the steps of the background job.
    fn complete_steps(&mut self) {
        while expiry::earliest(&self.records).expect("no fault").is_some_and(|at| at <= self.now) {
            self.remove_expired();
        }
    }

    /// The number of ids that all events list under a name.
    fn listed(&self, name: &str) -> usize {
        let details = self.all_events().into_iter().flat_map(|event| event.details);
        let lengths = details.map(|(other, detail)| match detail {
            Detail::List(ids) if other == name => ids.len(),
            _ => 0,
        });
        lengths.sum()
    }

    fn holders(&self, role: RoleId) -> u32 {
        self.view().member_counts(organization(1)).expect("no fault").with_role(role)
    }

    /// Gives a member 100 further roles, as groups can.
    fn add_many_roles(&mut self, organization: OrganizationId, user: UserId) {
        let before = self.get::<Member>((organization, user)).expect("a member");
        let roles = (0..100).map(|number| RoleId::Custom(CustomRoleId::new(1, number)));
        let member = Member { further_roles: roles.collect(), ..before.clone() };
        self.change(|context| Ok(member.save(context, Some(&before))?));
    }
}

#[test]
fn an_atomic_command_beyond_the_limit_is_rejected_and_changes_nothing() {
    let mut world = World::with_employees(200);
    let changes = (0..20).map(|number| save_group(number, None, "All", 0..200, 0..0)).collect();
    assert_eq!(world.operate(Write { changes }), Err(Rejection::TooManyChanges));
    assert_eq!(world.count::<GroupMember>(), 0);
}

#[test]
fn an_import_stops_when_its_entry_is_full() {
    use crate::features::accounts::{Import, ImportedUser};

    let mut world = World::new();
    let user = |number| ImportedUser::with_email(employee(number), format!("{number}@example.com"));
    let import = Import { users: (0..2000).map(user).collect() };
    let outcomes = world.propose_as(Principal::Operator, import).expect("the first users");
    assert!((100..2000).contains(&outcomes.len()), "{}", outcomes.len());
    assert_eq!(world.count::<User>(), outcomes.len());
}

#[test]
fn any_command_beyond_the_limit_is_rejected() {
    use crate::features::accounts::{Import, ImportedUser};
    use crate::identity::users::{Activity, RecordActivity};

    let mut world = World::new();
    let user = |number| ImportedUser::with_email(employee(number), format!("{number}@example.com"));
    for first in (0..5100).step_by(100) {
        let import = Import { users: (first..first + 100).map(user).collect() };
        world.propose_as(Principal::Operator, import).expect("users");
    }
    world.now = world.now.after(HOUR);
    let (session, seen) = (session(1), world.now);
    let activity = (0..5100).map(|number| Activity { user: employee(number), session, seen });
    let command = RecordActivity { activity: activity.collect() };
    assert_eq!(world.propose_as(Principal::Operator, command), Err(Rejection::TooManyChanges));
}

#[test]
fn the_members_of_a_large_group_change_in_steps() {
    let mut world = World::with_employees(1500);
    world.save(save_group(1, None, "admin", 0..1500, 0..0));
    let rename = save_group(1, Some(1), "Other", 0..0, 0..0);
    assert_eq!(world.operate(Write { changes: vec![rename] }), Err(Rejection::Stale));
    while is_group_changing(&world.view(), scope(), group(1)).expect("no fault") {
        world.operate(ContinueGroup { id: group(1) }).expect("a step");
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
    use crate::identity::groups::{ContinueRemapping, Remapping};
    use crate::identity::single_sign_on::{Connection, CreateConnection, DeleteConnection};

    let mut world = World::with_employees(1500);
    world.save(save_group(1, None, "IT", 0..1500, 0..0));
    world.complete_steps();
    let id = janua_base::ids::ConnectionId::new(1, 1);
    let connection = Connection {
        protocol: oidc("https://login.example"),
        role_mapping: vec![("IT".into(), ADMIN)],
        is_enabled: true,
        ..Connection::new(id, organization(1), START)
    };
    world.operate(CreateConnection { connection }).expect("a connection");
    world.operate(ContinueRemapping).expect("a step");
    assert!((1..1500).contains(&world.holders(ADMIN)));
    world.complete_steps();
    assert_eq!(world.holders(ADMIN), 1500);
    world.operate(DeleteConnection { id }).expect("a deletion");
    world.complete_steps();
    assert_eq!((world.holders(ADMIN), world.count::<Remapping>()), (0, 0));
}

#[test]
fn many_renamings_of_a_group_cause_few_events_in_one_entry() {
    let mut world = World::with_employees(200);
    world.save(save_group(1, None, "Other", 0..200, 0..0));
    let name = |version: u32| if version.is_multiple_of(2) { "admin" } else { "viewer" };
    let changes = (1..=1000).map(|version| save_group(1, Some(version), name(version), 0..0, 0..0));
    world.operate(Write { changes: changes.collect() }).expect("the changes");
    world.complete_steps();
    assert_eq!(world.holders(ADMIN), 200);
}

#[test]
fn a_member_of_very_many_groups_can_be_deleted() {
    let mut world = World::with_employees(1);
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

#[test]
fn an_organization_whose_members_have_many_roles_is_removed_in_steps() {
    let mut world = World::with_employees(100);
    (0..100).for_each(|number| world.add_many_roles(organization(1), employee(number)));
    world.operate(organizations::Delete).expect("a deletion");
    world.complete_steps();
    assert_eq!(world.count::<Member>(), 0);
}

#[test]
fn the_deletion_of_a_large_organization_reports_every_member() {
    let mut world = World::with_employees(1100);
    world.operate(organizations::Delete).expect("a deletion");
    world.complete_steps();
    assert_eq!(world.listed("memberIds"), 1000);
    assert_eq!(world.count_events("organization.member_removed"), 1101);
}

#[test]
fn one_event_reaches_all_organizations_of_a_user() {
    use crate::features::accounts::{Action, Manage};

    let mut world = World::with_employees(0);
    (2..=100).for_each(|number| world.add_organization(number));
    let suspend = Manage { user: user(1), action: Action::Suspend };
    world.propose_as(Principal::Operator, suspend).expect("a user");
    let events = world.all_events().into_iter().filter(|event| event.name == "user.suspended");
    assert_eq!(events.map(|event| event.readers().count()).collect::<Vec<_>>(), [100]);
}

#[test]
fn an_account_with_many_organizations_and_roles_can_be_deleted() {
    let mut world = World::with_employees(0);
    (2..=100).for_each(|number| world.add_organization(number));
    (1..=100).for_each(|number| world.add_many_roles(organization(number), user(1)));
    world.propose_as(Principal::Operator, Delete { user: user(1) }).expect("a deletion");
    world.complete_steps();
    assert_eq!((world.count::<Member>(), world.count::<Organization>()), (0, 0));
    assert_eq!(world.count_events("organization.member_removed"), 100);
}

#[test]
fn very_many_tokens_are_revoked_at_once_and_removed_in_steps() {
    let mut world = World::new();
    world.register(1).expect("a user");
    let hash = |number: u32| SecretHash::of(&number.to_string());
    let link = MagicLink {
        id: MagicLinkId::new(1, 1),
        email: email(1),
        generation: 1,
        redirect_url: None,
        may_sign_up: false,
    };
    (0..3000).for_each(|number| world.issue(hash(number), &link));
    world.propose_as(acting(1), revoke_others()).expect("a revocation");
    let remaining = (0..3000).map(hash).find(|hash| world.get::<OneTimeToken>(*hash).is_some());
    let remaining = remaining.expect("a token that a later step removes");
    world.change(|context| {
        let (token, _) = OneTimeToken::find::<MagicLink>(context, remaining)?;
        let used = token.consume(context, remaining);
        assert!(matches!(used, Err(ApplyError::Rejected(Rejection::InvalidToken))));
        Ok(())
    });
    world.complete_steps();
    assert_eq!(world.count::<OneTimeToken>(), 0);
}
