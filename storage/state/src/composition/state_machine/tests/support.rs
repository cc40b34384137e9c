//! Support for users: their search, and the removal of their credentials.

use super::fixtures::passkey;
use super::*;
use crate::features::accounts::{Credential, Delete, RemoveCredential, Update};
use crate::identity::users::Changes;
use crate::identity::users::lists::ListEntry;
use crate::identity::users::search::NameHolder;
use crate::testing::fixtures::accounts::account;

#[test]
fn the_index_of_names_follows_the_profile_and_ends_with_it() {
    let mut world = World::new();
    world.register(1).expect("a session");
    world.register(2).expect("a session");
    let found = |world: &World, prefix| world.view().users_with_prefix(prefix, 2).expect("a read");
    for last_name in ["Smith", "\u{d6}berg"] {
        let first_name = Some(Some("Ann".into()));
        let last_name = Some(Some(last_name.into()));
        let changes = Changes { first_name, last_name, ..Changes::default() };
        world.must(request(acting(1), &Update { changes }));
    }
    for prefix in ["AN", "ann \u{f6}", "\u{f6}b", "User1@"] {
        assert_eq!(found(&world, prefix), Some(vec![user(1)]), "{prefix}");
    }
    assert_eq!(found(&world, "smith"), Some(vec![]));
    assert_eq!(found(&world, "user"), Some(vec![user(1), user(2)]));
    assert_eq!(world.view().users_with_prefix("user", 1).expect("a read"), None);
    world.propose(Delete { user: user(1) }).expect("a deletion");
    assert_eq!((world.count::<NameHolder>(), world.count::<ListEntry>()), (0, 3));
}

#[test]
fn a_server_removes_credentials_and_even_the_last_login_method() {
    let mut world = World::with_stranger();
    world.register(2).expect("a session");
    world.change(|context| {
        let user = context.get::<User>(user(1))?.expect("a user");
        Ok(User { password: None, ..user }.save(context)?)
    });
    let mut remove = |number, credential| {
        world.propose_as(Principal::Operator, RemoveCredential { user: user(number), credential })
    };
    assert_eq!(remove(2, Credential::Passkey(passkey().id)), Err(Rejection::NotFound));
    assert_eq!(remove(2, Credential::Session(session(1))), Err(Rejection::NotFound));
    assert_eq!(remove(1, Credential::Identity(account().provider)), Ok(()));
    assert_eq!(remove(1, Credential::Passkey(passkey().id)), Ok(()));
    assert_eq!(remove(1, Credential::Session(session(1))), Ok(()));
    assert_eq!((world.user(1).sessions, world.user(2).sessions), (0, 1));
}
