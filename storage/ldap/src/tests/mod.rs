//! Connections, the accounts of entries, and the count of binds.

mod runs;

use janua_state::features::{accounts, password_login};
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Rejection;
use janua_state::identity::sessions::Session;
use janua_state::identity::users::{Status, User};
use janua_state::testing::{HOUR, World, email, encrypted, golden, new_session, replay, user};

use crate::{
    AcceptEntry, CAPABILITY, Create, Delete, Entry, LdapConnection, LdapConnectionId, Preset,
    Search, Settings, Update, time_digits,
};

fn new_world() -> World {
    World::with_extension(&CAPABILITY, &[401, 402, 420, 421, 422])
}

fn connect(world: &mut World, number: u64, trust_email: bool) -> LdapConnection {
    let groups = Some(Search { base_dn: "ou=groups".into(), filter: "(cn=*)".into() });
    let settings = Settings { trust_email, groups, ..Settings::of(Preset::OpenLdap) };
    let id = LdapConnectionId::new(number, 1);
    world
        .propose(Create { id, settings, bind_password: encrypted(b"secret") })
        .expect("a connection")
}

fn entry(id: u8, name: &str, address: u8) -> Entry {
    Entry {
        id: vec![id],
        username: Some(name.into()),
        email: Some(email(address)),
        ..Entry::default()
    }
}

/// Applies an entry. A new account has the number of the entry.
fn accept(world: &mut World, to: &LdapConnection, entry: Entry) -> Result<User, Rejection> {
    let connection = to.id;
    let revision = to.revision;
    let new_user = user(entry.id[0]);
    let accept =
        AcceptEntry { connection, revision, read: world.now, entry, groups: Vec::new(), new_user };
    let accepted = world.propose_as(Principal::System, accept)?;
    Ok(world.get::<User>(accepted.user).expect("an account"))
}

fn log_in(world: &mut World, user: &User, session: u8) -> Result<(), Rejection> {
    let verified = user.generation();
    let user = user.profile.id;
    let new = new_session(session);
    world.propose(password_login::LogIn { user, verified, rehashed: None, new }).map(drop)
}

#[test]
fn an_entry_takes_only_a_local_account_by_a_trusted_email_address() {
    let world = &mut new_world();
    let plain = connect(world, 1, false);
    let trusted = connect(world, 2, true);
    world.register(1).expect("a stranger");
    world.register(2).expect("a local account");
    let refused = Err(Rejection::InvalidCredentials);
    assert_eq!(accept(world, &plain, entry(11, "ada", 1)), refused);
    let ada = accept(world, &trusted, entry(11, "ada", 1)).expect("the account");
    assert_eq!((ada.profile.id, ada.profile.email_verified, ada.sessions), (user(1), true, 0));
    assert_eq!(ada.password.expect("a generation").phc, "");
    assert_eq!(accept(world, &trusted, entry(12, "eve", 1)), refused);
    let renamed =
        accept(world, &trusted, entry(11, "lovelace", 2)).expect("the same account").profile;
    assert_eq!((renamed.username.as_deref(), renamed.email), (Some("lovelace"), Some(email(1))));
    let heir = accept(world, &plain, entry(13, "ada", 3)).expect("another account");
    assert_eq!((heir.profile.username, heir.profile.email_verified), (None, false));

    assert_eq!(accept(world, &trusted, entry(13, "ada", 3)), refused);
    world.propose(Delete { id: plain.id }).expect("a deletion");
    assert_eq!(accept(world, &trusted, entry(14, "eve", 3)), refused);
    assert!(
        accept(world, &trusted, entry(13, "ada", 3)).expect("its account").profile.email_verified
    );
    world.propose(accounts::Delete { user: user(13) }).expect("a deletion");
    assert_eq!(world.count::<crate::EntryAccount>(), 1);
}

#[test]
fn a_change_in_the_directory_or_of_the_connection_ends_earlier_proofs() {
    let world = &mut new_world();
    let connection = connect(world, 1, false);
    let before = accept(world, &connection, entry(1, "ada", 1)).expect("an account");
    log_in(world, &before, 1).expect("a session");
    let password_changed = time_digits(&world.now.to_string());
    let ada = accept(world, &connection, Entry { password_changed, ..entry(1, "ada", 1) }).unwrap();
    assert_eq!((ada.sessions, log_in(world, &before, 2)), (0, Err(Rejection::InvalidCredentials)));
    for (is_disabled, status) in [(true, Status::Suspended), (false, Status::Active)] {
        let account = accept(
            world,
            &connection,
            Entry { is_disabled, password_changed, ..entry(1, "ada", 1) },
        );
        assert_eq!(account.unwrap().status, status);
    }
    log_in(world, &ada, 2).expect("a session");

    let update = |revision, enabled, bind_dn: &str| {
        let settings = Settings { enabled, bind_dn: bind_dn.into(), ..connection.settings.clone() };
        Update { id: connection.id, revision, settings, bind_password: None }
    };
    assert_eq!(world.propose(update(0, true, "cn=other")), Err(Rejection::InvalidInput));
    world.propose(update(0, false, "")).expect("a change");
    assert_eq!(world.count::<Session>(), 0);
    world.pass(HOUR);
    world.sweep();
    assert_eq!(log_in(world, &ada, 3), Err(Rejection::AccountSuspended));
    world.propose(update(1, true, "")).expect("a change");
    assert_eq!(accept(world, &connection, entry(1, "ada", 1)), Err(Rejection::Stale));
}

#[test]
fn the_first_time_of_a_password_change_ends_no_session_if_it_precedes_the_last_login() {
    let world = &mut new_world();
    let connection = connect(world, 1, false);
    let first = time_digits(&world.now.to_string());
    world.pass(2 * HOUR);
    let ada = accept(world, &connection, entry(1, "ada", 1)).expect("an account");
    log_in(world, &ada, 1).expect("a session");
    for (password_changed, sessions) in [(first, 1), (first, 1), (first + 1, 0)] {
        let ada = accept(world, &connection, Entry { password_changed, ..entry(1, "ada", 1) });
        assert_eq!(ada.expect("the account").sessions, sessions);
    }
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
