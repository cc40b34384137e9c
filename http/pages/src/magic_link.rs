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
use super::mailed::{AddressForm, AddressPage, Confirm, TokenForm, usable};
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
    if let Some(token) = parameter(&call.query, "token") {
        return confirm(&call, &Secret::given(&token)).await;
    }
    let page = Page::of(&call, PATH).await?;
    if !page.frame.offers.has_mail() {
        return page.go_to("/ui/sign-in").map(Raw);
    }
    let frame = &page.frame;
    let t = &frame.t;
    let has_link = frame.offers.magic_link;
    let template = AddressPage {
        page: frame,
        title: &t.magic_link_title,
        lead: if has_link { &t.magic_link_lead } else { &t.email_code_lead },
        action: SEND,
        submit: if has_link { &t.magic_link_send } else { &t.email_code_send },
        email: frame.refused_value("email").unwrap_or(frame.flow.hinted_email()),
    };
    page.show(StatusCode::OK, &template)
}

async fn send(call: Call, Form(form): Form<AddressForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    send_mail(&page, &call, &form.email, &form.proof).await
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
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let token = Secret::given(&form.token);
    let context = page.mailed_context(&call).await?;
    page.continue_login(&call, MagicLinks::of(&page.owner).log_in(&context, &token).await?).await
}

async fn confirm(call: &Call, token: &Secret) -> Result<Raw, Error> {
    let mut page = Page::of_token(call, PATH, token, Purpose::MagicLink).await?;
    let read = MagicLinks::of(&page.owner).require_unused(token).await;
    let is_usable = usable(&mut page, read)?.is_some();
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
        token: token.expose(),
        is_usable,
    };
    page.show(StatusCode::OK, &confirm)
}
