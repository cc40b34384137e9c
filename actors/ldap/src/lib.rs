//! Use cases of LDAP directories: their connections, the logins of their users, and synchronization.

mod bind;
mod client;
mod login;
mod manage;
mod mapping;
mod membership;
mod reader;
mod runs;
mod service_account;
mod test_login;
mod uid;
mod validation;

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use janua_actors::error::RequestError;
use janua_actors::extension::{Directory, Extension, ExtensionFactory};
use janua_actors::runtime::LocalNode;
use janua_actors::tenant::TenantRef;
use janua_services::fair::{Pool, Slot};
use janua_state::frame::effect::Effect;
use ractor::{Actor, ActorCell, SpawnErr};

pub use self::client::Networks;
use self::runs::Runners;
use self::service_account::ServiceBinds;
pub use self::test_login::TestStep;
pub use self::validation::PERMANENT_IDS;

/// Number of logins that use directories at the same time.
const SLOTS: usize = 256;

/// Maximum number of waiting logins of one party.
const MAX_WAITING: usize = 256;

/// Maximum time that a login waits for a slot.
const MAX_WAIT: Duration = Duration::from_secs(5);

/// The extension.
struct Directories {
    networks: Networks,
    runners: Runners,
    /// Decision: these logins have their own pool, so a directory that hangs delays no other outgoing call.
    logins: Arc<Pool>,
    service_binds: ServiceBinds,
}

/// Returns the extension, for the options of the runtime.
pub fn extension(networks: Networks) -> ExtensionFactory {
    Box::new(|_| {
        let logins = Pool::new("ldap", SLOTS, MAX_WAITING, MAX_WAIT);
        Ok(Arc::new(Directories {
            networks,
            runners: Runners::new(),
            logins,
            service_binds: ServiceBinds::new(),
        }))
    })
}

impl Extension for Directories {
    fn name(&self) -> &'static str {
        "ldap"
    }

    fn start(
        self: Arc<Self>,
        node: Arc<LocalNode>,
        supervisor: ActorCell,
    ) -> Option<BoxFuture<'static, Result<ActorCell, SpawnErr>>> {
        Some(Box::pin(async move {
            let spawned = Actor::spawn_linked(None, runs::Dispatcher, (node, self), supervisor);
            Ok(spawned.await?.0.get_cell())
        }))
    }

    fn notify(&self, effects: &[Effect]) {
        self.runners.notify(effects);
    }

    fn directory(&self) -> Option<&dyn Directory> {
        Some(self)
    }
}

/// The LDAP connections of one tenant.
#[derive(Clone, Copy)]
pub struct Ldap<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Ldap<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    fn directories(self) -> Result<Arc<Directories>, RequestError> {
        self.tenant.node().extension()
    }

    async fn slot(self) -> Result<Slot, RequestError> {
        Ok(self.directories()?.logins.acquire(self.tenant.payer(None)).await?)
    }
}
