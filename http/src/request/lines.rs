//! Streamed body of lines (NDJSON). It may be larger than the memory.

use std::marker::PhantomData;

use bytes::{Buf, Bytes, BytesMut};
use tokio::sync::{mpsc, oneshot};
use utoipa::ToSchema;
use utoipa::openapi::Required;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::request_body::{RequestBody, RequestBodyBuilder};

use crate::error::{Detail, Error};
use crate::request::input::{Input, NDJSON, RawRequest, Schemas, reference};

/// Maximum number of chunks that wait for the handler.
const AHEAD: usize = 4;

/// Receiver for the chunks of a body. The body is not read before the handler requests the first
/// chunk. Until then, the request can still be forwarded to another node.
pub struct Chunks {
    begin: Option<oneshot::Sender<()>>,
    chunks: mpsc::Receiver<Result<Bytes, Error>>,
}

/// Sender for the chunks of a body.
pub struct ChunkSender {
    begun: oneshot::Receiver<()>,
    chunks: mpsc::Sender<Result<Bytes, Error>>,
}

impl Chunks {
    /// Creates the sender and the receiver.
    pub fn channel() -> (ChunkSender, Self) {
        let (begin, begun) = oneshot::channel();
        let (sender, chunks) = mpsc::channel(AHEAD);
        (ChunkSender { begun, chunks: sender }, Self { begin: Some(begin), chunks })
    }

    async fn next(&mut self) -> Option<Result<Bytes, Error>> {
        if let Some(begin) = self.begin.take() {
            // If the sender was dropped, `recv` returns `None`.
            let _ = begin.send(());
        }
        self.chunks.recv().await
    }
}

impl ChunkSender {
    /// Waits until the handler requests the first chunk. Returns `false` if it never will.
    pub async fn is_wanted(&mut self) -> bool {
        (&mut self.begun).await.is_ok()
    }

    /// Sends a chunk. Returns `false` if the handler has stopped reading.
    pub async fn send(&self, chunk: Result<Bytes, Error>) -> bool {
        self.chunks.send(chunk).await.is_ok()
    }
}

/// Maximum length of a line in bytes. The rest of a longer line is skipped.
pub const MAX_LINE_BYTES: usize = 64 * 1024;

/// A body with one `T` on each line.
pub struct Lines<T> {
    chunks: Chunks,
    buffer: BytesMut,
    number: u64,
    /// The beginning of the present line, if that is too long.
    beginning: Option<Bytes>,
    of: PhantomData<fn() -> T>,
}

/// A line without its line ending.
pub struct Line {
    number: u64,
    bytes: Bytes,
    overlong: bool,
}

impl Line {
    /// Returns the line number, starting at 1.
    pub fn number(&self) -> u64 {
        self.number
    }

    /// Returns the content, or its beginning if the line is too long.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// True if the line is empty or has only whitespace.
    pub fn is_blank(&self) -> bool {
        !self.overlong && self.bytes.trim_ascii().is_empty()
    }

    /// Returns the content, or an error if the line is too long.
    pub fn content(&self) -> Result<&[u8], Error> {
        if self.overlong {
            let message = format!("must have at most {MAX_LINE_BYTES} bytes");
            return Err(Error::invalid(vec![Detail::new("line", message)]));
        }
        Ok(&self.bytes)
    }
}

impl<T> Lines<T> {
    fn new(chunks: Chunks) -> Self {
        let buffer = BytesMut::new();
        Self { chunks, buffer, number: 0, beginning: None, of: PhantomData }
    }

    /// Returns the next line, or `None` at the end of the body.
    pub async fn next(&mut self) -> Result<Option<Line>, Error> {
        self.next_with(|_| {}).await
    }

    /// Does the same. If the line is too long, `visit` receives all its bytes, in parts.
    pub async fn next_with(&mut self, mut visit: impl FnMut(&[u8])) -> Result<Option<Line>, Error> {
        let mut searched = 0;
        loop {
            if let Some(at) = self.buffer[searched..].iter().position(|byte| *byte == b'\n') {
                let line = self.buffer.split_to(searched + at).freeze();
                self.buffer.advance(1);
                return Ok(Some(self.line(line, visit)));
            }
            if self.buffer.len() > MAX_LINE_BYTES {
                let skipped = self.buffer.split().freeze();
                visit(&skipped);
                self.beginning.get_or_insert(skipped);
            }
            searched = self.buffer.len();
            match self.chunks.next().await {
                Some(chunk) => self.buffer.extend_from_slice(&chunk?),
                None if self.buffer.is_empty() && self.beginning.is_none() => return Ok(None),
                None => {
                    let line = self.buffer.split().freeze();
                    return Ok(Some(self.line(line, visit)));
                }
            }
        }
    }

    fn line(&mut self, bytes: Bytes, visit: impl FnOnce(&[u8])) -> Line {
        self.number += 1;
        if self.beginning.is_some() || bytes.len() > MAX_LINE_BYTES {
            visit(&bytes);
        }
        let mut bytes = self.beginning.take().unwrap_or(bytes);
        let overlong = bytes.len() > MAX_LINE_BYTES;
        bytes.truncate(MAX_LINE_BYTES);
        Line { number: self.number, bytes, overlong }
    }
}

impl<T: ToSchema + 'static> Input for Lines<T> {
    const TAKES_BODY: bool = false;

    const TAKES_LINES: bool = true;

    fn decode(request: &RawRequest<'_>, _: &[u8]) -> Result<Self, Error> {
        let chunks = request.chunks.lock().take();
        chunks.map(Self::new).ok_or_else(|| Error::internal("the body of a request was read twice"))
    }

    fn describe(schemas: &mut Schemas) -> Option<RequestBody> {
        let content = ContentBuilder::new().schema(Some(reference::<T>(schemas))).build();
        let body = RequestBodyBuilder::new().content(NDJSON, content);
        Some(body.description(Some("One on each line")).required(Some(Required::True)).build())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn read(chunks: &[&str]) -> Vec<(u64, usize, bool)> {
        let (mut sender, receiver) = Chunks::channel();
        let mut lines: Lines<String> = Lines::new(receiver);
        let sending = async move {
            assert!(sender.is_wanted().await);
            for chunk in chunks {
                assert!(sender.send(Ok(Bytes::copy_from_slice(chunk.as_bytes()))).await);
            }
        };
        let reading = async {
            let mut found = Vec::new();
            while let Some(line) = lines.next().await.unwrap() {
                found.push((line.number(), line.bytes().len(), line.content().is_err()));
            }
            found
        };
        tokio::join!(sending, reading).1
    }

    #[tokio::test]
    async fn lines_are_split_regardless_of_chunk_boundaries() {
        let whole = [(1, 2, false), (2, 0, false), (3, 3, false)];
        for chunks in
            [&["ab\n\ncde"][..], &["a", "b", "\n", "\n", "c", "de", "\n"], &["ab\n\ncde\n"]]
        {
            assert_eq!(read(chunks).await, whole, "{chunks:?}");
        }
        assert_eq!(read(&[]).await, []);
    }

    #[tokio::test]
    async fn an_endless_line_uses_no_memory() {
        let long = "x".repeat(MAX_LINE_BYTES);
        let found = read(&["a\n", &long, &long, "x\nb\n"]).await;
        assert_eq!(
            found.iter().map(|line| (line.0, line.2)).collect::<Vec<_>>(),
            [(1, false), (2, true), (3, false)]
        );
    }
}
