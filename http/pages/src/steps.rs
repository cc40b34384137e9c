//! Hosted pages for the steps of a login: enrolment of a second factor, a new password, and the terms.

use askama::Template;
use http::StatusCode;
use janua_actors::request::context::DeviceInfo;
use janua_base::ids::UserId;
use janua_base::secret::{Purpose, Secret};
use janua_http::call::Call;
use janua_http::endpoint::single_sign_on::{LoginSelector, UncountedRequest};
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::{Data, Raw};
use janua_http::types::fields::{FieldValue, OneTimeCode, Password};
use janua_http::types::webauthn::{CreationOptions, Selection};
use janua_identity::mfa::{Enrolment, Factor, LoginResult, Mfa, OpenLogin, StepResult};
use janua_identity::passkeys::Passkeys;
use janua_state::features::mfa::SecondFactor;
use janua_state::identity::sessions::Step;
use serde::Deserialize;
use utoipa::ToSchema;

use super::backup_codes::{self, Occasion};
use super::cookies::Cookie;
use super::form::{self, kept::KeptSecrets};
use super::frame::Frame;
use super::page::{Page, see_other};
use super::passkeys::{self, attested};
use super::texts::fill;

const ENROLL: &str = "/ui/mfa/enroll";
const PASSWORD: &str = "/ui/new-password";
const TERMS: &str = "/ui/terms";
const EXPIRED: &str = "/ui/done/expired";

/// The endpoints of the pages.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(ENROLL, Access::Public, Limit::Api, show_enrolment),
        post(ENROLL, Access::Public, Limit::Authentication, enroll)
            .serves_single_sign_on(by_cookie),
        post("/ui/mfa/enroll/passkey", Access::Public, Limit::Authentication, begin_passkey)
            .serves_single_sign_on(by_cookie),
        get(PASSWORD, Access::Public, Limit::Free, show_password),
        post(PASSWORD, Access::Public, Limit::Authentication, set_password),
        get(TERMS, Access::Public, Limit::Free, show_terms),
        post(TERMS, Access::Public, Limit::Authentication, accept_terms)
            .serves_single_sign_on(by_cookie),
    ]
}

/// Selects the unfinished login of the browser, for the rate limit.
pub(super) fn by_cookie(request: &UncountedRequest<'_>) -> Option<LoginSelector> {
    let token = Cookie::SecondFactor(request.tenant?).of(request.app, request.headers)?;
    Some(LoginSelector::Token(Secret::given(&token), Purpose::TempToken))
}

#[derive(Template)]
#[template(path = "enroll.html")]
struct EnrollPage<'a> {
    page: &'a Frame,
    /// The app that waits for its first code.
    enrolment: Option<Enrolment>,
    remember: Option<String>,
}

#[derive(Template)]
#[template(path = "new_password.html")]
struct PasswordPage<'a> {
    page: &'a Frame,
    /// The name under which a password manager stores the password.
    login_name: &'a str,
}

#[derive(Template)]
#[template(path = "terms.html")]
struct TermsPage<'a> {
    page: &'a Frame,
    version: &'a str,
}

/// Fields of the forms of the steps.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct StepForm {
    form_token: String,
    /// Action: `enroll` or `enable` for an app, or `passkey`.
    action: String,
    code: String,
    /// New passkey, as JSON.
    credential: String,
    remember_device: String,
    password: Password,
    /// The version of the terms that the page has shown.
    version: String,
}

/// The unfinished login of this browser.
pub(super) struct Pending {
    pub token: Secret,
    /// The second factors of its user.
    pub methods: Vec<SecondFactor>,
    open: OpenLogin,
}

impl Pending {
    /// Reads the login, if its next step has this page.
    pub(super) async fn at(page: &Page, call: &Call, path: &str) -> Result<Option<Self>, Error> {
        Ok(Self::of(page, call).await?.filter(|pending| pending.page() == path))
    }

    /// Returns the path of the page of its next step.
    pub(super) fn page(&self) -> &'static str {
        next_page(&self.open.steps)
    }

    pub(super) fn user(&self) -> UserId {
        self.open.profile.id
    }

    /// Reads the login, whichever step is next.
    pub(super) async fn of(page: &Page, call: &Call) -> Result<Option<Self>, Error> {
        let Some(token) = Cookie::SecondFactor(page.owner.id()).of(&call.app, &call.headers) else {
            return Ok(None);
        };
        let token = Secret::given(&token);
        let mfa = Mfa::of(&page.owner);
        match mfa.open_login(&token.hash()).await.map_err(Error::from) {
            Ok(open) => Ok(Some(Self {
                token,
                methods: mfa.available_factors(open.login.user).await?,
                open,
            })),
            Err(error) if is_outdated(&error) => Ok(None),
            Err(error) => Err(error),
        }
    }
}

/// True if the login has ended, or has another step by now.
fn is_outdated(error: &Error) -> bool {
    matches!(error.code(), Code::InvalidToken | Code::TokenUsed | Code::MfaRequired)
}

/// Returns the page of the first open step.
pub(super) fn next_page(steps: &[Step]) -> &'static str {
    match steps.first() {
        Some(Step::SecondFactor) => super::mfa::PATH,
        Some(Step::EnrollMfa) => ENROLL,
        Some(Step::SetPassword) => PASSWORD,
        Some(Step::AcceptTerms) => TERMS,
        None => EXPIRED,
    }
}

/// True for the path of a step's page.
pub(super) fn has_page(path: &str) -> bool {
    [super::mfa::PATH, ENROLL, PASSWORD, TERMS].contains(&path)
}

/// Leaves the page of a step that is not the next one.
pub(super) async fn go_on(page: &Page, call: &Call) -> Result<Raw, Error> {
    if let Some(pending) = Pending::of(page, call).await? {
        return page.go_to(pending.page()).map(Raw);
    }
    // Another tab may have completed the login.
    if page.frame.flow.pending.is_some() && page.session_at_login(call).await?.is_some() {
        return see_other(&page.frame.flow.next_page()).map(Raw);
    }
    let mut response = page.go_to(EXPIRED)?;
    Cookie::SecondFactor(page.owner.id()).clear(&call.app, &mut response);
    Ok(Raw(response))
}

/// Returns the label of the option that remembers the device, if the tenant offers it.
pub(super) async fn remember_label(page: &Page) -> Result<Option<String>, Error> {
    let days = page.owner.settings().await?.login.remember_mfa_days;
    let t = &page.frame.t;
    let text = if days == 1 { &t.mfa_remember_day } else { &t.mfa_remember_days };
    Ok((days > 0).then(|| fill(text, "number", &days.to_string())))
}

async fn show_enrolment(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, ENROLL).await?;
    let Some(pending) = Pending::at(&page, &call, ENROLL).await? else {
        return go_on(&page, &call).await;
    };
    let open = &pending.open;
    let enrolment = match &open.login.seed {
        Some(seed) => Some(Mfa::of(&page.owner).enrolment(seed, open.profile.login_name()).await?),
        None => None,
    };
    let remember = remember_label(&page).await?;
    page.show(StatusCode::OK, &EnrollPage { page: &page.frame, enrolment, remember })
}

async fn enroll(call: Call, Form(form): Form<StepForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, ENROLL, &form.form_token).await?;
    let Some(pending) = Pending::at(&page, &call, ENROLL).await? else {
        return go_on(&page, &call).await;
    };
    match add_factor(&page, &call, &pending, &form).await {
        Err(error) if is_outdated(&error) => go_on(&page, &call).await,
        Err(error) if form.action == "passkey" => Err(passkeys::explain(&page.frame, error)),
        added => added,
    }
}

async fn add_factor(
    page: &Page,
    call: &Call,
    pending: &Pending,
    form: &StepForm,
) -> Result<Raw, Error> {
    let token = &pending.token;
    let mfa = Mfa::of(&page.owner);
    let context = page.login_context(call);
    match form.action.as_str() {
        "passkey" => {
            let step =
                mfa.enroll_passkey(&context, token, attested(call, &form.credential)?).await?;
            page.continue_login(call, step.login).await
        }
        "enable" => {
            let code = Factor::Totp(OneTimeCode::new(form.code.trim()).checked("code")?);
            let remembers = !form.remember_device.is_empty();
            let step = mfa.log_in(&context, token, code, &DeviceInfo::default(), remembers).await?;
            show_backup_codes(page, call, pending.user(), step)
        }
        _ => {
            mfa.prepare_app(&context, token).await?;
            page.go_to(ENROLL).map(Raw)
        }
    }
}

fn show_backup_codes(
    page: &Page,
    call: &Call,
    user: UserId,
    step: StepResult,
) -> Result<Raw, Error> {
    let (occasion, cookie) = match step.login {
        LoginResult::Unfinished(_) => (Occasion::Login, None),
        LoginResult::LoggedIn(login) if login.password_removed && page.frame.offers.password => {
            (Occasion::LoginWithoutPassword, login.cookie)
        }
        LoginResult::LoggedIn(login) => (Occasion::Login, login.cookie),
    };
    let kept = KeptSecrets::of(call);
    let response = backup_codes::reveal(page, kept, user, &step.backup_codes, occasion)?;
    Ok(page.with_new_cookie(call, response, cookie))
}

async fn begin_passkey(
    call: Call,
    Form(form): Form<StepForm>,
) -> Result<Data<CreationOptions>, Error> {
    let page = Page::posted(&call, ENROLL, &form.form_token).await?;
    let pending = Pending::of(&page, &call).await?.ok_or_else(Error::invalid_token)?;
    let begun = Passkeys::of(&page.owner).begin_enrolment(&call.context(), &pending.token).await?;
    Ok(Data(CreationOptions::of(begun, Selection::default())))
}

async fn show_password(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PASSWORD).await?;
    let Some(pending) = Pending::at(&page, &call, PASSWORD).await? else {
        return go_on(&page, &call).await;
    };
    let login_name = pending.open.profile.login_name();
    page.show(StatusCode::OK, &PasswordPage { page: &page.frame, login_name })
}

async fn set_password(call: Call, Form(form): Form<StepForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PASSWORD, &form.form_token).await?;
    let Some(pending) = Pending::at(&page, &call, PASSWORD).await? else {
        return go_on(&page, &call).await;
    };
    match replace_password(&page, &call, &pending.token, &form).await {
        Err(error) if is_outdated(&error) => go_on(&page, &call).await,
        step => page.continue_login(&call, step?.login).await,
    }
}

async fn replace_password(
    page: &Page,
    call: &Call,
    token: &Secret,
    form: &StepForm,
) -> Result<StepResult, Error> {
    let password = form.password.checked("password")?;
    Ok(Mfa::of(&page.owner).set_password(&page.login_context(call), token, password).await?)
}

async fn show_terms(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, TERMS).await?;
    if Pending::at(&page, &call, TERMS).await?.is_none() {
        return go_on(&page, &call).await;
    }
    let settings = page.owner.settings().await?;
    let version = settings.terms.current().unwrap_or_default();
    page.show(StatusCode::OK, &TermsPage { page: &page.frame, version })
}

async fn accept_terms(call: Call, Form(form): Form<StepForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, TERMS, &form.form_token).await?;
    if page.owner.settings().await?.terms.current().is_some_and(|it| it != form.version) {
        return Err(form::outdated(form::OTHER_VALUES));
    }
    let Some(pending) = Pending::at(&page, &call, TERMS).await? else {
        return go_on(&page, &call).await;
    };
    let accepted = Mfa::of(&page.owner)
        .accept_terms(&page.login_context(&call), &pending.token, form.version)
        .await;
    match accepted.map_err(Error::from) {
        Ok(step) => page.continue_login(&call, step.login).await,
        Err(error) if is_outdated(&error) => go_on(&page, &call).await,
        Err(error) => Err(error),
    }
}
