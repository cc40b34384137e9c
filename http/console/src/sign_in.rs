//! The login of an administrator: a passkey, or a password and the code of an authenticator app.

use askama::Template;
use janua_actors::request::context::DeviceInfo;
use janua_actors::session::LoggedIn;
use janua_base::secret::Secret;
use janua_base::username::LoginName;
use janua_console_actors::Console;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::{Data, Raw};
use janua_http::types::fields::{self, Email, FieldValue, OneTimeCode, Password};
use janua_http::types::webauthn::RequestOptions;
use janua_identity::mfa::{Factor, LoginResult, Mfa};
use janua_identity::passkeys::{PasskeyOwner, Passkeys};
use janua_identity::passwords::{Credentials, Passwords};
use janua_pages::form::kept::{KeptSecrets, SHOWN_FOR};
use janua_pages::form::mark;
use janua_pages::form::refusal::Refusal;
use janua_pages::form_errors::FormErrors;
use janua_pages::hosted_flow::parameter;
use janua_pages::page::see_other;
use janua_pages::passkeys::{explain, signed};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::page::{Page, login_context};

pub fn endpoints() -> Vec<Endpoint> {
    let attempt = Limit::Authentication;
    vec![
        get("/console/sign-in", Access::Service, Limit::Free, show).describes("Console: sign in"),
        post("/console/sign-in", Access::Service, attempt, with_password)
            .describes("Console: sign in with a password"),
        get("/console/sign-in-code", Access::Service, Limit::Free, show_code)
            .describes("Console: the page for the code of an authenticator app"),
        post("/console/sign-in-code", Access::Service, attempt, with_code)
            .describes("Console: complete a login with the code of an authenticator app"),
        post("/console/sign-in-challenge", Access::Service, Limit::Api, challenge)
            .describes("Console: start to sign in with a passkey"),
        post("/console/sign-in-passkey", Access::Service, attempt, with_passkey)
            .describes("Console: sign in with a passkey"),
    ]
}

#[derive(Template)]
#[template(path = "console/sign_in.html")]
struct SignIn<'a> {
    page: &'a Page,
    address: String,
    email: &'a str,
    /// True if the page that adds a passkey has asked for a recent login.
    is_repeated: bool,
    is_dev_server: bool,
}

#[derive(Template)]
#[template(path = "console/code.html")]
struct CodeStep<'a> {
    page: &'a Page,
    address: String,
    first_factor: &'a str,
}

/// Fields of the login forms.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
struct SignInForm {
    form_token: String,
    email: Email,
    password: Password,
    /// The temporary token that proves the password.
    first_factor: String,
    code: String,
    /// Signed assertion of a passkey, as JSON.
    credential: String,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = &Page::of(&call);
    let is_repeated = parameter(&call.query, "reauthenticate").is_some();
    let template = SignIn {
        page,
        address: if is_repeated { page.to_reauthentication() } else { page.to("sign-in") },
        email: page.frame.refused_value("email").unwrap_or_default(),
        is_repeated,
        is_dev_server: call.app.settings.dev_server_token.is_some(),
    };
    page.show(&call, &template)
}

async fn with_password(call: Call, Form(form): Form<SignInForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, &form.form_token)?;
    let first_factor = check_password(&call, &form).await?;
    let login = mark("console login", first_factor.expose());
    let kept = KeptSecrets::of(&call).with(&kept_name(&login), first_factor.expose(), SHOWN_FOR);
    kept.send(see_other(&page.to_with("sign-in-code", "login", &login))?)
}

fn kept_name(login: &str) -> String {
    format!("console login {login}")
}

async fn show_code(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = &Page::of(&call);
    let login = parameter(&call.query, "login").unwrap_or_default();
    let Some(first_factor) = KeptSecrets::of(&call).get(&kept_name(&login)) else {
        return start_again(page, &call, &Error::invalid_token());
    };
    let address = page.to_with("sign-in-code", "login", &login);
    page.show(&call, &CodeStep { page, address, first_factor: first_factor.expose() })
}

/// Returns to the first step, because the login has expired or had too many wrong codes.
fn start_again(page: &Page, call: &Call, error: &Error) -> Result<Raw, Error> {
    let errors = FormErrors::general(&page.frame.t.console.login_expired);
    Refusal::of_error(error, errors)
        .redirect(&call.app, &call.headers, &page.to("sign-in"))
        .map(Raw)
}

async fn check_password(call: &Call, form: &SignInForm) -> Result<Secret, Error> {
    fields::check([form.email.detail("email"), form.password.detail("password")])?;
    let email = form.email.value()?;
    let password = form.password.value()?;
    let credentials =
        Credentials { name: LoginName::Email(email), password, device: DeviceInfo::default() };
    let console = Console::of(call.app.runtime()?).await?;
    match Passwords::of(console.tenant()).log_in(&login_context(call), credentials).await? {
        LoginResult::Unfinished(challenge) => Ok(challenge.temp_token),
        // An administrator with a password always has an authenticator app.
        LoginResult::LoggedIn(_) => {
            Err(Error::internal("an administrator has a password, but no second factor"))
        }
    }
}

async fn with_code(call: Call, Form(form): Form<SignInForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, &form.form_token)?;
    match check_code(&call, &form).await {
        Ok(logged_in) => page.enter(&call, logged_in),
        Err(error) if matches!(error.code(), Code::InvalidToken | Code::TokenUsed) => {
            start_again(&page, &call, &error)
        }
        Err(error) => Err(error),
    }
}

async fn check_code(call: &Call, form: &SignInForm) -> Result<LoggedIn, Error> {
    let factor = Factor::Totp(OneTimeCode::new(form.code.trim()).checked("code")?);
    let context = login_context(call);
    let token = Secret::given(&form.first_factor);
    let console = Console::of(call.app.runtime()?).await?;
    let device = DeviceInfo::default();
    session_of(
        Mfa::of(console.tenant()).log_in(&context, &token, factor, &device, false).await?.login,
    )
}

async fn challenge(
    call: Call,
    Form(form): Form<SignInForm>,
) -> Result<Data<RequestOptions>, Error> {
    Page::posted(&call, &form.form_token)?;
    let console = Console::of(call.app.runtime()?).await?;
    let options =
        Passkeys::of(console.tenant()).begin_login(&call.context(), PasskeyOwner::Any).await?;
    Ok(Data(options.into()))
}

async fn with_passkey(call: Call, Form(form): Form<SignInForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, &form.form_token)?;
    let logged_in = check_passkey(&call, &form).await;
    page.enter(&call, logged_in.map_err(|error| explain(&page.frame, error))?)
}

async fn check_passkey(call: &Call, form: &SignInForm) -> Result<LoggedIn, Error> {
    let context = login_context(call);
    let signed = signed(call, &form.credential)?;
    let console = Console::of(call.app.runtime()?).await?;
    session_of(
        Passkeys::of(console.tenant()).log_in(&context, &signed, &DeviceInfo::default()).await?,
    )
}

fn session_of(result: LoginResult) -> Result<LoggedIn, Error> {
    match result {
        LoginResult::LoggedIn(logged_in) => Ok(logged_in),
        // The console has no step after a second factor or a passkey.
        LoginResult::Unfinished(_) => {
            Err(Error::internal("a login to the console has a further step"))
        }
    }
}
