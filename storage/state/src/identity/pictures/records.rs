//! Records of uploaded pictures, and the form in which a field refers to one.

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use crate::frame::record::{self, Bound, QuotaShare, Record};
use crate::frame::view::View;

const PATH: &str = "/pictures/";

janua_base::declare_ids! {
    /// An uploaded picture. All its bits are random, because its URL needs no credential.
    PictureId = "pic_";
}

impl PictureId {
    /// Returns the value of the field `avatar` or `logo` that refers to the picture.
    ///
    /// Decision: it is a path below the tenant's URL, because a stored absolute URL would break when the host
    /// or the id of the tenant changes.
    pub fn path(self) -> String {
        format!("{PATH}{self}")
    }

    /// Returns the picture to which a stored field refers, or `None` for the URL of another server.
    pub fn of_field(field: &str) -> Option<Self> {
        field.strip_prefix(PATH)?.parse().ok()
    }

    /// Returns the picture with whose path a URL ends, at any host.
    pub fn of_url(url: &str) -> Option<Self> {
        url.rsplit_once(PATH)?.1.parse().ok()
    }
}

/// True if the new value of a field is the URL of its present upload. A client may send back what it has read.
pub(crate) fn is_present_upload(present: Option<&str>, new: Option<&str>) -> bool {
    let upload = present.and_then(PictureId::of_field);
    upload.is_some() && upload == new.and_then(PictureId::of_url)
}

/// The image file of a user's picture.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Avatar(#[serde(with = "codec::bytes")] pub Vec<u8>);

impl Record for Avatar {
    const KIND: u16 = 292;
    const BOUND: Bound = Bound::Rate(&["account_changes"]);
    type Key<'a> = PictureId;
}

/// The image file of an organization's logo.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrganizationLogo {
    pub organization: OrganizationId,
    #[serde(with = "codec::bytes")]
    pub image: Vec<u8>,
}

impl Record for OrganizationLogo {
    const KIND: u16 = 293;
    const BOUND: Bound = Bound::Quota;
    type Key<'a> = PictureId;

    fn quota_share(key: &[u8], value: &[u8]) -> Result<Option<QuotaShare>, StorageError> {
        let Self { organization, .. } = record::decode(value)?;
        Ok(Some(QuotaShare { organization, bytes: key.len() + value.len() }))
    }
}

impl View<'_> {
    /// The image file of an avatar or logo.
    pub fn picture(&self, id: PictureId) -> Result<Option<Vec<u8>>, StorageError> {
        match self.get::<Avatar>(id)? {
            Some(Avatar(image)) => Ok(Some(image)),
            None => Ok(self.get::<OrganizationLogo>(id)?.map(|logo| logo.image)),
        }
    }
}
