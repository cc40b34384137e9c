//! A proof is valid while nothing about its user has changed, and a session authorizes commands while it lasts.

use janua_base::pkce::{Challenge, Proof};

use super::fixtures::{
    FIRST_FACTOR, MAGIC_LINK, TRANSFER, enable, enroll, link, passkey, register_passkey, reset,
    set_password,
};
use super::*;
use crate::features::accounts::{Action, EndSessions, Manage, Reactivate, Unlock, Update};
use crate::features::passkeys::Remove;
use crate::features::phones::{PhoneCode, SentCodes};
use crate::features::upstream::{FlowOutcome, RedeemCode, Unlink};
use crate::frame::outbox::Channel;
use crate::identity::sessions::{EndedSession, Revoke, Session};
use crate::identity::users::{Changes, DeleteOwnAccount};
use crate::testing::fixtures::accounts::update_account;

/// The pending tokens that grant access.
const GRANTS: [u8; 3] = [MAGIC_LINK, FIRST_FACTOR, TRANSFER];

/// The others: a reset, a login at a provider, a link to one, and two challenges.
const OTHERS: [u8; 5] = [1, 5, 6, 7, 8];

fn manage(action: Action) -> Request {
    request(Principal::Operator, &Manage { user: user(1), action })
}

fn update(changes: Changes) -> Request {
    request(acting(1), &Update { changes })
}

fn redeem(code: u8, proof: Proof) -> RedeemCode {
    RedeemCode { code: secret(1, code), proof, new: new_login(8, secret(1, 32)) }
}

const WRONG: Proof = Proof::Verifier(Challenge([1; 32]));

impl World {
    /// An application redeems the code of the browser's session.
    pub(super) fn redeem_transfer(&mut self) -> Result<FlowOutcome, Rejection> {
        self.propose(redeem(TRANSFER, Proof::None))
    }
}

#[test]
fn a_proof_ends_with_every_change_that_concerns_it() {
    let nothing: fn(&mut World) = |_| {};
    let with_a_passkey: fn(&mut World) = |world| world.must(register_passkey());
    let suspended: fn(&mut World) = |world| world.must(manage(Action::Suspend));
    let with_a_link: fn(&mut World) = |world| world.must(link());
    let remove = request(acting(1), &Remove { id: passkey().id });
    let unlink = request(acting(1), &Unlink { provider: "acme".into() });
    let end_sessions = request(Principal::Operator, &EndSessions { user: user(1) });
    let changes = [
        ("a password", nothing, set_password(true)),
        ("a password that ends no session", nothing, set_password(false)),
        ("a reset", nothing, reset()),
        (
            "a password by an operator",
            nothing,
            update_account(|update| update.password = Some("new".into())),
        ),
        ("another address", nothing, update_account(|update| update.email = Some(Some(email(3))))),
        ("a suspension", suspended, request(Principal::Operator, &Reactivate { user: user(1) })),
        ("the end of all sessions", nothing, end_sessions),
        ("the end of the others", nothing, request(acting(1), &revoke_others())),
        ("a removed passkey", with_a_passkey, remove),
        ("an unlinked provider", with_a_link, unlink),
    ];
    for (name, prepare, change) in changes {
        let mut world = World::unverified();
        prepare(&mut world);
        assert!(GRANTS.iter().all(|number| world.is_pending(1, *number)), "before {name}");
        world.must(change);
        let left: Vec<_> =
            GRANTS.into_iter().filter(|number| world.is_pending(1, *number)).collect();
        // The code of a session that has ended remains, so that its response names the reason.
        let has_session = world.get::<Session>((user(1), session(1))).is_some();
        let expected = if has_session { vec![] } else { vec![TRANSFER] };
        assert_eq!(left, expected, "after {name}");
        let rejection =
            if has_session { Rejection::InvalidToken } else { Rejection::SessionRevoked };
        assert_eq!(world.redeem_transfer(), Err(rejection), "after {name}");
        assert!(OTHERS.iter().all(|number| world.is_pending(1, *number)), "after {name}");
    }
}

#[test]
fn a_proof_outlives_changes_that_do_not_concern_it() {
    let mut world = World::unverified();
    world.must(update(Changes::default()));
    world.must(update_account(|update| update.email_verified = Some(true)));
    world.must(request(Principal::Operator, &Unlock { user: user(1) }));
    world.must(request(Principal::Operator, &Reactivate { user: user(1) }));
    assert!(GRANTS.iter().all(|number| world.is_pending(1, *number)));
}

#[test]
fn a_wrong_verifier_uses_up_the_code_and_spares_the_browser() {
    let mut world = World::unverified();
    assert_eq!(world.propose(redeem(TRANSFER, WRONG)), Err(Rejection::InvalidToken));
    assert_eq!(world.redeem_transfer(), Err(Rejection::TokenUsed));
    assert_eq!(world.live_sessions(), [1]);
    assert!(world.has_event("user.login_failed"));
}

#[test]
fn a_session_that_has_ended_authorizes_nothing() {
    let delete = request(acting(1), &DeleteOwnAccount { verified: Some(1) });
    let mut world = World::unverified();
    world.must(update(Changes::default()));
    world.must(delete.clone());
    let revoke = request(acting(1), &Revoke { session: session(1) });
    for request in [
        update(Changes::default()),
        delete,
        enroll(),
        set_password(true),
        register_passkey(),
        enable(100),
        revoke.clone(),
    ] {
        let mut world = World::unverified();
        world.must(enroll());
        world.must(revoke.clone());
        assert_eq!(world.count::<EndedSession>(), 1);
        let name = request.command.name.clone();
        assert_eq!(world.send(request), Err(Rejection::SessionRevoked), "{name}");
    }
}

#[test]
fn a_code_for_a_number_is_removed_with_the_number() {
    let changes = || Changes { phone_number: Some(Some("+4967890".into())), ..Changes::default() };
    for change in [update(changes()), update_account(|update| update.changes = changes())] {
        let mut world = World::with_stranger();
        assert_eq!((world.count::<PhoneCode>(), world.length(Channel::Sms)), (1, 1));
        world.must(change);
        assert_eq!((world.count::<PhoneCode>(), world.length(Channel::Sms)), (0, 0));
        assert_eq!(world.count::<SentCodes>(), 2, "sent codes remain counted");
    }
}
