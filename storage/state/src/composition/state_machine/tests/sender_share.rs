//! The share of one IP address in the reserve of a full disk.

use janua_base::pkce::Proof;

use super::*;
use crate::features::accounts::Update;
use crate::features::password_login::LogIn;
use crate::features::upstream::RedeemCode;
use crate::frame::idempotency::Retention;
use crate::identity::sessions::{LoginOutcome, Revoke, Transfer};
use crate::identity::users::Changes;

fn log_in(world: &mut World, session: u8) -> Result<LoginOutcome, Rejection> {
    let mut new = new_login(session, temporary(session));
    new.max = 200;
    world
        .propose_as(Principal::Anonymous, LogIn { user: user(1), verified: 1, rehashed: None, new })
}

#[test]
fn the_stored_replies_of_one_address_do_not_fill_the_reserve() {
    let mut world = World::new();
    world.account_changes = "2000/day".parse().expect("a rate");
    world.register(1).expect("a user");
    let metadata = Some(format!(r#"{{"a":"{}"}}"#, "x".repeat(16_000)));
    let update = Update { changes: Changes { metadata, ..Changes::default() } };
    world.propose_as(acting(1), update).expect("large metadata");
    world.is_space_low = true;
    world.move_to("192.0.2.1");
    let logins = (2..200).take_while(|number| {
        let (digest, request) = ([*number; 32], [0; 32]);
        world.idempotency_keys =
            vec![IdempotencyKey { digest, request, retention: Retention::Client }];
        log_in(&mut world, *number).is_ok()
    });
    assert!((100..132).contains(&logins.count()));
    world.idempotency_keys.clear();
    assert_eq!(log_in(&mut world, 200).err(), Some(Rejection::InsufficientStorage));
    let own_changes = (0..20).take_while(|number| {
        let metadata = Some(format!(r#"{{"a":{}}}"#, 10 + number));
        let update = Update { changes: Changes { metadata, ..Changes::default() } };
        world.propose_as(acting(1), update).is_ok()
    });
    assert!((8..=10).contains(&own_changes.count()));
    world.propose_as(acting(1), Revoke { session: session(2) }).expect("a revocation");

    world.move_to("192.0.2.2");
    log_in(&mut world, 201).expect("the login of another client");
    world.keep_in_browser(1);
    let (code, new) = (secret(1, 9), new_login(203, temporary(203)));
    world.must(request(
        acting(1),
        &Transfer { code, challenge: None, organization: Default::default() },
    ));
    world.move_to("192.0.2.1");
    let exchange = RedeemCode { code, proof: Proof::None, new };
    world.propose_as(Principal::Anonymous, exchange).expect("the browser pays for its code");
    world.pass(Duration::from_secs(3600));
    log_in(&mut world, 202).expect("a part of the share has returned");
}
