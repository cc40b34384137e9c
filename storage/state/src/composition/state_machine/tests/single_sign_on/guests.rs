//! Logins of guests with the connection of an organization, and their restricted sessions.

use super::super::browser_sessions::browser_login;
use super::super::fixtures::{enable, enroll};
use super::*;
use crate::features::mfa::{self, VerifySecondFactor};
use crate::features::upstream::LinkIdentity;
use crate::frame::permission::Permissions;
use crate::identity::organizations::{AddMember, Leave, RemoveMember};
use crate::identity::sessions::{LogOut, SelectOrganization, Session};
use crate::identity::users::DeleteOwnAccount;
use crate::testing::fixtures::accounts::provider_login;

/// The guest in the session that the connection has started.
fn restricted() -> Principal {
    Principal::User { user: user(1), session: session(5) }
}

/// The account of the guest at the provider of organization 1.
fn guest() -> Account {
    Account { email: Some(email(1)), ..employee(1, "guest") }
}

impl World {
    fn add_guest(&mut self, number: u8) {
        let permissions = Permissions::default();
        self.set_up(number, AddMember { user: user(1), role: ADMIN, permissions });
    }

    /// User 1 is a guest in both organizations, and has linked the connection of the first.
    fn with_linked_guest() -> Self {
        let mut world = Self::with_connections();
        world.register(1).expect("a session");
        world.add_guest(1);
        world.add_guest(2);
        world
            .propose_as(acting(1), LinkIdentity { account: guest(), tokens: None })
            .expect("a link");
        world
    }

    fn select(&mut self, principal: Principal, number: u8) -> Result<(), Rejection> {
        let access = AccessGrant { token_id: [0; 16], ttl_ms: 3_600_000 };
        self.act_in(principal, number, SelectOrganization { access }).map(drop)
    }

    fn suspend_guest(&mut self) {
        let member = self.get::<Member>((organization(1), user(1))).expect("a member");
        self.change(|context| member.set_suspended(context, true));
    }
}

#[test]
fn only_an_active_member_links_a_connection() {
    let mut world = World::with_connections();
    world.register(1).expect("a session");
    let link = |world: &mut World| {
        world.propose_as(acting(1), LinkIdentity { account: guest(), tokens: None }).err()
    };
    assert_eq!(link(&mut world), Some(Rejection::MembershipRequired));
    world.add_guest(1);
    assert_eq!(world.enter(5, guest()).err(), Some(Rejection::AddressNotManaged), "no link yet");
    world.suspend_guest();
    assert_eq!(link(&mut world), Some(Rejection::AccountSuspended));
}

#[test]
fn a_user_with_a_passkey_presents_it_before_linking_a_connection() {
    let mut world = World::with_member(ADMIN);
    world.store_passkey(ALICE);
    let link = LinkIdentity { account: guest(), tokens: None };
    assert_eq!(world.propose_as(acting(1), link).err(), Some(Rejection::StepUpRequired));
}

#[test]
fn the_session_of_a_guest_acts_only_in_the_organization_of_its_connection() {
    let mut world = World::with_linked_guest();
    let claims = world.enter(5, guest()).expect("a session").claims;
    assert_eq!((claims.user, claims.organization), (user(1), Some(organization(1))));
    assert_eq!(world.refresh(5, 6).expect("a session").claims.organization, Some(organization(1)));
    assert_eq!(world.select(restricted(), 1), Ok(()));
    assert_eq!(world.select(restricted(), 2), Err(Rejection::RestrictedSession));
    for denied in [
        request(restricted(), &revoke_others()),
        request(restricted(), &DeleteOwnAccount { verified: Some(1) }),
        request(restricted(), &Leave { organization: organization(2) }),
    ] {
        assert_eq!(world.send(denied), Err(Rejection::RestrictedSession));
    }
    assert_eq!(world.propose_as(restricted(), LogOut { token: None }), Ok(()));
}

#[test]
fn a_restricted_session_receives_no_token_that_the_organization_would_reject() {
    let mut world = World::with_linked_guest();
    world.enter(5, guest()).expect("a session");
    world.suspend_guest();
    assert_eq!(world.refresh(5, 6).err(), Some(Rejection::AccountSuspended));
    assert_eq!(world.enter(7, guest()).err(), Some(Rejection::AccountSuspended));
}

#[test]
fn the_link_and_the_restricted_sessions_end_with_the_membership() {
    let mut world = World::with_linked_guest();
    world.enter(5, guest()).expect("a session");
    world.set_up(1, RemoveMember { user: user(1) });
    assert_eq!(world.refresh(5, 6).err(), Some(Rejection::SessionRevoked));
    assert_eq!(world.user(1).sessions, 1);
    world.add_guest(1);
    assert_eq!(world.enter(7, guest()).err(), Some(Rejection::AddressNotManaged));
}

#[test]
fn a_restricted_browser_restricts_new_applications_and_does_not_end_earlier_ones() {
    let mut world = World::with_linked_guest();
    world.open_two_applications();
    let mut new = new_login(4, temporary(4));
    new.browser = browser_login(4, Some((1, 1)));
    let login = CompleteProviderLogin {
        account: guest(),
        new_user: user(4),
        may_register: false,
        needs_verified_email: false,
        notice: notice(),
        next: NextStep::LogIn(new),
        tokens: None,
    };
    world.propose(login).expect("a login");
    world.open_application(4, new_session(5));
    assert_eq!(world.select(restricted(), 2), Err(Rejection::RestrictedSession));
    world.set_up(1, RemoveMember { user: user(1) });
    assert_eq!(world.live_sessions(), [1, 2, 3]);
}

#[test]
fn the_logins_of_a_provider_displace_no_other_session_of_a_guest() {
    let mut world = World::with_linked_guest();
    for number in 2..=120 {
        world.enter(number, guest()).expect("a session");
    }
    started(world.log_in(1, 121, 100));
    assert_eq!(world.user(1).sessions, 100);
    assert!(world.get::<Session>((user(1), session(1))).is_some());
}

#[test]
fn a_restricted_login_at_the_limit_displaces_only_restricted_sessions() {
    let mut world = World::with_linked_guest();
    for number in 2..=100 {
        started(world.log_in(1, number, 100));
    }
    for number in [101, 102] {
        world.enter(number, guest()).expect("a session");
    }
    let is_live = |number| world.get::<Session>((user(1), session(number))).is_some();
    assert_eq!([1, 101, 102].map(is_live), [true, false, true]);
}

#[test]
fn auth_time_is_that_of_the_provider_and_never_in_the_future() {
    let mut world = World::with_linked_guest();
    world.pass(HOUR);
    for (number, reported, expected) in [(5, START, START), (6, START.after(DAY), world.now)] {
        let account = Account { auth_time: Some(reported), ..guest() };
        assert_eq!(world.enter(number, account).expect("a session").claims.authenticated, expected);
    }
}

#[test]
fn wrong_codes_after_the_login_of_a_provider_do_not_lock_the_second_factor_elsewhere() {
    let mut world = World::with_linked_guest();
    world.must_all([enroll(), enable(100)]);
    let answer = |world: &mut World, number, time_step| {
        let proof = mfa::Proof::Totp { generation: 1, time_step };
        let temp_token = temporary(number);
        let new = new_session(number);
        world
            .propose(VerifySecondFactor { temp_token, user: user(1), proof, policy: POLICY, new })
            .map(drop)
    };
    let next = NextStep::LogIn(new_login(5, temporary(5)));
    let login = CompleteProviderLogin { account: guest(), ..provider_login(next) };
    world.propose(login).expect("a temporary token");
    for _ in 0..POLICY.attempts {
        assert_eq!(answer(&mut world, 5, None), Err(Rejection::InvalidMfaCode));
    }
    assert!(requires_mfa(&world.log_in(1, 6, 100)));
    assert_eq!(answer(&mut world, 6, Some(101)), Ok(()));
}

#[test]
fn the_provider_of_a_guest_enrols_no_factor() {
    let mut world = World::with_linked_guest();
    world.require_mfa(None, 0);
    assert_eq!(world.enter(5, guest()), Err(Rejection::MfaRequired));
    assert!(world.has_event("user.login_failed"));
}
