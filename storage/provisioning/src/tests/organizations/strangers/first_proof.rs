//! The first proof of an address ends the things that a stranger has attached to its account.

use janua_base::ids::ConnectionId;
use janua_state::testing::fixtures::organizations::{change_address, has_origin, prepared, undo};

use super::*;

#[test]
fn the_first_proof_ends_the_credentials_and_disables_the_endpoints_of_the_account() {
    let mut world = extended(prepared);
    world.issue_credentials(1);
    world.attach_endpoints(1);
    world.attach_endpoints(2);
    world.move_to("192.0.2.7");
    let seen = world.seen_by(1, |world| world.log_in_by_mail(1));
    assert_eq!(world.credentials(), [0, 0, 0]);
    assert_eq!(world.enabled_endpoints(), [false, true]);
    assert_eq!((seen.len(), seen.iter().any(has_origin)), (4, false));
    let mail = world.notices().pop().expect("a mail");
    assert_eq!(
        (mail.kind, mail.to, mail.has_more),
        (NoticeKind::AttachmentsEnded, email(1), false)
    );
    let connection = ConnectionId::new(1, 1);
    let expected = [
        Item::ScimToken,
        Item::SetupLink,
        Item::Connection(connection),
        Item::Invitation(email(9)),
    ];
    assert_eq!(mail.sections[0].items, expected);
}

#[test]
fn a_first_login_by_mail_spares_no_organization_that_manages_the_user() {
    let mut world = extended(prepared);
    world.issue_credentials(1);
    world.attach_endpoints(1);
    world.set_domain(true);
    world.log_in_by_mail(1);
    assert_eq!((world.credentials(), world.enabled_endpoints()), ([0, 0, 0], vec![false]));
    assert_eq!(world.selected_for(1), Some(org(1)));
}

#[test]
fn an_undo_link_ends_the_credentials_and_hides_the_memberships() {
    let mut world = extended(prepared);
    world.pass(Duration::from_secs(60));
    change_address(&mut world);
    world.issue_credentials(1);
    undo(&mut world);
    assert_eq!(world.credentials(), [0, 0, 0]);
    assert_eq!(world.selected_for(1), None);
}

#[test]
fn an_undo_link_spares_no_organization_that_manages_the_user() {
    let mut world = extended(prepared);
    world.set_domain(true);
    change_address(&mut world);
    world.issue_credentials(1);
    world.attach_endpoints(1);
    undo(&mut world);
    assert_eq!((world.credentials(), world.enabled_endpoints()), ([0, 0, 0], vec![false]));
}
