//! Reads request bodies and checks their type, size and timeout.

use std::borrow::Cow;
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use http::HeaderMap;
use http::header::{CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, EXPECT};
use http_body_util::BodyExt;
use hyper::body::Body;
use janua_actors::gateway::{Chunks, Source};

use crate::error::{Code, Detail, Error};
use crate::request::lines::ChunkSender;
use crate::settings::Settings;

/// Maximum time to discard the rest of a rejected body.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(1);

/// A body that is received as a stream.
pub(crate) trait Stream: Body<Data = Bytes> + Unpin + Send {}

impl<B: Body<Data = Bytes> + Unpin + Send> Stream for B {}

/// A body that is streamed to another node.
pub(crate) struct OutgoingBody<'a, B>(pub &'a mut RequestBody<B>, pub &'a Settings);

impl<B: Stream> Source for OutgoingBody<'_, B> {
    async fn next(&mut self) -> (u8, Bytes) {
        match self.0.next_chunk(self.1).await {
            Ok(Some(chunk)) => (CHUNK, chunk),
            Ok(None) => (END, Bytes::new()),
            Err(fault) => (fault.code(), Bytes::new()),
        }
    }
}

/// Reason why a body could not be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BodyError {
    /// The body exceeds the size limit.
    TooLarge,
    /// The body did not arrive within the timeout.
    Late,
    /// The connection ended before the body was complete.
    Broken,
}

impl BodyError {
    /// Returns the code for messages between nodes; never 0.
    pub fn code(self) -> u8 {
        match self {
            Self::TooLarge => 1,
            Self::Late => 2,
            Self::Broken => 3,
        }
    }

    /// Returns the fault with this code, if there is one.
    pub fn from_code(code: u8) -> Option<Self> {
        [Self::TooLarge, Self::Late, Self::Broken].into_iter().find(|fault| fault.code() == code)
    }

    fn error(self, max: u64) -> Error {
        let (code, message) = match self {
            Self::TooLarge => {
                let message = format!("The body is larger than {max} bytes");
                (Code::PayloadTooLarge, Cow::from(message))
            }
            Self::Late => {
                (Code::RequestTimeout, "The body did not arrive in time; send it again".into())
            }
            Self::Broken => {
                return Error::invalid(vec![Detail::new("body", "is incomplete")]).closing();
            }
        };
        Error::new(code, message).closing()
    }
}

/// A request body. It is read on demand and then kept, because the request may have to be retried.
pub(crate) enum RequestBody<B> {
    /// The body has not been read.
    Unread(B),
    /// The body was read completely, or reading failed.
    Buffered(Result<Bytes, BodyError>),
    /// The body is being streamed. The number is the remaining size limit in bytes.
    Streaming(B, u64),
    /// The body is being streamed from the node that received the request.
    Remote(Chunks),
}

/// First byte of a message with a chunk from another node. `CHUNK` marks a chunk and `END` the end
/// of the body. Every other value is the code of a fault.
pub(crate) const CHUNK: u8 = 0;
pub(crate) const END: u8 = 255;

impl<B: Stream> RequestBody<B> {
    /// Reads the whole body. Checks its media type, size and timeout.
    pub async fn whole(
        &mut self,
        media_types: &[&str],
        max: usize,
        headers: &HeaderMap,
        settings: &Settings,
    ) -> Result<Bytes, Error> {
        if self.is_empty() {
            return Ok(Bytes::new());
        }
        check_type(headers, media_types)?;
        self.read(max, headers, settings).await.map_err(|fault| fault.error(max as u64))
    }

    /// True if the body is known to be empty.
    pub fn is_empty(&self) -> bool {
        match self {
            Self::Unread(body) => body.is_end_stream(),
            Self::Buffered(read) => read.as_ref().is_ok_and(Bytes::is_empty),
            Self::Streaming(..) | Self::Remote(_) => false,
        }
    }

    /// The length in bytes, if it is known.
    pub fn length(&self) -> Option<u64> {
        match self {
            Self::Unread(body) => body.size_hint().exact(),
            Self::Buffered(Ok(read)) => Some(read.len() as u64),
            _ => None,
        }
    }

    /// True if the whole body is still available.
    pub fn is_whole(&self) -> bool {
        matches!(self, Self::Unread(_) | Self::Buffered(_))
    }

    /// Reads the whole body. Checks its size and timeout, but not its media type.
    pub async fn read(
        &mut self,
        max: usize,
        headers: &HeaderMap,
        settings: &Settings,
    ) -> Result<Bytes, BodyError> {
        let read = match self {
            Self::Buffered(read) => return read.clone(),
            Self::Unread(body) => receive(headers, body, max, settings.timeouts.body).await,
            Self::Streaming(..) | Self::Remote(_) => Err(BodyError::Broken),
        };
        *self = Self::Buffered(read.clone());
        read
    }

    /// Streams the body to the handler once the handler requests it. Checks that the body has a
    /// line format, respects the size limit and continues to arrive.
    pub async fn stream_to_handler(
        &mut self,
        headers: &HeaderMap,
        settings: &Settings,
        mut chunks: ChunkSender,
    ) {
        if !chunks.is_wanted().await {
            return;
        }
        if !self.is_empty()
            && let Err(error) = check_lines_type(headers)
        {
            chunks.send(Err(error)).await;
            return;
        }
        loop {
            let chunk = self.next_chunk(settings).await;
            let chunk = chunk.map_err(|fault| fault.error(settings.sizes.import)).transpose();
            let Some(chunk) = chunk else { return };
            let is_last = chunk.is_err();
            // A receiver that is gone has already sent its response.
            if !chunks.send(chunk).await || is_last {
                return;
            }
        }
    }

    async fn next_chunk(&mut self, settings: &Settings) -> Result<Option<Bytes>, BodyError> {
        if let Self::Unread(_) = self {
            let over = Self::Buffered(Ok(Bytes::new()));
            if let Self::Unread(body) = std::mem::replace(self, over) {
                *self = Self::Streaming(body, settings.sizes.import);
            }
        }
        match self {
            Self::Streaming(body, left) => next_frame(body, left, settings).await,
            Self::Remote(chunks) => match chunks.next().await {
                Some(mut chunk) if !chunk.is_empty() => match chunk.get_u8() {
                    CHUNK => Ok(Some(chunk)),
                    END => Ok(None),
                    code => Err(BodyError::from_code(code).unwrap_or(BodyError::Broken)),
                },
                _ => Err(BodyError::Broken),
            },
            Self::Buffered(read) => read.clone().map(|_| None),
            Self::Unread(_) => Ok(None),
        }
    }
}

async fn next_frame<B: Stream>(
    body: &mut B,
    left: &mut u64,
    settings: &Settings,
) -> Result<Option<Bytes>, BodyError> {
    loop {
        let frame = tokio::time::timeout(settings.timeouts.body, body.frame()).await;
        let Some(frame) = frame.map_err(|_| BodyError::Late)? else { return Ok(None) };
        let Ok(chunk) = frame.map_err(|_| BodyError::Broken)?.into_data() else { continue };
        let Some(rest) = left.checked_sub(chunk.len() as u64) else {
            drain(body, usize::try_from(settings.sizes.import).unwrap_or(usize::MAX)).await;
            return Err(BodyError::TooLarge);
        };
        *left = rest;
        return Ok(Some(chunk));
    }
}

async fn receive<B: Stream>(
    headers: &HeaderMap,
    body: &mut B,
    max: usize,
    within: Duration,
) -> Result<Bytes, BodyError> {
    let announced = headers.get(CONTENT_LENGTH).and_then(|length| length.to_str().ok());
    if announced.and_then(|length| length.parse::<u64>().ok()).is_some_and(|n| n > max as u64) {
        if !headers.contains_key(EXPECT) {
            drain(body, max).await;
        }
        return Err(BodyError::TooLarge);
    }
    tokio::time::timeout(within, collect(body, max)).await.unwrap_or(Err(BodyError::Late))
}

async fn collect<B: Stream>(body: &mut B, max: usize) -> Result<Bytes, BodyError> {
    let mut first = Bytes::new();
    let mut all = BytesMut::new();
    while let Some(frame) = body.frame().await {
        let data = frame.map_err(|_| BodyError::Broken)?.into_data();
        let Ok(data) = data else { continue };
        if first.len() + all.len() + data.len() > max {
            drain(body, max).await;
            return Err(BodyError::TooLarge);
        }
        // Fast path: nearly every body is one frame, which needs no copy.
        if first.is_empty() && all.is_empty() {
            first = data;
        } else {
            all.extend_from_slice(&std::mem::take(&mut first));
            all.extend_from_slice(&data);
        }
    }
    Ok(if all.is_empty() { first } else { all.freeze() })
}

/// Discards the unread rest of a body of known length. Returns false if a rest remains: an
/// HTTP/1.1 connection then serves no further request.
pub(crate) async fn discard_rest<B: Stream>(
    body: &mut B,
    expects_continue: bool,
    max: usize,
) -> bool {
    let rest = body.size_hint().exact().unwrap_or(0);
    if rest == 0 {
        return true;
    }
    if !expects_continue && rest <= max as u64 {
        drain(body, max).await;
    }
    body.is_end_stream()
}

/// Reads and discards the rest of a body for a short time. If the connection closed while the
/// client still sends, the client would receive a reset instead of the response.
async fn drain<B: Stream>(body: &mut B, max: usize) {
    let discard = async {
        let mut left = max.saturating_mul(4);
        while let Some(Ok(frame)) = body.frame().await {
            let length = frame.data_ref().map_or(0, Bytes::len);
            let Some(rest) = left.checked_sub(length) else { return };
            left = rest;
        }
    };
    // The response is the same if the client did not finish.
    tokio::time::timeout(DRAIN_TIMEOUT, discard).await.ok();
}

fn check_type(headers: &HeaderMap, media_types: &[&str]) -> Result<(), Error> {
    if has_media_type(headers, media_types) {
        return Ok(());
    }
    let media_types = media_types.join(" or ");
    let message = format!("Send the body uncompressed, with Content-Type: {media_types}");
    Err(Error::new(Code::UnsupportedMediaType, message))
}

fn check_lines_type(headers: &HeaderMap) -> Result<(), Error> {
    if has_media_type(headers, &["application/x-ndjson", "application/ndjson", "application/jsonl"])
    {
        return Ok(());
    }
    let message = "Send one JSON object a line, with Content-Type: application/x-ndjson";
    Err(Error::new(Code::UnsupportedMediaType, message))
}

/// True if the body has exactly one of these media types and no content encoding.
pub fn has_media_type(headers: &HeaderMap, types: &[&str]) -> bool {
    let encoded = headers.get_all(CONTENT_ENCODING).iter().any(|coding| coding != "identity");
    let mut named = headers.get_all(CONTENT_TYPE).iter();
    let only = named.next().filter(|_| named.next().is_none());
    let content_type = only.and_then(|value| value.to_str().ok());
    let essence = content_type.unwrap_or_default().split(';').next().unwrap_or_default().trim();
    !encoded && types.iter().any(|known| essence.eq_ignore_ascii_case(known))
}
