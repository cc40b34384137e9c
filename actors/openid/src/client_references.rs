//! The resources of the tenant that the settings of a client name.

use janua_actors::error::RequestError;
use janua_actors::tokens::custom_claims;
use janua_openid_state::{
    ClientResource, ClientSettings, ExchangeRule, ResourceServer, TrustedIssuer, Workload,
};
use janua_state::frame::view::View;
use serde_json::Value;

use crate::custom_claims::token_kind;

/// The issuer of GitHub Actions. That of an enterprise has a further path.
const GITHUB: &str = "https://token.actions.githubusercontent.com";

/// GitHub's claims with the permanent id of a repository or of its owner.
const GITHUB_IDS: [&str; 2] = ["repository_id", "repository_owner_id"];

/// An entry of a client's `resources`, as a request has it.
#[derive(Debug, Clone)]
pub struct RequestedResource {
    pub identifier: String,
    pub scopes: Vec<String>,
}

/// An entry of a client's `exchanges`, as a request has it.
#[derive(Debug, Clone)]
pub struct RequestedExchange {
    pub from: String,
    pub to: RequestedResource,
}

/// The fields of a request that name resource servers. `None` leaves a list unchanged.
#[derive(Debug, Clone, Default)]
pub struct RequestedServers {
    pub resources: Option<Vec<RequestedResource>>,
    pub exchanges: Option<Vec<RequestedExchange>>,
}

fn find(view: &View<'_>, identifier: &str, field: &str) -> Result<ResourceServer, RequestError> {
    let unknown =
        || RequestError::conflict(field, "is unknown; create it with POST /resource-servers");
    ResourceServer::find(view, identifier)?.ok_or_else(unknown)
}

/// True for a workload of GitHub without a permanent id. Anybody can register a name that its owner has given up, and
/// then receives tokens with the same subject.
fn has_reusable_name(workload: &Workload, issuer: &TrustedIssuer) -> bool {
    let is_github = issuer
        .issuer
        .strip_prefix(GITHUB)
        .is_some_and(|path| path.is_empty() || path.starts_with('/'));
    let claims: Value = serde_json::from_str(&workload.claims).unwrap_or_default();
    let parts: Vec<_> = workload.subject.split(':').collect();
    // An immutable subject begins with `repo:acme@12/shop@4711`. A custom one may contain `repository_id:4711`.
    let is_immutable = matches!(parts[..], ["repo", name, ..] if name.contains('@'));
    let has_id = |id: &&str| {
        claims.get(id).is_some()
            || parts.array_windows().any(|[key, value]| key == id && value.parse::<u64>().is_ok())
    };
    is_github && !is_immutable && !GITHUB_IDS.iter().any(has_id)
}

impl RequestedResource {
    /// `entry` is the path of the entry in the request, and `name` its field with the identifier.
    fn resolve(
        &self,
        view: &View<'_>,
        entry: &str,
        name: &str,
    ) -> Result<ClientResource, RequestError> {
        let server = find(view, &self.identifier, &format!("{entry}.{name}"))?;
        if !self.scopes.iter().all(|name| server.has_scope(name)) {
            let rule = "must be scopes of the resource server";
            return Err(RequestError::conflict(&format!("{entry}.scopes"), rule));
        }
        let names = server.scopes.into_iter().map(|scope| scope.name);
        let scopes = names.filter(|name| self.scopes.contains(name)).collect();
        Ok(ClientResource { server: server.id, identifier: server.identifier, scopes })
    }
}

impl RequestedServers {
    /// Sets the requested lists. Rejects invalid claims, unknown ids, and unknown or repeated entries. `stored` has the
    /// workloads that the client already has.
    pub(crate) fn resolve(
        &self,
        view: &View<'_>,
        settings: &mut ClientSettings,
        stored: &[Workload],
    ) -> Result<(), RequestError> {
        let kind = token_kind(settings);
        custom_claims::validate(&mut settings.claims, kind)?;
        if let Some(list) = settings.access.remove_unknown(view)? {
            return Err(RequestError::field(
                &format!("access.allow.{list}"),
                "contains an unknown id",
            ));
        }
        if view.remove_unknown_groups(settings.offline_groups.as_mut())? {
            return Err(RequestError::field("offlineGroupIds", "contains an unknown id"));
        }
        let repeated = |field: String| RequestError::field(&field, "must occur only once");
        if let Some(resources) = &self.resources {
            settings.resources.clear();
            for (index, resource) in resources.iter().enumerate() {
                let entry = format!("resources[{index}]");
                let resource = resource.resolve(view, &entry, "identifier")?;
                if settings.resources.iter().any(|other| other.server == resource.server) {
                    return Err(repeated(format!("{entry}.identifier")));
                }
                settings.resources.push(resource);
            }
        }
        if let Some(exchanges) = &self.exchanges {
            let rules = &mut settings.exchanges;
            rules.clear();
            for (index, RequestedExchange { from, to }) in exchanges.iter().enumerate() {
                let entry = format!("exchanges[{index}]");
                let from = find(view, from, &format!("{entry}.from"))?;
                let to = to.resolve(view, &entry, "to")?;
                if rules.iter().any(|other| (other.from, other.to.server) == (from.id, to.server)) {
                    return Err(repeated(format!("{entry}.to")));
                }
                rules.push(ExchangeRule { from: from.id, from_identifier: from.identifier, to });
            }
        }
        for (index, workload) in settings.federation.iter().enumerate() {
            let Some(issuer) = view.get::<TrustedIssuer>(workload.issuer)? else {
                let rule = "is unknown; create it with POST /trusted-issuers";
                return Err(RequestError::field(&format!("federation[{index}].issuerId"), rule));
            };
            if !stored.contains(workload) && has_reusable_name(workload, &issuer) {
                let rule = "must contain repository_id, because somebody else can register a former name at GitHub";
                return Err(RequestError::field(&format!("federation[{index}].claims"), rule));
            }
            if settings.federation[..index].contains(workload) {
                return Err(repeated(format!("federation[{index}].subject")));
            }
        }
        Ok(())
    }
}
