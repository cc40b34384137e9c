//! Test logins with a connection. They create neither an account nor a session.

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::Connection;
use super::saml::ReceivedAttributes;
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::identity::roles::RoleId;

/// Time for which a test login is kept, in milliseconds.
const KEPT_MS: u64 = 7 * 24 * 3_600_000;

/// A test login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestLogin {
    pub organization: OrganizationId,
    pub connection: ConnectionId,
    pub time: Timestamp,
    /// The address that the provider has sent.
    pub email: Option<String>,
    /// The attributes that a SAML provider has sent.
    pub attributes: ReceivedAttributes,
    pub result: TestResult,
}

/// Result of a test login. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum TestResult {
    /// The user could sign in, and would then have these roles.
    Accepted(Vec<RoleId>),
    /// The provider has sent no verified address of the organization's domains.
    AddressRejected,
    /// The provider did not confirm the login, or its response is invalid.
    Failed(String),
    /// The connection works, but a rule would refuse this user. The text describes the rule.
    Refused(String),
}

impl TestResult {
    /// True if the provider has confirmed a user of the organization's domains.
    pub fn proves_connection(&self) -> bool {
        matches!(self, Self::Accepted(_) | Self::Refused(_))
    }
}

impl Record for TestLogin {
    const KIND: u16 = 58;
    const BOUND: Bound = Bound::Per("Connection");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, (ConnectionId, Timestamp));

    fn expires(&self) -> Option<Timestamp> {
        Some(self.time.after_ms(KEPT_MS))
    }
}

impl TestLogin {
    pub(crate) fn delete(&self, context: &mut ApplyContext<'_, '_>) {
        context.delete::<Self>((self.organization, (self.connection, self.time)));
    }

    /// Removes the test logins of a connection, which say nothing about another client.
    pub(super) fn forget(
        context: &mut ApplyContext<'_, '_>,
        connection: &Connection,
    ) -> Result<(), StorageError> {
        for test in context.list::<Self>((connection.organization, connection.id))? {
            test.delete(context);
        }
        Ok(())
    }
}
