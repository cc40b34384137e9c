//! The snapshots of accounts in events: the part that an organization reads, and their erasure.

use serde_json::{Value, json};

use super::*;
use crate::features::accounts;
use crate::testing::fixtures::organizations::{LISTED, field_names, objects};

#[test]
fn only_the_managing_organization_reads_the_whole_account() {
    let mut world = World::with_organization(&[MEMBER]);
    world.propose_as(acting(BOB), create(GLOBEX)).expect("an organization");
    world.set_domain(true);
    let seen = world.seen_by(ACME, |world| world.set_name(acting(BOB), "Ann"));
    assert_eq!(objects(&seen, "user.updated")[0]["metadata"], json!({ "name": "Ann" }));
    let seen = world.seen_by(GLOBEX, |world| world.set_name(acting(BOB), "Eve"));
    let shown = &objects(&seen, "user.updated")[0];
    assert_eq!((field_names(shown), &shown["firstName"]), (LISTED.to_vec(), &json!("Eve")));
}

#[test]
fn a_deletion_erases_the_snapshots_of_the_user_and_no_others() {
    let mut world = World::with_organization(&[ADMIN, MEMBER]);
    world.set_name(acting(BOB), "Annabel");
    world.set_name(acting(CAROL), "Bartholomew");
    world.set_role(BOB, CAROL, VIEWER).expect("a member");
    world.set_role(ALICE, BOB, OWNER).expect("a member");
    let mut invite = invite(IVAN, MEMBER, INVITATION_TOKEN);
    invite.invitation.message = Some("Regards, Annabel".into());
    world.act(acting(BOB), invite).expect("an invitation");
    world.remove_account(user(BOB));
    world.complete_steps();
    let payloads = world.payloads();
    assert!(!payloads.contains("Annabel") && !payloads.contains(&email(BOB)), "{payloads}");
    let changed = objects(&world.all_events(), "organization.role_changed");
    assert_eq!(changed[0]["firstName"], "Bartholomew");
    assert_eq!((&changed[1]["firstName"], &changed[1]["role"]), (&Value::Null, &json!("owner")));
}

#[test]
fn the_external_id_outlasts_the_erasure_only_in_the_deletion_and_only_without_an_address() {
    for (external_id, expected) in [("crm-7", json!("crm-7")), ("saml|a@b.example", Value::Null)] {
        let mut world = World::with_organization(&[]);
        let new = NewUser { external_id: Some(external_id.into()), ..new_user(BOB) };
        world.propose_as(Principal::Operator, accounts::Create::from(new)).expect("a user");
        let add = AddMember { user: user(BOB), role: MEMBER, permissions: Permissions::default() };
        world.act(Principal::Operator, add).expect("a member");
        let seen = world.seen_by(ACME, |world| world.remove_account(user(BOB)));
        assert_eq!(field_names(&objects(&seen, "user.deleted")[0]), ["id"]);
        world.complete_steps();
        assert_eq!(objects(&world.all_events(), "user.deleted")[0]["externalId"], expected);
        assert_eq!(
            world.payloads().matches(external_id).count(),
            usize::from(expected.is_string())
        );
    }
}

#[test]
fn an_erasure_spares_the_account_that_an_import_has_given_the_same_id() {
    let mut world = World::with_organization(&[MEMBER]);
    world.remove_account(user(BOB));
    let new = NewUser { id: user(BOB), ..new_user(CAROL) };
    world.propose_as(Principal::Operator, accounts::Create::from(new)).expect("a user");
    world.complete_steps();
    let created = objects(&world.all_events(), "user.created").pop().expect("an event");
    assert_eq!(created["email"], email(CAROL));
}

#[test]
fn an_organization_that_ends_with_its_only_member_lists_that_member() {
    let mut world = World::with_organization(&[]);
    world.remove_account(user(ALICE));
    let deleted = &objects(&world.all_events(), "organization.deleted")[0];
    assert_eq!(deleted["memberIds"], json!([user(ALICE).to_string()]));
    assert_eq!(deleted["memberCount"], 1);
}
