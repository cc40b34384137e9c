//! A receiver of signed webhooks, such as a tenant runs for its text messages.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use janua_base::encryption::mac;
use serde_json::Value;
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::task::JoinHandle;

use crate::wait;

/// Status with which a request is never answered.
pub const NO_RESPONSE: u16 = 0;

/// A received request.
#[derive(Debug, Clone)]
pub struct Received {
    pub path: String,
    /// All headers, by lower-case name.
    pub headers: BTreeMap<String, String>,
    /// `X-Janua-Signature`
    pub signature: String,
    /// `X-Janua-Timestamp`
    pub timestamp: String,
    /// The body as text.
    pub text: String,
    /// The body as JSON.
    pub body: Value,
}

impl Received {
    /// Returns true if the signature matches this secret, by the example in the reference.
    pub fn is_signed_with(&self, secret: &str) -> bool {
        let signed = mac(secret.as_bytes(), format!("{}.{}", self.timestamp, self.text).as_bytes());
        let digits: String = signed.iter().map(|byte| format!("{byte:02x}")).collect();
        self.signature == format!("sha256={digits}")
    }
}

/// The function that computes the body of a response from that of its request.
type Responder = Arc<Mutex<Option<Box<dyn Fn(&Value) -> Value + Send>>>>;

/// A running receiver on a free port; it ends with the test.
pub struct WebhookReceiver {
    address: String,
    received: Arc<Mutex<Vec<Received>>>,
    answers: Arc<Mutex<VecDeque<u16>>>,
    responder: Responder,
    serving: JoinHandle<()>,
}

impl Drop for WebhookReceiver {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

impl WebhookReceiver {
    /// Starts a receiver that answers 200 to every request.
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let address = listener.local_addr().expect("its address").to_string();
        let received = Arc::<Mutex<Vec<Received>>>::default();
        let answers = Arc::<Mutex<VecDeque<u16>>>::default();
        let responder = Responder::default();
        let calls = received.clone();
        let statuses = answers.clone();
        let bodies = responder.clone();
        let serve = async move {
            while let Ok((stream, _)) = listener.accept().await {
                let calls = calls.clone();
                let statuses = statuses.clone();
                let bodies = bodies.clone();
                let service = service_fn(move |request| {
                    receive(request, calls.clone(), statuses.clone(), bodies.clone())
                });
                let connection = hyper::server::conn::http1::Builder::new()
                    .serve_connection(TokioIo::new(stream), service);
                Handle::current().spawn(async move { drop(connection.await) });
            }
        };
        let serving = Handle::current().spawn(serve);
        Self { address, received, answers, responder, serving }
    }

    /// Returns the URL.
    pub fn url(&self) -> String {
        self.url_of("sms")
    }

    /// Returns the URL of one of several endpoints.
    pub fn url_of(&self, name: &str) -> String {
        format!("http://{}/{name}", self.address)
    }

    /// Sets the statuses of the next responses.
    pub fn will_answer(&self, statuses: &[u16]) {
        self.answers.lock().expect("no holder panics").extend(statuses);
    }

    /// Sets the JSON body of all further responses.
    pub fn respond_with(&self, body: impl Fn(&Value) -> Value + Send + 'static) {
        *self.responder.lock().expect("no holder panics") = Some(Box::new(body));
    }

    /// Lets the next response quote the body of its request.
    pub fn will_quote(&self) {
        self.will_answer(&[QUOTE]);
    }

    /// Returns all received requests.
    pub fn received(&self) -> Vec<Received> {
        self.received.lock().expect("no holder panics").clone()
    }

    /// Waits for the request with this index.
    pub async fn call(&self, number: usize) -> Received {
        wait::until("the call has come", async || self.received().get(number).cloned()).await
    }
}

/// The status of a response that quotes its request.
const QUOTE: u16 = 203;

async fn receive(
    request: Request<Incoming>,
    calls: Arc<Mutex<Vec<Received>>>,
    statuses: Arc<Mutex<VecDeque<u16>>>,
    responder: Responder,
) -> Result<Response<Full<Bytes>>, hyper::Error> {
    let header = |name: &str| {
        let value = request.headers().get(name).and_then(|value| value.to_str().ok());
        value.unwrap_or_default().to_owned()
    };
    let signature = header("x-janua-signature");
    let timestamp = header("x-janua-timestamp");
    let names = request.headers().keys().map(|name| name.as_str().to_owned());
    let headers = names.map(|name| (name.clone(), header(&name))).collect();
    let path = request.uri().path().to_owned();
    let body = request.into_body().collect().await?.to_bytes();
    let text = String::from_utf8_lossy(&body).into_owned();
    let body: Value = serde_json::from_str(&text).unwrap_or_default();
    let json = responder.lock().expect("no holder panics").as_ref().map(|of| of(&body).to_string());
    let quote = Full::from(text.clone());
    let received = Received { path, headers, signature, timestamp, text, body };
    calls.lock().expect("no holder panics").push(received);
    let status = statuses.lock().expect("no holder panics").pop_front().unwrap_or(200);
    if status == NO_RESPONSE {
        return std::future::pending().await;
    }
    let mut answer =
        Response::new(if status == QUOTE { quote } else { Full::from(json.unwrap_or_default()) });
    *answer.status_mut() = status.try_into().expect("a status");
    if (300..400).contains(&status) {
        let elsewhere = hyper::header::HeaderValue::from_static("/elsewhere");
        answer.headers_mut().insert(hyper::header::LOCATION, elsewhere);
    }
    Ok(answer)
}
