//! The end of a flow that tests a connection.

use janua_base::ids::{ConnectionId, UserId};
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use super::{FlowOutcome, login};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::decision::{Decision, Decisions};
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
                let result = if !account.email_verified {
                    TestResult::AddressRejected
                } else if context.version()? < 4 {
                    let rules = RoleRules::of(&context.view(), organization)?;
                    TestResult::Accepted(rules.roles_of_login(&context.view(), &account.groups)?)
                } else {
                    dry_run(context, &connection, &account)?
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

/// Runs the login of an account with a connection that may still be disabled, and undoes its changes.
///
/// Decision: a hook counts as allowing the registration. Calling it would report a user who does not arrive.
fn dry_run(
    context: &mut ApplyContext<'_, '_>,
    connection: &Connection,
    account: &Account,
) -> Result<TestResult, ApplyError> {
    let random = context.seed.first_chunk().copied().map_or(0, u128::from_be_bytes);
    let new_user = UserId::new(context.now.unix_ms(), random);
    let account = Account { provider: connection.id.to_string(), ..account.clone() };
    let result = loop {
        let savepoint = context.savepoint();
        Connection { is_enabled: true, ..connection.clone() }.put(context)?;
        let result = login::roles_after_login(context, &account, new_user);
        context.roll_back(savepoint);
        match result {
            // There are at most two deciders, and each asks once.
            Err(ApplyError::Rejected(Rejection::DecisionRequired(question)))
                if context.decisions.obtained.iter().all(|(known, _)| *known != *question) =>
            {
                let allow = Decision::Allow { patch: None, allows_failure: true };
                context.decisions.obtained.push((*question, allow));
            }
            result => break result,
        }
    };
    context.login_attempt = None;
    context.decisions = Decisions::default();
    match result {
        Ok(roles) => Ok(TestResult::Accepted(roles)),
        Err(ApplyError::Rejected(rejection) | ApplyError::FailedAttempt(rejection)) => {
            let email = account.email.as_deref();
            let failure =
                connection.describe_refusal(&context.view(), email, &rejection, context.now)?;
            Ok(TestResult::Refused(failure.message))
        }
        Err(error) => Err(error),
    }
}
