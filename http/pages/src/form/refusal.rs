//! A refused form, on its way back to its page.
//!
//! Invariant: the response to a form is a redirect, also after an error. A page in its place would repeat the form at each
//! reload, so that four reloads after one wrong password would lock the account.

use std::collections::BTreeMap;
use std::io::{BufReader, Write};
use std::slice;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use http::header::RETRY_AFTER;
use http::{HeaderMap, StatusCode};
use janua_http::app::App;
use janua_http::error::Error;
use janua_http::response::output::Response;
use serde::{Deserialize, Serialize};
use url::form_urlencoded;

use super::address::{REFUSED, with_query};
use super::sealed::SealedCookie;
use crate::form_errors::FormErrors;
use crate::hosted_flow::parameter;
use crate::page::see_other;

const COOKIE: SealedCookie = SealedCookie("janua-refusal");

/// Time for which a page shows a refusal. It covers a login by mail between the form and its page.
const TTL: Duration = Duration::from_mins(15);

/// Maximum size of the compressed content. The head of the response must fit into the 4 KiB of nginx.
const MAX_BYTES: usize = 1900;

/// Maximum size of the input. Compressing more would only cost time, because the result cannot fit.
const MAX_INPUT_BYTES: usize = 16 * 1024;

/// Maximum number of refusals in the cookie, such as a form that waits for a login, and a wrong password at that login.
const MAX_REFUSALS: usize = 3;

/// Maximum number of different fields that are read.
const MAX_FIELDS: usize = 64;

/// The fields that are never kept, besides passwords and secrets: credentials, and values that a script computes.
const OMITTED: [&str; 7] =
    ["code", "credential", "firstFactor", "image", "proof", "state", "token"];

/// The reason for which a form had no effect, with its input.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Refusal {
    /// The value of the parameter `refused`. It keeps other tabs from showing this refusal.
    pub(crate) id: String,
    expires_ms: u64,
    status: u16,
    retry_after: Option<u64>,
    pub errors: FormErrors,
    /// Path that has received the form.
    pub(crate) target: String,
    /// The field `action`, which tells the forms of a page apart.
    pub action: String,
    /// The token of the form. Only a page with the same token shows the input, and thus only to the same user.
    pub(crate) form_token: String,
    /// The values of the other fields; `None` if they did not fit into the cookie.
    pub(crate) input: Option<BTreeMap<String, String>>,
}

impl Refusal {
    /// Creates a refusal without input.
    pub fn new(status: StatusCode, errors: FormErrors) -> Self {
        Self { status: status.as_u16(), errors, ..Self::default() }
    }

    /// Creates the refusal for an error with these texts.
    pub fn of_error(error: &Error, errors: FormErrors) -> Self {
        let retry_after = error.retry_after().map(|wait| wait.as_secs().max(1));
        Self { retry_after, ..Self::new(error.code().status(), errors) }
    }

    /// Adds the body of the form that was sent to a path. The values of a repeated field become one text.
    pub fn with_form(mut self, target: &str, body: &[u8]) -> Self {
        let mut input: BTreeMap<String, String> = BTreeMap::new();
        for (name, value) in form_urlencoded::parse(body).filter(|(name, _)| is_kept(name)) {
            if let Some(known) = input.get_mut(&*name) {
                known.extend([" ", &*value]);
            } else if input.len() < MAX_FIELDS {
                input.insert(name.into(), value.into());
            }
        }
        let short = |text: &str| format!("{text:.100}");
        self.target = short(target);
        self.form_token = short(&input.remove("formToken").unwrap_or_default());
        self.action = short(input.get("action").map_or("", String::as_str));
        let size: usize = input.iter().map(|(name, value)| name.len() + value.len()).sum();
        self.input = (size <= MAX_INPUT_BYTES).then_some(input);
        self
    }

    /// Redirects the sender of a request to the page at an address, which then shows the refusal.
    pub fn redirect(self, app: &App, headers: &HeaderMap, page: &str) -> Result<Response, Error> {
        self.redirect_through(app, headers, page, |address| address)
    }

    /// Does the same with a detour, such as a login, whose address a function derives from that of the page.
    pub(crate) fn redirect_through(
        mut self,
        app: &App,
        headers: &HeaderMap,
        page: &str,
        detour: impl FnOnce(String) -> String,
    ) -> Result<Response, Error> {
        self.id = URL_SAFE_NO_PAD.encode(app.services.clock.random::<6>());
        self.expires_ms = app.services.clock.now().after(TTL).unix_ms();
        let mut response = see_other(&detour(with_query(page, &self.parameter())))?;
        if compressed(slice::from_ref(&self))?.len() > MAX_BYTES {
            self.input = None;
        }
        if compressed(slice::from_ref(&self))?.len() > MAX_BYTES {
            self.errors.shorten();
        }
        let mut all = Self::all(app, headers);
        all.retain(|earlier| earlier.target != self.target);
        all.push(self);
        while all.len() > 1 && (all.len() > MAX_REFUSALS || compressed(&all)?.len() > MAX_BYTES) {
            all.remove(0);
        }
        COOKIE.set(app, &mut response, &compressed(&all)?, TTL.as_secs())?;
        Ok(response)
    }

    /// Removes all refusals from the browser that receives a response.
    pub(crate) fn forget(app: &App, response: &mut Response) -> Result<(), Error> {
        COOKIE.set(app, response, &[], 0)
    }

    /// Returns the refusal that the query of a page names, if the browser still has it.
    pub fn of(app: &App, headers: &HeaderMap, query: &str) -> Option<Self> {
        let id = parameter(query, REFUSED)?;
        Self::all(app, headers).into_iter().find(|refusal| refusal.id == id)
    }

    /// Returns the refusals of a browser that have not expired, oldest first.
    fn all(app: &App, headers: &HeaderMap) -> Vec<Self> {
        let content = COOKIE.open(app, headers).unwrap_or_default();
        let all = serde_json::from_reader(BufReader::new(DeflateDecoder::new(content.as_slice())));
        let mut all: Vec<Self> = all.unwrap_or_default();
        let now = app.services.clock.now().unix_ms();
        all.retain(|refusal| now < refusal.expires_ms);
        all
    }

    /// Returns the parameter with which another page shows the refusal.
    pub(crate) fn parameter(&self) -> String {
        format!("{REFUSED}={}", self.id)
    }

    /// Returns the status of the refused request.
    pub fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.status).unwrap_or(StatusCode::BAD_REQUEST)
    }

    /// Gives the page that shows the refusal its status, for the programs that follow redirects.
    pub(crate) fn mark(&self, response: &mut Response) {
        if response.status() == StatusCode::OK {
            *response.status_mut() = self.status();
        }
        if let Some(seconds) = self.retry_after {
            response.headers_mut().insert(RETRY_AFTER, seconds.into());
        }
    }
}

fn compressed(refusals: &[Refusal]) -> Result<Vec<u8>, Error> {
    let json = serde_json::to_vec(refusals).map_err(Error::internal)?;
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(&json).and_then(|()| encoder.finish()).map_err(Error::internal)
}

fn is_kept(field: &str) -> bool {
    let lower = field.to_ascii_lowercase();
    !OMITTED.contains(&field) && !lower.contains("password") && !lower.contains("secret")
}
