//! Hosted pages for the login by magic link: one requests the link, the other redeems it.

use http::StatusCode;
use janua_base::secret::{Purpose, Secret};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_http::types::fields::{Email, FieldValue};
use janua_identity::magic_links::{LinkRequest, MagicLinks, USUAL_TTL};

use super::email_code;
use super::hosted_flow::parameter;
use super::mailed::{AddressForm, AddressPage, Confirm, TokenForm, incomplete};
use super::page::Page;
use super::proof_of_work::with_proof;
use super::texts::fill;

const PATH: &str = "/ui/magic-link";
pub(crate) const SEND: &str = "/ui/magic-link/send";

/// The endpoints of the pages.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Free, show),
        post(PATH, Access::Public, Limit::Authentication, follow),
        post(SEND, Access::Public, Limit::Authentication, send),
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
            if !page.frame.offers.has_mail() {
                return page.go_to("/ui/sign-in").map(Raw);
            }
            show_address_form(&page, StatusCode::OK, page.frame.flow.hinted_email())
        }
    }
}

async fn send(call: Call, Form(form): Form<AddressForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    match send_mail(&page, &call, &form.email, &form.proof).await {
        Ok(response) => Ok(response),
        Err(error) => {
            let status = page.add_error(error)?;
            show_address_form(&page, status, form.email.as_sent())
        }
    }
}

/// Sends one mail with the link, the code or both, and redirects to the next page.
pub async fn send_mail(page: &Page, call: &Call, email: &Email, proof: &str) -> Result<Raw, Error> {
    let email = email.checked("email")?;
    let context = with_proof(page.device_context(call), proof);
    if page.frame.offers.email_code {
        return email_code::send(page, call, &context, &email).await;
    }
    let request =
        LinkRequest { email, post_login_redirect: page.post_login_redirect(), ttl: USUAL_TTL };
    MagicLinks::of(&page.owner).send(&context, request).await?;
    page.go_to("/ui/done/mail-sent").map(Raw)
}

async fn follow(call: Call, Form(form): Form<TokenForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    page.frame.path = None;
    if form.token.is_empty() {
        return incomplete(&page, PATH);
    }
    let token = Secret::given(&form.token);
    match MagicLinks::of(&page.owner).log_in(&page.mailed_context(&call).await?, &token).await {
        Ok(login_result) => page.continue_login(&call, login_result).await,
        Err(error) => {
            let status = page.add_error(error.into())?;
            confirm(&page, status, &form.token)
        }
    }
}

fn show_address_form(page: &Page, status: StatusCode, email: &str) -> Result<Raw, Error> {
    let t = &page.frame.t;
    let has_link = page.frame.offers.magic_link;
    let template = AddressPage {
        page: &page.frame,
        title: &t.magic_link_title,
        lead: if has_link { &t.magic_link_lead } else { &t.email_code_lead },
        action: SEND,
        submit: if has_link { &t.magic_link_send } else { &t.email_code_send },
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
        change: "",
    };
    page.show(status, &confirm)
}
