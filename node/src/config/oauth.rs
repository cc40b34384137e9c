//! The sections `oauth.NAME` and `mail.oauth`.

use std::path::PathBuf;

use serde::Serialize;

use super::layers::Layers;
use super::values::Pem;
use super::{Secret, WebUrl};

/// An OAuth or OpenID Connect provider.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct OauthProvider {
    /// Client id from the provider.
    pub client_id: Option<String>,
    /// Client secret from the provider.
    pub client_secret: Option<Secret>,
    /// Id of the Apple developer team.
    pub team_id: Option<String>,
    /// Id of the private key at Apple.
    pub key_id: Option<String>,
    /// Key that signs Apple's client secrets, as PEM.
    pub private_key: Option<Secret>,
    /// Issuer for OpenID Connect discovery.
    pub issuer: Option<WebUrl>,
    /// Base URL of a GitHub Enterprise Server or another Microsoft cloud.
    pub base_url: Option<WebUrl>,
    /// Allowed redirect URIs.
    pub redirect_uris: Vec<WebUrl>,
    /// PEM file of an additional certificate authority.
    pub ca_file: Option<PathBuf>,
    /// Accepted audiences beside the client itself.
    pub trusted_audiences: Vec<String>,
    /// True if an address without a verification status counts as verified.
    pub trust_email: Option<bool>,
    /// False if ID tokens may lack `nonce`.
    pub require_nonce: Option<bool>,
}

impl OauthProvider {
    pub(super) fn read(layers: &mut Layers, name: String) -> (String, Self) {
        let key = |key: &str| format!("oauth.{name}.{key}");
        let provider = Self {
            client_id: layers.take(&key("client_id")),
            client_secret: layers.take(&key("client_secret")),
            team_id: layers.take(&key("team_id")),
            key_id: layers.take(&key("key_id")),
            private_key: layers.take::<Option<Pem>>(&key("private_key")).map(|pem| pem.0),
            issuer: layers.take(&key("issuer")),
            base_url: layers.take(&key("base_url")),
            redirect_uris: layers.take(&key("redirect_uris")),
            ca_file: layers.take(&key("ca_file")),
            trusted_audiences: layers.take(&key("trusted_audiences")),
            trust_email: layers.take(&key("trust_email")),
            require_nonce: layers.take(&key("require_nonce")),
        };
        (name, provider)
    }
}

/// The client with which the node logs in to the mail server (XOAUTH2).
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct MailOauth {
    /// URL of the token endpoint.
    pub token_url: Option<WebUrl>,
    /// Client id from the provider.
    pub client_id: Option<String>,
    /// Client secret from the provider.
    pub client_secret: Option<Secret>,
    /// Scopes, separated by spaces.
    pub scope: Option<String>,
    /// Name of the mailbox.
    pub username: Option<String>,
}

impl MailOauth {
    pub(super) fn read(layers: &mut Layers) -> Self {
        let key = |key: &str| format!("mail.oauth.{key}");
        let required = ["token_url", "client_id", "client_secret", "username"].map(key);
        if layers.is_given(&key("scope")) || required.iter().any(|key| layers.is_given(key)) {
            for key in required.iter().map(String::as_str).chain(["mail.smtp_url"]) {
                layers.require(layers.is_given(key), key, "must be given with [mail.oauth]");
            }
        }
        let token_url: Option<WebUrl> = layers.take(&key("token_url"));
        let is_safe = |url: &WebUrl| url.as_str().starts_with("https:") || url.is_loopback();
        layers.require(token_url.iter().all(is_safe), &key("token_url"), "must be an https URL");
        Self {
            token_url,
            client_id: layers.take(&key("client_id")),
            client_secret: layers.take(&key("client_secret")),
            scope: layers.take(&key("scope")),
            username: layers.take(&key("username")),
        }
    }
}
