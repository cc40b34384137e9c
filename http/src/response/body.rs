//! Response bodies: complete in memory (the usual case) or streamed.

use std::any::Any;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::Stream;
use futures::stream::BoxStream;
use hyper::body::{Frame, SizeHint};

/// Error that aborts a body. The client sees that the connection closes before the body is
/// complete.
pub type Broken = Box<dyn std::error::Error + Send + Sync>;

/// Body of a response.
pub enum Body {
    /// A complete body in memory.
    Whole(Bytes),
    /// A streamed body, with an optional value that is dropped when the body ends.
    Stream(BoxStream<'static, Result<Bytes, Broken>>, Option<Box<dyn Any + Send>>),
}

impl Body {
    /// Creates a streamed body.
    pub fn stream(chunks: impl Stream<Item = Result<Bytes, Broken>> + Send + 'static) -> Self {
        Self::Stream(Box::pin(chunks), None)
    }

    /// Keeps a value until a streamed body has ended.
    pub fn hold(&mut self, what: impl Any + Send) {
        if let Self::Stream(_, held) = self {
            *held = Some(Box::new(what));
        }
    }
}

impl Default for Body {
    fn default() -> Self {
        Self::Whole(Bytes::new())
    }
}

impl<T: Into<Bytes>> From<T> for Body {
    fn from(bytes: T) -> Self {
        Self::Whole(bytes.into())
    }
}

impl hyper::body::Body for Body {
    type Data = Bytes;
    type Error = Broken;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Broken>>> {
        match self.get_mut() {
            Self::Whole(whole) if whole.is_empty() => Poll::Ready(None),
            Self::Whole(whole) => Poll::Ready(Some(Ok(Frame::data(std::mem::take(whole))))),
            Self::Stream(chunks, _) => chunks
                .as_mut()
                .poll_next(context)
                .map(|chunk| chunk.map(|chunk| chunk.map(Frame::data))),
        }
    }

    fn is_end_stream(&self) -> bool {
        match self {
            Self::Whole(whole) => whole.is_empty(),
            Self::Stream(..) => false,
        }
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            Self::Whole(whole) => SizeHint::with_exact(whole.len() as u64),
            Self::Stream(..) => SizeHint::default(),
        }
    }
}
