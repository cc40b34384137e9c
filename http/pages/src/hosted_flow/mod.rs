//! Parameters of a hosted flow. Every page of the flow has them in its address: the tenant, the
//! redirect target and the language.
//!
//! They are untrusted input. The tenant must exist, and the redirect target must be listed in its settings or
//! be the callback of an application.

use janua_actors::mail::PostLoginRedirect;
use janua_actors::request::pkce;
use janua_actors::settings::Settings;
use janua_actors::settings::redirect::{self, ReturnUrl};
use janua_base::ids::TenantId;
use janua_base::pkce::Challenge;
use janua_base::secret::Secret;
use janua_http::error::{Detail, Error};
use janua_http::types::fields;
use janua_state::identity::applications::Application;
use url::{Url, form_urlencoded};

use super::PREFIX;
use super::form::address::{MAX_OWN_LENGTH, with_query};

/// Maximum length of the `state` that is returned to the application.
const MAX_STATE_LENGTH: usize = 512;

/// Maximum length of `return_to` and of `login_hint`.
const MAX_TEXT_LENGTH: usize = 512;

/// Maximum length of `application_path`.
const MAX_PATH_LENGTH: usize = 2048;

/// Maximum length of a host.
const MAX_RECEIVER_LENGTH: usize = 254;

/// Maximum length of a pending request. It must fit into the head of an HTTP request.
pub const MAX_PENDING_LENGTH: usize = 10 * 1024;

/// The value of `prompt` that demands the selection of an organization.
const SELECT_ORGANIZATION: &str = "select_organization";

/// The names of the parameters, without `organization`.
const NAMES: [&str; 16] = [
    "tenant",
    "redirect_uri",
    "application",
    "state",
    "code_challenge",
    "code_challenge_method",
    "lang",
    "reauthenticate",
    "prompt",
    "application_path",
    "chosen",
    "provider",
    "return_page",
    "return_to",
    "pending",
    "login_hint",
];

/// Parameters of a hosted flow.
#[derive(Debug, Clone, Default)]
pub struct HostedFlow {
    /// The tenant, if it is not the default one.
    pub tenant: Option<TenantId>,
    /// Redirect target after the login: the callback of an application, or one of the tenant's `redirectUrls`.
    pub redirect: Option<ReturnUrl>,
    /// Application that the visitor can return to by a link. It waits for its response in another
    /// browser, so this browser receives no code for it.
    pub application: Option<ReturnUrl>,
    /// The page of the application to which "Back to app" leads.
    pub application_path: Option<String>,
    /// Mark of the organization that the user has created, joined or selected in this flow. It is valid in one browser.
    pub chosen: Option<String>,
    /// Opaque value that the application receives back with the code (RFC 6749 §4.1.1).
    pub state: Option<String>,
    /// PKCE code challenge for the exchange of the code (RFC 7636).
    pub challenge: Option<Challenge>,
    /// The organization in which the application receives the login: an id, a slug or `none`.
    pub organization: Option<String>,
    /// True if the user must select an organization, even the only one.
    pub asks_for_organization: bool,
    /// The language that the visitor has chosen.
    pub language: Option<String>,
    /// The identity provider that a page concerns.
    pub provider: Option<String>,
    /// Path and own parameters of the hosted page that requires a login. The visitor returns to it after the login.
    pub return_page: Option<String>,
    /// Address at which the flow ends without a code, in place of the account page: a path below the public URL, or a
    /// URL with its origin.
    pub return_to: Option<String>,
    /// Request of another site that waits at `return_to` for the login. It is `<receiver>.<opaque text>`.
    ///
    /// Invariant: the endpoint at `return_to` checks the session and the time of its login itself. A user can
    /// open that URL directly, and would otherwise satisfy `prompt=login` without signing in.
    pub pending: Option<String>,
    /// Initial value of the address field.
    pub login_hint: Option<String>,
    /// True if an identity provider must ask for the login again, although it has a session.
    pub reauthenticate: bool,
}

/// Returns the value of a query parameter. An empty one counts as absent, and so does a duplicate one.
pub fn parameter(query: &str, name: &str) -> Option<String> {
    let pairs = form_urlencoded::parse(query.as_bytes());
    let mut values = pairs.filter(|(known, value)| known == name && !value.is_empty());
    let (_, value) = values.next()?;
    values.next().is_none().then(|| value.into_owned())
}

/// True if a parameter of a query belongs to the flow, and not to one page. The pages of an organization have their own
/// `organization`, unless a login waits for one.
pub(crate) fn is_flow_parameter(name: &str, query: &str) -> bool {
    let has = |name| parameter(query, name).is_some();
    NAMES.contains(&name)
        || (name == "organization"
            && (has("redirect_uri") || (has("return_to") && !has("pending"))))
}

/// Returns the part of a URL that tells a user its receiver: the host. A private scheme selects a program, so it is included.
pub fn receiver_of(url: &str) -> String {
    let Ok(url) = Url::parse(url) else { return String::new() };
    match (url.scheme(), url.host_str().unwrap_or_default()) {
        ("https" | "http", host) => host.into(),
        (scheme, host) => format!("{scheme}://{host:.64}"),
    }
}

impl HostedFlow {
    /// Parses and validates the parameters with the settings of the tenant.
    pub fn of(query: &str, settings: &Settings, public_url: &str) -> Result<Self, Error> {
        let listed = |name: &str| {
            let given = parameter(query, name);
            given.map(|given| redirect::checked_for_page(settings, name, &given)).transpose()
        };
        let state = parameter(query, "state");
        if state.as_ref().is_some_and(|state| state.len() > MAX_STATE_LENGTH) {
            let rule = "must have at most 512 bytes";
            return Err(Error::invalid(vec![Detail::new("state", rule)]));
        }
        let short = |name: &str, max| parameter(query, name).filter(|text| text.len() <= max);
        let redirect = listed("redirect_uri")?;
        let return_to =
            parameter(query, "return_to").filter(|address| is_return_address(address, public_url));
        let pending = short("pending", MAX_PENDING_LENGTH);
        let organization = parameter(query, "organization")
            .filter(|_| redirect.is_some() || (return_to.is_some() && pending.is_none()));
        Ok(Self {
            tenant: parameter(query, "tenant").and_then(|id| id.parse().ok()),
            redirect,
            organization: checked_organization(organization.unwrap_or_default())?,
            asks_for_organization: parameter(query, "prompt")
                .is_some_and(|it| it == SELECT_ORGANIZATION),
            application: listed("application")?,
            application_path: short("application_path", MAX_PATH_LENGTH)
                .filter(|path| is_path(path)),
            chosen: short("chosen", MAX_TEXT_LENGTH),
            state,
            challenge: challenge(query)?,
            language: parameter(query, "lang").and_then(|tags| {
                Some(tags.split(' ').find_map(|tag| settings.texts.find(tag))?.tag.clone())
            }),
            provider: parameter(query, "provider").filter(|name| fields::is_provider_name(name)),
            return_page: parameter(query, "return_page").filter(|path| is_page(path)),
            return_to,
            pending,
            login_hint: short("login_hint", MAX_TEXT_LENGTH),
            reauthenticate: parameter(query, "reauthenticate").is_some(),
        })
    }

    /// Returns the address at which a signed-in visitor continues without a code: `return_to`, the last page before the
    /// application, else the account page.
    pub fn next_page(&self) -> String {
        match &self.return_to {
            Some(path) if self.pending.is_some() => self.to(path),
            Some(_) if self.selects_organization() => self.to(super::application::PATH),
            Some(address) => address.clone(),
            None if self.redirect.is_some() => self.to(super::application::PATH),
            None => self.to("/ui/account"),
        }
    }

    /// True if the authorization request of a client waits for this flow.
    pub fn has_waiting_client(&self) -> bool {
        self.pending.is_some() && self.return_to.as_deref() == Some("/ui/authorize")
    }

    /// True if the flow selects an organization for the browser's own session, before it ends at `return_to`.
    pub fn selects_organization(&self) -> bool {
        let is_wanted = self.organization.is_some() || self.asks_for_organization;
        is_wanted && self.return_to.is_some() && self.pending.is_none() && self.redirect.is_none()
    }

    /// Returns the initial value of the address field.
    pub fn hinted_email(&self) -> &str {
        self.login_hint.as_deref().filter(|hint| hint.contains('@')).unwrap_or_default()
    }

    /// The email address or username for the sign-in page; empty without a hint.
    pub fn hinted_name(&self) -> &str {
        self.login_hint.as_deref().unwrap_or_default()
    }

    /// Returns the address of another page in the same flow.
    pub fn to(&self, path: &str) -> String {
        self.address(path, self.language.as_deref())
    }

    /// Returns the address of another page with an additional parameter, such as `done=1`.
    pub fn with(&self, path: &str, parameter: &str) -> String {
        // The pages of an organization have a parameter of the same name, and a duplicate one counts as absent.
        let organization =
            self.organization.clone().filter(|_| !parameter.starts_with("organization="));
        with_query(&Self { organization, ..self.clone() }.to(path), parameter)
    }

    /// Returns the address of a page in another language.
    pub fn in_language(&self, path: &str, language: &str) -> String {
        self.address(path, Some(language))
    }

    /// Returns the redirect URL of the application with the code and `state`.
    pub fn end(&self, code: &Secret) -> Option<String> {
        let state = self.state.iter().map(|state| ("state", state.as_str()));
        let parameters = [("code", code.expose())].into_iter().chain(state);
        Some(self.redirect.as_ref()?.with_parameters(parameters))
    }

    /// Returns the parameters of the flow for a mailed link.
    pub fn post_login_redirect(&self) -> PostLoginRedirect {
        PostLoginRedirect {
            redirect_uri: self.redirect.as_ref().map(|redirect| redirect.as_str().to_owned()),
            state: self.state.clone(),
            challenge: self.challenge,
            organization: self.organization.clone(),
            return_to: self.return_to.clone(),
            return_page: self.return_page.clone(),
            pending: self.pending.clone(),
            language: self.language.clone(),
            ..PostLoginRedirect::default()
        }
    }

    /// Returns the parameters for a browser in which the flow did not start. If the application
    /// expects its own `state` or code verifier, the flow does not redirect to it.
    pub fn for_other_browser(self) -> Self {
        if !self.expects_response() {
            return self;
        }
        let Self { tenant, redirect, language, provider, return_page, .. } = self;
        Self { tenant, application: redirect, language, provider, return_page, ..Self::default() }
    }

    /// True if the application expects a value that only one browser has.
    pub fn expects_response(&self) -> bool {
        self.state.is_some() || self.challenge.is_some() || self.pending.is_some()
    }

    /// Returns the home page and the name of the application; without a client, its root URL and its host. The redirect
    /// target itself is useless without a code.
    pub fn application(&self) -> Option<(String, String)> {
        let target = self.application.as_ref()?;
        if let Some(application) = target.application() {
            return application
                .is_enabled
                .then(|| (application.home_url.clone(), application.name.clone()));
        }
        let url = Url::parse(target.as_str()).ok()?;
        Some((url.join("/").ok()?.into(), url.host_str()?.to_owned()))
    }

    /// Returns the application with an SDK that receives the login.
    pub fn sdk_application(&self) -> Option<&Application> {
        self.redirect.as_ref().filter(|_| self.return_to.is_none())?.application()
    }

    /// Returns the name of the application that receives the login, or else its [host](receiver_of).
    ///
    /// Invariant: the name in `pending` is shown only if the flow returns to `/ui/authorize`, which rejects a
    /// request whose name was changed. No other endpoint checks it, so a crafted link could otherwise show a
    /// trusted name for a login that goes elsewhere.
    pub fn receiver(&self) -> Option<String> {
        if let Some(application) = self.sdk_application() {
            return Some(application.name.clone());
        }
        if self.return_to.is_none() {
            return Some(receiver_of(self.redirect.as_ref()?.as_str()));
        }
        let (name, _) =
            self.pending.as_ref().filter(|_| self.has_waiting_client())?.rsplit_once('.')?;
        let is_plain = name.bytes().all(|byte| byte.is_ascii_graphic());
        (is_plain && (1..=MAX_RECEIVER_LENGTH).contains(&name.len())).then(|| name.into())
    }

    /// Returns the same parameters with an identity provider.
    pub fn with_provider(&self, provider: &str) -> Self {
        Self { provider: Some(provider.into()), ..self.clone() }
    }

    /// Serializes the parameters, so that another request can continue the flow.
    pub fn query(&self) -> String {
        self.to("").trim_start_matches('?').to_owned()
    }

    fn address(&self, path: &str, language: Option<&str>) -> String {
        let challenge = self.challenge.map(|challenge| challenge.encode());
        let texts = [
            ("tenant", self.tenant.as_ref().map(TenantId::as_str)),
            ("redirect_uri", self.redirect.as_ref().map(ReturnUrl::as_str)),
            ("application", self.application.as_ref().map(ReturnUrl::as_str)),
            ("state", self.state.as_deref()),
            ("code_challenge", challenge.as_deref()),
            ("code_challenge_method", self.challenge.map(|_| Challenge::METHOD)),
            ("lang", language),
            ("reauthenticate", self.reauthenticate.then_some("1")),
            ("organization", self.organization.as_deref()),
            ("prompt", self.asks_for_organization.then_some(SELECT_ORGANIZATION)),
            ("application_path", self.application_path.as_deref()),
            ("chosen", self.chosen.as_deref()),
            ("provider", self.provider.as_deref()),
            ("return_page", self.return_page.as_deref()),
            ("return_to", self.return_to.as_deref()),
            ("pending", self.pending.as_deref()),
            ("login_hint", self.login_hint.as_deref()),
        ];
        let pairs = texts.into_iter().filter_map(|(name, text)| Some((name, text?)));
        let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
        with_query(path, &query)
    }
}

/// Rejects a value of `organization` that is longer than each id and slug. An empty one counts as absent.
pub(crate) fn checked_organization(text: String) -> Result<Option<String>, Error> {
    if text.len() > 63 {
        return Err(Error::invalid(vec![Detail::new(
            "organization",
            "must be an id, a slug or none",
        )]));
    }
    Ok(Some(text).filter(|text| !text.is_empty()))
}

/// True if a text can be the address of a hosted page, without the parameters of its flow. It never leads to another site.
fn is_page(address: &str) -> bool {
    let (path, query) = address.split_once('?').unwrap_or((address, ""));
    let name = path.strip_prefix(PREFIX).unwrap_or_default();
    // A parameter of the flow would act without the checks for a link that opens in another browser.
    let is_own = |name: &str| !NAMES.contains(&name) && name != "token";
    !name.is_empty()
        && name.bytes().all(|byte| byte.is_ascii_lowercase() || b"-/".contains(&byte))
        && query.len() <= MAX_OWN_LENGTH
        && query.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'#')
        && form_urlencoded::parse(query.as_bytes()).all(|(name, _)| is_own(&name))
}

/// True if a text is an absolute path, with any query and fragment, in which no browser finds a host.
fn is_path(text: &str) -> bool {
    let is_plain = !text.contains(|it: char| it.is_control() || it == '\\');
    is_plain && text.starts_with('/') && !text.starts_with("//")
}

/// True if a flow accepts an address as `return_to`.
pub fn is_return_address(address: &str, public_url: &str) -> bool {
    address.len() <= MAX_TEXT_LENGTH && is_local(without_origin(address, public_url))
}

/// Removes the origin of the public URL from the start of an address.
fn without_origin<'a>(address: &'a str, public_url: &str) -> &'a str {
    let origin = Url::parse(public_url).map(|url| url.origin().ascii_serialization());
    origin.ok().and_then(|origin| address.strip_prefix(&origin)).unwrap_or(address)
}

/// True if a text is an address on this server. Browsers read a backslash as a slash, and drop white space.
pub(crate) fn is_local(address: &str) -> bool {
    let is_plain = address.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    is_plain && address.starts_with('/') && !address.contains("//") && !address.contains("/.")
}

/// Parses the PKCE code challenge. A duplicate parameter is an error. If it were ignored, the code
/// would have no PKCE protection.
fn challenge(query: &str) -> Result<Option<Challenge>, Error> {
    let one = |name: &str| {
        let mut values =
            form_urlencoded::parse(query.as_bytes()).filter(|(known, _)| known == name);
        let value = values.next().map(|(_, value)| value.into_owned());
        match values.next() {
            Some(_) => Err(Error::invalid(vec![Detail::new(name, "must occur only once")])),
            None => Ok(value),
        }
    };
    let text = one("code_challenge")?;
    let method = one("code_challenge_method")?;
    Ok(pkce::challenge(text.as_deref(), method.as_deref())?)
}

#[cfg(test)]
mod tests;
