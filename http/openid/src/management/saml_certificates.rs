//! Endpoints for the certificates of the SAML identity provider.

use garde::Validate;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, OptionalJson};
use janua_http::response::output::{Created, Data, Done};
use janua_openid_state as records;
use janua_state::frame::permission::Permission;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::protocol::provider;

const READ: Access = Access::Permission(&Permission::new("tenant:read"));
const WRITE: Access = Access::Permission(&Permission::new("tenant:write"));

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/tenant/saml/certificates", READ, Limit::Api, list)
            .describes("List the certificates in the tenant's SAML metadata"),
        post("/tenant/saml/certificates", WRITE, Limit::Api, add)
            .describes("Add a generated or given SAML certificate; only the first one is active"),
        post("/tenant/saml/certificates/{certificateId}/activate", WRITE, Limit::Api, activate)
            .describes("Sign with this SAML certificate from now on"),
        delete("/tenant/saml/certificates/{certificateId}", WRITE, Limit::Api, remove)
            .describes("Delete an inactive SAML certificate")
            .errors(&[Code::DeletionNotAllowed]),
    ]
}

/// An existing key with its certificate. Without both, Janua generates them.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[garde(allow_unvalidated)]
#[schema(examples(json!({})))]
struct SamlCertificateRequest {
    /// An unencrypted RSA key of at least 2048 bits, as PEM. No response contains it.
    #[schema(example = "-----BEGIN PRIVATE KEY-----…")]
    private_key: Option<String>,
    /// The X.509 certificate of that key, as PEM.
    #[schema(example = "-----BEGIN CERTIFICATE-----…")]
    certificate: Option<String>,
}

/// A certificate of the tenant as a SAML identity provider.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct TenantSamlCertificate {
    /// Unique id of the certificate.
    #[schema(example = "crt_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// The X.509 certificate, as PEM.
    #[schema(example = "-----BEGIN CERTIFICATE-----…")]
    certificate: String,
    /// True if its key signs the tenant's responses.
    active: bool,
    /// End of its validity. Janua does not replace it then.
    #[schema(format = DateTime)]
    expires_at: String,
}

impl From<records::SamlCertificate> for TenantSamlCertificate {
    fn from(stored: records::SamlCertificate) -> Self {
        let id = stored.id.to_string();
        let expires_at = stored.expires.to_string();
        Self { id, certificate: stored.pem, active: stored.is_active, expires_at }
    }
}

/// The SAML certificates of a tenant.
#[derive(Serialize, ToSchema)]
struct TenantSamlCertificates {
    /// All certificates, oldest first.
    certificates: Vec<TenantSamlCertificate>,
}

async fn list(call: Call, _: Empty) -> Result<Data<TenantSamlCertificates>, Error> {
    let all = provider(&call)?.saml_certificates().await?;
    Ok(Data(TenantSamlCertificates { certificates: all.into_iter().map(Into::into).collect() }))
}

async fn add(
    call: Call,
    OptionalJson(body): OptionalJson<SamlCertificateRequest>,
) -> Result<Created<TenantSamlCertificate>, Error> {
    let given = match (body.private_key.as_deref(), body.certificate) {
        (None, None) => None,
        (key, pem) => Some((Secret::given(key.unwrap_or_default()), pem.unwrap_or_default())),
    };
    let added = provider(&call)?.add_saml_certificate(&call.context(), given).await?;
    Ok(Created(added.into()))
}

async fn activate(call: Call, _: Empty) -> Result<Data<TenantSamlCertificate>, Error> {
    let id = call.parameter("certificateId")?;
    Ok(Data(call.propose(records::ActivateSamlCertificate(id)).await?.into()))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let id = call.parameter("certificateId")?;
    call.tenant()?.propose(&call.context(), records::DeleteSamlCertificate(id)).await?;
    Ok(Done("Certificate deleted successfully"))
}
