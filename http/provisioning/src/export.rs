//! The attributes from SCIM directories in the export of an account.

use futures::future::BoxFuture;
use janua_base::ids::UserId;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_provisioning_actors::export::resources_of;
use serde_json::{Value, json};

/// Lists the resources of a user. A stored resource has no password.
pub(crate) fn list(call: &Call, user: UserId) -> BoxFuture<'_, Result<Vec<Value>, Error>> {
    Box::pin(async move {
        let resources = resources_of(call.tenant()?, user).await?;
        let entries = resources.into_iter().map(|(organization, resource)| {
            json!({
                "type": "scim",
                "organizationId": organization.map(|id| id.to_string()),
                "attributes": serde_json::from_str::<Value>(&resource.attributes).ok(),
                "createdAt": resource.created,
                "updatedAt": resource.modified,
            })
        });
        Ok(entries.collect())
    })
}
