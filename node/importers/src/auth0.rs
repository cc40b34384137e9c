//! Auth0: the bulk export of users, and the export of password hashes that its support provides.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;

use serde_json::Value;

use crate::error::Error;
use crate::export::{HiddenProtections, Sink, Source, TenantData};
use crate::input::{FileError, Input, Item, read_file, read_json};
use crate::user::{
    Code, ExportedIdentity, ExportedUser, ImportLine, ProfileField, elements, embedded_json, flag,
    has_elements, text,
};

/// The strategies of enterprise connections. Each is also the start of a user's id.
pub(crate) const ENTERPRISE_STRATEGIES: [&str; 12] = [
    "ad",
    "adfs",
    "auth0-adldap",
    "google-apps",
    "ip",
    "office365",
    "oidc",
    "okta",
    "pingfederate",
    "samlp",
    "sharepoint",
    "waad",
];

/// The fields of the profile.
const PROFILE_FIELDS: [(&str, ProfileField); 7] = [
    ("email", ProfileField::Email),
    ("username", ProfileField::Username),
    ("given_name", ProfileField::Names),
    ("phone_number", ProfileField::PhoneNumber),
    ("picture", ProfileField::Avatar),
    ("user_metadata", ProfileField::Metadata),
    ("app_metadata", ProfileField::AppMetadata),
];

/// The fields of a user that the import carries, and those that are harmless to lose.
const KNOWN_FIELDS: [&str; 33] = [
    "_id",
    "_ID",
    "alt_id",
    "app_metadata",
    "blocked",
    "connection",
    "created_at",
    "email",
    "email_verified",
    "family_name",
    "given_name",
    "id",
    "identifiers",
    "identities",
    "last_ip",
    "last_login",
    "last_password_reset",
    "logins_count",
    "multifactor",
    "multifactor_last_modified",
    "name",
    "password_hash",
    "password_set_date",
    "passwordHash",
    "phone_number",
    "phone_verified",
    "picture",
    "tenant",
    "updated_at",
    "user_id",
    "user_metadata",
    "username",
    "version",
];

#[derive(Default)]
pub struct Auth0 {
    /// The hashes of `--passwords`, by the id of their user.
    hashes: HashMap<String, String>,
    has_users: bool,
    has_hashes_as_users: bool,
    files: Vec<ShownFields>,
}

/// The fields that at least one user of a file has. An export has only the requested fields.
#[derive(Default)]
struct ShownFields {
    has_multifactor: bool,
    has_blocked: bool,
    profile: BTreeSet<ProfileField>,
}

impl Auth0 {
    pub fn new(passwords: Option<&Path>) -> Result<Self, Error> {
        let mut hashes = HashMap::new();
        let mut add = |item| {
            let (Item::Object(record) | Item::Element(record)) = item;
            let id = hash_owner(&record);
            let id =
                id.ok_or_else(|| FileError::new("is not Auth0's export of password hashes"))?;
            hashes.extend(hash(&record).map(|hash| (id, hash)));
            Ok(())
        };
        if let Some(path) = passwords {
            read_file(path, |input| read_json(input, &[], &mut add))?;
        }
        Ok(Self { hashes, ..Self::default() })
    }

    fn user(&self, id: String, record: &Value) -> ExportedUser {
        let mut user = ExportedUser::from(ImportLine {
            email: text(&record["email"]),
            email_verified: flag(&record["email_verified"]),
            first_name: text(&record["given_name"]),
            last_name: text(&record["family_name"]),
            phone_number: text(&record["phone_number"]),
            phone_verified: flag(&record["phone_verified"]),
            avatar: text(&record["picture"]),
            created_at: text(&record["created_at"]),
            suspended: flag(&record["blocked"]),
            username: text(&record["username"]),
            metadata: embedded_json(&record["user_metadata"]),
            app_metadata: embedded_json(&record["app_metadata"]),
            external_id: id,
            ..ImportLine::default()
        });
        user.note_unread(record, &KNOWN_FIELDS);
        user.shows_identities = record.get("identities").is_some();
        user.set_full_name(text(&record["name"]));
        if has_elements(&embedded_json(&record["multifactor"])) {
            user.lose_factor(
                "The bulk export has no secrets of second factors; Auth0's support exports them",
            );
        }
        let mut has_password = false;
        let ids = account_ids(&user.line.external_id, record);
        user.has_only_enterprise_identities = ids.iter().all(|id| {
            id.split_once('|')
                .is_some_and(|(strategy, _)| ENTERPRISE_STRATEGIES.contains(&strategy))
        });
        for id in ids {
            match id.split('|').collect::<Vec<_>>().as_slice() {
                ["auth0", ..] => {
                    has_password = true;
                    let present = user.line.password_hash.take();
                    user.line.password_hash = present.or_else(|| self.hashes.get(&id).cloned());
                }
                ["email" | "sms", ..] | [] | [_] => {}
                [provider, subject] => {
                    let mut identity = ExportedIdentity::new(provider, Some((*subject).into()));
                    identity.names.extend(connection(record, provider));
                    user.identities.push(identity);
                }
                // An enterprise or custom connection puts its name in front of the subject.
                [provider, connection, subject @ ..] => user.identities.push(ExportedIdentity {
                    names: vec![(*connection).into(), (*provider).into()],
                    subject: Some(subject.join("|")),
                }),
            }
        }
        user.line.has_password = (user.shows_identities && !has_password).then_some(false);
        if has_password && user.line.password_hash.is_none() {
            user.add_problem(Code::PasswordLost, "--passwords has no hash for this user");
        }
        user
    }
}

impl Source for Auth0 {
    fn read(&mut self, input: Input, sink: &mut Sink<'_>) -> Result<(), FileError> {
        let file = self.files.len();
        let mut shown = ShownFields::default();
        read_json(input, &[], |item| {
            let (Item::Object(record) | Item::Element(record)) = item;
            if let Some(id) = hash_owner(&record) {
                self.has_hashes_as_users = true;
                sink(user_of_hash(id, &record));
                return Ok(());
            }
            let id = text(&record["user_id"]).or_else(|| text(&record["Id"]));
            let id = id.ok_or_else(|| {
                FileError::new("is not an export of Auth0: a user has neither `user_id` nor `Id`")
            })?;
            self.has_users = true;
            let record = with_api_names(record);
            let user = self.user(id, &record);
            shown.has_multifactor |= record.get("multifactor").is_some();
            shown.profile.extend(ProfileField::present_in(&record, &PROFILE_FIELDS));
            shown.has_blocked |= !user.line.suspended.is_null();
            sink(ExportedUser { file, ..user });
            Ok(())
        })?;
        self.files.push(shown);
        Ok(())
    }

    fn finish(&mut self) -> Result<TenantData, &'static str> {
        if self.has_users && self.has_hashes_as_users {
            return Err("beside the bulk export, name the export of hashes with --passwords");
        }
        // Auth0 omits a field without a value, so a file without bans looks like one that has not requested them.
        let remedy = if self.has_hashes_as_users {
            "Import Auth0's bulk export of users with the fields `blocked` and `multifactor`, and name the hashes with --passwords"
        } else {
            "Request the fields `blocked` and `multifactor` in the bulk export. Auth0 omits them where they are empty, so each file needs a blocked user and one with a second factor; test users suffice"
        };
        let hides_bans = self.files.iter().any(|shown| !shown.has_blocked);
        let hides_factors = self.files.iter().any(|shown| !shown.has_multifactor);
        let hidden = HiddenProtections::of(hides_bans, hides_factors, remedy);
        Ok(TenantData { hidden, ..TenantData::default() })
    }

    /// Auth0 omits a requested field for the users who have no value.
    fn complete(&self, user: &mut ExportedUser) {
        let Some(shown) = self.files.get(user.file) else { return };
        user.shown_fields = shown.profile.iter().copied().collect();
        if shown.has_multifactor && !user.has_lost_all_factors() {
            user.line.has_totp = Some(false);
        }
    }
}

/// Converts the names of the export extension (`Given Name`) to those of the API (`given_name`).
fn with_api_names(record: Value) -> Value {
    let Value::Object(fields) = record else { return record };
    fields.into_iter().map(|(name, value)| (name.to_lowercase().replace(' ', "_"), value)).collect()
}

/// The user's id, and those of the linked accounts: `provider|subject`.
fn account_ids(id: &str, record: &Value) -> Vec<String> {
    let mut ids = vec![id.to_owned()];
    for identity in elements(&embedded_json(&record["identities"])) {
        if let Some((provider, subject)) =
            text(&identity["provider"]).zip(text(&identity["user_id"]))
        {
            let id = format!("{provider}|{subject}");
            if !ids.contains(&id) {
                ids.push(id);
            }
        }
    }
    ids
}

/// The name of the user's connection to a provider.
fn connection(record: &Value, provider: &str) -> Option<String> {
    let identity = elements(&record["identities"]).iter().find(|one| one["provider"] == provider);
    text(&identity.unwrap_or(record)["connection"])
}

/// The id of the user to whom a record of the hash export belongs.
fn hash_owner(record: &Value) -> Option<String> {
    let id = [&record["alt_id"], &record["_id"]["$oid"], &record["_ID"]["$oid"]]
        .into_iter()
        .find_map(text)?;
    Some(format!("auth0|{id}"))
}

fn hash(record: &Value) -> Option<String> {
    text(&record["passwordHash"]).or_else(|| text(&record["password_hash"]))
}

fn user_of_hash(id: String, record: &Value) -> ExportedUser {
    let identifier = |field: &str, kind: &str| {
        let identifiers = elements(&record["identifiers"]);
        let found = identifiers.iter().find(|one| one["type"] == field).unwrap_or(&Value::Null);
        match text(&record[field]) {
            Some(value) => (Some(value), flag(&record[format!("{kind}_verified")])),
            None => (text(&found["value"]), flag(&found["verified"])),
        }
    };
    let (email, email_verified) = identifier("email", "email");
    let (phone_number, phone_verified) = identifier("phone_number", "phone");
    let mut user = ExportedUser::from(ImportLine {
        external_id: id,
        email,
        username: identifier("username", "username").0,
        email_verified,
        phone_number,
        phone_verified,
        password_hash: hash(record),
        suspended: flag(&record["blocked"]),
        ..ImportLine::default()
    });
    user.note_unread(record, &KNOWN_FIELDS);
    user
}
