//! Roles that are set by hand, and roles of SCIM groups and of the groups of logins.

use super::*;
use crate::identity::organizations::Leave;
use crate::testing::fixtures::single_sign_on::alice;

#[test]
fn leaving_undoes_no_demotion_and_keeps_no_promotion() {
    for (groups, by_hand, after) in
        [(&["IT"][..], VIEWER, VIEWER), (&[], VIEWER, VIEWER), (&[], ADMIN, MEMBER)]
    {
        let mut world = World::with_connections();
        world.map(&[("IT", ADMIN)]);
        world.role_after_login(alice(groups));
        world.set_by_hand(by_hand);
        world.propose_as(acting(5), Leave { organization: organization(1) }).expect("an end");
        let omitted = Account { has_more_groups: true, ..alice(&[]) };
        assert_eq!(world.role_after_login(omitted), Some(after));
        assert_eq!(world.role_after_login(alice(groups)), Some(after));
    }
}
