//! One entry has a limited size. Work that must succeed continues in steps. [`catalogue`] checks the size of every entry.

use janua_base::ids::{MagicLinkId, OrganizationId};

use super::*;
use crate::features::accounts::Delete;
use crate::features::magic_links::MagicLink;
use crate::identity::organizations;
use crate::identity::organizations::{Member, Organization};
use crate::identity::roles::{CustomRoleId, RoleId};
use crate::testing::fixtures::large_organizations::{employee, organization};

impl World {
    /// Gives a member 100 further roles, as groups can.
    fn add_many_roles(&mut self, organization: OrganizationId, user: UserId) {
        let before = self.get::<Member>((organization, user)).expect("a member");
        let roles = (0..100).map(|number| RoleId::Custom(CustomRoleId::new(1, number)));
        let member = Member { further_roles: roles.collect(), ..before.clone() };
        self.change(|context| Ok(member.save(context, Some(&before))?));
    }
}

#[test]
fn an_import_stops_when_its_entry_is_full() {
    use crate::features::accounts::{Import, ImportedUser};

    let mut world = World::new();
    let user = |number| ImportedUser::with_email(employee(number), format!("{number}@example.com"));
    let import = Import::of_users((0..2000).map(user));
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
        let import = Import::of_users((first..first + 100).map(user));
        world.propose_as(Principal::Operator, import).expect("users");
    }
    world.now = world.now.after(HOUR);
    let session = session(1);
    let seen = world.now;
    let activity = (0..5100).map(|number| Activity { user: employee(number), session, seen });
    let command = RecordActivity { activity: activity.collect() };
    assert_eq!(world.propose_as(Principal::Operator, command), Err(Rejection::TooManyChanges));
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
