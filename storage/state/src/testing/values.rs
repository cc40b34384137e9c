//! Ids, secrets and commands for tests. Each derives from a small number.

use janua_base::encryption::{Encrypted, Key};
use janua_base::ids::{DeviceId, MessageId, OrganizationId, SessionId, UserId};
use janua_base::rate::Rate;

use super::*;
use crate::frame::ended_secret::EncryptedSecret;
use crate::frame::outbox::{OutgoingMessage, TokenMail};
use crate::identity::device_tokens::DeviceTokenHashes;
use crate::identity::organizations::{Organization, Settings};
use crate::identity::passwords::LockoutPolicy;
use crate::identity::sessions::{LoginOutcome, NewCookie, NewSession, RevokeOthers, Step};
use crate::identity::users::{NewUser, Registration};

pub const TENANT: TenantNumber = TenantNumber(1);
pub const START: Timestamp = Timestamp::from_unix_ms(1_736_937_000_000);
pub const HOUR: Duration = Duration::from_secs(3600);
pub const DAY: Duration = Duration::from_secs(24 * 3600);
pub const WEEK_MS: u64 = 7 * 24 * 3_600_000;
pub const POLICY: LockoutPolicy = LockoutPolicy {
    attempts: 5,
    window: Duration::from_secs(900),
    duration: Duration::from_secs(900),
};

// People. A person's number determines their user id, their email address and their first session.
// In `World::with_organization`, Alice owns Acme, and Bob, Carol and Dave receive the listed roles in this order.
pub const ALICE: u8 = 1;
pub const BOB: u8 = 2;
pub const CAROL: u8 = 3;
pub const DAVE: u8 = 4;
pub const ERIN: u8 = 5;
/// A person who is invited, and has no account.
pub const IVAN: u8 = 9;

// Organizations. `World::act` proposes its command in Acme.
pub const ACME: u8 = 1;
pub const GLOBEX: u8 = 2;

/// The session of Alice's next login. Bob's first session has the same number, so use it only in tests without Bob.
pub const SECOND_SESSION: u8 = 2;
/// A maximum number of sessions per user that is high enough to end none.
pub const SESSION_LIMIT: u32 = 100;
/// Generation of the password with which a user has registered.
pub const FIRST_PASSWORD: u32 = 1;
/// The token in the link of an invitation.
pub const INVITATION_TOKEN: u8 = 50;

// Refresh tokens of Alice's first session. `World::refresh` takes the presented token and its successor.
pub const FIRST_TOKEN: u8 = ALICE;
pub const SECOND_TOKEN: u8 = 2;
pub const THIRD_TOKEN: u8 = 3;
pub const FOURTH_TOKEN: u8 = 4;
/// A refresh token that no session has issued.
pub const UNKNOWN_TOKEN: u8 = 7;
/// The successor in a refresh that the test expects to fail.
pub const UNUSED_TOKEN: u8 = 9;

pub fn user(number: u8) -> UserId {
    UserId::new(1, number.into())
}

pub fn session(number: u8) -> SessionId {
    SessionId::new(number.into(), number.into())
}

/// A user in the session that began with their registration.
pub fn acting(number: u8) -> Principal {
    Principal::User { user: user(number), session: session(number) }
}

pub fn email(number: u8) -> String {
    format!("user{number}@example.com")
}

/// A secret of a refresh token. The first token of a session has the number of the session.
pub fn token(number: u8) -> SecretHash {
    SecretHash([number; 32])
}

/// A temporary token.
pub fn temporary(number: u8) -> SecretHash {
    let mut hash = [number; 32];
    hash[0] = u8::MAX;
    SecretHash(hash)
}

pub fn encrypted(text: &[u8]) -> Encrypted {
    Key::new([1; 32]).encrypt([0; 12], b"", text).expect("encryption")
}

pub fn encrypted_secret(text: &[u8]) -> EncryptedSecret {
    EncryptedSecret { encrypted: encrypted(text), hash: SecretHash::of_bytes(text) }
}

pub fn new_session(number: u8) -> NewSession {
    NewSession {
        session: session(number),
        device: DeviceId::new(1, number.into()),
        fingerprint: [9; 16],
        device_token: DeviceTokenHashes { new: token(number), presented: None },
        origin: Origin::default(),
        token: TokenHashes { family: token(number), secret: token(number) },
        temp_token: temporary(number),
        remembers_device: false,
        browser: None,
        access: AccessGrant { token_id: [0; 16], ttl_ms: 3_600_000 },
        ttl_ms: WEEK_MS,
        max: 100,
    }
}

/// The replacement of a cookie. The session of the browser and its cookie receive the number 99.
pub fn new_cookie(presented: Option<SecretHash>) -> NewCookie {
    NewCookie { session: session(99), hash: secret(0, 99), presented }
}

/// A request without a cookie that ends the other sessions.
pub fn revoke_others() -> RevokeOthers {
    RevokeOthers { cookie: new_cookie(None) }
}

pub fn new_login(session: u8, temp_token: SecretHash) -> NewSession {
    NewSession { temp_token, ..new_session(session) }
}

pub fn new_user(number: u8) -> NewUser {
    NewUser::with_email(user(number), email(number))
}

pub fn registration(number: u8, session: Option<NewSession>) -> Registration {
    let user = NewUser { password: Some("$argon2id$".into()), ..new_user(number) };
    Registration { user, hides_accounts: session.is_none(), session }
}

/// The session that a login has started.
pub fn started<E: Debug>(outcome: Result<LoginOutcome, E>) -> StartedSession {
    match outcome {
        Ok(LoginOutcome::Started(session)) => *session,
        other => panic!("no session: {other:?}"),
    }
}

pub fn requires_mfa<E: Debug>(outcome: &Result<LoginOutcome, E>) -> bool {
    matches!(outcome, Ok(LoginOutcome::Unfinished { steps, .. }) if steps[0] == Step::SecondFactor)
}

/// A token of the user with this number.
pub fn secret(user: u8, number: u8) -> SecretHash {
    let mut hash = [0xee; 32];
    hash[..2].copy_from_slice(&[user, number]);
    SecretHash(hash)
}

pub fn mail(user: u8, number: u8, channel: Channel) -> TokenMail {
    let id = MessageId::new(u64::from(user), (u128::from(user) << 8) + u128::from(number));
    let mail = OutgoingMessage {
        id,
        channel,
        content: encrypted(b"mail"),
        ttl_ms: 3_600_000,
        user_rate: Rate::OFF,
    };
    TokenMail { token: secret(user, number), mail }
}

/// Reports to the owner of an address that earlier access was removed.
pub fn notice() -> OutgoingMessage {
    OutgoingMessage { id: MessageId::new(9, 9), ..mail(9, 9, Channel::Mail).mail }
}

pub fn org(number: u8) -> OrganizationId {
    OrganizationId::new(1, number.into())
}

/// An organization with default settings. The number makes its name and slug unique.
pub fn new_organization(id: OrganizationId, number: impl std::fmt::Display) -> Organization {
    Organization {
        id,
        name: format!("Organization {number}"),
        slug: format!("organization-{number}"),
        domain: None,
        logo: None,
        plan: "free".into(),
        storage_quota: None,
        subscription_status: "active".into(),
        external_id: None,
        metadata: "{}".into(),
        features: Default::default(),
        max_members: None,
        settings: Settings::default(),
        created: START,
    }
}
