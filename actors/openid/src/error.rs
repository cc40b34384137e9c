//! Errors of the protocol (RFC 6749 §5.2).

use std::borrow::Cow;

use janua_actors::error::RequestError;
use janua_base::error::StorageError;
use janua_base::named_enum;
use janua_openid_state::Denial;
use janua_state::frame::command::Rejection;

/// Maximum number of characters of a text in an error. It may repeat the input of a stranger.
const MAX_TEXT_LENGTH: usize = 256;

/// Cuts a text to the length that an error may show.
pub fn shorten(text: &mut String) {
    if let Some((end, _)) = text.char_indices().nth(MAX_TEXT_LENGTH) {
        text.replace_range(end.., "...");
    }
}

named_enum! {
    /// The value of the parameter `error`.
    ErrorCode {
        InvalidRequest = "invalid_request",
        InvalidClient = "invalid_client",
        InvalidGrant = "invalid_grant",
        UnauthorizedClient = "unauthorized_client",
        UnsupportedGrantType = "unsupported_grant_type",
        UnsupportedResponseType = "unsupported_response_type",
        InvalidScope = "invalid_scope",
        InvalidTarget = "invalid_target",
        AccessDenied = "access_denied",
        AuthorizationPending = "authorization_pending",
        SlowDown = "slow_down",
        ExpiredToken = "expired_token",
        InvalidDpopProof = "invalid_dpop_proof",
        InvalidToken = "invalid_token",
        InsufficientScope = "insufficient_scope",
        InvalidRedirectUri = "invalid_redirect_uri",
        InvalidClientMetadata = "invalid_client_metadata",
        RequestNotSupported = "request_not_supported",
        RequestUriNotSupported = "request_uri_not_supported",
        InvalidRequestUri = "invalid_request_uri",
        LoginRequired = "login_required",
        ConsentRequired = "consent_required",
        InteractionRequired = "interaction_required",
    }
}

/// The error of a client's request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OAuthError {
    /// An error of the protocol, with its `error_description`.
    Rejected(ErrorCode, Cow<'static, str>),
    Request(RequestError),
}

impl OAuthError {
    /// Creates an error whose description says what to correct.
    pub fn new(code: ErrorCode, description: impl Into<Cow<'static, str>>) -> Self {
        let mut description = description.into();
        if let Cow::Owned(text) = &mut description {
            shorten(text);
        }
        Self::Rejected(code, description)
    }
}

impl From<RequestError> for OAuthError {
    fn from(error: RequestError) -> Self {
        Self::Request(error)
    }
}

impl From<StorageError> for OAuthError {
    fn from(error: StorageError) -> Self {
        Self::Request(error.into())
    }
}

impl From<Rejection> for OAuthError {
    fn from(rejection: Rejection) -> Self {
        Self::Request(rejection.into())
    }
}

impl From<Denial> for OAuthError {
    fn from(denial: Denial) -> Self {
        use ErrorCode::InvalidGrant;

        let (code, description) = match denial {
            Denial::Unknown => {
                (InvalidGrant, "The code or token is unknown, expired or of another client")
            }
            Denial::Reused => (InvalidGrant, "The code or token was used before; sign in again"),
            Denial::Ended => (InvalidGrant, "The authorization has ended; sign in again"),
            Denial::RedirectUri => {
                (InvalidGrant, "Send the redirect_uri of the authorization request")
            }
            Denial::Verifier => (
                InvalidGrant,
                "Send the code_verifier of the code_challenge, and none without a challenge",
            ),
            Denial::DpopKey => {
                (InvalidGrant, "Send a DPoP proof with the key to which the grant is bound")
            }
            Denial::Scope => {
                (ErrorCode::InvalidScope, "Request scopes that the client may use in this grant")
            }
            Denial::ScopeTooLong => (
                ErrorCode::InvalidScope,
                "Request fewer scopes; a token has at most 4096 bytes of them",
            ),
            Denial::SeveralResources => (
                ErrorCode::InvalidScope,
                "The scopes belong to several resources; request those of one, or send resource",
            ),
            Denial::Target => (
                ErrorCode::InvalidTarget,
                "Send one resource that the client may use in this grant",
            ),
            Denial::Pending => (ErrorCode::AuthorizationPending, "The user has not decided yet"),
            Denial::Refused => (ErrorCode::AccessDenied, "The user has denied the request"),
            Denial::DeviceCodeExpired => {
                (ErrorCode::ExpiredToken, "The device code has expired; request a new one")
            }
        };
        Self::new(code, description)
    }
}
