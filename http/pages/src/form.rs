//! Forms of the hosted pages and their CSRF protection.
//!
//! Invariant: a form is processed only if its request comes from this origin (`Sec-Fetch-Site`, else
//! `Origin`), and contains the token of the browser's `SameSite=Lax` cookie. Otherwise another site
//! could submit it for a visitor, for example to sign them in to the attacker's account.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::HeaderMap;
use janua_base::username::Username;
use janua_http::browser::same_origin::is_same_origin;
use janua_http::error::Error;
use janua_http::types::fields::{self, FieldValue};
use sha2::{Digest, Sha256};

/// Rejects a form that another site has sent, or that was issued to another browser.
pub fn guard(headers: &HeaderMap, cookie: Option<&str>, sent: &str) -> Result<(), Error> {
    let given = cookie.is_some_and(|cookie| digest(&token(cookie)) == digest(sent));
    if given && is_same_origin(headers) { Ok(()) } else { Err(Error::stale_form()) }
}

/// Returns the token in the forms of the browser with this cookie. It does not reveal the cookie, because a tenant's style
/// sheet can read a form.
pub fn token(cookie: &str) -> String {
    mark("form", cookie)
}

/// Returns the text of an optional field without the spaces around it; `None` if it is empty.
pub fn optional(text: &str) -> Option<String> {
    Some(text.trim().to_owned()).filter(|text| !text.is_empty())
}

/// Returns the username that a visitor has chosen; `None` for an empty field.
pub(crate) fn chosen_username(field: &fields::Username) -> Result<Option<Username>, Error> {
    optional(field.as_sent()).map(|_| field.checked("username")).transpose()
}

/// Returns a value that binds a redirect flow to the browser with this cookie. It does not reveal
/// the cookie.
pub fn browser_binding(cookie: &str) -> String {
    mark("tie", cookie)
}

/// Returns a value for a mailed link that identifies the browser with this cookie and its completed
/// step. It cannot bind a redirect flow, because another person may read the mail.
pub fn mark(done: &str, cookie: &str) -> String {
    URL_SAFE_NO_PAD.encode(&digest(&format!("{done} {cookie}"))[..16])
}

/// Returns the PKCE code verifier (RFC 7636 §4.1) for a flow of the browser with this cookie. Only
/// this server can compute it, and the browser never receives it.
pub fn verifier(cookie: &str) -> String {
    URL_SAFE_NO_PAD.encode(digest(&format!("verifier {cookie}")))
}

/// Hashes a text. Comparing hashes reveals nothing about the texts through timing.
fn digest(text: &str) -> [u8; 32] {
    Sha256::digest(text.as_bytes()).into()
}

#[cfg(test)]
mod tests {
    use http::{HeaderName, HeaderValue};

    use super::*;

    fn comes(lines: &[(&'static str, &'static str)]) -> bool {
        let headers = lines
            .iter()
            .map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value)))
            .collect();
        guard(&headers, Some("given"), &token("given")).is_ok()
    }

    #[test]
    fn a_form_of_another_site_is_rejected() {
        assert!(comes(&[("sec-fetch-site", "same-origin"), ("origin", "null")]));
        assert!(comes(&[("host", "id.example"), ("origin", "https://id.example")]));
        assert!(comes(&[]));
        for site in ["cross-site", "same-site"] {
            assert!(!comes(&[("sec-fetch-site", site)]), "{site}");
        }
        assert!(!comes(&[("host", "id.example"), ("origin", "https://evil.example")]));
        assert!(!comes(&[("host", "id.example"), ("origin", "https://id.example.evil")]));
    }

    #[test]
    fn a_form_is_accepted_only_from_its_browser() {
        let headers = HeaderMap::new();
        assert!(guard(&headers, Some("a"), &token("a")).is_ok());
        assert!(guard(&headers, Some("a"), "a").is_err());
        assert!(guard(&headers, Some("a"), &token("b")).is_err());
        assert!(guard(&headers, Some("a"), "").is_err());
        assert!(guard(&headers, None, "").is_err());
    }
}
