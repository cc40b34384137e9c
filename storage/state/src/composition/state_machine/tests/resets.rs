//! Resets of accounts: a stranger registers another person's address, and its owner signs in by mail.

use janua_base::ids::MagicLinkId;

use super::fixtures::{
    confirm, enable, enroll, link, log_in_with_provider, passkey, register_passkey, reset,
    set_password,
};
use super::*;
use crate::features::accounts::{
    Action, Credential, EndSessions, Import, ImportedUser, Manage, RemoveCredential,
};
use crate::features::magic_links::{MagicLink, Redeem};
use crate::features::mfa::{Disown, Proof, VerifySecondFactor, replace_app};
use crate::features::passkeys::CredentialOwner;
use crate::features::password_login;
use crate::features::password_reset::{Complete, Reset};
use crate::features::phones::PhoneCode;
use crate::features::upstream::{FlowOutcome, LinkIdentity, NextStep};
use crate::frame::level::Bucket;
use crate::frame::outbox::{Channel, Message};
use crate::identity::email_verification::{Confirm, RequestChange};
use crate::identity::linked_accounts::{Identity, IdentityOwner};
use crate::identity::sessions::{LoginOutcome, Session};
use crate::identity::users::Passkey;
use crate::testing::fixtures::accounts::{account_of_owner, update_account};
use crate::testing::fixtures::email_changes::{confirm_as, limit, mail, outgoing};

/// The temporary token of the owner's login.
const OWNER: u8 = 61;

/// A mailed link by which the owner of an address signs in.
#[derive(Debug, Clone, Copy, PartialEq)]
enum AddressProof {
    MagicLink,
    Reset,
}

const ALL: [AddressProof; 2] = [AddressProof::MagicLink, AddressProof::Reset];

fn magic_link(generation: u32) -> MagicLink {
    MagicLink {
        id: MagicLinkId::new(1, 1),
        email: email(1),
        generation,
        redirect_url: None,
        may_sign_up: false,
    }
}

fn logged_in(outcome: FlowOutcome) -> LoginOutcome {
    match outcome {
        FlowOutcome::LoggedIn { login, .. } => login,
        other => panic!("no login: {other:?}"),
    }
}

impl World {
    fn redeem_link(
        &mut self,
        token: SecretHash,
        session: u8,
        temp_token: u8,
    ) -> Result<LoginOutcome, Rejection> {
        let next = NextStep::LogIn(new_login(session, secret(1, temp_token)));
        let new_user = user(9);
        let notice = notice();
        let redeem =
            Redeem { token, new_user, may_sign_up: false, proof: Default::default(), notice, next };
        self.propose(redeem).map(logged_in)
    }

    fn log_in_with_password(&mut self, session: u8, temp_token: u8) -> LoginOutcome {
        let verified = self.user(1).generation();
        let new = new_login(session, secret(1, temp_token));
        let log_in = password_login::LogIn { user: user(1), verified, rehashed: None, new };
        self.propose(log_in).expect("a login")
    }

    /// The owner of the address signs in.
    fn sign_in_owner(&mut self, by: AddressProof) -> LoginOutcome {
        let generation = self.user(1).generation();
        let hash = SecretHash([self.records.len() as u8 ^ 0x55; 32]);
        match by {
            AddressProof::MagicLink => {
                self.issue(hash, &magic_link(generation));
                self.redeem_link(hash, 60, OWNER).expect("a login")
            }
            AddressProof::Reset => {
                self.issue(
                    hash,
                    &Reset {
                        user: user(1),
                        email: Some(email(1)),
                        generation,
                        is_from_backend: false,
                        issuer: None,
                    },
                );
                let password = "new".into();
                let notice = notice();
                self.propose(Complete {
                    token: hash,
                    password,
                    proof: Default::default(),
                    notice: Some(notice),
                })
                .expect("a reset");
                self.log_in_with_password(60, OWNER)
            }
        }
    }

    fn starts(&mut self, by: AddressProof) -> StartedSession {
        started(Ok::<_, Rejection>(self.sign_in_owner(by)))
    }

    fn stops_at_second_factor(&mut self, by: AddressProof) {
        let outcome = Ok::<_, Rejection>(self.sign_in_owner(by));
        assert!(requires_mfa(&outcome), "{by:?}: {outcome:?}");
    }

    fn answer_app(&mut self, token: u8, time_step: u64) -> Result<StartedSession, Rejection> {
        self.propose(VerifySecondFactor {
            temp_token: secret(1, token),
            user: user(1),
            proof: Proof::Totp { generation: 1, time_step: Some(time_step) },
            policy: POLICY,
            new: new_session(62),
        })?
        .into_session()
    }

    fn disown(&mut self, token: u8) -> Result<StartedSession, Rejection> {
        self.propose(Disown { temp_token: secret(1, token), new: new_session(62) })?.into_session()
    }

    fn has_notice(&self) -> bool {
        self.get::<Message>((Channel::Mail, notice().id)).is_some()
    }

    /// Checks that only the owner can sign in.
    fn assert_reset(&self, by: AddressProof, what: &str) {
        let passkeys = self.list::<Passkey>(user(1));
        assert!(passkeys.iter().all(|passkey| passkey.needs_first_factor), "{what}");
        assert_eq!(self.count::<CredentialOwner>(), passkeys.len(), "{what}");
        assert_eq!((self.count::<PhoneCode>(), self.length(Channel::Sms)), (0, 0), "{what}");
        assert_eq!((self.count::<Identity>(), self.count::<IdentityOwner>()), (0, 0), "{what}");
        let owner = self.user(1);
        assert!(owner.profile.email_verified, "{what}");
        assert_eq!((owner.profile.phone_number, owner.profile.phone_verified), (None, false));
        let password = owner.password.map(|password| password.phc);
        assert_eq!(password, (by == AddressProof::Reset).then(|| "new".to_owned()), "{what}");
        assert!(self.get::<Session>((user(1), session(1))).is_none(), "{what}");
    }
}

#[test]
fn everything_that_a_stranger_has_set_up_is_removed_when_the_owner_signs_in() {
    let acts: [(&str, Vec<Request>); 3] = [
        ("nothing", vec![]),
        ("a new password", vec![set_password(true)]),
        ("a provider", vec![link()]),
    ];
    for (act, requests) in acts {
        for by in ALL {
            let what = format!("{by:?}, {act}");
            let mut world = World::unverified();
            world.must_all(requests.clone());
            world.starts(by);
            world.assert_reset(by, &what);
            assert_eq!(world.refresh(1, 40), Err(Rejection::SessionRevoked), "{what}");
        }
    }
}

#[test]
fn a_verification_link_alone_verifies_nothing_and_keeps_its_token() {
    let mut world = World::unverified();
    world.register(2).expect("another account");
    for by in [Principal::Anonymous, acting(2)] {
        assert_eq!(world.send(confirm(by)), Err(Rejection::AuthenticationRequired));
    }
    assert!(!world.user(1).profile.email_verified);
    world.must(confirm(acting(1)));
    assert!(world.user(1).profile.email_verified);
}

#[test]
fn a_reset_by_mail_keeps_the_factors_and_the_name() {
    for by in ALL {
        let mut world = World::with_stranger();
        world.stops_at_second_factor(by);
        world.assert_reset(by, &format!("{by:?}"));
        assert!(world.user(1).profile.mfa_enabled && world.count::<Passkey>() == 1, "{by:?}");
        let name = world.user(1).profile.first_name;
        assert_eq!(name.as_deref(), Some("Mallory"), "the owner changes what is displayed");
    }
}

#[test]
fn nothing_that_a_stranger_has_begun_is_completed_after_the_owner_has_signed_in() {
    for by in ALL {
        let mut world = World::unverified();
        world.must(enroll());
        world.starts(by);
        for begun in [register_passkey(), enable(100), link(), set_password(true)] {
            assert_eq!(world.send(begun), Err(Rejection::SessionRevoked), "{by:?}");
        }
        assert!(!world.user(1).profile.mfa_enabled);
    }
}

#[test]
fn a_proof_in_a_session_verifies_the_address_without_a_reset() {
    let by_session: fn(&mut World) = |world| world.must(confirm(acting(1)));
    let by_provider: fn(&mut World) = |world| {
        world.must(request(acting(1), &LinkIdentity { account: account_of_owner(), tokens: None }))
    };
    for verify in [by_session, by_provider] {
        for by in ALL {
            let mut world = World::unverified();
            world.must_all([register_passkey(), enroll(), enable(100)]);
            verify(&mut world);
            world.stops_at_second_factor(by);
            assert!(world.user(1).password.is_some() && world.count::<Passkey>() == 1);
            assert!(!world.has_notice());
            // Mail alone does not replace the second factor either.
            assert_eq!(world.disown(OWNER), Err(Rejection::NotFound));
        }
    }
}

#[test]
fn a_removed_password_is_reported_once_recorded_and_mailed() {
    for by in ALL {
        let mut world = World::unverified();
        let reported = world.starts(by).password_removed;
        // A reset replaces the password, so its removal is not reported.
        let removed = by != AddressProof::Reset;
        assert_eq!((reported, world.has_notice()), (removed, removed), "{by:?}");
        assert_eq!(world.has_event("user.password_removed"), removed, "{by:?}");
        assert!(!world.starts(AddressProof::MagicLink).password_removed, "{by:?}");
    }
    let mut world = World::unverified();
    world.must(link());
    world.starts(AddressProof::Reset);
    assert!(world.has_notice(), "a removed provider is news");
}

#[test]
fn the_second_of_two_simultaneous_proofs_is_invalid() {
    let mut world = World::unverified();
    world.issue(secret(1, 70), &magic_link(1));
    world.starts(AddressProof::MagicLink);
    assert_eq!(world.redeem_link(secret(1, 70), 63, 64), Err(Rejection::InvalidToken));
    assert_eq!(world.send(reset()), Err(Rejection::InvalidToken));
    assert_eq!(world.count::<Session>(), 1, "the owner is signed in");
}

#[test]
fn the_owner_removes_an_app_of_a_stranger() {
    for by in ALL {
        let mut world = World::with_stranger();
        // The stranger can present it at any time.
        let outcome = Ok::<_, Rejection>(world.log_in_with_password(63, 64));
        assert!(requires_mfa(&outcome), "{outcome:?}");
        assert_eq!(world.disown(64), Err(Rejection::NotFound), "the app is theirs");
        assert!(world.answer_app(64, 101).is_ok());
        world.stops_at_second_factor(by);
        assert!(world.disown(OWNER).is_ok());
        assert!(!world.user(1).profile.mfa_enabled, "{by:?}");
        assert!(world.has_event("user.mfa_disabled"));
        assert_eq!(world.count::<Passkey>(), 0, "{by:?}");
        assert_eq!(world.disown(OWNER), Err(Rejection::TokenUsed));
        world.assert_reset(by, &format!("{by:?}"));
    }
}

#[test]
fn a_passkey_that_the_owner_adds_after_the_reset_cannot_be_disowned() {
    let mut world = World::unverified();
    world.must(register_passkey());
    world.stops_at_second_factor(AddressProof::MagicLink);
    let credential = Credential::Passkey(passkey().id);
    world.must(request(Principal::Operator, &RemoveCredential { user: user(ALICE), credential }));
    let link = magic_link(world.user(ALICE).generation());
    world.issue(secret(ALICE, 70), &link);
    started(world.redeem_link(secret(ALICE, 70), 63, 64));
    world.store_passkey(ALICE);
    world.require_mfa(None, 0);
    world.issue(secret(ALICE, 71), &link);
    assert!(requires_mfa(&world.redeem_link(secret(ALICE, 71), 65, 66)));
    assert_eq!(world.disown(66), Err(Rejection::NotFound));
}

#[test]
fn an_app_that_the_owner_has_presented_remains() {
    let mut world = World::with_stranger();
    world.stops_at_second_factor(AddressProof::MagicLink);
    assert!(world.answer_app(OWNER, 101).expect("a session").password_removed);
    world.must(request(Principal::Operator, &EndSessions { user: user(1) }));
    let link = magic_link(world.user(1).generation());
    world.issue(secret(1, 71), &link);
    assert!(world.redeem_link(secret(1, 71), 65, 66).is_ok());
    assert_eq!(world.disown(66), Err(Rejection::NotFound));
    assert!(world.user(1).profile.mfa_enabled);
}

#[test]
fn a_provider_signs_nobody_in_to_an_account_whose_address_was_never_verified() {
    let mut world = World::with_stranger();
    let before = world.records_without_events();
    assert_eq!(world.send(log_in_with_provider()), Err(Rejection::AccountLinkRequired));
    assert_eq!(world.count_events("user.login_failed"), 1);
    assert_eq!(world.records_without_events(), before, "its owner still links it in a session");
}

#[test]
fn the_mailbox_removes_no_app_of_an_account_that_the_backend_has_verified() {
    let mut world = World::with_stranger();
    world.must(update_account(|update| update.email_verified = Some(true)));
    world.stops_at_second_factor(AddressProof::MagicLink);
    assert_eq!((world.count::<Passkey>(), world.count::<Identity>()), (1, 1));
    // Another address has another owner.
    world.must(update_account(|update| update.email = Some(Some(email(7)))));
    world.issue(secret(1, 71), &MagicLink { email: email(7), ..magic_link(1) });
    assert!(world.redeem_link(secret(1, 71), 65, 66).is_ok());
    world.assert_reset(AddressProof::MagicLink, "another address");
    assert_eq!(world.disown(66), Err(Rejection::NotFound), "a mailbox removes no app of an owner");
}

#[test]
fn an_imported_password_remains_if_the_address_was_verified_before() {
    for email_verified in [true, false] {
        let password = Some("$2b$".into());
        let new = ImportedUser::with_email(user(1), email(1));
        let users = vec![ImportedUser { email_verified: Some(email_verified), password, ..new }];
        let mut world = World::new();
        assert!(world.propose(Import::of_users(users)).is_ok());
        let reported = world.starts(AddressProof::MagicLink).password_removed;
        let is_removed = world.user(1).password.is_none();
        assert_eq!((reported, is_removed), (!email_verified, !email_verified));
    }
}

#[test]
fn a_change_of_the_address_by_a_stranger_ends_when_the_owner_signs_in() {
    for by in ALL {
        let mut world = World::new();
        world.register(1).expect("an account");
        let change = RequestChange {
            email: email(2),
            mail: mail(10),
            notice: outgoing(11, Channel::Mail),
            limit: limit(Bucket::EmailVerification, 3),
        };
        world.propose_as(acting(1), change).expect("a request");
        world.sign_in_owner(by);
        let confirm = Confirm { undo: Some(mail(20)), ..confirm_as(acting(1), 10) };
        assert_eq!(world.propose(confirm), Err(Rejection::InvalidToken), "{by:?}");
        assert_eq!(world.user(1).profile.email, Some(email(1)));
    }
}

#[test]
fn the_mailbox_removes_no_app_of_an_imported_account() {
    let new = ImportedUser::with_email(user(1), email(1));
    let mut world = World::new();
    world.propose(Import::of_users([new])).expect("an account");
    let mut account = world.user(1);
    world.change(|context| {
        replace_app(context, &mut account, encrypted(b"seed"), 0)?;
        Ok(account.save(context)?)
    });
    world.stops_at_second_factor(AddressProof::MagicLink);
    assert_eq!(world.disown(OWNER), Err(Rejection::NotFound));
}

#[test]
fn the_backend_resets_an_account_with_its_app_and_keeps_the_flag_of_its_address() {
    for is_verified in [false, true] {
        let mut world = World::with_stranger();
        world.must(update_account(|update| update.email_verified = Some(is_verified)));
        world.must(request(Principal::Operator, &Manage { user: user(1), action: Action::Reset }));
        let User { profile, password, sessions, .. } = world.user(1);
        assert_eq!((profile.email_verified, profile.mfa_enabled), (is_verified, false));
        assert_eq!((password, sessions), (None, 0));
        assert_eq!((world.count::<Passkey>(), world.count::<Identity>()), (0, 0));
        assert!(world.has_event("user.reset"));
    }
}
