//! Links whose subject is an email address.

use super::*;
use crate::features::upstream::LinkIdentity;
use crate::testing::fixtures::accounts::update_account;

const A: &str = "a@acme1.example";
const B: &str = "b@acme1.example";

fn person(subject: &str, email: &str) -> Account {
    Account { email: Some(email.into()), ..employee(1, subject) }
}

/// The user as whom the connection signs in. A new one has the number of the session.
fn enter(world: &mut World, session: u8, subject: &str, email: &str) -> Result<UserId, Rejection> {
    Ok(world.enter(session, person(subject, email))?.profile.id)
}

#[test]
fn a_newcomer_with_the_former_address_of_a_colleague_gets_another_account() {
    for (old, new) in [(A, B), ("A@Acme1.example", B), ("a@corp.example", "b@corp.example")] {
        let mut world = World::with_connections();
        enter(&mut world, 5, old, A).expect("a session");
        world.must(update_account(|update| {
            (update.user, update.email, update.email_verified) =
                (user(5), Some(Some(B.into())), Some(true))
        }));
        assert_eq!(enter(&mut world, 6, old, A), Ok(user(6)), "{old}");
        assert_eq!(enter(&mut world, 7, new, B), Ok(user(5)), "{old}");
    }
}

#[test]
fn a_provider_that_changes_the_address_before_the_subject_mixes_up_no_accounts() {
    for (subject, email, expected) in [(A, A, 7), ("permanent", A, 7), (B, B, 5)] {
        let mut world = World::with_connections();
        enter(&mut world, 5, A, A).expect("a session");
        assert_eq!(enter(&mut world, 6, A, B), Ok(user(5)));
        assert_eq!(enter(&mut world, 7, subject, email), Ok(user(expected)), "{subject}");
    }
}

#[test]
fn only_the_first_permanent_id_replaces_an_address() {
    for subject in [A, "a@corp.example"] {
        let mut world = World::with_connections();
        enter(&mut world, 5, subject, A).expect("a session");
        assert_eq!(enter(&mut world, 6, "first", A), Ok(user(5)));
        for other in ["second", A] {
            assert_eq!(enter(&mut world, 7, other, A), Err(Rejection::IdentityAlreadyLinked));
        }
    }
}

#[test]
fn a_permanent_id_replaces_the_link_of_a_guest_only_with_a_verified_address() {
    let mut world = World::with_connections();
    let address = email(1);
    world.register(1).expect("a session");
    world.add(1, MEMBER).expect("a member");
    world
        .propose_as(acting(1), LinkIdentity { account: person(&address, &address), tokens: None })
        .expect("a link");
    let unverified = Account { email_verified: false, ..person("thief", &address) };
    assert_eq!(world.enter(5, unverified).err(), Some(Rejection::AddressNotManaged));
    assert_eq!(enter(&mut world, 5, "first", &address), Ok(user(1)));
}
