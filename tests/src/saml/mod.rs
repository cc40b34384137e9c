//! SAML 2.0: an identity provider that signs with `xmlsec1`, and the browser's part of a login.

mod login;
mod node_saml;
mod provider;
mod pysaml2;
mod response;

pub use login::{APPLICATION, Login, exchange, form, redirect_target};
pub use node_saml::NodeSaml;
pub use provider::{Provider, SigningKey};
pub use pysaml2::PySaml2;
pub use response::Assertion;

use serde_json::Value;

/// A SAML connection of an organization.
#[derive(Clone)]
pub struct Connection(pub Value);

impl Connection {
    /// Returns a text field.
    #[track_caller]
    pub fn text(&self, name: &str) -> &str {
        self.0[name].as_str().unwrap_or_else(|| panic!("no {name} in {}", self.0))
    }

    /// Returns the path of the connection below its organization.
    pub fn path(&self) -> String {
        format!("/connections/{}", self.text("id"))
    }

    /// Returns the path of the URL in a field.
    pub fn path_of(&self, name: &str) -> String {
        self.text(name).parse::<reqwest::Url>().expect("a URL").path().to_owned()
    }
}

/// Returns the value of the first XML attribute with this name.
#[track_caller]
pub fn attribute<'a>(xml: &'a str, name: &str) -> &'a str {
    let rest = xml.split(&format!(" {name}=\"")).nth(1);
    rest.and_then(|rest| rest.split('"').next()).unwrap_or_else(|| panic!("no {name} in {xml}"))
}
