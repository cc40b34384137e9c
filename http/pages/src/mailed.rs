//! Common parts of the pages for mailed links. They are the form for the address, the confirmation
//! before a link is used, and the error for an incomplete link.

use askama::Template;
use http::StatusCode;
use janua_actors::error::RequestError;
use janua_http::error::Error;
use janua_http::response::output::Raw;
use janua_http::types::fields::{Email, Password};
use serde::Deserialize;
use url::form_urlencoded;
use utoipa::ToSchema;

use super::form_errors::FormErrors;
use super::frame::Frame;
use super::notice::{Anchor, Notice};
use super::page::Page;

/// Page with a form for the address that receives a link.
#[derive(Template)]
#[template(path = "address.html")]
pub struct AddressPage<'a> {
    /// Common template data.
    pub page: &'a Frame,
    /// The heading.
    pub title: &'a str,
    /// Text below the heading.
    pub lead: &'a str,
    /// Target of the form.
    pub action: &'a str,
    /// Label of the button.
    pub submit: &'a str,
    /// Address that the visitor entered.
    pub email: &'a str,
}

/// Page that asks for confirmation before a link is used.
#[derive(Template)]
#[template(path = "confirm.html")]
pub struct Confirm<'a> {
    /// Common template data.
    pub page: &'a Frame,
    /// The heading.
    pub title: String,
    /// Text below the heading.
    pub lead: &'a str,
    /// Target of the form.
    pub action: &'a str,
    /// Label of the button.
    pub submit: &'a str,
    /// Path of the page that sends a new link.
    pub again: &'a str,
    /// Token of the link.
    pub token: &'a str,
    /// False if the link was used or has expired.
    pub is_usable: bool,
}

/// Fields of a form for an address.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct AddressForm {
    /// CSRF token that binds the form to the browser.
    pub form_token: String,
    /// Email address.
    pub email: Email,
    /// Proof of work; empty for none.
    pub proof: String,
}

/// Fields of a form that uses a link.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct TokenForm {
    /// CSRF token that binds the form to the browser.
    pub form_token: String,
    /// Token of the link.
    pub token: String,
    /// Present or new password of the account, if the page asks for it.
    pub password: Password,
}

/// Returns the query with the token of a link.
pub fn token_parameter(token: &str) -> String {
    form_urlencoded::Serializer::new(String::new()).append_pair("token", token).finish()
}

/// Returns the result of reading a link. If the link is rejected, the page shows the reason, and offers no button.
pub fn usable<T>(page: &mut Page, read: Result<T, RequestError>) -> Result<Option<T>, Error> {
    match read {
        Ok(found) => Ok(Some(found)),
        Err(rejected @ RequestError::Rejected(..)) => {
            // The refusal of a form may be the reason for which the link is used.
            if !page.frame.has_errors() {
                page.frame.form_errors = FormErrors::explain(&rejected.into(), &page.frame);
            }
            Ok(None)
        }
        Err(error) => Err(error.into()),
    }
}

/// Shows the page for a link without its token. `again` is the path of the page that sends a new
/// link.
pub fn incomplete(page: &Page, again: &str) -> Result<Raw, Error> {
    let frame = &page.frame;
    let t = &page.frame.t;
    let link = Anchor { address: frame.flow.to(again), label: t.start_again.clone() };
    let notice = Notice::new(frame, &t.token_missing_title, [&t.token_missing_lead]).with(link);
    page.show(StatusCode::BAD_REQUEST, &notice)
}
