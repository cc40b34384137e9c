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
use janua_identity::previews::{Consequences, Previews};
use janua_identity::users::{MAX_EVENTS, Users};
use serde::Deserialize;
use utoipa::ToSchema;

use super::confirmation::{current_password, explain_password};
use crate::consequences::sentences;
use crate::cookies::Cookie;
use crate::form_errors;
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
    /// The things that end with the account, or the reason for which it cannot be deleted.
    consequences: Vec<String>,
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
    let mut page = Page::of(&call, PATH).await?;
    let has_password = call.session()?.active.user.password.is_some();
    let allows_deletion = page.owner.settings().await?.account.deletion;
    let consequences = bind_consequences(&mut page, &call).await?;
    let template = Data { page: &page.frame, has_password, allows_deletion, consequences };
    page.show(StatusCode::OK, &template)
}

/// Returns the sentences of the preview, and binds the form to them.
async fn bind_consequences(page: &mut Page, call: &Call) -> Result<Vec<String>, Error> {
    let context = call.context();
    let preview = Previews::of(&page.owner).delete_own_account(&context, call.session()?).await;
    let (found, obstacle) = match preview.map_err(Error::from) {
        Ok(found) => (found, None),
        Err(error) if error.code().status().is_server_error() => return Err(error),
        Err(error) => (Consequences::default(), form_errors::text(&error, &page.frame)),
    };
    page.bind(&sentences(page.frame.neutral_texts(), &found, None))?;
    Ok(sentences(&page.frame.t, &found, None).into_iter().chain(obstacle).collect())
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
    bind_consequences(&mut page, &call).await?;
    delete_account(&call, &form).await.map_err(|error| explain_password(&page, error))?;
    let mut response = page.go_to("/ui/done/deleted")?;
    Cookie::Session(page.owner.id()).clear(&call.app, &mut response);
    Ok(Raw(response))
}

async fn delete_account(call: &Call, form: &DeleteAccountForm) -> Result<(), Error> {
    let caller = call.session()?;
    let password = current_password(caller, &form.current_password)?;
    form.confirmation.checked("confirmation")?;
    Users::of(&caller.tenant).delete_own(&call.context(), caller, password).await?;
    Ok(())
}
