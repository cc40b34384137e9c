//! Parameters of the protocol, in a form or a query (RFC 6749 §3.1).

use janua_http::error::Error;
use janua_http::request::input::{FORM, Input, RawRequest};
use janua_openid_actors::{ErrorCode, OAuthError};
use janua_openid_state::same_identifier;

use crate::protocol::oauth_error;

/// Maximum number of parameters of a request.
const MAX_PARAMETERS: usize = 100;

/// Rejects a value above the maximum length of its parameter, which is the same at all endpoints.
pub(crate) fn check_length(name: &str, value: &str) -> Result<(), OAuthError> {
    let max = match name {
        "dpop_jkt" => 43,
        "organization" | "kc_action" => 128,
        "nonce" | "login_hint" | "ui_locales" | "prompt" => 512,
        "state" | "client_id" | "acr_values" => 2048,
        "redirect_uri" | "post_logout_redirect_uri" | "resource" | "audience" => 4096,
        "token" | "subject_token" | "access_token" | "id_token_hint" | "client_assertion"
        | "request" => 32 * 1024,
        _ => 8192,
    };
    if value.len() <= max {
        return Ok(());
    }
    let description = format!("{} must have at most {max} bytes", displayed(name));
    Err(OAuthError::new(ErrorCode::InvalidRequest, description))
}

/// Returns a name for an error description, which may reach a client through a redirect.
fn displayed(name: &str) -> String {
    format!("{name:.40}").replace(|it: char| !it.is_ascii_alphanumeric() && it != '_', "?")
}

/// Parameters with a value. An empty one counts as absent.
#[derive(Clone, Default)]
pub struct Parameters(Vec<(String, String)>);

impl Parameters {
    /// Decodes a form. A too long parameter is an error, and so is a repeated one, except the same resource.
    pub fn parse(form: &[u8]) -> Result<Self, OAuthError> {
        let parameters = Self::parse_unbounded(form)?;
        parameters.iter().try_for_each(|(name, value)| check_length(name, value))?;
        Ok(parameters)
    }

    /// Decodes a form whose lengths the caller checks.
    pub(crate) fn parse_unbounded(form: &[u8]) -> Result<Self, OAuthError> {
        let mut parameters = Self::default();
        for (name, value) in url::form_urlencoded::parse(form).filter(|(_, it)| !it.is_empty()) {
            if parameters.0.len() == MAX_PARAMETERS {
                let description = format!("Send at most {MAX_PARAMETERS} parameters");
                return Err(OAuthError::new(ErrorCode::InvalidRequest, description));
            }
            if let Some(first) = parameters.get(&name) {
                // RFC 8707 allows several resources, and this provider does not. Some clients repeat the same one.
                let is_resource = name == "resource" || name == "audience";
                if is_resource && same_identifier(first, &value) {
                    continue;
                }
                let code =
                    if is_resource { ErrorCode::InvalidTarget } else { ErrorCode::InvalidRequest };
                return Err(OAuthError::new(code, format!("Send {} only once", displayed(&name))));
            }
            parameters.0.push((name.into_owned(), value.into_owned()));
        }
        Ok(parameters)
    }

    /// Returns the value of a parameter.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.iter().find(|(known, _)| *known == name).map(|(_, value)| value)
    }

    /// Returns the value of a parameter that the request must have.
    pub fn required(&self, name: &str) -> Result<&str, OAuthError> {
        let missing = || OAuthError::new(ErrorCode::InvalidRequest, format!("Send {name}"));
        self.get(name).ok_or_else(missing)
    }

    /// Returns `resource`, or its synonym `audience`.
    pub fn resource(&self) -> Result<Option<&str>, OAuthError> {
        match (self.get("resource"), self.get("audience")) {
            (Some(one), Some(other)) if !same_identifier(one, other) => Err(OAuthError::new(
                ErrorCode::InvalidTarget,
                "Send only one of resource and audience",
            )),
            (resource, audience) => Ok(resource.or(audience)),
        }
    }

    /// Iterates over the names and values.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }
}

impl Input for Parameters {
    const TAKES_BODY: bool = true;
    const MEDIA_TYPES: &'static [&'static str] = &[FORM];

    fn decode(_: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        Self::parse(body).map_err(oauth_error)
    }
}
