//! Hosted page for the second factor.

use askama::Template;
use http::StatusCode;
use janua_actors::error::RequestError;
use janua_actors::request::context::DeviceInfo;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::{Data, Raw};
use janua_http::types::fields::{FieldValue, OneTimeCode};
use janua_http::types::webauthn::RequestOptions;
use janua_identity::mfa::{Factor, LoginResult, Mfa};
use janua_identity::passkeys::{PasskeyOwner, Passkeys};
use janua_state::features::mfa::SecondFactor;
use janua_state::frame::command::Rejection;
use serde::Deserialize;
use utoipa::ToSchema;

use super::form_errors::{explained, minutes};
use super::frame::Frame;
use super::hosted_flow::parameter;
use super::notice::Anchor;
use super::page::Page;
use super::passkeys::{self, signed};
use super::steps::{Pending, by_cookie, go_on, remember_label};
use super::texts::fill;

pub(super) const PATH: &str = "/ui/mfa";
const BEGIN: &str = "/ui/mfa/passkey";
const DISOWN: &str = "/ui/mfa/disown";

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Free, show),
        post(PATH, Access::Public, Limit::Authentication, answer).serves_single_sign_on(by_cookie),
        post(DISOWN, Access::Public, Limit::Authentication, disown),
        post(BEGIN, Access::Public, Limit::Authentication, begin).serves_single_sign_on(by_cookie),
    ]
}

/// The form for a factor, at a login or a step-up.
#[derive(Template)]
#[template(path = "mfa.html")]
pub(super) struct MfaPage<'a> {
    pub page: &'a Frame,
    /// Path that receives the form.
    pub action: &'static str,
    /// Path that returns the challenge for a passkey.
    pub begin: &'static str,
    pub method: SecondFactor,
    pub others: Vec<Anchor>,
    pub can_disown: bool,
    pub remember: Option<String>,
    /// The link for a user who presents no factor.
    pub exit: Anchor,
}

/// Fields of the second-factor form.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct SecondFactorForm {
    pub form_token: String,
    /// Method: `totp`, `backup_code` or `passkey`.
    pub method: String,
    pub code: String,
    remember_device: String,
    /// Signed assertion of a passkey, as JSON.
    pub credential: String,
}

/// Returns the chosen method, else the most convenient one.
pub(super) fn select(methods: &[SecondFactor], chosen: Option<&str>) -> SecondFactor {
    let usual = [SecondFactor::Passkey, SecondFactor::Totp, SecondFactor::BackupCode];
    let chosen = usual.into_iter().filter(|method| Some(method.name()) == chosen);
    chosen.chain(usual).find(|method| methods.contains(method)).unwrap_or(SecondFactor::Totp)
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    let Some(pending) = Pending::at(&page, &call, PATH).await? else {
        return go_on(&page, &call).await;
    };
    let chosen = parameter(&call.query, "method");
    render(&page, &pending, select(&pending.methods, chosen.as_deref())).await
}

async fn answer(call: Call, Form(form): Form<SecondFactorForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let Some(pending) = Pending::at(&page, &call, PATH).await? else {
        return go_on(&page, &call).await;
    };
    let method = select(&pending.methods, Some(&form.method));
    match complete(&page, &call, &pending, method, &form).await {
        Ok(login_result) => page.continue_login(&call, login_result).await,
        // The login has expired or had too many wrong codes.
        Err(error) if matches!(error.code(), Code::InvalidToken | Code::TokenUsed) => {
            go_on(&page, &call).await
        }
        Err(error) => Err(explain_factor(&page, method, error)),
    }
}

/// Gives the error of a factor its text.
pub(super) fn explain_factor(page: &Page, method: SecondFactor, error: Error) -> Error {
    match method {
        SecondFactor::Passkey => passkeys::explain(&page.frame, error),
        // A new password does not remove this lock.
        _ if error.code() == Code::AccountLocked => {
            let text = fill(&page.frame.t.codes_locked, "number", &minutes(&error));
            explained(error, "", text)
        }
        _ => error,
    }
}

async fn disown(call: Call, Form(form): Form<SecondFactorForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let Some(pending) = Pending::at(&page, &call, PATH).await? else {
        return go_on(&page, &call).await;
    };
    match Mfa::of(&page.owner).disown(&page.login_context(&call), &pending.token).await {
        Ok(step) => page.continue_login(&call, step.login).await,
        // A code was accepted in the meantime, or the login has expired.
        Err(RequestError::Rejected(
            Rejection::NotFound | Rejection::InvalidToken | Rejection::TokenUsed,
            _,
        )) => go_on(&page, &call).await,
        Err(error) => Err(error.into()),
    }
}

async fn complete(
    page: &Page,
    call: &Call,
    pending: &Pending,
    method: SecondFactor,
    form: &SecondFactorForm,
) -> Result<LoginResult, Error> {
    let factor = match method {
        SecondFactor::Passkey => Factor::Passkey(Box::new(signed(call, &form.credential)?)),
        _ => {
            let code = OneTimeCode::new(form.code.trim()).checked("code")?;
            let is_totp = method == SecondFactor::Totp;
            if is_totp { Factor::Totp(code) } else { Factor::BackupCode(code) }
        }
    };
    let context = page.login_context(call);
    let device = DeviceInfo::default();
    let completing = Mfa::of(&page.owner).log_in(
        &context,
        &pending.token,
        factor,
        &device,
        !form.remember_device.is_empty(),
    );
    Ok(completing.await?.login)
}

async fn begin(
    call: Call,
    Form(form): Form<SecondFactorForm>,
) -> Result<Data<RequestOptions>, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let pending = Pending::at(&page, &call, PATH).await?.ok_or_else(Error::invalid_token)?;
    let owner = PasskeyOwner::SecondFactor(pending.token);
    Ok(Data(Passkeys::of(&page.owner).begin_login(&call.context(), owner).await?.into()))
}

async fn render(page: &Page, pending: &Pending, method: SecondFactor) -> Result<Raw, Error> {
    let frame = &page.frame;
    let template = MfaPage {
        page: frame,
        action: PATH,
        begin: BEGIN,
        method,
        others: other_methods(frame, PATH, &pending.methods, method),
        can_disown: Mfa::of(&page.owner).can_disown(&pending.token).await?,
        remember: remember_label(page).await?,
        exit: Anchor { address: frame.flow.to("/ui/sign-in"), label: frame.t.start_again.clone() },
    };
    page.show(StatusCode::OK, &template)
}

/// Returns the links that show the page at `path` with another method.
pub(super) fn other_methods(
    frame: &Frame,
    path: &str,
    methods: &[SecondFactor],
    shown: SecondFactor,
) -> Vec<Anchor> {
    let t = &frame.t;
    let others = methods.iter().filter(|other| **other != shown).map(|other| {
        let label = match other {
            SecondFactor::Totp => t.mfa_use_totp.as_str(),
            SecondFactor::BackupCode => t.mfa_use_backup.as_str(),
            SecondFactor::Passkey => t.mfa_use_passkey.as_str(),
        };
        let address = frame.flow.with(path, &format!("method={}", other.name()));
        Anchor { address, label: label.into() }
    });
    others.collect()
}
