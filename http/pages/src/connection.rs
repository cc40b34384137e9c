//! The state of a connection to an identity provider, as the setup page and the settings of an organization show it.

use janua_identity::single_sign_on::Saml;
use janua_state::identity::single_sign_on::Connection;
use janua_state::identity::single_sign_on::saml::{Failure, Warning};

use crate::page::Page;
use crate::time::Time;

/// Maximum length of a received value on a page, in characters.
const MAX_VALUE_LENGTH: usize = 120;

/// A connection with its problems.
pub struct ConnectionRow {
    pub protocol: &'static str,
    /// The issuer or entity id; empty if it is not known yet.
    pub issuer: String,
    pub is_enabled: bool,
    /// Each warning, with the time that follows its text.
    pub warnings: Vec<(String, Option<Time>)>,
    /// The cause and its time, if the connection is failing.
    pub fault: Option<(String, Time)>,
    /// The last failure and its time, unless it is that fault.
    pub failure: Option<(String, Time)>,
}

impl ConnectionRow {
    /// Describes a connection in the language of the page.
    pub fn of(page: &Page, connection: &Connection) -> Self {
        let t = &page.frame.t;
        let saml = connection.saml();
        let warning = |warning| match warning {
            Warning::MetadataUnavailable => (t.connection_unavailable.clone(), None),
            Warning::CertificateExpiring(at) => (t.connection_expiring.clone(), Some(Time(at))),
            Warning::CertificateExpired(at) => (t.connection_expired.clone(), Some(Time(at))),
        };
        let fault = connection.fault.as_ref().filter(|_| connection.is_failing());
        Self {
            protocol: if saml.is_some() { "SAML 2.0" } else { "OpenID Connect" },
            issuer: connection.issuer().into(),
            is_enabled: connection.is_enabled,
            warnings: Saml::of(&page.owner).warnings(connection).into_iter().map(warning).collect(),
            fault: fault.map(describe),
            failure: connection.last_failure().filter(|last| Some(*last) != fault).map(describe),
        }
    }
}

/// The text and time of a failure. A stranger may have chosen the received value, so it is shortened and quoted.
fn describe(Failure { reason, message, at }: &Failure) -> (String, Time) {
    let text = match message.split_once(", received ") {
        Some((expected, value)) => {
            let value = value.replace('"', "'");
            format!("{reason}: {expected}, received \"{value:.MAX_VALUE_LENGTH$}\"")
        }
        None => format!("{reason}: {message}"),
    };
    (text, Time(*at))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_received_value_is_short_and_cannot_leave_its_quotes() {
        let message = format!("Expected an issuer, received \"{}", "x".repeat(400));
        let failure = Failure { reason: "issuer".into(), message, at: Default::default() };
        let expected = format!("issuer: Expected an issuer, received \"'{}\"", "x".repeat(119));
        assert_eq!(describe(&failure).0, expected);
    }
}
