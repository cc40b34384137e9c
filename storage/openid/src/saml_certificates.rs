//! The certificates with which a tenant signs as a SAML identity provider.
//!
//! Invariant: a certificate never changes automatically, neither at its expiry nor with a rotation of the
//! signing keys. SAML applications pin it, so all their logins would fail.

use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::{EventType, PendingEvent};
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::snapshot::Snapshot;
use janua_state::frame::view::View;
use serde::{Deserialize, Serialize};

use crate::SamlCertificateId;
use crate::events::{CERTIFICATE_ACTIVATED, CERTIFICATE_CREATED, CERTIFICATE_DELETED};

/// The public part of a key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SamlCertificate {
    pub id: SamlCertificateId,
    pub pem: String,
    pub expires: Timestamp,
    pub is_active: bool,
}

impl ImpersonalReply for SamlCertificate {}

impl SamlCertificate {
    fn event(&self, event_type: EventType) -> PendingEvent {
        let snapshot = Snapshot::default()
            .with("certificate", &self.pem)
            .with("active", self.is_active)
            .with("expiresAt", self.expires.to_string());
        PendingEvent::new(event_type, None)
            .with("certificateId", self.id.to_string().as_str())
            .with_snapshot(snapshot)
    }
}

/// A certificate with its private key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SamlKey {
    pub certificate: SamlCertificate,
    /// PKCS #8, encrypted with the tenant's key. The context is the id of the certificate.
    pub private_key: Encrypted,
}

/// The keys of a tenant, oldest first. Exactly one is active, unless there is none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SamlKeys(pub Vec<SamlKey>);

impl Record for SamlKeys {
    const KIND: u16 = 271;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl SamlKeys {
    /// Maximum number of keys.
    pub const MAX: usize = 10;

    /// Reads the keys of a tenant.
    pub fn read(view: &View<'_>) -> Result<Self, StorageError> {
        Ok(view.get::<Self>(())?.unwrap_or_default())
    }

    /// The key that signs.
    pub fn active(&self) -> Option<&SamlKey> {
        self.0.iter().find(|key| key.certificate.is_active)
    }

    fn position(&self, id: SamlCertificateId) -> Result<usize, Rejection> {
        self.0.iter().position(|key| key.certificate.id == id).ok_or(Rejection::NotFound)
    }
}

/// Adds a certificate, unless the tenant has it. The first one is active.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddSamlCertificate {
    pub key: SamlKey,
    /// True if any present certificate makes this one needless.
    pub is_fallback: bool,
}

/// Selects the certificate that signs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActivateSamlCertificate(pub SamlCertificateId);

/// Deletes a certificate. Rejects the active one with `SamlCertificateActive`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteSamlCertificate(pub SamlCertificateId);

impl Command for AddSamlCertificate {
    const NAME: &'static str = "openid.add_saml_certificate";
    type Reply = SamlCertificate;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<SamlCertificate, ApplyError> {
        let mut key = self.key;
        let mut keys = SamlKeys::read(&context.view())?;
        let mut present = keys.0.iter().map(|key| &key.certificate);
        if let Some(known) = present.find(|it| self.is_fallback || it.pem == key.certificate.pem) {
            return Ok(known.clone());
        }
        if keys.0.len() >= SamlKeys::MAX {
            return Err(Rejection::TooManySamlCertificates.into());
        }
        key.certificate.is_active = keys.0.is_empty();
        keys.0.push(key.clone());
        context.put::<SamlKeys>((), &keys)?;
        context.record(key.certificate.event(CERTIFICATE_CREATED));
        Ok(key.certificate)
    }
}

impl Command for ActivateSamlCertificate {
    const NAME: &'static str = "openid.activate_saml_certificate";
    type Reply = SamlCertificate;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<SamlCertificate, ApplyError> {
        let mut keys = SamlKeys::read(&context.view())?;
        let index = keys.position(self.0)?;
        for SamlKey { certificate, .. } in &mut keys.0 {
            certificate.is_active = certificate.id == self.0;
        }
        context.put::<SamlKeys>((), &keys)?;
        context.record(keys.0[index].certificate.event(CERTIFICATE_ACTIVATED));
        Ok(keys.0[index].certificate.clone())
    }
}

impl Command for DeleteSamlCertificate {
    const NAME: &'static str = "openid.delete_saml_certificate";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut keys = SamlKeys::read(&context.view())?;
        let index = keys.position(self.0)?;
        let SamlKey { certificate, .. } = keys.0.remove(index);
        if certificate.is_active {
            return Err(Rejection::SamlCertificateActive.into());
        }
        context.record(certificate.event(CERTIFICATE_DELETED));
        Ok(context.put::<SamlKeys>((), &keys)?)
    }
}
