//! Hosted page that verifies an e-mail address. The link in the mail opens it.

use http::StatusCode;
use janua_actors::capability::email_verification::TokenHolder;
use janua_storage::capability::email_verification::Confirmation;
use janua_storage::secret::{Purpose, Secret};

use super::form::Form;
use super::hosted_flow::parameter;
use super::mailed::{Confirm, TokenForm, incomplete};
use super::page::Page;
use crate::call::Call;
use crate::endpoint::{Access, Endpoint, Limit, get, post};
use crate::error::{Code, Error};
use crate::input::Empty;
use crate::output::Raw;

const PATH: &str = "/ui/verify";

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        super::page(get(PATH, Access::Public, Limit::Free, show))
            .describes("Hosted page: confirm an address, with the token of the mailed link"),
        super::page(post(PATH, Access::Public, Limit::Authentication, verify))
            .describes("Hosted page: the address is confirmed")
            .errors(&[Code::InsufficientPermissions, Code::TokenUsed]),
    ]
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let token = parameter(&call.query, "token").unwrap_or_default();
    let page = Page::of_token(&call, &Secret::given(&token), Purpose::EmailToken).await?;
    let registered = parameter(&call.query, "registered").unwrap_or_default();
    let change = parameter(&call.query, "change").unwrap_or_default();
    let form = TokenForm { token, registered, change, ..TokenForm::default() };
    render(&page, StatusCode::OK, &form)
}

async fn verify(call: Call, Form(form): Form<TokenForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    page.frame.path = None;
    let session = page.session(&call).await?;
    let holder = match &session {
        _ if page.was_registered_here(&form.registered) => TokenHolder::Registration,
        Some(caller) => TokenHolder::Session(caller),
        None => TokenHolder::Nothing,
    };
    let token = Secret::given(&form.token);
    match page.owner.confirm_email(&call.context(), &token, holder).await {
        Ok(Confirmation::Verified) => page.go_to("/ui/done/verified").map(Raw),
        Ok(Confirmation::Changed) => page.go_to("/ui/done/address-changed").map(Raw),
        Ok(Confirmation::Restored) => page.go_to("/ui/done/address-restored").map(Raw),
        Err(error) => {
            let status = page.add_error(error.into())?;
            render(&page, status, &form)
        }
    }
}

fn render(page: &Page, status: StatusCode, form: &TokenForm) -> Result<Raw, Error> {
    let TokenForm { token, registered, change, .. } = form;
    if token.is_empty() {
        return incomplete(page, "/ui/sign-in");
    }
    let t = page.frame.t;
    let (title, lead, submit) = match change.as_str() {
        "new" => (t.change_title, t.change_lead, t.change_submit),
        "undo" => (t.undo_title, t.undo_lead, t.undo_submit),
        _ => (t.verify_title, t.verify_lead, t.verify_submit),
    };
    let confirm = Confirm {
        page: &page.frame,
        title: title.into(),
        lead,
        action: PATH,
        submit,
        again: "/ui/sign-in",
        token,
        registered,
        change,
    };
    page.show(status, &confirm)
}
