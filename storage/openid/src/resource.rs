//! Resource servers: the APIs for which clients request access tokens (RFC 8707).

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::definition::{Define, Definition};
use janua_state::frame::event::{EventType, PendingEvent};
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::snapshot::Snapshot;
use janua_state::frame::view::View;
use janua_state::identity::groups::GroupId;
use janua_state::identity::tenants::Algorithm;
use janua_state::identity::tenants::claims::ClaimDefinition;
use serde::{Deserialize, Serialize};

use crate::events::{SERVER_CREATED, SERVER_DELETED, SERVER_UPDATED};
use crate::{ResourceServerId, RightsHistory};

/// A scope of a resource server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scope {
    pub name: String,
    /// Text of the consent page; may be empty.
    pub description: String,
    /// The groups whose members receive it; `None` for every user.
    pub groups: Option<Vec<GroupId>>,
}

/// A resource server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceServer {
    pub id: ResourceServerId,
    pub name: String,
    /// The `aud` of its access tokens.
    pub identifier: String,
    pub scopes: Vec<Scope>,
    pub claims: Vec<ClaimDefinition>,
    /// Lifetime of its access tokens in seconds, instead of the client's.
    pub access_ttl: Option<u32>,
    /// Signature algorithm of its access tokens, instead of the client's.
    pub algorithm: Option<Algorithm>,
    /// True if self-registered clients may use it, with all its scopes.
    pub allows_self_registered: bool,
    pub history: RightsHistory,
    pub created: Timestamp,
}

impl Record for ResourceServer {
    const KIND: u16 = 203;
    const BOUND: Bound = Bound::Servers;
    const DEFINE: Option<Define<Self>> = Some(|server, _| {
        let values = Self {
            history: RightsHistory::default(),
            created: Timestamp::default(),
            ..server.clone()
        };
        Ok(vec![Definition::new(Self::SECTION, server.id, &values)?])
    });
    type Key<'a> = ResourceServerId;
}

impl ImpersonalReply for ResourceServer {}

/// The resource server with an identifier. The key lacks a final slash.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IdentifierOwner(ResourceServerId);

impl Record for IdentifierOwner {
    const KIND: u16 = 204;
    const BOUND: Bound = Bound::Per("ResourceServer");
    type Key<'a> = &'a str;
}

/// A resource server that offers a scope to self-registered clients. The key begins with the digest of the scope.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct OpenScope(pub ResourceServerId);

impl Record for OpenScope {
    const KIND: u16 = 252;
    const BOUND: Bound = Bound::Per("ResourceServer");
    type Key<'a> = (SecretHash, ResourceServerId);
}

fn without_final_slash(identifier: &str) -> &str {
    identifier.strip_suffix('/').unwrap_or(identifier)
}

/// True if two identifiers differ at most in one final slash.
pub fn same_identifier(one: &str, other: &str) -> bool {
    without_final_slash(one) == without_final_slash(other)
}

impl ResourceServer {
    /// Name of the resource servers in the configuration document.
    pub const SECTION: &str = "resourceServers";

    /// The description of one of its scopes, unless that is empty.
    pub fn description_of(&self, name: &str) -> Option<&str> {
        let scope = self.scopes.iter().find(|scope| scope.name == name)?;
        Some(scope.description.as_str()).filter(|text| !text.is_empty())
    }

    /// Finds a resource server by its identifier.
    pub fn find(view: &View<'_>, identifier: &str) -> Result<Option<Self>, StorageError> {
        match view.get::<IdentifierOwner>(without_final_slash(identifier))? {
            Some(IdentifierOwner(id)) => view.get::<Self>(id),
            None => Ok(None),
        }
    }

    /// True if the server defines a scope.
    pub fn has_scope(&self, name: &str) -> bool {
        self.scopes.iter().any(|scope| scope.name == name)
    }

    fn open_scopes(&self) -> impl Iterator<Item = (SecretHash, ResourceServerId)> {
        let open = self.scopes.iter().filter(|_| self.allows_self_registered);
        open.map(|scope| (SecretHash::of(&scope.name), self.id))
    }

    fn store(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        for key in self.open_scopes() {
            context.put::<OpenScope>(key, &OpenScope(self.id))?;
        }
        context.put::<Self>(self.id, self)
    }

    fn record(&self, context: &mut ApplyContext<'_, '_>, event_type: EventType) {
        #[derive(Serialize)]
        struct ShownScope<'a> {
            name: &'a str,
            description: &'a str,
            #[serde(rename = "groupIds", skip_serializing_if = "Option::is_none")]
            groups: Option<Vec<String>>,
        }

        let scopes = self.scopes.iter().map(|Scope { name, description, groups }| ShownScope {
            name,
            description,
            groups: groups.as_deref().map(GroupId::texts),
        });
        let snapshot = Snapshot::default()
            .with("name", &self.name)
            .with("identifier", &self.identifier)
            .with("scopes", Vec::from_iter(scopes))
            .with("claims", &self.claims)
            .with("accessTokenAlgorithm", self.algorithm)
            .with("accessTtl", self.access_ttl)
            .with("allowsSelfRegistered", self.allows_self_registered)
            .with("createdAt", self.created.to_string());
        let event = PendingEvent::new(event_type, None).with_snapshot(snapshot);
        context.record(event.with("resourceServerId", self.id.to_string().as_str()));
    }
}

/// Creates a resource server. A taken identifier is `IdentifierTaken`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateResourceServer(pub ResourceServer);

/// Changes a resource server. `None` leaves a value unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateResourceServer {
    pub id: ResourceServerId,
    pub name: Option<String>,
    pub scopes: Option<Vec<Scope>>,
    pub claims: Option<Vec<ClaimDefinition>>,
    pub access_ttl: Option<Option<u32>>,
    pub algorithm: Option<Option<Algorithm>>,
    pub allows_self_registered: Option<bool>,
}

/// Deletes a resource server, which ends its tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteResourceServer {
    pub id: ResourceServerId,
}

impl Command for CreateResourceServer {
    const NAME: &'static str = "openid.create_resource_server";
    type Reply = ResourceServer;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ResourceServer, ApplyError> {
        let Self(server) = self;
        let key = without_final_slash(&server.identifier);
        if context.contains::<IdentifierOwner>(key)? {
            return Err(Rejection::IdentifierTaken.into());
        }
        context.put::<IdentifierOwner>(key, &IdentifierOwner(server.id))?;
        server.store(context)?;
        server.record(context, SERVER_CREATED);
        Ok(server)
    }
}

impl Command for UpdateResourceServer {
    const NAME: &'static str = "openid.update_resource_server";
    type Reply = ResourceServer;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ResourceServer, ApplyError> {
        let mut server = context.get::<ResourceServer>(self.id)?.ok_or(Rejection::NotFound)?;
        let rights = server.rights();
        server.open_scopes().for_each(|key| context.delete::<OpenScope>(key));
        server.name = self.name.unwrap_or(server.name);
        server.claims = self.claims.unwrap_or(server.claims);
        server.scopes = self.scopes.unwrap_or(server.scopes);
        server.algorithm = self.algorithm.unwrap_or(server.algorithm);
        server.access_ttl = self.access_ttl.unwrap_or(server.access_ttl);
        server.allows_self_registered =
            self.allows_self_registered.unwrap_or(server.allows_self_registered);
        server.history.record(&rights, &server.rights());
        server.store(context)?;
        server.record(context, SERVER_UPDATED);
        Ok(server)
    }
}

impl Command for DeleteResourceServer {
    const NAME: &'static str = "openid.delete_resource_server";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let server = context.get::<ResourceServer>(self.id)?.ok_or(Rejection::NotFound)?;
        context.delete::<IdentifierOwner>(without_final_slash(&server.identifier));
        context.delete::<ResourceServer>(server.id);
        server.open_scopes().for_each(|key| context.delete::<OpenScope>(key));
        server.record(context, SERVER_DELETED);
        Ok(())
    }
}
