//! Lists and revocation of grants.

use janua_actors::error::RequestError;
use janua_base::ids::UserId;
use janua_openid_state::{ClientId, Grant, GrantInfo};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::users::User;

use crate::Provider;

impl Provider {
    /// Finds a user's grant for a client.
    pub async fn grant(
        &self,
        user: UserId,
        client: ClientId,
    ) -> Result<Option<Grant>, RequestError> {
        self.read(|view| view.get::<Grant>((user, client))).await
    }

    /// Lists the grants of a user, oldest first.
    pub async fn grants_of_user(
        &self,
        user: UserId,
        request: &PageRequest,
    ) -> Result<Page<GrantInfo>, RequestError> {
        self.read(|view| view.get::<User>(user)).await?.ok_or(Rejection::NotFound)?;
        self.read(|view| Grant::of_user(view, user, request)).await
    }

    /// Lists the grants of a stored client.
    pub async fn grants_of_client(
        &self,
        client: ClientId,
        request: &PageRequest,
    ) -> Result<Page<GrantInfo>, RequestError> {
        let client = self.stored_client(client).await?;
        self.read(|view| Grant::of_client(view, &client, request)).await
    }
}
