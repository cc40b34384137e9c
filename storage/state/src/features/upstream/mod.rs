//! Login through other providers (RFC 6749, OpenID Connect Core). Nodes call the providers; the commands contain what
//! was verified.

mod continuation;
mod failure;
mod flow;
mod link;
mod login;
mod native;
mod profile;
mod saml_responses;
mod test_login;

pub use continuation::{CompletedLogin, FlowOutcome, LoginCode, NextStep, RedeemCode};
pub use failure::RecordFailure;
pub use flow::{Begin, Claim, Flow, Purpose, Release};
pub(crate) use link::unlink;
pub use link::{CompleteLink, LinkIdentity, LinkedIdentity, OfferLink, PendingLink, Unlink};
pub use login::CompleteProviderLogin;
pub use native::{IssueNonce, LogInNatively, NativeNonce};
pub use saml_responses::{
    AcceptResponse, AssertionId, LogInUnsolicited, ReceivedResponse, UsedAssertion, VerifiedLogin,
};
pub use test_login::RecordTestLogin;

use crate::frame::capability::{Capability, CommandType, RecordType, TokenType};
use crate::identity::callbacks::Callbacks;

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
        CommandType::of::<RecordTestLogin>(),
        CommandType::of::<AcceptResponse>(),
        CommandType::of::<RecordFailure>(),
        CommandType::of::<LogInUnsolicited>(),
        CommandType::of::<IssueNonce>(),
        CommandType::of::<LogInNatively>(),
    ],
    records: &[RecordType::of::<UsedAssertion>()],
    tokens: &[
        TokenType::of::<Flow>(),
        TokenType::of::<LoginCode>(),
        TokenType::of::<PendingLink>(),
        TokenType::of::<NativeNonce>(),
    ],
    callbacks: Callbacks { apply_login: Some(login::apply_pending), ..Callbacks::NONE },
    ..Capability::EMPTY
};
