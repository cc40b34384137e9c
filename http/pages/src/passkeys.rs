//! Passkeys on hosted pages: login with a passkey, and the page that adds, renames and removes them.

use askama::Template;
use garde::Validate;
use http::StatusCode;
use http::header::ORIGIN;
use janua_actors::request::context::DeviceInfo;
use janua_actors::session::SessionCookie;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form, Input, Json};
use janua_http::response::output::{Data, Raw};
use janua_http::types::fields::{FieldValue, RequiredName};
use janua_http::types::webauthn::{
    AttestedCredential, CreationOptions, RequestOptions, Selection, SignedCredential,
};
use janua_identity::passkeys::{PasskeyOwner, Passkeys};
use janua_services::unlisted;
use janua_services::webauthn::{AssertionResponse, AttestationResponse};
use janua_state::frame::command::Rejection;
use janua_state::identity::users::Passkey;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use utoipa::ToSchema;

use super::account::ignore_missing;
use super::cookies::Cookie;
use super::form_errors::explained;
use super::frame::Frame;
use super::hosted_flow::parameter;
use super::page::{Page, see_other};
use super::{invitation, sign_in};

pub(crate) const PATH: &str = "/ui/passkeys";

/// The endpoints of the pages.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/ui/sign-in/passkey", Access::Public, Limit::Authentication, log_in),
        // Decision: this counts in the `api` limit, not as a login attempt. The page requests a challenge
        // each time it opens, so a few reloads would otherwise block the login.
        post("/ui/sign-in/passkey/begin", Access::Public, Limit::Api, begin_login),
        get(PATH, Access::Session, Limit::Api, show),
        post(PATH, Access::Session, Limit::Api, act),
        post("/ui/passkeys/begin", Access::Session, Limit::Api, begin),
    ]
}

#[derive(Template)]
#[template(path = "passkeys.html")]
struct PasskeysPage<'a> {
    page: &'a Frame,
    done: Option<&'a str>,
    known: Vec<Passkey>,
}

/// Fields of the forms with a passkey.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct PasskeyForm {
    form_token: String,
    /// Action: `rename` or `remove`; empty to add a passkey.
    action: String,
    /// The credential, as JSON.
    credential: String,
    /// Id of the passkey.
    passkey: String,
    name: String,
}

async fn begin_login(
    call: Call,
    Form(form): Form<PasskeyForm>,
) -> Result<Data<RequestOptions>, Error> {
    let page = Page::posted(&call, sign_in::PATH, &form.form_token).await?;
    report_origin(&page, &call);
    let options = Passkeys::of(&page.owner).begin_login(&call.context(), PasskeyOwner::Any).await?;
    Ok(Data(options.into()))
}

/// Logs the origin of a page at which passkeys cannot work. The script explains it to the visitor.
fn report_origin(page: &Page, call: &Call) {
    let origin = call.headers.get(ORIGIN).and_then(|origin| origin.to_str().ok());
    let is_listed = |origin| page.frame.passkey_origins.split(' ').any(|listed| listed == origin);
    if let Some(origin) = origin.filter(|origin| *origin != "null" && !is_listed(*origin)) {
        unlisted::report("webauthn.origins", origin);
    }
}

async fn log_in(call: Call, Form(form): Form<PasskeyForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, sign_in::PATH, &form.form_token).await?;
    let login_result = match signed(&call, &form.credential) {
        Ok(signed) => {
            let context = page.login_context(&call);
            let device = DeviceInfo::default();
            let entering = Passkeys::of(&page.owner).log_in(&context, &signed, &device);
            entering.await.map_err(Error::from)
        }
        Err(error) => Err(error),
    };
    let login_result = login_result.map_err(|error| explain(&page.frame, error))?;
    page.continue_login(&call, login_result).await
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    let t = &page.frame.t;
    let done = parameter(&call.query, "done");
    let done = done.map(|done| match done.as_str() {
        "renamed" => t.passkey_renamed.as_str(),
        "removed" => t.passkey_removed.as_str(),
        _ => t.passkey_added.as_str(),
    });
    let caller = call.session()?;
    let known = Passkeys::of(&caller.tenant).list(caller).await?;
    page.show(StatusCode::OK, &PasskeysPage { page: &page.frame, done, known })
}

async fn begin(call: Call, Form(form): Form<PasskeyForm>) -> Result<Data<CreationOptions>, Error> {
    report_origin(&Page::posted(&call, PATH, &form.form_token).await?, &call);
    let caller = call.session()?;
    let begun = Passkeys::of(&caller.tenant)
        .begin_registration(&call.context(), caller, None, None)
        .await?;
    Ok(Data(CreationOptions::of(begun, Selection::default())))
}

async fn act(call: Call, Form(form): Form<PasskeyForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    if !form.action.is_empty() {
        change(&call, &form).await?;
        let done = if form.action == "remove" { "done=removed" } else { "done=renamed" };
        return page.go_to_with(PATH, done).map(Raw);
    }
    let registered = register(&call, &form.credential).await;
    let cookie = registered.map_err(|error| explain(&page.frame, error))?;
    let Raw(response) = continue_after_adding(&page, &call, cookie.as_ref()).await?;
    Ok(page.with_new_cookie(&call, response, cookie))
}

/// Continues the login or the invitation that has waited for a passkey. `cookie` replaces that of the browser.
async fn continue_after_adding(
    page: &Page,
    call: &Call,
    cookie: Option<&SessionCookie>,
) -> Result<Raw, Error> {
    let flow = &page.frame.flow;
    if flow.pending.is_some() || flow.sdk_application().is_some() {
        return see_other(&flow.next_page()).map(Raw);
    }
    let token = Cookie::Invitation(page.owner.id()).of(&call.app, &call.headers);
    let Some(token) = token.filter(|_| page.frame.offers.needs_passkey()) else {
        return page.go_to_with(PATH, "done=1").map(Raw);
    };
    let caller = call.session()?;
    let session = match cookie {
        Some(new) => (new.user, new.session, Some(new.hash)),
        None => (caller.user(), caller.session(), caller.cookie()),
    };
    Box::pin(invitation::resume(page, call, session, &token)).await
}

/// Renames or removes a passkey.
async fn change(call: &Call, form: &PasskeyForm) -> Result<(), Error> {
    let caller = call.session()?;
    let context = call.context();
    let id = form.passkey.parse().map_err(|_| Error::not_found())?;
    if form.action == "remove" {
        return ignore_missing(Passkeys::of(&caller.tenant).remove(&context, caller, id).await);
    }
    let name = RequiredName::new(form.name.trim()).checked("name")?;
    Passkeys::of(&caller.tenant).rename(&context, caller, id, name).await?;
    Ok(())
}

async fn register(call: &Call, credential: &str) -> Result<Option<SessionCookie>, Error> {
    let caller = call.session()?;
    let attested = attested(call, credential)?;
    Ok(Passkeys::of(&caller.tenant)
        .complete_registration(&call.context(), caller, attested)
        .await?
        .1)
}

/// Parses the new passkey that the script has put into the form.
pub fn attested(call: &Call, credential: &str) -> Result<AttestationResponse, Error> {
    read::<AttestedCredential>(call, credential)?.read()
}

/// Parses the signed assertion that the script has put into the form.
pub fn signed(call: &Call, credential: &str) -> Result<AssertionResponse, Error> {
    read::<SignedCredential>(call, credential)?.read()
}

fn read<T>(call: &Call, credential: &str) -> Result<T, Error>
where
    T: DeserializeOwned + Validate<Context = ()> + ToSchema + Send + 'static,
{
    Json::<T>::decode(&call.raw(), credential.as_bytes()).map(|Json(value)| value)
}

/// Gives a failed passkey a general text. In most cases, the user can only retry or choose another method.
pub fn explain(frame: &Frame, error: Error) -> Error {
    match error.code() {
        Code::QuotaExceeded
        | Code::RateLimitExceeded
        | Code::DeniedByHook
        | Code::AccountSuspended
        | Code::EmailAlreadyExists
        | Code::EmailNotVerified
        | Code::SsoRequired => error,
        code if code.status().is_server_error() => error,
        _ if error.is(&Rejection::PasskeyPaused) => explained(error, "", &frame.t.passkey_paused),
        _ => explained(error, "", &frame.t.passkey_failed),
    }
}
