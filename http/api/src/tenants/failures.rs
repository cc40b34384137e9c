//! The failing dependencies of the tenant of the request, and the problems of the cluster that the caller may see.

use janua_actors::routing::hosts::Hosts;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::limits::RefusedNetwork;
use janua_http::request::input::Empty;
use janua_http::response::output::Data;
use janua_identity::failures::{Failures, MAX_OF_KIND, NamedFailure};
use janua_state::frame::administrator::Role;
use janua_state::frame::authorization::Principal;
use janua_state::identity::failures::DependencyFailure;
use janua_storage::membership::status::{Problem, ProblemKind};
use serde::Serialize;
use utoipa::ToSchema;

pub(super) async fn show(call: Call, _: Empty) -> Result<Data<TenantFailures>, Error> {
    let is_operator = matches!(
        call.context().authorization.principal,
        Principal::Operator | Principal::Administrator { role: Role::Operator, .. }
    );
    let own = Failures::of(call.tenant()?).list().await?;
    let problems = if is_operator {
        call.app.problems().await.to_vec()
    } else {
        affecting_tenant(&call, &call.app.recent_problems().await).await?
    };
    let mut failures = Vec::new();
    for kind in ProblemKind::ALL {
        let of_kind = problems.iter().filter(|problem| problem.kind == kind);
        failures.extend(of_kind.take(MAX_OF_KIND).map(TenantFailure::from));
    }
    failures.extend(own.into_iter().map(TenantFailure::from));
    let refused = call.app.limits.refused_logins(call.tenant()?.number().0);
    failures.extend(refused.into_iter().map(TenantFailure::from));
    Ok(Data(TenantFailures { failures }))
}

/// Returns the problems of the cluster that affect the tenant of the request.
///
/// Invariant: a tenant sees the original text only for its own certificate or quota, and a fixed notice for
/// the rest. The other texts name nodes and paths, and a reply of the shared mail server may concern another
/// tenant.
async fn affecting_tenant(call: &Call, problems: &[Problem]) -> Result<Vec<Problem>, Error> {
    let tenant = call.tenant()?;
    let has_own_delivery = tenant.settings().await?.mail.has_own_delivery();
    let hosts = Hosts::of(tenant.node()).all();
    let number = tenant.number();
    let mut shown = Vec::new();
    for problem in problems {
        let notice = |text: &str| problem.kind.problem(format!("{text}. Contact the operator"));
        let for_tenant = match problem.kind {
            ProblemKind::Disk => {
                notice("Changes may be rejected, because a disk of the cluster is full")
            }
            ProblemKind::Paused => {
                notice("The cluster was restored, and sends no emails or webhooks yet")
            }
            ProblemKind::Mail if !has_own_delivery => Problem {
                id: problem.id.clone(),
                at: problem.at,
                ..notice("The mail server of the cluster accepts no emails")
            },
            ProblemKind::PublicUrl if call.app.is_cluster_url(&call.base_url()) => {
                notice("The address of the cluster leads to another server")
            }
            ProblemKind::Certificate
                if hosts.get(problem.id.as_str()).is_some_and(|host| host.number == number) =>
            {
                problem.clone()
            }
            ProblemKind::Quota if problem.id == tenant.id().as_str() => problem.clone(),
            _ => continue,
        };
        if !shown.contains(&for_tenant) {
            shown.push(for_tenant);
        }
    }
    Ok(shown)
}

/// The external systems that fail, and the problems of the cluster.
#[derive(Serialize, ToSchema)]
pub struct TenantFailures {
    /// At most 100 failures of each type; empty if everything works.
    failures: Vec<TenantFailure>,
}

/// An external system that fails, or a problem of the cluster.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TenantFailure {
    /// Kind of system: `connection`, `provider`, `directory`, `ldap`, `mail`, `sms`, `hook`, `webhook`,
    /// `application` for one without an access rule, or `rate_limit` for a network whose logins are refused.
    /// The problems of the cluster are `node`, `disk`, `paused`, `backup`, `mail`, `certificate`, `public_url`, `quota` and `cluster`.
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

impl From<RefusedNetwork> for TenantFailure {
    fn from(RefusedNetwork { network, count, last }: RefusedNetwork) -> Self {
        let remedy =
            "If many people share this IP address, ask the operator to raise limits.authentication";
        Self {
            kind: "rate_limit",
            id: network.to_string(),
            name: network.to_string(),
            organization_id: None,
            cause: format!("Refused requests: {count}. {remedy}"),
            at: Some(last),
        }
    }
}

impl From<&Problem> for TenantFailure {
    fn from(Problem { kind, id, text, at }: &Problem) -> Self {
        Self {
            kind: kind.name(),
            id: id.clone(),
            name: id.clone(),
            organization_id: None,
            cause: text.clone(),
            at: *at,
        }
    }
}
