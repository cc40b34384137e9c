//! The URLs of a tenant.
//!
//! Invariant: every URL of a tenant begins with one of these, never with the host of a request. Otherwise a
//! forged `Host` header could put an attacker's server into a mailed link or an issuer.
//! `tests/contract/urls.rs` finds code that reads the cluster's URL directly.

use std::sync::Arc;

use janua_base::ids::TenantId;
use janua_state::frame::event::Event;
use janua_state::identity::audit;
use janua_state::identity::tenants::{PublicAddress, TenantDomain};
use serde_json::Value;

use super::TenantRef;
use crate::runtime::LocalNode;

/// The URLs of a tenant. None ends with a slash.
#[derive(Debug, Clone, Default)]
pub struct TenantUrls {
    /// The values that the operator has set.
    pub own: PublicAddress,
    /// The former public URLs, which redirect.
    pub held: Vec<String>,
    /// Base of the API and of the pages, and the issuer of session tokens.
    pub base: String,
    /// Base of mailed links.
    pub links: String,
    /// Base of the paths that name the tenant, such as those of uploaded pictures.
    pub tenant: String,
    /// The OpenID issuer.
    pub issuer: String,
    /// The present base and the former ones. Earlier session tokens name them.
    pub accepted_bases: Vec<String>,
    /// The present OpenID issuer and the former ones.
    pub accepted_issuers: Vec<String>,
    cluster: String,
}

impl TenantUrls {
    pub(crate) fn new(node: &LocalNode, id: &TenantId, domain: &TenantDomain) -> Self {
        let base = |at: &PublicAddress| at.url.as_ref().unwrap_or(&node.public_url).clone();
        let issuer = |at: &PublicAddress| match &at.issuer_path {
            Some(path) => format!("{}{path}", base(at)),
            None => format!("{}/tenants/{id}", base(at)),
        };
        let own = &domain.present;
        Self {
            own: own.clone(),
            held: domain.held_urls.clone(),
            base: base(own),
            links: own.url.as_ref().unwrap_or(&node.mail.link_base_url).clone(),
            tenant: format!("{}/tenants/{id}", base(own)),
            issuer: issuer(own),
            accepted_bases: domain.former.iter().chain([own]).map(base).collect(),
            accepted_issuers: domain.former.iter().chain([own]).map(issuer).collect(),
            cluster: node.public_url.clone(),
        }
    }

    /// Returns the base that the tenant has with this public URL, or without one.
    pub fn base_at<'a>(&'a self, url: Option<&'a str>) -> &'a str {
        url.unwrap_or(&self.cluster)
    }
}

impl TenantRef {
    /// Returns the tenant's URLs. They are at least as recent as the last read of the request.
    pub fn urls(&self) -> Arc<TenantUrls> {
        // The tenant may have left this node since that read.
        match self.cached_in_replica().ok().or_else(|| self.0.cached.read().clone()) {
            Some(cached) => cached.urls.clone(),
            None => Arc::new(TenantUrls::new(self.node(), self.id(), &TenantDomain::default())),
        }
    }

    /// Returns the URL for a stored `avatar` or `logo`.
    pub fn picture_url(&self, field: Option<String>) -> Option<String> {
        self.uploaded_picture_url(field.as_deref()).or(field)
    }

    /// Returns the URL for a stored `avatar` or `logo`, if it is an upload.
    pub fn uploaded_picture_url(&self, field: Option<&str>) -> Option<String> {
        // Every other value is an absolute URL. A session check has no time to parse the id.
        let path = field.filter(|field| field.starts_with('/'))?;
        Some([&self.urls().tenant, path].concat())
    }

    /// Returns an event as webhooks and event streams deliver it.
    pub fn event_payload(&self, event: &Event) -> Value {
        audit::to_payload(event, &self.urls().tenant)
    }
}
