//! The provider of a flow, in any protocol.

use janua_services::upstream::Provider;
use janua_state::identity::single_sign_on::Connection;

/// A provider to which users can be sent.
pub enum FlowProvider {
    /// OAuth 2.0 or OpenID Connect: the callback exchanges a code.
    OAuth(Box<Provider>),
    /// SAML: the response arrives before the callback.
    Saml(Box<Connection>),
}

impl FlowProvider {
    /// The name in URL paths.
    pub fn name(&self) -> String {
        match self {
            Self::OAuth(provider) => provider.name.clone(),
            Self::Saml(connection) => connection.id.to_string(),
        }
    }

    /// True if users can sign in.
    pub fn is_enabled(&self) -> bool {
        match self {
            Self::OAuth(provider) => provider.is_enabled(),
            Self::Saml(connection) => connection.is_enabled,
        }
    }

    /// The pages that are registered with the provider.
    pub fn redirect_uris(&self) -> &[String] {
        match self {
            Self::OAuth(provider) => &provider.redirect_uris,
            Self::Saml(_) => &[],
        }
    }
}
