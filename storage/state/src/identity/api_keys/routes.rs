//! The tenants of given API keys, in shard 0. A generated key contains its tenant and needs no route.
//!
//! Invariant: a route remains after its key or tenant is deleted, and grants nothing by itself. Otherwise
//! another tenant could claim the key, and receive the requests of applications that still send it.

use janua_base::ids::TenantId;
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use super::{KeyRoute, RoutedKeys};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;

/// Maximum number of routes to a tenant.
const MAX_ROUTES: usize = 4000;

/// Routes given keys to a tenant, before its own shard stores them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddRoutes {
    pub tenant: TenantId,
    pub keys: Vec<SecretHash>,
}

impl Command for AddRoutes {
    const NAME: &'static str = "api_keys.add_routes";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let tenant = context.view().tenant_number(&self.tenant)?.ok_or(Rejection::NotFound)?;
        let RoutedKeys(mut routed) = context.get::<RoutedKeys>(tenant)?.unwrap_or_default();
        for key in self.keys {
            match context.get::<KeyRoute>(key)? {
                Some(KeyRoute(owner)) if owner == tenant => continue,
                Some(_) => return Err(Rejection::KeyTaken.into()),
                None if routed.len() >= MAX_ROUTES => return Err(Rejection::TooMany.into()),
                None => routed.push(key),
            }
            context.put::<KeyRoute>(key, &KeyRoute(tenant))?;
        }
        Ok(context.put::<RoutedKeys>(tenant, &RoutedKeys(routed))?)
    }
}
