//! Uploaded pictures: the avatars of users, and the logos of organizations.
//!
//! Decision: Janua removes the metadata of an image, but does not decode its pixels. A decoder would be a large target
//! for every user who can register. The hosted pages shrink a photo in the browser instead.

pub(crate) mod metadata;

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::ids::UserId;
use janua_state::frame::command::Rejection;
use janua_state::identity::pictures::{
    NewPicture, PictureId, RemoveAvatar, RemoveOrganizationLogo, SetAvatar, SetOrganizationLogo,
};
use janua_state::identity::users::ManagedUser;

use crate::tenants::image_media_type;

const MAX_BYTES: usize = 32 * 1024;

/// Maximum width and height, in pixels.
const MAX_SIDE: usize = 1024;

/// Maximum number of scans in a JPEG. A browser paints each one; libjpeg writes at most 18.
const MAX_SCANS: usize = 32;

/// The uploaded pictures of a tenant.
#[derive(Clone, Copy)]
pub struct Pictures<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Pictures<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Replaces the avatar of a user by an image file, or clears it. Without `user`, it changes the current user.
    ///
    /// # Errors
    /// An invalid field `image` unless the file is a still PNG, JPEG or WebP of at most 32 KiB and 1,024 pixels a side.
    /// `SelfServiceDisabled` for the current user if `account.editable` lacks `avatar`.
    pub async fn set_avatar(
        self,
        context: &Context,
        user: Option<UserId>,
        image: Option<Vec<u8>>,
    ) -> Result<ManagedUser, RequestError> {
        let Some(image) = image else {
            return self.tenant.propose(context, RemoveAvatar { user }).await;
        };
        self.tenant.propose(context, SetAvatar { user, picture: self.parse(image)? }).await
    }

    /// Replaces the logo of the organization of the request by an image file, or clears it.
    ///
    /// # Errors
    /// An invalid field `image`, as for an avatar. A rejection by the storage quota of the organization.
    pub async fn set_logo(
        self,
        context: &Context,
        image: Option<Vec<u8>>,
    ) -> Result<(), RequestError> {
        let Some(image) = image else {
            return self.tenant.propose(context, RemoveOrganizationLogo).await.map(drop);
        };
        let command = SetOrganizationLogo { picture: self.parse(image)? };
        self.tenant.propose(context, command).await.map(drop)
    }

    /// Reads a picture. Returns its media type and its content.
    pub async fn get(self, id: PictureId) -> Result<(&'static str, Vec<u8>), RequestError> {
        let records = self.tenant.read().await?;
        let image = self.tenant.view(&records).picture(id)?.ok_or(Rejection::NotFound)?;
        // Earlier versions have stored the file as it was uploaded.
        let image = metadata::remove(image).ok_or(Rejection::NotFound)?;
        Ok((image_media_type(&image).ok_or(Rejection::NotFound)?, image))
    }

    /// Rejects the new value of a field if it is the URL of an erased upload. A client that sends back an outdated
    /// profile would otherwise erase the present picture too.
    pub(crate) async fn require_not_erased(
        self,
        field: &str,
        change: Option<&Option<String>>,
    ) -> Result<(), RequestError> {
        let Some(Some(url)) = change else { return Ok(()) };
        let Some(id) = PictureId::of_url(url) else { return Ok(()) };
        let records = self.tenant.read().await?;
        let own =
            |base: &String| *url == format!("{base}/tenants/{}{}", self.tenant.id(), id.path());
        if self.tenant.urls().accepted_bases.iter().any(own)
            && self.tenant.view(&records).picture(id)?.is_none()
        {
            let rule =
                "is a picture that was replaced or removed; omit the field, or read it again";
            return Err(RequestError::field(field, rule));
        }
        Ok(())
    }

    fn parse(self, image: Vec<u8>) -> Result<NewPicture, RequestError> {
        let invalid = |rule| RequestError::field("image", rule);
        if image.len() > MAX_BYTES {
            return Err(invalid("must have at most 32 KiB"));
        }
        let unreadable = || invalid("must be an undamaged PNG, JPEG or WebP file");
        let image = metadata::remove(image).ok_or_else(unreadable)?;
        let size = has_plain_header(&image).then(|| imagesize::blob_size(&image).ok()).flatten();
        let size = size.ok_or_else(unreadable)?;
        if ![size.width, size.height].iter().all(|side| (1..=MAX_SIDE).contains(side)) {
            return Err(invalid("must have 1 to 1,024 pixels a side"));
        }
        if has_many_frames(&image) {
            return Err(invalid("must be a still image, with at most 32 progressive scans"));
        }
        Ok(NewPicture { id: PictureId::from_bytes(self.tenant.node().clock.random()), image })
    }
}

/// True if every decoder finds the same size in a file. Otherwise a small decoy could hide a size that stalls a browser.
fn has_plain_header(image: &[u8]) -> bool {
    match image {
        [0xff, 0xd8, segments @ ..] => has_plain_segments(segments),
        [0x89, ..] if image.get(12..16) != Some(b"IHDR") => false,
        _ => image_media_type(image).is_some(),
    }
}

/// True if only tables, comments and application data precede the first frame of a JPEG (ITU T.81 §B.2.4).
fn has_plain_segments(mut rest: &[u8]) -> bool {
    while let [0xff, 0xc4 | 0xdb | 0xdd | 0xe0..=0xef | 0xfe, high, low, ..] = rest {
        let length = usize::from(u16::from_be_bytes([*high, *low]));
        rest = rest.get(2 + length..).unwrap_or_default();
    }
    matches!(rest, [0xff, 0xc0..=0xc2, ..])
}

/// True for an animation, and for a JPEG that a browser would paint many times.
fn has_many_frames(image: &[u8]) -> bool {
    let count =
        |marker: &[u8]| image.windows(marker.len()).filter(|found| *found == marker).count();
    match image {
        [0xff, ..] => count(b"\xff\xda") > MAX_SCANS,
        [0x89, ..] => count(b"acTL") > 0,
        _ => count(b"ANMF") > 0,
    }
}
