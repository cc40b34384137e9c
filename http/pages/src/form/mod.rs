//! Forms of the hosted pages: their token, and the way from a form back to its page.
//!
//! Invariant: a form is processed only if its request comes from this origin (`Sec-Fetch-Site`, else
//! `Origin`), and contains the token of the browser's `SameSite=Lax` cookie. Otherwise another site
//! could submit it for a visitor, for example to sign them in to the attacker's account.
//!
//! Invariant: the token also names the user and the values that the page has shown. Otherwise "Delete your account" in an
//! old tab would delete whoever has signed in since.

pub mod address;
pub mod kept;
mod on_page;
pub mod refusal;
mod sealed;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::HeaderMap;
use janua_base::username::Username;
use janua_http::browser::same_origin::is_same_origin;
use janua_http::error::{Detail, Error};
use janua_http::types::fields::{self, FieldValue};
use sha2::{Digest, Sha256};

/// The detail of the error for a form that was shown to another user.
pub(crate) const OTHER_USER: &str = "formUser";

/// The detail of the error for a form whose values have changed since it was shown.
pub(crate) const OTHER_VALUES: &str = "formValues";

/// The characters in a token before its user, and before its values.
const USER: char = '.';
pub(crate) const VALUES: char = '~';

/// Rejects a form that another site has sent, or that was issued to another browser or user. `expected` is the
/// [`token`] that a page would receive now.
pub fn guard(headers: &HeaderMap, expected: &str, sent: &str) -> Result<(), Error> {
    let matches_up_to = |ends: &[char]| {
        let start = |token: &str| digest(token.split(ends).next().unwrap_or_default());
        start(expected) == start(sent)
    };
    if !is_same_origin(headers) || !matches_up_to(&[USER, VALUES]) {
        return Err(Error::stale_form());
    }
    if matches_up_to(&[VALUES]) { Ok(()) } else { Err(outdated(OTHER_USER)) }
}

/// Creates the error for a form that no longer matches the browser's user, or the stored values.
pub(crate) fn outdated(part: &str) -> Error {
    Error::stale_form()
        .with_details(vec![Detail::new(part, "has changed since the page was shown")])
}

/// Returns the token in the forms of the browser with this cookie, for a user or, if that is empty, for a visitor without
/// one. It does not reveal the cookie, because a tenant's style sheet can read a form.
pub fn token(cookie: &str, user: &str) -> String {
    let browser = mark("form", cookie);
    if user.is_empty() {
        return browser;
    }
    format!("{browser}{USER}{}", mark(&format!("user {user}"), cookie))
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
        guard(&headers, &token("given", ""), &token("given", "")).is_ok()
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
    fn a_form_is_accepted_only_from_its_browser_and_user() {
        let accepts = |sent: &str| guard(&HeaderMap::new(), &token("a", "ann"), sent).is_ok();
        assert!(accepts(&token("a", "ann")));
        assert!(accepts(&format!("{}{VALUES}1", token("a", "ann"))));
        for sent in ["a", "", &token("b", "ann"), &token("a", "bob"), &token("a", "")] {
            assert!(!accepts(sent), "{sent}");
        }
    }
}
