//! Requests of servers with an API key, while the key is valid and has the permission.

use super::key_management::{create, encode, revoke, rotate, update};
use super::*;
use crate::features::accounts::{Action, Delete, Import, ImportedUser, Manage};
use crate::frame::authorization::Authorization;
use crate::frame::permission::{Permission, Permissions};
use crate::identity::api_keys::ApiKey;
use crate::testing::fixtures::key_management::key;

fn permissions(names: &[&str]) -> Permissions {
    names.iter().map(|name| name.parse::<Permission>().expect("a permission")).collect()
}

/// A key that expires after an hour.
fn key_with(names: &[&str]) -> ApiKey {
    ApiKey { scopes: permissions(names), ..key(1, Some(START.after(HOUR))) }
}

fn import(number: u8) -> EncodedCommand {
    encode(&Import::of_users([ImportedUser::with_email(user(number), email(number))]))
}

fn allow(names: &[&str]) -> EncodedCommand {
    update(1, |update| update.scopes = Some(permissions(names)))
}

impl World {
    /// A request that requires a permission.
    fn require(
        &mut self,
        secret: u8,
        permission: &str,
        command: EncodedCommand,
    ) -> Result<(), Rejection> {
        let secret = token(secret);
        let principal = Principal::ApiKey { key: key(1, None).id, secret };
        let permission = Some(permission.parse().expect("a permission"));
        let authorization =
            Authorization { principal, cookie: None, permission, organization: None };
        self.outcome_of(TENANT, authorization, command).result.map(drop)
    }
}

#[test]
fn a_request_is_accepted_while_its_key_is_valid_and_has_the_permission() {
    let mut world = World::with_keys([key_with(&["users:write"])]);
    assert_eq!(world.require(1, "users:write", import(1)), Ok(()));
    assert_eq!(world.by_operator(allow(&["users:write", "users:read"])), Ok(()));
    assert_eq!(world.require(1, "users:write", import(2)), Ok(()));
    // A replaced secret remains valid for a while.
    assert_eq!(world.by_operator(rotate(1, 2, Duration::from_secs(60))), Ok(()));
    for (secret, number) in [(1, 3), (2, 4)] {
        assert_eq!(world.require(secret, "users:write", import(number)), Ok(()));
    }
    // A key can revoke itself.
    assert_eq!(world.by_secret(2, revoke(1)), Ok(()));
}

#[test]
fn no_request_of_an_invalid_key_changes_anything() {
    type End = fn(&mut World);
    let minute = Duration::from_secs(60);
    let ends: [(&str, End); 4] = [
        ("revoked", |world| assert_eq!(world.by_operator(revoke(1)), Ok(()))),
        ("expired", |world| world.pass(HOUR)),
        ("replaced, a while ago", |world| {
            let minute = Duration::from_secs(60);
            assert_eq!(world.by_operator(rotate(1, 2, minute)), Ok(()));
            world.pass(minute);
        }),
        ("replaced twice", |world| {
            let minute = Duration::from_secs(60);
            assert_eq!(world.by_operator(rotate(1, 2, minute)), Ok(()));
            assert_eq!(world.by_operator(rotate(1, 3, minute)), Ok(()));
        }),
    ];
    for (how, end) in ends {
        let mut world = World::with_keys([key_with(&["*"])]);
        world.register(1).expect("a session");
        end(&mut world);
        let before = world.events();
        for command in [
            create(key(5, None)),
            rotate(1, 4, minute),
            import(2),
            encode(&Manage { user: user(1), action: Action::Suspend }),
            encode(&Delete { user: user(1) }),
        ] {
            let outcome = world.require(1, "users:write", command);
            assert_eq!(outcome, Err(Rejection::InvalidToken), "{how}");
        }
        assert_eq!(world.events(), before, "{how}");
    }
}

#[test]
fn a_key_that_has_lost_a_permission_is_rejected() {
    let mut world = World::with_keys([key_with(&["*"])]);
    assert_eq!(world.by_operator(allow(&["users:read"])), Ok(()));
    let refused = Err(Rejection::InsufficientPermissions);
    assert_eq!(world.require(1, "users:write", import(1)), refused);
    assert_eq!(world.view().user_by_email(&email(1)).expect("no fault"), None);
}

#[test]
fn a_key_narrows_and_revokes_any_key_and_gains_no_scope() {
    let mut world = World::with_keys([key_with(&["api_keys:write", "users:read"])]);
    assert_eq!(world.by_operator(create(key(2, None))), Ok(()));
    let refused = Err(Rejection::MissingPermission(Permission::ALL));
    for change in [allow(&["*"]), create(key(3, None)), rotate(2, 4, HOUR)] {
        assert_eq!(world.by_secret(1, change), refused);
    }
    let narrow = update(2, |update| update.scopes = Some(permissions(&["users:write"])));
    for change in [narrow, revoke(2), allow(&["users:read"])] {
        assert_eq!(world.by_secret(1, change), Ok(()));
    }
}
