//! Estimates of the memory that a connection holds, for its place in the [pool](crate::memory). Neither hyper nor rustls
//! reports the size of its buffers.

use std::sync::Arc;

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt};
use hyper::Request;
use hyper::body::{Body as _, Incoming};

use crate::memory::{Charge, Place, REQUEST_BYTES};
use crate::request::pooled_body::SMALL_BODY;
use crate::response::body::Body;

/// Memory of an open connection: its task, and the first buffers of HTTP and TLS.
pub const CONNECTION_BYTES: usize = 48 * 1024;

/// Memory of an unfinished TLS handshake. rustls collects a message of up to this size.
pub const HANDSHAKE_BYTES: usize = 64 * 1024;

/// Memory of an event stream that continues without hyper.
pub const DETACHED_BYTES: usize = 8 * 1024;

/// Bytes of bodies that an HTTP/2 client may send before they are read (RFC 9113 §5.2).
pub const HTTP2_WINDOW: u32 = 256 * 1024;

/// Memory of a parsed header, apart from its text.
const HEADER_BYTES: usize = 128;

/// Memory for each byte that an HTTP/2 client has sent. One byte can repeat a header, even in an unfinished head.
const HTTP2_EXPANSION: usize = 64;

/// Returns the memory of a connection that has received `burst` bytes in a row. Its buffers never shrink. `max_head` is
/// hyper's limit for a head.
pub fn of_connection(burst: usize, max_head: usize, is_http1: bool) -> usize {
    let received = if is_http1 {
        // The buffer doubles when it is full.
        2 * burst.min(max_head)
    } else {
        burst.saturating_mul(HTTP2_EXPANSION).min(HTTP2_WINDOW as usize + 4 * max_head)
    };
    CONNECTION_BYTES + received
}

/// Returns the memory of a request, without a body that has a place of its own.
pub fn of_request(request: &Request<Incoming>) -> usize {
    let headers = request.headers().iter();
    let headers = headers.map(|(name, value)| HEADER_BYTES + name.as_str().len() + value.len());
    let target = request.uri().path_and_query().map_or(0, |target| target.as_str().len());
    let body = request.body().size_hint().lower().min(SMALL_BODY as u64) as usize;
    REQUEST_BYTES + target + headers.sum::<usize>() + body
}

/// Charges the bytes of a response to its connection until they are sent. A client may never read them.
pub fn charge_until_sent(place: &Arc<Place>, body: Body) -> Body {
    match body {
        Body::Whole(whole) => Body::Whole(Unsent::wrap(place, whole)),
        Body::Stream(chunks, held) => {
            let place = Arc::clone(place);
            Body::Stream(chunks.map_ok(move |chunk| Unsent::wrap(&place, chunk)).boxed(), held)
        }
    }
}

struct Unsent {
    bytes: Bytes,
    _charge: Charge,
}

impl Unsent {
    fn wrap(place: &Arc<Place>, bytes: Bytes) -> Bytes {
        Bytes::from_owner(Self { _charge: place.charge(bytes.len()), bytes })
    }
}

impl AsRef<[u8]> for Unsent {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}
