//! Body of `POST /auth/oauth/{provider}/callback`: JSON from a page, or a form from a provider.
//!
//! Some providers, such as Apple, return the browser with a form (OAuth 2.0 Form Post Response Mode).
//! The browser sends no cookies with a form of another site. It is therefore redirected to the `GET`
//! of the same path, which checks the cookie of the flow.
//!
//! Decision: the name of the user passes this redirect in a cookie. A URL would appear in logs and
//! in the history, and a record would need a write before the browser is verified.

use http::HeaderValue;
use janua_http::browser::cookies;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::request::body::has_media_type;
use janua_http::request::input::{FORM, Input, JSON, Json, RawRequest, Schemas};
use janua_identity::upstream::PostedName;
use janua_services::upstream::{self, APPLE};
use serde_json::Value;
use url::form_urlencoded::{Serializer, parse};
use utoipa::openapi::request_body::RequestBody;

use super::CallbackRequest;

/// Parameters of the form that the redirect keeps. Others, such as the name of the user, must not
/// appear in an address.
const KEPT: [&str; 4] = ["state", "code", "error", "iss"];

/// Cookie with the posted name, and with the `state` of its flow.
const NAME_COOKIE: &str = "janua_posted_name";

/// Lifetime of that cookie, which only has to last for one redirect.
const NAME_SECONDS: u64 = 60;

/// Callback of a provider.
pub enum PostedCallback {
    /// Sent by a page that received the browser.
    Json(CallbackRequest),
    /// Sent by the browser for the provider: the query and the cookie of the redirect.
    Form(String, Option<HeaderValue>),
}

impl Input for PostedCallback {
    const TAKES_BODY: bool = true;
    const MEDIA_TYPES: &'static [&'static str] = &[JSON, FORM];

    fn decode(request: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        if !has_media_type(request.headers, &[FORM]) {
            let Json(callback) = Json::decode(request, body)?;
            return Ok(Self::Json(callback));
        }
        let kept = parse(body).filter(|(name, _)| KEPT.contains(&name.as_ref()));
        let query = Serializer::new(String::new()).extend_pairs(kept).finish();
        Ok(Self::Form(query, name_cookie(request.settings.is_https(), body)))
    }

    fn describe(schemas: &mut Schemas) -> Option<RequestBody> {
        Json::<CallbackRequest>::describe(schemas)
    }
}

/// Creates the cookie for the name in a form, if it has one.
fn name_cookie(https: bool, form: &[u8]) -> Option<HeaderValue> {
    let user: Value = serde_json::from_str(&field(form, "user")?).ok()?;
    let mut value = Serializer::new(String::new());
    value.append_pair("state", &field(form, "state")?);
    for part in ["firstName", "lastName"] {
        value.append_pair(part, &upstream::name(user["name"][part].as_str()).unwrap_or_default());
    }
    cookies::set(&cookies::name(NAME_COOKIE, https), &value.finish(), NAME_SECONDS, https)
}

/// Reads the name that Apple has posted with this `state`. Other providers sign their names.
pub fn read_name(call: &Call, provider: &str, state: &str) -> PostedName {
    let cookie = cookies::name(NAME_COOKIE, call.app.settings.is_https());
    let form = cookies::get(&call.headers, &cookie).unwrap_or_default().as_bytes();
    if provider != APPLE || field(form, "state").as_deref() != Some(state) {
        return PostedName::default();
    }
    let part = |name: &str| upstream::name(field(form, name).as_deref());
    PostedName { first: part("firstName"), last: part("lastName") }
}

fn field(form: &[u8], name: &str) -> Option<String> {
    parse(form).find(|(known, _)| known == name).map(|(_, value)| value.into_owned())
}
