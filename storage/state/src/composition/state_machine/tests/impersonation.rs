//! Impersonation: its lifetime, its commands, and its end with the authority of the acting party.

use super::browser_sessions::{browser_login, within};
use super::*;
use crate::features::password_login;
use crate::frame::capability::registry;
use crate::identity::api_keys;
use crate::identity::login_policy::LoginPolicy;
use crate::identity::organizations::Create;
use crate::identity::sessions::impersonation::{
    ImpersonationLink, MAX_OPEN, RequestImpersonation, StartImpersonation,
};
use crate::identity::sessions::{Impersonation, RecordVisit, Session};
use crate::testing::fixtures::key_management::id;
use crate::testing::fixtures::organizations::{has_origin, names};

fn link(number: u8) -> RequestImpersonation {
    let link = ImpersonationLink {
        user: user(1),
        session: session(number),
        reason: "Ticket".into(),
        ttl: 600,
        redirect_url: None,
    };
    RequestImpersonation { token: secret(7, number), link }
}

fn start(number: u8, max: u32) -> StartImpersonation {
    let new = NewSession { browser: browser_login(number, None), max, ..new_session(number) };
    StartImpersonation { token: secret(7, number), new }
}

/// A key impersonates user 1 in the browser's session 2, with the application 3. Both exceed the user's limit.
fn impersonated() -> (World, Principal) {
    let mut world = World::new();
    world.register(1).expect("a session");
    let key = world.secret_key(&["users:impersonate"]);
    assert_eq!(world.propose_as(key, link(2)), Err(Rejection::ImpersonationDisabled));
    let mut policy = LoginPolicy::default();
    policy.impersonation.enabled = true;
    world.change(|context| Ok(context.put::<LoginPolicy>((), &policy)?));
    world.must_all([request(key, &link(2)), request(Principal::Anonymous, &start(2, 1))]);
    world.open_application(2, NewSession { max: 1, ..new_session(3) });
    assert_eq!(world.live_sessions(), [1, 2, 3]);
    (world, key)
}

#[test]
fn an_organization_reads_no_origin_of_an_impersonator() {
    let (mut world, key) = impersonated();
    let organization = new_organization(org(ACME), ACME);
    let create = Create { organization, has_derived_slug: false, owner: None };
    world.propose_as(acting(ALICE), create).expect("an organization");
    world.set_domain(true);
    world.move_to("192.0.2.7");
    let seen = world.seen_by(ACME, |world| {
        world.must_all([request(key, &link(4)), request(Principal::Anonymous, &start(4, 9))]);
    });
    assert!(names(&seen).contains(&"user.impersonation_started"), "{seen:?}");
    assert!(!seen.iter().any(has_origin), "{seen:?}");
    assert!(world.all_events().last().is_some_and(has_origin), "the tenant reads everything");
}

#[test]
fn a_link_works_once_within_a_minute_and_nothing_prolongs_its_sessions() {
    let (mut world, key) = impersonated();
    let end = world.now.after(Duration::from_secs(600));
    assert_eq!(world.propose(start(2, 9)), Err(Rejection::TokenUsed));
    world.must(request(key, &link(4)));
    world.now = world.now.after(Duration::from_secs(60));
    assert_eq!(world.propose(start(4, 9)), Err(Rejection::InvalidToken));

    world.now = world.now.after(Duration::from_secs(400));
    let sliding_ttl_ms = Some(WEEK_MS);
    world.must(request(within(2), &RecordVisit { sliding_ttl_ms }));
    let refresh = Refresh { sliding_ttl_ms, ..world.refresh_command(3, 30) };
    let claims = world.propose(refresh).expect("tokens").claims;
    assert_eq!((claims.expires, claims.impersonator), (end, key.name()));
    assert_eq!(world.get::<Session>((user(1), session(2))).map(|one| one.expires), Some(end));
}

#[test]
fn an_impersonated_session_proposes_only_the_listed_commands() {
    let commands = registry().capabilities().flat_map(|one| one.commands);
    let allowed: Vec<_> =
        commands.filter(|one| one.allows_impersonation).map(|one| one.name).collect();
    assert_eq!(
        allowed,
        [
            "sessions.log_out",
            "sessions.transfer",
            "sessions.select_organization",
            "sessions.record_visit"
        ]
    );
    let (mut world, _) = impersonated();
    for number in [2, 3] {
        assert_eq!(
            world.propose_as(within(number), revoke_others()),
            Err(Rejection::ImpersonationNotAllowed)
        );
    }
}

#[test]
fn a_login_of_the_user_in_that_browser_ends_the_impersonation() {
    let (mut world, _) = impersonated();
    let new = NewSession { browser: browser_login(5, Some((2, 2))), ..new_session(5) };
    started(world.propose(password_login::LogIn {
        user: user(1),
        verified: 1,
        rehashed: None,
        new,
    }));
    assert_eq!(world.live_sessions(), [1, 5]);
    assert_eq!(world.list::<Impersonation>(()), []);
}

#[test]
fn one_entry_ends_the_largest_number_of_impersonations() {
    let (mut world, key) = impersonated();
    for number in (4..=u8::MAX).take(MAX_OPEN - 1) {
        world.must_all([
            request(key, &link(number)),
            request(Principal::Anonymous, &start(number, 500)),
        ]);
        let session = janua_base::ids::SessionId::new(999, number.into());
        world.open_application(number, NewSession { session, max: 600, ..new_session(number) });
    }
    assert_eq!(world.propose_as(key, link(255)), Err(Rejection::TooMany));
    world.must(request(Principal::Operator, &api_keys::Revoke { id: id(201) }));
    let mut left = world.list::<Session>(());
    left.retain(Session::is_impersonated);
    assert!(!left.is_empty(), "the removal continues in steps");
    assert!(left.iter().all(|one| one.require_renewable(&world.view(), world.now).is_err()));
}
