//! Groups of the tenant.

use janua_base::pkce::Proof;
use janua_base::upstream_account::Account;
use janua_state::features::upstream::{CompleteProviderLogin, NextStep, RedeemCode};
use janua_state::frame::decision::Occasion;
use janua_state::frame::job::StoredJob;
use janua_state::identity::groups::{Counter, Group, MAX_GROUPS, Scope};
use janua_state::identity::linked_accounts::Identity;
use janua_state::testing::fixtures::accounts::{account_of_owner, provider_login, update_account};

use super::*;
use crate::scim::{AddGroupMember, DeleteGroup, RemoveGroupMember, SaveGroup};

fn new_group(number: u8) -> SaveGroup {
    let name = number.to_string();
    let indexed = IndexedValues(vec![(IndexedAttribute::GroupName, name.clone())]);
    let data = GroupData { name, attributes: "{}".into(), indexed };
    SaveGroup { id: group(number), expected: None, data, description: None, member_of: None }
}

fn by_scim(number: u8, added: Vec<GroupMember>) -> Write {
    let SaveGroup { id, data, .. } = new_group(number);
    Write {
        changes: vec![Change::SaveGroup { id, expected: None, data, added, removed: Vec::new() }],
    }
}

fn count(world: &World, counter: Counter) -> u32 {
    counter.read(&world.view()).expect("a number")
}

#[test]
fn a_new_member_with_too_many_groups_is_skipped_and_named_and_a_leaver_still_leaves() {
    let mut world = new_world();
    let server = Principal::Operator;
    let member = |number| GroupMember { user: user(number), display: None };
    for number in [ALICE, BOB, CAROL] {
        world.register(number).expect("a user");
    }
    world.must_all((0..200).map(|number| request(server, &by_scim(number, vec![member(ALICE)]))));
    world.must(request(server, &by_scim(200, vec![member(BOB)])));
    let update = |world: &mut World, added, removed| {
        let SaveGroup { id, data, .. } = new_group(200);
        let expected = world.get::<Group>((Scope::Tenant, id)).map(|group| group.version);
        let changes = vec![Change::SaveGroup { id, expected, data, added, removed }];
        world.must(request(server, &Write { changes }));
        let members = world.list::<GroupMember>((Scope::Tenant, id));
        let failures = world.view().extension_failures(world.now).expect("no fault");
        (Vec::from_iter(members.iter().map(|one| one.user)), failures)
    };

    let (members, failures) =
        update(&mut world, vec![member(ALICE), member(CAROL)], vec![user(BOB)]);
    assert_eq!(members, [user(CAROL)]);
    let expected = format!("{} was not added to the group 200", email(ALICE));
    assert!(matches!(&*failures, [one] if one.cause.starts_with(&expected)), "{failures:?}");

    world.must(request(server, &RemoveGroupMember { group: group(0), user: user(ALICE) }));
    let repeated = update(&mut world, vec![member(ALICE)], Vec::new());
    assert_eq!(repeated, (vec![user(ALICE), user(CAROL)], Vec::new()));
}

#[test]
fn the_limits_of_groups_hold_for_rest_and_scim() {
    let mut world = new_world();
    let server = Principal::Operator;
    world.register(1).expect("a user");
    let set = |number, is_member| {
        let group = group(number);
        let user = user(1);
        if is_member {
            request(server, &AddGroupMember { group, user })
        } else {
            request(server, &RemoveGroupMember { group, user })
        }
    };
    world.must_all((0..=200).map(|number| request(server, &new_group(number))));
    world.must_all((0..200).chain([0]).map(|number| set(number, true)));
    let with_member = by_scim(201, vec![GroupMember { user: user(1), display: None }]);
    assert_eq!(world.send(set(200, true)), Err(Rejection::TooManyGroups));
    world.must_all([set(0, false), set(0, false), request(server, &DeleteGroup { id: group(1) })]);
    assert_eq!(world.view().scim_groups_of(Scope::Tenant, user(1)).unwrap().count(), 198);
    assert!(world.view().can_join_group(Scope::Tenant, group(200), user(1)).unwrap());
    assert_eq!(count(&world, Counter::Groups), 200);
    assert_eq!(world.count_events("group.updated"), 201);

    world.change(|context| Ok(Counter::Groups.add(context, MAX_GROUPS.cast_signed() - 201)?));
    world.must(request(server, &with_member));
    for beyond in [request(server, &new_group(202)), request(server, &by_scim(202, Vec::new()))] {
        assert_eq!(world.send(beyond), Err(Rejection::TooManyGroups));
    }
}

#[test]
fn the_review_of_a_lost_group_takes_steps_and_ends() {
    let mut world = new_world();
    let server = Principal::Operator;
    world.must(request(server, &new_group(0)));
    world.must(request(server, &SaveGroup { member_of: Some(vec![group(0)]), ..new_group(1) }));
    for number in 1..=120 {
        world.register(number).expect("a user");
        world.must(request(server, &AddGroupMember { group: group(1), user: user(number) }));
    }
    assert!(world.view().is_in_group(user(120), &[group(0)]).unwrap());
    world.must(request(server, &DeleteGroup { id: group(0) }));
    assert!(!world.view().is_in_group(user(120), &[group(0)]).unwrap());
    assert_eq!(world.count::<StoredJob>(), 1);
    world.run_jobs();
    assert_eq!(world.count::<StoredJob>(), 0);
}

#[test]
fn a_login_at_a_provider_joins_and_leaves_a_mapped_group() {
    let mut world = new_world();
    world.must(request(Principal::Operator, &new_group(1)));
    world.store_group_mapping(&[("staff", group(1))]);
    for (session, claimed, members) in [(1, "staff", 1), (2, "other", 0)] {
        let mut login = provider_login(NextStep::LogIn(new_login(session, temporary(session))));
        login.account.groups = vec![claimed.into()];
        world.propose_as(Principal::Anonymous, login).expect("a login");
        assert_eq!(count(&world, Counter::MembersOf(group(1))), members);
    }
}

/// An account in the group `staff`, whose subject is the address of user 1.
fn staff(client: &str) -> Account {
    Account {
        subject: email(1),
        groups: vec!["staff".into()],
        client_id: Some(client.into()),
        ..account_of_owner()
    }
}

/// Begins a login, which may register the user with this number. Returns the command that finishes it.
fn begin_login(world: &mut World, number: u8, account: Account) -> RedeemCode {
    let code = temporary(number + 10);
    let next = NextStep::IssueCode { code, challenge: None, page_state: None };
    let login = CompleteProviderLogin { account, new_user: user(number), ..provider_login(next) };
    world.propose_as(Principal::Anonymous, login).expect("a code");
    RedeemCode { code, proof: Proof::None, new: new_login(number, temporary(number)) }
}

/// User 1 has group 1 from the provider.
fn with_mapped_member() -> World {
    let mut world = new_world();
    world.must(request(Principal::Operator, &new_group(1)));
    world.store_group_mapping(&[("staff", group(1))]);
    let finish = begin_login(&mut world, 1, staff("old"));
    world.propose_as(Principal::Anonymous, finish).expect("a session");
    world
}

#[test]
fn a_rename_that_ends_a_link_ends_its_groups() {
    let mut world = with_mapped_member();
    world.must(update_account(|update| update.email = Some(Some(email(2)))));
    assert_eq!(count(&world, Counter::MembersOf(group(1))), 0);
}

#[test]
fn a_link_passes_to_a_new_user_only_with_a_session() {
    let mut world = with_mapped_member();
    let holders = |world: &World| {
        [1, 2].map(|number| world.get::<Identity>((user(number), "acme")).is_some())
    };
    let other = Account { email: Some(email(2)), groups: Vec::new(), ..staff("new") };
    let finish = begin_login(&mut world, 2, other);
    assert_eq!((holders(&world), count(&world, Counter::MembersOf(group(1)))), ([true, false], 1));
    world.propose_as(Principal::Anonymous, finish).expect("a session");
    assert_eq!(holders(&world), [false, true]);
    assert_eq!(count(&world, Counter::MembersOf(group(1))), 0);
}

#[test]
fn a_pending_login_applies_no_deleted_mapping() {
    let mut world = with_mapped_member();
    let finish = begin_login(&mut world, 2, staff("old"));
    world.store_group_mapping(&[]);
    world.must(request(Principal::Operator, &RemoveGroupMember { group: group(1), user: user(1) }));
    world.propose_as(Principal::Anonymous, finish).expect("a session");
    assert_eq!(count(&world, Counter::MembersOf(group(1))), 0);
}

#[test]
fn the_hook_judges_the_groups_that_a_login_brings() {
    let mut world = with_mapped_member();
    world.must(request(Principal::Operator, &RemoveGroupMember { group: group(1), user: user(1) }));
    let finish = begin_login(&mut world, 2, staff("old"));
    world.decisions.embedded.push(Occasion::Login);
    let Err(Rejection::DecisionRequired(question)) = world.propose_as(Principal::Anonymous, finish)
    else {
        panic!("the hook is skipped");
    };
    assert_eq!(question.group_ids, [group(1).to_string()]);
    assert_eq!(count(&world, Counter::MembersOf(group(1))), 0);
}
