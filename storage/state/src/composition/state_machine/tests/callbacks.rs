//! The core runs the lifecycle callbacks of a capability that it does not name.

use super::*;
use crate::identity::organizations::{Delete, Leave};
use crate::identity::roles::{RoleId, SystemRole};
use crate::identity::sessions::LogOut;
use crate::identity::users::DeleteOwnAccount;

const MEMBER: RoleId = RoleId::System(SystemRole::Member);

#[test]
fn a_logout_and_an_expiry_end_a_session() {
    let mut world = World::with_organization(&[MEMBER]);
    world.propose_as(acting(1), LogOut { token: None }).expect("a logout");
    assert_eq!(take_callback_calls(), ["logout"]);
    world.pass(8 * DAY);
    world.sweep();
    assert_eq!(take_callback_calls(), ["expired"]);
}

#[test]
fn the_first_proof_of_an_address_resets_the_account() {
    let mut world = World::new();
    world.register(1).expect("a session");
    world.log_in_by_mail(1);
    assert_eq!(take_callback_calls(), ["revoked", "reset_account"]);
}

#[test]
fn a_membership_ends_with_a_departure_the_account_or_the_organization() {
    let mut world = World::with_organization(&[MEMBER, MEMBER]);
    world.propose_as(acting(2), Leave { organization: org(1) }).expect("a removal");
    assert_eq!(take_callback_calls(), ["end_membership"]);
    world.propose_as(acting(3), DeleteOwnAccount { verified: Some(1) }).expect("a deletion");
    assert_eq!(take_callback_calls(), ["account_deleted", "end_membership", "erase_user"]);
    world.act(acting(1), Delete).expect("a deletion");
    world.sweep();
    assert_eq!(take_callback_calls(), ["end_membership"]);
}
