//! The end of a flow that tests a connection.

use janua_base::ids::ConnectionId;
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use crate::features::upstream::FlowOutcome;
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::Record;
use crate::frame::subject_index;
use crate::frame::subject_index::Subject;
use crate::identity::role_mapping::RoleRules;
use crate::identity::single_sign_on::saml::ReceivedAttributes;
use crate::identity::single_sign_on::{Connection, TestLogin, TestResult};

/// The number of test logins that are kept for each connection.
const KEPT: usize = 10;

/// Records a test login: the account that the provider has described, or the reason of the failure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordTestLogin {
    pub connection: ConnectionId,
    /// The result at the provider.
    pub login: Result<Account, String>,
    /// The attributes that a SAML provider has sent.
    pub attributes: ReceivedAttributes,
}

impl Command for RecordTestLogin {
    const NAME: &'static str = "single_sign_on.record_test_login";
    type Reply = FlowOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        let connection = context.view().connection(self.connection)?.ok_or(Rejection::NotFound)?;
        let organization = connection.organization;
        let id = connection.id;
        let (email, result) = match self.login {
            Ok(mut account) => {
                Connection::clear_fault(context, id)?;
                connection.check_address(context, &mut account)?;
                let result = if account.email_verified {
                    let rules = RoleRules::of(&context.view(), organization)?;
                    TestResult::Accepted(rules.roles_of_login(&context.view(), &account.groups)?)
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
        let time = context.now;
        let attributes = self.attributes;
        let test = TestLogin { organization, connection: id, time, email, attributes, result };
        let key = (organization, (id, test.time));
        if let (Some(email), Some(expires)) = (&test.email, test.expires()) {
            subject_index::add::<TestLogin>(context, Subject::Address(email), key, expires)?;
        }
        context.put::<TestLogin>(key, &test)?;
        Ok(FlowOutcome::Tested)
    }
}
