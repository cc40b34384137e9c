//! Hosted page that verifies an email address. The link in the mail opens it.
//!
//! The link needs a proof of the account, so the page may ask for the password or a login. A cookie keeps the token while
//! the visitor signs in.

use askama::Template;
use http::StatusCode;
use janua_base::secret::{Purpose, Secret};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_http::types::fields::FieldValue;
use janua_identity::email_verification::{EmailVerification, UnprovenAccount};
use janua_state::identity::email_verification::Confirmation;

use super::cookies::Cookie;
use super::form_errors::explained;
use super::frame::Frame;
use super::hosted_flow::{HostedFlow, parameter};
use super::mailed::{Confirm, TokenForm, incomplete, usable};
use super::page::Page;

/// Path of the page.
pub const PATH: &str = "/ui/verify";

/// Lifetime of the cookie with the token, in seconds.
const COOKIE_TTL: u64 = 3600;

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Free, show),
        post(PATH, Access::Public, Limit::Authentication, verify),
    ]
}

/// Page that asks for a proof of the account.
#[derive(Template)]
#[template(path = "verify_proof.html")]
struct ProofPage<'a> {
    page: &'a Frame,
    token: &'a str,
    account: &'a UnprovenAccount,
    /// Address of the login page that returns to this one.
    sign_in: String,
}

async fn verify(call: Call, Form(form): Form<TokenForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let context = page.mailed_context(&call).await?;
    let token = Secret::given(&form.token);
    let password = form.password.checked("password").ok();
    let t = &page.frame.t;
    let confirmed = EmailVerification::of(&page.owner).confirm(&context, &token, password).await;
    let confirmation = confirmed.map_err(Error::from).map_err(|error| match error.code() {
        Code::InvalidCredentials => explained(error, "password", &t.password_wrong),
        Code::AuthenticationRequired => explained(error, "password", &t.password_missing),
        _ => error,
    })?;
    let mut response = page.go_to(match confirmation {
        Confirmation::Verified => "/ui/done/verified",
        Confirmation::Changed => "/ui/done/address-changed",
        Confirmation::Restored => "/ui/done/address-restored",
    })?;
    Cookie::Verification(page.owner.id()).clear(&call.app, &mut response);
    Ok(Raw(response))
}

/// Asks for the password, or leads to the login page, which returns to this one.
fn ask_for_proof(
    page: &Page,
    call: &Call,
    token: &str,
    account: &UnprovenAccount,
) -> Result<Raw, Error> {
    let flow = HostedFlow { return_page: Some(PATH.into()), ..page.frame.flow.clone() };
    let template = ProofPage { page: &page.frame, token, account, sign_in: flow.to("/ui/sign-in") };
    let Raw(mut response) = page.show(StatusCode::OK, &template)?;
    // The query is untrusted, and a cookie has attributes.
    let is_plain = token.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
    if is_plain && !account.is_new_address {
        Cookie::Verification(page.owner.id()).set(&call.app, &mut response, token, COOKIE_TTL);
    }
    Ok(Raw(response))
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let kept = || Cookie::Verification(call.tenant().ok()?.id()).of(&call.app, &call.headers);
    let token = Secret::given(&parameter(&call.query, "token").or_else(kept).unwrap_or_default());
    let change = parameter(&call.query, "change").unwrap_or_default();
    let mut page = Page::of_token(&call, PATH, &token, Purpose::EmailToken).await?;
    if token.expose().is_empty() {
        return incomplete(&page, "/ui/sign-in");
    }
    let context = page.mailed_context(&call).await?;
    let verification = EmailVerification::of(&page.owner);
    if let Some(account) = verification.account_to_prove(&context, &token).await? {
        return ask_for_proof(&page, &call, token.expose(), &account);
    }
    let read = verification.require_unused(&token).await;
    let is_usable = usable(&mut page, read)?.is_some();
    let t = &page.frame.t;
    let (title, lead, submit) = match change.as_str() {
        "new" => (&t.change_title, &t.change_lead, &t.change_submit),
        "undo" => (&t.undo_title, &t.undo_lead, &t.undo_submit),
        _ => (&t.verify_title, &t.verify_lead, &t.verify_submit),
    };
    let confirm = Confirm {
        page: &page.frame,
        title: title.into(),
        lead,
        action: PATH,
        submit,
        again: "/ui/sign-in",
        token: token.expose(),
        is_usable,
    };
    page.show(StatusCode::OK, &confirm)
}
