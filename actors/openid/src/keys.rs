//! The provider's keys: generation, publication, signature and verification.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_actors::proposal::{PreparedCommand, retry_if_stale};
use janua_actors::request::context::Context;
use janua_actors::tokens::algorithm_name;
use janua_base::ids::TenantNumber;
use janua_openid_state::{AddKeys, Client, IssuerKeys};
use janua_services::upstream::jws::ProviderKeys;
use janua_state::frame::command::Rejection;
use janua_state::identity::tenants::Algorithm;
use quick_cache::sync::Cache;
use serde_json::{Value, json};

use crate::Provider;
use crate::jwt::Header;

/// Maximum number of key sets in memory.
pub(crate) const MAX_CACHED: usize = 1024;

/// Length of an RS256 signature, the longer one.
const SIGNATURE_BYTES: usize = 256;

/// The keys of one number, with their parsed public parts.
pub(crate) struct KeySet {
    pub(crate) stored: IssuerKeys,
    pub public: ProviderKeys,
}

/// Key sets by tenant and number. They never change; each use checks that the number is still valid.
pub(crate) type KeyCache = Arc<Cache<(TenantNumber, u32), Arc<KeySet>>>;

fn public_keys(keys: &IssuerKeys) -> impl Iterator<Item = Value> {
    let texts = [&keys.rs256, &keys.es256].into_iter().filter_map(|key| key.public.as_deref());
    texts.filter_map(|text| serde_json::from_str(text).ok())
}

impl Provider {
    /// Returns the JWK Set with the keys of all tokens that may still be valid, the newest first.
    pub async fn jwks(&self) -> Result<Value, RequestError> {
        let settings = self.settings().await?;
        let is_open = settings.dynamic_registration || settings.client_metadata_documents;
        if is_open || !self.read(|view| view.first::<Client>((), 1)).await?.is_empty() {
            self.current_keys().await?;
        }
        let mut stored = self.read(|view| view.list::<IssuerKeys>(())).await?;
        let cached = self.tenant.cached().await?;
        stored.retain(|keys| cached.keys.is_valid(keys.rs256.number, self.now()));
        Ok(json!({ "keys": stored.iter().rev().flat_map(public_keys).collect::<Vec<_>>() }))
    }

    /// Signs a token of a type (RFC 8725 §3.11) with the current key. The claims are JSON.
    pub(crate) async fn sign(
        &self,
        algorithm: Algorithm,
        token_type: &str,
        claims: &[u8],
    ) -> Result<String, RequestError> {
        let keys = self.current_keys().await?;
        let IssuerKeys { rs256, es256 } = &keys.stored;
        let key = if algorithm == Algorithm::ES256 { es256 } else { rs256 };
        // None of these values needs an escape.
        let alg = algorithm_name(key.algorithm);
        let kid = &key.kid;
        let header = format!(r#"{{"alg":"{alg}","kid":"{kid}","typ":"{token_type}"}}"#);
        let mut token =
            String::with_capacity((header.len() + claims.len() + SIGNATURE_BYTES) * 3 / 2);
        URL_SAFE_NO_PAD.encode_string(header, &mut token);
        token.push('.');
        URL_SAFE_NO_PAD.encode_string(claims, &mut token);
        let signature = self.tenant.sign(key, &token).await?;
        token.push('.');
        URL_SAFE_NO_PAD.encode_string(signature, &mut token);
        Ok(token)
    }

    /// Returns the keys that a token names, if it has one of these types and they are valid now.
    pub(crate) async fn keys_of(
        &self,
        token: &str,
        token_types: &[&str],
    ) -> Result<Option<Arc<KeySet>>, RequestError> {
        let has_type = |header: &Header| token_types.contains(&header.typ.as_deref().unwrap_or(""));
        let header = Header::of(token).filter(has_type);
        let Some(kid) = header.and_then(|header| header.kid) else { return Ok(None) };
        let Some(Ok(number)) = kid.split('.').nth(1).map(str::parse) else { return Ok(None) };
        if !self.tenant.cached().await?.keys.is_valid(number, self.now()) {
            return Ok(None);
        }
        let id = (self.tenant.number(), number);
        let keys = match self.shared.keys.get(&id) {
            Some(keys) => keys,
            None => {
                let Some(keys) = self.read_keys(number).await? else { return Ok(None) };
                self.shared.keys.insert(id, keys.clone());
                keys
            }
        };
        Ok(Some(keys).filter(|keys| keys.public.contains(&kid)))
    }

    /// Returns the keys that sign now. One of several concurrent requests generates them if there are none.
    pub(crate) async fn current_keys(&self) -> Result<Arc<KeySet>, RequestError> {
        let attempt = || async {
            let id = (self.tenant.number(), self.tenant.cached().await?.tenant.signing_key);
            let load = async { Box::pin(self.read_or_generate(id.1)).await };
            self.shared.keys.get_or_insert_async(&id, load).await
        };
        retry_if_stale("the signing key changes faster than keys are generated", attempt).await
    }

    async fn read_or_generate(&self, number: u32) -> Result<Arc<KeySet>, RequestError> {
        if let Some(keys) = self.read_keys(number).await? {
            return Ok(keys);
        }
        let generate = async {
            let rs256 = self.tenant.generate_key(Algorithm::RS256, number).await?;
            let es256 = self.tenant.generate_key(Algorithm::ES256, number).await?;
            PreparedCommand::new(&AddKeys(IssuerKeys { rs256, es256 }))
        };
        self.tenant.propose_with(&Context::system(), generate).await?;
        Ok(self.read_keys(number).await?.ok_or(Rejection::Stale)?)
    }

    async fn read_keys(&self, number: u32) -> Result<Option<Arc<KeySet>>, RequestError> {
        Ok(self.read(|view| view.get::<IssuerKeys>(number)).await?.map(|stored| {
            let set = json!({ "keys": public_keys(&stored).collect::<Vec<_>>() });
            Arc::new(KeySet { stored, public: ProviderKeys::of(&set) })
        }))
    }
}
