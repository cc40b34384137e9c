//! The steps of a tenant's restore, with real actors and storage.

use std::ops::ControlFlow;
use std::sync::Arc;

use http::Request;
use janua_actors::cluster::bootstrap::Bootstrap;
use janua_actors::cluster::restore::{Restore, RestoreRequest};
use janua_actors::request::context::Context;
use janua_actors::runtime::{Options, Runtime};
use janua_base::encryption::Key;
use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::version::{NEWEST, OLDEST};
use janua_engine::{Components, Shards};
use janua_services::clock::SystemClock;
use janua_state::cluster::moves::{Advance, CopiedRecord};
use janua_state::cluster::restores::{BeginRestore, Present, RestoredCopy};
use janua_state::frame::record;
use janua_state::frame::residence::Residence;
use janua_state::identity::tenants::Tenant;
use janua_storage::replication::StateMachine;
use janua_tests::wait;

use crate::support::send;
use crate::test_server::{TestServer, bearing};

const TENANT: TenantNumber = TenantNumber::DEFAULT;

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_continues_after_a_failed_handover() {
    janua::register_extensions();
    let directory = tempfile::tempdir().unwrap();
    let key = Key::new([9; 32]);
    let options = janua_engine::Options {
        shards: 3,
        agreed: NEWEST,
        ..janua_engine::Options::new(directory.path())
    };
    let shards = Arc::new(Shards::open(options, Components::new(StateMachine)).await.unwrap());
    let runtime =
        Runtime::start(shards, key.clone(), Arc::new(SystemClock::default()), Options::default())
            .await
            .unwrap();
    runtime.create_cluster(Bootstrap::default()).await.unwrap();
    let node = runtime.node();
    let context = Context::system();
    let home = node.shards.of(TENANT);
    let mut records = Vec::new();
    let mut collect = |key: &[u8], value: &[u8]| {
        records.push(CopiedRecord { key: key.to_vec(), value: value.to_vec() });
        ControlFlow::Continue(())
    };
    home.read().await.unwrap().scan(&record::all_of(TENANT), None, &mut collect).unwrap();
    let source = node.get_anywhere::<Tenant>(TENANT, ()).await.unwrap().unwrap();
    let request = RestoreRequest {
        key: Tenant::decrypt_key(&key, &source.key).unwrap(),
        previous_audit_key: None,
        cluster: [0; 16],
        data_version: OLDEST.into(),
        target: source.id.clone(),
        id: source.id.clone(),
        slug: source.slug.clone(),
        name: "Restored".into(),
        replace: true,
        source,
    };
    let mut restore = Restore::begin(node, &context, request).await.unwrap();
    assert!(restore.add(records).await.unwrap());
    while !restore.prepare().await.unwrap() {}
    let ticket = restore.ticket().unwrap();
    let complete = async || Restore::resume(node, &ticket).unwrap().complete(&context).await;
    // The source refuses the handover while it has another generation.
    let set_generation = async |generation: u32| {
        let from = Residence::load(&home.read().await.unwrap(), TENANT).unwrap();
        node.propose_as_leader(home, &Advance { from, generation, state: from.state })
            .await
            .unwrap();
        from.generation
    };

    let generation = set_generation(0).await;
    assert!(complete().await.is_err());
    set_generation(generation).await;
    wait::until("the copy serves", async || complete().await.unwrap()).await;
    assert_eq!(node.get_anywhere::<Tenant>(TENANT, ()).await.unwrap().unwrap().name, "Restored");
}

#[tokio::test]
async fn a_tenant_is_shown_as_lost_after_an_interrupted_replacement() {
    let server = TestServer::new().await;
    let status = async || {
        let request = bearing(Request::get("/admin/tenants/default"), &server.operator);
        send(&server.app, request, "").await.json()["data"]["status"].take()
    };
    assert_eq!(status().await, "active");
    let node = server.app.runtime().unwrap().node();
    let copy = RestoredCopy { tenant: TENANT, generation: 9, present: Present::InTarget };
    node.propose_as_leader(node.shards.of(TENANT), &BeginRestore(copy)).await.unwrap();
    assert_eq!(status().await, "lost");
}
