//! Parameters of the protocol, in a form or a query (RFC 6749 §3.1).

use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::input::{FORM, Input, Schemas};
use janua_openid_actors::{ErrorCode, OAuthError};
use utoipa::openapi::request_body::RequestBody;

use crate::protocol::oauth_error;

/// Maximum number of parameters of a request.
const MAX_PARAMETERS: usize = 100;

/// Parameters with a value. An empty one counts as absent.
#[derive(Clone, Default)]
pub struct Parameters(Vec<(String, String)>);

impl Parameters {
    /// Decodes a form. A repeated parameter is an error.
    pub fn parse(form: &[u8]) -> Result<Self, OAuthError> {
        let mut parameters = Self::default();
        for (name, value) in url::form_urlencoded::parse(form).filter(|(_, it)| !it.is_empty()) {
            if parameters.0.len() == MAX_PARAMETERS {
                let description = format!("Send at most {MAX_PARAMETERS} parameters");
                return Err(OAuthError::new(ErrorCode::InvalidRequest, description));
            }
            if parameters.get(&name).is_some() {
                // RFC 8707 allows several resources, and this provider does not.
                let is_resource = name == "resource";
                let code =
                    if is_resource { ErrorCode::InvalidTarget } else { ErrorCode::InvalidRequest };
                // The description may reach a client through a redirect.
                let name = name.replace(|it: char| !it.is_ascii_alphanumeric() && it != '_', "?");
                return Err(OAuthError::new(code, format!("Send {name:.40} only once")));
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

    /// Iterates over the names and values.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }
}

impl Input for Parameters {
    const TAKES_BODY: bool = true;
    const MEDIA_TYPES: &'static [&'static str] = &[FORM];

    fn decode(_: &Call, body: &[u8]) -> Result<Self, Error> {
        Self::parse(body).map_err(oauth_error)
    }

    fn describe(_: &mut Schemas) -> Option<RequestBody> {
        None
    }
}
