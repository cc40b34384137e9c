//! Tests of hidden accounts: only a reader of its mail learns that an address has an account.

use janua_base::upstream_account::Account;

use super::mails::register;
use super::*;
use crate::features::upstream::{CompleteProviderLogin, FlowOutcome, NextStep};
use crate::identity::email_verification::{AccountProof, Confirm, Confirmation};
use crate::testing::fixtures::accounts::{account, update_account};
use crate::testing::fixtures::email_changes::confirm_as;

impl World {
    fn register_hidden(&mut self) {
        let registered = self.propose(register(1, None, 1)).expect("a reply");
        assert_eq!(registered.session, None);
        assert_eq!(self.log_in(1, 2, 100), Err(Rejection::InvalidCredentials));
    }
}

#[test]
fn a_hidden_registration_is_answered_alike_and_changes_nothing() {
    let mut world = World::new();
    world.register(1).expect("a session");
    let before = world.records.clone();
    let mut again = registration(2, None);
    again.user.email = Some(email(1));
    let registered = world.propose(Register(again)).expect("a reply");
    assert_eq!((registered.profile.id, registered.session), (user(2), None));
    assert_eq!(world.records, before);
}

#[test]
fn a_password_is_accepted_once_the_address_is_verified() {
    let mut world = World::new();
    world.register_hidden();
    let proof = AccountProof { password: Some(1), ..AccountProof::default() };
    let confirm = Confirm { proof, ..confirm_as(Principal::Anonymous, 1) };
    assert_eq!(world.propose(confirm), Ok(Confirmation::Verified));
    started(world.log_in(1, 2, 100));
}

#[test]
fn a_password_is_accepted_once_an_administrator_has_verified_the_address() {
    let mut world = World::new();
    world.register_hidden();
    world.must(update_account(|update| update.email_verified = Some(true)));
    started(world.log_in(1, 2, 100));
    // Another address later on does not lock them out.
    world.must(update_account(|update| update.email = Some(Some(email(2)))));
    started(world.log_in(1, 3, 100));
}

#[test]
fn an_address_that_a_provider_has_not_verified_counts_as_none() {
    let mut world = World::new();
    world.register(1).expect("a session");
    for address in [1, 2] {
        let log_in = CompleteProviderLogin {
            account: Account { email: Some(email(address)), email_verified: false, ..account() },
            new_user: user(9),
            may_register: true,
            needs_verified_email: true,
            notice: notice(),
            next: NextStep::IssueCode { code: secret(1, 30), challenge: None, page_state: None },
            tokens: None,
        };
        let outcome: Result<FlowOutcome, _> = world.propose(log_in);
        assert_eq!(outcome, Err(Rejection::EmailRequired));
    }
}
