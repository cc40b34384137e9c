//! The state of SAML connections. Nodes parse and verify XML; the commands contain the results.

mod reminders;
mod rollover;

use std::time::Duration;

use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::ConnectionId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

pub use self::reminders::CertificateReminder;
pub use self::rollover::{BeginRefresh, RecordRefresh};
pub use super::records::{
    AttributeMapping, Certificate, Failure, IdpMetadata, RefreshTimer, SamlSettings,
};
use crate::frame::context::ApplyContext;

/// Time before the expiry of the last certificate from which a connection has a warning.
const WARNING_PERIOD: Duration = Duration::from_secs(30 * 24 * 3600);

/// The attributes of a response, for the result of a test login.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceivedAttributes {
    pub names: Vec<String>,
    /// True if the mapping has found no first name or no last name.
    pub lacks_name: bool,
    /// True if the mapping has found no group.
    pub lacks_groups: bool,
}

/// A condition that an owner should correct.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Warning {
    /// The last refresh of the metadata has failed.
    MetadataUnavailable,
    /// The last certificate expires soon, at this time.
    CertificateExpiring(Timestamp),
    /// The last certificate has expired at this time.
    CertificateExpired(Timestamp),
}

impl SamlSettings {
    /// Creates the settings of a service provider without an identity provider.
    pub fn new(private_key: Encrypted, certificate: Vec<u8>) -> Self {
        Self {
            private_key,
            certificate,
            sp_entity_id: None,
            acs_alias: None,
            metadata: None,
            attribute_mapping: AttributeMapping::default(),
            idp_initiated_page: None,
            is_metadata_unavailable: false,
            refreshes: Vec::new(),
            last_failure: None,
        }
    }

    /// Associated data of the encrypted key. It differs from that of a client secret, which providers receive.
    pub fn key_context(id: ConnectionId) -> Vec<u8> {
        [b"saml", id.as_bytes().as_slice()].concat()
    }

    /// The warnings at a time.
    pub fn warnings(&self, now: Timestamp) -> Vec<Warning> {
        let of_certificates = match self.metadata.as_ref().and_then(IdpMetadata::expires) {
            Some(expires) if expires <= now => Some(Warning::CertificateExpired(expires)),
            Some(expires) if expires <= now.after(WARNING_PERIOD) => {
                Some(Warning::CertificateExpiring(expires))
            }
            _ => None,
        };
        let of_metadata = self.is_metadata_unavailable.then_some(Warning::MetadataUnavailable);
        of_metadata.into_iter().chain(of_certificates).collect()
    }
}

/// Starts, moves or ends the timers of a connection whose metadata changes from `before` to `after`.
pub(super) fn update_timers(
    context: &mut ApplyContext<'_, '_>,
    connection: ConnectionId,
    before: Option<&IdpMetadata>,
    after: Option<&IdpMetadata>,
) -> Result<(), StorageError> {
    let expires = after.and_then(IdpMetadata::expires);
    if expires != before.and_then(IdpMetadata::expires) {
        CertificateReminder::set(context, connection, expires)?;
    }
    let url = after.and_then(|idp| idp.url.as_ref());
    if url != before.and_then(|idp| idp.url.as_ref()) {
        RefreshTimer::set(context, connection, url.is_some())?;
    }
    Ok(())
}
