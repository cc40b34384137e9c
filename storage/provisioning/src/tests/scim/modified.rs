//! The list of a directory's users by their last change.

use std::ops::ControlFlow;

use janua_base::timestamp::Timestamp;

use super::*;

fn modified_since(world: &World, scope: Scope, since: Timestamp) -> Vec<UserId> {
    let mut users = Vec::new();
    let visited = world.view().visit_modified(scope, since, |user| {
        users.push(user);
        ControlFlow::Continue(())
    });
    visited.expect("no fault");
    users
}

#[test]
fn the_list_of_changes_follows_a_user_from_creation_to_deletion() {
    let mut world = World::with_directory();
    let scope = Scope::Organization(organization(1));
    world.pass(Duration::from_secs(1));
    let created = world.now;
    world.provision_user(2);
    world.provision_user(3);
    assert_eq!(modified_since(&world, scope, created), [user(2), user(3)]);
    assert_eq!(modified_since(&world, Scope::Tenant, created), [user(2), user(3)]);

    world.pass(Duration::from_secs(1));
    world.set_active(2, false);
    assert_eq!(modified_since(&world, scope, world.now), [user(2)]);
    assert_eq!(modified_since(&world, scope, created), [user(3), user(2)]);

    world.provision(vec![Change::DeleteUser { id: user(2), expected: 2 }]).expect("a deletion");
    assert_eq!(modified_since(&world, scope, Timestamp::MIN), [user(1), user(3)]);
    assert_eq!(modified_since(&world, Scope::Tenant, created), [user(3)]);
}
