//! The logos that a tenant has uploaded.

use janua_actors::error::RequestError;
use janua_state::frame::command::Rejection;
use janua_state::identity::tenants::Logo;

use super::TenantConfiguration;
use crate::pictures::metadata;

/// Maximum size of a logo in bytes.
const MAX_BYTES: usize = 128 * 1024;

impl TenantConfiguration<'_> {
    /// Reads the logo of a colour scheme. Returns its media type, and its content without metadata.
    ///
    /// Decision: the stored file keeps its metadata, so that a configuration document exports the file that it has set.
    pub async fn logo(self, scheme: &str) -> Result<(&'static str, Vec<u8>), RequestError> {
        let records = self.tenant.read().await?;
        let Logo(image) = self.tenant.view(&records).get(scheme)?.ok_or(Rejection::NotFound)?;
        let image = metadata::remove(image).ok_or(Rejection::NotFound)?;
        Ok((image_media_type(&image).ok_or(Rejection::NotFound)?, image))
    }
}

/// Validates the image in a field of a request.
///
/// # Errors
/// Rejects an image above 128 KiB, and any format but PNG, JPEG and WebP. An SVG file could contain a script.
pub fn parse_logo(field: &str, image: Vec<u8>) -> Result<Logo, RequestError> {
    if image.len() > MAX_BYTES {
        return Err(RequestError::field(field, "must have at most 128 KiB"));
    }
    if metadata::remove(image.clone()).is_none() {
        return Err(RequestError::field(field, "must be an undamaged PNG, JPEG or WebP file"));
    }
    Ok(Logo(image))
}

/// Recognizes an image by its first bytes (MIME Sniffing §6.1).
pub fn image_media_type(image: &[u8]) -> Option<&'static str> {
    match image {
        [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => Some("image/png"),
        [0xff, 0xd8, 0xff, ..] => Some("image/jpeg"),
        [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', ..] => Some("image/webp"),
        _ => None,
    }
}
