//! Changes of connections.

use janua_base::encryption::Encrypted;
use serde::{Deserialize, Serialize};

use super::saml::{AttributeMapping, IdpMetadata};
use super::{Connection, Protocol};

/// Changes of a connection. `None` leaves a value. The values of another protocol have no effect.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectionChanges {
    pub issuer: Option<String>,
    /// The client id at the provider.
    pub client_id: Option<String>,
    /// The client secret; `Some(None)` removes it.
    pub client_secret: Option<Option<Encrypted>>,
    /// Further audiences that an ID token may have.
    pub trusted_audiences: Option<Vec<String>>,
    /// The claim with the groups; `Some(None)` restores the usual ones.
    pub groups_claim: Option<Option<String>>,
    pub metadata: Option<IdpMetadata>,
    /// `Some(None)` restores the default.
    pub sp_entity_id: Option<Option<String>>,
    /// `Some(None)` removes the alias.
    pub acs_alias: Option<Option<String>>,
    pub attribute_mapping: Option<AttributeMapping>,
    /// The page that receives IdP-initiated logins; `Some(None)` turns them off.
    pub idp_initiated_page: Option<Option<String>>,
    pub trusts_mfa: Option<bool>,
    pub allows_jit_provisioning: Option<bool>,
    /// True if members can sign in with it.
    pub is_enabled: Option<bool>,
}

impl ConnectionChanges {
    /// The connection with the changes.
    ///
    /// Invariant: an issuer receives only a client secret that was entered for it. Otherwise the author of a change
    /// could read the secret by naming an issuer of their own.
    pub fn merge_into(self, mut connection: Connection) -> Connection {
        match &mut connection.protocol {
            Protocol::Oidc(oidc) => {
                let is_other = self.issuer.as_ref().is_some_and(|issuer| *issuer != oidc.issuer);
                if is_other && !oidc.issuer.is_empty() {
                    oidc.client_secret = None;
                }
                set(&mut oidc.issuer, self.issuer);
                set(&mut oidc.client_id, self.client_id);
                set(&mut oidc.client_secret, self.client_secret);
                set(&mut oidc.trusted_audiences, self.trusted_audiences);
                set(&mut oidc.groups_claim, self.groups_claim);
            }
            Protocol::Saml(saml) => {
                saml.is_metadata_unavailable &= self.metadata.is_none();
                set(&mut saml.metadata, self.metadata.map(Some));
                set(&mut saml.sp_entity_id, self.sp_entity_id);
                set(&mut saml.acs_alias, self.acs_alias);
                set(&mut saml.attribute_mapping, self.attribute_mapping);
                set(&mut saml.idp_initiated_page, self.idp_initiated_page);
            }
        }
        set(&mut connection.allows_jit_provisioning, self.allows_jit_provisioning);
        set(&mut connection.trusts_mfa, self.trusts_mfa);
        set(&mut connection.is_enabled, self.is_enabled);
        connection
    }
}

fn set<T>(value: &mut T, change: Option<T>) {
    if let Some(change) = change {
        *value = change;
    }
}
