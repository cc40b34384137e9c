//! One line of an import: its fields, and their conversion to a user.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use garde::Validate;
use janua_base::ids::UserId;
use janua_http::error::{Detail, Error};
use janua_http::types::fields::{
    Binary, Email, Field, FieldValue, Locale, Metadata, Name, Phone, PictureUrl, Rule, Time,
    Username, Violation, email_or_username, is_provider_name, string, string_or_integer,
};
use janua_identity::mfa::Seed;
use janua_identity::passkeys::ForeignPasskey;
use janua_identity::users::{ForeignLine, ForeignUser};
use janua_services::hashing;
use janua_state::features::accounts::import::{ImportedUser, Protections};
use janua_state::identity::groups::{GroupId, MAX_GROUPS_OF_USER};
use janua_state::identity::users::{Changes, MAX_PASSKEYS, RequiredAction, User};
use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;
use utoipa::openapi::ArrayBuilder;
use utoipa::openapi::schema::{Object, Schema, SchemaType, Type};

use super::LineFormat;
use super::fields::{
    self, Fields, decode, invalid_entry, reject_unknown, retain_valid, schema_of, without_invalid,
};

const MAX_HASH_LENGTH: usize = 1024;
const MAX_IDENTITIES: usize = 20;
const MAX_CAUSES: usize = 20;
const MAX_CAUSE_BYTES: usize = 255;

/// The name in `suspendFor` that suspends only an account without a second factor.
const SECOND_FACTOR: &str = "second_factor";

/// Fields whose loss would let the wrong person sign in. A line fails if one of them is invalid.
const ESSENTIAL_FIELDS: [&str; 10] = [
    "email",
    "formerId",
    "hasTotp",
    "ldapId",
    "passkeys",
    "requiredActions",
    "ssoOnly",
    "suspendFor",
    "suspended",
    "totpSecret",
];

/// Fields whose empty text says that the source has no value. `null` cannot, because it stands for an absent field.
const REMOVABLE_FIELDS: [&str; 7] =
    ["avatar", "email", "firstName", "lastName", "locale", "phoneNumber", "username"];

impl LineFormat for ImportLine {
    fn read(fields: Fields, losses: &mut Vec<Detail>) -> Result<ForeignLine, Error> {
        Ok(ForeignLine::User(read(fields, losses)?.into()))
    }

    fn read_restrictions(fields: Fields) -> Option<ForeignLine> {
        restrictions(fields, read)
    }
}

/// Parses a user. Invalid fields move to `losses`, unless they are essential.
pub fn read(mut fields: Fields, losses: &mut Vec<Detail>) -> Result<ForeignUser, Error> {
    static SCHEMA: LazyLock<Object> = LazyLock::new(schema_of::<ImportLine>);
    if !take_user_type(&mut fields) {
        return Err(Error::invalid(vec![Detail::new(
            "type",
            "must be user; POST /tenant/import has the others",
        )]));
    }
    reject_unknown(&fields, &SCHEMA, "")?;
    convert_numeric_ids(&mut fields);
    retain_valid_entries(&mut fields, losses);
    let removed = Vec::from_iter(
        REMOVABLE_FIELDS.into_iter().filter(|name| fields.get(*name).is_some_and(|it| it == "")),
    );
    fields.retain(|name, _| !removed.contains(&name.as_str()));
    let has_hash = has_value(&fields, "passwordHash");
    let has_app_metadata = has_value(&fields, "appMetadata");
    let has_phone_number = has_value(&fields, "phoneNumber");
    let mut user = without_invalid(&mut fields, &ESSENTIAL_FIELDS, losses, parse)?;
    let account = &mut user.account;
    // An unusable value has replaced that of an earlier import at the source, so the earlier one must not stay.
    if has_hash && account.password.is_none() {
        account.has_password = Some(false);
    }
    if has_phone_number {
        account.profile.phone_number.get_or_insert(None);
    }
    if has_app_metadata {
        account.app_metadata.get_or_insert_with(|| "{}".into());
    }
    account.has_no_email = removed.contains(&"email");
    account.has_no_username = removed.contains(&"username");
    let Changes { first_name, last_name, phone_number, avatar, locale, .. } = &mut account.profile;
    for (name, change) in [
        ("firstName", first_name),
        ("lastName", last_name),
        ("phoneNumber", phone_number),
        ("avatar", avatar),
        ("locale", locale),
    ] {
        if removed.contains(&name) {
            *change = Some(None);
        }
    }
    Ok(user)
}

fn has_value(fields: &Fields, name: &str) -> bool {
    fields.get(name).is_some_and(|value| !value.is_null())
}

/// Removes the invalid identities and groups, so that the other entries of their lists still count.
fn retain_valid_entries(fields: &mut Fields, losses: &mut Vec<Detail>) {
    let mut providers = BTreeSet::new();
    retain_valid(fields, "identities", MAX_IDENTITIES, losses, |entry| {
        let entry = entry.as_object().ok_or_else(|| invalid_entry("must be an object"))?;
        let is_first = providers.insert(decode::<ImportedIdentity>(entry)?.provider);
        if is_first { Ok(()) } else { Err(invalid_entry("repeats a provider")) }
    });
    retain_valid(fields, "groupIds", MAX_GROUPS_OF_USER as usize, losses, |entry| {
        let id = entry.as_str().unwrap_or_default().parse::<GroupId>();
        id.map(drop).map_err(|_| invalid_entry("must be the id of a group"))
    });
}

/// Reads the invalid line of a user as one without an email address and a username, which can only take access away.
///
/// All its values count if only the type or the address is invalid, because the user can choose the address.
/// Otherwise only its ids do.
pub fn restrictions(
    mut fields: Fields,
    read: fn(Fields, &mut Vec<Detail>) -> Result<ForeignUser, Error>,
) -> Option<ForeignLine> {
    if !is_meant_as_user(&fields) {
        return None;
    }
    fields.remove("type");
    let mut user = match read(with_valid_email(fields.clone()), &mut Vec::new()) {
        Ok(user) => user,
        Err(_) => read_ids(fields)?,
    };
    let account = &mut user.account;
    account.email = None;
    account.username = None;
    account.protections.is_blocked = true;
    let is_identified = account.former_id.is_some() || account.kept_id.is_some();
    is_identified.then(|| ForeignLine::User(user.into()))
}

/// True for the line of a user, also with a misspelled type.
///
/// An unknown type alone does not suffice: the `organisation` 42 must not suspend the user 42.
fn is_meant_as_user(fields: &Fields) -> bool {
    let name = fields.get("type").and_then(Value::as_str).unwrap_or_default().trim().to_lowercase();
    match name.as_str() {
        "" | "user" | "users" => true,
        "permission" | "organization" | "role" => false,
        _ => ["email", "username"].iter().any(|name| fields.contains_key(*name)),
    }
}

/// Reads the valid ids in the invalid line of a user.
fn read_ids(mut fields: Fields) -> Option<ForeignUser> {
    convert_numeric_ids(&mut fields);
    let parse_part = |part| parse(&with_valid_email(part)).ok();
    fields.retain(|name, value| {
        fields::IDS.contains(&name.as_str())
            && parse_part(Fields::from_iter([(name.clone(), value.clone())])).is_some()
    });
    let mut user = parse_part(fields)?;
    user.account.required_actions = None;
    Some(user)
}

/// Replaces the email address, so that the other fields can be checked alone.
fn with_valid_email(mut fields: Fields) -> Fields {
    fields.insert("email".into(), "placeholder@example.com".into());
    fields
}

/// Removes the field `type`. Returns true if the line is a user.
fn take_user_type(fields: &mut Fields) -> bool {
    fields.remove("type").is_none_or(|name| name.is_null() || name == "user")
}

fn convert_numeric_ids(user: &mut Fields) {
    fields::convert_numeric_ids(user, &fields::IDS);
    let identities = user.get_mut("identities").and_then(Value::as_array_mut).into_iter().flatten();
    for identity in identities.filter_map(Value::as_object_mut) {
        fields::convert_numeric_ids(identity, &["subject"]);
    }
}

fn parse(fields: &Fields) -> Result<ForeignUser, Error> {
    let body: ImportLine = decode(fields)?;
    let protections = body.protections();
    let kept_id = body.id.as_deref().and_then(|id| id.parse().ok());
    for (name, id) in [("externalId", &body.external_id), ("formerId", &body.former_id)] {
        if id.as_deref().is_some_and(User::reserves_external_id) {
            return Err(Error::invalid(vec![Detail::new(name, "must not begin with usr_")]));
        }
    }
    let mut actions = body.required_actions.iter().flatten();
    if body.ldap_id.is_some() && actions.any(|action| *action == RequiredAction::SetPassword) {
        let rule = "must not have set_password with ldapId";
        return Err(Error::invalid(vec![Detail::new("requiredActions", rule)]));
    }
    if body.ldap_id.is_some() && body.password_hash.value()?.is_some() {
        let rule = "must be absent with ldapId; the directory verifies the password";
        return Err(Error::invalid(vec![Detail::new("passwordHash", rule)]));
    }
    if body.has_password == Some(false) && body.password_hash.is_some() {
        return Err(Error::invalid(vec![Detail::new(
            "passwordHash",
            "must be absent if hasPassword is false",
        )]));
    }
    if body.has_totp == Some(false) && body.totp_secret.is_some() {
        return Err(Error::invalid(vec![Detail::new(
            "hasTotp",
            "must not be false with totpSecret",
        )]));
    }
    let escape =
        |id: String| if User::reserves_external_id(&id) { format!("import:{id}") } else { id };
    let external_id = body.external_id.or(body.id.filter(|_| kept_id.is_none()).map(escape));
    // A user of Janua's own export keeps the id, and must not receive another `sub`.
    let former_id = body.former_id.or_else(|| external_id.clone().filter(|_| kept_id.is_none()));
    let account = ImportedUser {
        id: UserId::new(0, 0),
        email: body.email.value()?.map(|email| email.to_string()),
        username: body.username.value()?.map(String::from),
        has_no_email: false,
        has_no_username: false,
        email_verified: body.email_verified,
        profile: Changes {
            first_name: body.first_name.value()?.map(Some),
            last_name: body.last_name.value()?.map(Some),
            phone_number: body.phone_number.value()?.map(|number| Some(number.into())),
            avatar: body.avatar.value()?.map(Some),
            locale: body.locale.value()?.map(Some),
            metadata: body.metadata.value()?,
        },
        phone_verified: body.phone_verified,
        app_metadata: body.app_metadata.value()?,
        password: body.password_hash.value()?,
        ldap_id: body.ldap_id,
        totp_seed: None,
        passkeys: None,
        identities: None,
        groups: body.group_ids.value()?,
        required_actions: body.required_actions,
        password_migration: body.password_migration,
        memberships: None,
        has_password: body.has_password,
        has_no_app: body.has_totp == Some(false),
        protections,
        former_id: former_id.filter(|id| !id.is_empty()),
        external_id: external_id.filter(|id| !id.is_empty()),
        kept_id,
        created: body.created_at.value()?,
    };
    let passkeys = body.passkeys.as_deref().map(parse_passkeys).transpose()?;
    let identities =
        body.identities.map(|all| all.into_iter().map(|it| (it.provider, it.subject)).collect());
    let totp_seed = body.totp_secret.value()?;
    Ok(ForeignUser { account, totp_seed, passkeys, identities })
}

fn parse_passkeys(sent: &[ImportedPasskey]) -> Result<Vec<ForeignPasskey>, Error> {
    let passkeys =
        Vec::from_iter(sent.iter().take(MAX_PASSKEYS).filter_map(ImportedPasskey::parse));
    if BTreeSet::from_iter(passkeys.iter().map(|it| &it.credential)).len() < sent.len() {
        let rule = "must be at most 50 valid and distinct passkeys, with ES256, ES384 or RS256";
        return Err(Error::invalid(vec![Detail::new("passkeys", rule)]));
    }
    Ok(passkeys)
}

/// A user to be imported. A line with an unknown field fails. An absent field changes nothing, and a list that is
/// present is complete. An empty text removes the email address, the username, a name, the phone number, the picture or
/// the language.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "email": "alice@example.com",
    "emailVerified": true,
    "firstName": "Alice",
    "lastName": "Smith",
})))]
pub struct ImportLine {
    /// Email address of the user. Required, unless the user has a username and
    /// `usernames.emailOptional` is on.
    #[garde(dive, custom(email_or_username(&self.username)))]
    email: Option<Email>,
    /// Username with which the user can sign in, unique in the tenant.
    #[garde(dive)]
    username: Option<Username>,
    /// True if the former system has verified the email address. Otherwise the first login by magic
    /// link removes the imported password.
    #[garde(skip)]
    email_verified: Option<bool>,
    /// Given name of the user.
    #[garde(dive)]
    first_name: Option<Name>,
    /// Family name of the user.
    #[garde(dive)]
    last_name: Option<Name>,
    /// Phone number in E.164 format.
    #[garde(dive)]
    phone_number: Option<Phone>,
    /// True if the former system has verified the phone number.
    #[garde(skip)]
    phone_verified: Option<bool>,
    /// HTTPS URL of the profile picture.
    #[garde(dive)]
    avatar: Option<PictureUrl>,
    /// Language of the user's emails, as a BCP 47 tag such as `pt-BR`.
    #[garde(dive)]
    locale: Option<Locale>,
    /// Id in the former system. An id of the form `usr_…` remains the id of the user, unless another
    /// user has it. Any other id becomes `externalId`.
    #[garde(length(bytes, max = 255))]
    #[schema(schema_with = former_id)]
    id: Option<String>,
    #[garde(length(bytes, max = 255))]
    #[schema(schema_with = former_id)]
    external_id: Option<String>,
    #[garde(length(bytes, max = 255))]
    #[schema(schema_with = former_id)]
    former_id: Option<String>,
    /// Time of creation in the former system.
    #[garde(dive)]
    created_at: Option<Time>,
    /// Password hash: bcrypt, scrypt, PBKDF2, Argon2 or SHA-crypt. Accepted formats are PHC, modular
    /// crypt, Django, passlib, Werkzeug, WordPress, ASP.NET Identity, and Firebase as
    /// `$fbscrypt$v=1,n=14,r=8,p=1,ss=…,sk=…$salt$hash`. The first login with the password replaces
    /// the hash with Argon2id.
    #[garde(dive)]
    password_hash: Option<PasswordHash>,
    /// With `overwrite`, false removes the password. So does true without a hash, if the line verifies the address.
    #[garde(skip)]
    has_password: Option<bool>,
    /// With `overwrite`, false removes the authenticator app. True without `totpSecret` suspends a user who has no
    /// second factor in Janua.
    #[garde(skip)]
    has_totp: Option<bool>,
    /// True if the hook `password` verifies the first password of a user without a hash.
    #[garde(skip)]
    password_migration: Option<bool>,
    /// True if the former system admits the user only by single sign-on. That suspends the user, unless the email
    /// address is in a verified domain of an organization with `ssoRequired`.
    #[garde(skip)]
    sso_only: Option<bool>,
    /// Id of the LDAP entry to which a new account belongs, such as its `entryUUID` or `objectGUID`
    /// as text. The user can sign in once an LDAP connection has the entry.
    #[garde(length(bytes, min = 1, max = 255))]
    #[schema(min_length = 1, max_length = 255, example = "7d1f6a52-3c0e-4b8a-9f65-2a1c5d7e8b90")]
    ldap_id: Option<String>,
    /// Secret of an authenticator app (RFC 6238): Base32 of at least 80 bits, for SHA-1, 6 digits and 30 seconds.
    /// Other parameters need a URI, such as `otpauth://totp/?secret=…&algorithm=SHA256&digits=8&period=60`.
    #[garde(dive)]
    totp_secret: Option<TotpSecret>,
    /// All passkeys of the user. They work only if they were registered for the tenant's `webauthn.rpId`.
    #[garde(dive)]
    #[schema(max_items = 50)]
    passkeys: Option<Vec<ImportedPasskey>>,
    /// All accounts at providers with which the user signs in; at most one for each provider.
    #[garde(dive)]
    #[schema(max_items = 20)]
    identities: Option<Vec<ImportedIdentity>>,
    /// True if the former system has banned the user. No import lifts a suspension.
    #[garde(skip)]
    suspended: Option<bool>,
    /// All protections that the user has in the former system, and may lack in Janua. Each suspends the user until you
    /// reactivate them. `second_factor` does so only while the account has none. You can choose any other name.
    #[garde(custom(cause_names))]
    #[schema(max_items = 20, example = json!(["second_factor"]))]
    suspend_for: Option<Vec<String>>,
    /// Steps of the user's next login: `enroll_mfa` and `set_password`.
    #[garde(skip)]
    #[schema(value_type = Option<Vec<String>>, example = json!(["enroll_mfa"]))]
    required_actions: Option<BTreeSet<RequiredAction>>,
    /// Custom data that the user can read and change; at most 16 KiB as JSON.
    #[garde(dive)]
    metadata: Option<Metadata>,
    /// Custom data that users cannot change.
    #[garde(dive)]
    app_metadata: Option<Metadata>,
    /// All groups of the tenant that the user belongs to, except those of a directory.
    #[garde(dive)]
    group_ids: Option<GroupIds>,
}

impl ImportLine {
    fn protections(&self) -> Protections {
        let causes = self.suspend_for.as_deref().unwrap_or_default();
        Protections {
            is_blocked: self.suspended == Some(true) || causes.iter().any(|it| it != SECOND_FACTOR),
            has_second_factor: self.has_totp == Some(true)
                || self.totp_secret.is_some()
                || causes.iter().any(|it| it == SECOND_FACTOR),
            is_sso_only: self.sso_only == Some(true),
        }
    }
}

/// A passkey that was registered at another server.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ImportedPasskey {
    /// Credential id, base64url.
    #[garde(dive)]
    credential_id: Binary,
    /// Public key in the format of COSE, base64url.
    #[garde(dive)]
    public_key: Binary,
    /// User handle that the other server has given to the authenticator, base64url.
    #[garde(dive)]
    user_handle: Binary,
    /// Relying party id for which it was registered. With another one than the tenant's, the passkey is left out, and
    /// counts as a lost second factor.
    #[garde(length(bytes, max = 253))]
    #[schema(max_length = 253, example = "id.example.com")]
    rp_id: Option<String>,
    /// Signature counter at the last use.
    #[garde(skip)]
    #[schema(example = 0)]
    counter: Option<u32>,
    /// Name that the user has given to the passkey.
    #[garde(dive)]
    name: Option<Name>,
}

impl ImportedPasskey {
    fn parse(&self) -> Option<ForeignPasskey> {
        let [id, key, handle] =
            [&self.credential_id, &self.public_key, &self.user_handle].map(|it| it.value().ok());
        let mut passkey = ForeignPasskey::new(id?, &key?, handle?)?;
        passkey.rp_id.clone_from(&self.rp_id);
        passkey.counter = self.counter.unwrap_or(0);
        passkey.name = self.name.value().ok()?;
        Some(passkey)
    }
}

/// An account at a provider.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportedIdentity {
    /// A built-in provider, or one that the tenant has configured.
    #[garde(custom(provider_name))]
    #[schema(max_length = 64, example = "google")]
    provider: String,
    /// The permanent id of the account at the provider (`sub`).
    #[garde(length(bytes, min = 1, max = 255))]
    #[schema(min_length = 1, max_length = 255, example = "108204268033311374519")]
    subject: String,
}

fn provider_name(name: &str, (): &()) -> garde::Result {
    if is_provider_name(name) {
        Ok(())
    } else {
        Err(garde::Error::new("is not the name of a provider"))
    }
}

fn cause_names(names: &Option<Vec<String>>, (): &()) -> garde::Result {
    let names = names.as_deref().unwrap_or_default();
    if names.len() > MAX_CAUSES || names.iter().any(|name| name.len() > MAX_CAUSE_BYTES) {
        return Err(garde::Error::new("must have at most 20 names of at most 255 bytes"));
    }
    Ok(())
}

/// A password hash of another system.
type PasswordHash = Field<PasswordHashRule>;

struct PasswordHashRule;

impl Rule for PasswordHashRule {
    type Sent = String;
    type Value = String;

    fn parse(text: &String) -> Result<String, Violation> {
        if text.len() > MAX_HASH_LENGTH {
            return Err(Violation::new("must have at most 1024 characters"));
        }
        hashing::check(text).map(|()| text.clone()).map_err(Violation::new)
    }

    fn schema() -> impl Into<Schema> {
        string("$2b$12$R9h/cIPz0gi.URNNX3kh2OPST9/PgBkqquzi.Ss7KIUgO2t0jWMUW")
            .max_length(Some(MAX_HASH_LENGTH))
    }
}

/// The seed of an authenticator app.
type TotpSecret = Field<TotpSecretRule>;

struct TotpSecretRule;

impl Rule for TotpSecretRule {
    type Sent = String;
    type Value = Seed;

    fn parse(text: &String) -> Result<Seed, Violation> {
        text.parse().map_err(Violation::new)
    }

    fn schema() -> impl Into<Schema> {
        string("JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP")
    }
}

/// A list of groups.
type GroupIds = Field<GroupIdsRule>;

struct GroupIdsRule;

impl Rule for GroupIdsRule {
    type Sent = Vec<String>;
    type Value = Vec<GroupId>;

    fn parse(ids: &Vec<String>) -> Result<Self::Value, Violation> {
        let parsed: Option<Vec<_>> = ids.iter().map(|id| id.parse().ok()).collect();
        let parsed = parsed.filter(|ids| ids.len() <= MAX_GROUPS_OF_USER as usize);
        parsed.ok_or_else(|| Violation::new("must be at most 200 ids of groups"))
    }

    fn schema() -> impl Into<Schema> {
        let id = string("grp_01jhmz5ajs9p9tbgc0n4d5x9xq");
        ArrayBuilder::new().items(id).max_items(Some(MAX_GROUPS_OF_USER as usize))
    }
}

/// Returns the schema of an id in the former system.
fn former_id() -> Schema {
    let id = string("auth0|507f1f77bcf86cd799439020")
        .schema_type(SchemaType::from_iter([Type::String, Type::Null]))
        .max_length(Some(255))
        .description(Some(
            "Id in the former system. An `id` of the form `usr_…` remains the id of the user. Otherwise `id` is the default of `externalId`, and that of `formerId`, which identifies the user in a later import.",
        ));
    string_or_integer(id)
}
