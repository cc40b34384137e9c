//! Management of trusted issuers.

use std::ops::ControlFlow;

use janua_actors::error::{REQUIRED, RequestError};
use janua_actors::request::context::Context;
use janua_base::url_source::UrlSource;
use janua_openid_state::{
    CreateTrustedIssuer, KeySource, TrustedIssuer, TrustedIssuerId, UpdateTrustedIssuer,
    same_identifier,
};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};

use crate::Provider;
use crate::client_rules::{absolute_uri, check_jwks};

const DEFAULT_MAX_TTL: u32 = 3600;

/// The rule for the field `issuer` in a change.
const PERMANENT: &str = "cannot be changed; create another one";

/// The fields of a request about a trusted issuer. `None` is an absent field.
#[derive(Debug, Clone)]
pub struct TrustedIssuerFields {
    pub issuer: Option<String>,
    pub jwks: Option<Option<String>>,
    pub jwks_uri: Option<Option<String>>,
    pub max_ttl: Option<u32>,
    pub is_enabled: Option<bool>,
}

impl TrustedIssuerFields {
    /// The keys after the request. One of `jwks` and `jwksUri` replaces the other.
    fn keys(&self, issuer: &str, before: &KeySource) -> Result<KeySource, RequestError> {
        Ok(match (&self.jwks, &self.jwks_uri, before) {
            (Some(Some(_)), Some(Some(_)), _) => {
                return Err(RequestError::field("jwks", "must be absent if jwksUri is set"));
            }
            (Some(Some(text)), ..) => KeySource::Set(text.clone()),
            (_, Some(Some(url)), _) => KeySource::Url(url.clone()),
            (None, _, KeySource::Set(_)) | (_, None, KeySource::Url(_)) => before.clone(),
            _ => KeySource::Discovery(issuer.into()),
        })
    }
}

impl Provider {
    /// Checks the fields of a new trusted issuer, or those that replace all fields of one.
    pub async fn prepare_trusted_issuer(
        &self,
        before: Option<&TrustedIssuer>,
        fields: TrustedIssuerFields,
    ) -> Result<TrustedIssuer, RequestError> {
        let invalid = |rule: &str| RequestError::field("issuer", rule);
        let issuer = fields.issuer.clone().ok_or_else(|| invalid(REQUIRED))?;
        if before.is_some_and(|before| before.issuer != issuer) {
            return Err(RequestError::conflict("issuer", PERMANENT));
        }
        let url = absolute_uri(&issuer).map_err(invalid)?;
        if !url.has_host() || url.query().is_some() {
            return Err(invalid("must be a URL without a query"));
        }
        // The token of a user must not pass as the credential of a client.
        if [&self.issuer(), &self.tenant.urls().base]
            .iter()
            .any(|own| same_identifier(own, &issuer))
        {
            return Err(invalid("must differ from the issuers of the tenant's own tokens"));
        }
        let keys = fields.keys(&issuer, &KeySource::Discovery(issuer.clone()))?;
        if before.is_none_or(|before| before.keys != keys) {
            self.check_key_source(&keys).await?;
        }
        let id = self.tenant.new_id(TrustedIssuerId::new);
        let created = self.now();
        let max_ttl = fields.max_ttl.unwrap_or(DEFAULT_MAX_TTL);
        let is_enabled = fields.is_enabled.unwrap_or(true);
        Ok(TrustedIssuer { id, issuer, keys, max_ttl, is_enabled, created })
    }

    /// Creates a trusted issuer.
    pub async fn create_trusted_issuer(
        &self,
        context: &Context,
        fields: TrustedIssuerFields,
    ) -> Result<TrustedIssuer, RequestError> {
        let new = self.prepare_trusted_issuer(None, fields).await?;
        self.tenant.propose(context, CreateTrustedIssuer(new)).await
    }

    /// Changes a trusted issuer.
    pub async fn update_trusted_issuer(
        &self,
        context: &Context,
        id: TrustedIssuerId,
        fields: TrustedIssuerFields,
    ) -> Result<TrustedIssuer, RequestError> {
        let before = self.trusted_issuer(id).await?;
        if fields.issuer.as_ref().is_some_and(|issuer| *issuer != before.issuer) {
            return Err(RequestError::field("issuer", PERMANENT));
        }
        let keys = Some(fields.keys(&before.issuer, &before.keys)?).filter(|it| *it != before.keys);
        if let Some(keys) = &keys {
            self.check_key_source(keys).await?;
        }
        let max_ttl = fields.max_ttl;
        let is_enabled = fields.is_enabled;
        self.tenant.propose(context, UpdateTrustedIssuer { id, keys, max_ttl, is_enabled }).await
    }

    /// Finds a trusted issuer by its id.
    pub async fn trusted_issuer(&self, id: TrustedIssuerId) -> Result<TrustedIssuer, RequestError> {
        Ok(self.read(|view| view.get::<TrustedIssuer>(id)).await?.ok_or(Rejection::NotFound)?)
    }

    /// Lists the trusted issuers, oldest first.
    pub async fn trusted_issuers(
        &self,
        request: &PageRequest,
    ) -> Result<Page<TrustedIssuer>, RequestError> {
        self.read(|view| view.page((), request, |_| ControlFlow::Continue(true))).await
    }

    async fn check_key_source(&self, keys: &KeySource) -> Result<(), RequestError> {
        let (field, url) = match keys {
            KeySource::Set(text) => {
                return check_jwks(text).map_err(|rule| RequestError::field("jwks", rule));
            }
            KeySource::Url(url) => ("jwksUri", url),
            KeySource::Discovery(issuer) => ("issuer", issuer),
        };
        absolute_uri(url).map_err(|rule| RequestError::field(field, rule))?;
        let outbound = &self.tenant.node().outbound;
        let _slot = outbound.slot(self.payer(false)).await?;
        let checked = outbound.check_endpoint(url, UrlSource::Server).await;
        checked.map_err(|rule| RequestError::field(field, rule))
    }
}
