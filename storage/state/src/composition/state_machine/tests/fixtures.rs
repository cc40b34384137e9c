//! Requests and accounts that several tests use.

use std::time::Duration;

use janua_base::ids::{CredentialId, MagicLinkId, MessageId};
use janua_base::rate::Rate;

use super::*;
use crate::features::accounts::import::ImportedLine;
use crate::features::accounts::{Import, ImportedUser, Update};
use crate::features::mfa::{Enable, Enroll};
use crate::features::passkeys::{AllowedUser, Ceremony, CeremonyPurpose};
use crate::features::phones::SendCode;
use crate::features::upstream::{CompleteLink, Flow, NextStep, OfferLink, Purpose};
use crate::features::{magic_links, passkeys, password_reset, upstream};
use crate::frame::level::Bucket;
use crate::frame::limits::ActionLimit;
use crate::frame::outbox::{Channel, Length, OutgoingMessage};
use crate::identity::email_verification::{Confirm, Requester, Verification};
use crate::identity::passwords::SetPassword;
use crate::identity::sessions::{Login, Method, Transfer};
use crate::identity::users::{Changes, Passkey};
use crate::testing::fixtures::accounts::{account, provider_login};
use crate::testing::fixtures::email_changes::proof_of;

/// Numbers of the tokens of `with_all_pending`.
pub(super) const MAGIC_LINK: u8 = 3;
pub(super) const TRANSFER: u8 = 4;
pub(super) const LINK_CODE: u8 = 6;
pub(super) const REGISTRATION_CHALLENGE: u8 = 7;
pub(super) const FIRST_FACTOR: u8 = 9;

/// A text message that is sent to the number of a user.
pub(super) fn text_message(number: u8) -> OutgoingMessage {
    let id = MessageId::new(1, number.into());
    let content = encrypted(b"text");
    OutgoingMessage { id, channel: Channel::Sms, content, ttl_ms: 600_000, user_rate: Rate::OFF }
}

fn limit(bucket: Bucket) -> ActionLimit {
    ActionLimit { bucket, rate: Rate::OFF }
}

pub(super) fn request_reset(number: u8, channel: Channel) -> Request {
    let request_reset = password_reset::Request {
        email: email(number),
        mail: mail(number, 1 + u8::from(channel == Channel::Stored), channel),
        limit: limit(Bucket::PasswordReset),
        device_token: None,
    };
    request(Principal::Anonymous, &request_reset)
}

fn send_link(number: u8) -> Request {
    let send = magic_links::Send {
        id: MagicLinkId::new(1, number.into()),
        email: email(number),
        redirect_url: None,
        may_sign_up: true,
        mail: mail(number, MAGIC_LINK, Channel::Mail),
        limit: limit(Bucket::MagicLink),
        device_token: None,
    };
    request(Principal::Anonymous, &send)
}

fn challenge(number: u8, purpose: CeremonyPurpose, token: u8) -> Request {
    let ceremony = Ceremony { purpose, state: encrypted(b"state") };
    let begin = passkeys::Begin { challenge: secret(number, token), ceremony };
    request(Principal::Anonymous, &begin)
}

/// All that can be pending for the user with this number, who has one session.
fn all(number: u8) -> Vec<Request> {
    let user = user(number);
    let session = session(number);
    let flow = Flow {
        provider: "acme".into(),
        issuer: "https://acme.example".into(),
        secrets: encrypted(b"secrets"),
        redirect_uri: String::new(),
        return_to: String::new(),
        page_state: None,
        browser: secret(number, 0),
        purpose: Purpose::Link { user, session, cookie: None },
        claim: None,
        response: None,
        exchanged: None,
        is_plain_login: false,
        scope: String::new(),
    };
    let transfer = Transfer {
        code: secret(number, TRANSFER),
        challenge: None,
        organization: Default::default(),
        application: None,
    };
    let offer = OfferLink { account: account(), code: secret(number, LINK_CODE), tokens: None };
    vec![
        request_reset(number, Channel::Mail),
        request_reset(number, Channel::Stored),
        send_link(number),
        request(acting(number), &transfer),
        request(acting(number), &upstream::Begin { state: secret(number, 5), flow }),
        request(acting(number), &offer),
        challenge(number, CeremonyPurpose::Register { user, session }, REGISTRATION_CHALLENGE),
        challenge(number, CeremonyPurpose::LogIn(AllowedUser::User(user)), 8),
    ]
}

pub(super) fn set_password(log_out_others: bool) -> Request {
    let verified = Some(1);
    let password = "new".into();
    request(
        acting(1),
        &SetPassword { verified, password, log_out_others, cookie: new_cookie(None) },
    )
}

pub(super) fn reset() -> Request {
    let token = secret(1, 1);
    let password = "new".into();
    let notice = notice();
    request(
        Principal::Anonymous,
        &password_reset::Complete {
            token,
            password,
            proof: Default::default(),
            notice: Some(notice),
        },
    )
}

/// Opens the verification link with the session of this principal, if it has one.
pub(super) fn confirm(by: Principal) -> Request {
    let proof = proof_of(by);
    request(Principal::Anonymous, &Confirm { token: secret(1, 20), proof, undo: None })
}

pub(super) fn log_in_with_provider() -> Request {
    let next = NextStep::IssueCode { code: secret(1, 30), challenge: None, page_state: None };
    request(Principal::Anonymous, &provider_login(next))
}

pub(super) fn passkey() -> Passkey {
    Passkey {
        id: CredentialId::new(1, 1),
        user: user(1),
        credential: vec![1; 32],
        name: "Passkey".into(),
        verifier: "{}".into(),
        counter: 0,
        backup_eligible: false,
        backed_up: false,
        transports: Vec::new(),
        needs_first_factor: false,
        user_handle: None,
        created: START,
        last_used: None,
    }
}

pub(super) fn register_passkey() -> Request {
    let challenge = secret(1, REGISTRATION_CHALLENGE);
    request(
        acting(1),
        &passkeys::Register { challenge, passkey: passkey(), cookie: new_cookie(None) },
    )
}

pub(super) fn link() -> Request {
    request(acting(1), &CompleteLink { code: secret(1, LINK_CODE) })
}

pub(super) fn enroll() -> Request {
    request(acting(1), &Enroll { verified: Some(1), seed: encrypted(b"seed") })
}

pub(super) fn enable(time_step: u64) -> Request {
    let time_step = Some(time_step);
    let backup_codes = Vec::new();
    request(
        acting(1),
        &Enable {
            generation: 1,
            time_step,
            backup_codes,
            policy: POLICY,
            cookie: new_cookie(None),
        },
    )
}

impl World {
    /// Registers a user for whom everything is pending.
    pub(super) fn with_all_pending(&mut self, number: u8) {
        self.register(number).expect("a session");
        self.keep_in_browser(number);
        self.must_all(all(number));
        let first_factor = Login::new(&self.user(number), Method::Password, &new_session(number));
        self.issue(secret(number, FIRST_FACTOR), &first_factor);
    }

    pub(super) fn is_pending(&self, user: u8, number: u8) -> bool {
        self.get::<OneTimeToken>(secret(user, number)).is_some()
    }

    /// The recorded number of messages for a channel.
    pub(super) fn length(&self, channel: Channel) -> u32 {
        self.get::<Length>(channel).unwrap_or_default().0
    }

    /// A user with everything pending and an unverified address.
    pub(super) fn unverified() -> Self {
        let mut world = Self::new();
        world.with_all_pending(1);
        let requester = Requester::Unknown;
        world.issue(secret(1, 20), &Verification { user: user(1), email: email(1), requester });
        world
    }

    /// An account with all that a stranger can set up in it.
    pub(super) fn with_stranger() -> Self {
        let mut world = Self::unverified();
        let changes = Changes {
            phone_number: Some(Some("+4912345".into())),
            first_name: Some(Some("Mallory".into())),
            ..Changes::default()
        };
        world.must(request(acting(1), &Update { changes }));
        let send = SendCode {
            number: "+4912345".into(),
            code: [1; 32],
            rate: Rate::new(5, Duration::from_secs(3600)),
            message: text_message(1),
        };
        world.must(request(acting(1), &send));
        world.must_all([register_passkey(), link(), enroll(), enable(100)]);
        world
    }
}

impl Import {
    pub fn of_users(users: impl IntoIterator<Item = ImportedUser>) -> Self {
        let lines = users.into_iter().map(|user| ImportedLine::User(user.into())).collect();
        Self { lines, ..Self::default() }
    }
}

impl ImportedUser {
    /// An account with only an address.
    pub fn with_email(id: UserId, email: String) -> Self {
        Self {
            id,
            kept_id: None,
            former_id: None,
            external_id: None,
            created: None,
            email: Some(email),
            username: None,
            email_verified: None,
            profile: Default::default(),
            phone_verified: None,
            app_metadata: None,
            password: None,
            ldap_id: None,
            totp_seed: None,
            passkeys: None,
            identities: None,
            groups: None,
            password_migration: None,
            memberships: None,
            has_password: None,
            has_no_app: false,
            has_no_email: false,
            has_no_username: false,
            protections: Default::default(),
            required_actions: None,
        }
    }
}
