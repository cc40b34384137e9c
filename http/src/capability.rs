//! Registration of a capability in the HTTP layer.

use crate::endpoint::Endpoint;
use crate::openapi::Tag;

/// The endpoints of a capability. Routes, protocols, rate limits and the API documents derive from
/// the capabilities that the program lists.
pub struct Capability {
    /// The endpoints, in the order of the API documents.
    pub endpoints: Vec<Endpoint>,
    /// OpenAPI tag that the capability introduces; `None` if other tags cover its paths.
    pub tag: Option<Tag>,
}

impl Capability {
    /// Creates a capability without a tag.
    pub fn new(endpoints: Vec<Endpoint>) -> Self {
        Self { endpoints, tag: None }
    }

    /// Introduces an OpenAPI tag.
    pub fn with_tag(self, tag: Tag) -> Self {
        Self { tag: Some(tag), ..self }
    }
}
