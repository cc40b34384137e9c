//! The data version of a new node, and the refusal of an older one.

use std::fs;

use janua_base::ids::TenantNumber;
use janua_base::transaction::Transaction;
use janua_base::version::{NEWEST, OLDER_DATA_HELP, OLDEST};
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::context::ApplyContext;

use super::{Application, builder};

/// Returns the version of a dry run in the default tenant. No later entry has a lower one.
fn version(application: &Application) -> u16 {
    let node = application.node.runtime().node();
    let tenant = TenantNumber::DEFAULT;
    let records = node.shards.of(tenant).follow().unwrap();
    let mut draft = Transaction::new(&records);
    let system = Authorization::from(Principal::System);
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

#[tokio::test]
async fn a_limit_below_the_oldest_version_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let limited = builder(directory.path()).set("cluster.max_data_version", OLDEST - 1);
    let Err(janua::Error::Configuration(problems)) = limited.start().await else {
        panic!("it starts")
    };
    assert_eq!(problems[0].key, "cluster.max_data_version");
}

#[tokio::test]
async fn an_older_directory_that_cannot_be_migrated_is_refused_untouched() {
    let directory = tempfile::tempdir().unwrap();
    let format = format!("janua data version {}\nshards 16\n", OLDEST - 1);
    fs::write(directory.path().join("format"), format).unwrap();
    fs::write(directory.path().join("lock"), "").unwrap();
    let Err(refusal) = builder(directory.path()).start().await else { panic!("it starts") };
    assert!(refusal.to_string().contains(OLDER_DATA_HELP), "{refusal}");
    assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 2);
}
