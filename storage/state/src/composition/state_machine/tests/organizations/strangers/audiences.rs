//! The events that an organization reads about managed members and about guests.

use super::*;
use crate::features::accounts;
use crate::features::accounts::Reactivate;

/// Organization 1 with member 2, who also owns organization 2.
fn with_member() -> World {
    let mut world = World::with_organization(&[MEMBER]);
    world.propose_as(acting(2), create(2)).expect("an organization");
    world.move_to("192.0.2.7");
    world
}

fn use_account(world: &mut World, session: u8) {
    started(world.log_in(2, session, 100));
    let changes =
        ProfileChanges { metadata: Some(format!("{{\"n\":{session}}}")), ..Default::default() };
    world.propose_as(acting(2), UpdateProfile { changes }).expect("a profile");
}

#[test]
fn an_organization_reads_no_logins_of_a_guest() {
    let mut world = World::with_organization(&[MEMBER]);
    let seen = world.seen_by(1, |world| use_account(world, 20));
    assert_eq!(names(&seen), ["user.updated"]);
    assert_eq!(seen[0].details, [], "the list of members has no metadata");
}

#[test]
fn an_organization_reads_changes_of_a_guest_only_as_its_list_of_members_shows_them() {
    let mut world = with_member();
    let seen = world.seen_by(1, |world| {
        world.set_name(acting(2), "Ann");
        world.propose_as(acting(2), Leave { organization: org(9) }).expect_err("no member");
        let suspend =
            request(Principal::Operator, &Manage { user: user(2), action: Action::Suspend });
        let reactivate = || request(Principal::Operator, &Reactivate { user: user(2) });
        world.must_all([suspend, reactivate()]);
        world
            .propose_as(Principal::Operator, accounts::Delete { user: user(2) })
            .expect("a deletion");
    });
    let of_account: Vec<_> = seen.into_iter().filter(|one| one.name.starts_with("user.")).collect();
    let expected = ["user.updated", "user.suspended", "user.reactivated", "user.deleted"];
    assert_eq!(names(&of_account), expected);
    assert!(of_account.iter().all(|one| !has_origin(one) && one.organization == Some(org(1))));
    let details: Vec<_> = of_account.into_iter().flat_map(|event| event.details).collect();
    assert_eq!(details, [("fields".into(), "firstName".into())]);
    assert!(world.all_events().last().is_some_and(has_origin), "the tenant reads everything");
}

#[test]
fn an_organization_reads_the_logins_of_a_managed_member_but_no_action_elsewhere() {
    let mut world = with_member();
    world.set_domain(true);
    let seen = world.seen_by(1, |world| {
        use_account(world, 20);
        world.propose_as(acting(2), create(3)).expect("an organization");
    });
    assert_eq!(names(&seen), ["user.login", "session.created", "user.updated"]);
    assert!(seen.iter().all(has_origin));
    assert_eq!(names(&world.seen_by(2, |world| use_account(world, 21))), ["user.updated"]);
    let seen = world.seen_by(1, |world| {
        world
            .propose_as(Principal::Operator, accounts::Delete { user: user(2) })
            .expect("a deletion");
    });
    assert!(names(&seen).contains(&"session.revoked") && names(&seen).contains(&"user.deleted"));
}

#[test]
fn a_removed_domain_and_an_ended_membership_stop_later_events() {
    let mut world = with_member();
    world.set_domain(true);
    world.set_domain(false);
    assert_eq!(names(&world.seen_by(1, |world| use_account(world, 20))), ["user.updated"]);
    world.set_domain(true);
    world.act(Principal::Operator, RemoveMember { user: user(2) }).expect("a removal");
    let seen = world.seen_by(1, |world| {
        use_account(world, 21);
        world.set_name(acting(2), "Ann");
    });
    assert_eq!(seen, []);
}

#[test]
fn an_organization_reads_no_origin_of_the_backend_or_the_operator() {
    let mut world = with_member();
    world.set_domain(true);
    let key = world.secret_key(&["*"]);
    let seen = world.seen_by(ACME, |world| {
        world.must(request(key, &Manage { user: user(BOB), action: Action::Suspend }));
        world.act(Principal::Operator, RemoveMember { user: user(BOB) }).expect("a removal");
    });
    for name in ["user.suspended", "organization.member_removed"] {
        let is_named = |event: &&Event| event.name == name;
        assert_eq!(seen.iter().find(is_named).map(has_origin), Some(false), "{name}");
        assert_eq!(world.all_events().iter().find(is_named).map(has_origin), Some(true), "{name}");
    }
}
