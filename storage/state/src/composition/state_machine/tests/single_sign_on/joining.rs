//! Joining by domain, and the events that a product records for the new member.

use serde_json::json;

use super::*;
use crate::features::audit::{ProductEvent, RecordEvents, RecordedEvents};
use crate::frame::event::Detail;
use crate::identity::organizations::{Leave, RemoveMember};
use crate::identity::single_sign_on::{JoinByDomain, UpdateDomain};
use crate::testing::fixtures::organizations::invite;

/// Acme lets its employees join. Erin has a session, and is no member.
fn with_open_domain() -> World {
    let mut world = World::with_connections();
    world.enter(DAVE, employee(ACME, "dave")).expect("a session");
    world.enter(ERIN, employee(ACME, "erin")).expect("a session");
    world.propose_as(acting(ERIN), Leave { organization: organization(ACME) }).expect("an end");
    world.set_up(ACME, UpdateDomain { domain: "acme1.example".into(), allows_joining: true });
    world
}

fn join(world: &mut World, number: u8) -> Result<RoleId, Rejection> {
    let command = JoinByDomain { organization: organization(number) };
    world.propose_as(acting(ERIN), command).map(|joined| joined.member.role)
}

#[test]
fn a_removed_colleague_joins_again_only_with_an_invitation() {
    let mut world = with_open_domain();
    assert_eq!(join(&mut world, GLOBEX), Err(Rejection::OrganizationNotFound));
    assert_eq!(join(&mut world, ACME), Ok(MEMBER));
    world.set_up(ACME, RemoveMember { user: user(ERIN) });
    assert_eq!(join(&mut world, ACME), Err(Rejection::AddressRemoved));
    let mut invite = invite(ERIN, VIEWER, INVITATION_TOKEN);
    invite.invitation.email = "erin@acme1.example".into();
    world.set_up(ACME, invite);
    assert_eq!(join(&mut world, ACME), Ok(VIEWER));
}

#[test]
fn the_reply_has_the_ids_of_the_recorded_events() {
    let mut world = with_open_domain();
    let event = ProductEvent {
        name: "app.invoice.paid".into(),
        user: Some(user(DAVE)),
        origin: Origin::default(),
        details: vec![("amount".into(), Detail::json(&json!(12.5)))],
    };
    let command = RecordEvents { events: vec![event; 2], visitor: None };
    let RecordedEvents(ids) = world.set_up(ACME, command);
    let events = world.all_events().into_iter().filter(|event| event.name == "app.invoice.paid");
    assert_eq!(events.map(|event| event.id).collect::<Vec<_>>(), ids);
    assert_eq!(ids.len(), 2);
}
