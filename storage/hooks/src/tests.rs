//! Hooks: the demand for decisions, their binding, and the migration of passwords.

use janua_state::features::accounts;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Rejection;
use janua_state::frame::decision::{Decider, Decision, Occasion};
use janua_state::identity::sessions::Session;
use janua_state::identity::users::{NewUser, User};
use janua_state::testing::{World, encrypted_secret, golden, new_user, replay, user};

use crate::{CAPABILITY, Delete, HookSettings, MigratePassword, Point, RotateSecret, Set};

const ALLOW: Decision = Decision::Allow { patch: None, allows_failure: false };

fn new_world() -> World {
    World::with_extension(&CAPABILITY, &[])
}

fn set(world: &mut World, point: Point) -> Decider {
    let url = "https://api.example.com/hook".into();
    let settings = HookSettings { url, timeout_ms: 2000, allows_failure: false, is_enabled: true };
    world
        .propose(Set {
            point,
            settings,
            secret: encrypted_secret(b"secret"),
            replaces_secret: false,
        })
        .expect("a hook")
        .decider()
}

/// Runs an action that must lack a decision, and adds the decision to later proposals.
fn decide<T>(
    world: &mut World,
    decision: Decision,
    action: fn(&mut World) -> Result<T, Rejection>,
) {
    let Err(Rejection::DecisionRequired(question)) = action(world) else { panic!("no question") };
    world.decisions.obtained.push((*question, decision));
}

#[test]
fn a_decision_is_bound_to_its_subject_and_to_the_revision_of_the_hook() {
    let mut world = new_world();
    let point = Point::Registration;
    set(&mut world, point);
    decide(&mut world, ALLOW, |world| world.register(1));
    decide(&mut world, Decision::Deny("No".into()), |world| world.register(2));
    assert_eq!(world.register(2).err(), Some(Rejection::DeniedByHook("No".into())));
    world.propose(RotateSecret { point, secret: encrypted_secret(b"new") }).expect("a hook");
    decide(&mut world, ALLOW, |world| world.register(1));
    world.propose(Delete { point }).expect("a deletion");
    set(&mut world, point);
    decide(&mut world, ALLOW, |world| world.register(1));
    world.decisions.embedded.push(Occasion::Registration);
    decide(&mut world, ALLOW, |world| world.register(1));
    assert_eq!(world.count::<User>(), 0);
    world.register(1).expect("an account");
    world.propose(accounts::Create::from(new_user(3))).expect("a server needs no decision");
}

#[test]
fn the_login_of_a_registration_follows_its_decision() {
    let large = Some(format!(r#"{{"a":"{}"}}"#, "x".repeat(16 << 10)));
    for (decision, users, sessions) in [
        (ALLOW, 1, 1),
        (Decision::Deny(String::new()), 1, 0),
        (Decision::Failure, 0, 0),
        (Decision::Allow { patch: large.clone(), allows_failure: false }, 0, 0),
        (Decision::Allow { patch: large, allows_failure: true }, 1, 1),
    ] {
        let mut world = new_world();
        set(&mut world, Point::Login);
        decide(&mut world, decision, |world| world.register(1));
        assert_eq!(world.register(1).is_ok(), sessions == 1);
        assert_eq!((world.count::<User>(), world.count::<Session>()), (users, sessions));
    }
}

#[test]
fn a_password_moves_once_and_only_by_the_current_hook() {
    let mut world = new_world();
    let former = set(&mut world, Point::Password);
    let decider = set(&mut world, Point::Password);
    let migrate = |decider, is_new| {
        let user = NewUser { password: Some("$argon2id$".into()), ..new_user(1) };
        MigratePassword { decider, user, is_new }
    };
    assert_eq!(world.propose(migrate(former, true)), Err(Rejection::HookFailed));
    assert_eq!(world.propose(migrate(decider, false)), Err(Rejection::PasswordAlreadyMigrated));
    assert_eq!(world.propose(migrate(decider, true)), Ok(1));
    assert_eq!(world.propose(migrate(decider, false)), Err(Rejection::PasswordAlreadyMigrated));
    world.propose(accounts::Delete { user: user(1) }).expect("a deletion");
    assert_eq!(world.propose(migrate(decider, true)), Err(Rejection::PasswordAlreadyMigrated));
    let marked = NewUser { password_migration: true, ..new_user(1) };
    world.propose(accounts::Create::from(marked)).expect("an account");
    world.propose(migrate(decider, false)).expect("a password");
    assert!(!world.user(1).password_migration);
}

#[test]
fn an_embedded_handler_restores_no_deleted_account() {
    let mut world = new_world();
    let migrate = |number| MigratePassword {
        decider: Decider::Embedded,
        user: new_user(number),
        is_new: true,
    };
    world.propose_as(Principal::Anonymous, migrate(1)).expect("an account");
    assert!(!world.user(1).may_belong_to_stranger(), "no rename or undo link may delete it");
    assert!(!world.user(1).has_effective_groups());
    let owner = NewUser { email_verified: true, ..new_user(2) };
    world.propose(accounts::Create::from(owner)).expect("an account");
    world.propose(accounts::Delete { user: user(2) }).expect("a deletion");
    assert_eq!(world.propose(migrate(2)), Err(Rejection::PasswordAlreadyMigrated));
}

#[test]
fn everything_that_was_ever_written_is_read_and_written_alike() {
    new_world();
    golden::check(golden::formats([&CAPABILITY]));
}

#[test]
fn the_recorded_log_replays_to_its_digests() {
    new_world();
    replay::check();
}
