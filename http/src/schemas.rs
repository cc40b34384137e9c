//! OpenAPI schemas of fields with rules that their Rust type does not express. The server accepts
//! the syntax of every value that matches.

use janua_storage::permission;
use utoipa::openapi::schema::{SchemaType, Type};
use utoipa::openapi::{Array, ArrayBuilder, Object, ObjectBuilder};

/// Pattern of a phone number: `+`, an existing country code (ITU-T E.164), and 7 to 15 digits in
/// total.
const PHONE_NUMBER: &str = "^\\+((1|7)[0-9]{6,14}|\
    (2[07]|3[0-469]|4[013-9]|5[1-8]|6[0-6]|8[1246]|9[0-58])[0-9]{5,13}|\
    (21[12368]|22[0-9]|23[0-9]|24[0-9]|25[0-8]|26[0-9]|29[01789]|35[0-9]|37[0-8]|38[0-35-79]|\
    42[013]|50[0-9]|59[0-9]|67[02-9]|68[0-35-9]|69[0-2]|80[08]|85[02356]|87[08]|88[0-368]|\
    96[0-8]|97[0-79]|99[2-68])[0-9]{4,12})$";

const PICTURE: &str = "^https://[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:[0-9]{1,4})?\
    (/[A-Za-z0-9/._~%?&=+-]*)?$";

const BINARY: &str = "^([A-Za-z0-9+/_-]{4})*\
    ([A-Za-z0-9+/_-]{4}|[A-Za-z0-9+/_-]{3}=?|[A-Za-z0-9+/_-]{2}(==)?)$";

const RATE: &str = "^(0|[0-9]{1,9}/(s|sec|second|m|min|minute|h|hour|day))$";

/// Pattern of the domain of e-mail addresses.
const DOMAIN: &str = "^([a-z]([a-z0-9]{0,20})\\.){1,5}(com|org|net|example)$";

/// Pattern of a range of IPv4 or IPv6 addresses.
const IP_RANGE: &str = "^((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])\\.){3}\
    (25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])/(3[0-2]|[12]?[0-9])$";

const PERMISSION: &str = "^(\\*|[a-z0-9_-]{1,40}:(\\*|[a-z0-9_-]{1,40}))$";

/// Pattern of a tenant id.
pub const TENANT_ID: &str = "^[a-z0-9_-]{1,64}$";

/// Returns the schema of a phone number.
pub fn phone_number() -> Object {
    text(PHONE_NUMBER).examples(["+14155550123"]).build()
}

/// Returns the schema of an image URL.
pub fn picture() -> Object {
    text(PICTURE).max_length(Some(2048)).examples(["https://example.com/avatar.jpg"]).build()
}

/// Returns the schema of a rate limit.
pub fn rate() -> Object {
    text(RATE).examples(["1000/hour"]).build()
}

/// Returns the schema of a list of permissions, including wildcards.
pub fn scopes() -> Array {
    let resources = permission::catalogue().iter().filter_map(|known| known.id.split_once(':'));
    let mut wildcards: Vec<_> = resources.map(|(name, _)| format!("{name}:*")).collect();
    wildcards.dedup();
    let all = ["*".to_owned()].into_iter().chain(wildcards);
    let all = all.chain(permission::catalogue().iter().map(|known| known.id.to_owned()));
    let scope = ObjectBuilder::new().schema_type(Type::String).enum_values(Some(all));
    ArrayBuilder::new().items(scope).max_items(Some(100)).build()
}

/// Returns the schema of a PKCE code challenge: a SHA-256 hash, base64url (RFC 7636 §4.2).
pub fn challenge() -> Object {
    text("^[A-Za-z0-9_-]{42}[AEIMQUYcgkosw048]$")
        .description(Some("PKCE code challenge for the exchange of the code (RFC 7636)"))
        .examples(["E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"])
        .build()
}

/// Returns the schema of the PKCE code challenge method.
pub fn challenge_method() -> Object {
    text("^S256$").description(Some("`S256`; required with a challenge")).build()
}

/// Returns the schema of binary data for passkeys: base64url or base64, with or without padding.
pub fn binary() -> Object {
    ObjectBuilder::new()
        .schema_type(Type::String)
        .pattern(Some(BINARY))
        .description(Some("base64url"))
        .build()
}

/// Returns the schema of a domain.
pub fn domain() -> Object {
    ObjectBuilder::from(domain_or_null()).schema_type(Type::String).build()
}

/// Returns the schema of a nullable domain.
pub fn domain_or_null() -> Object {
    text(DOMAIN).max_length(Some(200)).examples(["example.com"]).build()
}

/// Returns the schema of a nullable list of domains.
pub fn domains() -> Array {
    texts(DOMAIN)
}

/// Returns the schema of a nullable list of address ranges.
pub fn ip_ranges() -> Array {
    texts(IP_RANGE)
}

/// Returns the schema of a role: the name of a system role, or the id of a custom one.
pub fn role() -> Object {
    text("^(owner|admin|member|viewer|role_[0-7][0-9a-hjkmnp-tv-z]{25})$")
        .examples(["admin"])
        .build()
}

/// Returns the schema of a list of permissions, which may be defined by the tenant.
pub fn permissions() -> Array {
    ArrayBuilder::from(texts(PERMISSION)).schema_type(SchemaType::from(Type::Array)).build()
}

/// Returns the schema of a list with at least one permission.
pub fn some_permissions() -> Array {
    ArrayBuilder::from(permissions()).min_items(Some(1)).build()
}

/// Returns the schema of a nullable list of permissions, which may be defined by the tenant.
pub fn permissions_or_null() -> Array {
    texts(PERMISSION)
}

fn texts(pattern: &str) -> Array {
    let kind: SchemaType = [Type::Array, Type::Null].into_iter().collect();
    let item = ObjectBuilder::new().schema_type(Type::String).pattern(Some(pattern));
    ArrayBuilder::new().schema_type(kind).items(item).max_items(Some(100)).build()
}

/// Returns the schema of the number of replicas.
pub fn replicas() -> Object {
    let kind: SchemaType = [Type::Integer, Type::Null].into_iter().collect();
    let replicas = ObjectBuilder::new().schema_type(kind).enum_values(Some([1, 3, 5]));
    replicas.description(Some("Target number of replicas for each shard")).examples([3]).build()
}

/// Returns the schema of a nullable list of permissions.
pub fn scopes_or_null() -> Array {
    let kind: SchemaType = [Type::Array, Type::Null].into_iter().collect();
    ArrayBuilder::from(scopes()).schema_type(kind).build()
}

fn text(pattern: &str) -> ObjectBuilder {
    let kind: SchemaType = [Type::String, Type::Null].into_iter().collect();
    ObjectBuilder::new().schema_type(kind).pattern(Some(pattern))
}
