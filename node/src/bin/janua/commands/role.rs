//! `janua role …`: the tenant roles, which every organization has.

use clap::Subcommand;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use crate::change::{Change, merge_patch, require_known};
use crate::failure::Failure;
use crate::remote::Target;
use crate::table::{self, Column, text};

const PATH: &str = "/tenant/roles";

const COLUMNS: &[Column<Role>] = &[
    ("KEY", |role| text(&role.key)),
    ("NAME", |role| text(&role.name)),
    ("PERMISSIONS", |role| table::joined(&role.permissions)),
];

/// A tenant role.
#[derive(Deserialize)]
struct Role {
    key: String,
    name: String,
    permissions: Vec<String>,
}

/// `janua role …`
#[derive(Debug, Subcommand)]
pub enum RoleCommand {
    /// List the tenant roles
    List,
    /// Create a role for all organizations
    #[command(after_help = "Example:\n  \
        janua role create accountant --name Accountant --permission billing:read")]
    Create {
        /// Its name in commands and claims: lower-case letters, digits and dashes
        key: String,
        /// Display name [default: the key]
        #[arg(long)]
        name: Option<String>,
        /// An explanation for your customers
        #[arg(long, value_name = "TEXT")]
        description: Option<String>,
        /// A permission that it grants; can be repeated
        #[arg(long = "permission", value_name = "PERMISSION", value_delimiter = ',')]
        permissions: Vec<String>,
    },
    /// Change the name, description or permissions of a role, in all organizations
    #[command(
        after_help = "Example:\n  janua role update accountant 'permissions=[\"billing:*\"]'"
    )]
    Update {
        /// The role's key
        #[arg(value_parser = parse_key)]
        role: String,
        /// A field, and its new value as JSON or text
        #[arg(value_name = "KEY=VALUE", value_parser = Change::parse, required = true)]
        changes: Vec<Change>,
    },
    /// Delete a role; its members lose its permissions in all organizations
    Delete {
        /// The role's key
        #[arg(value_parser = parse_key)]
        role: String,
    },
}

/// `janua role …`
pub fn run(command: &RoleCommand, target: &Target) -> Result<(), Failure> {
    target.run(async |node| match command {
        RoleCommand::List => {
            let roles = node.list(PATH, &[], None).await?;
            Ok(table::of_list("roles", &roles, COLUMNS, "There are no tenant roles."))
        }
        RoleCommand::Create { key, name, description, permissions } => {
            let body = json!({
                "key": key,
                "name": name.as_ref().unwrap_or(key),
                "description": description,
                "permissions": permissions,
            });
            node.call(Method::POST, PATH, Some(body)).await.map(table::of_resource)
        }
        RoleCommand::Update { role, changes } => {
            require_known(changes, "name description permissions")?;
            let patch = merge_patch(changes)?;
            let path = format!("{PATH}/{role}");
            node.call(Method::PATCH, &path, Some(patch)).await.map(table::of_resource)
        }
        RoleCommand::Delete { role } => {
            node.delete(&format!("{PATH}/{role}")).await?;
            Ok(table::of_deletion("role", role))
        }
    })
}

/// Rejects a text that would lead to another path.
fn parse_key(text: &str) -> Result<String, &'static str> {
    let is_key = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    is_key.then(|| text.into()).ok_or("must be a key; `janua role list` shows them")
}
