//! The rules of an organization apply to the requests of a guest in it, and to nothing else.

use super::rules::configure;
use super::*;
use crate::identity::organizations::SettingsChanges;
use crate::identity::sessions::{Expire, SelectOrganization};
use crate::identity::users::{Activity, RecordActivity};

type Rule = fn(&mut SettingsChanges);

/// The rules that reject a session with a password and without an IP address.
const RULES: [(Rule, Rejection); 3] = [
    (|settings| settings.sso_required = Some(true), Rejection::SsoRequired),
    (|settings| settings.mfa_required = Some(true), Rejection::MfaRequired),
    (
        |settings| settings.allowed_ip_ranges = Some(vec!["10.0.0.0/8".into()]),
        Rejection::IpNotAllowed,
    ),
];

impl World {
    /// Sends a request in organization 1.
    fn enter_organization(&mut self, principal: Principal) -> Result<(), Rejection> {
        let access = AccessGrant { token_id: [0; 16], ttl_ms: 3_600_000 };
        self.act(principal, SelectOrganization { access }).map(drop)
    }

    fn be_active(&mut self, number: u8) {
        let activity = Activity { user: user(number), session: session(number), seen: self.now };
        self.propose(RecordActivity { activity: vec![activity] }).expect("an activity");
    }
}

#[test]
fn a_guest_logs_in_and_receives_a_token_without_the_organization_that_would_reject_it() {
    for (rule, rejection) in RULES {
        let mut world = World::with_organization(&[ADMIN]);
        assert_eq!(world.refresh(2, 11).expect("a session").claims.organization, Some(org(1)));
        configure(&mut world, rule);
        assert_eq!(started(world.log_in(2, 6, 100)).claims.organization, None);
        assert_eq!(world.refresh(11, 12).expect("a session").claims.organization, None);
        assert_eq!(world.enter_organization(acting(2)), Err(rejection));
    }
}

#[test]
fn a_guest_accepts_an_invitation_to_single_sign_on_with_a_password() {
    let mut world = World::with_organization(&[]);
    world.register(2).expect("a session");
    configure(&mut world, |settings| settings.sso_required = Some(true));
    world.act(Principal::Operator, invite(2, MEMBER, 50)).expect("an invitation");
    world.act(Principal::Operator, invite(9, MEMBER, 51)).expect("an invitation");
    world.propose_as(Principal::Anonymous, register_by(9, 51, 9)).expect("an account");
    world.propose_as(acting(2), accept(2, 50)).expect("a membership");
}

#[test]
fn an_inactive_session_of_a_guest_loses_the_organization_until_the_next_login() {
    let mut world = World::with_organization(&[MEMBER, MEMBER]);
    configure(&mut world, |settings| settings.session_timeout = Some(Some(600)));
    world.pass(Duration::from_secs(600));
    world.be_active(1);
    world.pass(Duration::from_secs(120));
    assert_eq!(world.enter_organization(acting(1)), Ok(()));
    assert_eq!(world.enter_organization(acting(2)), Err(Rejection::SessionTimedOut));
    let expire = Expire { user: user(2), session: session(2) };
    assert_eq!(world.propose(expire), Err(Rejection::SessionStillValid), "the session continues");
    world.be_active(2);
    assert_eq!(world.refresh(3, 13).expect("a session").claims.organization, None);
    for number in [2, 3] {
        assert_eq!(world.enter_organization(acting(number)), Err(Rejection::SessionTimedOut));
    }
    assert_eq!(started(world.log_in(2, 6, 100)).claims.organization, Some(org(1)));
}

#[test]
fn a_new_timeout_does_not_count_the_time_in_which_activity_was_not_recorded() {
    let mut world = World::with_organization(&[]);
    world.pass(Duration::from_secs(3540));
    configure(&mut world, |settings| settings.session_timeout = Some(Some(60)));
    assert_eq!(world.enter_organization(acting(1)), Ok(()));
}

#[test]
fn a_last_owner_whom_the_rules_lock_out_can_leave_or_delete_the_account() {
    let leave = request(acting(1), &Leave { organization: org(1) });
    let delete = request(acting(1), &DeleteOwnAccount { verified: Some(1) });
    for (rule, _) in RULES {
        for escape in [&leave, &delete] {
            let mut world = World::with_organization(&[MEMBER]);
            assert_eq!(world.send(escape.clone()), Err(Rejection::LastOwner));
            configure(&mut world, rule);
            assert_eq!(world.send(escape.clone()), Ok(()));
            assert!(world.member(1).is_none());
            world.act(Principal::Operator, Transfer { user: user(2) }).expect("a new owner");
            assert_eq!(world.member(2).expect("a member").role, OWNER);
        }
    }
}

#[test]
fn a_longer_timeout_restores_no_access() {
    for later in [Some(7200), None] {
        let mut world = World::with_organization(&[MEMBER]);
        configure(&mut world, |settings| settings.session_timeout = Some(Some(600)));
        world.pass(Duration::from_secs(600));
        world.be_active(1);
        world.pass(Duration::from_secs(120));
        configure(&mut world, |settings| settings.session_timeout = Some(later));
        world.be_active(2);
        world.pass(HOUR);
        assert_eq!(world.enter_organization(acting(1)), Ok(()));
        assert_eq!(world.enter_organization(acting(2)), Err(Rejection::SessionTimedOut));
    }
}
