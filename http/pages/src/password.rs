//! Hosted page that changes the password, or sets the first one. It follows a login that removed the old password, or a
//! link on the account page.

use askama::Template;
use http::StatusCode;
use janua_actors::runtime::SessionCaller;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_http::types::fields::{FieldValue, Password};
use janua_identity::passwords::Passwords;
use janua_identity::sessions::RevokedSessions;
use serde::Deserialize;
use utoipa::ToSchema;

use super::account::confirmation::{current_password, explain_password};
use super::frame::Frame;
use super::hosted_flow::parameter;
use super::page::{Page, see_other};

pub(crate) const PATH: &str = "/ui/password";

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![get(PATH, Access::Session, Limit::Api, show), post(PATH, Access::Session, Limit::Api, set)]
}

#[derive(Template)]
#[template(path = "password.html")]
struct PasswordPage<'a> {
    page: &'a Frame,
    title: &'a str,
    lead: &'a str,
    has_password: bool,
    /// False if a directory manages the password.
    is_local: bool,
}

/// Step of a login that has removed the old password.
#[derive(Template)]
#[template(path = "password_removed.html")]
struct PasswordRemoved<'a> {
    page: &'a Frame,
}

/// The fields of the form.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct PasswordForm {
    form_token: String,
    /// Current password; absent if the account had none when the form was created.
    current_password: Option<Password>,
    password: Password,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    if !page.frame.offers.password {
        return page.go_to("/ui/account").map(Raw);
    }
    render(&page, call.session()?, parameter(&call.query, "removed").is_some())
}

async fn set(call: Call, Form(form): Form<PasswordForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let caller = call.session()?;
    let has_password = caller.active.user.password.is_some();
    if has_password && form.current_password.is_none() {
        // The browser has sent the form for the first password twice.
        return page.continue_flow(&call, caller).await;
    }
    match set_password(&call, caller, &form).await {
        Ok(revoked) if has_password && page.frame.flow.has_waiting_client() => {
            let response = see_other(&page.frame.flow.next_page())?;
            Ok(page.with_new_cookie(&call, response, revoked.cookie))
        }
        Ok(revoked) if has_password => page.after_revocation(&call, revoked, "done=password"),
        Ok(RevokedSessions { cookie: Some(cookie), .. }) => page.signed_in(&call, &cookie).await,
        Ok(_) => page.continue_flow(&call, caller).await,
        Err(error) => Err(explain_password(&page, error)),
    }
}

async fn set_password(
    call: &Call,
    caller: &SessionCaller,
    form: &PasswordForm,
) -> Result<RevokedSessions, Error> {
    let empty = Password::default();
    let current = current_password(caller, form.current_password.as_ref().unwrap_or(&empty))?;
    let new = form.password.checked("password")?;
    Ok(Passwords::of(&caller.tenant).change(&call.context(), caller, current, new, true).await?)
}

fn render(page: &Page, caller: &SessionCaller, removed: bool) -> Result<Raw, Error> {
    let t = &page.frame.t;
    let has_password = caller.active.user.password.is_some();
    let is_local = caller.active.user.ldap.is_none();
    let (title, lead) = match (has_password, removed) {
        _ if !is_local => (&t.password, &t.error.managed_by_directory),
        (true, _) => (&t.password_change_title, &t.password_change_lead),
        (false, true) => return page.show(StatusCode::OK, &PasswordRemoved { page: &page.frame }),
        (false, false) => (&t.password_title, &t.password_lead),
    };
    page.show(
        StatusCode::OK,
        &PasswordPage { page: &page.frame, title, lead, has_password, is_local },
    )
}
