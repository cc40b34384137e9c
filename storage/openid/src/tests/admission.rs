//! The access rule of a client.

use super::*;

#[test]
fn a_rule_refuses_approvals_codes_and_families_for_ever() {
    for rule in [
        AccessRule { allow: Some(AllowList::default()), ..AccessRule::OPEN },
        AccessRule { mfa: MfaRule::Required, ..AccessRule::OPEN },
        AccessRule { mfa: MfaRule::Passkey, ..AccessRule::OPEN },
        AccessRule { ip_ranges: vec!["10.0.0.0/8".into()], ..AccessRule::OPEN },
    ] {
        let mut scene = Scene::new();
        scene.authorize(2, approval(1, "openid offline_access"));
        scene.propose_as(acting(1), issue_code(3, approval(1, "openid"))).unwrap();
        let assertion = IssueAssertion { approval: approval(1, "openid") };
        scene.propose_as(acting(1), assertion.clone()).unwrap();
        scene.change_client(|client| client.access = rule);
        assert_eq!((scene.count::<Family>(), scene.count::<Logout>()), (0, 1));
        let refused = scene.propose_as(acting(1), issue_code(4, approval(1, "openid")));
        assert_eq!(refused, Err(Rejection::InsufficientPermissions));
        assert_eq!(scene.propose_as(acting(1), assertion), refused);
        scene.propose_as(acting(1), RecordDenial { client: APP, address: None }).unwrap();
        assert_eq!(scene.issue(redeem(3)), Err(Denial::Ended));
        scene.change_client(|client| client.access = AccessRule::OPEN);
        assert_eq!(scene.issue(redeem(3)), Err(Denial::Unknown));
        assert!(!scene.is_alive(2));
    }
}

#[test]
fn a_refresh_checks_the_rule_before_the_review_has_run() {
    let mut scene = Scene::new();
    let allow = AllowList { users: vec![user(1)], ..AllowList::default() };
    let mut client = scene.change_client(|client| client.access.allow = Some(allow));
    scene.authorize(2, approval(1, "openid"));
    scene.authorize(3, approval(1, "openid email"));
    client.settings.access.allow = Some(AllowList::default());
    scene.change(|context| Ok(context.put::<Client>(APP, &client)?));
    assert_eq!(scene.issue(refresh(2, 2, 4)), Err(Denial::Ended));
    assert_eq!((scene.count::<Family>(), scene.count::<Logout>()), (0, 1));
}
