//! Hosted pages for a forgotten password: one requests the link, the other sets the new password.

use askama::Template;
use http::StatusCode;
use janua_base::secret::{Purpose, Secret};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_http::types::fields::FieldValue;
use janua_identity::password_reset::PasswordReset;

use super::frame::Frame;
use super::hosted_flow::parameter;
use super::mailed::{AddressForm, AddressPage, TokenForm, incomplete, usable};
use super::page::Page;
use super::proof_of_work::with_proof;

pub(crate) const FORGOT: &str = "/ui/forgot";
const RESET: &str = "/ui/reset";

/// The endpoints of the pages.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(FORGOT, Access::Public, Limit::Free, show_forgot),
        post(FORGOT, Access::Public, Limit::Authentication, forgot),
        get(RESET, Access::Public, Limit::Free, show_reset),
        post(RESET, Access::Public, Limit::Authentication, reset),
    ]
}

#[derive(Template)]
#[template(path = "reset.html")]
struct Reset<'a> {
    page: &'a Frame,
    token: &'a str,
    /// The name under which a password manager stores the password; `None` if the link was used or has expired.
    login_name: Option<String>,
}

async fn show_forgot(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, FORGOT).await?;
    if !page.frame.offers.password_reset {
        return page.go_to("/ui/sign-in").map(Raw);
    }
    let frame = &page.frame;
    let template = AddressPage {
        page: frame,
        title: &frame.t.forgot_title,
        lead: &frame.t.forgot_lead,
        action: FORGOT,
        submit: &frame.t.forgot_send,
        email: frame.refused_value("email").unwrap_or(frame.flow.hinted_email()),
    };
    page.show(StatusCode::OK, &template)
}

async fn forgot(call: Call, Form(form): Form<AddressForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, FORGOT, &form.form_token).await?;
    let email = form.email.checked("email")?;
    let context = with_proof(page.device_context(&call), &form.proof);
    PasswordReset::of(&page.owner).request(&context, &email, &page.post_login_redirect()).await?;
    page.go_to("/ui/done/mail-sent").map(Raw)
}

async fn show_reset(call: Call, _: Empty) -> Result<Raw, Error> {
    let token = Secret::given(&parameter(&call.query, "token").unwrap_or_default());
    let mut page = Page::of_token(&call, RESET, &token, Purpose::ResetToken).await?;
    if token.expose().is_empty() {
        return incomplete(&page, FORGOT);
    }
    let read = PasswordReset::of(&page.owner).login_name(&token).await;
    let login_name = usable(&mut page, read)?;
    page.show(StatusCode::OK, &Reset { page: &page.frame, token: token.expose(), login_name })
}

async fn reset(call: Call, Form(form): Form<TokenForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, RESET, &form.form_token).await?;
    let token = Secret::given(&form.token);
    let new = form.password.checked("password")?;
    PasswordReset::of(&page.owner)
        .complete(&page.mailed_context(&call).await?, &token, new)
        .await?;
    page.go_to("/ui/done/reset").map(Raw)
}
