//! Login through other providers (RFC 6749, OpenID Connect Core). Nodes call the providers; the commands contain what
//! was verified.

mod continuation;
mod flow;
mod link;
mod login;
mod saml_responses;

pub use continuation::{CODE_TTL_MS, CompletedLogin, FlowOutcome, LoginCode, NextStep, RedeemCode};
pub use flow::{Begin, Claim, Flow, Purpose, Release};
pub use link::{CompleteLink, LinkIdentity, LinkedIdentity, OfferLink, PendingLink};
pub use login::CompleteProviderLogin;

use crate::frame::capability::{Capability, CommandType, Hooks, RecordType, TokenType};
use crate::frame::event::EventType;
use crate::frame::event_type::details::PROVIDER;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Begin>(),
        CommandType::of::<Claim>(),
        CommandType::of::<Release>(),
        CommandType::of::<CompleteProviderLogin>(),
        CommandType::of::<RedeemCode>(),
        CommandType::of::<LinkIdentity>(),
        CommandType::of::<OfferLink>(),
        CommandType::of::<CompleteLink>(),
        CommandType::of::<Unlink>(),
    ],
    records: &[RecordType::of::<Identity>(), RecordType::of::<IdentityOwner>()],
    tokens: &[
        TokenType::of::<Flow>(),
        TokenType::of::<LoginCode>(),
        TokenType::of::<PendingLink>(),
    ],
    events: &[LINKED, UNLINKED],
    hooks: Hooks {
        erase_user: Some(identity::erase),
        revoke_access: Some(identity::unlink_all),
        ..Hooks::NONE
    },
    ..Capability::EMPTY
};

/// An account at a provider was linked.
pub const LINKED: EventType =
    EventType::new("user.oauth_linked", "Account at an identity provider linked")
        .published_as("auth.oauth_linked")
        .with(&[PROVIDER]);
/// An account at a provider was unlinked.
pub const UNLINKED: EventType =
    EventType::new("user.oauth_unlinked", "Account at an identity provider unlinked")
        .published_as("auth.oauth_unlinked")
        .with(&[PROVIDER]);
