//! Authority over connections, domains and setup links.

use super::*;
use crate::frame::feature_set::Features;
use crate::frame::notice::NoticeKind;
use crate::identity::users::DeleteOwnAccount;
use crate::testing::fixtures::roles::OWNER;
use crate::testing::fixtures::single_sign_on::new_issuer;

#[test]
fn without_the_feature_an_owner_disables_a_connection_and_changes_nothing_beside_it() {
    let mut world = World::with_member(OWNER);
    world.default_self_service = Features::default();
    for (is_enabled, has_jit, is_allowed) in
        [(false, false, false), (false, true, true), (true, true, false)]
    {
        let changes = ConnectionChanges {
            is_enabled: Some(is_enabled),
            allows_jit_provisioning: Some(has_jit),
            ..Default::default()
        };
        let changed = world.act_in(acting(1), 1, UpdateConnection { id: connection(1), changes });
        assert_eq!(changed.is_ok(), is_allowed, "{is_enabled}, {has_jit}");
    }
}

#[test]
fn only_an_owner_changes_the_rules_that_can_lock_out_an_owner() {
    let ranges = Some(vec!["192.0.2.0/24".into()]);
    for (settings, by_administrator) in [
        (
            SettingsChanges { sso_required: Some(true), ..Default::default() },
            Some(Rejection::OwnerRequired),
        ),
        (
            SettingsChanges { allowed_ip_ranges: ranges, ..Default::default() },
            Some(Rejection::OwnerRequired),
        ),
        (
            SettingsChanges { session_timeout: Some(Some(59)), ..Default::default() },
            Some(Rejection::OwnerRequired),
        ),
        (SettingsChanges { session_timeout: Some(Some(60)), ..Default::default() }, None),
        (SettingsChanges { sso_required: Some(false), ..Default::default() }, None),
    ] {
        let update = Update { changes: organizations::Changes { settings, ..Default::default() } };
        let rejection = |role| World::with_member(role).act_in(acting(1), 1, update.clone()).err();
        assert_eq!((rejection(ADMIN), rejection(OWNER)), (by_administrator, None));
    }
}

#[test]
fn the_owners_receive_the_connections_of_a_former_owner_however_the_membership_ends() {
    let ends: [fn(&mut World); 3] = [
        |world| {
            world.must(request(acting(1), &organizations::Leave { organization: organization(1) }))
        },
        |world| world.set_up(1, organizations::RemoveMember { user: user(1) }),
        |world| world.must(request(acting(1), &DeleteOwnAccount { verified: Some(1) })),
    ];
    for end in ends {
        let mut world = World::with_member(OWNER);
        world.register(2).expect("a session");
        world.add(2, OWNER).expect("a member");
        world.act_in(acting(1), 1, new_issuer()).expect("a change");
        world.set_up(
            1,
            organizations::SetRole { user: user(1), role: Some(VIEWER), permissions: None },
        );
        end(&mut world);
        let [notice] = &world.notices()[..] else { panic!("not one notice") };
        assert_eq!((notice.kind, &notice.to), (NoticeKind::AuthorLeft, &email(2)));
        assert!(format!("{notice:?}").contains(&connection(1).to_string()));
    }
}
