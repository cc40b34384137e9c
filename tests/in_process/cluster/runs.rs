//! Every request has a run, on one node, at a leader and at a replica. Its handler needs no care for the differences.

use janua_actors::error::RequestError;
use janua_actors::replica_reads::is_at_replica;
use janua_base::ids::{TenantNumber, UserId};
use janua_base::url_source::UrlSource;
use janua_http::call::Call;
use janua_http::endpoint::{self, Access, Endpoint, Limit};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Done;
use janua_services::counters::Counters;
use janua_state::features::accounts::EndSessions;
use janua_state::frame::attempt::LatestAttempt;
use janua_state::frame::command::Rejection;
use janua_state::frame::idempotency::RecordedOutcome;
use janua_state::frame::view::View;
use janua_state::identity::tenants::RecordExport;
use janua_state::identity::users::RecordActivity;
use janua_tests::wait;

use super::*;
use crate::test_server::TestServer;

async fn propose_twice(call: Call, _: Empty) -> Result<Done, Error> {
    call.propose(RecordActivity { activity: Vec::new() }).await?;
    call.propose(RecordExport(1)).await?;
    Ok(Done("written"))
}

async fn propose_after_rejection(call: Call, _: Empty) -> Result<Done, Error> {
    let of_nobody = EndSessions { user: UserId::new(1, 1) };
    let rejected = call.tenant()?.propose(&call.context(), of_nobody).await;
    assert_eq!(rejected, Err(RequestError::from(Rejection::NotFound)));
    call.propose(RecordExport(1)).await?;
    Ok(Done("written"))
}

/// Does the work that the query names, ignores its result, and reports where it has run.
async fn read(call: Call, _: Empty) -> Result<Done, Error> {
    match call.query.as_str() {
        "counter" => Counters::new("test").update(1, |_| ()),
        "call" => {
            // The request has no host, so it reaches no server.
            let request = Request::get("/").body(Vec::new()).unwrap();
            drop(call.tenant()?.node().outbound.send(request, UrlSource::Server).await);
        }
        _ => {}
    }
    Ok(Done(if is_at_replica() { "replica" } else { "leader" }))
}

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        endpoint::post("/auth/twice", Access::Public, Limit::Api, propose_twice).describes("Write"),
        endpoint::post("/auth/rejected", Access::Public, Limit::Api, propose_after_rejection)
            .describes("Catch"),
        endpoint::get("/auth/read", Access::Public, Limit::Api, read).describes("Read"),
    ]
}

/// Sends a request, and returns the number of exports that the audit log then has.
async fn exports_after(app: &Arc<App>, secret: &str, request: http::request::Builder) -> usize {
    let answer = send(app, request, "").await;
    assert_eq!(answer.status, 200, "{answer:?}");
    let request = Request::post("/audit/events").header("x-api-key", secret);
    let events = send(app, request.header("content-type", "application/json"), "{}").await;
    events.json().to_string().matches("users_exported\"").count()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_does_not_receive_the_rejection_of_an_earlier_one() {
    let cluster = Cluster::new().await;
    let app = &cluster.members[0].app;
    let request = || Request::post("/auth/rejected");
    assert_eq!(exports_after(app, &cluster.secret_key, request()).await, 1);
    let with_key = request().header("idempotency-key", "one");
    assert_eq!(exports_after(app, &cluster.secret_key, with_key).await, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lone_node_runs_both_commands_of_a_request_and_records_only_the_key_of_its_client() {
    let server = TestServer::with_extension(Capability::new(endpoints())).await;
    let request = || Request::post("/auth/twice");
    let with_key = request().header("idempotency-key", "one");
    assert_eq!(exports_after(&server.app, &server.secret, with_key).await, 1);
    assert_eq!(exports_after(&server.app, &server.secret, request()).await, 2);

    let records = server.shards.of(TenantNumber::DEFAULT).read().await.unwrap();
    let view = View::new(&records, TenantNumber::DEFAULT);
    assert_eq!(view.list::<RecordedOutcome>(()).unwrap().len(), 1);
    assert_eq!(view.list::<LatestAttempt>(()).unwrap(), []);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_read_that_counts_or_calls_another_system_leaves_the_replica() {
    let cluster = Cluster::new().await;
    let place_of = async |work: &str| {
        let request = Request::get(format!("/auth/read?{work}"));
        send(&cluster.members[1].app, request, "").await.json()["message"].clone()
    };
    for work in ["counter", "call"] {
        let is_serving = async || (place_of("nothing").await == "replica").then_some(());
        wait::until("the replica answers", is_serving).await;
        assert_eq!(place_of(work).await, "leader", "{work}");
    }
}
