//! Access tokens for the login with XOAUTH2, by the client credentials grant (RFC 6749 §4.4).

use std::time::Duration;

use janua_base::secret::Secret;
use lettre::transport::smtp::authentication::Credentials;
use serde_json::Value;
use url::form_urlencoded::Serializer;

use super::SmtpError;
use crate::outbound::{OutboundSettings, root};

/// Timeout of a token request.
const TIMEOUT: Duration = Duration::from_secs(6);

/// Lifetime of a token that states none or a longer one, in seconds.
const MAX_LIFETIME: u64 = 3600;

/// The client that may send mail for a mailbox.
#[derive(Debug, Clone)]
pub struct OauthClient {
    /// URL of the token endpoint.
    pub token_url: String,
    pub client_id: String,
    pub client_secret: Secret,
    /// Scopes, separated by spaces.
    pub scope: Option<String>,
    /// Name of the mailbox.
    pub username: String,
}

/// The token endpoint of a client.
#[derive(Debug, Clone)]
pub(super) struct TokenSource {
    client: OauthClient,
    http: reqwest::Client,
}

impl TokenSource {
    pub fn new(client: OauthClient, network: OutboundSettings) -> Result<Self, String> {
        let http = network.operator_client(None)?.timeout(TIMEOUT).build();
        Ok(Self { client, http: http.map_err(|error| error.to_string())? })
    }

    /// Requests a token. Returns the credentials for the mail server, and their lifetime.
    pub async fn request(&self) -> Result<(Credentials, Duration), SmtpError> {
        let OauthClient { token_url, client_id, client_secret, scope, username } = &self.client;
        let form = Serializer::new(String::new())
            .append_pair("grant_type", "client_credentials")
            .append_pair("client_id", client_id)
            .append_pair("client_secret", client_secret.expose())
            .extend_pairs(scope.iter().map(|scope| ("scope", scope)))
            .finish();
        let failed = |error: reqwest::Error| {
            SmtpError::Temporary(format!("mail.oauth.token_url: {}", root(&error)))
        };
        let request =
            self.http.post(token_url).header("content-type", "application/x-www-form-urlencoded");
        let response = request.body(form).send().await.map_err(failed)?;
        let status = response.status();
        let body = response.bytes().await.map_err(failed)?;
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        let Some(token) = body["access_token"].as_str().filter(|_| status.is_success()) else {
            let error = body["error"].as_str().unwrap_or("no access token");
            return Err(SmtpError::Temporary(format!("mail.oauth.token_url: {status}, {error}")));
        };
        let seconds = body["expires_in"].as_u64().unwrap_or(MAX_LIFETIME).min(MAX_LIFETIME);
        Ok((Credentials::new(username.clone(), token.into()), Duration::from_secs(seconds)))
    }
}
