//! Requests that create or change an organization.

use garde::Validate;
use janua_http::error::Error;
use janua_http::request::json;
use janua_http::types::fields::{
    self, Domain, Domains, ExternalId, Features, FieldValue, IpRanges, Metadata, Name, PictureUrl,
    RequiredName, Slug,
};
use janua_state::identity::organizations::{Changes, Organization, SettingsChanges};
use janua_state::space::MAX_QUOTA;
use serde::Deserialize;
use utoipa::ToSchema;

/// Request to create an organization.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "name": "Acme", "slug": "acme", "domain": "acme.example" })))]
pub struct CreateOrganizationRequest {
    /// Display name of the organization.
    #[garde(dive)]
    name: RequiredName,
    /// Name in URLs, unique in the tenant. It is derived from the name if it is absent.
    #[garde(dive)]
    slug: Option<Slug>,
    /// Main domain.
    #[garde(dive)]
    domain: Option<Domain>,
    /// HTTPS URL of the organization's logo.
    #[garde(dive)]
    logo: Option<PictureUrl>,
    /// Rules for the members of the organization. Absent settings have their defaults.
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    settings: Option<SettingsRequest>,
    /// First owner of an organization that a server creates. It is ignored if a user creates one.
    #[garde(dive)]
    pub(super) owner_id: Option<fields::UserId>,
    /// Name of the subscription plan. It is ignored unless a server sends it.
    #[garde(dive)]
    plan: Option<Name>,
    /// Status of the subscription. It is ignored unless a server sends it.
    #[garde(dive)]
    subscription_status: Option<Name>,
    /// Maximum size of the organization's records in bytes. Only a server sets it.
    #[garde(inner(range(max = MAX_QUOTA)))]
    #[schema(example = 33_554_432, maximum = 9007199254740991_u64)]
    storage_quota: Option<u64>,
    /// Id in the tenant's application, unique in the tenant. Only a server sets it.
    #[garde(dive)]
    external_id: Option<ExternalId>,
    /// Custom data, which members can read. Only a server sets it.
    #[garde(dive)]
    metadata: Option<Metadata>,
    /// Features of the organization's plan: `sso`, `scim`, `domains`, `webhooks`, and up to 50 of your own, such as `app:reports`.
    /// Only a server sets them.
    #[garde(dive)]
    features: Option<Features>,
    /// Maximum number of members; `null` for no limit. The default is the tenant setting `organizations.maxMembers`.
    /// Only a server sets it.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(inner(inner(range(min = 1))))]
    #[schema(example = 50, value_type = Option<u32>, minimum = 1, maximum = 4294967295_u32, format = Int64)]
    max_members: Option<Option<u32>>,
}

/// Changes to an organization: absent fields stay unchanged, `null` clears a field.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "name": "Acme", "plan": "pro", "subscriptionStatus": "active" })))]
pub struct UpdateOrganizationRequest {
    /// New display name of the organization.
    #[garde(dive)]
    name: Option<RequiredName>,
    /// New name in URLs, unique in the tenant.
    #[garde(dive)]
    slug: Option<Slug>,
    /// Main domain of the organization; `null` removes it. Setting it does not verify it.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(dive)]
    domain: Option<Option<Domain>>,
    /// HTTPS URL of the organization's logo; `null` removes it.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(dive)]
    logo: Option<Option<PictureUrl>>,
    /// Changes to the rules for members. Absent settings stay unchanged, and `null` restores the
    /// default of one.
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    settings: Option<SettingsRequest>,
    /// Name of the subscription plan; `null` restores `free`. It is ignored unless a server sends it.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(dive)]
    plan: Option<Option<Name>>,
    /// Status of the subscription; `null` restores `active`. It is ignored unless a server sends it.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(dive)]
    subscription_status: Option<Option<Name>>,
    /// Maximum size of the organization's records in bytes; `null` for the default of the tenant. Only a server changes it.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(inner(inner(range(max = MAX_QUOTA))))]
    #[schema(example = 33_554_432, value_type = Option<u64>, maximum = 9007199254740991_u64)]
    storage_quota: Option<Option<u64>>,
    /// Id in the tenant's application, unique in the tenant. Only a server changes it.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(dive)]
    external_id: Option<Option<ExternalId>>,
    /// Custom data, which members can read. It replaces the previous object. Only a server changes it.
    #[serde(default, deserialize_with = "json::clearable")]
    #[garde(dive)]
    metadata: Option<Metadata>,
    /// Features of the organization's plan: `sso`, `scim`, `domains`, `webhooks`, and up to 50 of your own, such as `app:reports`.
    /// The list replaces the previous one. Only a server changes it.
    #[serde(default, deserialize_with = "json::clearable")]
    #[garde(dive)]
    features: Option<Features>,
    /// Maximum number of members; `null` for no limit. Only a server changes it.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(inner(inner(range(min = 1))))]
    #[schema(example = 50, value_type = Option<u32>, minimum = 1, maximum = 4294967295_u32, format = Int64)]
    max_members: Option<Option<u32>>,
}

/// Changes to the settings of an organization: absent settings stay unchanged.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct SettingsRequest {
    /// The domains whose addresses may join. An empty list allows every address.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(dive)]
    allowed_domains: Option<Domains>,
    /// True if members, and all email addresses of its verified domains, need single sign-on.
    /// Only an owner or a server changes it.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(skip)]
    sso_required: Option<bool>,
    /// False if the tenant's providers never count as single sign-on. By default they do while no connection is enabled.
    /// Only an owner or a server changes it.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(skip)]
    #[schema(value_type = Option<bool>)]
    sso_fallback: Option<Option<bool>>,
    /// True if members need a second factor to act in the organization; false by default.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(skip)]
    mfa_required: Option<bool>,
    /// False keeps impersonated sessions out.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(skip)]
    #[schema(value_type = Option<bool>)]
    allow_impersonation: Option<Option<bool>>,
    /// Seconds without activity after which the session of a managed member ends, and a guest must sign in again; `null` for no limit.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(inner(inner(custom(timeout))))]
    #[schema(example = 3600, value_type = Option<u32>, minimum = 1, maximum = 31_536_000)]
    session_timeout: Option<Option<u32>>,
    /// The address ranges (CIDR, IPv4 and IPv6) from which members may act. An empty list allows every address.
    /// Only an owner or a server changes them.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(dive)]
    allowed_ip_ranges: Option<IpRanges>,
}

fn timeout(seconds: &u32, _: &()) -> garde::Result {
    let is_valid = (1..=31_536_000).contains(seconds);
    if is_valid { Ok(()) } else { Err(garde::Error::new("must be 1 to 31536000 seconds, or null")) }
}

impl TryFrom<SettingsRequest> for SettingsChanges {
    type Error = Error;

    fn try_from(body: SettingsRequest) -> Result<Self, Error> {
        Ok(Self {
            allowed_domains: body.allowed_domains.value()?,
            sso_required: body.sso_required,
            forbids_sso_fallback: body.sso_fallback.map(|allows| allows == Some(false)),
            mfa_required: body.mfa_required,
            forbids_impersonation: body.allow_impersonation.map(|allows| allows == Some(false)),
            session_timeout: body.session_timeout,
            allowed_ip_ranges: body.allowed_ip_ranges.value()?,
        })
    }
}

impl TryFrom<CreateOrganizationRequest> for Changes {
    type Error = Error;

    fn try_from(body: CreateOrganizationRequest) -> Result<Self, Error> {
        Ok(Self {
            name: Some(body.name.value()?),
            slug: body.slug.value()?,
            domain: Some(body.domain.value()?),
            logo: Some(body.logo.value()?),
            plan: body.plan.value()?,
            subscription_status: body.subscription_status.value()?,
            storage_quota: Some(body.storage_quota),
            external_id: Some(body.external_id.value()?),
            metadata: body.metadata.value()?,
            features: body.features.value()?,
            max_members: body.max_members,
            settings: body.settings.unwrap_or_default().try_into()?,
        })
    }
}

impl TryFrom<UpdateOrganizationRequest> for Changes {
    type Error = Error;

    fn try_from(body: UpdateOrganizationRequest) -> Result<Self, Error> {
        Ok(Self {
            name: body.name.value()?,
            slug: body.slug.value()?,
            domain: body.domain.value()?,
            logo: body.logo.value()?,
            plan: body.plan.value()?.map(or_default(Organization::DEFAULT_PLAN)),
            subscription_status: (body.subscription_status.value()?)
                .map(or_default(Organization::DEFAULT_SUBSCRIPTION_STATUS)),
            storage_quota: body.storage_quota,
            external_id: body.external_id.value()?,
            metadata: body.metadata.value()?,
            features: body.features.value()?,
            max_members: body.max_members,
            settings: body.settings.unwrap_or_default().try_into()?,
        })
    }
}

fn or_default(default: &'static str) -> impl Fn(Option<String>) -> String {
    move |value| value.unwrap_or_else(|| default.into())
}
