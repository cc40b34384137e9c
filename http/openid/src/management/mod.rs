//! The management API: clients, resource servers, trusted issuers and grants.

mod claims;
mod client_access;
mod client_delegation;
mod client_forward_auth;
mod client_options;
mod client_roles;
mod client_saml;
mod client_sdk;
mod client_types;
mod clients;
mod grants;
mod resource_servers;
mod saml_certificates;
mod trusted_issuers;
mod user_applications;

use janua_http::capability::{Capability, ExportField, Tag};
use janua_http::endpoint::Access;
use janua_state::frame::permission::Permission;

const READ: Access = Access::Permission(&Permission::new("clients:read"));
const WRITE: Access = Access::Permission(&Permission::new("clients:write"));

/// OpenAPI tag of these endpoints.
const TAG: Tag = Tag {
    name: "clients",
    description: "OAuth clients and resource servers of the OpenID provider",
    segments: &["clients", "resource-servers", "trusted-issuers", "claims"],
};

pub(crate) fn capability() -> Capability {
    let endpoints = [
        clients::endpoints(),
        resource_servers::endpoints(),
        trusted_issuers::endpoints(),
        saml_certificates::endpoints(),
        claims::endpoints(),
        grants::endpoints(),
        user_applications::endpoints(),
    ];
    Capability::new(endpoints.into_iter().flatten().collect())
        .with_tag(TAG)
        .with_section::<resource_servers::ResourceServerSection>()
        .with_section::<trusted_issuers::TrustedIssuerSection>()
        .with_section::<clients::ClientSection>()
        .with_export(ExportField::Grants, grants::export)
        .with_path_example("clientId", "cli_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .with_path_example("resourceServerId", "res_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .with_path_example("issuerId", "iss_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .with_path_example("certificateId", "crt_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .with_path_example("grantId", "grt_01jhmz5ajs9p9tbgc0n4d5x9xq")
}
