//! Dynamic client registration (RFC 7591).

use http::StatusCode;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::Error;
use janua_http::request::input::Input;
use janua_http::response::output::Raw;
use janua_openid_actors::{ClientMetadata, OAuthError};
use serde::Serialize;

use crate::protocol::{self, oauth_error};

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/tenants/{tenantId}/oauth/register", Access::Client, Limit::Authentication, register)
            .describes("Register a client without a credential (RFC 7591)"),
    ]
}

/// The parsed body. Its error waits, because a tenant without registration responds with 404 first.
struct Metadata(Result<ClientMetadata, OAuthError>);

impl Input for Metadata {
    const TAKES_BODY: bool = true;

    fn decode(_: &Call, body: &[u8]) -> Result<Self, Error> {
        Ok(Self(ClientMetadata::parse(body)))
    }
}

#[derive(Serialize)]
struct Registration<'a> {
    #[serde(flatten)]
    metadata: ClientMetadata,
    client_id_issued_at: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    client_secret: Option<&'a str>,
    /// Zero: the secret does not expire.
    #[serde(skip_serializing_if = "Option::is_none")]
    client_secret_expires_at: Option<u64>,
}

async fn register(call: Call, Metadata(metadata): Metadata) -> Result<Raw, Error> {
    let provider = protocol::provider(&call)?;
    if !provider.settings().await?.dynamic_registration {
        let message =
            "Registration is off; enable the tenant setting openidProvider.dynamicRegistration";
        return Err(Error::new(protocol::NOT_FOUND, message));
    }
    let metadata = metadata.map_err(oauth_error)?;
    let (client, secret) =
        provider.register(&call.context(), metadata).await.map_err(oauth_error)?;
    let registration = Registration {
        metadata: ClientMetadata::of(&client),
        client_id_issued_at: client.created.unix_ms() / 1000,
        client_secret: secret.as_ref().map(|secret| secret.expose()),
        client_secret_expires_at: secret.as_ref().map(|_| 0),
    };
    protocol::respond(StatusCode::CREATED, &registration)
}
