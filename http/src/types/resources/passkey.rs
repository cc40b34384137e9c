//! Representation of a passkey.

use janua_base::ids::CredentialId;
use janua_base::timestamp::Timestamp;
use janua_state::identity::users;
use serde::Serialize;
use utoipa::ToSchema;

/// A passkey.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Passkey {
    /// Id of the passkey in this API. It differs from the authenticator's credential id.
    #[schema(value_type = String, example = "cred_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: CredentialId,
    /// Display name that the owner has chosen. By default, the passkey's provider if it is known, else `Passkey`.
    #[schema(example = "MacBook")]
    name: String,
    /// True if the passkey is backed up, for example synchronized to other devices of its owner.
    backed_up: bool,
    /// True if the passkey does not sign in alone since a reset. One use as a second factor or for a step-up ends this.
    paused: bool,
    /// Transports that reach the authenticator.
    #[schema(example = json!(["internal", "hybrid"]))]
    transports: Vec<String>,
    /// Time at which the passkey was registered.
    created_at: Timestamp,
    /// Time of the last use; `null` if the passkey was never used.
    last_used_at: Option<Timestamp>,
}

impl From<users::Passkey> for Passkey {
    fn from(passkey: users::Passkey) -> Self {
        Self {
            id: passkey.id,
            name: passkey.name,
            backed_up: passkey.backed_up,
            paused: passkey.needs_first_factor,
            transports: passkey.transports,
            created_at: passkey.created,
            last_used_at: passkey.last_used,
        }
    }
}

/// The passkeys of a user.
#[derive(Serialize, ToSchema)]
#[schema(as = Passkeys)]
pub struct PasskeyList {
    /// All passkeys of the user; at most 50.
    pub passkeys: Vec<Passkey>,
}
