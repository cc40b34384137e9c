//! The place of a request body in the [pool of memory](crate::memory).

use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use hyper::body::{Body, Frame, SizeHint};
use janua_base::network::Network;

use super::body::Stream;
use crate::memory::{Holder, MemoryPool, Place};

/// Size up to which a body needs no place of its own. It counts with its connection.
pub(crate) const SMALL_BODY: usize = 16 * 1024;

/// A body that has taken its place before it is read.
pub(crate) struct PooledBody<B> {
    body: B,
    place: Option<Arc<Place>>,
    reserved: usize,
    received: usize,
    max: usize,
}

impl<B: Stream> PooledBody<B> {
    /// Reserves the announced length for the client's network. A body without one grows as it arrives. `max` is the
    /// largest part that the request keeps in memory.
    pub fn new(body: B, max: usize, pool: &Arc<MemoryPool>, client: IpAddr) -> Self {
        let announced = body.size_hint().exact();
        let announced = announced.map(|length| usize::try_from(length).unwrap_or(usize::MAX));
        let is_small = announced.unwrap_or(max).min(max) <= SMALL_BODY;
        let reserved = announced.unwrap_or(SMALL_BODY).min(max);
        let place = (!is_small).then(|| pool.take(Holder::Request(Network::of(client)), reserved));
        Self { body, place, reserved, received: 0, max }
    }

    /// Returns the place, unless the body is small.
    pub fn place(&self) -> Option<Arc<Place>> {
        self.place.clone()
    }

    fn count(&mut self, bytes: usize) {
        self.received = self.received.saturating_add(bytes).min(self.max);
        if let Some(place) = self.place.as_ref().filter(|_| self.received > self.reserved) {
            self.reserved = self.received;
            place.resize(self.reserved);
        }
    }
}

impl<B: Stream> Body for PooledBody<B> {
    type Data = Bytes;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, B::Error>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        if let Some(Ok(frame)) = &frame {
            self.count(frame.data_ref().map_or(0, Bytes::len));
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
