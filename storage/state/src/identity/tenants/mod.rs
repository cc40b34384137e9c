//! Tenants, their settings and signing keys.

pub mod claims;
mod configuration;
mod epoch_change;
mod logos;
pub(super) mod records;
mod sign_out;
mod suspension;
mod texts;

pub use configuration::{Configure, is_secret_setting, is_switched_off, setting_values};
pub use epoch_change::{AuditKeyChange, ChangeEpoch, Erase, RESTORED};
use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
pub use logos::{RemoveLogo, SetLogo};
pub use records::{
    Algorithm, Cause, InheritedEvents, Logo, LostTenant, OwnLanguages, OwnTexts, Pause,
    PendingEpochChange, PublicAddress, SigningKey, Suspension, Tenant, TenantDomain, host_of,
};
use serde::{Deserialize, Serialize};
pub use sign_out::{EndSessions, SignOut};
pub use suspension::{Reactivate, Resume, Suspend};
pub use texts::{RemoveTexts, SetTexts};

use super::audit;
use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{Detail, EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::event_type::details::FIELDS;
use crate::frame::expiry::PartialErasure;
use crate::frame::outbox::OwnDelivery;
use crate::identity::api_keys::ApiKey;
use crate::identity::audit::resources;
use crate::identity::login_policy::{DomainRule, LoginPolicy};
use crate::space;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Create>(),
        CommandType::of::<Configure>(),
        CommandType::of::<claims::RecordClaimFailures>(),
        CommandType::of::<SetTexts>(),
        CommandType::of::<RemoveTexts>(),
        CommandType::of::<SetLogo>(),
        CommandType::of::<RemoveLogo>(),
        CommandType::of::<RotateSigningKey>(),
        CommandType::of::<RevokeSigningKeys>(),
        CommandType::of::<EndSessions>(),
        CommandType::of::<SignOut>(),
        CommandType::of::<Erase>(),
        CommandType::of::<ChangeEpoch>(),
        CommandType::of::<Suspend>(),
        CommandType::of::<Reactivate>(),
        CommandType::of::<Resume>(),
        CommandType::of::<RecordExport>(),
        CommandType::of::<RecordBackup>(),
    ],
    records: &[
        RecordType::of::<Tenant>(),
        RecordType::of::<TenantDomain>(),
        RecordType::of::<records::LastClaimFailure>(),
        RecordType::of::<LoginPolicy>(),
        RecordType::of::<DomainRule>(),
        RecordType::of::<OwnLanguages>(),
        RecordType::of::<OwnTexts>(),
        RecordType::of::<Logo>(),
        RecordType::of::<SigningKey>(),
        RecordType::of::<PartialErasure>(),
        RecordType::of::<PendingEpochChange>(),
        RecordType::of::<InheritedEvents>(),
        RecordType::of::<LostTenant>(),
        RecordType::of::<Suspension>(),
        RecordType::of::<Pause>(),
    ],
    events: &[
        CREATED,
        UPDATED,
        DELETED,
        SIGNING_KEYS_REVOKED,
        sign_out::SIGNED_OUT,
        RESTORED,
        suspension::SUSPENDED,
        suspension::REACTIVATED,
        suspension::RESUMED,
        USERS_EXPORTED,
        BACKED_UP,
    ],
    ..Capability::EMPTY
};

pub(crate) const TENANT_ID: DetailType =
    DetailType::text("tenantId", "Id of the tenant", "ten_01jhmvcca0000000000000000t");

/// A tenant was created.
pub const CREATED: EventType = EventType::new("tenant.created", "Tenant created")
    .about("tenantId")
    .with(&[TENANT_ID])
    .showing(resources::TENANT);
/// The name, the settings or the signing key of a tenant were changed.
pub const UPDATED: EventType = EventType::new("tenant.updated", "Tenant settings changed")
    .about("tenantId")
    .with(&[TENANT_ID, FIELDS])
    .showing(resources::TENANT);
/// A tenant was deleted. Only the log of the console has the event.
pub const DELETED: EventType =
    EventType::new("tenant.deleted", "Tenant deleted").about("tenantId").with(&[TENANT_ID]);
/// All signing keys of a tenant were replaced at once.
pub const SIGNING_KEYS_REVOKED: EventType =
    EventType::new("tenant.signing_keys_revoked", "All earlier access tokens are invalid")
        .about("tenantId")
        .with(&[TENANT_ID]);

const USERS_EXPORTED: EventType =
    EventType::new("tenant.users_exported", "Users exported with their credentials")
        .about("tenantId")
        .with(&[
            TENANT_ID,
            DetailType::number("count", "Number of users on this page of the export", 500),
        ]);

const BACKED_UP: EventType =
    EventType::new("tenant.backed_up", "Backup of the tenant started").about("tenantId").with(&[
        TENANT_ID,
        DetailType::text("keyFingerprint", "Fingerprint of its recovery key", "300c9c9603b92a4b"),
    ]);

/// A new tenant with its first keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Create {
    pub tenant: Tenant,
    /// First signing key of the tenant.
    pub signing_key: SigningKey,
    /// First API keys of the tenant.
    pub api_keys: Vec<ApiKey>,
    /// Maximum size of the tenant's records, if there is one.
    pub storage_quota: Option<u64>,
    /// True if the command replaces the remains of an unfinished creation.
    pub replace: bool,
}

/// Replaces the signing key. The old one stays published until its last token has expired.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RotateSigningKey {
    /// The new signing key.
    pub key: SigningKey,
    /// Lifetime of the longest-lived token, in milliseconds.
    pub max_ttl_ms: u64,
}

/// Replaces all signing keys at once. Their tokens are invalid, and sessions continue with a refresh.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeSigningKeys {
    /// The new signing key.
    pub key: SigningKey,
}

/// Records that the operator receives this number of users with their credentials.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordExport(pub u64);

/// Records that the operator receives a backup of the tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordBackup {
    /// Fingerprint of its recovery key.
    pub fingerprint: String,
}

impl Tenant {
    pub(super) fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.put::<Self>((), self)?;
        context.tenant_changed();
        space::organizations::configure(context, &self.settings)?;
        LoginPolicy::configure(context, &self.settings)?;
        OwnDelivery::configure(context, &self.settings)?;
        audit::configure_retention(context, &self.settings)
    }

    /// Removes all signing keys of the tenant, and stores the next one.
    fn replace_keys(
        context: &mut ApplyContext<'_, '_>,
        key: &SigningKey,
    ) -> Result<Self, ApplyError> {
        let mut tenant = context.get::<Self>(())?.ok_or(Rejection::NotFound)?;
        if key.number != tenant.signing_key + 1 {
            return Err(Rejection::Stale.into());
        }
        for old in context.list::<SigningKey>(())? {
            context.delete::<SigningKey>(old.number);
        }
        tenant.signing_key = key.number;
        context.put::<SigningKey>(key.number, key)?;
        tenant.save(context)?;
        Ok(tenant)
    }

    pub(crate) fn event(&self, event_type: EventType) -> PendingEvent {
        PendingEvent::new(event_type, None).with("tenantId", self.id.as_str())
    }

    fn updated(
        &self,
        context: &mut ApplyContext<'_, '_>,
        fields: &str,
    ) -> Result<(), StorageError> {
        self.save(context)?;
        context.record(self.event(UPDATED).with("fields", fields));
        Ok(())
    }
}

impl Command for Create {
    const NAME: &'static str = "tenants.create";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if !self.replace && context.contains::<Tenant>(())? {
            return Err(Rejection::AlreadyExists.into());
        }
        context.put::<SigningKey>(self.signing_key.number, &self.signing_key)?;
        for key in &self.api_keys {
            key.create(context)?;
        }
        self.tenant.save(context)?;
        space::set_quota(context, self.storage_quota)?;
        // In the log of the console, the event stands for other tenants.
        if context.tenant != TenantNumber::CLUSTER {
            context.record(self.tenant.event(CREATED));
        }
        Ok(())
    }
}

impl Command for RotateSigningKey {
    const NAME: &'static str = "tenants.rotate_signing_key";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
        if self.key.number != tenant.signing_key + 1 {
            return Err(Rejection::SigningKeyAlreadyRotated.into());
        }
        if let Some(mut old) = context.get::<SigningKey>(tenant.signing_key)? {
            old.retires = Some(context.now.after_ms(self.max_ttl_ms));
            context.put::<SigningKey>(old.number, &old)?;
        }
        tenant.signing_key = self.key.number;
        context.put::<SigningKey>(self.key.number, &self.key)?;
        Ok(tenant.updated(context, "signingKey")?)
    }
}

impl Command for RevokeSigningKeys {
    const NAME: &'static str = "tenants.revoke_signing_keys";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let tenant = Tenant::replace_keys(context, &self.key)?;
        context.record(tenant.event(SIGNING_KEYS_REVOKED));
        Ok(())
    }
}

impl Command for RecordExport {
    const NAME: &'static str = "tenants.record_export";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
        context.record(tenant.event(USERS_EXPORTED).with("count", Detail::Number(self.0)));
        Ok(())
    }
}

impl Command for RecordBackup {
    const NAME: &'static str = "tenants.record_backup";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
        context.record(tenant.event(BACKED_UP).with("keyFingerprint", self.fingerprint.as_str()));
        Ok(())
    }
}
