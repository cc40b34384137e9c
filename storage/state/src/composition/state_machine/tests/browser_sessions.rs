//! The session of a browser, and the sessions that applications obtain through it.

use janua_base::pkce::Proof;

use super::*;
use crate::features::password_login;
use crate::features::upstream::{FlowOutcome, RedeemCode};
use crate::frame::authorization::Authorization;
use crate::identity::sessions::{
    Browser, BrowserLogin, EndReason, EndedSession, Holder, LogOut, NewCookie, PresentedCookie,
    RecordVisit, Revoke, RevokeOthers, Session, Transfer,
};

/// User 1 in a session.
pub(super) fn within(number: u8) -> Principal {
    Principal::User { user: user(1), session: session(number) }
}

/// A login that sets a cookie. The browser presents that of user 1 for a session.
pub(super) fn browser_login(cookie: u8, presented: Option<(u8, u8)>) -> Option<BrowserLogin> {
    let presented = presented.map(|(number, cookie)| PresentedCookie {
        user: user(1),
        session: session(number),
        hash: secret(0, cookie),
    });
    Some(BrowserLogin { cookie: secret(0, cookie), presented })
}

impl World {
    /// Makes the session of a user's registration that of a browser. Its cookie has the number of the user.
    pub(super) fn keep_in_browser(&mut self, number: u8) {
        let key = (user(number), session(number));
        let cookie = secret(0, number);
        let visited = self.now;
        let browser = Browser::new(cookie, visited);
        let holder = Holder::Browser(Box::new(browser));
        let kept = Session { holder, ..self.get::<Session>(key).expect("a session") };
        self.change(|context| Ok(context.put::<Session>(key, &kept)?));
    }

    /// An application obtains a session through one of user 1.
    pub(super) fn open_application(&mut self, browser: u8, new: NewSession) -> StartedSession {
        let code = SecretHash::of(&new.session.to_string());
        self.must(request(
            within(browser),
            &Transfer {
                code,
                challenge: None,
                organization: Default::default(),
                application: None,
            },
        ));

        match self.propose(RedeemCode { code, proof: Proof::None, new }) {
            Ok(FlowOutcome::LoggedIn { login, .. }) => started(Ok::<_, ()>(login)),
            other => panic!("no session: {other:?}"),
        }
    }

    /// User 1 has the browser's session 1 with the applications 2 and 3.
    pub(super) fn open_two_applications(&mut self) {
        self.keep_in_browser(1);
        self.open_application(1, new_session(2));
        self.open_application(1, new_session(3));
    }

    /// The numbers of the sessions of user 1.
    pub(super) fn live_sessions(&self) -> Vec<u8> {
        let is_live = |number: &u8| self.get::<Session>((user(1), session(*number))).is_some();
        let live: Vec<_> = (1..=u8::MAX).filter(is_live).collect();
        assert_eq!(live.len(), self.user(1).sessions as usize);
        live
    }

    /// As `open_two_applications`, with session 4 on another device.
    fn with_browser() -> Self {
        let mut world = Self::new();
        world.register(1).expect("a session");
        world.open_two_applications();
        started(world.log_in(1, 4, 100));
        world
    }

    fn log_in_on_page(&mut self, number: u8, id: u8, presented: (u8, u8)) -> StartedSession {
        let mut new = new_login(id, temporary(id));
        new.browser = browser_login(id, Some(presented));
        let log_in = password_login::LogIn { user: user(number), verified: 1, rehashed: None, new };
        started(self.propose(log_in))
    }
}

#[test]
fn each_end_of_a_session_reaches_exactly_its_dependents() {
    let revoke = |number| request(within(4), &Revoke { session: session(number) });
    for (name, end, left) in [
        ("logout of an application", request(within(2), &LogOut { token: None }), vec![4]),
        ("logout of the browser", request(within(1), &LogOut { token: None }), vec![4]),
        ("logout elsewhere", request(within(4), &LogOut { token: None }), vec![1, 2, 3]),
        ("revoked application", revoke(2), vec![1, 3, 4]),
        ("revoked browser", revoke(1), vec![4]),
        ("others of another device", request(within(4), &revoke_others()), vec![4]),
    ] {
        let mut world = World::with_browser();
        world.must(end);
        assert_eq!(world.live_sessions(), left, "{name}");
        assert_eq!(world.count_events("session.revoked"), 4 - left.len(), "{name}");
    }
}

#[test]
fn an_application_inherits_the_login_and_the_expiry_of_the_browser() {
    let mut world = World::with_browser();
    world.pass(DAY);
    let claims = world.open_application(1, new_session(5)).claims;
    assert_eq!((claims.session, claims.authenticated), (session(5), START));
    assert_eq!(world.count_events("user.login"), 1, "only that of the other device");
    world.pass(6 * DAY);
    world.sweep();
    assert!(world.live_sessions().is_empty());
}

#[test]
fn only_the_session_of_a_browser_issues_codes() {
    let mut world = World::with_browser();
    for number in [2, 4] {
        let transfer = Transfer {
            code: secret(1, 9),
            challenge: None,
            organization: Default::default(),
            application: None,
        };
        assert_eq!(world.propose_as(within(number), transfer), Err(Rejection::InvalidToken));
    }
}

#[test]
fn a_code_of_an_application_sets_no_cookie() {
    let mut world = World::with_browser();
    let code = secret(1, 9);
    let mut new = new_login(9, temporary(9));
    world.must(request(
        within(1),
        &Transfer { code, challenge: None, organization: Default::default(), application: None },
    ));
    new.browser = browser_login(9, None);
    let redeemed = world.propose(RedeemCode { code, proof: Proof::None, new });
    assert_eq!(redeemed, Err(Rejection::InvalidToken));
}

#[test]
fn an_application_never_displaces_its_browser() {
    let mut world = World::with_browser();
    world.open_application(1, NewSession { max: 4, ..new_session(5) });
    assert_eq!(world.live_sessions(), [1, 3, 4, 5]);
    let browser = world.get::<Session>((user(1), session(1))).expect("a session");
    assert_eq!(browser.as_browser().expect("a browser").applications, [session(3), session(5)]);
    started(world.log_in(1, 6, 3));
    assert_eq!(world.live_sessions(), [4, 6], "the end of the browser makes enough room");
}

#[test]
fn a_login_of_the_same_user_keeps_the_session_also_if_its_form_is_sent_twice() {
    let mut world = World::with_browser();
    world.pass(HOUR);
    for id in [5, 6] {
        let claims = world.log_in_on_page(1, id, (1, 1)).claims;
        assert_eq!((claims.session, claims.authenticated), (session(1), world.now));
    }
    assert_eq!(world.live_sessions(), [1, 2, 3, 4]);
    assert_eq!(world.count_events("session.created"), 4);
    world.must(request(within(1), &LogOut { token: None }));
    assert_eq!(world.live_sessions(), [4]);
}

#[test]
fn a_login_of_another_user_ends_the_session_of_a_valid_cookie() {
    let mut world = World::with_browser();
    world.register(9).expect("a session");
    world.log_in_on_page(9, 10, (1, 99));
    world.log_in_on_page(9, 11, (4, 1));
    assert_eq!(world.live_sessions(), [1, 2, 3, 4]);
    world.log_in_on_page(9, 12, (1, 1));
    assert_eq!(world.live_sessions(), [4]);
    let marker = world.get::<EndedSession>(session(2)).expect("a marker");
    assert_eq!(marker.reason, EndReason::LoggedOut);
}

#[test]
fn a_visit_extends_the_sliding_sessions_of_the_browser() {
    let mut world = World::with_browser();
    world.pass(6 * DAY);
    world.must(request(within(1), &RecordVisit { sliding_ttl_ms: Some(WEEK_MS) }));
    world.pass(6 * DAY);
    world.sweep();
    assert_eq!(world.live_sessions(), [1, 2, 3]);
}

#[test]
fn a_logout_ends_the_largest_number_of_applications_in_one_entry() {
    let mut world = World::with_browser();
    for number in 5..=500_u16 {
        let session = janua_base::ids::SessionId::new(1000, number.into());
        world.open_application(1, NewSession { session, max: 500, ..new_session(5) });
    }
    assert_eq!(world.user(1).sessions, 500);
    world.must(request(within(2), &LogOut { token: None }));
    assert_eq!(world.live_sessions(), [4]);
}

#[test]
fn a_kept_code_gains_nothing_by_a_later_login() {
    let mut world = World::with_browser();
    let code = secret(1, 9);
    world.must(request(
        within(1),
        &Transfer { code, challenge: None, organization: Default::default(), application: None },
    ));
    world.pass(Duration::from_secs(30));
    world.log_in_on_page(1, 5, (1, 1));
    let new = new_login(6, temporary(6));
    let Ok(FlowOutcome::LoggedIn { login, .. }) =
        world.propose(RedeemCode { code, proof: Proof::None, new })
    else {
        panic!("no session")
    };
    assert_eq!(started(Ok::<_, ()>(login)).claims.authenticated, START);
}

#[test]
fn a_logout_with_an_old_refresh_token_ends_only_its_session() {
    let mut world = World::with_browser();
    let log_out = LogOut { token: Some(world.presented(2)) };
    assert!(world.refresh(2, 12).is_ok() && world.refresh(12, 13).is_ok());
    assert_eq!(world.propose(log_out), Err(Rejection::TokenUsed));
    assert_eq!(world.live_sessions(), [1, 3, 4]);
    assert!(world.has_event("session.reuse_detected"));
}

#[test]
fn the_refresh_token_of_an_expired_session_logs_nobody_out() {
    let mut world = World::with_browser();
    world.open_application(1, NewSession { ttl_ms: 1000, ..new_session(5) });
    world.pass(Duration::from_secs(1));
    let log_out = LogOut { token: Some(world.presented(5)) };
    assert_eq!(world.propose(log_out), Err(Rejection::SessionExpired));
    assert!(world.live_sessions().starts_with(&[1, 2, 3]));
}

#[test]
fn a_replaced_cookie_counts_only_for_its_user_and_for_a_minute() {
    let mut world = World::with_browser();
    world.register(20).expect("a session");
    world.log_in_on_page(1, 5, (1, 1));
    world.log_in_on_page(20, 6, (1, 1));
    assert_eq!(world.live_sessions(), [1, 2, 3, 4]);
    world.pass(Duration::from_secs(61));
    world.log_in_on_page(1, 7, (1, 1));
    assert_eq!(world.live_sessions(), [1, 2, 3, 4, 7]);
}

/// The requests that replace the cookie of a browser and end the other sessions.
fn replacements(sender: u8, presented: Option<SecretHash>) -> [Request; 2] {
    let cookie = new_cookie(presented);
    [
        request(within(sender), &RevokeOthers { cookie }),
        request(within(sender), &change_password(cookie, true)),
    ]
}

fn change_password(cookie: NewCookie, log_out_others: bool) -> passwords::SetPassword {
    passwords::SetPassword { verified: Some(1), password: "new".into(), log_out_others, cookie }
}

fn cookie_of(world: &World, number: u8) -> Option<SecretHash> {
    world.get::<Session>((user(1), session(number))).expect("a session").cookie()
}

#[test]
fn a_replaced_browser_session_leaves_nothing_to_a_copy_of_its_cookie() {
    for replace in replacements(1, Some(secret(0, 1))) {
        let mut world = World::with_browser();
        let code = secret(1, 9);
        let new = new_login(6, temporary(6));
        let transfer =
            Transfer { code, challenge: None, organization: Default::default(), application: None };
        world.must(request(within(1), &transfer));
        world.pass(Duration::from_secs(1));
        world.must(replace);
        assert_eq!((world.live_sessions(), cookie_of(&world, 99)), (vec![99], Some(secret(0, 99))));
        assert_eq!(world.propose_as(within(1), transfer), Err(Rejection::SessionRevoked));
        assert!(world.propose(RedeemCode { code, proof: Proof::None, new }).is_err());
        assert_eq!(world.open_application(99, new_session(7)).claims.authenticated, START);
    }
}

#[test]
fn the_request_of_an_application_leaves_its_browser_without_a_cookie() {
    for replace in replacements(2, None) {
        let mut world = World::with_browser();
        world.must(replace);
        assert_eq!((world.live_sessions(), cookie_of(&world, 99)), (vec![2, 99], None));
        world.must(request(within(2), &LogOut { token: None }));
        assert!(world.live_sessions().is_empty());
    }
    let mut world = World::with_browser();
    assert_eq!(world.propose_as(within(2), change_password(new_cookie(None), false)), Ok(0));
    assert_eq!((world.live_sessions(), cookie_of(&world, 99)), (vec![2, 3, 4, 99], None));
}

#[test]
fn a_held_request_obtains_no_cookie_after_a_further_login() {
    let mut world = World::with_browser();
    world.log_in_on_page(1, 5, (1, 1));
    let held = RevokeOthers { cookie: new_cookie(Some(secret(0, 1))) };
    assert_eq!(world.propose_as(within(1), held), Err(Rejection::SessionRevoked));
}

#[test]
fn a_replaced_cookie_authorizes_no_command() {
    let mut world = World::with_browser();
    world.log_in_on_page(1, 5, (1, 1));
    let transfer = Transfer {
        code: secret(1, 9),
        challenge: None,
        organization: Default::default(),
        application: None,
    };
    for held in [request(within(1), &transfer), request(within(1), &Revoke { session: session(4) })]
    {
        for (cookie, rejection) in [(1, Some(Rejection::SessionRevoked)), (5, None)] {
            let by = Authorization { cookie: Some(secret(0, cookie)), ..held.principal.into() };
            assert_eq!(world.outcome_of(TENANT, by, held.command.clone()).result.err(), rejection);
        }
    }
}

#[test]
fn one_login_yields_at_most_ten_new_cookies() {
    let mut world = World::with_browser();
    let mut current = 1;
    for next in 10..=20 {
        let presented = Some(cookie_of(&world, current).expect("a cookie"));
        let cookie = NewCookie { session: session(next), hash: secret(0, next), presented };
        world.must(request(within(current), &RevokeOthers { cookie }));
        current = next;
    }
    assert_eq!(cookie_of(&world, current), None);
}

#[test]
fn the_previous_refresh_token_logs_the_browser_out_while_its_successor_is_unused() {
    let mut world = World::with_browser();
    let log_out = LogOut { token: Some(world.presented(2)) };
    assert!(world.refresh(2, 12).is_ok());
    world.pass(Duration::from_secs(11));
    assert_eq!((world.propose(log_out), world.live_sessions()), (Ok(()), vec![4]));
}
