//! The sample customer with single sign-on. A second tenant of the development server is its identity provider.

use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::api::Api;
use super::sample::WithSecretKey;
use crate::reply::Resource;

/// Name of the customer's organization.
pub const NAME: &str = "Globex";

/// The employee that a start prints. The first login creates the account in the tenant `default`.
pub const EMAIL: &str = "sam.rivera@globex.example";

const DOMAIN: &str = "globex.example";
const PROVIDER_TENANT: &str = "globex-idp";

/// Client id of the connection at the provider.
const CLIENT_ID: &str = "dev-server";

/// A new client with a secret.
#[derive(Deserialize)]
struct WithSecret {
    secret: String,
}

/// The connection of an organization to its provider.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Connection {
    issuer: Option<String>,
    enabled: bool,
    redirect_uri: String,
}

/// The tenant that acts as the identity provider.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Provider {
    secret_key: String,
    client_secret: String,
}

impl Provider {
    /// Creates the tenant with the employee and a client.
    pub async fn create(operator: &Api<'_>, password_hash: &str) -> Result<Self, String> {
        let name = format!("{NAME} identity provider");
        let settings = json!({
            "registration": "closed",
            "login": { "methods": ["password"] },
            "mail": { "brand": name },
            "branding": { "primaryColor": "#b45309" },
        });
        let id = PROVIDER_TENANT;
        let tenant = json!({ "id": id, "slug": id, "name": name, "settings": settings });
        let WithSecretKey { secret_key } =
            operator.fetch(Method::POST, "/admin/tenants", tenant).await?;
        let api = operator.with_key(&secret_key);
        let employee = json!({
            "email": EMAIL,
            "emailVerified": true,
            "firstName": "Sam",
            "lastName": "Rivera",
            "passwordHash": password_hash,
        });
        api.import_users(format!("{employee}\n")).await?;
        let client = json!({
            "name": "Sample application",
            "clientId": CLIENT_ID,
            "firstParty": true,
            // `Customer::connect` replaces this URI.
            "redirectUris": ["http://localhost/"],
        });
        let WithSecret { secret } = api.fetch(Method::POST, "/clients", client).await?;
        Ok(Self { secret_key, client_secret: secret })
    }
}

/// An organization with a connection to the provider.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Customer {
    provider: Provider,
    /// Path of the connection in the REST API.
    connection: String,
}

impl Customer {
    /// Gives an organization its verified domain, and a connection without an issuer.
    pub async fn create(
        api: &Api<'_>,
        organization: &str,
        provider: Provider,
    ) -> Result<Self, String> {
        let path = format!("/organizations/{organization}");
        api.call(Method::PUT, &path, json!({ "features": ["sso", "scim"] })).await?;
        let domain = json!({ "domain": DOMAIN, "verified": true });
        api.call(Method::POST, &format!("{path}/domains"), domain).await?;
        let connection = json!({ "type": "oidc", "enabled": false });
        let Resource { id } =
            api.fetch(Method::POST, &format!("{path}/connections"), connection).await?;
        let connection = format!("{path}/connections/{id}");
        Ok(Self { provider, connection })
    }

    /// Updates the URLs of the connection and its client, because each start can have another port.
    ///
    /// # Errors
    ///
    /// The developer has deleted, disabled or replaced one of them, or the node cannot reach `public_url`.
    pub async fn connect(&self, api: &Api<'_>, public_url: &str) -> Result<(), String> {
        let issuer_path = format!("/tenants/{PROVIDER_TENANT}");
        let connection: Connection = api.fetch(Method::GET, &self.connection, Value::Null).await?;
        if let Some(issuer) = &connection.issuer
            && (!issuer.ends_with(&issuer_path) || !connection.enabled)
        {
            return Err("the connection is disabled, or has another provider".into());
        }
        let provider = api.with_key(&self.provider.secret_key);
        let client = json!({ "redirectUris": [connection.redirect_uri] });
        provider.call(Method::PATCH, &format!("/clients/{CLIENT_ID}"), client).await?;
        let issuer = format!("{public_url}{issuer_path}");
        if connection.issuer.as_ref() != Some(&issuer) {
            let changes = json!({
                "issuer": issuer,
                "clientId": CLIENT_ID,
                "clientSecret": self.provider.client_secret,
                "enabled": true,
            });
            api.call(Method::PATCH, &self.connection, changes).await?;
        }
        Ok(())
    }
}
