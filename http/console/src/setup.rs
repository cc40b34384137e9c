//! The page of a setup link: name, address, and a passkey or a password with an authenticator app.
//!
//! Invariant: only the last form consumes the link and changes the account. A person who stops halfway can
//! therefore open the same link again, and no account is left with half of its login methods.

use askama::Template;
use janua_actors::session::LoggedIn;
use janua_base::secret::Secret;
use janua_console_actors::{Applicant, Console, PendingSetup, SetupTarget};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::{Data, Raw};
use janua_http::types::fields::{self, Email, FieldValue, OneTimeCode, Password, RequiredName};
use janua_http::types::webauthn::{CreationOptions, Selection};
use janua_pages::form::kept::{KeptSecrets, SHOWN_FOR};
use janua_pages::form_errors::{FormErrors, explained};
use janua_pages::hosted_flow::parameter;
use janua_pages::page::see_other;
use janua_pages::passkeys::{attested, explain};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::page::{Page, login_context};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/console/setup", Access::Service, Limit::Api, show)
            .describes("Console: the page of a setup link"),
        post("/console/setup-challenge", Access::Service, Limit::Api, challenge)
            .describes("Console: start to create the passkey for a setup link"),
        post("/console/setup", Access::Service, Limit::Authentication, submit)
            .describes("Console: redeem a setup link with a passkey, or choose a password"),
        get("/console/setup-code", Access::Service, Limit::Api, show_app)
            .describes("Console: the page with the authenticator app of a setup link"),
        post("/console/setup-code", Access::Service, Limit::Authentication, with_code)
            .describes("Console: redeem a setup link with the first code of an authenticator app"),
    ]
}

#[derive(Template)]
#[template(path = "console/setup.html")]
struct Setup<'a> {
    page: &'a Page,
    token: &'a str,
    target: &'a SetupTarget,
    name: &'a str,
    email: &'a str,
}

impl Setup<'_> {
    fn title(&self) -> &str {
        self.texts().0
    }

    fn lead(&self) -> &str {
        self.texts().1
    }

    fn texts(&self) -> (&str, &str) {
        let t = &self.page.frame.t.console;
        match self.target {
            SetupTarget { email: None, .. } => (&t.first_title, &t.first_lead),
            SetupTarget { is_active: false, .. } => (&t.invited_title, &t.invited_lead),
            SetupTarget { is_active: true, .. } => (&t.recovery_title, &t.recovery_lead),
        }
    }
}

#[derive(Template)]
#[template(path = "console/setup_app.html")]
struct AppStep<'a> {
    page: &'a Page,
    token: &'a str,
    pending: &'a PendingSetup,
}

/// Fields of the forms of a setup link.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
struct SetupForm {
    form_token: String,
    /// Token of the link.
    token: String,
    name: String,
    email: Email,
    /// New passkey, as JSON; empty for a password.
    credential: String,
    password: Password,
    /// State of a pending setup.
    state: String,
    code: String,
}

impl SetupForm {
    fn applicant(&self) -> Result<Applicant, Error> {
        let name = RequiredName::new(self.name.trim());
        fields::check([name.detail("name"), self.email.detail("email")])?;
        let token = Secret::given(&self.token);
        Ok(Applicant { token, email: self.email.value()?, name: name.value()? })
    }
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let token = parameter(&call.query, "token").unwrap_or_default();
    let console = Console::of(call.app.runtime()?).await?;
    let page = with_password_rules(Page::of(&call), &console).await?;
    let target = console.setup_target(&Secret::given(&token)).await?;
    let name = page.frame.refused_value("name").unwrap_or(&target.name);
    let email = page.frame.refused_value("email").unwrap_or_default();
    page.show(&call, &Setup { page: &page, token: &token, target: &target, name, email })
}

fn kept_name(token: &str) -> String {
    format!("console setup {token}")
}

async fn show_app(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call);
    let token = parameter(&call.query, "token").unwrap_or_default();
    let Some(state) = KeptSecrets::of(&call).get(&kept_name(&token)) else {
        return see_other(&page.to_with("setup", "token", &token)).map(Raw);
    };
    let console = Console::of(call.app.runtime()?).await?;
    let pending = console.pending_setup(&Secret::given(&token), state.expose()).await?;
    page.show(&call, &AppStep { page: &page, token: &token, pending: &pending })
}

async fn challenge(
    call: Call,
    Form(form): Form<SetupForm>,
) -> Result<Data<CreationOptions>, Error> {
    Page::posted(&call, &form.form_token)?;
    let console = Console::of(call.app.runtime()?).await?;
    let begun = console.begin_passkey_setup(&call.context(), &form.applicant()?).await?;
    Ok(Data(CreationOptions::of(begun, Selection::default())))
}

async fn submit(call: Call, Form(form): Form<SetupForm>) -> Result<Raw, Error> {
    let console = Console::of(call.app.runtime()?).await?;
    let page = with_password_rules(Page::posted(&call, &form.form_token)?, &console).await?;
    if !form.credential.is_empty() {
        let logged_in = redeem_with_passkey(&call, &console, &form).await;
        return page.enter(&call, logged_in.map_err(|error| explain(&page.frame, error))?);
    }
    let pending = check_password(&console, &form).await.map_err(|error| {
        // Only this page has the rules for passwords.
        match FormErrors::explain(&error, &page.frame).of("password") {
            Some(text) => explained(error, "password", text),
            None => error,
        }
    })?;
    let kept = KeptSecrets::of(&call).with(&kept_name(&form.token), &pending.state, SHOWN_FOR);
    kept.send(see_other(&page.to_with("setup-code", "token", &form.token))?)
}

async fn check_password(console: &Console, form: &SetupForm) -> Result<PendingSetup, Error> {
    let applicant = form.applicant()?;
    let password = form.password.checked("password")?;
    Ok(console.begin_password_setup(&applicant, password).await?)
}

async fn redeem_with_passkey(
    call: &Call,
    console: &Console,
    form: &SetupForm,
) -> Result<LoggedIn, Error> {
    let applicant = form.applicant()?;
    let attested = attested(call, &form.credential)?;
    Ok(console.redeem_with_passkey(&login_context(call), &applicant, attested).await?)
}

async fn with_code(call: Call, Form(form): Form<SetupForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, &form.form_token)?;
    let console = Console::of(call.app.runtime()?).await?;
    let token = Secret::given(&form.token);
    let code = OneTimeCode::new(form.code.trim()).checked("code")?;
    let logged_in =
        console.redeem_with_code(&login_context(&call), &token, &form.state, &code).await?;
    page.enter(&call, logged_in)
}

async fn with_password_rules(mut page: Page, console: &Console) -> Result<Page, Error> {
    page.frame.min_password_length = console.tenant().settings().await?.passwords.min_length();
    Ok(page)
}
