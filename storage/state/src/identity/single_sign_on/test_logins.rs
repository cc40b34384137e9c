//! Test logins with a connection. They create neither an account nor a session.

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId};
use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use super::Connection;
use crate::features::upstream::FlowOutcome;
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::subject_index::{self, Subject};
use crate::identity::roles::RoleId;

/// The number of test logins that are kept for each connection.
const KEPT: usize = 10;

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
    /// The names of the attributes that a SAML provider has sent.
    pub attributes: Vec<String>,
    pub result: TestResult,
}

/// Result of a test login. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum TestResult {
    /// The user could sign in, and would join with this role.
    Accepted(RoleId),
    /// The provider has sent no verified address of the organization's domains.
    AddressRejected,
    /// The provider did not confirm the login, or its response is invalid.
    Failed(String),
}

impl Record for TestLogin {
    const KIND: u16 = 58;
    const BOUND: Bound = Bound::Per("Connection");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, (ConnectionId, Timestamp));

    fn expires(&self) -> Option<Timestamp> {
        Some(Timestamp(self.time.0.saturating_add(KEPT_MS)))
    }
}

/// Records a test login: the account that the provider has described, or the reason of the failure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordTestLogin {
    pub connection: ConnectionId,
    /// The result at the provider.
    pub login: Result<Account, String>,
    /// The names of the attributes that a SAML provider has sent.
    pub attributes: Vec<String>,
}

impl TestLogin {
    fn delete(&self, context: &mut ApplyContext<'_, '_>) {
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

impl Command for RecordTestLogin {
    const NAME: &'static str = "single_sign_on.record_test_login";
    type Reply = FlowOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        let connection = context.view().connection(self.connection)?.ok_or(Rejection::NotFound)?;
        let (organization, id) = (connection.organization, connection.id);
        let (email, result) = match self.login {
            Ok(mut account) => {
                connection.check_address(context, &mut account)?;
                let result = if account.email_verified {
                    TestResult::Accepted(connection.role(&context.view(), &account.groups)?)
                } else {
                    TestResult::AddressRejected
                };
                (account.email, result)
            }
            Err(reason) => (None, TestResult::Failed(reason)),
        };
        let earlier = context.list::<TestLogin>((organization, id))?;
        for test in earlier.iter().take((earlier.len() + 1).saturating_sub(KEPT)) {
            test.delete(context);
        }
        let (time, attributes) = (context.now, self.attributes);
        let test = TestLogin { organization, connection: id, time, email, attributes, result };
        let key = (organization, (id, test.time));
        if let (Some(email), Some(expires)) = (&test.email, test.expires()) {
            subject_index::add::<TestLogin>(context, Subject::Address(email), key, expires)?;
        }
        context.put::<TestLogin>(key, &test)?;
        Ok(FlowOutcome::Tested)
    }
}
