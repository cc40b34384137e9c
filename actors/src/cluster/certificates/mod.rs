//! Automatic certificates. The leader of shard 0 orders them. Every node serves them, and the responses to their
//! challenges, from its own replica.

mod orders;

use std::collections::BTreeSet;
use std::sync::Arc;

use dashmap::DashMap;
use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_services::acme::Authority;
use janua_services::x509::{self, FileCertificate};
use janua_state::cluster::certificates::{HostCertificate, RenewCertificate};
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
use janua_storage::membership::status::{Problem, ProblemKind};
use rustls::sign::CertifiedKey;
use url::Url;
use zeroize::Zeroizing;

pub(crate) use self::orders::run_background_jobs;
use crate::error::RequestError;
use crate::request::context::Context;
use crate::routing::hosts::Hosts;
use crate::runtime::LocalNode;

/// Configuration of automatic certificates.
pub struct AcmeOptions {
    pub authority: Authority,
    /// The URLs of the cluster itself.
    pub urls: Vec<String>,
    /// The hosts that this certificate covers need no other one.
    pub file: FileCertificate,
    /// True if a host's first order uses HTTP-01.
    pub prefers_http: bool,
}

/// The state of automatic certificates in the memory of a node.
#[derive(Default)]
pub(crate) struct CertificateState {
    /// The last served certificate of each host, with its stored key.
    loaded: DashMap<String, (Encrypted, Arc<CertifiedKey>)>,
    tasks: orders::Tasks,
}

/// Handle of the automatic certificates.
#[derive(Clone, Copy)]
pub struct Certificates<'a> {
    node: &'a Arc<LocalNode>,
    options: &'a AcmeOptions,
}

impl<'a> Certificates<'a> {
    /// Returns the handle, if `acme.enabled` is set.
    pub fn of(node: &'a Arc<LocalNode>) -> Option<Self> {
        Some(Self { node, options: node.acme.as_ref()? })
    }

    /// Lists the hosts that need a certificate, according to this node's replica.
    pub fn list(self) -> Result<Vec<HostCertificate>, RequestError> {
        let file = self.options.file.read().clone();
        let tenants = Hosts::of(self.node).all();
        let urls = self.options.urls.iter().chain(tenants.values().map(|tenant| &tenant.url));
        let mut hosts: BTreeSet<_> = urls.filter_map(|url| https_host(url)).collect();
        hosts.retain(|host| !file.as_ref().is_some_and(|file| x509::covers(file, host)));
        self.follow(|view| hosts.iter().map(|host| self.record(view, host)).collect())
    }

    /// Lists the certificates that have failed.
    pub fn failed(self) -> Vec<HostCertificate> {
        let now = self.node.clock.now();
        self.list().into_iter().flatten().filter(|one| one.has_failed(now)).collect()
    }

    /// Returns a problem for each certificate that has failed. Its id is the host.
    pub fn problems(self) -> Vec<Problem> {
        let describe = |HostCertificate { host, error, .. }| {
            let cause = error.unwrap_or_else(|| "it has expired".into());
            let text = format!(
                "the certificate of {host} has failed: {cause}; see `janua certificate list`"
            );
            Problem { id: host, ..ProblemKind::Certificate.problem(text) }
        };
        self.failed().into_iter().map(describe).collect()
    }

    /// True while a restored cluster sends nothing to the authority.
    pub fn is_paused(self) -> bool {
        self.node.may_deliver() == Ok(false)
    }

    /// Describes what the next certificate of a host waits for.
    pub fn describe_wait(self, record: &HostCertificate) -> String {
        let due = record.due;
        let is_due = record.due <= self.node.clock.now();
        if self.is_paused() {
            "`janua cluster resume`: orders are paused since a restore".into()
        } else if !is_due && record.failures > 0 {
            format!("the next attempt at {due}")
        } else if !is_due {
            format!("its renewal at {due}")
        } else if self.has_other_authority(record) {
            "its order at the new authority: acme.directory has changed".into()
        } else {
            "its order at the authority".into()
        }
    }

    /// Makes an order due.
    ///
    /// # Errors
    ///
    /// `NotFound` if the host needs no certificate.
    pub async fn renew(self, context: &Context, host: String) -> Result<(), RequestError> {
        self.node.shards.of(TenantNumber::CLUSTER).read().await?;
        if !self.list()?.iter().any(|certificate| certificate.host == host) {
            return Err(Rejection::NotFound.into());
        }
        self.node.propose_to(TenantNumber::CLUSTER, context, &RenewCertificate { host }).await
    }

    /// Returns the response to the challenge of a host's open order.
    pub fn key_authorization(self, host: &str) -> Option<String> {
        self.follow(|view| self.record(view, host)).ok()?.order?.key_authorization
    }

    /// Returns the certificate of a present host. While the replica is unreadable, that is the last served one.
    pub fn find(self, host: &str) -> Option<Arc<CertifiedKey>> {
        let is_own = self.options.urls.iter().any(|url| https_host(url).as_deref() == Some(host));
        if !is_own && !Hosts::of(self.node).all().contains_key(host) {
            return None;
        }
        let loaded = &self.node.certificates.loaded;
        let last = loaded.get(host).map(|entry| entry.value().clone());
        let stored = self.follow(|view| self.record(view, host)).map(|record| record.issued);
        let issued = match (stored, last) {
            (Err(_), Some((_, last))) => return Some(last),
            (Ok(Some(issued)), Some((key, last))) if issued.key == key => return Some(last),
            (stored, _) => stored.ok()??,
        };
        let certificate = x509::load(&issued.chain, &self.decrypt(host, &issued.key).ok()?)?;
        loaded.insert(host.to_owned(), (issued.key, certificate.clone()));
        Some(certificate)
    }

    fn follow<T>(
        self,
        read: impl FnOnce(&View<'_>) -> Result<T, StorageError>,
    ) -> Result<T, RequestError> {
        let records = self.node.shards.of(TenantNumber::CLUSTER).follow()?;
        Ok(read(&View::new(&records, TenantNumber::CLUSTER))?)
    }

    /// Returns the record of a host. That of a new host is due, and so is a certificate from another authority.
    fn record(self, view: &View<'_>, host: &str) -> Result<HostCertificate, StorageError> {
        let mut record = view.get::<HostCertificate>(host)?.unwrap_or_else(|| HostCertificate {
            host: host.to_owned(),
            uses_http: self.options.prefers_http,
            ..HostCertificate::default()
        });
        // After a failure, its delay applies.
        if record.failures == 0 && self.has_other_authority(&record) {
            record.due = Timestamp::default();
        }
        Ok(record)
    }

    fn has_other_authority(self, record: &HostCertificate) -> bool {
        record.has_other_authority(self.options.authority.directory.as_str())
    }

    fn encrypt(self, owner: &str, secret: &[u8]) -> Result<Encrypted, RequestError> {
        let key = self.node.cluster_key.derive("certificates");
        Ok(key.encrypt(self.node.clock.random(), owner.as_bytes(), secret)?)
    }

    fn decrypt(self, owner: &str, secret: &Encrypted) -> Result<Zeroizing<Vec<u8>>, RequestError> {
        let key = self.node.cluster_key.derive("certificates");
        Ok(Zeroizing::new(key.decrypt(owner.as_bytes(), secret)?))
    }
}

/// Returns the DNS name of an `https` URL.
fn https_host(url: &str) -> Option<String> {
    let url = Url::parse(url).ok().filter(|url| url.scheme() == "https")?;
    Some(url.domain()?.trim_end_matches('.').to_owned())
}
