//! Workload identity: the issuers whose tokens authenticate clients, and the workloads of a client.

use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::definition::{Define, Definition};
use janua_state::frame::event::{EventType, PendingEvent};
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::snapshot::Snapshot;
use janua_state::frame::view::View;
use janua_state::identity::authorship::Ending;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::events::{ISSUER_CREATED, ISSUER_DELETED, ISSUER_UPDATED};
use crate::{AuthMethod, Client, ClientSettings, TrustedIssuerId};

/// The location of public keys. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum KeySource {
    /// A JWK Set in text form.
    Set(String),
    /// The URL of a JWK Set.
    Url(String),
    /// The discovery document of this issuer.
    Discovery(String),
}

impl KeySource {
    /// The field `jwks`.
    pub fn jwks(&self) -> Option<&str> {
        if let Self::Set(text) = self { Some(text) } else { None }
    }

    /// The field `jwksUri`.
    pub fn jwks_uri(&self) -> Option<&str> {
        if let Self::Url(url) = self { Some(url) } else { None }
    }
}

/// A platform that signs tokens for its workloads.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrustedIssuer {
    pub id: TrustedIssuerId,
    /// The `iss` of its tokens. It is not unique: Kubernetes clusters share a default.
    pub issuer: String,
    pub keys: KeySource,
    /// Maximum of `exp - iat`, in seconds.
    pub max_ttl: u32,
    /// False if its workloads cannot authenticate, and their tokens have ended.
    pub is_enabled: bool,
    pub created: Timestamp,
}

impl Record for TrustedIssuer {
    const KIND: u16 = 242;
    const BOUND: Bound = Bound::Servers;
    const DEFINE: Option<Define<Self>> = Some(|trusted, _| {
        let values = (&trusted.issuer, &trusted.keys, trusted.max_ttl);
        let definition = Definition::new(Self::SECTION, trusted.id, &values)?;
        Ok(vec![Definition { is_disabled: !trusted.is_enabled, ..definition }])
    });
    type Key<'a> = TrustedIssuerId;
}

impl ImpersonalReply for TrustedIssuer {}

impl TrustedIssuer {
    /// Name of the trusted issuers in the configuration document.
    pub const SECTION: &str = "trustedIssuers";

    fn save(
        self,
        context: &mut ApplyContext<'_, '_>,
        event: EventType,
    ) -> Result<Self, ApplyError> {
        context.record_author::<Self>(self.id, Ending::listed("trusted_issuer", self.id))?;
        self.write(context, event)
    }

    fn write(
        self,
        context: &mut ApplyContext<'_, '_>,
        event: EventType,
    ) -> Result<Self, ApplyError> {
        context.put::<Self>(self.id, &self)?;
        context.record(self.event(event));
        Ok(self)
    }

    /// Creates an event with the fields that `GET` returns, except the keys.
    fn event(&self, event_type: EventType) -> PendingEvent {
        let snapshot = Snapshot::default()
            .with("issuer", &self.issuer)
            .with("jwksUri", self.keys.jwks_uri())
            .with("maxTtl", self.max_ttl)
            .with("enabled", self.is_enabled)
            .with("createdAt", self.created.to_string());
        PendingEvent::new(event_type, None)
            .with("issuerId", self.id.to_string().as_str())
            .with_snapshot(snapshot)
    }
}

/// An entry of a client's `federation`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Workload {
    pub issuer: TrustedIssuerId,
    pub subject: String,
    /// Further claims of its tokens: a JSON object in text form.
    pub claims: String,
}

impl Workload {
    /// True if a token has exactly the subject and each of the further claims.
    pub fn matches(&self, token: &Map<String, Value>) -> bool {
        let required = serde_json::from_str::<Map<String, Value>>(&self.claims);
        token.get("sub").and_then(Value::as_str) == Some(self.subject.as_str())
            && required.is_ok_and(|all| all.iter().all(|(name, it)| token.get(name) == Some(it)))
    }

    /// The entry as responses and events show it.
    pub fn to_json(&self) -> Value {
        let claims: Value = serde_json::from_str(&self.claims).unwrap_or_default();
        json!({ "issuerId": self.issuer.to_string(), "subject": self.subject, "claims": claims })
    }

    /// True if its issuer exists and is enabled.
    pub fn is_active(&self, view: &View<'_>) -> Result<bool, StorageError> {
        Ok(view.get::<TrustedIssuer>(self.issuer)?.is_some_and(|issuer| issuer.is_enabled))
    }

    /// Removes the workloads of issuers that were deleted since.
    pub fn remove_deleted(workloads: &mut Vec<Self>, view: &View<'_>) -> Result<(), StorageError> {
        for workload in std::mem::take(workloads) {
            if view.contains::<TrustedIssuer>(workload.issuer)? {
                workloads.push(workload);
            }
        }
        Ok(())
    }
}

impl ClientSettings {
    /// The workloads that can authenticate as the client.
    pub(crate) fn workloads(&self) -> &[Workload] {
        if self.auth_method == AuthMethod::FederatedJwt { &self.federation } else { &[] }
    }
}

/// Creates a trusted issuer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateTrustedIssuer(pub TrustedIssuer);

/// Changes a trusted issuer. `None` leaves a value unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateTrustedIssuer {
    pub id: TrustedIssuerId,
    pub keys: Option<KeySource>,
    pub max_ttl: Option<u32>,
    pub is_enabled: Option<bool>,
}

/// Deletes a trusted issuer, which ends the tokens of its clients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteTrustedIssuer {
    pub id: TrustedIssuerId,
}

impl Command for CreateTrustedIssuer {
    const NAME: &'static str = "openid.create_trusted_issuer";
    type Reply = TrustedIssuer;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<TrustedIssuer, ApplyError> {
        self.0.save(context, ISSUER_CREATED)
    }
}

impl Command for UpdateTrustedIssuer {
    const NAME: &'static str = "openid.update_trusted_issuer";
    type Reply = TrustedIssuer;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<TrustedIssuer, ApplyError> {
        let mut issuer = context.get::<TrustedIssuer>(self.id)?.ok_or(Rejection::NotFound)?;
        let keys = self.keys.filter(|keys| *keys != issuer.keys);
        let max_ttl = self.max_ttl.unwrap_or(issuer.max_ttl);
        let is_enabling = !issuer.is_enabled && self.is_enabled == Some(true);
        issuer.is_enabled = self.is_enabled.unwrap_or(issuer.is_enabled);
        if !issuer.is_enabled && keys.is_none() && max_ttl == issuer.max_ttl {
            return issuer.write(context, ISSUER_UPDATED);
        }
        issuer.keys = keys.unwrap_or(issuer.keys);
        issuer.max_ttl = max_ttl;
        if is_enabling {
            // The limits of an entry bound this loop.
            let clients = Client::of_servers(&context.view())?;
            for mut client in clients {
                if client.restart_workloads(self.id) {
                    context.put::<Client>(client.id, &client)?;
                }
            }
        }
        issuer.save(context, ISSUER_UPDATED)
    }
}

impl Command for DeleteTrustedIssuer {
    const NAME: &'static str = "openid.delete_trusted_issuer";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let issuer = context.get::<TrustedIssuer>(self.id)?.ok_or(Rejection::NotFound)?;
        context.delete::<TrustedIssuer>(self.id);
        context.record(issuer.event(ISSUER_DELETED));
        Ok(())
    }
}
