//! Hosted page of the authenticator app and its backup codes.

use askama::Template;
use http::StatusCode;
use janua_actors::runtime::SessionCaller;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_http::types::fields::{FieldValue, OneTimeCode, Password};
use janua_identity::mfa::{Enrolment, Mfa};
use serde::Deserialize;
use utoipa::ToSchema;

use super::confirmation::{current_password, explain_password};
use crate::backup_codes::{self, Occasion};
use crate::form::kept::{KeptSecrets, SHOWN_FOR};
use crate::form_errors::explained;
use crate::frame::Frame;
use crate::hosted_flow::parameter;
use crate::page::Page;
use crate::texts::fill;

/// Path of the page.
pub(super) const PATH: &str = "/ui/authenticator";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![get(PATH, Access::Session, Limit::Api, show), post(PATH, Access::Session, Limit::Api, act)]
}

#[derive(Template)]
#[template(path = "authenticator.html")]
struct Authenticator<'a> {
    page: &'a Frame,
    done: Option<&'a str>,
    has_password: bool,
    /// Text about the active app; empty if there is none.
    active: String,
    /// True if a new app must present its first code.
    is_enrolling: bool,
    /// Secret of the new app, while the browser keeps it.
    enrolment: Option<Enrolment>,
}

/// Fields of the forms on the page.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct AuthenticatorForm {
    form_token: String,
    /// Action: `enroll`, `enable`, `renew` or `disable`.
    action: String,
    current_password: Password,
    /// Code of the app, or a backup code.
    code: String,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let mut page = Page::of(&call, PATH).await?;
    let caller = call.session()?;
    let user = &caller.active.user;
    let mfa = Mfa::of(&caller.tenant);
    let factors = mfa.factors(caller).await?;
    let is_enrolling = factors.totp.is_none() && parameter(&call.query, "enroll").is_some();
    let enrolment = match KeptSecrets::of(&call).get(&kept_name(caller)).filter(|_| is_enrolling) {
        Some(secret) => {
            page.bind(&secret.expose())?;
            Some(mfa.enrolment_of(&secret, user.profile.login_name()).await?)
        }
        None => None,
    };
    let active = factors
        .totp
        .map(|_| fill(&page.frame.t.app_on, "number", &factors.backup_codes.to_string()));
    let template = Authenticator {
        page: &page.frame,
        done: parameter(&call.query, "done").map(|_| page.frame.t.app_removed.as_str()),
        has_password: user.password.is_some(),
        active: active.unwrap_or_default(),
        is_enrolling,
        enrolment,
    };
    page.show(StatusCode::OK, &template)
}

fn kept_name(caller: &SessionCaller) -> String {
    format!("new app of {}", caller.user())
}

async fn act(call: Call, Form(form): Form<AuthenticatorForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    // Another tab may have replaced the secret that the user has scanned.
    if form.action == "enable"
        && let Some(secret) = KeptSecrets::of(&call).get(&kept_name(call.session()?))
    {
        page.bind(&secret.expose())?;
    }
    change(&page, &call, &form).await.map_err(|error| match error.code() {
        // An app is no way to sign in, so only the rule for second factors needs it.
        Code::LastLoginMethod => explained(error, "", &page.frame.t.app_required),
        _ => explain_password(&page, error),
    })
}

async fn change(page: &Page, call: &Call, form: &AuthenticatorForm) -> Result<Raw, Error> {
    let caller = call.session()?;
    let context = call.context();
    let mfa = Mfa::of(&caller.tenant);
    let code = OneTimeCode::new(form.code.trim());
    let kept = KeptSecrets::of(call).without(&kept_name(caller));
    let (codes, cookie) = match form.action.as_str() {
        "enroll" => {
            let password = current_password(caller, &form.current_password)?;
            let enrolment = mfa.enroll_totp(&context, caller, password).await?;
            let kept = kept.with(&kept_name(caller), enrolment.secret.expose(), SHOWN_FOR);
            return kept.send(page.go_to_with(PATH, "enroll=1")?);
        }
        "enable" => {
            let code = code.checked("code")?;
            mfa.enable_totp(&context, caller, code.expose()).await?
        }
        "renew" => {
            let password = current_password(caller, &form.current_password)?;
            let code = code.checked("code")?;
            (mfa.renew_backup_codes(&context, caller, password, Some(code.expose())).await?, None)
        }
        "disable" => {
            let password = current_password(caller, &form.current_password)?;
            let code = code.checked("code")?;
            mfa.disable_totp(&context, caller, password, code.expose()).await?;
            return page.go_to_with(PATH, "done=1").map(Raw);
        }
        _ => return Err(Error::not_found()),
    };
    let response = backup_codes::reveal(page, kept, caller.user(), &codes, Occasion::Change)?;
    Ok(page.with_new_cookie(call, response, cookie))
}
