//! Removal of metadata from images, such as the place where a photo was taken. Anybody may load an uploaded image.
//!
//! Decision: only the parts that a decoder needs are kept, because each camera and editor adds parts of its own. The
//! pixels are not decoded.

use exif::{In, Tag};
use img_parts::jpeg::{JpegSegment, markers};
use img_parts::riff::{RiffChunk, RiffContent};
use img_parts::webp::CHUNK_VP8X;
use img_parts::{Bytes, DynImage, ImageEXIF};

/// The chunks of a PNG file with pixels, colours and frames.
const PNG_CHUNKS: [&[u8; 4]; 14] = [
    b"IHDR", b"PLTE", b"IDAT", b"IEND", b"tRNS", b"cHRM", b"gAMA", b"iCCP", b"sBIT", b"sRGB",
    b"cICP", b"acTL", b"fcTL", b"fdAT",
];

/// The same chunks of a WebP file.
const WEBP_CHUNKS: [&[u8; 4]; 7] = [b"VP8X", b"VP8 ", b"VP8L", b"ALPH", b"ICCP", b"ANIM", b"ANMF"];

/// The flag in the header of a WebP file that announces XMP data (RFC 9649 §2.7).
const WEBP_HAS_XMP: u8 = 0b100;

/// Returns a PNG, JPEG or WebP file without any metadata but its orientation; `None` for a damaged or any other file.
pub(crate) fn remove(file: Vec<u8>) -> Option<Vec<u8>> {
    let mut image = DynImage::from_bytes(file.into()).ok()??;
    let orientation = image.exif().and_then(|exif| orientation_in(&exif));
    match &mut image {
        DynImage::Jpeg(jpeg) => {
            jpeg.segments_mut().retain(|it| is_needed_in_jpeg(it.marker(), it.contents()));
            if let Some(first_scan) = jpeg.segments_mut().last_mut().filter(|it| it.has_entropy()) {
                *first_scan = without_later_metadata(first_scan)?;
            }
        }
        DynImage::Png(png) => png.chunks_mut().retain(|chunk| PNG_CHUNKS.contains(&&chunk.kind())),
        DynImage::WebP(webp) => {
            webp.chunks_mut().retain(|chunk| WEBP_CHUNKS.contains(&&chunk.id()));
            let header = webp.chunks_mut().iter_mut().find(|chunk| chunk.id() == CHUNK_VP8X);
            if let Some(RiffContent::Data(header)) = header.map(RiffChunk::content_mut) {
                let (flags, rest) = header.split_first()?;
                *header = [&[flags & !WEBP_HAS_XMP], rest].concat().into();
            }
        }
    }
    image.set_exif(orientation.map(exif_of_orientation));
    Some(image.encoder().bytes().into())
}

/// Returns the orientation in Exif data, unless the image is upright. Other fields may be damaged.
fn orientation_in(exif: &[u8]) -> Option<u8> {
    let read = exif::Reader::new().continue_on_error(true).read_raw(exif.to_vec());
    let fields = read.or_else(|error| error.distill_partial_result(drop)).ok()?;
    let orientation = fields.get_field(Tag::Orientation, In::PRIMARY)?.value.get_uint(0)?;
    u8::try_from(orientation).ok().filter(|orientation| (2..=8).contains(orientation))
}

/// Returns Exif data with this single field (TIFF 6.0 §2).
fn exif_of_orientation(orientation: u8) -> Bytes {
    let header = b"MM\0*\0\0\0\x08\0\x01";
    let field = [0x01, 0x12, 0, 3, 0, 0, 0, 1, 0, orientation, 0, 0];
    [&header[..], &field, &[0; 4]].concat().into()
}

/// True for the tables and scans of a JPEG file, and for the segments that define its colours.
fn is_needed_in_jpeg(marker: u8, contents: &[u8]) -> bool {
    match marker {
        // A longer one has a thumbnail, which may show the photo before it was cropped.
        markers::APP0 => contents.starts_with(b"JFIF\0") && contents.len() == 14,
        markers::APP2 => contents.starts_with(b"ICC_PROFILE\0"),
        markers::APP14 => contents.starts_with(b"Adobe"),
        _ => (markers::SOF0..markers::APP0).contains(&marker),
    }
}

/// Cleans what follows the first scan, which the library leaves unread. Phones append further images after the end
/// of the first one, each with its own metadata.
fn without_later_metadata(first_scan: &JpegSegment) -> Option<JpegSegment> {
    let encoded = first_scan.clone().encoder().bytes();
    let mut rest = &encoded[first_scan.len()..];
    let mut kept = Vec::new();
    // Within a scan, FF precedes only a zero, a restart marker or padding (ITU T.81 §B.1.1).
    let is_marker = |pair: &[u8]| pair[0] == 0xff && !matches!(pair[1], 0 | 0xd0..=0xd7 | 0xff);
    loop {
        let (scan, from_marker) =
            rest.split_at(rest.windows(2).position(is_marker).unwrap_or(rest.len()));
        kept.extend_from_slice(scan);
        let (marker, length) = match *from_marker {
            [] | [_, markers::EOI, ..] => break,
            [_, marker, high, low, ..] => (marker, u16::from_be_bytes([high, low])),
            _ => return None,
        };
        let (segment, after) = from_marker.split_at_checked(2 + usize::from(length))?;
        if is_needed_in_jpeg(marker, segment.get(4..)?) {
            kept.extend_from_slice(segment);
        }
        rest = after;
    }
    kept.extend([0xff, markers::EOI]);
    Some(JpegSegment::new_with_entropy(markers::SOS, first_scan.contents().clone(), kept.into()))
}
