//! `janua trusted-issuer …`: the platforms whose workloads authenticate as clients.

use clap::{Args, Subcommand};
use janua_openid_state::TrustedIssuerId;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::commands::client::json_file;
use crate::failure::Failure;
use crate::remote::Target;
use crate::table::{self, Column, text};

const PATH: &str = "/trusted-issuers";

const COLUMNS: &[Column<TrustedIssuer>] = &[
    ("ID", |issuer| text(&issuer.id)),
    ("MAX TTL", |issuer| text(&issuer.max_ttl)),
    ("ENABLED", |issuer| text(&issuer.enabled)),
    ("ISSUER", |issuer| text(&issuer.issuer)),
];

/// A trusted issuer in a list.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct TrustedIssuer {
    id: String,
    max_ttl: u32,
    enabled: bool,
    issuer: String,
}

/// `janua trusted-issuer …`
#[derive(Debug, Subcommand)]
pub enum TrustedIssuerCommand {
    /// Trust an issuer, such as a Kubernetes cluster or GitHub Actions
    Create {
        /// The `iss` of its tokens
        issuer: String,
        #[command(flatten)]
        options: IssuerOptions,
    },
    /// List the trusted issuers
    List,
    /// Change the keys of an issuer or the maximum lifetime of its tokens, or disable it
    Update {
        /// The issuer's id
        id: TrustedIssuerId,
        #[command(flatten)]
        options: IssuerOptions,
    },
    /// Delete an issuer, and revoke the tokens of its clients
    Delete {
        /// The issuer's id
        id: TrustedIssuerId,
    },
}

/// The fields of a trusted issuer that can change.
#[derive(Debug, Args)]
pub struct IssuerOptions {
    /// A file with the public keys, as a JWK Set
    #[arg(long, value_name = "FILE", value_parser = json_file, group = "keys")]
    jwks: Option<Value>,
    /// The URL of the public keys
    #[arg(long, value_name = "URI", group = "keys")]
    jwks_uri: Option<String>,
    /// Find the keys through the issuer's discovery document; the default for a new issuer
    #[arg(long, group = "keys")]
    discovery: bool,
    /// Maximum lifetime of its tokens; 3600 for a new issuer
    #[arg(long, value_name = "SECONDS")]
    max_ttl: Option<u32>,
    /// Set to false to reject its workloads and revoke their tokens
    #[arg(long, value_name = "BOOL")]
    enabled: Option<bool>,
}

impl IssuerOptions {
    fn to_body(&self, issuer: Option<&str>) -> Value {
        let mut body = json!({ "issuer": issuer, "maxTtl": self.max_ttl, "enabled": self.enabled });
        if self.discovery || self.jwks.is_some() || self.jwks_uri.is_some() {
            body["jwks"] = json!(self.jwks);
            body["jwksUri"] = json!(self.jwks_uri);
        }
        body
    }
}

/// `janua trusted-issuer …`
pub fn run(command: &TrustedIssuerCommand, target: &Target) -> Result<(), Failure> {
    target.run(async |node| match command {
        TrustedIssuerCommand::Create { issuer, options } => {
            let body = options.to_body(Some(issuer));
            node.call(Method::POST, PATH, Some(body)).await.map(table::of_resource)
        }
        TrustedIssuerCommand::List => {
            let issuers = node.list(PATH, &[], None).await?;
            Ok(table::of_list("trustedIssuers", &issuers, COLUMNS, "The tenant trusts no issuer."))
        }
        TrustedIssuerCommand::Update { id, options } => {
            let path = format!("{PATH}/{id}");
            let body = options.to_body(None);
            node.call(Method::PATCH, &path, Some(body)).await.map(table::of_resource)
        }
        TrustedIssuerCommand::Delete { id } => {
            node.delete(&format!("{PATH}/{id}")).await?;
            Ok(table::of_deletion("trusted issuer", &id.to_string()))
        }
    })
}
