//! The assertion consumer service (SAML Profiles §4.1.4).
//!
//! Invariant: the response to a flow changes no account here, because the browser posts it without cookies. The callback
//! completes the login. It needs the cookie of the browser that started the flow, and the code of the browser that posted
//! the response. A login therefore fails if an attacker takes one of these steps, and the victim the other.

use std::sync::Arc;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::request::payer;
use janua_actors::settings::redirect::ReturnUrl;
use janua_actors::tenant::LimitKey;
use janua_base::ids::ConnectionId;
use janua_base::secret::{Purpose, Secret};
use janua_base::upstream_account::Account;
use janua_saml::{Assertion, AttributeMapping, Reason, Validation};
use janua_state::features::upstream::{
    AcceptResponse, AssertionId, Flow, FlowOutcome, LogInUnsolicited, NextStep, ReceivedResponse,
    VerifiedLogin,
};
use janua_state::frame::command::Rejection;
use janua_state::identity::single_sign_on::Connection;
use janua_state::identity::single_sign_on::saml::{Failure, ReceivedAttributes};
use url::form_urlencoded::Serializer;

use super::extension::SamlRuntime;
use super::{Saml, request_id};
use crate::single_sign_on::Connections;
use crate::upstream::{CallbackRedirect, Outcome, UpstreamLogins};

/// Size limit for responses without a flow while IdP-initiated login is off. Anybody can have them validated.
const MAX_TILE_BYTES: usize = 32 * 1024;

/// The form in which a browser delivers the response of an identity provider (SAML Bindings §3.5).
#[derive(Clone)]
pub struct PostedResponse {
    /// `SAMLResponse`, in Base64.
    pub response: Arc<str>,
    /// `RelayState`: the `state` of a flow, or any text in an IdP-initiated login.
    pub relay_state: Secret,
}

/// The page to which a browser continues after it has posted a response.
pub enum NextPage {
    /// The callback of the flow, or the page of a tile or an IdP-initiated login. The URL may contain a secret.
    Url(Secret),
    /// The page of an IdP-initiated login, with an error: the response is valid, but the account may not sign in.
    Rejected(Box<CallbackRedirect>),
}

/// The result of validation.
enum Verdict {
    Valid(Assertion),
    Invalid(janua_saml::Failure),
}

/// The validation result of a signed IdP-initiated response, kept for the case that it signs nobody in.
enum Unsolicited {
    /// The response is valid, but IdP-initiated login is off. The tile in a provider's dashboard sends it.
    Tile,
    Valid(Box<VerifiedLogin>),
    Invalid(Reason, String),
}

impl Saml<'_> {
    /// Receives a response. Without an open flow, every invalid response is `InvalidToken`.
    ///
    /// Invariant: only one response is validated for each flow, so one started login cannot cause many
    /// expensive validations. Further responses wait at the leader until the first has ended the flow. The
    /// validation runs in its own task, so a client cannot keep the flow open by disconnecting.
    pub async fn receive_response(
        self,
        context: &Context,
        id: ConnectionId,
        posted: &PostedResponse,
    ) -> Result<NextPage, RequestError> {
        let connection =
            Connections::of(self.tenant).find(id).await?.filter(|one| one.metadata().is_some());
        let connection = connection.ok_or(Rejection::InvalidToken)?;
        let state = &posted.relay_state;
        if self.open_flow(&connection, state).await?.is_some() {
            let permit = self.tenant.enter(LimitKey::Flow(state.hash()), 1).await?;
            if self.open_flow(&connection, state).await?.is_some() {
                let tenant = self.tenant.clone();
                let context = context.clone();
                let posted = posted.clone();
                let task = payer::spawn("SAML response", async move {
                    let _permit = permit;
                    Saml::of(&tenant).process_response(&context, connection, &posted).await
                });
                return task.await?;
            }
        }
        self.process_response(context, connection, posted).await
    }

    async fn process_response(
        self,
        context: &Context,
        connection: Connection,
        posted: &PostedResponse,
    ) -> Result<NextPage, RequestError> {
        // The tenant may have removed the page for IdP-initiated logins from its redirect URLs.
        let settings = self.tenant.settings().await?;
        let listed = settings.redirect_urls.iter().map(String::as_str);
        let page = connection.unsolicited_page().and_then(|page| ReturnUrl::find(listed, page));
        let mut unsolicited = None;
        let prepare = self.prepare_response(&connection, posted, page.as_ref(), &mut unsolicited);
        let received = self.tenant.propose_with(context, prepare).await;
        if matches!(unsolicited, Some(Unsolicited::Tile)) {
            // Invariant: a response that the provider has initiated leads to a button here, not to a login.
            // Any page can post the response of a hostile provider, which would then sign the visitor in to
            // an account of its choice.
            let query = format!("tenant={}&connection={}", self.tenant.id(), connection.id);
            let url = format!("{}/ui/sign-in?{query}", self.tenant.urls().base);
            return Ok(NextPage::Url(Secret::given(&url)));
        }
        if let (Err(RequestError::Rejected(rejection, _)), Some(unsolicited)) =
            (&received, unsolicited)
        {
            self.record_unsolicited(context, &connection, unsolicited, rejection).await;
        }
        match (received, page) {
            (Ok(accepted), _) => Ok(NextPage::Url(accepted.with_secrets()?.1)),
            (Err(RequestError::Rejected(Rejection::InvalidToken | Rejection::TokenUsed, _)), _) => {
                Err(Rejection::InvalidToken.into())
            }
            // Any other rejection concerns the account, which only an IdP-initiated login checks at this step.
            (Err(error @ RequestError::Rejected(..)), Some(page)) => {
                let outcome = Outcome::Failed(error);
                Ok(NextPage::Rejected(Box::new(CallbackRedirect {
                    page,
                    page_state: None,
                    outcome,
                })))
            }
            (Err(error), _) => Err(error),
        }
    }

    async fn record_unsolicited(
        self,
        context: &Context,
        connection: &Connection,
        response: Unsolicited,
        rejection: &Rejection,
    ) {
        let (reason, message) = match response {
            Unsolicited::Invalid(reason, message) => (reason, message),
            Unsolicited::Valid(login) if *rejection == Rejection::InvalidToken => {
                let id = login.assertion.id;
                (Reason::Replay, format!("Expected an unused assertion ID, received {id}"))
            }
            // The command of a valid login stores its own rejection.
            Unsolicited::Valid(_) | Unsolicited::Tile => return,
        };
        Connections::of(self.tenant)
            .record_failure(context, connection.id, reason.as_str(), message)
            .await;
    }

    /// Validates a response and prepares its command. The command's secret is the URL to which the browser continues.
    /// `page` is the redirect target of IdP-initiated logins, if the connection allows them.
    async fn prepare_response(
        self,
        connection: &Connection,
        posted: &PostedResponse,
        page: Option<&ReturnUrl>,
        unsolicited: &mut Option<Unsolicited>,
    ) -> Result<PreparedCommand<FlowOutcome>, RequestError> {
        let flow = self.open_flow(connection, &posted.relay_state).await?;
        let is_open = flow.is_some();
        let may_be_tile = connection.is_enabled && posted.response.len() <= MAX_TILE_BYTES;
        if !is_open && page.is_none() && !may_be_tile {
            return Err(Rejection::InvalidToken.into());
        }
        let request = is_open.then(|| request_id(&posted.relay_state));
        let validate = |connection| {
            self.validate(connection, posted, request.clone(), page.is_some() || !is_open)
        };
        let mut verdict = validate(connection.clone()).await?;
        if matches!(&verdict, Verdict::Invalid(failure) if failure.suggests_new_key)
            && (is_open || page.is_some())
            && let Some(newer) = self.with_newer_metadata(connection).await?
            && newer.issuer() == connection.issuer()
        {
            verdict = validate(newer).await?;
        }
        if let (Verdict::Valid(assertion), Some(flow)) = (&verdict, &flow)
            && !assertion.is_unsolicited
            && let Some(demand) =
                UpstreamLogins::of(self.tenant).login_demand(&posted.relay_state, flow).await?
            && demand.is_ignored(assertion.authenticated_at)
        {
            let message =
                format!("AuthnInstant is before the request with ForceAuthn at {}", demand.0);
            verdict = Verdict::Invalid(janua_saml::Failure {
                reason: Reason::Time,
                message,
                suggests_new_key: false,
                is_idp_initiated: false,
            });
        }
        let code = self.tenant.new_secret(Purpose::Code);
        let mapped = Connections::of(self.tenant).mapped_groups(connection).await?;
        let login = match (verdict, page) {
            (Verdict::Valid(assertion), Some(page)) if assertion.is_unsolicited => {
                let url = Secret::given(&page.with_parameters([("code", code.expose())]));
                let login = verified(connection, assertion, &mapped);
                *unsolicited = Some(Unsolicited::Valid(login.clone().into()));
                let VerifiedLogin { assertion, account, .. } = login;
                let next =
                    NextStep::IssueCode { code: code.hash(), challenge: None, page_state: None };
                let login = UpstreamLogins::of(self.tenant).login_command(account, next).await?;
                return Ok(
                    PreparedCommand::new(&LogInUnsolicited { assertion, login })?.with_secrets(url)
                );
            }
            (verdict, _) if !is_open => {
                *unsolicited = match verdict {
                    Verdict::Valid(_) => Some(Unsolicited::Tile),
                    Verdict::Invalid(failure) => failure
                        .is_idp_initiated
                        .then_some(Unsolicited::Invalid(failure.reason, failure.message)),
                };
                return Err(Rejection::InvalidToken.into());
            }
            (Verdict::Valid(assertion), _) => Ok(verified(connection, assertion, &mapped)),
            (Verdict::Invalid(janua_saml::Failure { reason, message, .. }), _) => Err(Failure {
                reason: reason.as_str().into(),
                message,
                at: self.tenant.node().clock.now(),
            }),
        };
        let parameters = [("state", posted.relay_state.expose()), ("code", code.expose())];
        let query = Serializer::new(String::new()).extend_pairs(parameters).finish();
        let url = Secret::given(&format!(
            "{}?{query}",
            Connections::of(self.tenant).callback_url(connection.id, None)
        ));
        let response = ReceivedResponse { code: code.hash(), login };
        let accept = AcceptResponse {
            connection: connection.id,
            state: posted.relay_state.hash(),
            response,
        };
        Ok(PreparedCommand::new(&accept)?.with_secrets(url))
    }

    async fn open_flow(
        self,
        connection: &Connection,
        state: &Secret,
    ) -> Result<Option<Flow>, RequestError> {
        match self.tenant.unused_token::<Flow>(&state.hash()).await {
            Ok(flow) => Ok(flow.awaits_response(connection).then_some(flow)),
            Err(RequestError::Rejected(..)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn validate(
        self,
        connection: Connection,
        posted: &PostedResponse,
        request_id: Option<String>,
        allows_unsolicited: bool,
    ) -> Result<Verdict, RequestError> {
        let node = self.tenant.node();
        let peers = self.peers(&connection).await?;
        let names =
            connection.saml().map(|saml| saml.attribute_mapping.clone()).unwrap_or_default();
        let response = posted.response.clone();
        let clock = node.clock.clone();
        let domains = Connections::of(self.tenant).verified_domains(&connection).await?;
        let validate = move || {
            peers.urls.with_names(|sp| {
                let validation = Validation {
                    sp,
                    domains: &domains,
                    private_key: &peers.private_key,
                    idp: &peers.idp,
                    request_id: request_id.as_deref(),
                    allows_unsolicited,
                    mapping: AttributeMapping {
                        email: names.email.as_deref(),
                        first_name: names.first_name.as_deref(),
                        last_name: names.last_name.as_deref(),
                        groups: names.groups.as_deref(),
                    },
                    now: clock.now(),
                };
                validation.validate(&response).map_or_else(Verdict::Invalid, Verdict::Valid)
            })
        };
        let pool = &node.extension::<SamlRuntime>()?.pool;
        pool.run(self.tenant.payer(Some(connection.organization)), validate).await
    }
}

/// Converts an assertion into a login, and marks its email address as verified. A later step checks that email address
/// against the organization's verified domains.
fn verified(connection: &Connection, assertion: Assertion, mapped: &[String]) -> VerifiedLogin {
    let Assertion { id, expires_at: expires, profile, .. } = assertion;
    let account = Account {
        provider: connection.id.to_string(),
        issuer: connection.issuer().into(),
        subject: profile.subject,
        email_verified: profile.email.is_some(),
        email: profile.email.map(|email| email.as_str().into()),
        first_name: janua_services::upstream::name(profile.first_name.as_deref()),
        last_name: janua_services::upstream::name(profile.last_name.as_deref()),
        avatar: None,
        groups: mapped.iter().filter(|group| profile.groups.contains(group)).cloned().collect(),
        has_more_groups: profile.has_more_groups,
        auth_time: assertion.authenticated_at,
        client_id: None,
    };
    VerifiedLogin {
        assertion: AssertionId { id, expires },
        account,
        attributes: ReceivedAttributes {
            names: profile.attribute_names,
            lacks_name: profile.first_name.is_none() || profile.last_name.is_none(),
            lacks_groups: profile.groups.is_empty() && !profile.has_more_groups,
        },
    }
}
