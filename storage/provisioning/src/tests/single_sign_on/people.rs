//! Profiles that both a directory and an identity provider write.

use super::role_sources::creation;
use super::*;

#[test]
fn a_provisioned_user_follows_only_what_changes_at_the_provider() {
    let mut world = extended(World::with_connections);
    world.set_up(1, creation(5, "alice"));
    for (session, sent, name) in
        [(5, "Al", "Directory"), (6, "Al", "Directory"), (7, "Alice", "Alice")]
    {
        let account = Account { first_name: Some(sent.into()), ..employee(1, "alice") };
        let profile = world.enter(session, account).expect("a session").profile;
        assert_eq!(profile.first_name.as_deref(), Some(name));
    }
}
