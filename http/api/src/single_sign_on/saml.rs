//! SAML: the endpoints of the service provider, and the parts of a connection that only SAML has.

use garde::Validate;
use http::header::CONTENT_TYPE;
use http::{HeaderValue, StatusCode};
use janua_actors::tenant::TenantRef;
use janua_base::ids::ConnectionId;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form, plain_text};
use janua_http::request::json;
use janua_http::response::body::Body;
use janua_http::response::output::{Raw, Redirect, Response};
use janua_identity::single_sign_on::{NextPage, PostedResponse, Saml};
use janua_state::identity::single_sign_on::saml::{self, Certificate, Failure, Warning};
use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use crate::upstream::redirect_url;

/// The media type of metadata (SAML Metadata §4.1.1).
const METADATA: &str = "application/samlmetadata+xml";

/// The endpoints of the service provider.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/auth/saml/{tenantId}/{connectionId}/metadata", Access::Public, Limit::Api, metadata)
            .describes("Get the SAML metadata of the service provider of a connection")
            .sends(StatusCode::OK, METADATA, plain_text),
        post("/auth/saml/{tenantId}/{connectionId}/acs", Access::Public, Limit::Api, receive)
            .describes("Receive the SAML response that a browser posts for an identity provider")
            .consumes_token()
            .takes_document(),
    ]
}

/// The form of the HTTP-POST binding (SAML Bindings §3.5).
#[derive(Default, Deserialize, ToSchema)]
#[serde(default)]
pub struct SamlResponseForm {
    /// The response in Base64.
    #[serde(rename = "SAMLResponse")]
    #[schema(required = true, example = "PHNhbWxwOlJlc3BvbnNlLz4=")]
    response: String,
    /// The value from the request. An IdP-initiated login ignores it.
    #[serde(rename = "RelayState")]
    #[schema(example = "state_1_…")]
    relay_state: String,
}

/// Names of SAML attributes. Each one replaces the default names of its field.
#[derive(Default, Serialize, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct AttributeMapping {
    /// Attribute with the email address. Without it, default names such as `mail` apply.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[garde(length(min = 1, max = 256))]
    #[schema(min_length = 1, max_length = 256, example = "workEmail")]
    email: Option<String>,
    /// Attribute with the given name. Without it, default names such as `givenName` apply.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[garde(length(min = 1, max = 256))]
    #[schema(min_length = 1, max_length = 256, example = "givenName")]
    first_name: Option<String>,
    /// Attribute with the family name. Without it, default names such as `sn` apply.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[garde(length(min = 1, max = 256))]
    #[schema(min_length = 1, max_length = 256, example = "sn")]
    last_name: Option<String>,
    /// Attribute with the groups. Without it, default names such as `memberOf` apply.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[garde(length(min = 1, max = 256))]
    #[schema(min_length = 1, max_length = 256, example = "teams")]
    groups: Option<String>,
}

/// A certificate whose key may sign SAML responses.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ConnectionCertificate {
    /// SHA-256, in lower-case hexadecimal.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    fingerprint: String,
    /// Time at which the certificate expires. Janua still accepts its signatures afterwards.
    expires_at: Timestamp,
}

/// A condition of a connection that an owner should correct.
#[derive(Serialize, ToSchema)]
pub struct ConnectionWarning {
    /// `connection_failing`; for SAML `metadata_unavailable`, `certificate_expiring` or `certificate_expired`.
    #[schema(example = "certificate_expiring")]
    code: &'static str,
    /// Explanation of the problem, as readable text.
    #[schema(
        example = "The last certificate of the identity provider expires at 2025-02-14T10:30:00Z"
    )]
    message: String,
}

impl ConnectionWarning {
    /// Creates the warning of a failing connection.
    pub fn of_fault(fault: &Failure) -> Self {
        Self { code: "connection_failing", message: format!("Logins fail: {}", fault.message) }
    }
}

/// A failed login through a connection.
#[derive(Serialize, ToSchema)]
pub struct ConnectionFailure {
    /// `status`, `issuer` or `account`. OIDC: also `provider` or `token`. SAML: also `structure`, `signature`,
    /// `algorithm`, `decryption`, `audience`, `recipient`, `time`, `request` or `replay`.
    #[schema(example = "audience")]
    reason: String,
    /// The cause, as readable text. It may contain text of an anonymous sender: escape it.
    #[schema(
        example = "Expected the audience https://id.example.com/auth/saml/…, received urn:other"
    )]
    message: String,
    /// Time at which the login failed.
    at: Timestamp,
}

impl AttributeMapping {
    /// Reads a field whose `null` is the empty mapping.
    pub fn object_or_null<'de, D: Deserializer<'de>>(field: D) -> Result<Option<Self>, D::Error> {
        Ok(Some(json::object(field)?.unwrap_or_default()))
    }
}

impl From<AttributeMapping> for saml::AttributeMapping {
    fn from(AttributeMapping { email, first_name, last_name, groups }: AttributeMapping) -> Self {
        Self { email, first_name, last_name, groups }
    }
}

impl From<saml::AttributeMapping> for AttributeMapping {
    fn from(stored: saml::AttributeMapping) -> Self {
        let saml::AttributeMapping { email, first_name, last_name, groups } = stored;
        Self { email, first_name, last_name, groups }
    }
}

impl From<&Certificate> for ConnectionCertificate {
    fn from(certificate: &Certificate) -> Self {
        Self { fingerprint: certificate.fingerprint(), expires_at: certificate.expires }
    }
}

impl From<Warning> for ConnectionWarning {
    fn from(warning: Warning) -> Self {
        let certificate = "The last certificate of the identity provider";
        let (code, message) = match warning {
            Warning::MetadataUnavailable => (
                "metadata_unavailable",
                "metadataUrl is unavailable or names another entity id; the stored values remain"
                    .into(),
            ),
            Warning::CertificateExpiring(at) => {
                ("certificate_expiring", format!("{certificate} expires at {at}"))
            }
            Warning::CertificateExpired(at) => {
                ("certificate_expired", format!("{certificate} expired at {at}"))
            }
        };
        Self { code, message }
    }
}

impl From<Failure> for ConnectionFailure {
    fn from(Failure { reason, message, at }: Failure) -> Self {
        Self { reason, message, at }
    }
}

/// Returns the tenant and the connection in the path.
async fn addressed(call: &Call) -> Result<(TenantRef, ConnectionId), Error> {
    let tenant: String = call.parameter("tenantId")?;
    let id = call.parameter("connectionId")?;
    Ok((call.tenant_by(Some(&tenant)).await?, id))
}

async fn metadata(call: Call, _: Empty) -> Result<Raw, Error> {
    let (tenant, id) = addressed(&call).await?;
    let mut response =
        Response::new(Body::from(Saml::of(&tenant).service_provider_metadata(id).await?));
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(METADATA));
    Ok(Raw(response))
}

async fn receive(call: Call, Form(form): Form<SamlResponseForm>) -> Result<Redirect, Error> {
    let (tenant, id) = addressed(&call).await?;
    let relay_state = Secret::given(&form.relay_state);
    let posted = PostedResponse { response: form.response.into(), relay_state };
    let location = match Saml::of(&tenant).receive_response(&call.context(), id, &posted).await? {
        NextPage::Url(url) => url.expose().to_owned(),
        NextPage::Rejected(redirect) => redirect_url(*redirect, &id.to_string()),
    };
    Ok(Redirect { location, ..Redirect::default() })
}
