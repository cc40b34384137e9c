//! Hosted page with the export and the deletion of the account.

use askama::Template;
use http::header::CONTENT_DISPOSITION;
use http::{HeaderValue, StatusCode};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::{Raw, json};
use janua_http::types::fields::{Confirmation, FieldValue, Password};
use janua_http::types::resources::Exported;
use janua_identity::users::{MAX_EVENTS, Users};
use serde::Deserialize;
use utoipa::ToSchema;

use super::confirmation::{current_password, needs_reauthentication};
use crate::cookies::Cookie;
use crate::frame::Frame;
use crate::page::Page;

/// Path of the page.
pub(super) const PATH: &str = "/ui/data";

/// Maximum number of requests for events that one file combines.
const MAX_PARTS: u32 = 50;

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Session, Limit::Api, show),
        post(PATH, Access::Session, Limit::Api, delete),
        get("/ui/data/export", Access::Session, Limit::Api, export).with_impersonation(false),
    ]
}

#[derive(Template)]
#[template(path = "data.html")]
struct Data<'a> {
    page: &'a Frame,
    has_password: bool,
    allows_deletion: bool,
}

/// Fields of the form that deletes the account.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct DeleteAccountForm {
    form_token: String,
    current_password: Password,
    /// The word `DELETE`, from the checkbox.
    confirmation: Confirmation,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    render(&page, &call, StatusCode::OK).await
}

async fn export(call: Call, _: Empty) -> Result<Raw, Error> {
    let caller = call.session()?;
    let users = Users::of(&caller.tenant);
    let mut export =
        Exported::of(&call, users.export_personal_data(caller.user(), 0, MAX_EVENTS).await?)
            .await?;
    for _ in 1..MAX_PARTS {
        let Some(after) = export.next() else { break };
        let next = users.export_personal_data(caller.user(), after, MAX_EVENTS).await?;
        export.append(Exported::of(&call, next).await?);
    }
    let mut response = json(&export)?;
    let file = HeaderValue::from_static("attachment; filename=\"account.json\"");
    response.headers_mut().insert(CONTENT_DISPOSITION, file);
    Ok(Raw(response))
}

async fn delete(call: Call, Form(form): Form<DeleteAccountForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    match delete_account(&call, &form).await {
        Ok(()) => {
            let mut response = page.go_to("/ui/done/deleted")?;
            Cookie::Session(page.owner.id()).clear(&call.app, &mut response);
            Ok(Raw(response))
        }
        Err(error) if needs_reauthentication(&error) => page.reauthenticate(&error),
        Err(error) => {
            let status = page.add_change_error(error)?;
            render(&page, &call, status).await
        }
    }
}

async fn delete_account(call: &Call, form: &DeleteAccountForm) -> Result<(), Error> {
    let caller = call.session()?;
    let password = current_password(caller, &form.current_password)?;
    form.confirmation.checked("confirmation")?;
    Users::of(&caller.tenant).delete_own(&call.context(), caller, password).await?;
    Ok(())
}

async fn render(page: &Page, call: &Call, status: StatusCode) -> Result<Raw, Error> {
    let has_password = call.session()?.active.user.password.is_some();
    let allows_deletion = page.owner.settings().await?.account.deletion;
    page.show(status, &Data { page: &page.frame, has_password, allows_deletion })
}
