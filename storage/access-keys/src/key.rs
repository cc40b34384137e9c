//! The record of a key, and the indexes of its owners.

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Rejection, Reply};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::{EventType, PendingEvent};
use janua_state::frame::permission::Permissions;
use janua_state::frame::record::{Bound, Record, Restoration};
use janua_state::frame::snapshot::Snapshot;
use janua_state::frame::view::View;
use janua_state::identity::roles::RoleId;
use janua_state::identity::sessions::{Method, ProviderEnd};
use serde::{Deserialize, Serialize};

use crate::{AccessKeyId, KEY_ID, WRITE};

const MAX_OF_USER: usize = 50;
const MAX_OF_ORGANIZATION: usize = 200;

/// An access key. It is stored under the hash of its secret, so that a verification reads no index.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessKey {
    pub id: AccessKeyId,
    pub name: String,
    pub authority: Authority,
    /// `None` if a server has issued the key.
    pub author: Option<Author>,
    /// The name of the provider or connection with which a personal key ends, and the time since when.
    pub(crate) provider: Option<(String, Timestamp)>,
    pub hash: SecretHash,
    /// The first characters of the secret, by which people recognize it.
    pub prefix: String,
    pub created: Timestamp,
    pub expires: Timestamp,
}

/// The source of a key's permissions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Authority {
    /// A personal key has those of these permissions that its user holds in the organization.
    User { user: UserId, organization: Option<OrganizationId>, permissions: Permissions },
    /// The key of an organization has the permissions of a role.
    Role { organization: OrganizationId, role: RoleId },
}

/// The user who has received the secret of a key, with the login of that session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Author {
    pub user: UserId,
    /// Time of the creation or the last rotation.
    pub(crate) issued: Timestamp,
    pub(crate) methods: Vec<Method>,
    pub(crate) connection: Option<(OrganizationId, ConnectionId)>,
}

/// The party that has a list of keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Owner {
    User(UserId),
    Organization(OrganizationId),
}

/// Entry of a user's index, with the organization of the key.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct UserKey(pub SecretHash, pub Option<OrganizationId>);

/// Entry of an organization's index, with the author of the key.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct OrganizationKey(pub SecretHash, pub Option<UserId>);

/// Entry of a provider's index. The oldest come first, so that a removal in steps needs no cursor.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct ProviderKey(pub SecretHash, pub Timestamp);

impl Record for AccessKey {
    const KIND: u16 = 500;
    const LASTING: bool = true;
    // A key of an organization has an `OrganizationKey` instead.
    const BOUND: Bound = Bound::Per("UserKey");
    const RESTORATION: Restoration = Restoration::Credential("accessKeys");
    type Key<'a> = SecretHash;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        self.delete(context);
        Ok(())
    }
}

impl Record for UserKey {
    const KIND: u16 = 501;
    const BOUND: Bound = Bound::Count(MAX_OF_USER);
    type Key<'a> = (UserId, AccessKeyId);
}

impl Record for OrganizationKey {
    const KIND: u16 = 502;
    const BOUND: Bound = Bound::Count(MAX_OF_ORGANIZATION);
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, AccessKeyId);

    fn remove(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        context.delete::<AccessKey>(self.0);
        context.delete_key(key.to_vec());
        Ok(())
    }
}

impl Record for ProviderKey {
    const KIND: u16 = 503;
    const BOUND: Bound = Bound::Per("UserKey");
    type Key<'a> = (SecretHash, (Timestamp, AccessKeyId));
}

impl Reply for AccessKey {
    fn user(&self) -> Option<UserId> {
        self.authority.user()
    }
}

impl Authority {
    /// The user of a personal key.
    pub fn user(&self) -> Option<UserId> {
        match *self {
            Self::User { user, .. } => Some(user),
            Self::Role { .. } => None,
        }
    }

    /// The organization in which the key acts.
    pub fn organization(&self) -> Option<OrganizationId> {
        match *self {
            Self::User { organization, .. } => organization,
            Self::Role { organization, .. } => Some(organization),
        }
    }

    pub(crate) fn owner(&self) -> Owner {
        match *self {
            Self::User { user, .. } => Owner::User(user),
            Self::Role { organization, .. } => Owner::Organization(organization),
        }
    }
}

impl Owner {
    /// The maximum number of keys.
    pub fn max_keys(self) -> usize {
        match self {
            Self::User(_) => MAX_OF_USER,
            Self::Organization(_) => MAX_OF_ORGANIZATION,
        }
    }

    /// The keys that have not ended, oldest first.
    pub fn keys(self, view: &View<'_>, now: Timestamp) -> Result<Vec<AccessKey>, StorageError> {
        let hashes = self.hashes(view)?.into_iter();
        hashes.filter_map(|hash| AccessKey::live(view, hash, now).transpose()).collect()
    }

    pub(crate) fn hashes(self, view: &View<'_>) -> Result<Vec<SecretHash>, StorageError> {
        Ok(match self {
            Self::User(id) => view.list::<UserKey>(id)?.iter().map(|entry| entry.0).collect(),
            Self::Organization(id) => {
                view.list::<OrganizationKey>(id)?.iter().map(|entry| entry.0).collect()
            }
        })
    }

    /// Finds a key of this owner that has not ended.
    pub(crate) fn key(
        self,
        view: &View<'_>,
        id: AccessKeyId,
        now: Timestamp,
    ) -> Result<AccessKey, ApplyError> {
        let hash = match self {
            Self::User(user) => view.get::<UserKey>((user, id))?.map(|entry| entry.0),
            Self::Organization(organization) => {
                view.get::<OrganizationKey>((organization, id))?.map(|entry| entry.0)
            }
        };
        let key = AccessKey::live(view, hash.ok_or(Rejection::NotFound)?, now)?;
        Ok(key.ok_or(Rejection::NotFound)?)
    }
}

impl AccessKey {
    /// The key with this hash, unless it has expired or ended with its provider.
    pub fn live(
        view: &View<'_>,
        hash: SecretHash,
        now: Timestamp,
    ) -> Result<Option<Self>, StorageError> {
        match view.get::<Self>(hash)?.filter(|key| key.expires > now) {
            Some(Self { provider: Some((name, since)), .. })
                if ProviderEnd::follows(view, &name, since)? =>
            {
                Ok(None)
            }
            Some(key) if key.authority.user().is_none() && view.has_tenant_withdrawal()? => {
                Ok(key.is_backed(view)?.then_some(key))
            }
            key => Ok(key),
        }
    }

    /// True unless the key of an organization has lost its role, or its author could not issue it again.
    pub(crate) fn is_backed(&self, view: &View<'_>) -> Result<bool, StorageError> {
        let Authority::Role { organization, role } = self.authority else { return Ok(true) };
        if !view.has_role(organization, role)? {
            return Ok(false);
        }
        let Some(author) = &self.author else { return Ok(true) };
        let needed = Permissions::from_iter([WRITE.clone()]);
        view.keeps_authority(organization, author.user, author.issued, role, &needed)
    }

    /// Id of the author.
    pub fn author_id(&self) -> Option<UserId> {
        self.author.as_ref().map(|author| author.user)
    }

    pub(crate) fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        if let Some((name, since)) = &self.provider {
            context
                .put((SecretHash::of(name), (*since, self.id)), &ProviderKey(self.hash, *since))?;
        }
        context.put::<Self>(self.hash, self)?;
        match self.authority {
            Authority::User { user, organization, .. } => {
                context.put((user, self.id), &UserKey(self.hash, organization))
            }
            Authority::Role { organization, .. } => {
                context.put((organization, self.id), &OrganizationKey(self.hash, self.author_id()))
            }
        }
    }

    pub(crate) fn delete(&self, context: &mut ApplyContext<'_, '_>) {
        if let Some((name, since)) = &self.provider {
            context.delete::<ProviderKey>((SecretHash::of(name), (*since, self.id)));
        }
        context.delete::<Self>(self.hash);
        match self.authority.owner() {
            Owner::User(id) => context.delete::<UserKey>((id, self.id)),
            Owner::Organization(id) => context.delete::<OrganizationKey>((id, self.id)),
        }
    }

    pub(crate) fn event(&self, event_type: EventType) -> PendingEvent {
        let event = PendingEvent::new(event_type, self.authority.user());
        PendingEvent { organization: self.authority.organization(), ..event }
            .with(KEY_ID.name, self.id.to_string().as_str())
            .with_snapshot(Snapshot::default().with("name", &self.name))
    }
}
