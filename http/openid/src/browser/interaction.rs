//! The hosted page of a pending request. It shows the next step, or completes the request.

use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_base::ids::OrganizationId;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_identity::organizations::steps::OrganizationStep;
use janua_openid_actors::{
    AccountAction, AuthorizationRequest, Completion, ErrorCode, OAuthError, Provider, Step, Target,
};
use janua_openid_state::{Client, DecideDevice};
use janua_pages::hosted_flow::{MAX_PENDING_LENGTH, receiver_of};
use janua_pages::page::{Page, see_other};
use janua_state::frame::command::Rejection;
use janua_state::identity::applications::AccessStep;
use serde::Deserialize;
use utoipa::ToSchema;

use super::departure::{Arrival, Departure};
use super::outcome::Outcome;
use super::views::{self, Subject};
use crate::authorization_parameters::invalid;
use crate::protocol;

/// Path of the page.
const PATH: &str = "/ui/authorize";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Api, show),
        post(PATH, Access::Public, Limit::Api, act).with_impersonation(true),
    ]
}

/// Fields of the forms on the page.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
struct AuthorizationForm {
    form_token: String,
    /// Answer of the consent page: `allow` or `deny`.
    decision: String,
    /// Id of the organization that the consent page has named.
    shown_organization: String,
    /// Id of the selected organization.
    organization: String,
    /// Action: `verify` or `cancel`.
    action: String,
}

/// A request in a browser.
pub(super) struct Interaction<'a> {
    pub call: &'a Call,
    pub provider: Provider,
    pub page: Page,
    pub client: Client,
    pub request: AuthorizationRequest,
    /// The browser's session.
    pub caller: Option<SessionCaller>,
    pub arrival: Arrival,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    resume(&call, Page::of(&call, PATH).await?, None).await
}

async fn act(call: Call, Form(form): Form<AuthorizationForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    resume(&call, page, Some(form)).await
}

async fn resume(
    call: &Call,
    mut page: Page,
    form: Option<AuthorizationForm>,
) -> Result<Raw, Error> {
    let provider = protocol::provider(call)?;
    let pending = page.frame.flow.pending.as_deref().unwrap_or_default();
    let Some(request) = provider.decrypt_pending::<AuthorizationRequest>(pending) else {
        return Outcome::Expired.show(&page);
    };
    page.frame.path = None;
    let client = match current_client(&provider, &request).await {
        Ok(client) => client,
        Err(error) => {
            let redirect_uri = request.callback().map(|callback| callback.redirect_uri.clone());
            let subject =
                Subject { client_name: None, client_id: Some(request.client_id), redirect_uri };
            return views::problem(&page, subject, error);
        }
    };
    let caller = page.visit(call).await?;
    let arrival = match &form {
        Some(form) if !form.decision.is_empty() => Arrival::Decision,
        _ if request.has_shown_page => Arrival::HostedForm,
        _ => Arrival::Navigation,
    };
    let interaction = Interaction { call, provider, page, client, request, caller, arrival };
    match form {
        Some(form) => interaction.submit(form).await,
        None => interaction.advance().await,
    }
}

/// Reads the client of a request, which may have changed while the request was pending.
async fn current_client(
    provider: &Provider,
    request: &AuthorizationRequest,
) -> Result<Client, OAuthError> {
    let client = match request.target {
        Target::Saml(_) => provider.saml_client(&request.client_id).await?,
        Target::Code(_) | Target::Device { .. } => provider.client(&request.client_id).await?,
    };
    match request.callback() {
        Some(callback) if provider.check_callback(&client, callback).is_err() => {
            Err(invalid("The return URL is no longer registered for the client"))
        }
        _ => Ok(client),
    }
}

impl Interaction<'_> {
    /// Starts a request that has just arrived.
    pub async fn start(
        call: &Call,
        page: Page,
        client: Client,
        request: AuthorizationRequest,
        arrival: Arrival,
    ) -> Result<Raw, Error> {
        let provider = protocol::provider(call)?;
        let caller = page.visit(call).await?;
        let interaction = Interaction { call, provider, page, client, request, caller, arrival };
        if arrival == Arrival::ForeignForm && interaction.caller.is_none() {
            return interaction.reload().await;
        }
        interaction.advance().await
    }

    /// Shows the next step of the request, or completes it.
    pub async fn advance(mut self) -> Result<Raw, Error> {
        let prompt = self.request.prompt;
        if !self.request.has_shown_page && prompt.create {
            return self.go_to("/ui/sign-up").await;
        }
        let step = match self.next_step().await {
            Ok(Step::Login) => Step::Login,
            _ if !self.request.has_shown_page && prompt.select_account => {
                return self.go_to("/ui/sign-in").await;
            }
            Ok(step) => step,
            Err(error) => return self.fail(error).await,
        };
        if let (Step::Access(AccessStep::Denied(_)), Some(caller)) = (&step, &self.caller) {
            self.provider.record_denial(&self.call.context(), caller, self.client.id).await?;
        }
        if matches!(step, Step::Ready(_) | Step::Consent(_))
            && let Some(path) = self.action_page().await?
        {
            return self.go_to(path).await;
        }
        match step {
            Step::Ready(organization) => self.complete(organization, false).await,
            Step::Login if !prompt.none => {
                // With a page to return to, the login page does not offer the current session.
                self.page.frame.flow.return_page = self.caller.as_ref().map(|_| PATH.into());
                match self.request.provider_hint.take() {
                    Some(provider) => self.go_to_provider(&provider).await,
                    None => self.go_to("/ui/sign-in").await,
                }
            }
            step => self.show_step(step).await,
        }
    }

    /// Returns the page of `kc_action`, unless the user has seen it.
    async fn action_page(&mut self) -> Result<Option<&'static str>, Error> {
        let action = self.request.action.as_mut().filter(|_| !self.request.prompt.none);
        let Some((action, caller)) = action.zip(self.caller.as_ref()) else { return Ok(None) };
        let opened = self.provider.open_action(action, &self.client, caller).await?;
        Ok(opened.map(|action| match action {
            AccountAction::Password => "/ui/password",
            AccountAction::Authenticator => "/ui/authenticator",
            AccountAction::Passkey => "/ui/passkeys",
            AccountAction::Profile => "/ui/profile",
            AccountAction::Deletion => "/ui/data",
        }))
    }

    /// Shows the page of a step. A request that allows no page fails instead.
    async fn show_step(mut self, step: Step) -> Result<Raw, Error> {
        if let Some(error) = step.error_without_page().filter(|_| self.request.prompt.none) {
            return self.fail(error).await;
        }
        if let Err(error) = self.keep_pending(true).await {
            return self.fail(error).await;
        }
        if let (Step::Access(AccessStep::VerifyEmail), Some(caller)) = (&step, &self.caller)
            && !matches!(self.arrival, Arrival::Decision)
            && let Some(sent) = self.page.send_first_verification(self.call, caller, PATH).await?
        {
            return Ok(sent);
        }
        if self.page.is_posted() {
            return self.page.go_to(PATH).map(Raw);
        }
        views::step(self, step).await
    }

    /// Repeats the request as a `GET`, which has the cookies.
    async fn reload(mut self) -> Result<Raw, Error> {
        match self.keep_pending(false).await {
            Ok(()) => self.page.go_to(PATH).map(Raw),
            Err(error) => self.fail(error).await,
        }
    }

    async fn submit(mut self, form: AuthorizationForm) -> Result<Raw, Error> {
        if form.decision == "deny" || form.action == "cancel" {
            let reason = "The user has denied the request";
            return self.fail(OAuthError::new(ErrorCode::AccessDenied, reason)).await;
        }
        match self.next_step().await {
            Ok(Step::Consent(organization)) if form.decision == "allow" => {
                let organization = organization.map(|organization| organization.id);
                // The default organization of the session may have changed since the page was shown.
                if organization != form.shown_organization.parse().ok() {
                    return self.advance().await;
                }
                self.complete(organization, true).await
            }
            Ok(Step::ConsentBeforeError(error)) if form.decision == "allow" => {
                self.fail(error).await
            }
            Ok(Step::Organization(OrganizationStep::Select(_)))
                if form.organization.parse::<OrganizationId>().is_ok() =>
            {
                self.request.organization = Some(form.organization);
                self.advance().await
            }
            Ok(Step::Access(AccessStep::VerifyEmail)) if form.action == "verify" => {
                self.page.send_verification(self.call, self.signed_in()?, PATH).await
            }
            _ => self.advance().await,
        }
    }

    /// The browser's session, in a step that follows the login.
    pub fn signed_in(&self) -> Result<&SessionCaller, Error> {
        self.caller
            .as_ref()
            .ok_or_else(|| Error::internal("a step of an authorization has no user"))
    }

    async fn next_step(&self) -> Result<Step, OAuthError> {
        let Some(caller) = &self.caller else { return Ok(Step::Login) };
        self.provider.next_step(&self.request, &self.client, caller, self.call.client).await
    }

    async fn complete(
        self,
        organization: Option<OrganizationId>,
        has_consented: bool,
    ) -> Result<Raw, Error> {
        let caller = self.signed_in()?;
        let request = &self.request;
        let client = &self.client;
        let context = self.call.context();
        let completion = self
            .provider
            .authorize(&context, caller, request, client, organization, has_consented)
            .await;
        match completion {
            Err(error) => self.fail(error).await,
            Ok(Completion::Response(code)) => self.respond(Ok(code)).await,
            Ok(Completion::Refused(step)) => self.show_step(step).await,
            Ok(Completion::DeviceApproved) => Outcome::DeviceApproved.show(&self.page),
        }
    }

    /// Ends the request with an error, which the client or the device receives.
    async fn fail(self, error: OAuthError) -> Result<Raw, Error> {
        if self.request.callback().is_some() {
            return self.respond(Err(error)).await;
        }
        match error {
            OAuthError::Rejected(ErrorCode::AccessDenied, _) => self.deny_device().await,
            OAuthError::Rejected(..) => Outcome::Expired.show(&self.page),
            OAuthError::Request(error) => Err(error.into()),
        }
    }

    async fn deny_device(&self) -> Result<Raw, Error> {
        let (Target::Device { user_code }, Some(caller)) = (&self.request.target, &self.caller)
        else {
            return Outcome::Expired.show(&self.page);
        };
        let context = self.call.context().for_step().by(caller);
        let deny = DecideDevice { user_code: user_code.clone(), approval: None };
        match self.provider.tenant().propose(&context, deny).await {
            Ok(()) => Outcome::DeviceDenied.show(&self.page),
            Err(RequestError::Rejected(Rejection::InvalidToken, _)) => {
                Outcome::Expired.show(&self.page)
            }
            Err(error) => Err(error.into()),
        }
    }

    async fn respond(self, result: Result<Secret, OAuthError>) -> Result<Raw, Error> {
        let callback = self
            .request
            .callback()
            .ok_or_else(|| Error::internal("an authorization has no callback"))?;
        let departure = match (&self.request.target, result) {
            (Target::Saml(_), Ok(response)) => {
                Departure::of_saml(callback, response.expose().into())
            }
            (Target::Saml(target), Err(OAuthError::Rejected(..))) => {
                let refusal = self.provider.saml_refusal(target, self.request.prompt.none);
                Departure::of_saml(callback, refusal)
            }
            (_, result) => {
                let action = self.request.action.as_ref().filter(|_| result.is_ok());
                let mut departure =
                    Departure::new(&self.client, callback).with_result(&self.provider, result)?;
                if let Some(action) = action {
                    let status = self.provider.action_status(action, self.signed_in()?).await?;
                    departure.add("kc_action", &action.name);
                    departure.add("kc_action_status", status);
                }
                departure
            }
        };
        departure.send(self.page, self.caller.as_ref(), self.arrival).await
    }

    /// Redirects to a hosted page, whose flow returns to this one.
    async fn go_to(mut self, path: &str) -> Result<Raw, Error> {
        match self.keep_pending(true).await {
            // A login that did not meet the request must not start again without the user.
            Ok(()) if self.request.has_shown_page => {
                self.page.go_to_with(path, "repeated=1").map(Raw)
            }
            Ok(()) => see_other(&self.page.frame.flow.to(path)).map(Raw),
            Err(error) => self.fail(error).await,
        }
    }

    /// Redirects to the provider of `kc_idp_hint`. For an unknown one, that page leads to the sign-in page.
    async fn go_to_provider(mut self, provider: &str) -> Result<Raw, Error> {
        match self.keep_pending(true).await {
            Ok(()) => self.page.go_to_with("/ui/provider", &format!("hint={provider}")).map(Raw),
            Err(error) => self.fail(error).await,
        }
    }

    /// Puts the request into the flow, so that every link and form of the page continues it.
    async fn keep_pending(&mut self, has_shown_page: bool) -> Result<(), OAuthError> {
        let request = AuthorizationRequest { has_shown_page, ..self.request.clone() };
        let receiver = request.callback().map(|callback| receiver_of(&callback.redirect_uri));
        let pending = self.provider.encrypt_pending(&request, &receiver.unwrap_or_default())?;
        if pending.len() > MAX_PENDING_LENGTH {
            return Err(invalid("The request is too large; shorten state or scope"));
        }
        let frame = &mut self.page.frame;
        (frame.flow.pending, frame.flow.return_to) = (Some(pending), Some(PATH.into()));
        frame.flow.reauthenticate = request.login.max_age.is_some();
        frame.path = Some(PATH);
        Ok(())
    }
}
