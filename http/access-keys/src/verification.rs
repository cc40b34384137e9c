//! The check of a key that the API of an application has received.

use std::net::IpAddr;
use std::time::Duration;

use garde::Validate;
use janua_access_keys_actors::AccessKeys;
use janua_access_keys_state::{AccessKeyId, READ};
use janua_base::dependencies;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::rate::Rate;
use janua_base::secret::SecretHash;
use janua_http::call::Call;
use janua_http::checks::ForUser;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Detail, Error};
use janua_http::limits::key::{Key, Network};
use janua_http::limits::visitors::{CountedFor, Paid};
use janua_http::limits::{Bucket, RateLimitSubject};
use janua_http::request::input::Json;
use janua_http::response::output::Data;
use janua_state::frame::permission::Permission;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The rate limit of verifications.
pub const BUCKET: Bucket =
    Bucket { name: "access_keys", default_rate: Rate::new(6000, Duration::from_secs(60)) };

pub(crate) fn endpoint() -> Endpoint {
    post("/access-keys/verify", Access::Permission(READ), Limit::Clients(&BUCKET), verify)
        .describes("Verify an access key")
        .reads()
        .token_check()
        .counted_for(CountedFor::InResponse)
}

/// A key that your API has received.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[garde(allow_unvalidated)]
struct VerifyAccessKeyRequest {
    /// The access key (`jak_…`), as your API has received it.
    #[schema(example = "jak_1_Xq3v9T…")]
    key: String,
    /// The IP address of its sender, for `allowedIpRanges` and the rate limit.
    #[schema(example = "203.0.113.7")]
    ip_address: Option<String>,
}

/// The result of a verification.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
enum AccessKeyVerification {
    Valid(ValidAccessKey),
    Invalid(InvalidAccessKey),
}

/// A valid key.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct ValidAccessKey {
    /// Always true: the key is valid.
    valid: bool,
    /// Id of the access key.
    #[schema(value_type = String, example = "ak_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    key_id: AccessKeyId,
    /// Id of the user who owns a personal key; `null` for the key of an organization.
    #[schema(value_type = Option<String>, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    user_id: Option<UserId>,
    /// Id of the organization in which the key acts; `null` for a personal key without one.
    #[schema(value_type = Option<String>, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<OrganizationId>,
    /// The present permissions, without wildcards.
    #[schema(value_type = Vec<String>, example = json!(["content:read"]))]
    permissions: Vec<Permission>,
    /// The features of the key's organization; empty without one.
    #[schema(example = json!(["app:reports"]))]
    features: Vec<String>,
}

/// Any other key, without the reason.
#[derive(Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct InvalidAccessKey {
    /// Always false: the key is not valid. The response gives no reason.
    #[schema(example = false)]
    valid: bool,
}

/// Invariant: only a successful verification counts toward the rate limit of a key. Otherwise a thief outside
/// `allowedIpRanges` could use up that limit, and block the key's owner.
async fn verify(
    call: Call,
    Json(body): Json<VerifyAccessKeyRequest>,
) -> Result<Paid<ForUser<Data<AccessKeyVerification>>>, Error> {
    let malformed = |_| Error::invalid(vec![Detail::new("ipAddress", "must be an IP address")]);
    let address =
        body.ip_address.as_deref().map(str::parse::<IpAddr>).transpose().map_err(malformed)?;
    let tenant = call.tenant()?;
    let hash = SecretHash::of(&body.key);
    let application = call.caller.api_key.as_ref().and_then(|caller| caller.key.application);
    let verified = AccessKeys::of(tenant).verify(hash, address, application).await?;
    let number = tenant.number().0;
    let in_tenant =
        |bytes: [u8; 16]| (u128::from_be_bytes(bytes) ^ u128::from(number)).to_be_bytes();
    let api = match (&verified, address) {
        (Some((key, _)), _) => Key::Client(*key.id.as_bytes()),
        (None, Some(address)) => {
            Key::ClientAt(in_tenant([0; 16]), Network::of(address.to_canonical()))
        }
        (None, None) => Key::Client(in_tenant(std::array::from_fn(|index| hash.0[index]))),
    };
    let user = verified.as_ref().and_then(|(key, _)| key.authority.user().or(key.author_id()));
    let result = match verified {
        Some((key, rights)) => AccessKeyVerification::Valid(ValidAccessKey {
            valid: true,
            key_id: key.id,
            user_id: key.authority.user(),
            organization_id: key.authority.organization(),
            permissions: rights.permissions,
            features: rights.features.names(),
        }),
        None => {
            // Strangers must not fill the cache with invented keys.
            dependencies::forbid_reuse();
            AccessKeyVerification::Invalid(InvalidAccessKey { valid: false })
        }
    };
    let payer =
        RateLimitSubject { api, ..RateLimitSubject::anonymous(number, Network::of(call.client)) };
    Ok(Paid(ForUser(Data(result), user.map(|id| id.to_string()).unwrap_or_default()), payer))
}
