//! The failing dependencies of the tenant of the request.

use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Data;
use janua_identity::failures::{Failures, NamedFailure};
use janua_state::frame::administrator::Role;
use janua_state::frame::authorization::Principal;
use janua_state::identity::failures::{Dependency, DependencyFailure};
use serde::Serialize;
use utoipa::ToSchema;

pub(super) async fn show(call: Call, _: Empty) -> Result<Data<TenantFailures>, Error> {
    let is_operator = matches!(
        call.context().authorization.principal,
        Principal::Operator | Principal::Administrator { role: Role::Operator, .. }
    );
    let mut failures = Failures::of(call.tenant()?).list(is_operator).await?;
    if is_operator && let Some(cause) = call.app.certificate_warning() {
        failures.push((DependencyFailure::new(Dependency::Certificate, "", cause), None));
    }
    Ok(Data(TenantFailures { failures: failures.into_iter().map(Into::into).collect() }))
}

/// The external systems that fail.
#[derive(Serialize, ToSchema)]
pub struct TenantFailures {
    /// At most 100 failures of each type; empty if everything works.
    failures: Vec<TenantFailure>,
}

/// An external system that fails.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TenantFailure {
    /// Kind of system: `connection`, `provider`, `directory`, `ldap`, `mail`, `sms`, `hook`, `webhook`, `certificate` or
    /// `backup`.
    #[serde(rename = "type")]
    #[schema(example = "provider")]
    kind: &'static str,
    /// Identifies the system among those of its type; empty if there is only one.
    #[schema(example = "google")]
    id: String,
    /// Name of its organization, or else its own name or `id`.
    #[schema(example = "google")]
    name: String,
    /// The organization to which it belongs; `null` for the tenant itself.
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    /// Cause of the failure, in English.
    #[schema(example = "the provider google rejects this client: invalid_client")]
    cause: String,
    /// Time of a failed attempt; `null` if none is recorded.
    at: Option<Timestamp>,
}

impl From<NamedFailure> for TenantFailure {
    fn from((failure, name): NamedFailure) -> Self {
        let DependencyFailure { dependency, id, organization, cause, at } = failure;
        let name = name.unwrap_or_else(|| id.clone());
        let organization_id = organization.map(|id| id.to_string());
        Self { kind: dependency.name(), id, name, organization_id, cause, at }
    }
}
