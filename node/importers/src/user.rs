//! A user of an export, in the form that all sources share.

use std::collections::BTreeSet;

use janua_base::text::split_name;
use janua_base::timestamp::Timestamp;
use janua_http::request::json;
use janua_http::types::fields::{FieldValue, Metadata};
use janua_identity::mfa::{InvalidSeed, Seed};
use janua_state::frame::json::has_rounded_integer;
use janua_state::identity::groups::MAX_GROUPS_OF_USER;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Maximum length of a text of the profile. The node has lower limits for each field.
const MAX_TEXT_BYTES: usize = 4096;

/// Maximum length of the name of a required action in `suspendFor`.
const MAX_ACTION_BYTES: usize = 200;

/// Names in `suspendFor`.
const SECOND_FACTOR: &str = "second_factor";
pub const DELETED: &str = "deleted";
pub(crate) const REVIEW: &str = "review";
pub(crate) const VERIFY_EMAIL: &str = "VERIFY_EMAIL";

/// A user of an export.
#[derive(Default, Serialize, Deserialize)]
pub struct ExportedUser {
    /// Index of the file, for a source whose files can have different fields.
    pub file: usize,
    pub line: ImportLine,
    /// The id of Janua that identifies the user instead of `line.external_id`.
    pub kept_id: Option<String>,
    /// Accounts at providers, with the names that the source has for them.
    pub identities: Vec<ExportedIdentity>,
    /// True if the export would show each account at a provider.
    pub shows_identities: bool,
    /// The fields of the profile whose value the export would show. With `--overwrite`, an empty one is removed.
    pub shown_fields: Vec<ProfileField>,
    /// Name by which other parts of the export refer to the user, besides the id.
    pub username: Option<String>,
    /// Names of the user's groups.
    pub groups: Vec<String>,
    /// Values of the source that only other parts of the export explain, such as roles.
    pub assignments: Value,
    /// True if the source admits the user only after a proof of the email address.
    pub must_verify_email: bool,
    /// True if the user has identities of enterprise connections, and no other login method.
    pub has_only_enterprise_identities: bool,
    pub problems: Vec<Problem>,
    /// The fields of the source that have a value, and that nothing reads. The export counts them.
    #[serde(skip)]
    pub unread: Vec<String>,
}

/// A value of a user that the source can remove.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ProfileField {
    Email,
    Username,
    Names,
    PhoneNumber,
    Avatar,
    Locale,
    Metadata,
    AppMetadata,
}

impl ProfileField {
    /// Returns the fields whose key a record has, also without a value.
    pub(crate) fn present_in(record: &Value, keys: &[(&str, Self)]) -> Vec<Self> {
        keys.iter().filter(|(key, _)| record.get(key).is_some()).map(|(_, field)| *field).collect()
    }
}

/// A line of `POST /users/import`. The node validates its values.
///
/// Invariant: a list is set only if the export shows all of it, or for the entries of a new account. With
/// `--overwrite`, the node removes whatever a list lacks, so a partial list would delete the user's other
/// passkeys or linked accounts.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ImportLine {
    pub external_id: String,
    pub email: Option<String>,
    pub username: Option<String>,
    pub email_verified: Value,
    pub first_name: Option<String>,
    pub last_name: Option<String>,
    pub phone_number: Option<String>,
    pub phone_verified: Value,
    pub avatar: Option<String>,
    pub created_at: Option<String>,
    pub password_hash: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ldap_id: Option<String>,
    pub totp_secret: Option<String>,
    pub passkeys: Option<Vec<Value>>,
    pub suspended: Value,
    /// The causes of a suspension, except a ban.
    pub suspend_for: BTreeSet<String>,
    /// Absent if the export does not show them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub required_actions: Option<BTreeSet<String>>,
    pub metadata: Value,
    pub app_metadata: Value,
    pub identities: Option<Vec<Identity>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group_ids: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub locale: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_migration: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub has_password: Option<bool>,
    /// False if the user has no authenticator app, unless the line has its secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub has_totp: Option<bool>,
    /// Absent if the export does not show it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sso_only: Option<bool>,
    /// Only for `POST /tenant/import`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memberships: Option<Vec<Membership>>,
}

/// An entry of `memberships`.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Membership {
    pub organization: String,
    pub roles: Vec<String>,
    /// Empty, because each source grants permissions only through roles.
    pub permissions: Vec<String>,
    pub joined_at: Option<String>,
}

impl ImportLine {
    pub(crate) fn add_cause(&mut self, name: &str) {
        self.suspend_for.insert(name.into());
    }

    pub(crate) fn add_action(&mut self, name: &str) {
        self.required_actions.get_or_insert_default().insert(name.into());
    }

    /// Gives each of these fields the empty value, if it has none. An absent field would keep the value of an earlier
    /// import, such as a role in `appMetadata` that the source has taken away.
    pub fn state_empty_values(&mut self, fields: &[ProfileField]) {
        let empty_text = |text: &mut Option<String>| *text = Some(text.take().unwrap_or_default());
        let empty_object = |value: &mut Value| {
            if value.is_null() {
                *value = serde_json::json!({});
            }
        };
        for field in fields {
            match field {
                ProfileField::Email => empty_text(&mut self.email),
                ProfileField::Username => empty_text(&mut self.username),
                ProfileField::Names => {
                    empty_text(&mut self.first_name);
                    empty_text(&mut self.last_name);
                }
                ProfileField::PhoneNumber => empty_text(&mut self.phone_number),
                ProfileField::Avatar => empty_text(&mut self.avatar),
                ProfileField::Locale => empty_text(&mut self.locale),
                ProfileField::Metadata => empty_object(&mut self.metadata),
                ProfileField::AppMetadata => empty_object(&mut self.app_metadata),
            }
        }
    }

    /// The line for a rejected user, without the profile. It fails, but `--overwrite` still takes access away.
    pub fn restrictions(&self) -> Value {
        let mut line = serde_json::json!(self);
        let profile = ["email", "username", "firstName", "lastName", "avatar", "metadata"];
        if let Value::Object(fields) = &mut line {
            fields.retain(|name, value| !value.is_null() && !profile.contains(&name.as_str()));
        }
        line
    }
}

/// An account at a provider of the tenant.
#[derive(Serialize, Deserialize)]
pub struct Identity {
    pub provider: String,
    pub subject: String,
}

/// An account at a provider of the source.
#[derive(Clone, Serialize, Deserialize)]
pub struct ExportedIdentity {
    /// Names of the provider, the most specific first.
    pub names: Vec<String>,
    /// The subject, if the export has it.
    pub subject: Option<String>,
}

impl ExportedIdentity {
    pub fn new(provider: &str, subject: Option<String>) -> Self {
        Self { names: vec![provider.into()], subject }
    }
}

/// A reason for which a line is skipped, fails, or loses a value.
#[derive(Serialize, Deserialize)]
pub struct Problem {
    pub code: Code,
    pub message: String,
}

impl Problem {
    pub fn new(code: Code, message: impl Into<String>) -> Self {
        Self { code, message: message.into() }
    }
}

/// Kinds of problems. A user who is skipped or fails is reported with the first one in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Code {
    ServiceAccount,
    DirectoryUser,
    Deleted,
    NoEmail,
    EmailAlreadyExists,
    ValidationError,
    PasswordLost,
    SecondFactorLost,
    IdentityLost,
    FieldLost,
    MembershipLost,
    SsoLost,
    ConnectionLost,
    RightsGained,
    Renamed,
    NoOwner,
    AccountReset,
    StillSuspended,
    Differs,
}

impl Code {
    /// True if the user is left out on purpose.
    pub fn skips(self) -> bool {
        self <= Self::NoEmail
    }

    /// True if the user is imported without a value.
    pub fn is_loss(self) -> bool {
        self >= Self::PasswordLost
    }
}

impl From<ImportLine> for ExportedUser {
    fn from(line: ImportLine) -> Self {
        Self { line, ..Self::default() }
    }
}

impl ExportedUser {
    pub fn add_problem(&mut self, code: Code, message: impl Into<String>) {
        self.problems.push(Problem::new(code, message));
    }

    /// Sets the hash of the user's password. `None` is a hash that Janua cannot verify: the node reports its loss, and
    /// removes the password of an earlier import.
    pub fn set_password(&mut self, hash: Option<String>) {
        self.line.password_hash = Some(hash.unwrap_or_else(|| "unsupported".into()));
    }

    /// Notes each field of a record that has a value, and that the importer neither carries nor knows to be harmless.
    pub(crate) fn note_unread(&mut self, record: &Value, known: &[&str]) {
        let is_empty = |value: &Value| match embedded_json(value) {
            Value::Array(list) => list.is_empty(),
            Value::Object(fields) => fields.is_empty(),
            other => other.is_null(),
        };
        let fields = record.as_object().into_iter().flatten();
        let unread =
            fields.filter(|(name, value)| !known.contains(&name.as_str()) && !is_empty(value));
        self.unread.extend(unread.map(|(name, _)| name.clone()));
    }

    /// True if the user is skipped or has failed.
    pub fn is_rejected(&self) -> bool {
        self.problems.iter().any(|problem| !problem.code.is_loss())
    }

    /// Removes the values of the profile for which the node would reject the whole line.
    pub fn remove_unusable_values(&mut self) {
        let Self { line, problems, groups, .. } = self;
        let mut lose = |message| problems.push(Problem { code: Code::FieldLost, message });
        if groups.len() > MAX_GROUPS_OF_USER as usize {
            let lost = groups.split_off(MAX_GROUPS_OF_USER as usize).join(", ");
            lose(format!("groups: a user has at most {MAX_GROUPS_OF_USER}; without {lost}"));
        }
        for (name, text) in [
            ("username", &mut line.username),
            ("firstName", &mut line.first_name),
            ("lastName", &mut line.last_name),
            ("phoneNumber", &mut line.phone_number),
            ("avatar", &mut line.avatar),
            ("locale", &mut line.locale),
        ] {
            if text.take_if(|text| text.len() > MAX_TEXT_BYTES || text.contains('\0')).is_some() {
                lose(format!("{name}: is too long, or has invalid characters"));
            }
        }
        for (name, value) in
            [("metadata", &mut line.metadata), ("appMetadata", &mut line.app_metadata)]
        {
            if let Some(violation) = metadata_violation(name, value) {
                *value = Value::Null;
                lose(format!("{name}: {violation}"));
            }
        }
    }

    /// Splits a full name at the first space, unless the user has a name already.
    pub fn set_full_name(&mut self, name: Option<String>) {
        let ImportLine { email, phone_number, first_name, last_name, .. } = &mut self.line;
        // Some sources use the address or the number in place of a missing name.
        let is_name = |name: &String| {
            ![email.as_ref(), phone_number.as_ref()]
                .into_iter()
                .flatten()
                .any(|other| other.eq_ignore_ascii_case(name))
        };
        if let (Some(name), None, None) = (name.filter(is_name), &first_name, &last_name) {
            let (first, last) = split_name(&name);
            *first_name = Some(first.into());
            *last_name = last.map(Into::into);
        }
    }

    /// Keeps the first usable secret of an authenticator app.
    pub fn add_totp(&mut self, seed: Result<Seed, InvalidSeed>) {
        match seed {
            Ok(seed) if self.line.totp_secret.is_none() => {
                self.line.totp_secret = Some(seed.secret().expose().into());
            }
            Ok(_) => self.lose_factor("Only the first authenticator app is kept"),
            Err(_) => self.lose_factor(
                "The secret of the authenticator app is encrypted, missing or shorter than 80 bits, or has unsupported parameters",
            ),
        }
    }

    /// True if the user had a second factor, and keeps none.
    pub fn has_lost_all_factors(&self) -> bool {
        self.line.totp_secret.is_none()
            && self.problems.iter().any(|problem| problem.code == Code::SecondFactorLost)
    }

    /// Completes the causes of a suspension, for a tenant with this value of `requireVerifiedEmail`.
    pub fn complete_causes(&mut self, requires_verified_email: bool) {
        if self.line.totp_secret.is_some() {
            self.line.has_totp = None;
        }
        if self.has_lost_all_factors() {
            self.line.add_cause(SECOND_FACTOR);
        }
        let is_asked = requires_verified_email
            && self.line.email.is_some()
            && self.line.email_verified != true;
        if self.must_verify_email && !is_asked {
            self.lose_action(VERIFY_EMAIL);
        }
    }

    /// Records a required action that may keep the user out of the source, and that Janua does not demand.
    pub(crate) fn lose_action(&mut self, name: &str) {
        self.line
            .add_cause(&format!("action:{}", &name[..name.floor_char_boundary(MAX_ACTION_BYTES)]));
        let message = format!(
            "requiredActions: Janua does not ask for {name}, so the user arrives suspended"
        );
        self.add_problem(Code::FieldLost, message);
    }

    pub fn lose_factor(&mut self, message: impl Into<String>) {
        self.add_problem(Code::SecondFactorLost, message);
    }
}

/// Returns the rule that a field with metadata violates.
pub fn metadata_violation(name: &str, value: &Value) -> Option<String> {
    let fits_in_line =
        || json::decode::<Value>(format!(r#"{{"{name}":{value}}}"#).as_bytes()).is_ok();
    match value {
        Value::Null => None,
        Value::Object(object) if fits_in_line() => {
            Some(Metadata::new(object.clone()).detail(name)?.message.to_string())
        }
        _ => Some(
            "must be an object of at most 16 KiB and 63 levels, with valid texts and numbers"
                .into(),
        ),
    }
}

/// Reads a text or a number. An empty text is absent.
pub fn text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.trim().to_owned()).filter(|text| !text.is_empty()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

/// Converts a boolean that is written as text. Any other value stays as it is, and the node rejects it.
pub fn flag(value: &Value) -> Value {
    match value.as_str().map(|text| text.trim().to_ascii_lowercase()).as_deref() {
        Some("true") => true.into(),
        Some("false") => false.into(),
        Some("") => Value::Null,
        _ => value.clone(),
    }
}

/// Converts JSON that is written as text. Any other value stays as it is.
pub fn embedded_json(value: &Value) -> Value {
    match value.as_str().map(str::trim) {
        Some("") => Value::Null,
        Some(text) if has_rounded_integer(text.as_bytes()) => value.clone(),
        Some(text) => serde_json::from_str(text).unwrap_or_else(|_| value.clone()),
        None => value.clone(),
    }
}

/// Converts Unix milliseconds to RFC 3339. Any other text stays as it is.
pub fn time(value: &Value) -> Option<String> {
    text(value).map(|text| text.parse().map_or(text, |ms| Timestamp::from_unix_ms(ms).to_string()))
}

/// True if a list has an element. Any other value may stand for one.
pub fn has_elements(value: &Value) -> bool {
    !value.is_null() && value.as_array().is_none_or(|list| !list.is_empty())
}

/// The elements of a value that may be an array.
pub fn elements(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
