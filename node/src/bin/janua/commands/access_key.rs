//! `janua access-key …`: the access keys of users and organizations.

use clap::{Args, Subcommand};
use janua_access_keys_state::AccessKeyId;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::failure::Failure;
use crate::lookup;
use crate::remote::{OperatorClient, Target};
use crate::reply::Reply;
use crate::table::{self, Column, text};

const COLUMNS: &[Column<AccessKey>] = &[
    ("ID", |key| text(&key.id)),
    ("PREFIX", |key| text(&key.prefix)),
    ("ROLE", |key| text(&key.role)),
    ("EXPIRES", |key| text(&key.expires_at)),
    ("NAME", |key| text(&key.name)),
];

/// An access key in a list.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct AccessKey {
    id: String,
    prefix: String,
    /// Only the key of an organization has one.
    role: Option<String>,
    expires_at: String,
    name: String,
}

/// An access key with its one-time secret.
#[derive(Deserialize)]
struct IssuedKey {
    id: Option<String>,
    key: Option<String>,
}

/// `janua access-key …`
#[derive(Debug, Subcommand)]
pub enum AccessKeyCommand {
    /// List the access keys of a user or an organization
    List {
        #[command(flatten)]
        owner: Owner,
    },
    /// Create an access key of an organization and print it; it is shown only once
    #[command(
        after_help = "Example:\n  janua access-key create CI --organization acme --role member"
    )]
    Create {
        /// Display name
        name: String,
        /// The organization's slug or id
        #[arg(long)]
        organization: String,
        /// owner, admin, member, viewer or the id of a custom role
        #[arg(long)]
        role: String,
        /// Expiry time, such as 2030-01-01T00:00:00Z; by default, the key lasts for the tenant's accessKeys.maxTtl
        #[arg(long, value_name = "TIME")]
        expires_at: Option<String>,
    },
    /// Replace the secret of an access key; the old secret stops working immediately
    Rotate {
        /// The key's id, as in `janua access-key list`
        id: AccessKeyId,
        #[command(flatten)]
        owner: Owner,
    },
    /// Revoke an access key
    Revoke {
        /// The key's id, as in `janua access-key list`
        id: AccessKeyId,
        #[command(flatten)]
        owner: Owner,
    },
}

/// The owner of keys.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub struct Owner {
    /// The user's email address or id
    #[arg(long)]
    user: Option<String>,
    /// The organization's slug or id
    #[arg(long)]
    organization: Option<String>,
}

impl Owner {
    async fn path(&self, node: &OperatorClient) -> Result<String, Failure> {
        if let Some(organization) = &self.organization {
            return Ok(
                crate::commands::organization::path(node, organization).await? + "/access-keys"
            );
        }
        let user = lookup::user_id(node, self.user.as_deref().unwrap_or_default()).await?;
        Ok(format!("/users/{user}/access-keys"))
    }
}

/// `janua access-key …`
pub fn run(command: &AccessKeyCommand, target: &Target) -> Result<(), Failure> {
    target.run(async |node| match command {
        AccessKeyCommand::List { owner } => {
            let keys = node.list(&owner.path(node).await?, &[], None).await?;
            Ok(table::of_list("accessKeys", &keys, COLUMNS, "There are no access keys."))
        }
        AccessKeyCommand::Create { name, organization, role, expires_at } => {
            let owner = Owner { user: None, organization: Some(organization.clone()) };
            let body = json!({ "name": name, "role": role, "expiresAt": expires_at });
            Ok(with_secret(node.call(Method::POST, &owner.path(node).await?, Some(body)).await?))
        }
        AccessKeyCommand::Rotate { id, owner } => {
            let path = format!("{}/{id}/rotate", owner.path(node).await?);
            Ok(with_secret(node.call(Method::POST, &path, None).await?))
        }
        AccessKeyCommand::Revoke { id, owner } => {
            node.delete(&format!("{}/{id}", owner.path(node).await?)).await?;
            Ok((json!({ "id": id.to_string(), "revoked": true }), format!("Revoked {id}.\n")))
        }
    })
}

fn with_secret(key: Reply<IssuedKey>) -> (Value, String) {
    let id = text(&key.id);
    let secret = text(&key.key);
    (key.json, format!("Store the secret of {id}; it is shown only once:\n\n  {secret}\n\n"))
}
