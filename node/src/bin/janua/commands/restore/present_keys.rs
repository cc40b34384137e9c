//! The keys that a replaced tenant keeps, so that an earlier backup brings no stolen key back.
//!
//! Decision: they come from a backup of the present tenant. No other response of the cluster contains them.

use std::collections::BTreeMap;
use std::path::Path;

use janua_base::encryption::{Encrypted, Key};
use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, TenantId};
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_openid_state::SamlKeys;
use janua_state::frame::ended_secret::EndedSecretKey;
use janua_state::frame::record::{self, Record};
use janua_state::identity::single_sign_on::{Connection, Protocol};
use janua_storage::restore::RestorePoint;
use janua_storage::restore::tenant::{Selection, read_tenant};

use super::tenant::{remove_on_interruption, temporary};
use crate::commands::backup::save_tenant;
use crate::failure::{Failure, failed};
use crate::remote::OperatorClient;

/// The keys of a tenant in the cluster.
pub struct PresentKeys {
    /// The tenant's own key. Its audit key derives from it.
    pub key: Key,
    /// True if this is not its first key.
    pub has_changed_key: bool,
    /// The keys that sign for SAML applications.
    pub saml_keys: Option<SamlKeys>,
    /// The private key and the certificate of each SAML connection.
    pub connections: BTreeMap<ConnectionId, (Encrypted, Vec<u8>)>,
}

impl PresentKeys {
    /// Reads the keys from the tenant's saved backup, or else from a temporary one.
    pub async fn fetch(
        node: &OperatorClient,
        tenant: &TenantId,
        saved: Option<&Path>,
        recovery_key: &RecoveryKey,
        signers: &[String],
    ) -> Result<Self, Failure> {
        let directory = tempfile::tempdir().map_err(temporary)?;
        let scratch = directory.path();
        remove_on_interruption(scratch.into())?;
        let file = saved.map_or_else(|| scratch.join("present"), Path::to_path_buf);
        if saved.is_none() {
            save_tenant(node, tenant, recovery_key, &file).await?;
        }
        let mut has_changed_key = false;
        let mut saml_keys = None;
        let mut connections = BTreeMap::new();
        let mut visit = |key: &[u8], value: &[u8]| -> Result<(), StorageError> {
            match record::type_of(key).map(|(_, kind)| kind) {
                Some(EndedSecretKey::KIND) => has_changed_key = true,
                Some(SamlKeys::KIND) => saml_keys = Some(record::decode::<SamlKeys>(value)?),
                Some(Connection::KIND) => {
                    let connection = record::decode::<Connection>(value)?;
                    if let Protocol::Saml(saml) = connection.protocol {
                        connections.insert(connection.id, (saml.private_key, saml.certificate));
                    }
                }
                _ => {}
            }
            Ok(())
        };
        let selection = Selection {
            name: tenant.as_str(),
            restore_point: &RestorePoint::End,
            scratch,
            signers,
            contents: None,
        };
        let head = read_tenant(&file, recovery_key, &selection, &mut visit);
        let head = head.map_err(|error| failed(format!("{}: {error}", file.display())))?;
        Ok(Self { key: Key::new(head.key), has_changed_key, saml_keys, connections })
    }
}
