//! The part that the responses to all logins have in common.

use janua_base::secret::Secret;
use janua_http::response::serialize;
use janua_identity::mfa::LoginResult;
use janua_state::identity::sessions::Step;
use janua_state::identity::users::Profile;
use serde::Serialize;
use utoipa::ToSchema;

use crate::sessions::SessionTokens;

/// The open steps of a login, or the additions to its session.
#[derive(Default, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LoginProgress {
    /// Token for the next login of this device.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize::optional_secret"
    )]
    #[schema(value_type = Option<String>, nullable = false, example = "dvt_1_…")]
    device_token: Option<Secret>,
    /// True if a second factor is required. Continue with `POST /auth/login/mfa`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(super) requires_mfa: Option<bool>,
    /// Accepted second factors: `totp`, `backup_code`, `passkey`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = json!(["totp", "backup_code"]))]
    mfa_methods: Option<Vec<&'static str>>,
    /// The open steps after the second factor: `enroll_mfa`, `set_password`, `accept_terms`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = json!(["accept_terms"]))]
    requires_action: Option<Vec<&'static str>>,
    /// The version for `accept_terms`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "2027-01")]
    terms_version: Option<String>,
    /// Token for the steps of this login.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "serialize::optional_secret"
    )]
    #[schema(value_type = Option<String>, nullable = false, example = "tmp_1_…")]
    temp_token: Option<Secret>,
    /// Present and true if the password was removed because it was set before the address was
    /// verified. `POST /users/me/change-password` sets a new one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    password_removed: Option<bool>,
}

impl LoginProgress {
    /// Splits a result into the user, the session if there is one, and the rest.
    pub(crate) fn split(result: LoginResult) -> (Profile, Option<SessionTokens>, Self) {
        match result {
            LoginResult::LoggedIn(login) => {
                let device_token = login.device_token;
                let password_removed = login.password_removed.then_some(true);
                (
                    login.profile,
                    Some(login.tokens.into()),
                    Self { device_token, password_removed, ..Self::default() },
                )
            }
            LoginResult::Unfinished(login) => {
                let mut progress = Self { temp_token: Some(login.temp_token), ..Self::default() };
                for step in login.steps {
                    let action = match step {
                        Step::SecondFactor => {
                            progress.requires_mfa = Some(true);
                            progress.mfa_methods =
                                Some(login.methods.iter().map(|method| method.name()).collect());
                            break;
                        }
                        Step::EnrollMfa => "enroll_mfa",
                        Step::SetPassword => "set_password",
                        Step::AcceptTerms => {
                            progress.terms_version.clone_from(&login.terms_version);
                            "accept_terms"
                        }
                    };
                    progress.requires_action.get_or_insert_default().push(action);
                }
                (login.profile, None, progress)
            }
        }
    }

    /// Splits the first login of a new account, which may have none.
    pub(crate) fn of_new_account(result: Option<LoginResult>) -> (Option<SessionTokens>, Self) {
        result
            .map(Self::split)
            .map(|(_, session, progress)| (session, progress))
            .unwrap_or_default()
    }
}
