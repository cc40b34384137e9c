//! Representation of a rule that refuses a login.

use janua_base::ids::OrganizationId;
use janua_state::features::login_check::{Blocker, NamedOrganization};
use janua_state::frame::command::Rejection;
use janua_state::identity::applications::ApplicationBlocker;
use serde::Serialize;
use utoipa::ToSchema;

use crate::error::Code;

/// A rule that refuses a login.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LoginBlocker {
    /// The error code of the login, `client_disabled`, `connection_failing`, `provider_disabled`, `provider_failing`,
    /// `passkey_paused`, `link_paused`, `mail_rejected`, `member_removed` or `membership_suspended`.
    #[schema(example = "account_suspended")]
    pub code: &'static str,
    /// Explanation of the rule, as readable text.
    #[schema(example = "The account is suspended")]
    message: String,
    /// Id of the organization with the rule, the connection or the directory; otherwise `null`.
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    /// Id of the failing connection. Absent for any other code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "conn_01jhmz5ajs9p9tbgc0n4d5x9xq", nullable = false)]
    connection_id: Option<String>,
    /// `scim` or `ldap`, if a directory has deactivated the user. Otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "scim", nullable = false)]
    directory: Option<&'static str>,
}

impl LoginBlocker {
    fn new(code: &'static str, message: &str, organization: Option<OrganizationId>) -> Self {
        let organization_id = organization.map(|id| id.to_string());
        Self {
            code,
            message: message.into(),
            organization_id,
            connection_id: None,
            directory: None,
        }
    }

    fn of_rule(code: Code, organization: Option<OrganizationId>) -> Self {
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
        Self::new(code.as_str(), message, organization)
    }
}

impl From<Blocker> for LoginBlocker {
    fn from(blocker: Blocker) -> Self {
        let suspended = Code::AccountSuspended.as_str();
        match blocker {
            Blocker::Rule(Rejection::PasskeyPaused, _) => {
                let message = "The user's passkeys are paused since a reset, and need a login with another method first";
                Self::new("passkey_paused", message, None)
            }
            Blocker::Rule(Rejection::LinkPaused, _) => {
                let message = "The user's linked account is paused since a reset of the password";
                Self::new("link_paused", message, None)
            }
            Blocker::DisabledProvider(name) => {
                let message = format!("The user signs in with {name}, which is off");
                Self::new("provider_disabled", &message, None)
            }
            Blocker::FailingProvider(name, cause) => {
                let message = format!("The user signs in with {name}, which is failing: {cause}");
                Self::new("provider_failing", &message, None)
            }
            Blocker::RejectedMail(status_code) => {
                let code = status_code.map(|code| format!(" ({code})")).unwrap_or_default();
                let message =
                    format!("The user needs an email, and the last one was not delivered{code}");
                Self::new("mail_rejected", &message, None)
            }
            Blocker::Rule(rejection, id) => Self::of_rule(Code::from(&rejection), id),
            Blocker::DirectoryDeactivation(organization) => {
                let name = organization.as_ref().map_or("the tenant", |one| one.name.as_str());
                let message = format!("The SCIM directory of {name} has deactivated the user");
                let id = organization.map(|one| one.id);
                Self { directory: Some("scim"), ..Self::new(suspended, &message, id) }
            }
            Blocker::LdapDeactivation => {
                let message = "The LDAP directory has deactivated the user";
                Self { directory: Some("ldap"), ..Self::new(suspended, message, None) }
            }
            Blocker::GuestDeactivation(NamedOrganization { id, name }) => {
                let message =
                    format!("The SCIM directory of {name} has deactivated the membership");
                Self {
                    directory: Some("scim"),
                    ..Self::new("membership_suspended", &message, Some(id))
                }
            }
            Blocker::Removal(NamedOrganization { id, name }) => {
                let message = format!(
                    "The user was removed from {name}, and needs an invitation to use its single sign-on"
                );
                Self::new("member_removed", &message, Some(id))
            }
            Blocker::FailingConnection(NamedOrganization { id, name }, connection, fault) => {
                let message = format!("The single sign-on of {name} is failing: {}", fault.message);
                let connection_id = Some(connection.to_string());
                Self { connection_id, ..Self::new("connection_failing", &message, Some(id)) }
            }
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
        Self::new(code, message, None)
    }
}
