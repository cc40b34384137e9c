//! Attempts of members to escape a directory or a demotion, by another email address or by a new account.

use super::*;
use crate::features::accounts;
use crate::identity::email_verification::Confirmation;
use crate::identity::organizations::{Leave, SetRole};
use crate::testing::fixtures::escapes::{
    alice, confirm_change, delete_account, with_pending_change,
};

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
