//! Response to an import.

use janua_http::error::{Code, Detail, Error};
use janua_identity::users::EMAIL_REQUIRED;
use janua_state::features::accounts::import::{ImportLoss, ImportOutcome, ImportResult};
use janua_state::frame::command::Rejection;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Maximum number of errors in the response. Further errors are only counted.
const MAX_ERRORS: usize = 1000;

const UNAPPLIED: &str =
    "The account is suspended, because it keeps values that the source may have replaced";

/// The things that a reset ends, by the types of their events.
const ENDED: [(&str, &str); 12] = [
    ("access_key.revoked", "access keys"),
    ("organization.connection_updated", "connections (disabled)"),
    ("organization.invite_revoked", "invitations"),
    ("organization.scim_token_revoked", "SCIM tokens"),
    ("organization.setup_link_revoked", "setup links"),
    ("session.revoked", "sessions"),
    ("user.mfa_disabled", "the authenticator app"),
    ("user.oauth_unlinked", "linked accounts"),
    ("user.passkey_removed", "passkeys"),
    ("user.password_removed", "the password"),
    ("user.updated", "the phone number"),
    ("webhook.disabled", "webhooks (disabled)"),
];

/// Result of an import. If the API key expires or is revoked during the import, the request fails
/// with 401. Lines that were imported before remain.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct Imported {
    /// Number of lines that were imported, also without a change.
    #[schema(example = 249)]
    imported: u64,
    /// Number of lines that were not imported.
    #[schema(example = 1)]
    failed: u64,
    /// Errors of the lines; at most 1,000. A user with an invalid field of the profile is imported
    /// without this field.
    errors: Vec<ImportError>,
    /// The result of each line, with `report`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    results: Option<Vec<ImportedLine>>,
}

/// A line, or a field of it, that was not imported.
#[derive(Clone, Serialize, Deserialize, ToSchema)]
pub struct ImportError {
    /// Line number, starting at 1.
    #[schema(example = 17)]
    line: u64,
    /// Error code, as in the error responses of the API, or `differs` for a line that needs `overwrite`,
    /// `account_reset`, `membership_lost`, `second_factor_lost`, `sso_lost` or `still_suspended`.
    #[schema(example = "email_already_exists")]
    code: String,
    /// The reason. It begins with the name of the field if the user was imported without it.
    #[schema(example = "Another account has this address; change or delete it, and import again")]
    message: String,
}

/// Result of one line.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ImportedLine {
    /// Line number, starting at 1.
    #[schema(example = 17)]
    line: u64,
    /// Id of the user, permission, organization or role. It is null for a failed line, and for one that a dry run would create.
    #[schema(example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: Option<String>,
    #[schema(inline)]
    result: LineResult,
    /// True if the account is suspended after the line; otherwise absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    suspended: Option<bool>,
    /// True if the account has an authenticator app after the line; otherwise absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    mfa_enabled: Option<bool>,
    /// True if the account had signed in before the line; otherwise absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    signed_in: Option<bool>,
    /// All errors of the line.
    errors: Vec<ImportError>,
}

/// Effect of a line: `created`, `updated`, `unchanged`, or `failed` if not imported.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum LineResult {
    Created,
    Updated,
    Unchanged,
    Failed,
}

impl Imported {
    pub fn new(has_results: bool) -> Self {
        Self { imported: 0, failed: 0, errors: Vec::new(), results: has_results.then(Vec::new) }
    }

    /// Adds the outcome of a valid line. `losses` are its fields that were left out.
    pub fn add_outcome(&mut self, line: u64, outcome: ImportOutcome, losses: Vec<Detail>) {
        let result = match outcome.result {
            ImportResult::Created => LineResult::Created,
            ImportResult::Updated => LineResult::Updated,
            ImportResult::Unchanged => LineResult::Unchanged,
            ImportResult::EmailTaken => {
                let message =
                    "Another account has this address; change or delete it, and import again";
                return self.add_failure(line, &Error::new(Code::EmailAlreadyExists, message));
            }
            ImportResult::UsernameTaken => {
                return self.add_failure(line, &Code::UsernameTaken.into());
            }
            ImportResult::EmailRequired => {
                let detail = Detail::new("email", EMAIL_REQUIRED);
                return self.add_failure(line, &Error::invalid(vec![detail]));
            }
            ImportResult::EntryTaken => {
                let detail = Detail::new("ldapId", "belongs to another imported user");
                return self.add_failure(line, &Error::invalid(vec![detail]));
            }
            ImportResult::ExternalIdTaken => {
                let detail = Detail::new("externalId", "belongs to another account");
                return self.add_failure(line, &Error::invalid(vec![detail]));
            }
            ImportResult::PasskeyTaken => {
                let detail = Detail::new("passkeys", "has a passkey of another account");
                return self.add_failure(line, &Error::invalid(vec![detail]));
            }
            ImportResult::Rejected(Rejection::OrganizationIdTaken) => {
                let detail = Detail::new("id", "belongs to another organization");
                return self.add_failure(line, &Error::invalid(vec![detail]));
            }
            ImportResult::Rejected(rejection) => return self.add_failure(line, &rejection.into()),
            ImportResult::Deleted => {
                let message = "The user was deleted after an earlier import, and is not restored";
                return self.add_failure(line, &Error::new(Code::ResourceNotFound, message));
            }
        };
        let errors = losses.into_iter().map(|loss| self.list(line, &Error::invalid(vec![loss])));
        let mut errors: Vec<_> = errors.collect();
        for (code, message) in outcome.losses.into_iter().map(describe) {
            errors.push(self.push(ImportError { line, code: code.into(), message }));
        }
        self.imported += 1;
        let id = outcome.user.map(|id| id.to_string()).or(outcome.resource);
        let [suspended, mfa_enabled, signed_in] =
            [outcome.is_suspended, outcome.has_app, outcome.has_signed_in]
                .map(|is_set| is_set.then_some(true));
        self.report(ImportedLine { line, id, result, suspended, mfa_enabled, signed_in, errors });
    }

    /// Adds a line that was not imported.
    pub fn add_failure(&mut self, line: u64, error: &Error) {
        let errors = vec![self.count_failure(line, error)];
        self.report(ImportedLine {
            line,
            id: None,
            result: LineResult::Failed,
            suspended: None,
            mfa_enabled: None,
            signed_in: None,
            errors,
        });
    }

    /// Notes that a failed line has suspended its account.
    pub fn add_suspension(&mut self, line: u64) {
        let listed = self.errors.iter_mut().rfind(|error| error.line == line);
        let result = self.results.iter_mut().flatten().rfind(|result| result.line == line);
        let reported = result.and_then(|result| {
            result.suspended = Some(true);
            result.errors.first_mut()
        });
        for error in listed.into_iter().chain(reported) {
            error.message += &format!(". {UNAPPLIED}");
        }
    }

    /// Adds a line that was not imported, without an entry in `results`.
    pub fn count_failure(&mut self, line: u64, error: &Error) -> ImportError {
        self.failed += 1;
        self.list(line, error)
    }

    /// Sorts the lists by line.
    pub fn sort(&mut self) {
        self.errors.sort_by_key(|error| error.line);
        if let Some(results) = &mut self.results {
            results.sort_by_key(|result| result.line);
        }
    }

    fn list(&mut self, line: u64, error: &Error) -> ImportError {
        self.push(ImportError {
            line,
            code: error.code().as_str().into(),
            message: error.in_one_line(),
        })
    }

    fn push(&mut self, error: ImportError) -> ImportError {
        if self.errors.len() < MAX_ERRORS {
            self.errors.push(error.clone());
        }
        error
    }

    fn report(&mut self, line: ImportedLine) {
        if let Some(results) = &mut self.results {
            results.push(line);
        }
    }
}

/// Returns the code and the message of a loss.
fn describe(loss: ImportLoss) -> (&'static str, String) {
    let list = |first: &str, count: u32| match count {
        1 => format!("{first} is"),
        _ => format!("{first} and {} more are", count - 1),
    };
    let message = match loss {
        ImportLoss::Differs(events) => {
            let events = Vec::from_iter(events).join(", ");
            let effect = if events.is_empty() { events } else { format!(" ({events})") };
            return (
                "differs",
                format!("The line differs from Janua, and only `overwrite` applies it{effect}"),
            );
        }
        ImportLoss::Unapplied => UNAPPLIED.into(),
        ImportLoss::Reset(events) => {
            let names = events.iter().map(|event| {
                let known = ENDED.iter().find(|(name, _)| *name == event.as_str());
                known.map_or(event.as_str(), |(_, words)| *words)
            });
            let ended = Vec::from_iter(names).join(", ");
            let message =
                format!("The credentials have changed, so the account is reset. Ended: {ended}");
            return ("account_reset", message);
        }
        ImportLoss::ImportedFactor => {
            let message = "The reset has ended a second factor of an earlier import, because the line does not state it";
            return ("second_factor_lost", message.into());
        }
        ImportLoss::Joining(domain, reason) => {
            format!(
                "domains: autoJoin of {domain} stays off: {}",
                Error::from(reason).in_one_line()
            )
        }
        ImportLoss::Release => {
            let message = "The account stays suspended, although its line has no cause; no import reactivates an account";
            return ("still_suspended", message.into());
        }
        ImportLoss::Passkeys => {
            let message = "passkeys: are for another relying party id than the tenant's webauthn.rpId, and are left out";
            return ("second_factor_lost", message.into());
        }
        ImportLoss::Identity(provider) => {
            format!(
                "identities: {provider} is not a provider of the tenant, or another user has the identity"
            )
        }
        ImportLoss::Group(id) => {
            format!("groupIds: {id} is missing, managed by a directory, or one too many")
        }
        ImportLoss::RolesByGroups(organization) => {
            format!(
                "memberships.{organization}: stays as it is, because groups decide the member's roles"
            )
        }
        ImportLoss::Slug(slug) => {
            format!("slug: another organization has it, so the slug is {slug}")
        }
        ImportLoss::RoleName(name) => {
            format!("name: is that of another role, so the name is {name}")
        }
        ImportLoss::Domain(domain, Rejection::DomainTaken) => {
            format!(
                "domains: {domain} stays unverified, because another organization has verified it"
            )
        }
        ImportLoss::Domain(domain, reason) => {
            format!("domains: {domain} is left out: {}", Error::from(reason).in_one_line())
        }
        ImportLoss::Permissions { organization, first, count } => {
            let path = organization.map(|id| format!("memberships.{id}.")).unwrap_or_default();
            format!("{path}permissions: {} unknown, and left out", list(first.as_str(), count))
        }
        ImportLoss::Roles { organization, first, count } => {
            format!(
                "memberships.{organization}.roles: {} unknown or beyond the limit, and left out",
                list(first.as_str(), count)
            )
        }
        ImportLoss::MappedRoles { first, count } => {
            format!("roleMapping: {} unknown, and left out", list(first.as_str(), count))
        }
        ImportLoss::RoleMapping(reason) => {
            format!("roleMapping: is left out: {}", Error::from(reason).in_one_line())
        }
        ImportLoss::Membership(organization, reason) => {
            let reason = match reason {
                Rejection::OrganizationNotFound => "no organization has this formerId".into(),
                Rejection::RoleNotFound => "it has no known role".into(),
                Rejection::TooMany => "the user has the maximum number of organizations".into(),
                other => Error::from(other).in_one_line(),
            };
            return (
                "membership_lost",
                format!("memberships.{organization}: is left out, because {reason}"),
            );
        }
        ImportLoss::SingleSignOn => {
            let message = "ssoOnly: the account is suspended, because no organization with ssoRequired has verified its domain";
            return ("sso_lost", message.into());
        }
    };
    (Code::ValidationError.as_str(), message)
}
