//! The page on which an administrator adds a passkey.

use askama::Template;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::{Data, Raw};
use janua_http::types::webauthn::{CreationOptions, Selection};
use janua_identity::passkeys::Passkeys;
use janua_pages::passkeys::{attested, explain};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::administrators::own::user;
use crate::page::Page;

pub fn endpoints() -> Vec<Endpoint> {
    let all = [
        get("/console/passkey", Access::Administrator, Limit::Api, show)
            .describes("Console: the page that adds a passkey"),
        post("/console/passkey-challenge", Access::Administrator, Limit::Api, challenge)
            .describes("Console: start to add a passkey"),
        post("/console/passkey", Access::Administrator, Limit::Api, add)
            .describes("Console: add a passkey"),
    ];
    all.map(|endpoint| endpoint.with_recent_login(true)).into()
}

#[derive(Template)]
#[template(path = "console/passkey.html")]
struct AddPasskey<'a> {
    page: &'a Page,
}

/// Fields of the form.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
struct PasskeyForm {
    form_token: String,
    /// New passkey, as JSON.
    credential: String,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call);
    page.show(&call, &AddPasskey { page: &page })
}

async fn challenge(
    call: Call,
    Form(form): Form<PasskeyForm>,
) -> Result<Data<CreationOptions>, Error> {
    Page::posted(&call, &form.form_token)?;
    let user = user(&call).await?;
    let begun =
        Passkeys::of(&user.tenant).begin_registration(&call.context(), &user, None, None).await?;
    Ok(Data(CreationOptions::of(begun, Selection::default())))
}

async fn add(call: Call, Form(form): Form<PasskeyForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, &form.form_token)?;
    let user = user(&call).await?;
    let registered = async {
        let attested = attested(&call, &form.credential)?;
        Ok(Passkeys::of(&user.tenant)
            .complete_registration(&call.context(), &user, attested)
            .await?)
    };
    let (_, cookie) = registered.await.map_err(|error| explain(&page.frame, error))?;
    page.resume(&call, cookie)
}
