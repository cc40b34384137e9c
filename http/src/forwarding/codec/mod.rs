//! Binary format of requests and responses between nodes.
//!
//! It is written by hand for speed: a request through a follower is encoded and decoded twice.
//! Header values are read without copying.

use std::net::IpAddr;

use bytes::{Buf, BufMut, Bytes};
use http::uri::Uri;
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header, response};
use janua_actors::error::VerifiedCredentials;
use janua_actors::gateway::CallReply;
use janua_actors::request::context::Operation;
use janua_actors::tokens::VerifiedToken;
use janua_base::ids::{SessionId, ShardId, TenantNumber, UserId};
use janua_base::timestamp::Timestamp;

use super::worker;
use crate::app::Listener;
use crate::limits::RateLimitStatus;
use crate::request::body::BodyError;
use crate::request::request_head::RequestHead;
use crate::response::output::Response;
use crate::steps::{Count, Progress};

/// Version of this format. A node rejects requests in another version.
const VERSION: u8 = 2;

/// First byte of a message that fetches a kept response, in place of the version.
const FETCH: u8 = 0x80 | VERSION;

/// Headers that concern only the client's connection, or that the format encodes separately.
const LEFT_OUT: [HeaderName; 8] = [
    header::CONNECTION,
    header::CONTENT_LENGTH,
    header::TRANSFER_ENCODING,
    header::TE,
    header::UPGRADE,
    header::EXPECT,
    header::PROXY_AUTHORIZATION,
    HeaderName::from_static("x-request-id"),
];

/// A request that another node has forwarded.
pub(crate) struct Request {
    pub head: RequestHead,
    pub body: Result<Bytes, BodyError>,
    pub progress: Progress,
    /// True if the sending node has a replica of the shard, and can therefore serve event streams itself.
    pub sender_has_replica: bool,
    /// The id under which the sender may fetch the reply again.
    pub reply_id: Option<Operation>,
}

/// Reply of a node that does not lead the shard that the request needs.
pub(crate) struct NotLeaderReply {
    pub shard: ShardId,
    /// Id of the leader, if the node has one on record.
    pub hint: Option<u64>,
    pub progress: Progress,
}

/// Reply of another node to a forwarded request.
pub(super) enum Reply {
    Answer(Response),
    NotLeader(NotLeaderReply),
    OutcomeUnknown(ShardId),
    /// The node has no reply with the id of a fetch.
    NotKept,
}

const HAS_TOKEN: u8 = 1;
const IS_OPERATOR: u8 = 2;
const IS_COUNTED: u8 = 4;
const HAS_LIMIT_STATUS: u8 = 8;
const IS_ADMITTED: u8 = 16;

/// Encodes a request without its body, which is sent separately.
pub(super) fn request(
    head: &RequestHead,
    progress: &Progress,
    has_replica: bool,
    reply_id: Option<Operation>,
    fault: Option<BodyError>,
) -> Bytes {
    let mut out = Vec::with_capacity(1536);
    out.put_u8(VERSION);
    out.put_u8(match head.listener {
        Listener::Public | Listener::Redirect | Listener::Metrics => 0,
        Listener::Admin => 1,
        Listener::Internal => 2,
        Listener::Bootstrap => 3,
        Listener::Local => 4,
        Listener::Embedded => 5,
    });
    out.put_u8(fault.map_or(0, BodyError::code));
    short(&mut out, head.method.as_str().as_bytes());
    long(&mut out, head.uri.path_and_query().map_or("/", |path| path.as_str()).as_bytes());
    match head.client {
        IpAddr::V4(address) => short(&mut out, &address.octets()),
        IpAddr::V6(address) => short(&mut out, &address.octets()),
    }
    short(&mut out, head.request_id.as_bytes());
    write_operation(&mut out, head.operation);
    write_operation(&mut out, reply_id);
    write_progress(&mut out, progress);
    out.put_u8(u8::from(has_replica));
    write_headers(&mut out, &head.headers, |name| LEFT_OUT.contains(name));
    out.into()
}

/// Decodes a request from another node. Returns `None` if it is malformed.
pub(super) fn read_request(mut from: Bytes, buckets: &[&'static str]) -> Option<Request> {
    (from.try_get_u8().ok()? == VERSION).then_some(())?;
    let listener = match from.try_get_u8().ok()? {
        0 => Listener::Public,
        1 => Listener::Admin,
        2 => Listener::Internal,
        3 => Listener::Bootstrap,
        4 => Listener::Local,
        5 => Listener::Embedded,
        _ => return None,
    };
    let fault = BodyError::from_code(from.try_get_u8().ok()?);
    let method = Method::from_bytes(&read_short(&mut from)?).ok()?;
    let uri = Uri::from_maybe_shared(read_long(&mut from)?).ok()?;
    let client = read_short(&mut from)?;
    let client = match client.len() {
        4 => IpAddr::from(<[u8; 4]>::try_from(&client[..]).ok()?),
        _ => IpAddr::from(<[u8; 16]>::try_from(&client[..]).ok()?),
    };
    let request_id = HeaderValue::from_maybe_shared(read_short(&mut from)?).ok()?;
    let given = |id: Operation| (id != Operation::default()).then_some(id);
    let operation = given(read_operation(&mut from)?);
    let reply_id = given(read_operation(&mut from)?);
    let progress = read_progress(&mut from, buckets)?;
    let sender_has_replica = from.try_get_u8().ok()? != 0;
    let headers = read_headers(&mut from)?.into();
    let form = std::sync::OnceLock::new();
    let head = RequestHead { listener, method, uri, headers, client, request_id, form, operation };
    let body = fault.map_or(Ok(from), Err);
    Some(Request { head, body, progress, sender_has_replica, reply_id })
}

/// Encodes the message that fetches a reply again.
pub(super) fn fetch(reply_id: Operation) -> Bytes {
    let mut out = vec![FETCH];
    write_operation(&mut out, Some(reply_id));
    out.into()
}

/// Returns the id in a message that fetches a reply, and `None` for any other message.
pub(super) fn read_fetch(from: &Bytes) -> Option<Operation> {
    (*from.first()? == FETCH).then(|| read_operation(&mut from.slice(1..)))?
}

/// Encodes the reply to a fetch that has found nothing.
pub(super) fn not_kept() -> Bytes {
    Bytes::from_static(&[4])
}

/// Encodes a response without its body, which follows at once or in chunks.
pub(super) fn answer(head: &response::Parts, in_chunks: bool) -> Bytes {
    let mut out = Vec::with_capacity(512);
    out.put_u8(if in_chunks { 3 } else { 0 });
    out.put_u16(head.status.as_u16());
    write_headers(&mut out, &head.headers, |_| false);
    out.into()
}

/// Encodes a reply that refers the request to another node.
pub(super) fn reply_not_leader(reply: &NotLeaderReply) -> Bytes {
    let mut out = Vec::with_capacity(128);
    out.put_u8(1);
    out.put_u16(reply.shard.0);
    out.put_u64(reply.hint.unwrap_or(0));
    write_progress(&mut out, &reply.progress);
    out.into()
}

/// Encodes the reply for a proposal with an unknown outcome.
pub(super) fn outcome_unknown(shard: ShardId) -> Bytes {
    let mut out = Vec::with_capacity(3);
    out.put_u8(2);
    out.put_u16(shard.0);
    out.into()
}

/// Decodes the reply of another node. Returns `None` if it is malformed.
pub(super) fn reply(
    CallReply { bytes: mut from, rest }: CallReply,
    buckets: &[&'static str],
) -> Option<Reply> {
    match from.try_get_u8().ok()? {
        kind @ (0 | 3) => {
            let status = StatusCode::from_u16(from.try_get_u16().ok()?).ok()?;
            let headers = read_headers(&mut from)?;
            let body = if kind == 0 { from.into() } else { worker::body_of(rest?) };
            let mut response = Response::new(body);
            *response.status_mut() = status;
            *response.headers_mut() = headers;
            Some(Reply::Answer(response))
        }
        1 => {
            let shard = ShardId(from.try_get_u16().ok()?);
            let hint = Some(from.try_get_u64().ok()?).filter(|node| *node != 0);
            let progress = read_progress(&mut from, buckets)?;
            Some(Reply::NotLeader(NotLeaderReply { shard, hint, progress }))
        }
        2 => Some(Reply::OutcomeUnknown(ShardId(from.try_get_u16().ok()?))),
        4 => Some(Reply::NotKept),
        _ => None,
    }
}

/// Writes an id, or zeros for none.
fn write_operation(out: &mut Vec<u8>, operation: Option<Operation>) {
    let Operation { node, incarnation, number } = operation.unwrap_or_default();
    out.put_u64(node);
    out.put_u64(incarnation);
    out.put_u64(number);
}

fn read_operation(from: &mut Bytes) -> Option<Operation> {
    Some(Operation {
        node: from.try_get_u64().ok()?,
        incarnation: from.try_get_u64().ok()?,
        number: from.try_get_u64().ok()?,
    })
}

fn write_progress(out: &mut Vec<u8>, progress: &Progress) {
    let &Progress { credentials, count, is_admitted, attempt } = progress;
    out.put_u8(attempt);
    let limit_status = match count {
        Count::Taken(status) => Some(status),
        Count::Pending | Count::Unlimited | Count::Probe => None,
    };
    let flag = |set: bool, flag: u8| if set { flag } else { 0 };
    out.put_u8(
        flag(credentials.token.is_some(), HAS_TOKEN)
            | flag(credentials.operator, IS_OPERATOR)
            | flag(count != Count::Pending, IS_COUNTED)
            | flag(limit_status.is_some(), HAS_LIMIT_STATUS)
            | flag(is_admitted, IS_ADMITTED),
    );
    if let Some(token) = credentials.token {
        out.put_u32(token.tenant.0);
        out.put_u32(token.key);
        out.put_slice(token.user.as_bytes());
        out.put_slice(token.session.as_bytes());
        out.put_u64(token.expires.unix_ms());
    }
    if let Some(limit_status) = limit_status {
        short(out, limit_status.bucket.as_bytes());
        out.put_u32(limit_status.limit);
        out.put_u32(limit_status.remaining);
        out.put_u64(limit_status.reset);
    }
}

fn read_progress(from: &mut Bytes, buckets: &[&'static str]) -> Option<Progress> {
    let attempt = from.try_get_u8().ok()?;
    let flags = from.try_get_u8().ok()?;
    let has = |flag: u8| flags & flag != 0;
    let token = if has(HAS_TOKEN) { Some(read_token(from)?) } else { None };
    let limit_status =
        if has(HAS_LIMIT_STATUS) { Some(read_limit_status(from, buckets)?) } else { None };
    Some(Progress {
        credentials: VerifiedCredentials { token, operator: has(IS_OPERATOR) },
        count: if has(IS_COUNTED) { Count::after(limit_status) } else { Count::Pending },
        is_admitted: has(IS_ADMITTED),
        attempt,
    })
}

fn read_token(from: &mut Bytes) -> Option<VerifiedToken> {
    let tenant = TenantNumber(from.try_get_u32().ok()?);
    let key = from.try_get_u32().ok()?;
    let mut user = [0; 16];
    let mut session = [0; 16];
    from.try_copy_to_slice(&mut user).ok()?;
    from.try_copy_to_slice(&mut session).ok()?;
    Some(VerifiedToken {
        tenant,
        key,
        user: UserId::from_bytes(user),
        session: SessionId::from_bytes(session),
        expires: Timestamp::from_unix_ms(from.try_get_u64().ok()?),
    })
}

/// Decodes the status of a rate limit. A bucket that is not in `buckets` is reported as `api`.
fn read_limit_status(from: &mut Bytes, buckets: &[&'static str]) -> Option<RateLimitStatus> {
    let bucket = read_short(from)?;
    Some(RateLimitStatus {
        bucket: buckets.iter().copied().find(|name| name.as_bytes() == bucket).unwrap_or("api"),
        limit: from.try_get_u32().ok()?,
        remaining: from.try_get_u32().ok()?,
        reset: from.try_get_u64().ok()?,
    })
}

fn write_headers(out: &mut Vec<u8>, headers: &HeaderMap, left_out: impl Fn(&HeaderName) -> bool) {
    let at = out.len();
    out.put_u16(0);
    let mut count: u16 = 0;
    for (name, value) in headers {
        if left_out(name) {
            continue;
        }
        // The size limit of the request head is far below the range of these lengths.
        out.put_u16(name.as_str().len() as u16);
        out.put_slice(name.as_str().as_bytes());
        long(out, value.as_bytes());
        count += 1;
    }
    out[at..at + 2].copy_from_slice(&count.to_be_bytes());
}

fn read_headers(from: &mut Bytes) -> Option<HeaderMap> {
    let count = from.try_get_u16().ok()?;
    // Reserves capacity for headers that the pipeline adds.
    let mut headers = HeaderMap::with_capacity(usize::from(count).min(512) + 12);
    for _ in 0..count {
        let length = from.try_get_u16().ok()?;
        let name = HeaderName::from_bytes(&take(from, length.into())?).ok()?;
        headers.try_append(name, HeaderValue::from_maybe_shared(read_long(from)?).ok()?).ok()?;
    }
    Some(headers)
}

/// Writes at most 255 bytes with a one-byte length.
fn short(out: &mut Vec<u8>, bytes: &[u8]) {
    let bytes = &bytes[..bytes.len().min(255)];
    out.put_u8(bytes.len() as u8);
    out.put_slice(bytes);
}

fn read_short(from: &mut Bytes) -> Option<Bytes> {
    let length = from.try_get_u8().ok()?;
    take(from, length.into())
}

fn long(out: &mut Vec<u8>, bytes: &[u8]) {
    out.put_u32(bytes.len() as u32);
    out.put_slice(bytes);
}

fn read_long(from: &mut Bytes) -> Option<Bytes> {
    let length = from.try_get_u32().ok()?;
    take(from, length as usize)
}

fn take(from: &mut Bytes, length: usize) -> Option<Bytes> {
    (from.remaining() >= length).then(|| from.split_to(length))
}

#[cfg(test)]
mod tests;
