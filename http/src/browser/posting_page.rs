//! A page that posts a form to another site, in place of a redirect.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::HeaderValue;
use http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use sha2::{Digest, Sha256};

use crate::error::Error;
use crate::response::output::{Raw, Response};

const SCRIPT: &str = "document.forms[0].submit()";

/// Creates the page. Without scripts it shows a button. `action` must be an HTTP or HTTPS URL.
///
/// Invariant: the sandbox gives the page an opaque origin, so the browser treats its post as that of a foreign site. The
/// owner of an organization chooses `action`. Otherwise a link could post to an application that shares its site with
/// this server, with the visitor's `SameSite` cookies.
pub fn render(action: &str, fields: &[(&'static str, String)]) -> Result<Raw, Error> {
    let escape =
        |text: &str| text.replace('&', "&amp;").replace('"', "&quot;").replace('<', "&lt;");
    let mut inputs = String::new();
    for (name, value) in fields {
        inputs += &format!(r#"<input type="hidden" name="{name}" value="{}">"#, escape(value));
    }
    let action = escape(action);
    let page = format!(
        "<!doctype html><meta name=\"color-scheme\" content=\"light dark\"><title>…</title>\
         <form method=\"post\" action=\"{action}\">{inputs}\
         <noscript><button>→ {action}</button></noscript></form><script>{SCRIPT}</script>"
    );
    // Browsers would apply `form-action` also to the redirects of the other site.
    let hash = STANDARD.encode(Sha256::digest(SCRIPT));
    let policy = format!(
        "default-src 'none'; script-src 'sha256-{hash}'; frame-ancestors 'none'; \
         sandbox allow-forms allow-scripts"
    );
    let mut response = Response::new(page.into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(
        CONTENT_SECURITY_POLICY,
        HeaderValue::try_from(policy)
            .map_err(|_| Error::internal("the policy of a page is no valid header"))?,
    );
    Ok(Raw(response))
}
