//! Registrations with their times, and their comparison with a restored directory.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use janua_base::timestamp::Timestamp;
use janua_state::cluster::copies::{Content, TenantCopy};
use janua_state::frame::view::View;
use janua_state::identity::audit;
use janua_state::identity::users::User;
use janua_tests::node::Api;
use janua_tests::users::PASSWORD;
use janua_tests::wait;
use serde_json::json;
use tokio::task::JoinSet;

use super::{TOLERANCE, now};

/// Pause between the requests of a client. It limits the load, and waits for no condition.
const PAUSE: Duration = Duration::from_millis(50);

static NEXT_USER: AtomicU64 = AtomicU64::new(0);

/// One registration.
#[derive(Debug, Clone)]
pub struct Write {
    tenant: &'static str,
    email: String,
    begun: Timestamp,
    /// Time of a successful response.
    pub acknowledged: Option<Timestamp>,
}

/// Clients that register users until they are stopped.
pub struct Clients {
    writes: Arc<Mutex<Vec<Write>>>,
    tasks: JoinSet<()>,
}

impl Clients {
    /// Starts a client for each node and tenant.
    pub fn start<'a>(targets: impl IntoIterator<Item = (&'a Api, &'static str)>) -> Self {
        let writes = Arc::<Mutex<Vec<Write>>>::default();
        let mut tasks = JoinSet::new();
        for (api, tenant) in targets {
            let api = api.for_tenant(tenant);
            let writes = writes.clone();
            tasks.spawn(async move {
                loop {
                    let email =
                        format!("user-{}@example.com", NEXT_USER.fetch_add(1, Ordering::Relaxed));
                    let begun = now();
                    let body = json!({ "email": email, "password": PASSWORD });
                    let response = api.try_post("/auth/register", body).await;
                    let acknowledged = response.is_ok_and(|one| one.status == 201).then(now);
                    writes.lock().unwrap().push(Write { tenant, email, begun, acknowledged });
                    tokio::time::sleep(PAUSE).await;
                }
            });
        }
        Self { writes, tasks }
    }

    /// Waits until a write that begins after this call is acknowledged.
    pub async fn wait_for_write(&self) {
        let start = now();
        let is_new = |write: &Write| write.begun > start && write.acknowledged.is_some();
        wait::until("a write succeeds", async || {
            self.writes.lock().unwrap().iter().any(is_new).then_some(())
        })
        .await;
    }

    /// Stops the clients, and returns the writes that have ended.
    pub async fn stop(mut self) -> Vec<Write> {
        self.tasks.shutdown().await;
        self.writes.lock().unwrap().clone()
    }
}

/// Returns the email addresses in each tenant of a stopped node. Exactly one copy must serve, with a valid audit chain.
pub async fn users(data_dir: &Path) -> BTreeMap<String, BTreeSet<String>> {
    let shards = janua_tests::audit::open(data_dir).await;
    let mut tenants = BTreeMap::new();
    for shard in shards.iter() {
        let records = shard.follow().unwrap();
        for copy in TenantCopy::all(&records, shard.id()).unwrap() {
            if copy.content != Content::Complete || !copy.residence.serves() {
                continue;
            }
            let number = copy.residence.tenant;
            let view = View::new(&records, number);
            let chain = audit::verify(&records, number).unwrap();
            assert!(chain.first_invalid.is_none(), "{chain:?}");
            let emails = view.list::<User>(()).unwrap().into_iter();
            let emails = emails.filter_map(|user| user.profile.email).collect();
            assert_eq!(tenants.insert(view.tenant().unwrap().unwrap().slug, emails), None);
        }
    }
    shards.close().await;
    tenants
}

/// Asserts that a directory has each write that was acknowledged before a moment, and none that began after it.
pub async fn expect_state_of(moment: Timestamp, writes: &[Write], data_dir: &Path) {
    let users = users(data_dir).await;
    for write in writes {
        let emails = users.get(write.tenant).unwrap_or_else(|| panic!("{} is lost", write.tenant));
        if write.acknowledged.is_some_and(|at| at.after(TOLERANCE) < moment) {
            assert!(emails.contains(&write.email), "{moment:?} lacks {write:?}");
        } else if write.begun > moment.after(TOLERANCE) {
            assert!(!emails.contains(&write.email), "{moment:?} has {write:?}");
        }
    }
}
