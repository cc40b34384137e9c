//! Limits of what an API key can do to API keys, itself included.

use janua_base::ids::ApiKeyId;

use super::*;
use crate::frame::event::{ACTOR, Detail};
use crate::identity::api_keys::{
    ApiKey, Create, CurrentSecret, MAX_KEYS, RecordUse, Revoke, Rotate, Update, Usage,
};
use crate::identity::tenants::Tenant;
use crate::testing::fixtures::key_management::{id, key};

pub(super) fn create(key: ApiKey) -> EncodedCommand {
    encode(&Create { key, prefix: "jsk_1".into() })
}

pub(super) fn encode<C: Command>(command: &C) -> EncodedCommand {
    EncodedCommand::new(command).expect("a command")
}

pub(super) fn update(number: u8, change: impl FnOnce(&mut Update)) -> EncodedCommand {
    let mut update =
        Update { id: id(number), name: None, scopes: None, expires: None, rate_limit: None };
    change(&mut update);
    encode(&update)
}

fn rename(number: u8) -> EncodedCommand {
    update(number, |update| update.name = Some("Another".into()))
}

fn expire(number: u8, expires: Option<Timestamp>) -> EncodedCommand {
    update(number, |update| update.expires = Some(expires))
}

pub(super) fn rotate(number: u8, secret: u8, grace: Duration) -> EncodedCommand {
    let grace_ms = grace.as_millis() as u64;
    encode(&Rotate { id: id(number), hash: token(secret), prefix: "jsk_1".into(), grace_ms })
}

pub(super) fn revoke(number: u8) -> EncodedCommand {
    encode(&Revoke { id: id(number) })
}

impl World {
    /// A tenant whose operator has created these keys.
    pub(super) fn with_keys(keys: impl IntoIterator<Item = ApiKey>) -> Self {
        let mut world = Self::new();
        world.records.insert(record::key::<Tenant>(TENANT, ()), Vec::new());
        for key in keys {
            assert_eq!(world.by_operator(create(key)), Ok(()));
        }
        world
    }

    pub(super) fn by_operator(&mut self, command: EncodedCommand) -> Result<(), Rejection> {
        self.send(Request { principal: Principal::Operator, command })
    }

    /// A request of a server with this secret.
    pub(super) fn by_secret(
        &mut self,
        secret: u8,
        command: EncodedCommand,
    ) -> Result<(), Rejection> {
        let secret = token(secret);
        let key = self.get::<ApiKey>(secret).map_or(id(0), |key| key.id);
        self.send(Request { principal: Principal::ApiKey { key, secret }, command })
    }

    fn key(&self, number: u8) -> ApiKey {
        self.view().api_key_by_id(id(number)).expect("no fault").expect("a key")
    }

    /// The actors that the events with this name contain, in order.
    fn actors(&self, name: &str) -> Vec<String> {
        let of_name = self.all_events().into_iter().filter(|event| event.name == name);
        let actor = |event: Event| match event.details.into_iter().find(|(name, _)| name == ACTOR) {
            Some((_, Detail::Text(actor))) => actor,
            other => panic!("no actor: {other:?}"),
        };
        of_name.map(actor).collect()
    }
}

#[test]
fn a_replaced_secret_manages_no_keys() {
    let mut world = World::with_keys([key(1, None), key(2, None)]);
    assert_eq!(world.by_secret(1, rotate(1, 11, DAY)), Ok(()));
    let before = world.records.clone();
    for change in [
        rotate(1, 12, DAY),
        rotate(2, 12, DAY),
        create(key(3, None)),
        rename(1),
        rename(2),
        expire(1, Some(START.after(HOUR))),
        revoke(1),
        revoke(2),
    ] {
        let outcome = world.by_secret(1, change.clone());
        assert_eq!(outcome, Err(Rejection::SecretReplaced), "{change:?}");
    }
    assert_eq!(world.records, before);
    for change in [rename(1), rename(2), create(key(3, None)), rotate(1, 12, DAY)] {
        assert_eq!(world.by_secret(11, change), Ok(()));
    }
}

#[test]
fn one_of_two_simultaneous_rotations_succeeds() {
    let mut world = World::with_keys([key(1, None)]);
    assert_eq!(world.by_secret(1, rotate(1, 11, DAY)), Ok(()));
    assert_eq!(world.by_secret(1, rotate(1, 12, DAY)), Err(Rejection::SecretReplaced));
    assert_eq!(world.key(1).hash, token(11));
}

#[test]
fn a_key_inherits_neither_the_expiry_nor_the_rate_limit_of_its_maker() {
    let rate_limit = Some("10/min".parse().expect("a rate"));
    let mut world = World::with_keys([ApiKey { rate_limit, ..key(1, Some(START.after(HOUR))) }]);
    assert_eq!(world.by_secret(1, create(key(2, None))), Ok(()));
    assert_eq!((world.key(2).expires, world.key(2).rate_limit), (None, None));
    world.pass(HOUR);
    assert_eq!(world.by_secret(1, rename(2)), Err(Rejection::InvalidToken));
    assert_eq!(world.by_secret(2, rename(2)), Ok(()));
}

#[test]
fn a_rotation_keeps_the_expiry_of_its_key() {
    let end = Some(START.after(DAY));
    let mut world = World::with_keys([key(1, end)]);
    assert_eq!(world.by_secret(1, rotate(1, 11, DAY)), Ok(()));
    assert_eq!(world.key(1).expires, end);
}

#[test]
fn a_key_remains_valid_after_the_revocation_of_its_maker() {
    let mut world = World::with_keys([key(1, None)]);
    assert_eq!(world.by_secret(1, create(key(2, None))), Ok(()));
    assert_eq!(world.by_secret(2, revoke(1)), Ok(()));
    assert_eq!(world.by_secret(1, create(key(3, None))), Err(Rejection::InvalidToken));
    assert_eq!(world.by_secret(2, rename(2)), Ok(()));
}

#[test]
fn events_of_keys_name_the_actor() {
    let mut world = World::with_keys([key(1, None)]);
    for change in [create(key(2, None)), rename(2), rotate(2, 12, DAY)] {
        assert_eq!(world.by_secret(1, change), Ok(()));
    }
    assert_eq!(world.by_secret(12, revoke(1)), Ok(()));
    assert_eq!(world.by_operator(revoke(2)), Ok(()));
    let one = id(1).to_string();
    let two = id(2).to_string();
    let operator = "operator".to_owned();
    assert_eq!(world.actors("api_key.created"), [operator.clone(), one.clone()]);
    assert_eq!(world.actors("api_key.updated"), [one.clone(), one]);
    assert_eq!(world.actors("api_key.revoked"), [two, operator]);
}

#[test]
fn the_last_use_is_recorded_for_keys_that_exist() {
    let mut world = World::with_keys([key(1, None)]);
    let record = RecordUse { keys: vec![(id(1), START), (id(2), START)] };
    assert_eq!(world.propose(record), Ok(()));
    let last_used = world.get::<Usage>(id(1)).and_then(|usage| usage.last_used);
    assert_eq!((last_used, world.get::<Usage>(id(2))), (Some(START), None));
}

#[test]
fn a_tenant_has_a_maximum_number_of_keys() {
    let mut world = World::with_keys([key(1, None)]);
    // Copies of one record are faster than thousands of commands.
    let stored = world.records[&record::key::<CurrentSecret>(TENANT, id(1))].clone();
    for time in 2..MAX_KEYS as u64 {
        let copy = record::key::<CurrentSecret>(TENANT, ApiKeyId::new(time, 0));
        world.records.insert(copy, stored.clone());
    }
    assert_eq!(world.by_operator(create(key(2, None))), Ok(()));
    assert_eq!(world.by_operator(create(key(3, None))), Err(Rejection::TooMany));
    assert_eq!(world.by_operator(rotate(1, 4, HOUR)), Ok(()));
    assert_eq!(world.by_operator(revoke(2)), Ok(()));
    assert_eq!(world.by_operator(create(key(3, None))), Ok(()));
}

#[test]
fn no_key_takes_the_secret_of_another() {
    let mut world = World::with_keys([key(1, None), key(2, None)]);
    assert_eq!(world.by_operator(rotate(1, 11, DAY)), Ok(()));
    for secret in [1, 11] {
        for command in [create(ApiKey { id: id(3), ..key(secret, None) }), rotate(2, secret, DAY)] {
            assert_eq!(world.by_operator(command), Err(Rejection::KeyTaken));
        }
    }
}
