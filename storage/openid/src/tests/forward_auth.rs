//! The families of forward authentication.

use super::*;

#[test]
fn a_cookie_is_no_token_and_ends_outside_its_network_and_its_origin() {
    let inside = "10.0.0.1".parse().ok();
    let outside = "192.0.2.1".parse().ok();
    let site = ForwardAuth { origin: "https://wiki.example".into(), ..ForwardAuth::default() };
    let mut scene = Scene::new();
    let mut browser = scene.get::<Session>((user(1), session(1))).unwrap();
    browser.origin.ip_address = Some("10.0.0.1".into());
    scene.change(|context| Ok(context.put::<Session>((user(1), session(1)), &browser)?));
    scene.change_client(|client| {
        client.forward_auth = Some(site.clone());
        client.access.ip_ranges = vec!["10.0.0.0/8".into()];
    });
    for number in [2, 3] {
        let approval = Approval { address: inside, ..approval(1, "openid offline_access") };
        let mut issue = issue_code(number, approval);
        issue.binding.redirect_uri = site.callback();
        scene.propose_as(acting(1), issue).unwrap();
        let for_tokens = RedeemCode { redirect_uri: Some(site.callback()), ..redeem(number) };
        assert_eq!(scene.issue(for_tokens.clone()), Err(Denial::Unknown));
        scene.issue(RedeemCode { is_for_cookie: true, ..for_tokens }).unwrap();
        assert_eq!(scene.issue(refresh(number, number, 9)), Err(Denial::Unknown));
    }
    assert_eq!(scene.count::<Session>(), 1, "no offline session");

    let key = (user(1), (APP, session(2)));
    for (address, has_ended) in [(None, false), (inside, false), (outside, true), (inside, true)] {
        assert_eq!(scene.propose(EndRejectedFamily { key, address }), Ok(has_ended));
    }
    scene.change_client(|client| client.access = AccessRule::OPEN);
    assert!(!scene.is_alive(2) && scene.is_alive(3));
    for origin in ["https://other.example", &site.origin] {
        let moved = ForwardAuth { origin: origin.into(), ..site.clone() };
        scene.change_client(|client| client.forward_auth = Some(moved));
        assert!(!scene.is_alive(3));
    }
}
