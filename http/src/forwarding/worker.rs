//! Receiver of forwarded requests. It runs them through the same pipeline.

use std::pin::pin;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use http_body_util::{BodyExt, Full};
use janua_actors::gateway::{Chunk, Chunks, ReceivingNode, ReplyContent, RequestHandler};
use janua_actors::request::context::Operation;
use janua_base::network::Network;
use janua_base::task;
use janua_services::trace::TraceContext;
use tokio::time::Instant;

use super::codec::{self, NotLeaderReply};
use super::kept::KeptResponses;
use crate::app::App;
use crate::error::RetryReason;
use crate::memory::{Holder, REQUEST_BYTES};
use crate::pipeline;
use crate::request::body::{BodyError, CHUNK, END, RequestBody};
use crate::request::request_head::RequestHead;
use crate::response::body::Body;
use crate::response::response_headers;
use crate::steps::finish::{self, Attempt, Target};
use crate::steps::{Answer, Incoming, Sender};
use crate::streams::event_stream;
use crate::telemetry::request_span::RequestSpan;

/// Handler of requests from other nodes.
pub(crate) struct ForwardedRequestHandler {
    app: Weak<App>,
    kept: KeptResponses,
}

impl ForwardedRequestHandler {
    /// Creates the handler. It does not keep the application alive.
    pub fn of(app: &Arc<App>) -> Self {
        Self { app: Arc::downgrade(app), kept: KeptResponses::default() }
    }
}

impl RequestHandler for ForwardedRequestHandler {
    fn work(
        &self,
        request: Bytes,
        chunks: Option<Chunks>,
        within: Duration,
    ) -> BoxFuture<'static, ReplyContent> {
        let app = self.app.upgrade();
        let kept = self.kept.clone();
        Box::pin(async move {
            if let Some(id) = codec::read_fetch(&request) {
                return fetch(&kept, id).await;
            }
            let deadline = Instant::now() + within;
            let bytes = REQUEST_BYTES + request.len();
            // An empty reply stands for a node that is stopping and for a request that cannot be
            // decoded. The sender handles both cases.
            let request = app
                .as_ref()
                .and_then(|app| codec::read_request(request, app.limits.bucket_names()));
            let (Some(app), Some(request)) = (app, request) else {
                return ReplyContent::Whole(Bytes::new(), Bytes::new());
            };
            let Some(slot) = request.reply_id.and_then(|id| kept.reserve(id)) else {
                return answer(&app, request, bytes, chunks, deadline).await;
            };
            // The end of the connection cancels this call, but the request continues in a task of its own.
            let work = ReceivingNode::inherit(Box::pin(async move {
                let reply = answer(&app, request, bytes, chunks, deadline).await;
                if let ReplyContent::Whole(head, body) = &reply {
                    slot.fill((head.clone(), body.clone()));
                }
                reply
            }));
            let running = task::named("forwarded request").spawn(work).continue_on_drop();
            running.await.unwrap_or_else(|_| ReplyContent::Whole(codec::not_kept(), Bytes::new()))
        })
    }

    fn read_index(&self, message: Bytes) -> BoxFuture<'static, Option<Vec<u8>>> {
        let app = self.app.upgrade();
        Box::pin(async move {
            let app = app?;
            let runtime = app.runtime().ok()?;
            runtime.answer_read_index(&message, |count| app.limits.judge(count)).await
        })
    }
}

/// Returns a kept reply, but only to the node that has forwarded its request.
async fn fetch(kept: &KeptResponses, id: Operation) -> ReplyContent {
    let reply = if ReceivingNode::id() == Some(id.node) { kept.fetch(id).await } else { None };
    let (head, body) = reply.unwrap_or_else(|| (codec::not_kept(), Bytes::new()));
    ReplyContent::Whole(head, body)
}

/// Answers a request that holds `bytes` of memory. The limits of its link do not bound that memory, because a request
/// may continue after its sender has given up.
async fn answer(
    app: &Arc<App>,
    mut request: codec::Request,
    bytes: usize,
    chunks: Option<Chunks>,
    deadline: Instant,
) -> ReplyContent {
    let span = start_span(app, &mut request.head);
    let incoming = Incoming { app, head: request.head, sender: Sender::Node };
    let mut progress = request.progress;
    let mut body: RequestBody<Full<Bytes>> = match chunks {
        Some(chunks) => RequestBody::Remote(chunks),
        None => RequestBody::Buffered(request.body),
    };
    let attempt = {
        let place = app.memory.take(Holder::Request(Network::of(incoming.head.client)), bytes);
        let attempt = pin!(pipeline::attempt(&incoming, &mut body, &mut progress, deadline));
        place.unless_displaced(attempt).await
    };
    let Attempt { result, target } = attempt.unwrap_or_else(|| {
        let head = &incoming.head;
        let endpoint = app.find(head.listener, &head.method, head.uri.path()).ok().unzip().0;
        let response = finish::displaced(&incoming, endpoint);
        Attempt { result: Ok(response.into()), target: Target { endpoint, tenant: None } }
    });
    match result {
        Ok(Answer { mut response, .. }) => {
            if let Some(span) = span {
                span.end(response.status());
            }
            if !request.sender_has_replica {
                event_stream::open(app, &mut response);
            }
            let tenant = target.tenant.and_then(|tenant| tenant.id().as_str().parse().ok());
            response.headers_mut().extend(tenant.map(|id| (response_headers::TENANT, id)));
            let (head, body) = response.into_parts();
            match body {
                Body::Whole(whole) => ReplyContent::Whole(codec::answer(&head, false), whole),
                Body::Stream(..) => {
                    ReplyContent::Chunks(codec::answer(&head, true), chunks_of(body))
                }
            }
        }
        Err(RetryReason::NotLeader(not_leader)) => {
            let hint = app.runtime().ok().and_then(|runtime| runtime.leader_of(not_leader.shard));
            progress.add_credentials(not_leader.credentials);
            let reply = NotLeaderReply { shard: not_leader.shard, hint, progress };
            ReplyContent::Whole(codec::reply_not_leader(&reply), Bytes::new())
        }
        Err(RetryReason::OutcomeUnknown(shard)) => {
            ReplyContent::Whole(codec::outcome_unknown(shard), Bytes::new())
        }
    }
}

/// Continues the trace of a request, if the sending node has one.
fn start_span(app: &App, head: &mut RequestHead) -> Option<RequestSpan> {
    TraceContext::of(&head.headers)?;
    let (endpoint, _) = app.find(head.listener, &head.method, head.uri.path()).ok()?;
    RequestSpan::start_forwarded((&endpoint.method, endpoint.path), &app.settings.node_name, head)
}

/// Streams the rest of a response body, and then its end or the error.
fn chunks_of(body: Body) -> BoxStream<'static, Chunk> {
    let next = |body: Option<Body>| async {
        let mut body = body?;
        loop {
            return Some(match body.frame().await {
                Some(Ok(frame)) => match frame.into_data() {
                    Ok(chunk) => ((CHUNK, chunk), Some(body)),
                    Err(_) => continue,
                },
                Some(Err(_)) => ((BodyError::Broken.code(), Bytes::new()), None),
                None => ((END, Bytes::new()), None),
            });
        }
    };
    Box::pin(stream::unfold(Some(body), next))
}

/// Returns the streamed response body of another node.
pub(super) fn body_of(chunks: Chunks) -> Body {
    let next = |chunks: Option<Chunks>| async {
        let mut chunks = chunks?;
        match chunks.next().await {
            Some(mut chunk) if chunk.first() == Some(&CHUNK) => {
                Some((Ok(chunk.split_off(1)), Some(chunks)))
            }
            Some(chunk) if chunk.first() == Some(&END) => None,
            _ => Some((Err("the other node aborted the transfer".into()), None)),
        }
    };
    Body::stream(stream::unfold(Some(chunks), next))
}
