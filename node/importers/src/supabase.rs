//! Supabase: a `pg_dump` of the schema `auth`, or a CSV file of `auth.users`.

use std::collections::{BTreeSet, HashMap};

use janua_base::timestamp::Timestamp;
use janua_services::clock::{Clock, SystemClock};
use serde_json::Value;

use crate::export::{HiddenProtections, Sink, Source, TenantData};
use crate::input::{FileError, Input, peek_line, read_csv};
use crate::pg_dump;
use crate::user::{
    Code, DELETED, ExportedIdentity, ExportedUser, ImportLine, ProfileField, elements,
    embedded_json, text,
};

const USERS: &str = "auth.users";
const IDENTITIES: &str = "auth.identities";
const FACTORS: &str = "auth.mfa_factors";

/// Providers that stand for Supabase's own login methods.
const OWN_PROVIDERS: [&str; 3] = ["email", "phone", "anonymous"];

/// The columns of the profile.
const PROFILE_FIELDS: [(&str, ProfileField); 5] = [
    ("phone", ProfileField::PhoneNumber),
    ("raw_user_meta_data", ProfileField::Names),
    ("raw_user_meta_data", ProfileField::Avatar),
    ("raw_user_meta_data", ProfileField::Metadata),
    ("raw_app_meta_data", ProfileField::AppMetadata),
];

/// The fields of a user that the import carries, and those that are harmless to lose.
const KNOWN_FIELDS: [&str; 31] = [
    "aud",
    "banned_until",
    "confirmation_sent_at",
    "confirmation_token",
    "confirmed_at",
    "created_at",
    "deleted_at",
    "email",
    "email_change_confirm_status",
    "email_change_sent_at",
    "email_change_token_current",
    "email_change_token_new",
    "email_confirmed_at",
    "encrypted_password",
    "id",
    "instance_id",
    "invited_at",
    "is_anonymous",
    "is_sso_user",
    "last_sign_in_at",
    "phone",
    "phone_change_sent_at",
    "phone_change_token",
    "phone_confirmed_at",
    "raw_app_meta_data",
    "raw_user_meta_data",
    "reauthentication_sent_at",
    "reauthentication_token",
    "recovery_sent_at",
    "recovery_token",
    "updated_at",
];

pub struct Supabase {
    now: Timestamp,
    /// True if a user lacks the column `banned_until`.
    hides_bans: bool,
    /// True if a complete dump has `auth.users`.
    has_all_users: bool,
    /// The tables that the files contain.
    tables: BTreeSet<&'static str>,
    /// Pairs of provider and subject, by the id of the user.
    identities: HashMap<String, Vec<(String, Option<String>)>>,
    /// The verified factors, by the id of the user. Only an authenticator app has a secret.
    factors: HashMap<String, Vec<Option<String>>>,
}

impl Source for Supabase {
    fn read(&mut self, input: Input, sink: &mut Sink<'_>) -> Result<(), FileError> {
        let (first_line, input) = peek_line(input)?;
        let mut names = first_line.split(',').map(|name| name.trim().trim_matches('"'));
        if names.clone().all(|name| !name.contains(' ')) && names.any(|name| name == "id") {
            self.tables.insert(USERS);
            return read_csv(input, &["id", "email", "encrypted_password"], |row| {
                self.hides_bans |= row.get("banned_until").is_none();
                sink(self.user(&without_null_texts(row)));
                Ok(())
            });
        }
        let pg_dump::Dump { tables, is_complete } =
            pg_dump::read(input, &[USERS, IDENTITIES, FACTORS], |table, row| match table {
                USERS => {
                    self.hides_bans |= row.get("banned_until").is_none();
                    sink(self.user(&row));
                }
                IDENTITIES => self.add_identity(&row),
                _ => self.add_factor(&row),
            })?;
        self.has_all_users |= is_complete && tables.contains(USERS);
        self.tables.extend(&tables);
        if tables.is_empty() {
            return Err(FileError::new(
                "is not an export of Supabase: it has no data of auth.users",
            ));
        }
        Ok(())
    }

    fn finish(&mut self) -> Result<TenantData, &'static str> {
        if !self.tables.contains(USERS) {
            return Err("no file has the table auth.users");
        }
        let remedy =
            "Import a complete pg_dump of auth.users, auth.identities and auth.mfa_factors";
        let hidden = HiddenProtections::of(self.hides_bans, !self.tables.contains(FACTORS), remedy);
        Ok(TenantData { hidden, has_all_users: self.has_all_users, ..TenantData::default() })
    }

    fn complete(&self, user: &mut ExportedUser) {
        let id = user.line.external_id.clone();
        for (provider, subject) in self.identities.get(&id).into_iter().flatten() {
            user.identities
                .retain(|known| known.subject.is_some() || known.names != [provider.as_str()]);
            user.identities.push(ExportedIdentity::new(provider, subject.clone()));
        }
        user.shows_identities = self.tables.contains(IDENTITIES);
        user.line.has_totp = self.tables.contains(FACTORS).then_some(false);
        for secret in self.factors.get(&id).into_iter().flatten() {
            match secret {
                Some(secret) => user.add_totp(secret.parse()),
                None => user.lose_factor("Passkeys and SMS factors cannot be imported"),
            }
        }
    }
}

impl Default for Supabase {
    fn default() -> Self {
        let now = SystemClock::default().now();
        Self {
            now,
            hides_bans: false,
            has_all_users: false,
            tables: BTreeSet::new(),
            identities: HashMap::new(),
            factors: HashMap::new(),
        }
    }
}

impl Supabase {
    fn user(&self, row: &Value) -> ExportedUser {
        let metadata = embedded_json(&row["raw_user_meta_data"]);
        let app_metadata = embedded_json(&row["raw_app_meta_data"]);
        let first = |names: &[&str]| names.iter().find_map(|name| text(&metadata[name]));
        let is_set = |column: &str| row.get(column).map(|time| text(time).is_some());
        let phone_number =
            text(&row["phone"]).map(|number| format!("+{}", number.trim_start_matches('+')));
        let mut user = ExportedUser::from(ImportLine {
            external_id: text(&row["id"]).unwrap_or_default(),
            email: text(&row["email"]),
            email_verified: is_set("email_confirmed_at").or(is_set("confirmed_at")).into(),
            first_name: first(&["first_name", "given_name"]),
            last_name: first(&["last_name", "family_name"]),
            phone_verified: phone_number.as_ref().and(is_set("phone_confirmed_at")).into(),
            phone_number,
            avatar: first(&["avatar_url", "picture"]),
            created_at: text(&row["created_at"]).map(rfc_3339),
            password_hash: text(&row["encrypted_password"]),
            has_password: is_set("encrypted_password").filter(|is_set| !is_set),
            suspended: text(&row["banned_until"])
                .map_or(is_set("banned_until").into(), |end| self.is_banned(end)),
            ..ImportLine::default()
        });
        user.shown_fields = ProfileField::present_in(row, &PROFILE_FIELDS);
        user.note_unread(row, &KNOWN_FIELDS);
        // Every user has this role, unless the application has given them another.
        user.unread.retain(|name| name != "role" || row[name] != "authenticated");
        user.has_only_enterprise_identities =
            matches!(row["is_sso_user"].as_str(), Some("t" | "true"));
        user.set_full_name(first(&["full_name", "name"]));
        // `complete` adds the subjects. Without them, these identities are reported as lost.
        let providers = elements(&app_metadata["providers"]).iter().filter_map(Value::as_str);
        let providers = providers.filter(|name| !OWN_PROVIDERS.contains(name));
        user.identities = providers.map(|name| ExportedIdentity::new(name, None)).collect();
        (user.line.metadata, user.line.app_metadata) = (metadata, app_metadata);
        if text(&row["deleted_at"]).is_some() {
            user.line.add_cause(DELETED);
            user.add_problem(Code::Deleted, "The user is deleted");
        }
        user
    }

    /// An end that is no time stays a text, for which the node rejects the user.
    fn is_banned(&self, end: String) -> Value {
        match end.as_str() {
            "infinity" => true.into(),
            "-infinity" => false.into(),
            _ => rfc_3339(end.clone())
                .parse()
                .map_or(end.into(), |end: Timestamp| (end > self.now).into()),
        }
    }

    fn add_identity(&mut self, row: &Value) {
        let Some((user, provider)) = text(&row["user_id"]).zip(text(&row["provider"])) else {
            return;
        };
        if !OWN_PROVIDERS.contains(&provider.as_str()) {
            // Before 2024, the table had the subject in `id`.
            let subject = text(row.get("provider_id").unwrap_or(&row["id"]));
            self.identities.entry(user).or_default().push((provider, subject));
        }
    }

    fn add_factor(&mut self, row: &Value) {
        if let Some(user) = text(&row["user_id"]).filter(|_| row["status"] == "verified") {
            let secret =
                (row["factor_type"] == "totp").then(|| text(&row["secret"]).unwrap_or_default());
            self.factors.entry(user).or_default().push(secret);
        }
    }
}

/// The dashboard writes a missing value as `null`.
fn without_null_texts(mut row: Value) -> Value {
    for value in row.as_object_mut().into_iter().flat_map(|cells| cells.values_mut()) {
        if value.as_str().is_some_and(|text| text.eq_ignore_ascii_case("null")) {
            *value = Value::Null;
        }
    }
    row
}

/// Completes the offset of a PostgreSQL timestamp: `2024-03-04 10:20:30+00`. One without an offset is UTC.
fn rfc_3339(time: String) -> String {
    let clock = time.get(10..).unwrap_or_default();
    match clock.rfind(['+', '-', 'Z']).map(|at| clock.len() - at) {
        None => time + "Z",
        Some(3) => time + ":00",
        Some(_) => time,
    }
}
