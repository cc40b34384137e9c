//! Accounts of people who have left the organization of their identity provider.

use super::*;
use crate::identity::organizations::{Leave, RemoveMember};

impl World {
    /// Alice signs in with the provider of her employer.
    fn with_employee() -> Self {
        let mut world = Self::with_connections();
        world.enter(5, employee(1, "alice")).expect("a session");
        world
    }

    fn move_employee(&mut self) {
        self.must(update_account(|update| {
            (update.user, update.email) = (user(5), Some(Some(email(5))))
        }));
    }

    fn dismiss_employee(&mut self) {
        self.set_up(1, RemoveMember { user: user(5) });
    }

    /// The user as whom the provider signs Alice in.
    fn enter_again(&mut self) -> UserId {
        self.enter(6, employee(1, "alice")).expect("a session").profile.id
    }
}

#[test]
fn a_provider_does_not_sign_in_to_the_account_of_a_former_member_with_another_address() {
    // The address has no account any more. The provider creates one, unless that address was removed.
    type Steps = [fn(&mut World); 2];
    let orders: [(Steps, _); 2] = [
        ([World::move_employee, World::dismiss_employee], Ok(user(6))),
        ([World::dismiss_employee, World::move_employee], Err(Rejection::AddressRemoved)),
    ];
    for (steps, expected) in orders {
        let mut world = World::with_employee();
        steps.into_iter().for_each(|step| step(&mut world));
        assert!(world.list::<Identity>(user(5)).is_empty());
        let entered = world.enter(6, employee(1, "alice"));
        assert_eq!(entered.map(|session| session.profile.id), expected);
    }
}

#[test]
fn a_provider_signs_in_the_addresses_of_its_domain() {
    let mut world = World::with_employee();
    let leave = Leave { organization: organization(ACME) };
    world.propose_as(acting(ERIN), leave).expect("an end");
    assert_eq!(world.enter_again(), user(5));
}

#[test]
fn a_member_who_moves_to_another_domain_is_unlinked() {
    let mut world = World::with_employee();
    world.move_employee();
    assert_eq!(world.enter_again(), user(6));
}

#[test]
fn a_removed_domain_signs_in_to_none_of_its_former_accounts() {
    let mut world = World::with_employee();
    world.set_up(1, RemoveDomain { domain: "acme1.example".into() });
    assert_eq!(world.view().identities_of(user(5)).expect("no fault"), []);
    assert_eq!(world.enter(6, employee(1, "alice")).err(), Some(Rejection::AddressNotManaged));
    let earlier = world.propose_as(acting(5), revoke_others());
    assert_eq!(earlier, Err(Rejection::RestrictedSession), "a session from before the removal");
}
