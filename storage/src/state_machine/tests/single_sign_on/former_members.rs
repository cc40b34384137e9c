//! Accounts of people who have left the organization of their identity provider.

use super::super::fixtures::update_account;
use super::*;
use crate::capability::organizations::RemoveMember;

impl World {
    /// Alice signs in with the provider of her employer.
    fn with_employee() -> Self {
        let mut world = Self::with_connections();
        world.enter(5, employee(1, "alice")).expect("a session");
        world
    }

    fn move_employee(&mut self) {
        self.must(update_account(|update| (update.user, update.email) = (user(5), Some(email(5)))));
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
    let orders: [[fn(&mut World); 2]; 2] = [
        [World::move_employee, World::dismiss_employee],
        [World::dismiss_employee, World::move_employee],
    ];
    for steps in orders {
        let mut world = World::with_employee();
        steps.into_iter().for_each(|step| step(&mut world));
        assert!(world.list::<Identity>(user(5)).is_empty());
        assert_eq!(world.enter_again(), user(6), "the address has no account any more");
    }
}

#[test]
fn a_provider_signs_in_members_and_the_addresses_of_its_domain() {
    let steps: [fn(&mut World); 2] = [World::move_employee, World::dismiss_employee];
    for step in steps {
        let mut world = World::with_employee();
        step(&mut world);
        assert_eq!(world.enter_again(), user(5));
    }
}
