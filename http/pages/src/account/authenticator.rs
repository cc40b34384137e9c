//! Hosted page of the authenticator app and its backup codes.

use askama::Template;
use http::StatusCode;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_http::types::fields::{FieldValue, OneTimeCode, Password};
use janua_identity::mfa::{Enrolment, Mfa};
use serde::Deserialize;
use utoipa::ToSchema;

use super::confirmation::{current_password, needs_reauthentication};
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
    /// Secret of the new app, which the page shows once.
    enrolment: Option<Enrolment>,
}

#[derive(Template)]
#[template(path = "backup_codes.html")]
pub(crate) struct BackupCodes<'a> {
    pub page: &'a Frame,
    pub codes: Vec<Secret>,
    /// Address of the next page; `None` if the flow continues as after a login.
    pub next: Option<String>,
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
    let page = Page::of(&call, PATH).await?;
    render(&page, &call, StatusCode::OK, false, None).await
}

async fn act(call: Call, Form(form): Form<AuthenticatorForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    match change(&mut page, &call, &form).await {
        Err(error) if needs_reauthentication(&error) => page.reauthenticate(&error),
        // The state of the app has changed in the meantime.
        Err(error) if error.code() == Code::ResourceNotFound => page.go_to(PATH).map(Raw),
        Err(error) => {
            let status = page.add_change_error(error)?;
            render(&page, &call, status, form.action == "enable", None).await
        }
        changed => changed,
    }
}

async fn change(page: &mut Page, call: &Call, form: &AuthenticatorForm) -> Result<Raw, Error> {
    let caller = call.session()?;
    let context = call.context();
    let tenant = &caller.tenant;
    let code = OneTimeCode::new(form.code.trim());
    let (codes, cookie) = match form.action.as_str() {
        "enroll" => {
            let password = current_password(caller, &form.current_password)?;
            let enrolment = Mfa::of(tenant).enroll_totp(&context, caller, password).await?;
            page.frame.path = None;
            return render(page, call, StatusCode::OK, true, Some(enrolment)).await;
        }
        "enable" => {
            let code = code.checked("code")?;
            Mfa::of(tenant).enable_totp(&context, caller, code.expose()).await?
        }
        "renew" => {
            let password = current_password(caller, &form.current_password)?;
            let code = code.checked("code")?;
            let code = Some(code.expose());
            (Mfa::of(tenant).renew_backup_codes(&context, caller, password, code).await?, None)
        }
        "disable" => {
            let password = current_password(caller, &form.current_password)?;
            let code = code.checked("code")?;
            Mfa::of(tenant).disable_totp(&context, caller, password, code.expose()).await?;
            return page.go_to_with(PATH, "done=1").map(Raw);
        }
        _ => return Err(Error::not_found()),
    };
    // Another language would be another request, which cannot show the codes again.
    page.frame.path = None;
    let Raw(response) = page.show(
        StatusCode::OK,
        &BackupCodes { page: &page.frame, codes, next: Some(page.frame.flow.next_page()) },
    )?;
    Ok(page.with_new_cookie(call, response, cookie))
}

async fn render(
    page: &Page,
    call: &Call,
    status: StatusCode,
    is_enrolling: bool,
    enrolment: Option<Enrolment>,
) -> Result<Raw, Error> {
    let caller = call.session()?;
    let factors = Mfa::of(&caller.tenant).factors(caller).await?;
    let active = factors
        .totp
        .map(|_| fill(&page.frame.t.app_on, "number", &factors.backup_codes.to_string()));
    let template = Authenticator {
        page: &page.frame,
        done: parameter(&call.query, "done").map(|_| page.frame.t.app_removed.as_str()),
        has_password: caller.active.user.password.is_some(),
        active: active.unwrap_or_default(),
        is_enrolling,
        enrolment,
    };
    page.show(status, &template)
}
