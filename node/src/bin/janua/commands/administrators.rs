//! `janua admin link`: a link that sets up or recovers the account of an administrator.

use clap::{Args, Subcommand};
use janua_base::ids::TenantId;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use url::form_urlencoded::byte_serialize;

use crate::failure::Failure;
use crate::remote::{OperatorClient, Options, tenant_name};
use crate::reply::Reply;
use crate::table::text;

const PATH: &str = "/admin/administrators";

/// `janua admin …`
#[derive(Debug, Subcommand)]
pub enum AdminCommand {
    /// Print a link with which an administrator sets up a console account, or regains access by replacing its login methods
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
    /// Slug or id of the tenant to which the role applies; operator applies to all tenants [default: default]
    #[arg(long, value_parser = tenant_name)]
    tenant: Option<TenantId>,
    #[command(flatten)]
    options: Options,
}

/// The reply to a search for administrators.
#[derive(Deserialize)]
struct Administrators {
    administrators: Vec<Administrator>,
}

/// An administrator. Only a new one has a link.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Administrator {
    id: String,
    link: Option<Reply<AccountLink>>,
}

/// A single-use link to the setup of an account.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct AccountLink {
    url: Option<String>,
    expires_at: Option<String>,
}

/// `janua admin …`
pub fn run(command: &AdminCommand) -> Result<(), Failure> {
    let AdminCommand::Link(command) = command;
    let grant = command.grant()?;
    command.options.run(async |node| {
        let link = command.request(node, grant).await?;
        let email = &command.email;
        let end = text(&link.expires_at);
        let url = text(&link.url);
        let advice = format!("Open this link to choose how {email} signs in.");
        Ok((link.json, format!("{advice} It works once, until {end}:\n\n  {url}\n\n")))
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
                let role = role.unwrap_or("admin");
                let tenant = tenant.unwrap_or("default");
                Some(json!({ "role": role, "tenantId": tenant }))
            }
        })
    }

    /// Requests the link. Without a grant, an existing account keeps its roles.
    async fn request(
        &self,
        node: &OperatorClient,
        grant: Option<Value>,
    ) -> Result<Reply<AccountLink>, Failure> {
        if let Some(tenant) = &self.tenant {
            // Unlike the error of a grant, this one names an unknown tenant.
            node.send(node.request(Method::GET, &format!("/admin/tenants/{tenant}"))).await?;
        }
        let query: String = byte_serialize(self.email.as_bytes()).collect();
        let found: Administrators =
            node.call(Method::GET, &format!("{PATH}?email={query}"), None).await?;
        let account = match found.administrators.into_iter().next() {
            Some(account) if grant.is_none() => account,
            _ => {
                let grant = grant.unwrap_or_else(|| json!({ "role": "operator" }));
                let body = json!({ "email": self.email, "grants": [grant] });
                node.call(Method::POST, PATH, Some(body)).await?
            }
        };
        match account.link {
            Some(link) => Ok(link),
            None => node.call(Method::POST, &format!("{PATH}/{}/link", account.id), None).await,
        }
    }
}
