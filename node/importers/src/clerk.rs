//! Clerk: the CSV file of its dashboard.
//!
//! Invariant: a row without `totp_secret` never states that the user has no second factor, because the file
//! omits factors by SMS. Otherwise importing it could lift the suspension of a user whose SMS factor was
//! lost, and the password alone would sign in.

use serde_json::Value;

use crate::export::{HiddenProtections, Sink, Source, TenantData};
use crate::firebase::HashConfig;
use crate::input::{FileError, Input, read_csv};
use crate::user::{Code, ExportedUser, ImportLine, ProfileField, flag, text, time};

/// The columns of the profile.
const PROFILE_FIELDS: [(&str, ProfileField); 4] = [
    ("primary_email_address", ProfileField::Email),
    ("username", ProfileField::Username),
    ("first_name", ProfileField::Names),
    ("primary_phone_number", ProfileField::PhoneNumber),
];

/// The columns that the import carries, or reports for each user.
const KNOWN_FIELDS: [&str; 14] = [
    "banned",
    "created_at",
    "first_name",
    "id",
    "last_name",
    "password_digest",
    "password_hasher",
    "primary_email_address",
    "primary_phone_number",
    "private_metadata",
    "public_metadata",
    "totp_secret",
    "unsafe_metadata",
    "username",
];

/// The columns with all email addresses or phone numbers of a user. Only the primary ones move.
const LISTS: [&str; 4] = [
    "verified_email_addresses",
    "unverified_email_addresses",
    "verified_phone_numbers",
    "unverified_phone_numbers",
];

#[derive(Default)]
pub struct Clerk {
    hides_bans: bool,
}

impl Source for Clerk {
    fn read(&mut self, input: Input, sink: &mut Sink<'_>) -> Result<(), FileError> {
        read_csv(input, &["id", "primary_email_address"], |row| {
            self.hides_bans |= row.get("banned").is_none();
            sink(user(&row));
            Ok(())
        })
    }

    fn finish(&mut self) -> Result<TenantData, &'static str> {
        // No file shows factors by SMS.
        let hidden =
            HiddenProtections::of(self.hides_bans, true, "Add --api https://api.clerk.com");
        let mut tenant = TenantData { hidden, ..TenantData::default() };
        tenant.notes.push("second factors by SMS, passkeys, social logins and organizations: Clerk's CSV does not show them".into());
        Ok(tenant)
    }
}

fn user(row: &Value) -> ExportedUser {
    let (email, email_verified) = primary(row, "primary_email_address", "verified_email_addresses");
    let (phone_number, phone_verified) =
        primary(row, "primary_phone_number", "verified_phone_numbers");
    let mut user = ExportedUser::from(ImportLine {
        external_id: text(&row["id"]).unwrap_or_default(),
        email,
        email_verified,
        username: text(&row["username"]),
        first_name: text(&row["first_name"]),
        last_name: text(&row["last_name"]),
        phone_number,
        phone_verified,
        created_at: time(&row["created_at"]),
        suspended: flag(&row["banned"]),
        ..ImportLine::default()
    });
    user.shown_fields = ProfileField::present_in(row, &PROFILE_FIELDS);
    user.note_unread(row, &KNOWN_FIELDS);
    let primaries = [text(&row["primary_email_address"]), text(&row["primary_phone_number"])];
    user.unread
        .retain(|name| !LISTS.contains(&name.as_str()) || !primaries.contains(&text(&row[name])));
    for name in user.unread.iter_mut().filter(|name| LISTS.contains(&name.as_str())) {
        *name += " besides the primary one";
    }
    if let Some(secret) = text(&row["totp_secret"]) {
        user.add_totp(secret.parse());
    }
    if let Some(digest) = text(&row["password_digest"]) {
        let hasher = text(&row["password_hasher"]).unwrap_or_default();
        user.set_password(hash(&hasher, digest));
    } else if row.get("password_digest").is_some() {
        user.line.has_password = Some(false);
    }
    for name in ["public_metadata", "private_metadata", "unsafe_metadata"] {
        if text(&row[name]).is_some_and(|json| json != "{}") {
            user.add_problem(Code::FieldLost, format!("{name} is not imported"));
        }
    }
    user
}

/// Reads the primary address or number, and whether the list of verified ones has it.
fn primary(row: &Value, column: &str, list: &str) -> (Option<String>, Value) {
    // An apostrophe keeps spreadsheets from reading `+` as a formula. In an email address, it is a character.
    let unescaped = |text: String| if text.contains('@') { text } else { text.replace("'+", "+") };
    let cell = |name: &str| text(&row[name]).map(unescaped);
    let primary = cell(column);
    let list = cell(list).unwrap_or_default();
    let is_listed = |primary: &String| {
        // Before its `@`, an email address can contain the separator.
        let mut is_complete = true;
        list.split('|').any(|part| {
            let is_start =
                std::mem::replace(&mut is_complete, part.contains('@') || !primary.contains('@'));
            is_start && part.trim().eq_ignore_ascii_case(primary)
        })
    };
    let verified = primary.as_ref().map(is_listed).into();
    (primary, verified)
}

/// Converts a digest to a form that the node reads.
fn hash(hasher: &str, digest: String) -> Option<String> {
    let parts: Vec<_> = digest.split('$').collect();
    match (hasher, parts.as_slice()) {
        // Unlike Django's, this salt is Base64.
        ("pbkdf2_sha256", [_, iterations, salt, hash]) => {
            Some(format!("$pbkdf2-sha256${iterations}${salt}${hash}"))
        }
        ("scrypt_firebase", [hash, salt, signer_key, separator, rounds, memory]) => {
            let config = HashConfig {
                signer_key: (*signer_key).into(),
                salt_separator: (*separator).into(),
                rounds: rounds.parse().ok()?,
                memory_cost: memory.parse().ok()?,
            };
            Some(config.encode(salt, hash))
        }
        ("" | "bcrypt" | "argon2i" | "argon2id" | "phpass", _)
        | ("bcrypt_sha256_django" | "pbkdf2_sha256_django", _) => Some(digest),
        ("scrypt_werkzeug", _) => Some(digest.trim_start_matches('$').into()),
        _ => None,
    }
}
