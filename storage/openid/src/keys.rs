//! The provider's own signing keys.
//!
//! Decision: each signing key of the tenant has one pair of provider keys, with the same number and lifetime.
//! The pair thus needs no rotation of its own, and revoking a leaked signing key cannot leave it valid. It is
//! generated at its first use.

use janua_state::frame::command::{ApplyError, Class, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record, Restoration};
use janua_state::identity::tenants::SigningKey;
use serde::{Deserialize, Serialize};

/// The keys that belong to one signing key of the tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssuerKeys {
    pub rs256: SigningKey,
    pub es256: SigningKey,
}

impl Record for IssuerKeys {
    const KIND: u16 = 205;
    const BOUND: Bound = Bound::Per("SigningKey");
    const RESTORATION: Restoration = Restoration::Omitted;
    type Key<'a> = u32;
}

/// Stores the keys for the tenant's current signing key, unless it has some. Removes those that are no longer valid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddKeys(pub IssuerKeys);

impl Command for AddKeys {
    const NAME: &'static str = "openid.add_keys";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self(keys) = self;
        let current = context.view().tenant()?.ok_or(Rejection::NotFound)?.signing_key;
        if keys.rs256.number != current || context.contains::<IssuerKeys>(current)? {
            return Ok(());
        }
        for former in context.list::<IssuerKeys>(())? {
            if !context.contains::<SigningKey>(former.rs256.number)? {
                context.delete::<IssuerKeys>(former.rs256.number);
            }
        }
        Ok(context.put::<IssuerKeys>(current, &keys)?)
    }
}
