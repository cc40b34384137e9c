//! Endpoints and hosted pages of access keys.

mod management;
mod pages;
mod types;
mod verification;

use janua_http::capability::{Capability, ExportField, Tag};

pub use self::verification::BUCKET;

const TAG: Tag = Tag {
    name: "access-keys",
    description: "Keys of users and organizations for your own API",
    segments: &["access-keys"],
};

/// The endpoints of the API, and the pages.
pub fn capabilities() -> [Capability; 2] {
    let mut endpoints = management::endpoints();
    endpoints.push(verification::endpoint());
    let api = Capability::new(endpoints)
        .with_tag(TAG)
        .with_path_example("accessKeyId", "ak_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .with_export(ExportField::Credentials, management::export);
    [api, pages::capability()]
}
