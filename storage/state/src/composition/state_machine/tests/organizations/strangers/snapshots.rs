//! The snapshots of accounts in events: the part that an organization reads, and their erasure.

use janua_provisioning_state::scim::{Change, UserData, Write};
use serde_json::{Value, json};

use super::*;
use crate::features::accounts;
use crate::frame::event::Visibility;
use crate::identity::groups::{IndexedAttribute, IndexedValues};
use crate::identity::sessions::{AccessGrant, SelectOrganization};

/// The objects of the events with this name.
fn objects(events: &[Event], name: &str) -> Vec<Value> {
    let events = events.iter().filter(|event| event.name == name);
    events.map(|event| audit::to_payload(event)["data"]["object"].clone()).collect()
}

fn field_names(object: &Value) -> Vec<&str> {
    let mut names: Vec<_> =
        object.as_object().expect("an object").keys().map(|name| &**name).collect();
    names.retain(|name| !["fields", "actor"].contains(name));
    names.sort_unstable();
    names
}

const LISTED: [&str; 7] =
    ["avatar", "email", "firstName", "id", "lastActiveAt", "lastName", "status"];

impl World {
    /// The directory of organization 1 writes the resource of a member.
    fn write_resource(&mut self, by: Principal, number: u8, is_active: Option<bool>) {
        let data = UserData {
            attributes: "{\"title\":\"Dr\"}".into(),
            indexed: IndexedValues(vec![(IndexedAttribute::UserExternalId, "dir-1".into())]),
            email: None,
            first_name: None,
            last_name: None,
            password: None,
            is_active,
        };
        let changes = vec![Change::UpdateUser { id: user(number), expected: 0, data }];
        self.act(by, Write { changes }).expect("a change");
    }

    fn remove_account(&mut self, id: UserId) {
        self.propose_as(Principal::Operator, accounts::Delete { user: id }).expect("a deletion");
    }

    fn payloads(&self) -> String {
        self.all_events().iter().map(|event| audit::to_payload(event).to_string()).collect()
    }
}

#[test]
fn only_the_managing_organization_reads_the_whole_account() {
    let mut world = World::with_organization(&[MEMBER]);
    world.propose_as(acting(2), create(2)).expect("an organization");
    world.set_domain(true);
    let seen = world.seen_by(1, |world| world.set_name(acting(2), "Ann"));
    assert_eq!(objects(&seen, "user.updated")[0]["metadata"], json!({ "name": "Ann" }));
    let seen = world.seen_by(2, |world| world.set_name(acting(2), "Eve"));
    let shown = &objects(&seen, "user.updated")[0];
    assert_eq!((field_names(shown), &shown["firstName"]), (LISTED.to_vec(), &json!("Eve")));
}

#[test]
fn a_directory_reveals_no_more_of_a_guest_than_the_list_of_members() {
    for by in [acting(1), Principal::Operator] {
        let mut world = World::with_organization(&[MEMBER]);
        let seen = world.seen_by(1, |world| world.write_resource(by, 2, None));
        let shown = objects(&seen, "user.updated");
        assert!(!shown.is_empty() && shown.iter().all(|one| field_names(one) == LISTED));
    }
}

#[test]
fn a_suspended_guest_has_that_status_only_for_the_organization() {
    let mut world = World::with_organization(&[MEMBER]);
    world.write_resource(acting(1), 2, Some(false));
    let seen = world.seen_by(1, |world| world.set_name(acting(2), "Ann"));
    assert_eq!(objects(&seen, "user.updated")[0]["status"], "suspended");
    let of_tenant = objects(&world.all_events(), "user.updated").pop().expect("an event");
    assert_eq!(of_tenant["status"], "active");
}

#[test]
fn an_organization_receives_the_account_of_a_hidden_member_when_the_user_selects_it() {
    let mut world = World::with_organization(&[]);
    world.register(2).expect("a session");
    world.act(acting(1), invite(2, OWNER, 40)).expect("an invitation");
    world.propose_as(acting(2), accept(2, 40)).expect("a member");
    let seen = world.seen_by(1, |world| {
        world.verify_ownership(1);
        world.set_name(verified_owner(1), "Secret");
        world.write_resource(acting(2), 1, None);
        world.set_role(2, 1, ADMIN).expect("a member");
    });
    assert_eq!(names(&seen), ["user.updated", "organization.role_changed"]);
    assert!(seen.iter().all(|event| !audit::to_payload(event).to_string().contains("Secret")));
    let access = AccessGrant { token_id: [0; 16], ttl_ms: 1000 };
    let seen = world.seen_by(1, |world| {
        world.act(verified_owner(1), SelectOrganization { access }).expect("a token");
    });
    assert_eq!(objects(&seen, "user.updated")[0]["firstName"], "Secret");
}

#[test]
fn a_deletion_erases_the_snapshots_of_the_user_and_no_others() {
    let mut world = World::with_organization(&[ADMIN, MEMBER]);
    world.set_name(acting(2), "Annabel");
    world.set_name(acting(3), "Bartholomew");
    world.set_role(2, 3, VIEWER).expect("a member");
    world.set_role(1, 2, OWNER).expect("a member");
    let mut invite = invite(9, MEMBER, 50);
    invite.invitation.message = Some("Regards, Annabel".into());
    world.act(acting(2), invite).expect("an invitation");
    world.remove_account(user(2));
    world.finish_steps();
    let payloads = world.payloads();
    assert!(!payloads.contains("Annabel") && !payloads.contains(&email(2)), "{payloads}");
    let changed = objects(&world.all_events(), "organization.role_changed");
    assert_eq!(changed[0]["firstName"], "Bartholomew");
    assert_eq!((&changed[1]["firstName"], &changed[1]["role"]), (&Value::Null, &json!("owner")));
}

#[test]
fn the_external_id_outlasts_the_erasure_only_in_the_deletion_and_only_without_an_address() {
    for (external_id, expected) in [("crm-7", json!("crm-7")), ("saml|a@b.example", Value::Null)] {
        let mut world = World::with_organization(&[]);
        let new = NewUser { external_id: Some(external_id.into()), ..new_user(2) };
        world.propose_as(Principal::Operator, accounts::Create { user: new }).expect("a user");
        let add = AddMember { user: user(2), role: MEMBER, permissions: Permissions::default() };
        world.act(Principal::Operator, add).expect("a member");
        let seen = world.seen_by(1, |world| world.remove_account(user(2)));
        assert_eq!(field_names(&objects(&seen, "user.deleted")[0]), ["id"]);
        world.finish_steps();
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
    world.remove_account(user(2));
    let new = NewUser { id: user(2), ..new_user(3) };
    world.propose_as(Principal::Operator, accounts::Create { user: new }).expect("a user");
    world.finish_steps();
    let created = objects(&world.all_events(), "user.created").pop().expect("an event");
    assert_eq!(created["email"], email(3));
}

#[test]
fn only_a_directory_that_reaches_an_account_gives_it_an_external_id() {
    for (by, expected) in [(acting(1), Value::Null), (Principal::Operator, json!("dir-1"))] {
        let mut world = World::with_organization(&[MEMBER]);
        world.write_resource(by, 2, None);
        let seen = world.seen_by(1, |world| world.remove_account(user(2)));
        assert_eq!(objects(&seen, "user.deleted")[0]["externalId"], expected);
        assert_eq!(objects(&world.all_events(), "user.deleted")[0]["externalId"], Value::Null);
    }
}

#[test]
fn neither_the_tenant_nor_another_organization_reads_the_id_of_a_directory() {
    let mut world = World::with_organization(&[MEMBER]);
    world.write_resource(Principal::Operator, 2, None);
    let mut event = world.all_events().pop().expect("an event");
    let other = janua_base::ids::OrganizationId::from_bytes([0xee; 16]);
    assert!(!world.payloads().contains("dir-1"));
    event.audience.push((other, Visibility::Full));
    let shown = event.shown_to(Some(other)).expect("an event");
    assert_eq!(audit::to_payload(&shown)["data"]["object"]["externalId"], Value::Null);
}

#[test]
fn an_organization_that_ends_with_its_only_member_lists_that_member() {
    let mut world = World::with_organization(&[]);
    world.remove_account(user(1));
    let deleted = &objects(&world.all_events(), "organization.deleted")[0];
    assert_eq!(deleted["memberIds"], json!([user(1).to_string()]));
    assert_eq!(deleted["memberCount"], 1);
}
