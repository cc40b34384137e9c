//! Second factors and passkeys.

use janua_base::ids::CredentialId;

use super::*;
use crate::features::mfa::{
    Disable, Enable, Enroll, Factors, FailedCodes, GUESSES, Proof, StepUp, VerifySecondFactor,
};
use crate::features::passkeys;
use crate::features::passkeys::{
    AllowedUser, Assertion, Begin, CHALLENGE_TTL_MS, Ceremony, CeremonyPurpose, CredentialOwner,
};
use crate::frame::notice::NoticeKind;
use crate::identity::sessions::{LoginOutcome, VERIFICATION_TTL};
use crate::identity::users::{DeleteOwnAccount, Passkey};

const CODE: SecretHash = SecretHash([77; 32]);
const WRONG: Proof = Proof::Totp { generation: 1, time_step: None };
const WRONG_CODE: Rejection = Rejection::InvalidMfaCode;

fn totp(time_step: u64) -> Proof {
    Proof::Totp { generation: 1, time_step: Some(time_step) }
}

fn step_up(proof: Proof) -> StepUp {
    StepUp { proof, policy: POLICY, cookie: new_cookie(None) }
}

fn passkey(number: u8) -> Passkey {
    Passkey {
        id: CredentialId::new(START.unix_ms(), u128::from(number)),
        user: user(1),
        credential: vec![number; 32],
        name: "Passkey".into(),
        verifier: "{}".into(),
        counter: 3,
        backup_eligible: false,
        backed_up: false,
        transports: Vec::new(),
        needs_first_factor: false,
        user_handle: None,
        created: START,
        last_used: None,
    }
}

impl World {
    fn enroll(&mut self) -> Result<(), Rejection> {
        self.propose_as(acting(1), Enroll { verified: Some(1), seed: encrypted(b"seed") })
    }

    /// User 1 with an app whose code of step 100 was presented, and a backup code.
    fn with_app() -> Self {
        let mut world = Self::new();
        world.register(1).expect("a session");
        assert_eq!(world.enroll(), Ok(()));
        assert_eq!(world.enable(1, 100), Ok(()));
        world
    }

    fn enable(&mut self, generation: u32, time_step: u64) -> Result<(), Rejection> {
        let time_step = Some(time_step);
        let enable = Enable {
            generation,
            time_step,
            backup_codes: vec![CODE],
            policy: POLICY,
            cookie: new_cookie(None),
        };
        self.propose_as(acting(1), enable)
    }

    /// Presents the password, and receives a temporary token.
    fn present_password(&mut self, number: u8) {
        let outcome = self.log_in(1, number, 100);
        assert!(requires_mfa(&outcome), "{outcome:?}");
    }

    fn answer(
        &mut self,
        temp_token: SecretHash,
        session: u8,
        proof: Proof,
    ) -> Result<StartedSession, Rejection> {
        let new = new_session(session);
        self.propose(VerifySecondFactor { temp_token, user: user(1), proof, policy: POLICY, new })?
            .into_session()
    }

    fn begin_ceremony(&mut self, challenge: SecretHash, purpose: CeremonyPurpose) {
        let ceremony = Ceremony { purpose, state: encrypted(b"state") };
        assert_eq!(self.propose(Begin { challenge, ceremony }), Ok(()));
    }

    fn register_passkey(&mut self, number: u8) -> Result<Passkey, Rejection> {
        self.register_passkey_as(number, passkey(number))
    }

    fn register_passkey_as(&mut self, number: u8, passkey: Passkey) -> Result<Passkey, Rejection> {
        let challenge = SecretHash([number; 32]);
        self.begin_ceremony(
            challenge,
            CeremonyPurpose::Register { user: user(1), session: session(1) },
        );
        self.propose_as(
            acting(1),
            passkeys::Register { challenge, passkey, cookie: new_cookie(None) },
        )
    }

    fn log_in_with_passkey(
        &mut self,
        number: u8,
        challenge: u8,
        counter: u32,
    ) -> Result<LoginOutcome, Rejection> {
        self.log_in_with_passkey_in(TENANT, number, challenge, counter)
    }

    fn log_in_with_passkey_in(
        &mut self,
        tenant: TenantNumber,
        number: u8,
        challenge: u8,
        counter: u32,
    ) -> Result<LoginOutcome, Rejection> {
        let assertion = Assertion {
            challenge: SecretHash([challenge; 32]),
            user: user(1),
            id: passkey(number).id,
            counter,
            backed_up: false,
            verifier: "{}".into(),
        };
        let new = new_login(challenge, temporary(challenge));
        self.propose_for(tenant, passkeys::LogIn { assertion, new })
    }
}

#[test]
fn a_time_step_is_accepted_once_and_no_earlier_one_after_it() {
    let mut world = World::with_app();
    for (number, time_step) in [(1, 100), (2, 99)] {
        world.present_password(number);
        assert_eq!(world.answer(temporary(number), number, totp(time_step)), Err(WRONG_CODE));
    }
    assert!(world.answer(temporary(1), 10, totp(101)).is_ok());
    assert_eq!(world.answer(temporary(2), 11, totp(101)), Err(WRONG_CODE));
    assert!(world.answer(temporary(2), 11, totp(102)).is_ok());
}

#[test]
fn codes_of_a_replaced_app_are_wrong() {
    let mut world = World::with_app();
    world.present_password(1);
    assert_eq!(world.enroll(), Ok(()));
    assert_eq!(world.enable(1, 101), Err(WRONG_CODE));
    assert_eq!(world.enable(2, 101), Ok(()));
    assert_eq!(world.answer(temporary(1), 10, totp(150)), Err(WRONG_CODE));
}

#[test]
fn wrong_codes_use_up_a_token_and_lock_codes_for_the_user() {
    let mut world = World::with_app();
    world.present_password(1);
    world.present_password(2);
    for _ in 0..GUESSES {
        assert_eq!(world.answer(temporary(1), 10, WRONG), Err(WRONG_CODE));
    }
    assert_eq!(world.answer(temporary(1), 10, totp(101)), Err(Rejection::TokenUsed));
    let locked = Rejection::AccountLocked { retry_after: POLICY.duration };
    assert_eq!(world.answer(temporary(2), 10, totp(101)), Err(locked.clone()));
    assert_eq!(world.answer(temporary(2), 10, Proof::BackupCode(CODE)), Err(locked.clone()));
    assert_eq!(world.propose_as(acting(1), step_up(totp(101))), Err(locked.clone()));
    let disable = Disable { verified: Some(1), proof: totp(101), policy: POLICY };
    assert_eq!(world.propose_as(acting(1), disable), Err(locked.clone()));
    // A valid password does not unlock codes.
    world.present_password(3);
    assert_eq!(world.answer(temporary(3), 10, totp(101)), Err(locked));
    world.pass(POLICY.duration);
    world.present_password(4);
    assert!(world.answer(temporary(4), 10, totp(101)).is_ok());
    assert_eq!(world.count_events("user.account_locked"), 1);
}

#[test]
fn locks_of_codes_grow_until_a_valid_code_and_the_first_one_has_a_notice() {
    let mut world = World::with_app();
    let count_notices = |world: &World| {
        world.notices().iter().filter(|notice| notice.kind == NoticeKind::CodesLocked).count()
    };
    let lock = |world: &mut World, number: u8, minutes: u64| {
        world.present_password(number);
        for _ in 0..GUESSES {
            assert_eq!(world.answer(temporary(number), 100, WRONG), Err(WRONG_CODE));
        }
        let duration = Duration::from_secs(60 * minutes);
        let until = world.view().codes_locked_until(user(1), world.now).expect("no fault");
        assert_eq!(until, Some(world.now.after(duration)));
        world.pass(duration);
        world.sweep();
    };
    for (number, minutes) in (1..).zip([15, 30, 60, 120, 240, 480, 960, 1440, 1440]) {
        lock(&mut world, number, minutes);
    }
    assert_eq!(count_notices(&world), 1);
    world.present_password(20);
    assert!(world.answer(temporary(20), 20, totp(101)).is_ok());
    lock(&mut world, 21, 15);
    assert_eq!(count_notices(&world), 2);
}

#[test]
fn slow_guesses_lock_codes_too() {
    let mut world = World::with_app();
    for number in 1..=5 {
        world.pass(HOUR);
        world.present_password(number);
        assert_eq!(world.answer(temporary(number), 10, WRONG), Err(WRONG_CODE));
    }
    assert_eq!(world.count_events("user.account_locked"), 1);
}

#[test]
fn a_temporary_token_expires_after_five_minutes() {
    let mut world = World::with_app();
    world.present_password(1);
    world.pass(Duration::from_secs(300));
    assert_eq!(world.answer(temporary(1), 10, totp(101)), Err(Rejection::InvalidToken));
}

#[test]
fn a_backup_code_is_accepted_once() {
    let mut world = World::with_app();
    world.present_password(1);
    world.present_password(2);
    assert!(world.answer(temporary(1), 10, Proof::BackupCode(CODE)).is_ok());
    assert_eq!(world.answer(temporary(2), 11, Proof::BackupCode(CODE)), Err(WRONG_CODE));
}

#[test]
fn a_pending_enrolment_expires() {
    let mut world = World::new();
    world.register(1).expect("a session");
    assert_eq!(world.enroll(), Ok(()));
    world.pass(HOUR);
    assert_eq!(world.enable(1, 200), Err(Rejection::NotFound));
    assert!(!world.user(1).profile.mfa_enabled);
}

#[test]
fn a_signature_counter_must_increase() {
    let mut world = World::new();
    world.register(1).expect("a session");
    assert!(world.register_passkey(1).is_ok());
    for challenge in 10..15 {
        world.begin_ceremony(SecretHash([challenge; 32]), CeremonyPurpose::LogIn(AllowedUser::Any));
    }
    started(world.log_in_with_passkey(1, 10, 5));
    for (challenge, counter) in [(11, 4), (12, 5), (13, 0)] {
        let refused = world.log_in_with_passkey(1, challenge, counter);
        assert_eq!(refused, Err(Rejection::InvalidCredentials), "{counter}");
        let again = world.log_in_with_passkey(1, challenge, 9);
        assert_eq!(again, Err(Rejection::TokenUsed), "a challenge is for one attempt");
    }
    started(world.log_in_with_passkey(1, 14, 6));
    assert_eq!(world.list::<Passkey>(user(1))[0].counter, 6);
    assert_eq!(world.count_events("user.login_failed"), 3);
}

#[test]
fn a_challenge_is_for_one_aim_and_one_user_and_expires() {
    let mut world = World::new();
    world.register(1).expect("a session");
    assert!(world.register_passkey(1).is_ok());
    let invalid = Err(Rejection::InvalidToken);
    world.begin_ceremony(SecretHash([10; 32]), CeremonyPurpose::SecondFactor(temporary(1)));
    assert_eq!(world.log_in_with_passkey(1, 10, 5), invalid);
    let foreign = Err(Rejection::InvalidCredentials);
    world.begin_ceremony(SecretHash([11; 32]), CeremonyPurpose::LogIn(AllowedUser::User(user(2))));
    assert_eq!(world.log_in_with_passkey(1, 11, 5), foreign);
    world.begin_ceremony(SecretHash([12; 32]), CeremonyPurpose::LogIn(AllowedUser::None));
    assert_eq!(world.log_in_with_passkey(1, 12, 5), foreign);
    world.begin_ceremony(SecretHash([13; 32]), CeremonyPurpose::LogIn(AllowedUser::User(user(1))));
    world.pass(Duration::from_millis(CHALLENGE_TTL_MS));
    assert_eq!(world.log_in_with_passkey(1, 13, 5), invalid);
    assert_eq!(world.log_in_with_passkey(1, 99, 5), invalid);
}

#[test]
fn a_passkey_and_its_challenge_belong_to_one_tenant() {
    let mut world = World::new();
    world.register(1).expect("a session");
    assert!(world.register_passkey(1).is_ok());
    let challenge = SecretHash([10; 32]);
    world.begin_ceremony(challenge, CeremonyPurpose::LogIn(AllowedUser::Any));
    let other = TenantNumber(2);
    let refused = world.log_in_with_passkey_in(other, 1, 10, 5);
    assert_eq!(refused, Err(Rejection::InvalidToken), "the challenge is unknown there");
    let ceremony =
        Ceremony { purpose: CeremonyPurpose::LogIn(AllowedUser::Any), state: encrypted(b"state") };
    assert_eq!(world.propose_for(other, Begin { challenge, ceremony }), Ok(()));
    let refused = world.log_in_with_passkey_in(other, 1, 10, 5);
    assert_eq!(refused, Err(Rejection::InvalidCredentials), "and so is the passkey");
    let there = View::new(&world.records, other);
    assert_eq!(there.passkey_by_credential(&passkey(1).credential).expect("no fault"), None);
    started(world.log_in_with_passkey(1, 10, 5));
}

#[test]
fn a_credential_belongs_to_one_account() {
    let mut world = World::new();
    world.register(1).expect("a session");
    assert!(world.register_passkey(1).is_ok());
    let same = Passkey { id: CredentialId::new(START.unix_ms(), 50), ..passkey(1) };
    assert_eq!(world.register_passkey_as(50, same), Err(Rejection::CredentialExists));
}

#[test]
fn a_deleted_account_leaves_no_factors() {
    let mut world = World::with_app();
    assert!(world.register_passkey(1).is_ok());
    world.present_password(1);
    assert_eq!(world.answer(temporary(1), 10, WRONG), Err(WRONG_CODE));
    let delete = DeleteOwnAccount { verified: Some(1) };
    assert_eq!(world.propose_as(acting(1), delete), Ok(()));
    assert_eq!((world.count::<Factors>(), world.count::<FailedCodes>()), (0, 0));
    assert_eq!((world.count::<Passkey>(), world.count::<CredentialOwner>()), (0, 0));
    assert_eq!(world.answer(temporary(1), 10, totp(101)), Err(Rejection::InvalidToken));
}

#[test]
fn a_code_that_has_raised_a_session_cannot_disable_the_app() {
    let mut world = World::with_app();
    world.propose_as(acting(1), step_up(totp(101))).expect("a new code");
    let disable = |step| Disable { verified: Some(1), proof: totp(step), policy: POLICY };
    assert!(world.propose_as(acting(1), disable(101)).is_err());
    world.propose_as(acting(1), disable(102)).expect("a new code");
}

#[test]
fn a_passkey_allows_sensitive_changes_for_fifteen_minutes_after_each_step_up() {
    let mut world = World::new();
    world.register(ALICE).expect("a session");
    world.register(BOB).expect("a session");
    let id = world.register_passkey(1).expect("a passkey").id;
    let present = |world: &mut World, by: u8, counter: u8, purpose: CeremonyPurpose| {
        let challenge = secret(ALICE, counter);
        world.begin_ceremony(challenge, purpose);
        let assertion = Assertion {
            challenge,
            user: user(ALICE),
            id,
            counter: counter.into(),
            backed_up: false,
            verifier: "{}".into(),
        };
        world.propose_as(acting(by), step_up(Proof::Passkey(assertion.into())))
    };
    let own = CeremonyPurpose::LogIn(AllowedUser::User(user(ALICE)));
    for counter in [10, 20] {
        world.pass(VERIFICATION_TTL - Duration::from_secs(1));
        assert_eq!(world.enroll(), Ok(()));
        world.pass(Duration::from_secs(1));
        assert_eq!(world.enroll(), Err(Rejection::StepUpRequired));
        assert_eq!(present(&mut world, ALICE, counter, own.clone()), Ok(()));
    }

    let of_a_login = CeremonyPurpose::SecondFactor(temporary(ALICE));
    assert_eq!(present(&mut world, ALICE, 30, of_a_login), Err(Rejection::InvalidToken));
    let of_anyone = CeremonyPurpose::LogIn(AllowedUser::Any);
    assert_eq!(present(&mut world, BOB, 40, of_anyone), Err(Rejection::InvalidToken));
}
