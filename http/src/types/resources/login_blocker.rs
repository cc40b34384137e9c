//! Representation of a rule that refuses a login.

use janua_state::features::login_check::Blocker;
use janua_state::identity::applications::ApplicationBlocker;
use serde::Serialize;
use utoipa::ToSchema;

use crate::error::Code;

/// A rule that refuses a login.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LoginBlocker {
    /// The error code of the login, or `client_disabled`.
    #[schema(example = "account_suspended")]
    pub code: &'static str,
    /// Explanation of the rule, as readable text.
    #[schema(example = "The account is suspended")]
    message: &'static str,
    /// Id of the organization that has set the rule; `null` for any other rule.
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
}

impl From<Blocker> for LoginBlocker {
    fn from(blocker: Blocker) -> Self {
        let code = Code::from(&blocker.rejection);
        let message = match code {
            Code::AccountLocked => "The account is locked after too many failed attempts",
            Code::AccountSuspended => "The account is suspended",
            Code::ApprovalRequired => "The account waits for approval",
            Code::EmailNotVerified => "The user has not verified the email address",
            Code::InvalidCredentials => {
                "The password works only after the email address is verified"
            }
            Code::LoginMethodDisabled => "The user has none of the enabled login methods",
            Code::SsoRequired => "The user's organization accepts only single sign-on",
            _ => code.message(),
        };
        Self {
            code: code.as_str(),
            message,
            organization_id: blocker.organization.map(|id| id.to_string()),
        }
    }
}

impl From<ApplicationBlocker> for LoginBlocker {
    fn from(blocker: ApplicationBlocker) -> Self {
        let (code, message) = match blocker {
            ApplicationBlocker::ClientDisabled => {
                ("client_disabled", "The application is disabled")
            }
            ApplicationBlocker::AccessDenied => {
                (Code::AccessDenied.as_str(), "The application does not admit this user")
            }
            ApplicationBlocker::EmailNotVerified => (
                Code::EmailNotVerified.as_str(),
                "The application admits the user only with a verified email address",
            ),
            ApplicationBlocker::MfaRequired => (
                Code::MfaRequired.as_str(),
                "The application requires a factor that the user has not set up",
            ),
        };
        Self { code, message, organization_id: None }
    }
}
