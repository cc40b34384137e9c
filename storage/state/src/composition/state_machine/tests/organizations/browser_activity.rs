//! The idle timeout of an organization, for a browser and its applications.

use super::super::browser_sessions::within;
use super::rules::{configure, verify_domain};
use super::*;
use crate::identity::sessions::{Expire, LogOut, RecordVisit, SelectOrganization};
use crate::identity::users::{Activity, RecordActivity};

/// Less than the timeout, and more than half of it.
const PAUSE: Duration = Duration::from_secs(500);

fn with_timeout(is_managed: bool) -> World {
    let mut world = World::with_organization(&[]);
    if is_managed {
        verify_domain(&mut world);
    }
    configure(&mut world, |settings| settings.session_timeout = Some(Some(600)));
    world.open_two_applications();
    world
}

fn use_application(world: &mut World, number: u8) {
    world.pass(PAUSE);
    let activity = vec![Activity { user: user(1), session: session(number), seen: world.now }];
    world.propose(RecordActivity { activity }).expect("an activity");
}

fn visit(world: &mut World) {
    world.pass(PAUSE);
    world.must(request(within(1), &RecordVisit { sliding_ttl_ms: None }));
}

/// Ends the sessions that are idle, and returns the others.
fn active(world: &mut World) -> Vec<u8> {
    for number in 1..=3 {
        let expired = world.propose(Expire { user: user(1), session: session(number) });
        assert!(matches!(expired, Ok(()) | Err(Rejection::SessionStillValid)), "{expired:?}");
    }
    world.live_sessions()
}

#[test]
fn activity_of_an_application_counts_for_its_browser_and_revives_no_other() {
    let mut world = with_timeout(true);
    use_application(&mut world, 2);
    use_application(&mut world, 2);
    visit(&mut world);
    assert_eq!(active(&mut world), [1, 2]);
}

#[test]
fn activity_of_a_browser_counts_for_its_applications() {
    let mut world = with_timeout(true);
    visit(&mut world);
    visit(&mut world);
    assert_eq!(active(&mut world), [1, 2, 3]);
    world.pass(2 * PAUSE);
    assert!(active(&mut world).is_empty());
}

#[test]
fn a_new_application_does_not_escape_the_timeout_of_a_guest() {
    let mut world = with_timeout(false);
    world.pass(2 * PAUSE);
    let new = new_session(4);
    let select = SelectOrganization { access: new.access.clone() };
    assert_eq!(world.open_application(1, new).claims.organization, None);
    assert_eq!(world.act(within(4), select).err(), Some(Rejection::SessionTimedOut));
}

#[test]
fn a_longer_timeout_revives_no_session_that_was_reported_as_expired() {
    let mut world = with_timeout(true);
    world.pass(2 * PAUSE);
    assert_eq!(world.refresh(2, 12).err(), Some(Rejection::SessionExpired));
    let log_out = LogOut { token: Some(world.presented(3)) };
    assert_eq!(world.propose(log_out), Err(Rejection::SessionExpired));
    assert_eq!(world.live_sessions(), [1]);
}

#[test]
fn one_entry_records_the_activity_of_several_users_and_sessions() {
    let mut world = with_timeout(true);
    world.register(9).expect("a session");
    world.pass(PAUSE);
    let sessions = [(1, 2), (9, 9), (8, 8), (1, 3)];
    let seen = world.now;
    let activity = sessions.map(|(of, id)| Activity { user: user(of), session: session(id), seen });
    world.propose(RecordActivity { activity: activity.into() }).expect("an activity");
    world.pass(PAUSE);
    assert_eq!(active(&mut world), [1, 2, 3]);
    assert_eq!([1, 9].map(|number| world.user(number).profile.last_active), [seen; 2]);
}
