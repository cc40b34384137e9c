//! Codes, refresh tokens, and the end of families.

use janua_base::space::SpaceState;
use janua_state::frame::authorization::Principal;
use janua_state::identity::organizations::{
    Changes, Member, RemoveMember, SettingsChanges, Update,
};
use janua_state::identity::roles::{RoleId, SystemRole};
use janua_state::identity::sessions::{LogOut, PREDECESSOR_GRACE};
use janua_state::identity::single_sign_on::AddDomain;
use janua_state::testing::{HOUR, new_organization, org};

use super::*;

#[test]
fn a_code_is_bound_to_its_request_and_a_second_use_ends_its_tokens() {
    let mut scene = Scene::new();
    scene.propose_as(acting(1), issue_code(2, approval(1, "openid"))).unwrap();
    let wrong = [
        (RedeemCode { client: ClientId::new(1, 1), ..redeem(2) }, Denial::Unknown),
        (RedeemCode { redirect_uri: None, ..redeem(2) }, Denial::RedirectUri),
        (RedeemCode { proof: Proof::None, ..redeem(2) }, Denial::Verifier),
    ];
    for (command, denial) in wrong {
        assert_eq!(scene.issue(command), Err(denial));
    }
    scene.disk = SpaceState::Full;
    assert_eq!(scene.propose(redeem(2)).err(), Some(Rejection::InsufficientStorage));
    scene.disk = SpaceState::Normal;
    scene.issue(redeem(2)).unwrap();
    let of_other_client = RedeemCode { client: ClientId::new(1, 1), ..redeem(2) };
    assert_eq!(scene.issue(of_other_client), Err(Denial::Unknown));
    scene.pass(Duration::from_secs(90));
    assert!(scene.is_alive(2));
    let unbound = RedeemCode { redirect_uri: None, proof: Proof::None, ..redeem(2) };
    scene.disk = SpaceState::Full;
    assert_eq!(scene.issue(unbound), Err(Denial::Reused));
    scene.disk = SpaceState::Normal;
    assert!(!scene.is_alive(2));
    assert_eq!(scene.issue(redeem(2)), Err(Denial::Reused));
    scene.propose_as(acting(1), issue_code(3, approval(1, "openid"))).unwrap();
    scene.pass(Duration::from_secs(60));
    assert_eq!(scene.issue(redeem(3)), Err(Denial::Unknown));
}

#[test]
fn a_reused_refresh_token_ends_its_family_and_not_the_browser() {
    let mut scene = Scene::new();
    scene.authorize(2, approval(1, "openid"));
    for successor in [3, 4] {
        assert_eq!(scene.issue(refresh(2, 2, successor)).unwrap().salt, Some([3; 32]));
    }
    scene.pass(PREDECESSOR_GRACE * 2);
    assert_eq!(scene.issue(refresh(2, 2, 5)).unwrap().salt, Some([5; 32]), "a late retry");
    scene.disk = SpaceState::Full;
    assert_eq!(scene.propose(refresh(2, 5, 4)).err(), Some(Rejection::InsufficientStorage));
    assert_eq!(scene.issue(refresh(2, 3, 4)), Err(Denial::Reused));
    scene.disk = SpaceState::Normal;
    assert_eq!(scene.issue(refresh(2, 5, 4)), Err(Denial::Unknown));
    assert!(scene.has_event("session.reuse_detected"));
    assert_eq!((scene.count::<Session>(), scene.count::<Logout>()), (1, 0));
}

#[test]
fn a_denied_refresh_uses_up_no_token() {
    let mut scene = Scene::new();
    scene.change_client(|client| client.auth_method = AuthMethod::None);
    scene.propose_as(acting(1), issue_code(2, approval(1, "openid email"))).unwrap();
    let family = NewFamily { dpop_key: Some("key".into()), ..new_family(2) };
    scene.issue(RedeemCode { family, ..redeem(2) }).unwrap();
    assert_eq!(scene.issue(refresh(2, 2, 3)), Err(Denial::DpopKey));
    let scoped = |scope: &str, presented| Refresh {
        scope: Some(scope.into()),
        dpop_key: Some("key".into()),
        ..refresh(2, presented, presented + 1)
    };
    assert_eq!(scene.issue(scoped("email phone", 2)), Err(Denial::Scope));
    scene.pass(HOUR);
    assert_eq!(scene.issue(scoped("email unknown", 2)).unwrap().scopes, ["email"]);
    assert_eq!(scene.issue(scoped("email openid", 3)).unwrap().scopes, ["openid", "email"]);
}

#[test]
fn an_offline_family_survives_the_logout_and_expires_after_its_last_refresh() {
    let mut scene = Scene::new();
    scene.authorize(2, approval(1, "openid"));
    scene.authorize(3, approval(1, "openid offline_access"));
    let as_session = LogOut { token: Some(refresh(3, 3, 4).presented) };
    assert_eq!(scene.propose(as_session), Err(Rejection::InvalidToken));
    scene.propose_as(acting(1), LogOut { token: None }).unwrap();
    assert_eq!(scene.issue(refresh(2, 2, 4)), Err(Denial::Ended));
    for presented in [3, 4] {
        scene.pass(DAY - HOUR);
        scene.sweep();
        let issued = scene.issue(refresh(3, presented, presented + 1)).unwrap();
        assert_eq!((issued.claims.browser, issued.claims.authenticated), (session(1), START));
    }
    scene.pass(DAY);
    assert_eq!(scene.issue(refresh(3, 5, 6)), Err(Denial::Ended));
    scene.pass(DAY * 7);
    scene.sweep();
    assert_eq!(scene.count::<Family>(), 0);
}

#[test]
fn an_expired_session_notifies_nobody() {
    let mut scene = Scene::new();
    scene.authorize(2, approval(1, "openid"));
    scene.pass(DAY * 7);
    scene.sweep();
    assert_eq!([scene.count::<Logout>(), scene.count::<logout::SessionClients>()], [0, 0]);
}

#[test]
fn families_are_limited_and_displace_no_browser() {
    let mut scene = Scene::new();
    for number in 2..10 {
        scene.authorize(number, approval(1, if number < 6 { "openid" } else { "offline_access" }));
        scene.pass(Duration::from_secs(1));
    }
    let alive: Vec<_> = (2..10).filter(|number| scene.is_alive(*number)).collect();
    assert_eq!(alive, [3, 4, 5, 8, 9]);
}

/// User 1 is a member of organization 1, which user 2 owns.
fn in_organization() -> Scene {
    Scene::with(|world| {
        world.register(1).unwrap();
        world.register(2).unwrap();
        let organization = new_organization(org(1), 1);
        let create = janua_state::identity::organizations::Create {
            organization,
            has_derived_slug: false,
            owner: None,
        };
        world.propose_as(acting(2), create).unwrap();
        world.add(1, RoleId::System(SystemRole::Member)).unwrap();
    })
}

fn within(scope: &str) -> Approval {
    Approval { organization: Some(org(1)), ..approval(1, scope) }
}

#[test]
fn a_family_with_an_organization_ends_with_the_membership() {
    let mut scene = in_organization();
    scene.authorize(3, within("organization"));
    scene.authorize(4, within("organization offline_access"));
    scene.authorize(5, within("openid"));
    scene.act(acting(2), RemoveMember { user: user(1) }).unwrap();
    scene.pass(HOUR);
    scene.add(1, RoleId::System(SystemRole::Member)).unwrap();
    assert_eq!([3, 4, 5].map(|number| scene.is_alive(number)), [false, false, true]);
    assert_eq!(scene.user(1).sessions, 1);
}

#[test]
fn a_login_of_an_organization_that_no_longer_manages_the_user_serves_only_its_clients() {
    let mut scene = in_organization();
    scene.authorize(3, within("organization offline_access"));
    let mut family = scene.list::<Family>(()).remove(0);
    family.authorization.connection = Some((org(1), janua_base::ids::ConnectionId::new(1, 1)));
    scene.change(|context| Ok(context.put::<Family>(family.key(), &family)?));
    assert!(!scene.is_alive(3));
    scene.change_client(|client| client.organization = Some(org(1)));
    assert_eq!(scene.issue(refresh(3, 3, 4)).unwrap().claims.restriction, Some(org(1)));
    scene.change_client(|client| client.organization = None);
    assert_eq!(scene.issue(refresh(3, 4, 5)), Err(Denial::Ended));
}

#[test]
fn claims_name_only_an_organization_that_accepts_the_session() {
    let mut scene = in_organization();
    let groups = |scene: &Scene| {
        let live = scene.list::<Family>(())[0].live(&scene.view(), scene.now).unwrap();
        live.groups(&scene.view(), GroupLimits::TOKEN, scene.now).unwrap().values
    };
    assert!(scene.authorize(3, within("organization groups")).claims.organization.is_some());
    assert_eq!(groups(&scene), [format!("{}:member", org(1))]);
    scene.change_client(|client| client.organization = Some(org(1)));
    assert_eq!(groups(&scene), ["member"]);
    scene.change_client(|client| client.organization = None);

    scene.configure(|settings| settings.mfa_required = Some(true));
    let claims = scene.issue(refresh(3, 3, 4)).unwrap().claims;
    assert_eq!((claims.organization, groups(&scene)), (None, Vec::new()));
    let rejected = scene.propose_as(acting(1), issue_code(6, within("openid")));
    assert_eq!(rejected, Err(Rejection::MfaRequired));
}

impl Scene {
    fn configure(&mut self, change: impl FnOnce(&mut SettingsChanges)) {
        let mut changes = Changes::default();
        change(&mut changes.settings);
        self.act(Principal::Operator, Update { changes }).expect("settings");
    }
}

#[test]
fn a_rule_of_an_organization_ends_the_tokens_of_its_client_for_good() {
    let rules: [fn(&mut Scene, bool); 3] = [
        |scene, is_on| scene.configure(|settings| settings.mfa_required = Some(is_on)),
        |scene, is_on| scene.configure(|settings| settings.sso_required = Some(is_on)),
        |scene, is_suspended| {
            let key = (org(1), user(1));
            let member = Member { is_suspended, ..scene.get::<Member>(key).unwrap() };
            scene.change(|context| Ok(context.put::<Member>(key, &member)?));
        },
    ];
    for set_rule in rules {
        let mut scene = in_organization();
        scene.change_client(|client| client.organization = Some(org(1)));
        scene.authorize(3, within("openid offline_access"));
        scene.authorize(4, within("openid"));
        scene.propose_as(acting(1), issue_code(5, within("openid"))).unwrap();
        let end = EndRejectedFamily { key: (user(1), (APP, session(4))), address: None };
        assert_eq!(scene.propose(end.clone()), Ok(false));
        set_rule(&mut scene, true);
        assert_eq!(scene.issue(refresh(3, 3, 6)), Err(Denial::Ended));
        assert_eq!(scene.propose(end), Ok(true));
        assert_eq!(scene.issue(redeem(5)), Err(Denial::Ended));
        set_rule(&mut scene, false);
        assert_eq!(scene.issue(redeem(5)), Err(Denial::Unknown));
        assert_eq!((scene.count::<Family>(), scene.count::<Logout>()), (0, 1));
        assert!(scene.has_event("session.revoked") && scene.has_event("session.tokens_revoked"));
    }
}

#[test]
fn the_dpop_key_of_a_thief_hides_no_reuse() {
    for first_key in [None, Some("thief".to_owned())] {
        let mut scene = Scene::new();
        scene.change_client(|client| client.auth_method = AuthMethod::None);
        scene.propose_as(acting(1), issue_code(2, approval(1, "openid"))).unwrap();
        let family = NewFamily { dpop_key: first_key.clone(), ..new_family(2) };
        scene.issue(RedeemCode { family, ..redeem(2) }).unwrap();
        scene.issue(Refresh { dpop_key: Some("thief".into()), ..refresh(2, 2, 3) }).unwrap();
        assert_eq!(scene.list::<Family>(())[0].dpop_key, first_key);
        scene.issue(Refresh { dpop_key: Some("thief".into()), ..refresh(2, 3, 4) }).unwrap();
        assert_eq!(scene.issue(refresh(2, 2, 5)), Err(Denial::Reused));
        assert!(!scene.is_alive(2));
    }
}

#[test]
fn a_late_retry_receives_a_successor_although_rotation_was_turned_off() {
    let mut scene = Scene::new();
    scene.authorize(2, approval(1, "openid"));
    scene.issue(refresh(2, 2, 3)).unwrap();
    scene.change_client(|client| client.rotates_refresh_tokens = false);
    scene.pass(PREDECESSOR_GRACE * 2);
    assert_eq!(scene.issue(refresh(2, 2, 4)).unwrap().salt, Some([4; 32]));
    assert_eq!(scene.issue(refresh(2, 4, 5)).unwrap().salt, None);
}

#[test]
fn an_idle_timeout_ends_the_session_and_notifies_its_clients() {
    let ends: [fn(&mut Scene); 3] = [
        |scene| assert_eq!(scene.issue(refresh(3, 4, 5)), Err(Denial::Ended)),
        |scene| _ = scene.sweep(),
        |scene| {
            scene.configure(|settings| settings.session_timeout = Some(None));
            let key = (user(1), (APP, session(3)));
            assert_eq!(scene.propose(EndRejectedFamily { key, address: None }), Ok(true));
        },
    ];
    for end in ends {
        let mut scene = in_organization();
        let domain =
            AddDomain { domain: "example.com".into(), txt_value: String::new(), is_verified: true };
        scene.act(Principal::Operator, domain).unwrap();
        scene.configure(|settings| settings.session_timeout = Some(Some(600)));
        scene.authorize(3, approval(1, "openid"));
        scene.pass(Duration::from_secs(500));
        scene.issue(refresh(3, 3, 4)).unwrap();
        scene.pass(Duration::from_secs(500));
        scene.sweep();
        assert!(scene.is_alive(3));
        scene.pass(HOUR);
        end(&mut scene);
        assert_eq!((scene.user(1).sessions, scene.count::<Logout>()), (0, 1));
        assert!(scene.has_event("session.revoked"));
    }
}

#[test]
fn only_the_expiry_of_an_impersonation_notifies_its_clients() {
    for (impersonator, announcements) in [(None, 0), (Some("operator".to_owned()), 1)] {
        let mut scene = Scene::new();
        scene.authorize(2, approval(1, "openid"));
        let key = (user(1), session(1));
        let expires = scene.now.after(HOUR);
        let browser = Session { impersonator, expires, ..scene.get::<Session>(key).unwrap() };
        scene.change(|context| Ok(context.put::<Session>(key, &browser)?));
        scene.pass(DAY);
        scene.sweep();
        assert_eq!((scene.count::<Session>(), scene.count::<Logout>()), (0, announcements));
        assert_eq!(scene.count_events("session.revoked"), announcements);
    }
}
