//! `janua admin link`: a link that sets up or recovers the account of an administrator.

use clap::{Args, Subcommand};
use janua_base::ids::TenantId;
use reqwest::Method;
use serde_json::{Value, json};
use url::form_urlencoded::byte_serialize;

use crate::failure::Failure;
use crate::remote::{OperatorClient, Options, tenant_name};
use crate::table::text;

const PATH: &str = "/admin/administrators";

/// `janua admin …`
#[derive(Debug, Subcommand)]
pub enum AdminCommand {
    /// Print a link that sets up the console account of an address, or replaces its login methods
    Link(Link),
}

/// `janua admin link`
#[derive(Debug, Args)]
pub struct Link {
    /// The administrator's email address
    email: String,
    /// A role to grant [default: admin with --tenant, else operator for a new account]
    #[arg(long, value_parser = ["operator", "admin", "support", "viewer"])]
    role: Option<String>,
    /// Slug or id of the tenant of every role but operator [default: default]
    #[arg(long, value_parser = tenant_name)]
    tenant: Option<TenantId>,
    #[command(flatten)]
    options: Options,
}

/// `janua admin …`
pub fn run(command: &AdminCommand) -> Result<(), Failure> {
    let AdminCommand::Link(command) = command;
    let grant = command.grant()?;
    command.options.run(async |node| {
        let link = command.request(node, grant).await?;
        let (email, end, url) = (&command.email, text(&link["expiresAt"]), text(&link["url"]));
        let advice = format!("Open this link to choose how {email} signs in.");
        Ok((link, format!("{advice} It works once, until {end}:\n\n  {url}\n\n")))
    })
}

impl Link {
    /// Returns the grant that the flags name, if any.
    fn grant(&self) -> Result<Option<Value>, Failure> {
        Ok(match (self.role.as_deref(), self.tenant.as_ref().map(TenantId::as_str)) {
            (None, None) => None,
            (Some("operator"), None) => Some(json!({ "role": "operator" })),
            (Some("operator"), Some(_)) => {
                return Err(Failure::Usage(
                    "the role operator has no tenant: omit --tenant".into(),
                ));
            }
            (role, tenant) => {
                let (role, tenant) = (role.unwrap_or("admin"), tenant.unwrap_or("default"));
                Some(json!({ "role": role, "tenantId": tenant }))
            }
        })
    }

    /// Requests the link. Without a grant, an existing account keeps its roles.
    async fn request(&self, node: &OperatorClient, grant: Option<Value>) -> Result<Value, Failure> {
        if let Some(tenant) = &self.tenant {
            // Unlike the error of a grant, this one names an unknown tenant.
            node.send(node.request(Method::GET, &format!("/admin/tenants/{tenant}"))).await?;
        }
        let query: String = byte_serialize(self.email.as_bytes()).collect();
        let found = node.data(node.request(Method::GET, &format!("{PATH}?email={query}"))).await?;
        let mut account = found["administrators"][0].clone();
        if account.is_null() || grant.is_some() {
            let grant = grant.unwrap_or_else(|| json!({ "role": "operator" }));
            let body = json!({ "email": self.email, "grants": [grant] });
            account = node.data(node.request(Method::POST, PATH).json(&body)).await?;
        }
        if let Some(link) = account.get("link") {
            return Ok(link.clone());
        }
        let id = account["id"].as_str().unwrap_or_default();
        node.data(node.request(Method::POST, &format!("{PATH}/{id}/link"))).await
    }
}
