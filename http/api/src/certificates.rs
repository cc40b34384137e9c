//! Automatic certificates, for the operator.

use janua_actors::cluster::certificates::Certificates;
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::{Data, Done};
use serde::Serialize;
use utoipa::ToSchema;

/// The endpoints for certificates.
pub fn capability() -> Capability {
    Capability::new(vec![
        get("/admin/certificates", Access::Operator, Limit::Api, list)
            .describes("List the automatic certificates"),
        post("/admin/certificates/{host}/renew", Access::Operator, Limit::Api, renew)
            .describes("Order the certificate of a host now"),
    ])
    .with_path_example("host", "id.example.com")
}

/// The automatic certificates.
#[derive(Serialize, ToSchema)]
pub struct HostCertificates {
    /// One entry for each host; none without `acme.enabled`.
    certificates: Vec<HostCertificate>,
}

/// The automatic certificate of a host.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct HostCertificate {
    /// DNS name of the cluster or of a tenant.
    #[schema(example = "id.example.com")]
    host: String,
    /// `pending`, `valid` or `failed`. After a failed renewal, the former certificate stays in use.
    status: CertificateStatus,
    /// End of the validity; `null` before the first certificate.
    expires_at: Option<Timestamp>,
    /// Last error of the authority; `null` after a success.
    #[schema(example = "no valid A records found for id.example.com")]
    error: Option<String>,
    /// The time or step that the next certificate waits for, as readable text.
    #[schema(example = "its order at the authority")]
    waits_for: String,
}

/// State of an automatic certificate.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum CertificateStatus {
    Pending,
    Valid,
    Failed,
}

async fn list(call: Call, _: Empty) -> Result<Data<HostCertificates>, Error> {
    let node = call.app.runtime()?.node();
    node.shards.of(TenantNumber::CLUSTER).read().await?;
    let Some(all) = Certificates::of(node) else {
        return Ok(Data(HostCertificates { certificates: Vec::new() }));
    };
    let certificates = all.list()?.into_iter().map(|record| HostCertificate {
        status: match record.issued {
            _ if record.has_failed(node.clock.now()) => CertificateStatus::Failed,
            Some(_) => CertificateStatus::Valid,
            None => CertificateStatus::Pending,
        },
        expires_at: record.valid_until(),
        waits_for: all.describe_wait(&record),
        host: record.host,
        error: record.error,
    });
    Ok(Data(HostCertificates { certificates: certificates.collect() }))
}

async fn renew(call: Call, _: Empty) -> Result<Done, Error> {
    let disabled = || Error::not_found().with_message("acme.enabled is not set");
    let certificates = Certificates::of(call.app.runtime()?.node()).ok_or_else(disabled)?;
    let host = call.parameter::<String>("host")?.trim_end_matches('.').to_ascii_lowercase();
    certificates.renew(&call.context(), host).await?;
    if certificates.is_paused() {
        return Ok(Done("The cluster is paused, so the order waits for `janua cluster resume`"));
    }
    Ok(Done("The certificate is being ordered"))
}
