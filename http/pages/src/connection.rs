//! The state of a connection to an identity provider, as the setup page and the settings of an organization show it.

use janua_identity::single_sign_on::Saml;
use janua_state::identity::single_sign_on::Connection;
use janua_state::identity::single_sign_on::saml::{Failure, Warning};

use crate::page::Page;
use crate::time::Time;

/// A connection with its problems.
pub struct ConnectionRow {
    pub protocol: &'static str,
    /// The issuer or entity id; empty if it is not known yet.
    pub issuer: String,
    pub is_enabled: bool,
    /// Each warning, with the time that follows its text.
    pub warnings: Vec<(String, Option<Time>)>,
    /// Reason and message of the last rejected response, and its time.
    pub failure: Option<(String, Time)>,
}

impl ConnectionRow {
    /// Describes a connection in the language of the page.
    pub fn of(page: &Page, connection: &Connection) -> Self {
        let (t, saml) = (&page.frame.t, connection.saml());
        let warning = |warning| match warning {
            Warning::MetadataUnavailable => (t.connection_unavailable.clone(), None),
            Warning::CertificateExpiring(at) => (t.connection_expiring.clone(), Some(Time(at))),
            Warning::CertificateExpired(at) => (t.connection_expired.clone(), Some(Time(at))),
        };
        let failure = |Failure { reason, message, at }| (format!("{reason}: {message}"), Time(at));
        Self {
            protocol: if saml.is_some() { "SAML 2.0" } else { "OpenID Connect" },
            issuer: connection.issuer().into(),
            is_enabled: connection.is_enabled,
            warnings: Saml::of(&page.owner).warnings(connection).into_iter().map(warning).collect(),
            failure: saml.and_then(|saml| saml.last_failure.clone()).map(failure),
        }
    }
}
