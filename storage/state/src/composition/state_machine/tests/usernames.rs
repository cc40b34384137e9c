//! Usernames, and accounts without an email address.

use super::*;
use crate::features::accounts::{Create, Delete};
use crate::features::password_reset::{Complete, CreateLink};
use crate::identity::login_policy::{AssignedBy, LoginPolicy, Usernames};
use crate::testing::fixtures::accounts::update_account;

fn with_usernames() -> World {
    let mut world = World::new();
    let usernames = Usernames { assigned_by: AssignedBy::Users, email_optional: true };
    world.change(|context| {
        Ok(context.put((), &LoginPolicy { usernames, ..LoginPolicy::default() })?)
    });
    world
}

fn create(world: &mut World, number: u8, name: &str) -> Result<(), Rejection> {
    let user = NewUser { username: Some(name.into()), ..NewUser::new(user(number)) };
    world.propose_as(Principal::Operator, Create::from(user)).map(drop)
}

/// Registers in a tenant that hides its accounts.
fn choose(world: &mut World, number: u8, address: u8, name: &str) -> Result<(), Rejection> {
    let mut new = registration(number, None);
    (new.user.email, new.user.username) = (Some(email(address)), Some(name.into()));
    world.propose(Register(new)).map(drop)
}

#[test]
fn only_a_server_assigns_a_former_username() {
    assert_eq!(create(&mut World::new(), 1, "ada"), Err(Rejection::EmailRequired));
    assert_eq!(choose(&mut World::new(), 1, 1, "ada"), Err(Rejection::InvalidInput));
    let mut world = with_usernames();
    assert_eq!(create(&mut world, 1, "ada"), Ok(()));
    assert_eq!(create(&mut world, 2, "ada"), Err(Rejection::UsernameTaken));
    world.must(update_account(|update| update.username = Some(Some("lovelace".into()))));
    world.propose(Delete { user: user(1) }).expect("a deletion");
    for (number, name) in [(2, "ada"), (3, "lovelace")] {
        assert_eq!(choose(&mut world, 9, 9, name), Err(Rejection::UsernameTaken));
        assert_eq!(create(&mut world, number, name), Ok(()));
    }
}

#[test]
fn the_username_of_a_hidden_registration_reveals_no_account() {
    let mut world = with_usernames();
    world.register(1).expect("a session");
    for (address, name) in [(1, "known"), (2, "unknown")] {
        assert_eq!(choose(&mut world, address + 4, address, name), Ok(()));
        assert_eq!(choose(&mut world, 9, 9, name), Err(Rejection::UsernameTaken));
        assert_eq!(world.view().user_by_login_name(name).expect("a read"), None);
    }
}

#[test]
fn a_password_link_replaces_the_earlier_one_and_proves_no_address() {
    let mut world = World::new();
    world.must(request(Principal::Operator, &Create::from(new_user(1))));
    let link = |number| {
        request(
            Principal::Operator,
            &CreateLink { user: user(1), token: secret(1, number), ttl_ms: 60_000 },
        )
    };
    let reset = |number| Complete {
        token: secret(1, number),
        password: "new".into(),
        proof: Default::default(),
        notice: None,
    };
    world.must_all([link(1), update_account(|update| update.email = Some(Some(email(2))))]);
    assert_eq!(world.propose(reset(1)), Err(Rejection::InvalidToken));
    world.must_all([link(2), link(3)]);
    assert_eq!(world.propose(reset(2)), Err(Rejection::InvalidToken));
    assert_eq!(world.propose(reset(3)), Ok(0));
    assert!(!world.user(1).profile.email_verified);
}
