//! Schema of a tenant's settings, for the API documents and for patches.
//!
//! Names and types are derived from `Settings`. This module adds the descriptions, and the
//! constraints that a type does not express.

use janua_actors::settings::{
    AndroidApp, GroupMapping, PROVIDER_SECRETS, Settings, UpstreamProvider,
};
use janua_http::error::{Detail, Error};
use janua_http::types::fields;
use janua_services::upstream::APPLE;
use janua_state::frame::feature_set::Feature;
use janua_state::identity::login_policy::LoginMethod;
use janua_state::identity::users::AccountField;
use serde_json::{Map, Value, json};
use utoipa::openapi::schema::{AdditionalProperties, SchemaType, Type};
use utoipa::openapi::{ArrayBuilder, ObjectBuilder, Ref, RefOr, Schema};

const SECRET_EXAMPLE: &str = "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

/// Returns the schema of complete settings, as operators receive them.
pub fn complete() -> Schema {
    let schema = Shape { is_patch: false }.object("", &fields(&Settings::default()));
    described(schema, Some("Values of all tenant settings, without secrets."))
}

/// Returns the schema of a settings patch. Only the given fields change; `null` restores the
/// default.
pub fn patch() -> Schema {
    let description = "Settings to change, as a JSON merge patch (RFC 7396). Absent settings stay \
        unchanged, and `null` restores a default.";
    described(Shape { is_patch: true }.object("", &fields(&Settings::default())), Some(description))
}

/// Rejects invalid patches.
///
/// - A value other than an object in the place of an object. An array would otherwise be read as
///   the object's fields by position.
/// - An unknown field with the value `null`, which a merge would ignore.
/// - Values that could be stored but never used.
pub fn check(patch: &Map<String, Value>) -> Result<(), Error> {
    check_objects(patch)?;
    check_resets("settings", patch, &self::patch())?;
    let given = |name: &str| patch.get(name).into_iter();
    let mut providers = given("oauth").filter_map(Value::as_object).flatten();
    let is_lost = |name: &str, value: &Value| !value.is_null() && !fields::is_provider_name(name);
    if let Some((name, _)) = providers.find(|(name, value)| is_lost(name, value)) {
        let rule = "the name must be at most 64 letters, digits, dashes and underscores";
        return Err(Error::invalid(vec![Detail::new(format!("settings.oauth.{name}"), rule)]));
    }
    let apple = patch.get("oauth").map_or(&Value::Null, |providers| &providers[APPLE]);
    if PROVIDER_SECRETS.iter().all(|name| apple[*name].as_str().is_some_and(|it| !it.is_empty())) {
        let rule = "must not be given together with privateKey";
        return Err(Error::invalid(vec![Detail::new("settings.oauth.apple.clientSecret", rule)]));
    }
    let mut pages = given("redirectUrls").filter_map(Value::as_array).flatten();
    if pages.any(|page| page.as_str().is_some_and(|page| page.contains('*'))) {
        let rule = "must be complete URLs without wildcards";
        return Err(Error::invalid(vec![Detail::new("settings.redirectUrls", rule)]));
    }
    Ok(())
}

fn check_objects(patch: &Map<String, Value>) -> Result<(), Error> {
    let settings = fields(&Settings::default());
    let is_section = |name: &str| settings.get(name).is_some_and(Value::is_object);
    let sections = patch.iter().filter(|(name, _)| is_section(name));
    let sections = sections.map(|(name, value)| (format!("settings.{name}"), value));
    let providers = patch.get("oauth").and_then(Value::as_object).into_iter().flatten();
    let providers = providers.map(|(name, value)| (format!("settings.oauth.{name}"), value));
    match sections.chain(providers).find(|(_, value)| !value.is_object() && !value.is_null()) {
        Some((at, _)) => Err(Error::invalid(vec![Detail::new(at, "expected an object")])),
        None => Ok(()),
    }
}

fn check_resets(at: &str, patch: &Map<String, Value>, schema: &Schema) -> Result<(), Error> {
    let Schema::Object(object) = schema else { return Ok(()) };
    let of_any_name = match object.additional_properties.as_deref() {
        Some(AdditionalProperties::RefOr(schema)) => Some(schema),
        _ => None,
    };
    for (name, value) in patch {
        let at = format!("{at}.{name}");
        match (object.properties.get(name).or(of_any_name), value) {
            (None, Value::Null) => {
                return Err(Error::invalid(vec![Detail::new(at, "is not known")]));
            }
            (Some(RefOr::T(schema)), Value::Object(patch)) => check_resets(&at, patch, schema)?,
            _ => {}
        }
    }
    Ok(())
}

/// Returns the minimum and maximum of a numeric setting.
fn bounds(at: &str) -> (u64, u64) {
    let found = Settings::bounds().find(|(section, name, ..)| at == format!("{section}.{name}"));
    found.map_or((0, u32::MAX.into()), |(.., min, max)| (min, max))
}

/// Returns the allowed values of an enumerated setting.
fn values(at: &str) -> Option<Vec<Value>> {
    match at {
        "registration" => Some(["open", "approval", "invite", "closed"].map(Value::from).into()),
        "login.methods" => Some(LoginMethod::ALL.map(|one| Value::from(one.name())).into()),
        "oauth.*.registration" => Some(vec!["open".into(), "closed".into(), Value::Null]),
        "account.editable" => Some(AccountField::ALL.map(|one| json!(one)).into()),
        "login.mfa" => Some(["optional", "required"].map(Value::from).into()),
        "usernames.assignedBy" => Some(["servers", "users"].map(Value::from).into()),
        "botProtection" => Some(["off", "adaptive", "always"].map(Value::from).into()),
        "organizations.creation" => Some(["anyone", "servers"].map(Value::from).into()),
        "organizations.selfService" => Some(Feature::ALL.map(|one| Value::from(one.name())).into()),
        "tokens.signingAlgorithm" => {
            Some(["ES256", "EdDSA", "RS256", "HS256"].map(Value::from).into())
        }
        _ => None,
    }
}

/// Returns the example of a text setting, or of an entry of a list.
fn example(at: &str) -> Option<&'static str> {
    Some(match at {
        "redirectUrls" => "https://app.example.com/auth/callback",
        "applicationUrl" | "allowedOrigins" | "webauthn.origins" => "https://app.example.com",
        "tokens.audience" => "https://api.example.com",
        "webauthn.rpId" | "registrationDomains.allow" | "registrationDomains.deny" => "example.com",
        "defaultGroupIds" | "login.mfaGroupIds" => "grp_01jhmvcca0000000000000000g",
        "terms.version" => "2027-01",
        "webauthn.rpName" | "mail.brand" => "Acme",
        "oauth.*.clientId" | "oauth.*.trustedAudiences" => "0oa8f3k2m9XyZ1bQ75d7",
        "oauth.*.nativeClientIds" | "webauthn.androidApps.packageName" => "com.example.app",
        "webauthn.appleAppIds" => "A1B2C3D4E5.com.example.app",
        "webauthn.androidApps.sha256Fingerprints" => {
            "14:6D:E9:83:C5:73:06:50:D8:EE:B9:95:2F:34:FC:64:16:A0:83:42:E6:1D:BE:A8:8A:04:96:B2:3F:CF:44:E5"
        }
        "oauth.*.teamId" | "oauth.*.keyId" => "A1B2C3D4E5",
        "oauth.*.issuer" => "https://login.acme.example",
        "oauth.*.scopes" => "calendar.read",
        "oauth.*.groupsClaim" => "groups",
        "oauth.*.groupMapping.group" => "Engineering",
        "oauth.*.groupMapping.groupId" => "grp_01jhmz5ajs9p9tbgc0n4d5x9xq",
        "mail.from" => "no-reply@example.com",
        "mail.locale" => "en",
        "mail.smtpUrl" => "smtps://user:password@smtp.example.com",
        "mail.webhookUrl" => "https://api.example.com/mail",
        "branding.logoUrl" => "https://example.com/logo.png",
        "branding.darkLogoUrl" => "https://example.com/logo-dark.png",
        "branding.faviconUrl" => "https://example.com/favicon.png",
        "branding.stylesheetUrl" => "https://example.com/sign-in.css",
        "branding.termsUrl" => "https://example.com/terms",
        "branding.privacyUrl" => "https://example.com/privacy",
        "branding.upgradeUrl" => "https://app.example.com/billing",
        "branding.primaryColor" => "#1a56db",
        "sms.webhookUrl" => "https://api.example.com/sms",
        _ => return None,
    })
}

/// Description of each setting and section, by path. `*` stands for the name of a provider.
const DESCRIPTIONS: &[(&str, &str)] = &[
    ("accessKeys", "Access keys, with which your customers call your API."),
    (
        "accessKeys.enabled",
        "True if users and organizations may have access keys; false by default.",
    ),
    (
        "accessKeys.maxTtl",
        "Maximum and default lifetime of a new access key, in seconds; 365 days by default.",
    ),
    ("account", "Changes that users make to their own accounts."),
    ("account.deletion", "True if users can delete their account; true by default."),
    ("account.editable", "Fields that users can change themselves; all by default."),
    ("allowedOrigins", "Origins of the pages that may call the API from a browser (CORS)."),
    (
        "applicationUrl",
        "Home page of your application, to which the hosted pages lead back; empty for none.",
    ),
    (
        "auditRetentionDays",
        "Days for which the audit log keeps events; 90 by default. 0 keeps them for ever.",
    ),
    (
        "botProtection",
        "Proof of work for registrations and anonymous requests for emails; `off` by default. \
         `adaptive` requires it above 60 such requests a minute.",
    ),
    ("branding", "Appearance of the hosted pages and of emails."),
    ("branding.darkLogoUrl", "HTTPS URL of the logo in dark mode; empty for `logoUrl`."),
    ("branding.faviconUrl", "HTTPS URL of the icon in the browser's tab; empty for none."),
    ("branding.logoUrl", "HTTPS URL of the logo on pages and in emails; empty for none."),
    ("branding.primaryColor", "Colour of buttons and links, as `#rrggbb`; empty for the default."),
    (
        "branding.privacyUrl",
        "URL of your privacy policy, to which the hosted pages link; empty for none.",
    ),
    (
        "branding.stylesheetUrl",
        "HTTPS URL of a stylesheet that the hosted pages load after their own; empty for none.",
    ),
    (
        "branding.termsUrl",
        "URL of your terms of service, to which the hosted pages link; empty for none.",
    ),
    (
        "branding.upgradeUrl",
        "URL at which an organization gets more seats or features; `null` for none.",
    ),
    (
        "defaultGroupIds",
        "Ids of up to 20 groups that a new account joins, unless an import or an organization \
         brings it.",
    ),
    (
        "hideExistingAccounts",
        "True if a registration does not reveal whether the email address has an account; false \
         by default.",
    ),
    ("impersonation", "Sessions in which your support staff act as a user."),
    (
        "impersonation.enabled",
        "True if callers with `users:impersonate` may act as users; false by default.",
    ),
    ("lockout", "Lockout of accounts after failed logins."),
    (
        "lockout.attempts",
        "Number of failed logins that lock an account; 5 by default. 0 disables the lockout.",
    ),
    ("lockout.duration", "Duration of a lockout in seconds; 900 by default."),
    ("lockout.window", "Time within which failed logins count, in seconds; 900 by default."),
    ("login", "Methods and second factors of logins."),
    ("login.methods", "Methods with which users can sign in; all by default."),
    (
        "login.mfa",
        "Rule for second factors; `optional` by default. With `required`, every user needs one.",
    ),
    ("login.mfaGroupIds", "Ids of up to 100 groups whose members need a second factor."),
    (
        "login.notifyNewDevice",
        "True if a login on a new device sends the user an email; false by default.",
    ),
    (
        "login.rememberMfaDays",
        "Days for which a remembered device replaces the second factor; 0 by default.",
    ),
    (
        "magicLinkSignup",
        "True if a magic link or code for an unknown email address creates an account; false by \
         default.",
    ),
    ("mail", "Sender, language and delivery of emails."),
    ("mail.brand", "Name of your product, which replaces `Janua` in emails and on pages."),
    ("mail.from", "Sender of the tenant's emails. The default is that of the deployment."),
    (
        "mail.locale",
        "Default language of emails and hosted pages, as a BCP 47 tag; English by default.",
    ),
    ("mail.secret", "Secret that signs the requests to `webhookUrl`. It is never returned."),
    (
        "mail.smtpUrl",
        "URL of the tenant's own mail server, with its credentials. It is never returned.",
    ),
    (
        "mail.webhookUrl",
        "URL that receives each email, in place of a mail server; empty for none. It needs \
         `secret`.",
    ),
    ("oauth", "External identity providers by name, such as `google`."),
    ("oauth.*.clientId", "Client id of your application at the provider."),
    (
        "oauth.*.clientSecret",
        "Client secret of your application at the provider. It is never returned.",
    ),
    ("oauth.*.enabled", "True if users can sign in with the provider."),
    (
        "oauth.*.groupMapping",
        "Groups of the provider whose members join a group of the tenant. Each login updates \
         these memberships.",
    ),
    (
        "oauth.*.groupMapping.group",
        "Name of the group in the provider's claim. It must match exactly.",
    ),
    ("oauth.*.groupMapping.groupId", "Id of the tenant's group that the user joins."),
    (
        "oauth.*.groupsClaim",
        "Claim with the user's groups, as a name or a dotted path; empty for `groups` and \
         `roles`.",
    ),
    ("oauth.*.issuer", "Issuer URL for OpenID Connect discovery. A built-in provider needs none."),
    ("oauth.*.keyId", "Only for `apple`: id of `privateKey`."),
    (
        "oauth.*.nativeClientIds",
        "Client ids of your mobile apps, whose ID tokens sign users in; empty for no native login.",
    ),
    (
        "oauth.*.privateKey",
        "Only for `apple`: P-256 key as PEM, in place of `clientSecret`. It is never returned.",
    ),
    (
        "oauth.*.registration",
        "Rule for new accounts through the provider; `null` for the tenant's.",
    ),
    ("oauth.*.requireNonce", "True if ID tokens must contain `nonce`; true by default."),
    ("oauth.*.scopes", "Scopes that each login and link adds to its request."),
    (
        "oauth.*.storeTokens",
        "True if the provider's tokens are stored; false by default. It needs `clientId`.",
    ),
    ("oauth.*.teamId", "Only for `apple`: id of the developer team that owns `privateKey`."),
    (
        "oauth.*.trustEmail",
        "True if an email address without a verification status counts as verified; false by \
         default.",
    ),
    (
        "oauth.*.trustMfa",
        "True if logins at the provider meet the rule for second factors; false by default.",
    ),
    (
        "oauth.*.trustedAudiences",
        "Audiences that an ID token may have beside the client id; `*` accepts all.",
    ),
    ("openidProvider", "Policy for the OAuth clients of the tenant."),
    (
        "openidProvider.clientMetadataDocuments",
        "True if a client may use the URL of its metadata document as its id; false by default.",
    ),
    (
        "openidProvider.dynamicRegistration",
        "True if clients may register themselves (RFC 7591); false by default.",
    ),
    (
        "openidProvider.offlineTtl",
        "Lifetime of offline access from its last refresh, in seconds; 30 days by default.",
    ),
    ("organizations", "Policy for the organizations of the tenant."),
    (
        "organizations.creation",
        "Callers who may create organizations: `anyone` (the default), or only your backend \
         (`servers`).",
    ),
    ("organizations.maxMembers", "First `maxMembers` of a new organization; `null` for no limit."),
    ("organizations.selfService", "Features that members of every organization may set up."),
    (
        "organizations.storageQuota",
        "Maximum size of the records of an organization without its own quota, in bytes; 32 MiB \
         by default.",
    ),
    ("passwords", "Requirements for new passwords."),
    (
        "passwords.breachCheck",
        "True if passwords from known breaches are rejected; false by default.",
    ),
    ("passwords.minLength", "Minimum number of characters; 8 by default."),
    ("passwords.minScore", "Minimum strength as a zxcvbn score from 0 to 4; 2 by default."),
    ("passwords.reset", "True if users can reset a forgotten password by email; true by default."),
    (
        "redirectUrls",
        "URLs of your applications to which Janua may redirect after a login. Wildcards are not \
         allowed.",
    ),
    (
        "registration",
        "Rule for new accounts: `open` to everybody (the default), with `approval`, by `invite` \
         only, or `closed`.",
    ),
    (
        "registrationDomains",
        "Email domains with which users can sign up. Set either `allow` or `deny`.",
    ),
    (
        "registrationDomains.allow",
        "The only email domains that are accepted. They do not cover subdomains.",
    ),
    ("registrationDomains.deny", "Email domains that are rejected. They do not cover subdomains."),
    (
        "requireVerifiedEmail",
        "True if users must verify their email address before they receive a session; false by \
         default.",
    ),
    ("sms", "Delivery of the text messages that verify phone numbers."),
    ("sms.secret", "Secret that signs the requests to `webhookUrl`. It is never returned."),
    ("sms.webhookUrl", "URL to which Janua posts each text message; empty if none can be sent."),
    ("terms", "Terms of service that users accept when they sign in."),
    ("terms.version", "Version of the terms that each user must accept; `null` for none."),
    ("tokens", "Lifetimes, signature and claims of session tokens."),
    (
        "tokens.accessTtl",
        "Lifetime of an access token in seconds. The default is that of the deployment.",
    ),
    ("tokens.audience", "The claim `aud` of access tokens; empty for the issuer."),
    ("tokens.claims", "Custom claims of the access tokens of sessions."),
    ("tokens.idleTtl", "Seconds without activity after which a session ends; `null` for no limit."),
    (
        "tokens.sessionTtl",
        "Lifetime of a session in seconds. The default is that of the deployment.",
    ),
    (
        "tokens.signingAlgorithm",
        "Signature algorithm of access tokens. A change replaces the signing key.",
    ),
    (
        "tokens.slidingSession",
        "True if each refresh, and each visit of a hosted page, extends the session; false by \
         default.",
    ),
    ("usernames", "Usernames, and accounts without an email address."),
    (
        "usernames.assignedBy",
        "Callers who set usernames: only your backend (`servers`, the default), or also `users` \
         at registration.",
    ),
    (
        "usernames.emailOptional",
        "True if your backend, imports and LDAP may create accounts without an email address; \
         false by default.",
    ),
    ("webauthn", "Configuration of passkeys."),
    ("webauthn.androidApps", "Your Android apps that may use passkeys."),
    ("webauthn.androidApps.packageName", "Application id of the app."),
    (
        "webauthn.androidApps.sha256Fingerprints",
        "SHA-256 fingerprints of its signing certificates.",
    ),
    (
        "webauthn.appleAppIds",
        "Your Apple apps that may use passkeys, each as team id and bundle id.",
    ),
    ("webauthn.origins", "Origins of the pages that may use passkeys."),
    (
        "webauthn.rpId",
        "Domain to which passkeys are bound. Existing passkeys stop working if it changes.",
    ),
    (
        "webauthn.rpName",
        "Name of the site that authenticators display. `mail.brand` replaces the default.",
    ),
];

/// Returns the description of a setting or section.
fn description(at: &str) -> Option<&'static str> {
    DESCRIPTIONS.iter().find(|(path, _)| *path == at).map(|(_, text)| *text)
}

/// Sets the description of a schema.
fn described(mut schema: Schema, text: Option<&str>) -> Schema {
    match &mut schema {
        Schema::Object(object) => object.description = text.map(String::from),
        Schema::Array(array) => array.description = text.map(String::from),
        _ => {}
    }
    schema
}

/// Returns the write-only fields of an object, which responses never contain.
fn secrets(at: &str) -> impl Iterator<Item = &'static str> {
    let names: &[&str] = match at {
        "oauth.*" => &PROVIDER_SECRETS,
        "mail" => &["smtpUrl", "secret"],
        "sms" => &["secret"],
        _ => &[],
    };
    names.iter().copied()
}

fn fields(settings: &impl serde::Serialize) -> Map<String, Value> {
    match serde_json::to_value(settings) {
        Ok(Value::Object(fields)) => fields,
        _ => Map::new(),
    }
}

#[derive(Clone, Copy)]
struct Shape {
    is_patch: bool,
}

impl Shape {
    /// Returns the schema of a list of objects. A patch replaces the whole list, so each entry is complete.
    fn list(self, at: &str, entry: &impl serde::Serialize) -> Schema {
        let entry = Self { is_patch: false }.object(at, &fields(entry));
        ArrayBuilder::new()
            .schema_type(self.kind(Type::Array))
            .items(RefOr::T(entry))
            .build()
            .into()
    }

    fn of(self, at: &str, value: &Value) -> Schema {
        match value {
            Value::Object(_) if at == "oauth" => {
                let provider = self.object("oauth.*", &fields(&UpstreamProvider::default()));
                let providers = ObjectBuilder::new().schema_type(self.kind(Type::Object));
                providers.additional_properties(Some(provider)).build().into()
            }
            Value::Array(_) if at == "oauth.*.groupMapping" => {
                self.list(at, &GroupMapping::default())
            }
            Value::Array(_) if at == "webauthn.androidApps" => {
                self.list(at, &AndroidApp::default())
            }
            Value::Array(_) if at == "tokens.claims" => {
                let claims = ArrayBuilder::new().items(Ref::from_schema_name("CustomClaim"));
                claims.schema_type(self.kind(Type::Array)).build().into()
            }
            Value::Object(_) if at == "registrationDomains" => {
                self.object(at, &fields(&json!({ "allow": [], "deny": [] })))
            }
            Value::Null if at == "tokens.idleTtl" => Self { is_patch: true }.of(at, &json!(1800)),
            Value::Null if at == "organizations.maxMembers" => {
                Self { is_patch: true }.of(at, &json!(5))
            }
            Value::Null => Self { is_patch: true }.of(at, &json!("")),
            Value::Object(fields) => self.object(at, fields),
            Value::Array(_) => {
                let text = ObjectBuilder::new()
                    .schema_type(Type::String)
                    .enum_values(values(at))
                    .examples(example(at));
                ArrayBuilder::new().schema_type(self.kind(Type::Array)).items(text).build().into()
            }
            Value::Bool(_) => self.plain(Type::Boolean).enum_values(values(at)).build().into(),
            Value::Number(_) => {
                let (min, max) = bounds(at);
                let number = self.plain(Type::Integer).format(None).examples([value.clone()]);
                number.minimum(Some(min as f64)).maximum(Some(max as f64)).build().into()
            }
            _ => self
                .plain(Type::String)
                .enum_values(values(at))
                .examples(example(at))
                .build()
                .into(),
        }
    }

    /// Returns the schema of an object. Unknown keys are rejected.
    fn object(self, at: &str, fields: &Map<String, Value>) -> Schema {
        let mut object = ObjectBuilder::new()
            .schema_type(self.kind(Type::Object))
            .additional_properties(Some(AdditionalProperties::FreeForm(false)));
        for (name, value) in fields {
            let path = if at.is_empty() { name.clone() } else { format!("{at}.{name}") };
            object = object.property(name, described(self.of(&path, value), description(&path)));
            if !self.is_patch && at != "registrationDomains" {
                object = object.required(name);
            }
        }
        for name in secrets(at).filter(|_| self.is_patch) {
            let path = format!("{at}.{name}");
            let example = example(&path).unwrap_or(SECRET_EXAMPLE);
            let secret = self.plain(Type::String).write_only(true).examples([example]);
            object = object.property(name, secret.description(description(&path)));
        }
        object.build().into()
    }

    fn plain(self, kind: Type) -> ObjectBuilder {
        ObjectBuilder::new().schema_type(self.kind(kind))
    }

    fn kind(self, kind: Type) -> SchemaType {
        if self.is_patch { [kind, Type::Null].into_iter().collect() } else { kind.into() }
    }
}
