//! The snapshots of accounts in events: the part that an organization reads, and their erasure.

use janua_state::frame::event::Visibility;
use janua_state::identity::groups::{IndexedAttribute, IndexedValues};
use janua_state::identity::sessions::{AccessGrant, SelectOrganization};
use janua_state::testing::fixtures::organizations::{LISTED, field_names, objects};
use serde_json::{Value, json};

use super::*;
use crate::scim::{Change, UserData, Write};
use crate::tests::given_name;

trait SnapshotsSteps {
    /// The directory of organization 1 writes the resource of a member.
    fn write_resource(&mut self, by: Principal, number: u8, is_active: Option<bool>);
}

impl SnapshotsSteps for World {
    fn write_resource(&mut self, by: Principal, number: u8, is_active: Option<bool>) {
        let data = UserData {
            attributes: "{\"title\":\"Dr\"}".into(),
            indexed: IndexedValues(vec![(IndexedAttribute::UserExternalId, "dir-1".into())]),
            email: None,
            profile: given_name(None),
            password: None,
            is_active,
        };
        let changes = vec![Change::UpdateUser { id: user(number), expected: 0, data }];
        self.act(by, Write { changes }).expect("a change");
    }
}

#[test]
fn a_directory_reveals_no_more_of_a_guest_than_the_list_of_members() {
    for by in [acting(1), Principal::Operator] {
        let mut world = extended(|| World::with_organization(&[MEMBER]));
        let seen = world.seen_by(1, |world| world.write_resource(by, 2, None));
        let shown = objects(&seen, "user.updated");
        assert!(!shown.is_empty() && shown.iter().all(|one| field_names(one) == LISTED));
    }
}

#[test]
fn a_suspended_guest_has_that_status_only_for_the_organization() {
    let mut world = extended(|| World::with_organization(&[MEMBER]));
    world.write_resource(acting(1), 2, Some(false));
    let seen = world.seen_by(1, |world| world.set_name(acting(2), "Ann"));
    assert_eq!(objects(&seen, "user.updated")[0]["status"], "suspended");
    let of_tenant = objects(&world.all_events(), "user.updated").pop().expect("an event");
    assert_eq!(of_tenant["status"], "active");
}

#[test]
fn an_organization_receives_the_account_of_a_hidden_member_when_the_user_selects_it() {
    let mut world = extended(|| World::with_organization(&[]));
    world.register(2).expect("a session");
    world.act(acting(1), invite(2, OWNER, 40)).expect("an invitation");
    world.propose_as(acting(2), accept(2, 40)).expect("a member");
    let seen = world.seen_by(1, |world| {
        world.log_in_by_mail(1);
        world.set_name(mail_reader(1), "Secret");
        world.write_resource(acting(2), 1, None);
        world.set_role(2, 1, ADMIN).expect("a member");
    });
    assert_eq!(names(&seen), ["user.updated", "organization.role_changed"]);
    assert!(seen.iter().all(|event| !audit::to_payload(event, "").to_string().contains("Secret")));
    let access = AccessGrant { token_id: [0; 16], ttl_ms: 1000 };
    let seen = world.seen_by(1, |world| {
        world.act(mail_reader(1), SelectOrganization { access }).expect("a token");
    });
    assert_eq!(objects(&seen, "user.updated")[0]["firstName"], "Secret");
}

#[test]
fn only_a_directory_that_reaches_an_account_gives_it_an_external_id() {
    for (is_managed, expected) in [(false, Value::Null), (true, json!("dir-1"))] {
        let mut world = extended(|| World::with_organization(&[MEMBER]));
        world.set_domain(is_managed);
        world.write_resource(Principal::Operator, 2, None);
        let seen = world.seen_by(1, |world| world.remove_account(user(2)));
        assert_eq!(objects(&seen, "user.deleted")[0]["externalId"], expected);
        assert_eq!(objects(&world.all_events(), "user.deleted")[0]["externalId"], Value::Null);
    }
}

#[test]
fn neither_the_tenant_nor_another_organization_reads_the_id_of_a_directory() {
    let mut world = extended(|| World::with_organization(&[MEMBER]));
    world.set_domain(true);
    world.write_resource(Principal::Operator, 2, None);
    let mut event = world.all_events().pop().expect("an event");
    let other = janua_base::ids::OrganizationId::from_bytes([0xee; 16]);
    assert!(!world.payloads().contains("dir-1"));
    event.audience.push((other, Visibility::Full));
    let shown = event.shown_to(Some(other)).expect("an event");
    assert_eq!(audit::to_payload(&shown, "")["data"]["object"]["externalId"], Value::Null);
}
