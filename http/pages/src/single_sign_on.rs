//! The way from an email address to single sign-on, on the pages for login and registration.
//!
//! Invariant: the result depends only on the domain of the email address. If it depended on the account,
//! anybody could test which employees are registered.

use janua_http::call::Call;
use janua_http::endpoint::single_sign_on::{LoginSelector, UncountedRequest};
use janua_http::error::{Code, Error};
use janua_http::response::output::Raw;
use janua_http::types::fields::{Email, FieldValue};
use janua_identity::single_sign_on::Connections;
use janua_state::identity::single_sign_on::Discovery;

use crate::form_errors::explained;
use crate::hosted_flow::parameter;
use crate::page::Page;
use crate::upstream::depart;

/// The field `action` of the button "Continue with single sign-on".
pub(crate) const ACTION: &str = "sso";

/// The offer of single sign-on in a form.
pub(crate) struct Offer {
    /// True if the tenant has an enabled connection.
    pub is_available: bool,
    /// True if the email address has one.
    pub is_found: bool,
    /// True if its organization accepts no other login.
    pub is_required: bool,
}

impl Offer {
    /// Creates the offer for the text in the email field.
    pub async fn of(page: &Page, email: &str) -> Result<Self, Error> {
        let found = discover(page, email).await?;
        Ok(Self {
            is_available: found.is_some() || Connections::of(&page.owner).has_any().await?,
            is_found: found.is_some(),
            is_required: found.is_some_and(|found| found.is_required),
        })
    }
}

/// Finds the connection for the text in an email field.
pub(crate) async fn discover(page: &Page, email: &str) -> Result<Option<Discovery>, Error> {
    let Ok(email) = Email::new(email).checked("email") else { return Ok(None) };
    Ok(page.owner.discover(&email).await?)
}

/// Returns an email address if it has a connection, for a page without an email field.
pub(crate) async fn connected<'a>(page: &Page, email: &'a str) -> Result<Option<&'a str>, Error> {
    Ok(discover(page, email).await?.map(|_| email))
}

/// True if the visitor has pressed the button, or has entered no password.
pub(crate) fn is_chosen(action: &str, password: &str) -> bool {
    action == ACTION || password.is_empty()
}

/// Selects the login of a form for the rate limit. A form with a connection and without a password sends no mail.
pub(crate) fn by_form(request: &UncountedRequest<'_>) -> Option<LoginSelector> {
    let form = std::str::from_utf8(request.body).ok()?;
    let [email, password, action] =
        ["email", "password", "action"].map(|name| parameter(form, name).unwrap_or_default());
    let email = Email::new(email.as_str()).checked("email").ok()?;
    Some(LoginSelector::Email { email, is_chosen: is_chosen(&action, &password) })
}

/// Returns the redirect to the identity provider, if a submitted form leads there. `is_chosen` is true if the
/// visitor wants no other method.
/// It is an error if the visitor has pressed the button in vain.
pub(crate) async fn redirect(
    page: &mut Page,
    call: &Call,
    action: &str,
    email: &Email,
    is_chosen: bool,
) -> Result<Option<Raw>, Error> {
    let found = discover(page, email.as_sent()).await?;
    if let Some(found) = found.filter(|found| found.applies(is_chosen)) {
        page.frame.flow.provider = Some(found.connection.to_string());
        page.frame.flow.login_hint = Some(email.as_sent().into());
        return depart(page, call).await.map(Some);
    }
    if action == ACTION {
        let t = &page.frame.t;
        let text =
            if email.as_sent().contains('@') { &t.sso_not_found } else { &t.sso_needs_email };
        return Err(explained(Code::ValidationError.into(), "email", text));
    }
    Ok(None)
}
