//! The sender of a request, as a guard has identified it.

use std::net::IpAddr;
use std::sync::Arc;

use http::request::Parts;
use http::{Extensions, Method, StatusCode};
use janua_http::error::Code;
use serde::Deserialize;
use serde_json::json;

use super::rejection::{self, Rejection};
use super::requests;
use crate::api::ApiError;
use crate::service::MISSING_PEER;
use crate::sessions::{AccessKey, Caller, CheckReply, SessionError, Sessions};

/// The extension that a guard adds to a request.
#[derive(Clone)]
pub(super) struct Visitor {
    /// The options of the innermost guard so far.
    pub sessions: Sessions,
    pub address: IpAddr,
    /// The result of the check, before those options apply.
    found: Credential,
    /// True if a guard has admitted the access key. Otherwise no handler receives it.
    pub is_key_admitted: bool,
}

/// The result of a check.
#[derive(Clone)]
pub(super) enum Credential {
    /// The request has no valid session.
    None,
    Session(Arc<CheckReply>),
    AccessKey(Arc<AccessKey>),
    /// The credential does not count, and a login would not help.
    Refused(ApiError),
}

impl From<SessionError> for Credential {
    fn from(error: SessionError) -> Self {
        match error {
            SessionError::Invalid => Self::None,
            SessionError::Restricted => Self::Refused(rejection::restricted()),
            SessionError::OtherClient | SessionError::NoClient => {
                Self::Refused(ApiError::of(Code::InvalidToken, error.to_string()))
            }
            SessionError::Unavailable => Self::Refused(rejection::unavailable()),
        }
    }
}

/// The reply of `POST /access-keys/verify`.
#[derive(Deserialize)]
struct Verification {
    #[serde(flatten)]
    key: Option<AccessKey>,
}

impl Visitor {
    /// Checks the credential of a request.
    pub async fn of(sessions: &Sessions, head: &Parts) -> Result<Self, ApiError> {
        let address = client_address(sessions, head)?;
        let found = match requests::bearer(&head.headers) {
            Some((_, key)) if key.starts_with(b"jak_") => {
                // Boxed to keep the future small, because most requests have a session.
                let verified = Box::pin(verify_key(sessions, key, address)).await;
                verified.map_or_else(Credential::Refused, |key| Credential::AccessKey(key.into()))
            }
            _ if requests::is_foreign_change(head, &sessions.0.origin) => {
                Credential::Refused(rejection::foreign_change())
            }
            _ => match sessions.find_session(&head.headers, address).await {
                Ok(reply) => Credential::Session(reply),
                Err(error) => error.into(),
            },
        };
        Ok(Self { sessions: sessions.clone(), address, found, is_key_admitted: false })
    }

    /// Returns the visitor for a further guard of the request; `None` if that guard has another tenant or node.
    ///
    /// Invariant: the guards of one tenant share one check, and each applies its own options to it. With a second check,
    /// a switch in another tab could give the handler an organization in which the first guard has checked nothing.
    pub fn for_guard(self, sessions: &Sessions) -> Option<Self> {
        let is_same = self.sessions.0.tenant == sessions.0.tenant
            && self.sessions.0.mount.is_same(&sessions.0.mount);
        is_same.then(|| Self { sessions: sessions.clone(), ..self })
    }

    /// Returns the credential, as far as the options of the guard accept it.
    pub fn credential(&self) -> Credential {
        if let Credential::Session(reply) = &self.found
            && let Err(error) = self.sessions.admit(reply)
        {
            return error.into();
        }
        self.found.clone()
    }

    /// Returns the session, or an access key that a guard has admitted.
    pub fn caller(&self) -> Option<Caller> {
        match self.credential() {
            Credential::Session(reply) => {
                Some(Caller::Session(self.sessions.session(reply, self.address)))
            }
            Credential::AccessKey(key) if self.is_key_admitted => {
                Some(Caller::AccessKey(AccessKey::clone(&key)))
            }
            _ => None,
        }
    }

    /// Returns the error for a visitor without a session; for a page, the redirect to the sign-in page instead.
    pub fn demand_login(&self, head: &Parts) -> Result<Rejection, ApiError> {
        match self.credential() {
            Credential::Refused(error) => Err(error),
            Credential::AccessKey(_) => Err(rejection::needs_user()),
            _ if requests::bearer(&head.headers).is_some() => Err(rejection::invalid_token()),
            _ => match requests::requested_page(head) {
                Some(page) => Ok(Rejection::redirect(&self.sessions.sign_in_url(page))),
                None => Err(rejection::needs_login()),
            },
        }
    }
}

impl Caller {
    /// Returns the caller that a [`Guard`](crate::Guard) has admitted, from the extensions of its request. It serves
    /// applications without axum.
    pub fn of(extensions: &Extensions) -> Option<Self> {
        extensions.get::<Visitor>()?.caller()
    }
}

/// Returns the IP address of a request's client.
pub(super) fn client_address(sessions: &Sessions, head: &Parts) -> Result<IpAddr, ApiError> {
    let peer = (sessions.0.peer_of)(&head.extensions);
    let peer = peer.ok_or_else(|| rejection::mistake(MISSING_PEER))?;
    Ok(sessions.client_address(&head.headers, peer))
}

async fn verify_key(
    sessions: &Sessions,
    key: &[u8],
    address: IpAddr,
) -> Result<AccessKey, ApiError> {
    let body = json!({ "key": String::from_utf8_lossy(key), "ipAddress": address });
    let call = sessions.client().call(Method::POST, "/access-keys/verify").json(&body);
    match call.send().await {
        Ok(Verification { key: Some(key) }) => Ok(key),
        Err(error) if error.status() == StatusCode::TOO_MANY_REQUESTS => Err(error),
        Err(error) if error.status().is_server_error() => {
            tracing::warn!(%error, "an access key cannot be verified");
            Err(rejection::unavailable())
        }
        // The verification tells a thief no reason.
        _ => {
            let message = "The access key is invalid, or fails a rule of its organization. \
                Check the allowed IP ranges, or sign in as the organization demands and rotate the key.";
            Err(ApiError::of(Code::InvalidToken, message))
        }
    }
}
