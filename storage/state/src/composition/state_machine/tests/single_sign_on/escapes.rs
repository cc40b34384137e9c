//! Attempts of members to escape a directory or a demotion, by another email address or by a new account.

use super::super::email_changes::request_change;
use super::super::mails::{confirm_as, mail};
use super::role_sources::creation;
use super::*;
use crate::features::accounts;
use crate::identity::email_verification::{Confirm, Confirmation, EarlierEmail};
use crate::identity::organizations::{Leave, RemoveMember, SetRole};
use crate::identity::users::{self, DeleteOwnAccount};

fn alice() -> Account {
    Account { groups: vec!["IT".into()], ..employee(1, "alice") }
}

/// Alice is user 5, and an administrator by her group. She has requested a private email address.
fn with_pending_change() -> World {
    let mut world = World::with_connections();
    let role_mapping = Some(vec![("IT".into(), ADMIN)]);
    world.change_connection(ConnectionChanges { role_mapping, ..Default::default() });
    // The organization would end with its only member.
    world.enter(4, employee(1, "carol")).expect("a session");
    world.enter(5, alice()).expect("a session");
    world.propose_as(acting(5), request_change(10)).expect("a request");
    world
}

fn confirm_change(world: &mut World) -> Result<Confirmation, Rejection> {
    world.propose_as(acting(5), Confirm { undo: Some(mail(20)), ..confirm_as(None, 10) })
}

fn delete_account(world: &mut World) -> Result<(), Rejection> {
    world.propose_as(acting(5), DeleteOwnAccount { verified: None })
}

#[test]
fn a_provisioned_member_does_not_escape_the_directory() {
    let mut world = with_pending_change();
    let undo = confirm_as(None, 30);
    world.issue(undo.token, &EarlierEmail { user: user(5), email: email(3), owned_until: None });
    world.set_up(1, creation(5, "alice"));
    let rejections = [
        world.propose_as(acting(5), request_change(12)).err(),
        confirm_change(&mut world).err(),
        world.propose_as(Principal::Anonymous, undo).err(),
        delete_account(&mut world).err(),
        world.act_in(acting(5), 1, RemoveMember { user: user(5) }).err(),
    ];
    assert_eq!(rejections, [const { Some(Rejection::ProvisionedMember) }; 5]);
}

#[test]
fn a_demotion_applies_to_the_next_account_with_the_address() {
    let escapes: [fn(&mut World); 4] = [
        |world| delete_account(world).expect("a deletion"),
        |world| world.propose(accounts::Delete { user: user(5) }).expect("a deletion"),
        |world| assert_eq!(confirm_change(world), Ok(Confirmation::Changed)),
        |world| {
            world.must(request(acting(5), &Leave { organization: organization(1) }));
            delete_account(world).expect("a deletion");
        },
    ];
    for escape in escapes {
        let mut world = with_pending_change();
        world.set_up(1, SetRole { user: user(5), role: Some(VIEWER), permissions: None });
        escape(&mut world);
        world.enter(6, alice()).expect("a session");
        world
            .enter(7, Account { groups: alice().groups, ..employee(1, "bob") })
            .expect("a session");
        assert_eq!((world.role_in(1, 6), world.role_in(1, 7)), (Some(VIEWER), Some(ADMIN)));
    }
}
