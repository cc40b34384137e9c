//! Effects: actions of actors that follow from a written batch. The shard reports them after the
//! batch is written and before any caller receives the reply.

use janua_base::ids::{OrganizationId, SessionId, ShardId, TenantNumber, UserId};

use crate::frame::outbox::MessageAddress;

/// A change that may invalidate the memory of an actor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Effect {
    /// The tenant's settings, keys or API keys.
    Tenant(TenantNumber),
    /// A message was put into the outbox.
    Message(MessageAddress),
    /// Events of a topic were written.
    Events(TenantNumber, Topic),
    /// A session has ended.
    SessionEnded(SessionId),
    /// A login has succeeded or failed.
    Login { is_success: bool },
    /// Records of one type have changed. They belong to an organization, or to the tenant itself.
    Records { tenant: TenantNumber, kind: u16, organization: Option<OrganizationId> },
    /// The copy of a tenant with this generation is in another shard, or else in this one.
    Route { tenant: TenantNumber, generation: u32, shard: Option<ShardId> },
    /// The record with this key has changed, in a tenant that is being copied.
    Changed(TenantNumber, Vec<u8>),
    /// A tenant was suspended, reactivated or resumed.
    Suspension(TenantNumber),
    /// All records of the shard: a snapshot of the leader has replaced them.
    Everything,
}

/// A part of a tenant's events that has its own readers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Topic {
    /// All events.
    Tenant,
    /// The events that an organization receives.
    Organization(OrganizationId),
    /// The events about a user.
    User(UserId),
}
