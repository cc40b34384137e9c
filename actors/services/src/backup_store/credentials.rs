//! Credentials of a bucket: an access key, or temporary ones from `AssumeRoleWithWebIdentity` of AWS STS.

use std::path::PathBuf;

use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use parking_lot::Mutex;
use reqwest::Client;
use reqwest::header::CONTENT_TYPE;
use rusty_s3::Credentials;
use url::form_urlencoded::Serializer;
use zeroize::Zeroizing;

use super::request::{self, element};
use crate::clock::{Clock, SystemClock};
use crate::outbound::root;

/// The configured access to a bucket.
pub enum BucketCredentials {
    AccessKey { id: String, secret: Secret, session_token: Option<Secret> },
    WebIdentity(WebIdentity),
}

/// A role, and the token that permits its use.
pub struct WebIdentity {
    pub role_arn: String,
    pub session_name: String,
    /// File with the token. The platform replaces it before it expires.
    pub token_file: PathBuf,
    /// URL of the token service; `None` for that of AWS.
    pub endpoint: Option<String>,
}

#[derive(Clone)]
struct RoleSession {
    credentials: Credentials,
    renewal: Timestamp,
    expires: Timestamp,
}

/// Source of the credentials for each request, so that an upload can outlast them.
pub(super) struct CredentialSource {
    configured: BucketCredentials,
    session: Mutex<Option<RoleSession>>,
}

impl CredentialSource {
    pub fn new(configured: BucketCredentials) -> Self {
        Self { configured, session: Mutex::default() }
    }

    /// Returns valid credentials. Those of a role are renewed after half of their lifetime.
    pub async fn get(&self, http: &Client, region: &str) -> Result<Credentials, String> {
        let identity = match &self.configured {
            BucketCredentials::WebIdentity(identity) => identity,
            BucketCredentials::AccessKey { id, secret, session_token } => {
                return Ok(match session_token {
                    Some(token) => Credentials::new_with_token(id, secret.expose(), token.expose()),
                    None => Credentials::new(id, secret.expose()),
                });
            }
        };
        let last = self.session.lock().clone();
        if let Some(last) = last.as_ref().filter(|last| now() < last.renewal) {
            return Ok(last.credentials.clone());
        }
        match (identity.assume_role(http, region).await, last) {
            (Ok(session), _) => Ok(self.session.lock().insert(session).credentials.clone()),
            (Err(problem), Some(last)) if now() < last.expires => {
                tracing::warn!(problem, "the credentials of backup.role_arn were not renewed");
                Ok(last.credentials)
            }
            (Err(problem), _) => Err(format!("backup.role_arn cannot be assumed: {problem}")),
        }
    }

    /// Requests a renewal after a failed request, because the session may have been revoked.
    pub fn renew_early(&self) {
        if let Some(session) = &mut *self.session.lock() {
            session.renewal = Timestamp::MIN;
        }
    }
}

impl WebIdentity {
    async fn assume_role(&self, http: &Client, region: &str) -> Result<RoleSession, String> {
        let token = tokio::fs::read_to_string(&self.token_file).await.map(Zeroizing::new);
        let token = token.map_err(|error| format!("backup.web_identity_token_file: {error}"))?;
        let form = Serializer::new(String::new())
            .append_pair("Action", "AssumeRoleWithWebIdentity")
            .append_pair("Version", "2011-06-15")
            .append_pair("RoleArn", &self.role_arn)
            .append_pair("RoleSessionName", &self.session_name)
            .append_pair("WebIdentityToken", token.trim())
            .finish();
        let url =
            self.endpoint.clone().unwrap_or_else(|| format!("https://sts.{region}.amazonaws.com"));
        let post = || {
            http.post(&url)
                .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
                .body(form.clone())
        };
        let text = request::send(post).await?.text().await;
        let text = Zeroizing::new(text.map_err(|error| root(&error).to_string())?);
        RoleSession::parse(&text).ok_or_else(|| "the response has no credentials".into())
    }
}

impl RoleSession {
    fn parse(response: &str) -> Option<Self> {
        let [id, secret, token, expires] =
            ["AccessKeyId", "SecretAccessKey", "SessionToken", "Expiration"]
                .map(|name| element(response, name));
        let now = now();
        let expires = expires?.parse::<Timestamp>().ok()?;
        let credentials = Credentials::new_with_token(id?, secret?, token?);
        Some(Self { credentials, renewal: now.after(expires.since(now) / 2), expires })
    }
}

/// The time of the machine, which also dates the signatures.
fn now() -> Timestamp {
    SystemClock::default().now()
}
