//! Clients that a metadata document describes.

use janua_openid_state::Client;

use crate::{ErrorCode, OAuthError, Provider};

/// Cache of metadata documents.
#[derive(Default)]
pub(crate) struct Documents {}

impl Provider {
    /// Returns the client that the document at a URL describes.
    pub(crate) async fn document_client(&self, _url: &str) -> Result<Client, OAuthError> {
        let Documents {} = &self.shared.documents;
        Err(OAuthError::new(ErrorCode::InvalidClient, "The metadata document is not available"))
    }
}
