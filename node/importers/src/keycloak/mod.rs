//! Keycloak: the realm file and the user files of `kc.sh export`.

mod claims;
mod clients;
mod flows;
mod ldap;
mod mappers;
mod nesting;
mod passkeys;
mod profile;
mod realm;
mod redirects;
mod roles;
mod saml;
mod scopes;
mod settings;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use janua_base::email::EmailAddress;
use janua_base::username::Username;
use janua_identity::mfa::{InvalidSeed, Seed};
use serde_json::{Value, json};
use url::Url;

use self::flows::Flow;
use self::realm::{Realm, is_role_group, is_true, omissions, texts};
use crate::export::{Configuration, ExportedOrganization, Notes, Sink, Source, TenantData};
use crate::input::{FileError, Input, Item, read_json};
use crate::user::{
    Code, ExportedIdentity, ExportedUser, ImportLine, Membership, ProfileField, REVIEW,
    VERIFY_EMAIL, elements, embedded_json, flag, metadata_violation, text, time,
};

/// The fields of a user that become `appMetadata`. Those that the user has written come last, and displace no others.
const APP_METADATA: [&str; 5] = ["groups", "realmRoles", "clientRoles", "username", "attributes"];

/// The fields of a user that the import carries, and those that are harmless to lose.
const KNOWN_FIELDS: [&str; 23] = [
    "access",
    "attributes",
    "clientRoles",
    "createdTimestamp",
    "credentials",
    "disableableCredentialTypes",
    "email",
    "emailVerified",
    "enabled",
    "federatedIdentities",
    "federationLink",
    "firstName",
    "groups",
    "id",
    "lastName",
    "notBefore",
    "origin",
    "realmRoles",
    "requiredActions",
    "self",
    "serviceAccountClientId",
    "totp",
    "username",
];

/// The required actions that set up a second factor.
const FACTOR_ACTIONS: [&str; 3] =
    ["CONFIGURE_TOTP", "webauthn-register", "webauthn-register-passwordless"];

const NO_USERS: &str = "no file has `users`; add the files …-users-N.json of `kc.sh export`";

/// The choices of the operator.
#[derive(Default)]
pub struct Options {
    /// True if an export that has only the configuration is an error.
    pub needs_users: bool,
    /// The realm's name in its issuer, if the tenant takes that over.
    pub issuer_name: Option<String>,
    /// That issuer.
    pub issuer: Option<Url>,
    /// The groups that come from no directory.
    pub local_groups: Vec<String>,
    /// True if a redirect URI `ORIGIN/*` becomes one of `redirectOrigins`.
    pub keeps_wildcards: bool,
}

#[derive(Default)]
pub struct Keycloak {
    realm: Realm,
    tenant: TenantData,
    /// Ids of organizations, by their members.
    memberships: HashMap<Member, Vec<String>>,
    /// The email addresses of all users, and their usernames without `@` as they are written.
    login_names: HashSet<String>,
    /// The credential ids of all passkeys.
    passkey_ids: HashSet<Vec<u8>>,
    /// True if a flow demands a passkey only of the users who have one. Janua has no such rule.
    has_optional_passkey_factor: bool,
}

/// Reference to a member. A user can choose a username that equals the id of another user.
#[derive(PartialEq, Eq, Hash)]
enum Member {
    Username(String),
    Id(String),
}

impl Source for Keycloak {
    fn read(&mut self, input: Input, sink: &mut Sink<'_>) -> Result<(), FileError> {
        let mut has_people = false;
        read_json(input, &["users", "federatedUsers"], |item| match item {
            Item::Element(record) => {
                has_people |= record["serviceAccountClientId"].is_null();
                let user = self.add_user(normalize(record));
                sink(user);
                Ok(())
            }
            Item::Object(realm) => {
                // A file `…-users-N.json` has no clients, and a partial export has only service accounts.
                self.tenant.has_all_users |= has_people && realm["clients"].is_array();
                self.add_realm(&realm)
            }
        })
    }

    fn finish(&mut self) -> Result<TenantData, &'static str> {
        let mut tenant = std::mem::take(&mut self.tenant);
        self.realm.resolve(&mut tenant.notes);
        let Realm { fields, users, groups, invalid_groups, nesting, .. } = &self.realm;
        if self.realm.options.issuer_name.as_ref().is_some_and(|name| fields["realm"] != *name) {
            return Err("--issuer must end with the name of the exported realm");
        }
        let mut clients = elements(&fields["clients"]).iter().chain([&Value::Null]);
        self.has_optional_passkey_factor =
            clients.any(|client| Flow::of_login(fields, client).has_optional_passkey_factor);
        if elements(&fields["clients"]).iter().any(saml::is_saml) {
            tenant.saml_key = saml::signing_key(fields);
            if tenant.saml_key.is_none() {
                tenant.notes.decide("the export has no usable RSA key; give Janua's certificate to each SAML application");
            }
        }
        if self.realm.options.needs_users {
            tenant.notes.extend(omissions(fields));
        }
        // The configuration has the setting, but is applied after the import.
        tenant.needs_optional_email =
            users.has_invalid_email || (users.has_missing_email && !self.realm.options.needs_users);
        tenant.relying_party = text(&fields["webAuthnPolicyPasswordlessRpId"]);
        let given = |name: &str| nesting.member_of.get(name).cloned().unwrap_or_default();
        tenant.shows_groups = true;
        tenant.groups = groups.union(invalid_groups).map(|it| (it.clone(), given(it))).collect();
        if users.has_records || !self.realm.options.needs_users {
            Ok(tenant)
        } else {
            Err(NO_USERS)
        }
    }

    fn complete(&self, user: &mut ExportedUser) {
        if self.has_optional_passkey_factor && has_passkey(user) {
            user.lose_factor("The passkey moves, but only `login.mfa` demands it after a password");
        }
        let keys = user
            .username
            .clone()
            .map(Member::Username)
            .into_iter()
            .chain([Member::Id(user.line.external_id.clone())]);
        let organizations = keys.filter_map(|key| self.memberships.get(&key)).next();
        let membership = |id: &String| Membership {
            organization: id.clone(),
            roles: vec!["member".into()],
            permissions: Vec::new(),
            joined_at: None,
        };
        user.line.memberships = (!elements(&self.realm.fields["organizations"]).is_empty())
            .then(|| organizations.into_iter().flatten().map(membership).collect());
        self.assign_username(user);
        // Tokens prefer this copy, so it would outlast a rename.
        if user.line.username == user.username
            && let Some(fields) = user.line.app_metadata.as_object_mut()
        {
            fields.remove("username");
        }
        let own = roles::assigned(&user.assignments);
        let all =
            self.realm.hierarchy.effective(own.clone(), user.groups.iter().map(String::as_str));
        if roles::may_exceed_token(&all) {
            let message = "roles: may exceed a token; a client that sees all of them then receives invalid_scope";
            user.add_problem(Code::FieldLost, message);
        }
        let copies =
            user.groups.extract_if(.., |name| self.realm.directory_groups.contains_key(name));
        let copies = Vec::from_iter(copies);
        if user.line.ldap_id.is_none() && !copies.is_empty() {
            let message =
                format!("groups: the directory decides the members of {}", copies.join(", "));
            user.add_problem(Code::FieldLost, message);
        }
        user.groups.retain(|name| !is_role_group(name));
        user.groups.extend(BTreeSet::from_iter(
            own.iter().map(|role| self.realm.nesting.head(&role.group()).to_owned()),
        ));
        user.remove_unusable_values();
        let provider = user.assignments["federationLink"].as_str().unwrap_or_default();
        if user.line.ldap_id.is_some() && !self.realm.can_link_entries(provider) {
            user.add_problem(
                Code::DirectoryUser,
                "The directory creates the account, with a new sub, and without a second factor or suspension",
            );
        }
    }

    fn configuration(
        &self,
        providers: &BTreeMap<String, String>,
        notes: &mut Notes,
    ) -> Option<Configuration> {
        if !self.realm.users.has_records {
            notes.decide(NO_USERS);
        }
        Some(realm::translate(&self.realm, providers, notes))
    }
}

impl Keycloak {
    /// Creates a reader.
    pub fn new(options: Options) -> Self {
        Self { realm: Realm { options, ..Realm::default() }, ..Self::default() }
    }

    /// Converts a user, and adds it to the facts of the realm.
    fn add_user(&mut self, record: Value) -> ExportedUser {
        let mut user =
            user(&record, self.realm.options.issuer_name.is_some(), &mut self.passkey_ids);
        let facts = &mut self.realm.users;
        facts.roles.extend(roles::assigned(&record));
        facts.groups.extend(user.groups.iter().cloned());
        if user.line.ldap_id.is_some() {
            facts.groups_of_ldap_users.extend(user.groups.iter().cloned());
        }
        if let Some(provider) = federation_of(&record).filter(|_| is_protected(&user, &record)) {
            *facts.protected_federations.entry(provider.into()).or_insert(true) &=
                user.line.ldap_id.is_some();
        }
        let attributes = record["attributes"].as_object().into_iter().flatten();
        facts.attributes.extend(attributes.map(|(name, _)| name.clone()));
        if let Some(client) = text(&record["serviceAccountClientId"]) {
            facts.services.insert(client, record);
            return user;
        }
        let name = user.username.clone().unwrap_or_default();
        let has_other_name = name.parse::<Username>().is_ok() || email_address(&name).is_some();
        if user.line.email.take_if(|it| has_other_name && email_address(it).is_none()).is_some() {
            user.line.email_verified = Value::Null;
            user.add_problem(Code::FieldLost, "email: is not a valid email address");
            facts.has_invalid_email = true;
        }
        let email = user.line.email.as_deref().and_then(email_address);
        let is_email =
            email_address(&name).is_some_and(|it| email.as_ref().is_none_or(|own| *own == it));
        facts.has_missing_email |= email.is_none() && !is_email;
        facts.has_lost_username |=
            name.parse::<Username>().ok().map(String::from) != Some(name.to_lowercase());
        self.login_names.extend(email);
        self.login_names.extend(Some(name).filter(|name| !name.contains('@')));
        user
    }

    /// Makes Keycloak's username the username of the account, or its missing email address.
    ///
    /// Invariant: a username never becomes a login name that belongs to another user. Users choose their
    /// usernames, and could otherwise take a colleague's email address or a second spelling of their name in
    /// the import.
    fn assign_username(&self, user: &mut ExportedUser) {
        let Some(name) = user.username.clone() else { return };
        if !name.contains('@') {
            let normalized = name.parse::<Username>().ok().map(String::from);
            user.line.username =
                normalized.filter(|normal| *normal == name || !self.login_names.contains(normal));
            if user.line.username.is_none() {
                let message = "username: is invalid, or another spelling of another user's name";
                user.add_problem(Code::FieldLost, message);
            }
        } else if let (None, Some(email)) = (&user.line.email, email_address(&name)) {
            if self.login_names.contains(&email) {
                let message = "The username is the email address of another user";
                user.add_problem(Code::EmailAlreadyExists, message);
            }
            // Keycloak verifies only the field `email`.
            (user.line.email, user.line.email_verified) = (Some(email), false.into());
            user.line.add_cause(REVIEW);
            let message = "email: the username serves as the address; the user is suspended until you have checked that mailbox";
            user.add_problem(Code::FieldLost, message);
        }
    }

    fn add_realm(&mut self, realm: &Value) -> Result<(), FileError> {
        let name = text(&realm["realm"]);
        let name =
            name.ok_or_else(|| FileError::new("is not an export of Keycloak: it has no `realm`"))?;
        if text(&self.realm.fields["realm"]).is_some_and(|first| first != name) {
            return Err(FileError::new(
                "has a second realm; import each realm into a tenant of its own",
            ));
        }
        for (name, value) in realm.as_object().into_iter().flatten() {
            self.realm.fields[name] = value.clone();
        }
        self.realm.users.has_records |= realm["users"].is_array();
        for organization in elements(&realm["organizations"]) {
            let name = text(&organization["name"]).unwrap_or_default();
            let slug = text(&organization["alias"]).unwrap_or_else(|| name.clone()).to_lowercase();
            let id = text(&organization["id"]).unwrap_or_else(|| slug.clone());
            for member in elements(&organization["members"]) {
                let by_name = exact_username(member).map(Member::Username);
                if let Some(key) = by_name.or_else(|| text(&member["id"]).map(Member::Id)) {
                    self.memberships.entry(key).or_default().push(id.clone());
                }
            }
            self.tenant.organizations.push(ExportedOrganization { id, name, slug });
        }
        Ok(())
    }
}

/// The id of a user's federation. A user of whom Keycloak has no copy has the id `f:FEDERATION:NAME`.
fn federation_of(record: &Value) -> Option<&str> {
    let by_id = || record["id"].as_str()?.strip_prefix("f:")?.split(':').next();
    record["federationLink"].as_str().or_else(by_id)
}

/// True if the password of a directory alone must not admit a user.
fn is_protected(user: &ExportedUser, record: &Value) -> bool {
    let line = &user.line;
    line.suspended == true
        || line.suspend_for.iter().any(|cause| cause != REVIEW || user.username.is_some())
        || flag(&record["attributes"]["ENABLED"][0]) == false
        || line.totp_secret.is_some()
        || line.required_actions.as_ref().is_some_and(|actions| actions.contains("enroll_mfa"))
        || has_passkey(user)
        || user.has_lost_all_factors()
}

fn has_passkey(user: &ExportedUser) -> bool {
    user.line.passkeys.as_ref().is_some_and(|all| !all.is_empty())
}

/// Reads a username with its outer spaces, which distinguish two users.
fn exact_username(record: &Value) -> Option<String> {
    record["username"]
        .as_str()
        .filter(|name| !name.is_empty() && !name.contains('\0'))
        .map(str::to_owned)
}

fn email_address(text: &str) -> Option<String> {
    text.parse::<EmailAddress>().ok().map(|address| address.as_str().into())
}

/// Gives a user that was written by hand the form of an export: with `groups`, and a list for each attribute.
fn normalize(mut record: Value) -> Value {
    let Value::Object(fields) = &mut record else { return record };
    fields.entry("groups").or_insert(json!([]));
    let attributes = fields.get_mut("attributes").and_then(Value::as_object_mut);
    for value in attributes.into_iter().flat_map(|all| all.values_mut()).filter(|it| !it.is_array())
    {
        *value = text(value).into_iter().collect();
    }
    record
}

/// The names of the groups of a user.
fn groups_of(record: &Value) -> impl Iterator<Item = &str> {
    texts(&record["groups"]).map(roles::group_name)
}

fn user(record: &Value, moves_passkeys: bool, passkey_ids: &mut HashSet<Vec<u8>>) -> ExportedUser {
    let mut user = ExportedUser::from(ImportLine {
        external_id: text(&record["id"]).or_else(|| exact_username(record)).unwrap_or_default(),
        email: text(&record["email"]),
        email_verified: flag(&record["emailVerified"]),
        first_name: text(&record["firstName"]),
        last_name: text(&record["lastName"]),
        created_at: time(&record["createdTimestamp"]),
        suspended: match flag(&record["enabled"]) {
            Value::Bool(is_enabled) => Value::Bool(!is_enabled),
            other => other,
        },
        has_totp: Some(false),
        required_actions: record["requiredActions"].is_array().then(BTreeSet::new),
        app_metadata: json!({}),
        passkeys: moves_passkeys.then(Vec::new),
        ..ImportLine::default()
    });
    user.shown_fields = vec![ProfileField::Email, ProfileField::Username, ProfileField::Names];
    user.note_unread(record, &KNOWN_FIELDS);
    user.shows_identities = true;
    user.username = exact_username(record);
    user.groups = groups_of(record).map(String::from).collect();
    for field in ["realmRoles", "clientRoles", "federationLink"] {
        user.assignments[field] = record[field].clone();
    }
    add_app_metadata(&mut user, record);
    if text(&record["serviceAccountClientId"]).is_some() {
        user.add_problem(Code::ServiceAccount, "The user is the service account of a client");
    }
    if user.line.suspended.is_null() {
        user.line.add_cause(REVIEW);
        user.add_problem(Code::FieldLost, "enabled: is missing, so the user is suspended");
    }
    for credential in elements(&record["credentials"]) {
        if credential["type"] == "webauthn-passwordless" {
            passkeys::add(&mut user, credential, passkey_ids);
        } else {
            add_credential(&mut user, &Credential::of(credential));
        }
    }
    if is_true(&record["totp"]) && user.line.totp_secret.is_none() && !user.has_lost_all_factors() {
        user.lose_factor("The export lacks the authenticator app");
    }
    if text(&record["federationLink"]).is_some() {
        user.line.ldap_id = text(&record["attributes"]["LDAP_ID"][0]);
        if user.line.ldap_id.is_some() {
            user.line.password_hash = None;
        } else if user.line.password_hash.is_none() {
            user.add_problem(Code::PasswordLost, "The password is in a user federation");
        }
    } else if record["credentials"].is_array() && user.line.password_hash.is_none() {
        user.line.has_password = Some(false);
    }
    add_required_actions(&mut user, record);
    for account in elements(&record["federatedIdentities"]) {
        let provider = text(&account["identityProvider"]).unwrap_or_default();
        user.identities.push(ExportedIdentity::new(&provider, text(&account["userId"])));
    }
    user
}

/// Copies roles and attributes. A value that does not fit is lost alone.
fn add_app_metadata(user: &mut ExportedUser, record: &Value) {
    let mut lost = Vec::new();
    let mut add = |path: &[&str], value: &Value| {
        let mut metadata = user.line.app_metadata.clone();
        *path.iter().fold(&mut metadata, |parent, name| &mut parent[name]) = value.clone();
        match metadata_violation("appMetadata", &metadata) {
            None => user.line.app_metadata = metadata,
            Some(_) => lost.push(path.join(".")),
        }
    };
    for field in APP_METADATA {
        match record.get(field) {
            Some(Value::Object(entries)) if !entries.is_empty() => {
                let mut entries = Vec::from_iter(entries);
                entries.sort_by_cached_key(|(name, value)| {
                    (!name.starts_with(saml::NAME_ID_PREFIX), name.len() + value.to_string().len())
                });
                for (name, value) in entries {
                    add(&[field, name], value);
                }
            }
            Some(value) => add(&[field], value),
            None => {}
        }
    }
    if !lost.is_empty() {
        let message = format!("appMetadata: too large or invalid: {}", lost.join(", "));
        user.add_problem(Code::FieldLost, message);
    }
}

fn add_required_actions(user: &mut ExportedUser, record: &Value) {
    let is_temporary = elements(&record["credentials"]).iter().any(|it| is_true(&it["temporary"]));
    let mut lost = Vec::new();
    for action in texts(&record["requiredActions"]).chain(is_temporary.then_some("UPDATE_PASSWORD"))
    {
        if action == "UPDATE_PASSWORD" && user.line.ldap_id.is_none() {
            user.line.add_action("set_password");
        } else if FACTOR_ACTIONS.contains(&action) {
            user.line.add_action("enroll_mfa");
        } else if action == VERIFY_EMAIL && federation_of(record).is_none() {
            user.must_verify_email = true;
        } else if settings::OPEN_ACTIONS.iter().any(|open| open.eq_ignore_ascii_case(action)) {
            lost.push(action);
        } else {
            user.lose_action(action);
        }
    }
    if let Some(note) = realm::names("requiredActions: Janua does not ask for", lost) {
        user.add_problem(Code::FieldLost, note);
    }
}

fn add_credential(user: &mut ExportedUser, credential: &Credential<'_>) {
    match credential.kind {
        "password" => user.set_password(credential.password_hash()),
        "otp" | "totp" if credential.parameters["subType"] != "hotp" => {
            user.add_totp(credential.seed())
        }
        "otp" | "totp" | "hotp" => user.lose_factor("The authenticator app uses HOTP"),
        "webauthn" => user.lose_factor("Security keys for the second step cannot be imported"),
        "recovery-authn-codes" => user.lose_factor("Recovery codes cannot be imported"),
        "" | "password-history" | "kerberos" => {}
        other => user.lose_factor(format!("A credential of the type {other} cannot be imported")),
    }
}

/// A credential in the present form, or in that of versions before 8.
struct Credential<'a> {
    kind: &'a str,
    value: Value,
    salt: Value,
    parameters: Value,
}

impl<'a> Credential<'a> {
    fn of(credential: &'a Value) -> Self {
        let kind = credential["type"].as_str().unwrap_or_default();
        let secret = embedded_json(&credential["secretData"]);
        if secret.is_null() {
            let value = credential["hashedSaltedValue"].clone();
            let salt = credential["salt"].clone();
            return Self { kind, value, salt, parameters: credential.clone() };
        }
        let parameters = embedded_json(&credential["credentialData"]);
        Self { kind, value: secret["value"].clone(), salt: secret["salt"].clone(), parameters }
    }

    fn seed(&self) -> Result<Seed, InvalidSeed> {
        let secret = self.value.as_str().unwrap_or_default();
        let parameters = &self.parameters;
        let seed: Seed = if parameters["secretEncoding"] == "BASE32" {
            secret.parse()?
        } else {
            Seed::try_from(secret.as_bytes())?
        };
        let number = |name: &str, usual: u64| {
            text(&parameters[name]).map_or(usual, |it| it.parse().unwrap_or_default())
        };
        let algorithm =
            parameters["algorithm"].as_str().unwrap_or("SHA1").trim_start_matches("Hmac");
        seed.with_parameters(algorithm, number("digits", 6), number("period", 30))
    }

    /// The hash in the PHC string format, or in that of bcrypt.
    fn password_hash(&self) -> Option<String> {
        if let Some(bcrypt) = text(&self.value).filter(|hash| hash.starts_with("$2")) {
            return Some(bcrypt);
        }
        let unpadded = |value: &Value| Some(value.as_str()?.trim_end_matches('=').to_owned());
        let salt = unpadded(&self.salt)?;
        let hash = unpadded(&self.value)?;
        let iterations = text(&self.parameters["hashIterations"])?;
        let parameter = |name: &str, default: &str| {
            text(&self.parameters["additionalParameters"][name][0])
                .unwrap_or_else(|| default.into())
        };
        match self.parameters["algorithm"].as_str().unwrap_or("pbkdf2") {
            name @ ("pbkdf2" | "pbkdf2-sha256" | "pbkdf2-sha512") => {
                Some(format!("${name}${iterations}${salt}${hash}"))
            }
            "argon2" => {
                let version = if parameter("version", "1.3") == "1.0" { 16 } else { 19 };
                let memory = parameter("memory", "7168");
                let lanes = parameter("parallelism", "1");
                let costs = format!("m={memory},t={iterations},p={lanes}");
                Some(format!(
                    "$argon2{}$v={version}${costs}${salt}${hash}",
                    parameter("type", "id")
                ))
            }
            _ => None,
        }
    }
}
