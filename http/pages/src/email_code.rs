//! Hosted page for a mailed code. A cookie holds the challenge, so the code works only in the browser that requested it.

use askama::Template;
use http::StatusCode;
use janua_actors::request::context::Context;
use janua_base::email::EmailAddress;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_http::types::fields::{FieldValue, Token};
use janua_identity::email_codes::{EmailCodes, TTL};
use janua_identity::mfa::LoginResult;
use serde::Deserialize;
use utoipa::ToSchema;

use super::cookies::Cookie;
use super::frame::Frame;
use super::page::Page;

const PATH: &str = "/ui/email-code";

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Free, show),
        post(PATH, Access::Public, Limit::Authentication, verify),
    ]
}

#[derive(Template)]
#[template(path = "email_code.html")]
struct EmailCodePage<'a> {
    page: &'a Frame,
}

/// Fields of the form.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct EmailCodeForm {
    form_token: String,
    code: Token,
}

/// Sends a code, with a link if the tenant allows it, and redirects to the page.
pub async fn send(
    page: &Page,
    call: &Call,
    context: &Context,
    email: &EmailAddress,
) -> Result<Raw, Error> {
    let link = page.frame.offers.magic_link.then(|| page.post_login_redirect());
    let (_, challenge) = EmailCodes::of(&page.owner).send(context, email, link.as_ref()).await?;
    let mut response = page.go_to(PATH)?;
    Cookie::EmailCode(page.owner.id()).set(
        &call.app,
        &mut response,
        challenge.expose(),
        TTL.as_secs(),
    );
    Ok(Raw(response))
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    page.show(StatusCode::OK, &EmailCodePage { page: &page.frame })
}

async fn verify(call: Call, Form(form): Form<EmailCodeForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    page.continue_login(&call, log_in(&page, &call, &form).await?).await
}

async fn log_in(page: &Page, call: &Call, form: &EmailCodeForm) -> Result<LoginResult, Error> {
    let challenge = Secret::given(
        &Cookie::EmailCode(page.owner.id()).of(&call.app, &call.headers).unwrap_or_default(),
    );
    let context = page.mailed_context(call).await?;
    let code = form.code.checked("code")?;
    Ok(EmailCodes::of(&page.owner).log_in(&context, &challenge, code.expose()).await?)
}
