//! A person stays the same user while client, address and name change at the provider.

use super::*;
use crate::identity::organizations::AddMember;

fn alice_at(email: &str) -> Account {
    Account { email: Some(email.into()), ..employee(1, "alice") }
}

#[test]
fn another_client_links_each_account_again_once() {
    let mut world = World::with_connections();
    world.enter(5, employee(1, "alice")).expect("a session");
    world.enter(6, employee(1, "bob")).expect("a session");
    world.change_connection(ConnectionChanges {
        client_id: Some("new".into()),
        ..Default::default()
    });
    let with_subject =
        |name, subject: &str| Account { subject: subject.into(), ..employee(1, name) };
    assert_eq!(
        world.enter(7, with_subject("alice", "new")).expect("a session").profile.id,
        user(5)
    );
    assert_eq!(world.enter(8, employee(1, "bob")).expect("the same subject").profile.id, user(6));
    for name in ["alice", "bob"] {
        let recycled = world.enter(9, with_subject(name, "another person"));
        assert_eq!(recycled.err(), Some(Rejection::IdentityAlreadyLinked));
    }
}

#[test]
fn an_account_follows_the_address_and_the_name_of_the_provider() {
    let mut world = World::with_connections();
    world
        .enter(5, Account { first_name: Some("Alice".into()), ..employee(1, "alice") })
        .expect("a session");
    let married = Account {
        first_name: None,
        last_name: Some("Smith".into()),
        ..alice_at("smith@acme1.example")
    };
    let profile = world.enter(6, married.clone()).expect("a session").profile;
    assert_eq!((profile.id, profile.email()), (user(5), Some("smith@acme1.example")));
    assert_eq!(
        (profile.first_name, profile.last_name),
        (Some("Alice".into()), Some("Smith".into()))
    );
    assert!(profile.email_verified);
    world.enter(7, married).expect("a session");
    assert_eq!(world.all_events().iter().filter(|event| &*event.name == "user.updated").count(), 1);
    let successor = Account { subject: "another person".into(), ..employee(1, "alice") };
    assert_eq!(world.enter(8, successor).expect("a session").profile.id, user(8));
}

#[test]
fn an_address_that_the_user_cannot_have_is_ignored() {
    let mut world = World::with_connections();
    world.enter(5, employee(1, "alice")).expect("a session");
    world.enter(6, employee(1, "bob")).expect("a session");
    let unverified = Account { email_verified: false, ..alice_at("new@acme1.example") };
    let accounts = [alice_at("bob@acme1.example"), alice_at("alice@acme2.example"), unverified];
    for (session, account) in (7..).zip(accounts) {
        let profile = world.enter(session, account).expect("a session").profile;
        assert_eq!((profile.id, profile.email()), (user(5), Some("alice@acme1.example")));
    }
}

#[test]
fn a_provider_does_not_change_the_account_of_a_guest() {
    let mut world = World::with_connections();
    world.register(1).expect("a user");
    world.set_up(1, AddMember { user: user(1), role: MEMBER, permissions: Default::default() });
    let account = Account { first_name: Some("Eve".into()), ..employee(1, "eve") };
    let link = crate::features::upstream::LinkIdentity { account: account.clone(), tokens: None };
    world.propose_as(acting(1), link).expect("a link");
    let profile = world.enter(5, account).expect("a session").profile;
    assert_eq!(profile.email, Some(email(1)));
    assert_ne!(profile.first_name.as_deref(), Some("Eve"));
}

#[test]
fn without_jit_provisioning_a_login_adds_nobody() {
    let mut world = World::with_connections();
    world.enter(5, employee(1, "alice")).expect("a session");
    let off = ConnectionChanges { allows_jit_provisioning: Some(false), ..Default::default() };
    world.change_connection(off);
    world.enter(6, employee(1, "alice")).expect("a member");
    world.set_up(1, organizations::RemoveMember { user: user(5) });
    assert_eq!(world.enter(7, employee(1, "alice")).err(), Some(Rejection::AddressRemoved));
    assert_eq!(world.enter(7, employee(1, "bob")).err(), Some(Rejection::MembershipRequired));
    assert!(world.get::<User>(user(7)).is_none() && world.role_in(1, 5).is_none());
}

#[test]
fn a_login_selects_the_organization_of_its_connection() {
    let mut world = World::with_connections();
    world.enter(5, employee(1, "alice")).expect("a session");
    world.set_up(2, AddMember { user: user(5), role: ADMIN, permissions: Default::default() });
    let session = world.enter(6, employee(1, "alice")).expect("a session");
    assert_eq!(session.claims.organization, Some(organization(1)));
}

#[test]
fn a_subject_of_an_earlier_client_does_not_sign_in_another_person() {
    let mut world = World::with_connections();
    world.enter(5, employee(1, "alice")).expect("a session");
    world.enter(6, employee(1, "bob")).expect("a session");
    world.change_connection(ConnectionChanges {
        client_id: Some("new".into()),
        ..Default::default()
    });
    let unverified = Account { email_verified: false, ..employee(1, "alice") };
    assert_eq!(world.enter(7, unverified).err(), Some(Rejection::AddressNotManaged));
    for (session, name, subject, number) in [(7, "bob", "alice", 6), (8, "alice", "bob", 5)] {
        let account = Account { subject: subject.into(), ..employee(1, name) };
        assert_eq!(world.enter(session, account).expect("a session").profile.id, user(number));
    }
}
