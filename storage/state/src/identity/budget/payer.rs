//! The owners of budgets.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_base::key_part::KeyPart;
use janua_base::network::Network;

use crate::frame::level::Bucket;
use crate::frame::view::View;
use crate::identity::organizations::access;
use crate::identity::sessions::Session;

/// The owner of a budget.
#[derive(Debug, Clone, Copy)]
pub enum Payer {
    /// An account, or its restricted sessions in one organization, which that organization controls.
    Account(UserId, Option<OrganizationId>),
    /// The changes of an account that do not count for a network.
    OrdinaryUse(UserId, Option<OrganizationId>),
    /// All accounts at one IP address, so that further accounts bring no further budgets.
    Network(Network),
    /// An organization with its own quota.
    Organization(OrganizationId),
    /// The organizations that a user has created and still owns.
    Creator(UserId),
    /// The other organizations of an owner. A user can receive them without consent.
    Successor(UserId),
    /// The secret keys of a tenant that has reached its quota, or whose disk is full: those with `*`, or all others.
    Keys { has_all_scopes: bool },
    /// The administrators of such a tenant, except operators. A stolen key cannot use up their budget.
    Administrators,
    /// All strangers at one IP address, while the disk is full.
    Sender(Network),
    /// The clients of a tenant while the disk is full: those of its own servers, or all others.
    Clients { are_trusted: bool },
    /// The impersonated sessions of an account.
    Impersonators(UserId),
}

impl Payer {
    pub(super) fn of_session(
        view: &View<'_>,
        user: UserId,
        session: SessionId,
    ) -> Result<Self, StorageError> {
        let session = view.get::<Session>((user, session))?;
        if session.as_ref().is_some_and(Session::is_impersonated) {
            return Ok(Self::Impersonators(user));
        }
        let connection = session.and_then(|session| session.connection);
        Ok(Self::Account(user, access::restriction(view, user, connection)?))
    }

    pub(super) fn bucket(self) -> Bucket {
        match self {
            Self::Account(..)
            | Self::OrdinaryUse(..)
            | Self::Network(_)
            | Self::Impersonators(_) => Bucket::AccountChanges,
            Self::Organization(_)
            | Self::Creator(_)
            | Self::Successor(_)
            | Self::Keys { .. }
            | Self::Clients { .. }
            | Self::Sender(_)
            | Self::Administrators => Bucket::OrganizationChanges,
        }
    }
}

impl KeyPart for Payer {
    fn append(&self, key: &mut Vec<u8>) {
        match *self {
            Self::Account(user, restriction) => (0_u8, (user, restriction)).append(key),
            Self::OrdinaryUse(user, restriction) => (1_u8, (user, restriction)).append(key),
            Self::Network(network) => (2_u8, network).append(key),
            Self::Organization(id) => (3_u8, id).append(key),
            Self::Creator(user) => (4_u8, user).append(key),
            Self::Successor(user) => (5_u8, user).append(key),
            Self::Keys { has_all_scopes } => (6_u8, u8::from(has_all_scopes)).append(key),
            Self::Administrators => 7_u8.append(key),
            Self::Sender(network) => (8_u8, network).append(key),
            Self::Clients { are_trusted } => (9_u8, u8::from(are_trusted)).append(key),
            Self::Impersonators(user) => (10_u8, user).append(key),
        }
    }
}
