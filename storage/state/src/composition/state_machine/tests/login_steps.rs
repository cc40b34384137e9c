//! The steps of a login under the policy of its tenant, and remembered devices.

use super::fixtures::{enable, enroll, passkey};
use super::*;
use crate::features::accounts::Create;
use crate::features::mfa::{
    Disable, Disown, Enable, EnrollAtLogin, GUESSES, NewFactor, PrepareAppAtLogin, Proof,
    RenewBackupCodes, StepUp, VerifySecondFactor,
};
use crate::features::password_login::LogIn;
use crate::features::password_reset::SendWelcome;
use crate::frame::level::Bucket;
use crate::frame::outbox::Channel;
use crate::identity::device_tokens::RemoveDevice;
use crate::identity::login_policy::{LoginPolicy, MfaPolicy};
use crate::identity::sessions::Step::{EnrollMfa, SecondFactor};
use crate::identity::sessions::{
    AcceptTerms, LoginOutcome, ReplaceTemporaryPassword, Session, Step,
};
use crate::identity::statistics;
use crate::identity::users::RequiredAction;
use crate::testing::fixtures::email_changes::limit;

const DAY: Duration = Duration::from_secs(86_400);

fn steps(outcome: Result<LoginOutcome, Rejection>) -> Result<Vec<Step>, Rejection> {
    match outcome? {
        LoginOutcome::Unfinished { steps, .. } => Ok(steps),
        other => other.into_session().map(|_| Vec::new()),
    }
}

impl World {
    /// The records that a refused login must not change: all but its event, with the counters and their expiry.
    pub(super) fn records_without_events(&self) -> BTreeMap<Vec<u8>, Vec<u8>> {
        let of_events = [
            &audit::CAPABILITY,
            &statistics::CAPABILITY,
            &crate::space::CAPABILITY,
            &expiry::CAPABILITY,
        ];
        let kinds: Vec<_> =
            of_events.iter().flat_map(|one| one.records).map(|one| one.kind).collect();
        let mut records = self.records.clone();
        records
            .retain(|key, _| record::type_of(key).is_none_or(|(_, kind)| !kinds.contains(&kind)));
        records
    }

    pub(super) fn require_mfa(&mut self, terms: Option<&str>, remember_days: u32) {
        let mut policy = LoginPolicy::default();
        (policy.login.mfa, policy.login.remember_mfa_days) = (MfaPolicy::Required, remember_days);
        policy.terms.version = terms.map(Into::into);
        self.change(|context| Ok(context.put((), &policy)?));
    }
}

fn world_with_rule(terms: Option<&str>) -> World {
    let mut world = World::new();
    world.register(1).expect("a session");
    world.require_mfa(terms, 2);
    world
}

fn prepare(world: &mut World, login: u8) -> Result<(), Rejection> {
    world
        .propose(PrepareAppAtLogin { temp_token: temporary(login), seed: encrypted(&[login]) })
        .map(drop)
}

fn confirm(world: &mut World, login: u8, seed: u8) -> Result<Vec<Step>, Rejection> {
    let factor =
        NewFactor::App { seed: encrypted(&[seed]), time_step: Some(100), backup_codes: Vec::new() };
    steps(world.propose(EnrollAtLogin {
        temp_token: temporary(login),
        factor,
        new: new_session(login),
    }))
}

fn accept(world: &mut World, login: u8, version: &str) -> Result<Vec<Step>, Rejection> {
    steps(world.propose(AcceptTerms {
        temp_token: temporary(login),
        version: version.into(),
        new: new_session(login),
    }))
}

#[test]
fn each_step_reads_the_current_factors_and_rules() {
    let world = &mut world_with_rule(Some("1"));
    assert_eq!(world.refresh(1, 9).err(), Some(Rejection::MfaRequired));
    for login in [2, 3] {
        assert_eq!(steps(world.log_in(1, login, 100)), Ok(vec![EnrollMfa, Step::AcceptTerms]));
        assert_eq!(prepare(world, login), Ok(()));
    }
    assert_eq!(accept(world, 2, "1"), Ok(vec![EnrollMfa]));
    world.require_mfa(Some("2"), 0);
    assert_eq!(confirm(world, 2, 2), Ok(vec![Step::AcceptTerms]));
    assert_eq!(prepare(world, 2), Err(Rejection::InvalidToken));
    // The other login may belong to a thief of the password.
    for rejection in
        [prepare(world, 3).err(), confirm(world, 3, 3).err(), accept(world, 3, "2").err()]
    {
        assert_eq!(rejection, Some(Rejection::MfaRequired));
    }
    assert_eq!(accept(world, 2, "1"), Err(Rejection::TermsNotCurrent));
    assert_eq!(world.count::<Session>(), 1);
    assert_eq!(accept(world, 2, "2"), Ok(vec![]));
    assert_eq!(accept(world, 2, "2"), Err(Rejection::TokenUsed));
    assert_eq!((world.count::<Session>(), world.count_events("user.terms_accepted")), (2, 2));
}

#[test]
fn a_change_of_factors_ends_a_login_that_waits_at_the_terms() {
    let renew = RenewBackupCodes {
        verified: Some(1),
        backup_codes: Vec::new(),
        proof: None,
        policy: POLICY,
    };
    let replace = Enable {
        generation: 2,
        time_step: Some(101),
        backup_codes: Vec::new(),
        policy: POLICY,
        cookie: new_cookie(None),
    };
    let proof = Proof::Totp { generation: 1, time_step: Some(102) };
    let disable = Disable { verified: Some(1), proof, policy: POLICY };
    for change in
        [request(acting(1), &renew), request(acting(1), &replace), request(acting(1), &disable)]
    {
        let world = &mut world_with_rule(Some("1"));
        world.log_in(1, 2, 100).expect("steps");
        assert_eq!(prepare(world, 2), Ok(()));
        assert_eq!(confirm(world, 2, 2), Ok(vec![Step::AcceptTerms]));
        let mut policy: LoginPolicy = world.get(()).expect("a policy");
        policy.login.mfa = MfaPolicy::Optional;
        world.change(|context| Ok(context.put((), &policy)?));
        let proof = Proof::Totp { generation: 1, time_step: Some(101) };
        let step_up = StepUp { proof, policy: POLICY, cookie: new_cookie(None) };
        world.must_all([request(acting(1), &step_up), enroll(), change]);
        assert_eq!(accept(world, 2, "1"), Err(Rejection::InvalidToken));
    }
}

#[test]
fn a_login_outlasts_the_temporary_password_that_it_replaces() {
    let world = &mut World::new();
    let required_actions = [RequiredAction::EnrollMfa, RequiredAction::SetPassword].into();
    let new = NewUser { password: Some("temporary".into()), ..new_user(1) };
    world.must(request(Principal::Operator, &Create { required_actions, ..new.into() }));
    let mail = mail(1, 40, Channel::Mail);
    let limit = limit(Bucket::EmailVerification, 1);
    let welcome = SendWelcome { user: user(1), email: email(1), mail, limit };
    world.must(request(Principal::Operator, &welcome));
    for login in [2, 3] {
        assert_eq!(steps(world.log_in(1, login, 100)), Ok(vec![EnrollMfa, Step::SetPassword]));
    }
    let replace = |login| ReplaceTemporaryPassword {
        temp_token: temporary(login),
        password: "own".into(),
        new: new_session(login),
    };
    assert_eq!(steps(world.propose(replace(2))), Ok(vec![EnrollMfa]));
    for login in [2, 3] {
        assert_eq!(steps(world.propose(replace(login))), Err(Rejection::InvalidToken));
    }
    assert_eq!(prepare(world, 2), Ok(()));
    assert_eq!(confirm(world, 2, 2), Ok(vec![]));
    assert!(world.user(1).required_actions.is_empty());
}

#[test]
fn wrong_first_codes_use_up_the_login() {
    let world = &mut world_with_rule(None);
    world.log_in(1, 2, 100).expect("steps");
    for _ in 0..GUESSES {
        assert_eq!(prepare(world, 2), Ok(()));
        assert_eq!(confirm(world, 2, 3), Err(Rejection::InvalidMfaCode));
    }
    assert_eq!(confirm(world, 2, 2), Err(Rejection::TokenUsed));
}

#[test]
fn a_user_with_only_a_passkey_presents_it_and_keeps_it() {
    let world = &mut world_with_rule(None);
    world.store_passkey(ALICE);
    assert_eq!(steps(world.log_in(1, 2, 100)), Ok(vec![SecondFactor]));
    assert_eq!(prepare(world, 2), Err(Rejection::MfaRequired));
    world.change(|context| {
        let session = context.get::<Session>((user(ALICE), session(ALICE)))?.expect("a session");
        let stepped_up = Session { stepped_up: Some(context.now), ..session };
        Ok(context.put::<Session>((stepped_up.user, stepped_up.id), &stepped_up)?)
    });
    let remove = crate::features::passkeys::Remove { id: passkey().id };
    assert_eq!(world.propose_as(acting(1), remove), Err(Rejection::LastLoginMethod));
}

#[test]
fn an_owner_who_disowns_an_app_enrols_another_one() {
    let world = &mut world_with_rule(None);
    world.must_all([enroll(), enable(100)]);
    let factors = world.get(user(1)).expect("an app");
    let factors = crate::features::mfa::Factors { unconfirmed: true, ..factors };
    world.change(|context| Ok(context.put(user(1), &factors)?));
    let reset = User { needs_kept_factor: true, ..world.user(1) };
    world.change(|context| Ok(reset.save(context)?));
    world.log_in(1, 2, 100).expect("steps");
    let disown = Disown { temp_token: temporary(2), new: new_session(2) };
    assert_eq!(steps(world.propose(disown)), Ok(vec![EnrollMfa]));
    assert_eq!((prepare(world, 2), confirm(world, 2, 2)), (Ok(()), Ok(vec![])));
}

#[test]
fn a_device_is_remembered_for_the_days_after_its_second_factor() {
    let log_in = |world: &mut World, login: u8, device: u8| {
        let mut new = new_session(login);
        new.device_token.presented = Some(token(device));
        steps(world.propose(LogIn { user: user(1), verified: 1, rehashed: None, new }))
    };
    let ends: [fn(&mut World); 4] = [
        |world| world.pass(DAY),
        |world| world.require_mfa(None, 0),
        |world| {
            world.require_mfa(None, 30);
            world.pass(DAY);
        },
        |world| world.must(request(acting(1), &RemoveDevice { device: new_session(2).device })),
    ];
    for end in ends {
        let world = &mut world_with_rule(None);
        world.must_all([enroll(), enable(100)]);
        for login in [2, 3] {
            assert_eq!(log_in(world, login, 2), Ok(vec![SecondFactor]));
            started(world.propose(VerifySecondFactor {
                temp_token: temporary(login),
                user: user(1),
                proof: Proof::Totp { generation: 1, time_step: Some(100 + u64::from(login)) },
                policy: POLICY,
                new: NewSession { remembers_device: login == 3, ..new_session(login) },
            }));
        }
        assert_eq!(log_in(world, 4, 2), Ok(vec![SecondFactor]), "a copy of the former token");
        world.pass(DAY);
        assert_eq!(log_in(world, 5, 3), Ok(vec![]));
        end(world);
        assert_eq!(log_in(world, 6, 5), Ok(vec![SecondFactor]));
    }
}
