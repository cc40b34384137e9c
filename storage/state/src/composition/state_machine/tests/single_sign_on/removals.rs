//! Removed members, who do not return by signing in.

use super::*;
use crate::features::accounts;
use crate::identity::organizations::removed_addresses::{AddressHashKey, RemovedAddress};
use crate::identity::organizations::{AddMember, Leave, RemoveMember};
use crate::identity::users::DeleteOwnAccount;
use crate::testing::fixtures::organizations::invite;

/// A step of a test.
type Action = fn(&mut World);

/// The number of Erin's next session, and of the account that this login may create.
const NEXT_LOGIN: u8 = 6;

/// Dave and Erin have joined Acme by its connection. Without Dave, Acme would end with Erin's account.
fn with_employees() -> World {
    let mut world = World::with_connections();
    world.enter(DAVE, employee(ACME, "dave")).expect("a session");
    world.enter(ERIN, employee(ACME, "erin")).expect("a session");
    world
}

fn sign_in(world: &mut World) -> Result<UserId, Rejection> {
    world.enter(NEXT_LOGIN, employee(ACME, "erin")).map(|session| session.profile.id)
}

fn remove(world: &mut World) {
    world.set_up(ACME, RemoveMember { user: user(ERIN) });
}

fn leave(world: &mut World) {
    let leave = Leave { organization: organization(ACME) };
    world.propose_as(acting(ERIN), leave).expect("an end");
}

fn delete_own_account(world: &mut World) {
    world.propose_as(acting(ERIN), DeleteOwnAccount { verified: None }).expect("a deletion");
}

fn delete_account(world: &mut World) {
    world.propose(accounts::Delete { user: user(ERIN) }).expect("a deletion");
}

fn send_invitation(world: &mut World) {
    let mut invite = invite(ERIN, VIEWER, INVITATION_TOKEN);
    invite.invitation.email = "erin@acme1.example".into();
    world.set_up(ACME, invite);
}

fn add(world: &mut World, number: u8) {
    let add = AddMember { user: user(ERIN), role: VIEWER, permissions: Default::default() };
    world.set_up(number, add);
}

#[test]
fn a_removed_address_does_not_join_by_signing_in() {
    let attempts: [Action; 5] = [
        |_| {},
        delete_own_account,
        delete_account,
        |world| add(world, GLOBEX),
        |world| {
            send_invitation(world);
            // The invitation expires.
            world.pass(HOUR);
        },
    ];
    for attempt in attempts {
        let mut world = with_employees();
        remove(&mut world);
        attempt(&mut world);
        assert_eq!(sign_in(&mut world), Err(Rejection::AddressRemoved));
        assert!(world.get::<User>(user(NEXT_LOGIN)).is_none());
        assert_eq!(world.role_in(ACME, ERIN), None);
        world.enter(CAROL, employee(ACME, "carol")).expect("a colleague joins");
    }
}

#[test]
fn a_removal_by_another_organization_does_not_count() {
    let mut world = with_employees();
    add(&mut world, GLOBEX);
    world.set_up(GLOBEX, RemoveMember { user: user(ERIN) });
    leave(&mut world);
    assert_eq!(sign_in(&mut world), Ok(user(ERIN)));
}

#[test]
fn leaving_and_the_deletion_of_an_account_are_no_removal() {
    let ends: [Action; 4] = [
        leave,
        |world| {
            let owner = |user| organizations::SetRole {
                user,
                role: Some(RoleId::OWNER),
                permissions: None,
            };
            world.set_up(ACME, owner(user(DAVE)));
            world.set_up(ACME, owner(user(ERIN)));
            let own_removal = RemoveMember { user: user(ERIN) };
            world.act_in(acting(ERIN), ACME, own_removal).expect("an end");
        },
        delete_own_account,
        delete_account,
    ];
    for end in ends {
        let mut world = with_employees();
        end(&mut world);
        assert_eq!(world.role_in(ACME, ERIN), None);
        let id = sign_in(&mut world).expect("a session");
        assert!(world.get::<Member>((organization(ACME), id)).is_some());
    }
}

#[test]
fn a_new_membership_ends_the_removal() {
    let admissions: [Action; 2] = [send_invitation, |world| add(world, ACME)];
    for admit in admissions {
        let mut world = with_employees();
        remove(&mut world);
        admit(&mut world);
        assert_eq!(sign_in(&mut world), Ok(user(ERIN)));
        leave(&mut world);
        world.enter(NEXT_LOGIN + 1, employee(ACME, "erin")).expect("she has left on her own");
    }
}

#[test]
fn a_full_organization_removes_a_member_for_good() {
    let mut world = with_employees();
    let promotion =
        organizations::SetRole { user: user(DAVE), role: Some(RoleId::OWNER), permissions: None };
    world.set_up(ACME, promotion);
    let changes = organizations::Changes { storage_quota: Some(Some(1)), ..Default::default() };
    world.set_up(ACME, Update { changes });
    world.act_in(acting(DAVE), ACME, RemoveMember { user: user(ERIN) }).expect("a removal");
    assert_eq!(sign_in(&mut world), Err(Rejection::AddressRemoved));
}

#[test]
fn a_removal_keeps_no_address_and_ends_with_its_organization() {
    let mut world = with_employees();
    remove(&mut world);
    delete_account(&mut world);
    world.run_jobs();
    let counts = |world: &World| (world.count::<RemovedAddress>(), world.count::<AddressHashKey>());
    assert_eq!(counts(&world), (1, 1));
    let range = record::range::<RemovedAddress>(TENANT, organization(ACME));
    for (key, value) in world.records.iter().filter(|(key, _)| key.starts_with(&range)) {
        assert!(!String::from_utf8_lossy(&[&key[..], &value[..]].concat()).contains("erin"));
    }

    world.set_up(ACME, organizations::Delete);
    world.run_jobs();
    assert_eq!(counts(&world), (0, 0));
}
