//! Hosted pages for the login by magic link: one requests the link, the other redeems it.

use http::StatusCode;
use janua_base::secret::{Purpose, Secret};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::fields::{Email, FieldValue};
use janua_http::input::{Empty, Form};
use janua_http::output::Raw;
use janua_identity::magic_links::{LinkRequest, MagicLinks, USUAL_TTL};

use super::hosted_flow::parameter;
use super::mailed::{AddressForm, AddressPage, Confirm, TokenForm, incomplete};
use super::page::Page;
use super::texts::fill;

const PATH: &str = "/ui/magic-link";
const SEND: &str = "/ui/magic-link/send";

/// The endpoints of the pages.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Free, show).describes(
            "Hosted page: ask for a sign-in link or, with the token of one, whether to use it",
        ),
        post(PATH, Access::Public, Limit::Authentication, follow)
            .describes("Hosted page: sign in by a mailed link")
            .errors(&[Code::InsufficientPermissions, Code::TokenUsed, Code::AccountSuspended]),
        post(SEND, Access::Public, Limit::Authentication, send)
            .describes("Hosted page: have a sign-in link sent")
            .errors(&[Code::InsufficientPermissions]),
    ]
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    match parameter(&call.query, "token") {
        Some(token) => {
            let page = Page::of_token(&call, &Secret::given(&token), Purpose::MagicLink).await?;
            confirm(&page, StatusCode::OK, &token)
        }
        None => {
            let page = Page::of(&call, PATH).await?;
            show_address_form(&page, StatusCode::OK, page.frame.flow.hinted_email())
        }
    }
}

async fn send(call: Call, Form(form): Form<AddressForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    match send_link(&page, &call, &form.email).await {
        Ok(()) => page.go_to("/ui/done/mail-sent").map(Raw),
        Err(error) => {
            let status = page.add_error(error)?;
            show_address_form(&page, status, form.email.as_sent())
        }
    }
}

async fn send_link(page: &Page, call: &Call, email: &Email) -> Result<(), Error> {
    let request = LinkRequest {
        email: email.checked("email")?,
        post_login_redirect: page.post_login_redirect(),
        ttl: USUAL_TTL,
    };
    MagicLinks::of(&page.owner).send(&call.context(), request).await?;
    Ok(())
}

async fn follow(call: Call, Form(form): Form<TokenForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    page.frame.path = None;
    if form.token.is_empty() {
        return incomplete(&page, PATH);
    }
    let token = Secret::given(&form.token);
    match MagicLinks::of(&page.owner).log_in(&page.login_context(&call), &token).await {
        Ok(login_result) => page.continue_login(&call, login_result).await,
        Err(error) => {
            let status = page.add_error(error.into())?;
            confirm(&page, status, &form.token)
        }
    }
}

fn show_address_form(page: &Page, status: StatusCode, email: &str) -> Result<Raw, Error> {
    let t = &page.frame.t;
    let template = AddressPage {
        page: &page.frame,
        title: &t.magic_link_title,
        lead: &t.magic_link_lead,
        action: SEND,
        submit: &t.magic_link_send,
        email,
    };
    page.show(status, &template)
}

fn confirm(page: &Page, status: StatusCode, token: &str) -> Result<Raw, Error> {
    let t = &page.frame.t;
    // The sender of the request has chosen the target, and may be a stranger.
    let lead =
        page.frame.flow.receiver().map(|host| fill(&t.magic_link_confirm_target, "host", &host));
    let confirm = Confirm {
        page: &page.frame,
        title: page.frame.branded(&t.magic_link_confirm_title),
        lead: lead.as_deref().unwrap_or(&t.magic_link_confirm_lead),
        action: PATH,
        submit: &t.magic_link_confirm,
        again: PATH,
        token,
        registered: "",
        change: "",
    };
    page.show(status, &confirm)
}
