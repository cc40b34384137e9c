//! The data version of a new node.

use janua_base::ids::TenantNumber;
use janua_base::transaction::Transaction;
use janua_base::version::{NEWEST, OLDEST};
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::context::ApplyContext;

use super::Application;

/// Returns the version of a dry run in the default tenant. No later entry has a lower one.
fn version(application: &Application) -> u16 {
    let (node, tenant) = (application.node.runtime().node(), TenantNumber::DEFAULT);
    let records = node.shards.of(tenant).follow().unwrap();
    let (mut draft, system) = (Transaction::new(&records), Authorization::from(Principal::System));
    let dry_run = ApplyContext::new(&mut draft, tenant, node.clock.now(), &system);
    dry_run.version().unwrap()
}

#[tokio::test]
async fn a_new_node_has_the_newest_rules_before_its_first_request() {
    assert_eq!(version(&Application::start().await), NEWEST);
}

#[tokio::test]
async fn a_new_node_with_a_limit_has_the_rules_of_that_version() {
    let limited = Application::with(|builder| builder.set("cluster.max_data_version", OLDEST));
    assert_eq!(version(&limited.await), OLDEST);
}
