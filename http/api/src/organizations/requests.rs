//! Requests that create or change an organization.

use garde::Validate;
use janua_actors::capability::organizations::NewOrganization;
use janua_http::error::Error;
use janua_http::{json, schemas, validation};
use janua_storage::capability::organizations::{Changes, Settings, SettingsChanges};
use serde::Deserialize;
use utoipa::ToSchema;

/// Request to create an organization.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct CreateOrganizationRequest {
    #[serde(default)]
    #[garde(custom(validation::not_empty), custom(validation::name))]
    #[schema(
        required = true,
        min_length = 1,
        max_length = 100,
        pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$"
    )]
    name: String,
    /// Name in URLs, unique in the tenant. It is derived from the name if it is absent.
    #[garde(custom(validation::if_present(validation::slug)))]
    #[schema(pattern = "^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$", example = "my-org")]
    slug: Option<String>,
    /// Main domain.
    #[garde(custom(validation::if_present(validation::domain)))]
    #[schema(schema_with = schemas::domain_or_null)]
    domain: Option<String>,
    #[garde(custom(validation::if_present(validation::https_url)))]
    #[schema(schema_with = schemas::picture)]
    logo: Option<String>,
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    settings: Option<SettingsRequest>,
    /// First owner of an organization that a server creates. It is ignored if a user creates one.
    #[garde(skip)]
    #[schema(pattern = "^usr_[0-7][0-9a-hjkmnp-tv-z]{25}$")]
    owner_id: Option<String>,
}

/// Changes to an organization: absent fields stay unchanged, `null` clears a field.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct UpdateOrganizationRequest {
    #[garde(
        custom(validation::if_present(validation::not_empty)),
        custom(validation::if_present(validation::name))
    )]
    #[schema(min_length = 1, max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    name: Option<String>,
    #[garde(custom(validation::if_present(validation::slug)))]
    #[schema(pattern = "^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$", example = "my-org")]
    slug: Option<String>,
    #[serde(default, deserialize_with = "validation::nullable")]
    #[garde(custom(validation::if_set(validation::domain)))]
    #[schema(schema_with = schemas::domain_or_null)]
    domain: Option<Option<String>>,
    #[serde(default, deserialize_with = "validation::nullable")]
    #[garde(custom(validation::if_set(validation::https_url)))]
    #[schema(schema_with = schemas::picture)]
    logo: Option<Option<String>>,
    #[serde(default, deserialize_with = "json::object")]
    #[garde(dive)]
    settings: Option<SettingsRequest>,
    /// Name of the subscription plan. It is ignored unless a server sends it.
    #[garde(custom(validation::if_present(validation::name)))]
    #[schema(max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    plan: Option<String>,
    /// Status of the subscription. It is ignored unless a server sends it.
    #[garde(custom(validation::if_present(validation::name)))]
    #[schema(max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    subscription_status: Option<String>,
}

/// Changes to the settings of an organization: absent settings stay unchanged.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct SettingsRequest {
    /// The domains whose addresses may join. An empty list allows every address.
    #[serde(deserialize_with = "validation::clearable")]
    #[garde(custom(validation::if_present(domains)))]
    #[schema(schema_with = schemas::domains)]
    allowed_domains: Option<Vec<String>>,
    #[serde(deserialize_with = "validation::clearable")]
    #[garde(skip)]
    sso_required: Option<bool>,
    #[serde(deserialize_with = "validation::clearable")]
    #[garde(skip)]
    mfa_required: Option<bool>,
    /// Seconds without activity after which the session of a managed member ends, and a guest must sign in again; `null` for no limit.
    #[serde(deserialize_with = "validation::nullable")]
    #[garde(custom(validation::if_set(timeout)))]
    #[schema(value_type = Option<u32>, minimum = 1, maximum = 31_536_000)]
    session_timeout: Option<Option<u32>>,
    /// The address ranges (CIDR, IPv4 and IPv6) from which members may act. An empty list allows every address.
    #[serde(deserialize_with = "validation::clearable")]
    #[garde(custom(validation::if_present(ranges)))]
    #[schema(schema_with = schemas::ip_ranges)]
    allowed_ip_ranges: Option<Vec<String>>,
}

fn domains(texts: &[String], context: &()) -> garde::Result {
    validation::each(texts, |text| validation::domain(text, context))
}

fn ranges(texts: &[String], context: &()) -> garde::Result {
    validation::each(texts, |text| validation::ip_range(text, context))
}

fn timeout(seconds: &u32, _: &()) -> garde::Result {
    let is_valid = (1..=31_536_000).contains(seconds);
    if is_valid { Ok(()) } else { Err(garde::Error::new("must be 1 to 31536000 seconds, or null")) }
}

impl From<SettingsRequest> for SettingsChanges {
    /// Converts a validated request. Values that do not parse were rejected before.
    fn from(body: SettingsRequest) -> Self {
        let all = |texts: Vec<String>, parse: fn(&str) -> Option<String>| {
            let mut distinct = Vec::new();
            for text in texts.iter().filter_map(|text| parse(text)) {
                if !distinct.contains(&text) {
                    distinct.push(text);
                }
            }
            distinct
        };
        Self {
            allowed_domains: body.allowed_domains.map(|texts| all(texts, validation::as_domain)),
            sso_required: body.sso_required,
            mfa_required: body.mfa_required,
            session_timeout: body.session_timeout,
            allowed_ip_ranges: body
                .allowed_ip_ranges
                .map(|texts| all(texts, validation::as_ip_range)),
        }
    }
}

impl TryFrom<CreateOrganizationRequest> for NewOrganization {
    type Error = Error;

    fn try_from(body: CreateOrganizationRequest) -> Result<Self, Error> {
        let settings = SettingsChanges::from(body.settings.unwrap_or_default());
        Ok(Self {
            name: body.name,
            slug: body.slug,
            domain: body.domain.and_then(|text| validation::as_domain(&text)),
            logo: body.logo,
            settings: settings.merge_into(Settings::default()),
            owner: body.owner_id.map(|owner| validation::id("ownerId", &owner)).transpose()?,
        })
    }
}

impl TryFrom<UpdateOrganizationRequest> for Changes {
    type Error = Error;

    fn try_from(body: UpdateOrganizationRequest) -> Result<Self, Error> {
        Ok(Self {
            name: body.name,
            slug: body.slug,
            domain: body.domain.map(|text| text.and_then(|text| validation::as_domain(&text))),
            logo: body.logo,
            plan: body.plan,
            subscription_status: body.subscription_status,
            settings: body.settings.unwrap_or_default().into(),
        })
    }
}
