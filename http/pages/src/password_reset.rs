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
use super::mailed::{AddressForm, AddressPage, TokenForm, incomplete};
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
    show_address_form(&page, StatusCode::OK, page.frame.flow.hinted_email())
}

async fn forgot(call: Call, Form(form): Form<AddressForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, FORGOT, &form.form_token).await?;
    match send(&page, &call, &form).await {
        Ok(()) => page.go_to("/ui/done/mail-sent").map(Raw),
        Err(error) => {
            let status = page.add_error(error)?;
            show_address_form(&page, status, form.email.as_sent())
        }
    }
}

async fn send(page: &Page, call: &Call, form: &AddressForm) -> Result<(), Error> {
    let email = form.email.checked("email")?;
    PasswordReset::of(&page.owner)
        .request(
            &with_proof(page.device_context(call), &form.proof),
            &email,
            &page.post_login_redirect(),
        )
        .await?;
    Ok(())
}

async fn show_reset(call: Call, _: Empty) -> Result<Raw, Error> {
    let token = parameter(&call.query, "token").unwrap_or_default();
    let secret = Secret::given(&token);
    let mut page = Page::of_token(&call, &secret, Purpose::ResetToken).await?;
    render(&mut page, StatusCode::OK, &token).await
}

async fn reset(call: Call, Form(form): Form<TokenForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, RESET, &form.form_token).await?;
    page.frame.path = None;
    match set(&page, &call, &form).await {
        Ok(()) => page.go_to("/ui/done/reset").map(Raw),
        Err(error) => {
            let status = page.add_error(error)?;
            render(&mut page, status, &form.token).await
        }
    }
}

async fn set(page: &Page, call: &Call, form: &TokenForm) -> Result<(), Error> {
    let token = Secret::given(&form.token);
    let new = form.password.checked("password")?;
    PasswordReset::of(&page.owner).complete(&page.mailed_context(call).await?, &token, new).await?;
    Ok(())
}

fn show_address_form(page: &Page, status: StatusCode, email: &str) -> Result<Raw, Error> {
    let t = &page.frame.t;
    let template = AddressPage {
        page: &page.frame,
        title: &t.forgot_title,
        lead: &t.forgot_lead,
        action: FORGOT,
        submit: &t.forgot_send,
        email,
    };
    page.show(status, &template)
}

async fn render(page: &mut Page, status: StatusCode, token: &str) -> Result<Raw, Error> {
    if token.is_empty() {
        return incomplete(page, FORGOT);
    }
    let found = PasswordReset::of(&page.owner).login_name(&Secret::given(token)).await;
    let login_name = match found {
        Ok(name) => Some(name),
        Err(error) => {
            page.add_error(error.into())?;
            None
        }
    };
    page.show(status, &Reset { page: &page.frame, token, login_name })
}
