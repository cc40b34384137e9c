//! The resources of the tenant that the settings of a client name.

use janua_actors::error::RequestError;
use janua_actors::tokens::custom_claims;
use janua_openid_state::{
    ClientResource, ClientSettings, ExchangeRule, ResourceServer, TrustedIssuer,
};
use janua_state::frame::view::View;

use crate::custom_claims::token_kind;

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
    /// Sets the requested lists. Rejects invalid claims, unknown ids, and unknown or repeated entries.
    pub(crate) fn resolve(
        &self,
        view: &View<'_>,
        settings: &mut ClientSettings,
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
            if !view.contains::<TrustedIssuer>(workload.issuer)? {
                let rule = "is unknown; create it with POST /trusted-issuers";
                return Err(RequestError::field(&format!("federation[{index}].issuerId"), rule));
            }
            if settings.federation[..index].contains(workload) {
                return Err(repeated(format!("federation[{index}].subject")));
            }
        }
        Ok(())
    }
}
