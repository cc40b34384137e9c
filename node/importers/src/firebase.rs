//! Firebase: the JSON or CSV file of `firebase auth:export`.

use std::io::Read;
use std::path::Path;

use serde_json::Value;

use crate::error::Error;
use crate::export::{HiddenProtections, Sink, Source, TenantData};
use crate::firebase_csv;
use crate::input::{FileError, Input, Item, next_visible_byte, read_file, read_json};
use crate::user::{
    Code, ExportedIdentity, ExportedUser, ImportLine, ProfileField, elements, embedded_json, flag,
    has_elements, text, time,
};

/// The word `REDACTED` in Base64. An export has it if its author may not read hashes.
const REDACTED: &str = "UkVEQUNURUQ=";

/// The fields of a user that the import carries, and those that are harmless to lose.
const KNOWN_FIELDS: [&str; 19] = [
    "createdAt",
    "customAttributes",
    "disabled",
    "displayName",
    "email",
    "emailVerified",
    "lastLoginAt",
    "lastRefreshAt",
    "lastSignedInAt",
    "localId",
    "mfaInfo",
    "passwordHash",
    "passwordUpdatedAt",
    "phoneNumber",
    "photoUrl",
    "providerUserInfo",
    "salt",
    "validSince",
    "version",
];

/// The parameters of Firebase's variant of scrypt.
pub struct HashConfig {
    pub signer_key: String,
    pub salt_separator: String,
    pub rounds: u32,
    pub memory_cost: u32,
}

impl HashConfig {
    /// Parses `hash_config { name: value, … }`.
    fn parse(text: &str) -> Option<Self> {
        let is_separator = |letter: char| letter.is_whitespace() || ":,{}\"'".contains(letter);
        let words: Vec<_> = text.split(is_separator).filter(|word| !word.is_empty()).collect();
        let value = |name: &str| words.windows(2).find(|pair| pair[0] == name).map(|pair| pair[1]);
        if value("algorithm").is_some_and(|name| name != "SCRYPT") {
            return None;
        }
        Some(Self {
            signer_key: value("base64_signer_key")?.into(),
            salt_separator: value("base64_salt_separator")?.into(),
            rounds: value("rounds")?.parse().ok()?,
            memory_cost: value("mem_cost")?.parse().ok()?,
        })
    }

    /// Writes a hash with its parameters, as the node reads it.
    pub fn encode(&self, salt: &str, hash: &str) -> String {
        let Self { signer_key, salt_separator, rounds, memory_cost } = self;
        let parameters =
            format!("v=1,n={memory_cost},r={rounds},p=1,ss={salt_separator},sk={signer_key}");
        // The API of Firebase uses the URL-safe alphabet.
        format!("$fbscrypt${parameters}${salt}${hash}").replace('-', "+").replace('_', "/")
    }
}

pub struct Firebase {
    config: Option<HashConfig>,
    /// True if the number of users is checked. Only that reveals a forged row of a CSV file.
    is_counted: bool,
    has_csv: bool,
    /// True after the JSON file of `auth:export`, which has no filter and closes its list only after the last user.
    has_all_users: bool,
}

impl Firebase {
    pub fn new(config: Option<&Path>, is_counted: bool) -> Result<Self, Error> {
        let parse = |mut input: Input| {
            let mut text = String::new();
            input.read_to_string(&mut text)?;
            HashConfig::parse(&text).ok_or_else(|| {
                FileError::new(
                    "needs the algorithm SCRYPT, base64_signer_key, base64_salt_separator, rounds and mem_cost",
                )
            })
        };
        Ok(Self {
            config: config.map(|path| read_file(path, parse)).transpose()?,
            is_counted,
            has_csv: false,
            has_all_users: false,
        })
    }

    fn user(&self, record: &Value) -> Result<ExportedUser, FileError> {
        let phone_number = text(&record["phoneNumber"]);
        let mut user = ExportedUser::from(ImportLine {
            external_id: text(&record["localId"]).ok_or_else(other_format)?,
            email: text(&record["email"]),
            email_verified: flag(&record["emailVerified"]),
            // Firebase stores a number only after it has been verified.
            phone_verified: phone_number.as_ref().map(|_| true).into(),
            phone_number,
            avatar: text(&record["photoUrl"]),
            created_at: time(&record["createdAt"]),
            suspended: flag(&record["disabled"]),
            has_totp: (!has_elements(&record["mfaInfo"])).then_some(false),
            app_metadata: embedded_json(&record["customAttributes"]),
            ..ImportLine::default()
        });
        user.shown_fields = vec![
            ProfileField::Names,
            ProfileField::PhoneNumber,
            ProfileField::Avatar,
            ProfileField::AppMetadata,
        ];
        user.note_unread(record, &KNOWN_FIELDS);
        user.shows_identities = true;
        user.set_full_name(text(&record["displayName"]));
        match (text(&record["passwordHash"]).as_deref(), &self.config) {
            // Firebase exports only its own kind of hashes, and lists the provider `password` for the others.
            (None, _) => {
                let accounts = elements(&record["providerUserInfo"]);
                let has_other_hash = accounts.iter().any(|it| it["providerId"] == "password");
                user.line.has_password = (!has_other_hash).then_some(false);
            }
            (Some(REDACTED), _) => {
                let message = "The hash is redacted; export with the permission firebaseauth.configs.getHashConfig";
                user.add_problem(Code::PasswordLost, message);
            }
            (Some(hash), Some(config)) => {
                let salt = text(&record["salt"]).unwrap_or_default();
                user.line.password_hash = Some(config.encode(&salt, hash));
            }
            (Some(_), None) => {
                return Err(FileError::new("has password hashes, which need --hash-config"));
            }
        }
        for account in elements(&record["providerUserInfo"]) {
            match account["providerId"].as_str() {
                None | Some("password" | "phone") => {}
                Some(name) => {
                    user.identities.push(ExportedIdentity::new(name, text(&account["rawId"])))
                }
            }
        }
        if has_elements(&record["mfaInfo"]) {
            user.lose_factor("Firebase exports no secrets of second factors");
        }
        Ok(user)
    }

    fn read_csv(&self, input: Input, sink: &mut Sink<'_>) -> Result<(), FileError> {
        firebase_csv::read(input, |record, is_unambiguous| {
            let mut user = self.user(&record)?;
            // The CSV file shows neither second factors nor custom claims.
            user.line.has_totp = None;
            user.shown_fields.retain(|field| *field != ProfileField::AppMetadata);
            if !is_unambiguous {
                let message =
                    "The row has a comma, quote or line break that moves its cells; export as JSON";
                user.add_problem(Code::ValidationError, message);
            }
            sink(user);
            Ok(())
        })?;
        if !self.is_counted {
            return Err(FileError::new(
                "is CSV, in which users can forge rows; export as JSON, \
                or pass the number of exported accounts as --expect-users",
            ));
        }
        Ok(())
    }
}

impl Source for Firebase {
    fn read(&mut self, mut input: Input, sink: &mut Sink<'_>) -> Result<(), FileError> {
        if !matches!(next_visible_byte(&mut input)?, Some(b'{' | b'[')) {
            self.has_csv = true;
            return self.read_csv(input, sink);
        }
        read_json(input, &["users"], |item| match item {
            Item::Element(record) => self.user(&record).map(&mut *sink),
            Item::Object(file) if file["users"].is_array() && file["realm"].is_null() => {
                self.has_all_users = true;
                Ok(())
            }
            Item::Object(_) => Err(other_format()),
        })
    }

    fn finish(&mut self) -> Result<TenantData, &'static str> {
        let remedy = "Import the JSON file of `firebase auth:export users.json`";
        let hidden = HiddenProtections::of(false, self.has_csv, remedy);
        Ok(TenantData { hidden, has_all_users: self.has_all_users, ..TenantData::default() })
    }
}

fn other_format() -> FileError {
    FileError::new("is not an export of Firebase: it needs `users`, each with `localId`")
}
