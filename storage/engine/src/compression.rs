//! Compression of blocks and snapshots, in standard LZ4 frames.
//!
//! Invariant: digests and quotas are computed from the uncompressed records. Replicas may compress the same
//! records differently, and would otherwise appear to have diverged.
//!
//! Decision: a frame has no checksum of its own. Its container has one, which is verified before the frame is decoded.

use std::io::{self, Read, Write};

use lz4::liblz4::BlockChecksum;
use lz4::{BlockMode, ContentChecksum, Decoder, EncoderBuilder};

/// First bytes of a frame.
pub const MAGIC: [u8; 4] = [0x04, 0x22, 0x4d, 0x18];
/// Maximum length of the content of a frame.
pub const MAX_CONTENT: usize = 1024 * 1024;

/// Returns a frame with this content, which must not exceed [`MAX_CONTENT`].
pub fn compress(content: &[u8]) -> io::Result<Vec<u8>> {
    if content.len() > MAX_CONTENT {
        return Err(io::ErrorKind::InvalidInput.into());
    }
    let mut encoder = EncoderBuilder::new()
        .block_mode(BlockMode::Independent)
        .block_checksum(BlockChecksum::NoBlockChecksum)
        .checksum(ContentChecksum::NoChecksum)
        .build(Vec::with_capacity(content.len()))?;
    encoder.write_all(content)?;
    let (frame, result) = encoder.finish();
    result.map(|()| frame)
}

/// Returns the content of the frame at the start of these bytes; `None` if it is invalid, incomplete or too long.
pub fn decompress(frame: &[u8]) -> Option<Vec<u8>> {
    let mut decoder = Decoder::new(frame).ok()?;
    let mut content = Vec::with_capacity(16 * 1024);
    decoder.by_ref().take(MAX_CONTENT as u64 + 1).read_to_end(&mut content).ok()?;
    let (_, is_complete) = decoder.finish();
    (is_complete.is_ok() && content.len() <= MAX_CONTENT).then_some(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_frame_is_decoded() {
        for content in [Vec::new(), b"text ".repeat(100), vec![7; MAX_CONTENT]] {
            let frame = compress(&content).expect("a frame");
            assert!(frame.starts_with(&MAGIC));
            assert!(decompress(&frame) == Some(content));
            assert!(decompress(&frame[..frame.len() - 1]).is_none());
            assert!(decompress(&frame[..frame.len() / 2]).is_none());
        }
    }

    #[test]
    fn a_frame_with_too_much_content_is_neither_written_nor_decoded() {
        let content = vec![0; MAX_CONTENT + 1];
        assert!(compress(&content).is_err());
        let mut encoder = EncoderBuilder::new().build(Vec::new()).expect("an encoder");
        encoder.write_all(&content).expect("a write");
        assert!(decompress(&encoder.finish().0).is_none());
    }
}
