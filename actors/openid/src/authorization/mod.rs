//! Authorization requests, from their arrival in a browser to the code, the assertion or the approval of a device.

mod action;
mod organization;
mod pending;
mod rule;
mod steps;

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::named_enum;
use janua_base::pkce::Challenge;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_openid_state::{Access, Approval, Client, DecideDevice, GrantId};
use janua_state::frame::command::Rejection;
use serde::{Deserialize, Serialize};

pub use self::action::{AccountAction, ActionRequest};
pub use self::pending::Pending;
pub use self::steps::Step;
use crate::{ErrorCode, OAuthError, Provider, SamlTarget};

/// A validated request of a client for a user's authorization.
#[derive(Clone, Serialize, Deserialize)]
pub struct AuthorizationRequest {
    pub client_id: String,
    pub access: Access,
    /// Id or slug of the organization that the client has named or the user has selected.
    pub organization: Option<String>,
    pub login: LoginRequirements,
    pub prompt: Prompt,
    /// Time of the arrival. A later login meets every `max_age`.
    pub started: Timestamp,
    /// True once the browser has received a page of the request.
    pub has_shown_page: bool,
    pub target: Target,
    /// The provider at which the login begins, from `kc_idp_hint`.
    pub provider_hint: Option<String>,
    pub action: Option<ActionRequest>,
}

/// Conditions of the client for the login.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct LoginRequirements {
    /// Maximum age of the login; zero for `prompt=login`.
    pub max_age: Option<Duration>,
    /// The user of `id_token_hint`.
    pub user: Option<UserId>,
    /// True if `acr_values` asks for a second factor.
    pub wants_second_factor: bool,
    /// True if it also lists one factor. A user without a second one then continues.
    pub accepts_single_factor: bool,
}

/// The values of `prompt`, except `login`.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Prompt {
    pub none: bool,
    pub consent: bool,
    pub select_account: bool,
    pub create: bool,
}

/// The recipient of an authorization.
#[derive(Clone, Serialize, Deserialize)]
pub enum Target {
    /// A client that receives a code through the browser.
    Code(Box<CodeRequest>),
    /// A device that polls the token endpoint (RFC 8628).
    Device { user_code: String },
    /// An application that receives a SAML assertion through the browser.
    Saml(Box<SamlTarget>),
}

/// The part of a request that concerns its code.
#[derive(Clone, Serialize, Deserialize)]
pub struct CodeRequest {
    pub callback: Callback,
    pub challenge: Option<Challenge>,
    pub nonce: Option<String>,
    /// Thumbprint of the DPoP key that must redeem the code (RFC 9449 §10).
    pub dpop_key: Option<String>,
    /// Secret of the pushed request, which the code uses up.
    pub pushed: Option<String>,
}

/// The destination of an authorization response.
#[derive(Clone, Serialize, Deserialize)]
pub struct Callback {
    /// One of the client's redirect URIs, with the port of the request.
    pub redirect_uri: String,
    pub state: Option<String>,
    pub mode: ResponseMode,
}

named_enum! {
    /// The place of the parameters of a response (OAuth 2.0 Multiple Response Type Encoding Practices §2.1).
    ResponseMode {
        Query = "query",
        Fragment = "fragment",
        FormPost = "form_post",
    }
}

impl Pending for AuthorizationRequest {
    const NAME: &'static str = "authorization request";
}

impl AuthorizationRequest {
    /// Returns the destination of the response; `None` for a device.
    pub fn callback(&self) -> Option<&Callback> {
        match &self.target {
            Target::Code(code) => Some(&code.callback),
            Target::Saml(saml) => Some(&saml.callback),
            Target::Device { .. } => None,
        }
    }
}

/// The end of a request that has met all conditions.
pub enum Completion {
    /// The client receives this code or `SAMLResponse`.
    Response(Secret),
    /// The device may fetch its tokens.
    DeviceApproved,
    /// The user has no complete assertion. The page of this step says why.
    Refused(Step),
}

impl Provider {
    /// Completes a request.
    /// `has_consented` is true if the user has just pressed the button of the consent page.
    pub async fn authorize(
        &self,
        context: &Context,
        caller: &SessionCaller,
        request: &AuthorizationRequest,
        client: &Client,
        organization: Option<OrganizationId>,
        has_consented: bool,
    ) -> Result<Completion, OAuthError> {
        let context = &context.by(caller);
        let approval = Approval {
            client: client.into(),
            access: request.access.clone(),
            organization,
            has_consented,
            address: context.ip,
            grant: self.tenant.new_id(GrantId::new),
            max_grants: self.shared.options.grants_per_user,
        };
        let result = match &request.target {
            Target::Code(code) => {
                self.issue_code(context, approval, code).await.map(Completion::Response)
            }
            Target::Saml(target) => {
                let issued =
                    self.issue_assertion(context, client, approval, &caller.active.session, target);
                Box::pin(issued).await
            }
            Target::Device { user_code } => {
                let decide =
                    DecideDevice { user_code: user_code.clone(), approval: Some(approval) };
                self.tenant.propose(context, decide).await.map(|()| Completion::DeviceApproved)
            }
        };
        result.map_err(|error| match error {
            RequestError::Rejected(Rejection::InvalidToken, _) => OAuthError::new(
                ErrorCode::InvalidRequestUri,
                "The request has expired or was used before; start a new one",
            ),
            error @ RequestError::Rejected(
                Rejection::LimitReached { .. } | Rejection::ImpersonationNotAllowed,
                _,
            ) => error.into(),
            RequestError::Rejected(ref rejection, _) if rejection.is_lack_of_space() => {
                error.into()
            }
            // A session, a rule or the client has changed since the check of the request.
            RequestError::Rejected(..) => OAuthError::new(
                ErrorCode::AccessDenied,
                "The user can no longer authorize this request; start a new one",
            ),
            error => error.into(),
        })
    }
}
