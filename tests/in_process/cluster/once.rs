//! A request runs once and its answer is true, when its response is lost, its node dies or the leadership moves.

use std::panic::resume_unwind;
use std::sync::Mutex;

use futures::future::BoxFuture;
use http::Method;
use janua_actors::gateway::{Chunks, ReplyContent, RequestHandler};
use janua_http::call::Call;
use janua_http::endpoint::{self, Access, Endpoint, Limit};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Done;
use janua_http::server::forwarded_requests;
use janua_services::effects;
use janua_state::identity::tenants::RecordExport;
use janua_state::identity::users::RecordActivity;
use janua_tests::visitor::FORM_TOKEN;
use tokio::sync::Semaphore;

use super::*;

/// The shard of the default tenant.
const SHARD: ShardId = ShardId(1);

/// The fault that the next forwarded request meets.
#[derive(Clone, Copy, PartialEq)]
enum Fault {
    /// The request runs, and the connection loses its response.
    LostResponse,
    /// The request runs, and the node forgets its response, as after a crash.
    CrashAfter,
    /// The node crashes before the request runs.
    CrashBefore,
}

/// Passes forwarded requests to a node, and injects a fault into one of them.
pub(super) struct Faults {
    app: Arc<App>,
    handler: Mutex<Arc<dyn RequestHandler>>,
    next: Mutex<Option<Fault>>,
}

impl Faults {
    pub fn of(app: &Arc<App>) -> Arc<Self> {
        let handler = Mutex::new(forwarded_requests(app));
        Arc::new(Self { app: app.clone(), handler, next: Mutex::default() })
    }
}

impl RequestHandler for Faults {
    fn work(
        &self,
        request: Bytes,
        chunks: Option<Chunks>,
        within: Duration,
    ) -> BoxFuture<'static, ReplyContent> {
        let mut handler = self.handler.lock().unwrap();
        let work = handler.work(request, chunks, within);
        let Some(fault) = self.next.lock().unwrap().take() else { return work };
        if fault != Fault::LostResponse {
            *handler = forwarded_requests(&self.app);
        }
        Box::pin(async move {
            if fault != Fault::CrashBefore {
                work.await;
            }
            // The sender learns that the outcome is unknown, as from a broken connection.
            resume_unwind(Box::new("an injected fault"))
        })
    }

    fn read_index(&self, message: Bytes) -> BoxFuture<'static, Option<Vec<u8>>> {
        self.handler.lock().unwrap().read_index(message)
    }
}

/// A client of the second node. The first node leads, and each request meets the fault there.
struct Client(Cluster, Fault);

impl Client {
    async fn new(fault: Fault) -> Self {
        let cluster = Cluster::new().await;
        cluster.members[2].open(&cluster.nodes).await;
        Self(cluster, fault)
    }

    async fn send(&self, request: http::request::Builder, body: Value) -> TestResponse {
        let [leader, follower, _] = &self.0.members;
        *leader.faults.next.lock().unwrap() = Some(self.1);
        let request = request.header("content-type", "application/json");
        let answer = send(&follower.app, request, &body.to_string()).await;
        assert!(leader.faults.next.lock().unwrap().is_none(), "the request was forwarded");
        answer
    }

    async fn as_backend(&self, method: Method, path: &str, body: Value) -> TestResponse {
        let request = Request::builder().method(method).uri(path);
        self.send(request.header("x-api-key", &self.0.secret_key), body).await
    }

    async fn as_user(&self, user: &Value, path: &str, body: Value) -> TestResponse {
        self.send(bearing(Request::post(path), &token(user)), body).await
    }

    async fn register(&self, email: &str) -> Value {
        let user = json!({ "email": email, "password": PASSWORD });
        data(201, self.send(Request::post("/auth/register"), user).await)
    }

    /// Creates a group, and deletes it.
    async fn delete_group(&self) -> TestResponse {
        let group = self.as_backend(Method::POST, "/groups", json!({ "name": "staff" })).await;
        let path = format!("/groups/{}", id_of(&data(201, group)));
        self.as_backend(Method::DELETE, &path, json!({})).await
    }

    /// Returns the number of events of a type in the audit log.
    async fn events(&self, event_type: &str) -> usize {
        let request = Request::post("/audit/events").header("x-api-key", &self.0.secret_key);
        let request = request.header("content-type", "application/json");
        let events = send(&self.0.members[1].app, request, "{}").await;
        let events = data(200, events)["events"].clone();
        events.as_array().unwrap().iter().filter(|event| event["eventType"] == event_type).count()
    }
}

#[track_caller]
fn data(status: u16, answer: TestResponse) -> Value {
    assert_eq!(answer.status, status, "{answer:?}");
    answer.json()["data"].clone()
}

/// Returns the id of an object, which a response may wrap in a field.
fn id_of(data: &Value) -> String {
    let wrapped = data.as_object().unwrap().values().find_map(|field| field["id"].as_str());
    data["id"].as_str().or(wrapped).unwrap().to_owned()
}

/// Sends requests whose second run would fail, and expects the answers of their first.
async fn expect_true_answers(client: &Client) {
    let ada = client.register("ada@example.com").await;
    let change = json!({ "currentPassword": PASSWORD, "newPassword": "Eight-loud-rivers-93!" });
    data(200, client.as_user(&ada, "/users/me/change-password", change).await);
    data(200, client.as_user(&ada, "/auth/logout", json!({})).await);
    assert!(client.delete_group().await.status < 300);
    assert_eq!(client.events("user.created").await, 1);
    assert_eq!(client.events("group.deleted").await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_response_is_fetched_again() {
    expect_true_answers(&Client::new(Fault::LostResponse).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_that_has_written_nothing_starts_again_after_a_crash() {
    expect_true_answers(&Client::new(Fault::CrashBefore).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_a_crash_the_answer_is_the_recorded_outcome_or_unknown() {
    let client = Client::new(Fault::CrashAfter).await;
    let ada = client.register("ada@example.com").await;
    assert_eq!(client.events("user.created").await, 1);
    data(200, client.as_user(&ada, "/auth/logout", json!({})).await);
    // The caller no longer exists. A 401 would say that the deletion has failed.
    let bob = client.register("bob@example.com").await;
    let request = bearing(Request::delete("/users/me"), &token(&bob));
    let erasure =
        client.send(request, json!({ "password": PASSWORD, "confirmation": "DELETE" })).await;
    erasure.expect_error(503, "service_unavailable");
    assert!(erasure.json()["error"]["message"].as_str().unwrap().contains("unknown"));
    assert_eq!(client.events("user.deleted").await, 1);
    let deletion = client.delete_group().await;
    assert!(deletion.status < 300 || deletion.status == 503, "{deletion:?}");
    assert_eq!(client.events("group.deleted").await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_page_says_that_an_action_with_an_unknown_outcome_may_have_succeeded() {
    let client = Client::new(Fault::CrashAfter).await;
    // The second attempt fails before it has an effect, so it cannot speak for the first.
    let [leader, follower, _] = &client.0.members;
    *leader.faults.next.lock().unwrap() = Some(Fault::CrashAfter);
    let form =
        Request::post("/ui/sign-in").header("content-type", "application/x-www-form-urlencoded");
    let form = form.header("accept", "text/html");
    let page = send(&follower.app, form, "email=ada%40example.com").await;
    assert_eq!(page.status, 503, "{page:?}");
    assert!(String::from_utf8_lossy(&page.body).contains("it may have succeeded"), "{page:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_crash_after_the_code_of_a_pushed_request_does_not_make_that_request_invalid() {
    let client = Client::new(Fault::CrashAfter).await;
    let [leader, follower, _] = &client.0.members;
    client.register("ada@example.com").await;
    let back = "https://app.example/back";
    let notes = json!({ "name": "Notes", "redirectUris": [back], "firstParty": true, "requireVerifiedEmail": false });
    let notes = data(201, client.as_backend(Method::POST, "/clients", notes).await);
    let [id, secret] = ["id", "secret"].map(|name| notes[name].as_str().unwrap());
    let submit = async |path: &str, fields: String| {
        let form = Request::post(path).header("content-type", "application/x-www-form-urlencoded");
        send(&leader.app, form.header("cookie", "janua-form=f"), &fields).await
    };
    let fields = format!("formToken={FORM_TOKEN}&email=ada@example.com&password={PASSWORD}");
    let signed_in = submit("/ui/sign-in", fields).await;
    let cookie = signed_in.header("set-cookie").split(';').next().unwrap();
    let fields =
        format!("client_id={id}&client_secret={secret}&response_type=code&redirect_uri={back}");
    let pushed = submit("/tenants/default/oauth/par", fields).await.json();
    let uri = pushed["request_uri"].as_str().unwrap();

    *leader.faults.next.lock().unwrap() = Some(Fault::CrashAfter);
    let url = format!("/tenants/default/oauth/authorize?client_id={id}&request_uri={uri}");
    let navigation = Request::get(url).header("cookie", cookie).header("accept", "text/html");
    let page = send(&follower.app, navigation, "").await;
    assert_eq!(page.status, 503, "{page:?}");
    assert!(String::from_utf8_lossy(&page.body).contains("it may have succeeded"), "{page:?}");
}

/// The calls to a slow provider that have started, and the permissions for them to end.
static CALLS: Semaphore = Semaphore::const_new(0);
static RESPONSES: Semaphore = Semaphore::const_new(0);

/// Calls another system, and then reads and writes, as the callback of a provider does.
async fn callback(call: Call, _: Empty) -> Result<Done, Error> {
    effects::begin_call().unwrap();
    CALLS.add_permits(1);
    RESPONSES.acquire().await.unwrap().forget();
    let tenant = call.tenant()?;
    tenant.read().await?;
    tenant.propose(&call.context().for_step(), RecordActivity { activity: Vec::new() }).await?;
    tenant.propose(&call.context(), RecordActivity { activity: Vec::new() }).await?;
    // A further command must not receive the outcome of the former one, although it has the same context.
    tenant.propose(&call.context(), RecordExport(1)).await?;
    tenant.read().await?;
    Ok(Done("signed in"))
}

/// The same for the handler that catches errors.
static STARTS: Semaphore = Semaphore::const_new(0);
static WRITES: Semaphore = Semaphore::const_new(0);
static LATER_CALLS: AtomicUsize = AtomicUsize::new(0);

/// Reports a failed write in its response, as a page does that invites several people. It then calls another system.
async fn catch_error(call: Call, _: Empty) -> Result<Done, Error> {
    STARTS.add_permits(1);
    drop(WRITES.acquire().await);
    let activity = RecordActivity { activity: Vec::new() };
    let written = call.tenant()?.propose(&call.context(), activity).await;
    if effects::begin_call().is_ok() {
        LATER_CALLS.fetch_add(1, Ordering::Relaxed);
    }
    Ok(Done(if written.is_ok() { "written" } else { "failed" }))
}

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        endpoint::post("/auth/slow", Access::Public, Limit::Api, callback).describes("Call back"),
        endpoint::post("/auth/catch", Access::Public, Limit::Api, catch_error).describes("Catch"),
    ]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_first_write_reaches_the_new_leader_although_its_handler_ignores_the_error_and_continues()
{
    let cluster = Cluster::new().await;
    cluster.members[2].open(&cluster.nodes).await;
    let leader = cluster.leader(SHARD).await;
    let former = &cluster.members[leader];
    let moving = async {
        STARTS.acquire().await.unwrap().forget();
        let next = (leader as u64 + 1) % 3 + 1;
        while cluster.leader(SHARD).await == leader {
            drop(former.shards.shard(SHARD).transfer_leadership(next).await);
        }
        WRITES.add_permits(1);
    };
    let (answer, ()) = tokio::join!(post(&former.app, "/auth/catch", json!({})), moving);
    assert_eq!(answer.json()["message"], "written", "{answer:?}");
    assert_eq!(LATER_CALLS.load(Ordering::Relaxed), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_that_has_called_another_system_finishes_on_a_former_leader() {
    let cluster = Cluster::new().await;
    cluster.members[2].open(&cluster.nodes).await;
    // The request arrives at the leader, at its successor, and at the third node.
    for distance in 0..3 {
        let leader = cluster.leader(SHARD).await;
        let receiver = &cluster.members[(leader + distance) % 3];
        let moving = async {
            CALLS.acquire().await.unwrap().forget();
            let next = (leader as u64 + 1) % 3 + 1;
            while cluster.leader(SHARD).await == leader {
                drop(cluster.members[leader].shards.shard(SHARD).transfer_leadership(next).await);
            }
            RESPONSES.add_permits(1);
        };
        let (answer, ()) = tokio::join!(post(&receiver.app, "/auth/slow", json!({})), moving);
        assert_eq!(answer.status, 200, "{answer:?}");
        assert_eq!(CALLS.available_permits(), 0, "the provider was called once");
    }
    let request = Request::post("/audit/events").header("x-api-key", &cluster.secret_key);
    let request = request.header("content-type", "application/json");
    let events = send(&cluster.members[0].app, request, "{}").await.json().to_string();
    assert_eq!(events.matches("users_exported\"").count(), 3, "{events}");

    // A planned stop waits for such a request.
    let leader = &cluster.members[cluster.leader(SHARD).await];
    let stopping = async {
        CALLS.acquire().await.unwrap().forget();
        leader.shards.transfer_leadership().await;
        let respond = async {
            tokio::task::yield_now().await;
            RESPONSES.add_permits(1);
        };
        tokio::join!(leader.runtime.stop(), respond);
    };
    let (answer, ()) = tokio::join!(post(&leader.app, "/auth/slow", json!({})), stopping);
    assert_eq!(answer.status, 200, "{answer:?}");
}
