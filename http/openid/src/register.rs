//! Dynamic client registration (RFC 7591).

use http::StatusCode;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::Error;
use janua_http::request::input::{Input, RawRequest};
use janua_http::response::output::Raw;
use janua_openid_actors::{ClientMetadata, OAuthError};
use serde_json::json;

use crate::protocol::{self, oauth_error};

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![post(
        "/tenants/{tenantId}/oauth/register",
        Access::Client,
        Limit::Authentication,
        register,
    )]
}

/// The parsed body. Its error waits, because a tenant without registration responds with 404 first.
struct Metadata(Result<ClientMetadata, OAuthError>);

impl Input for Metadata {
    const TAKES_BODY: bool = true;

    fn decode(_: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        Ok(Self(ClientMetadata::parse(body)))
    }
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
    let mut registration = json!(ClientMetadata::of(&client));
    registration["client_id_issued_at"] = client.created.unix_seconds().into();
    if let Some(secret) = secret {
        registration["client_secret"] = secret.expose().into();
        // The secret does not expire.
        registration["client_secret_expires_at"] = 0.into();
    }
    protocol::respond(StatusCode::CREATED, &registration)
}
