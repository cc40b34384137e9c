//! `janua key …`: the API keys of a tenant.

use clap::{Subcommand, ValueEnum};
use janua_base::ids::ApiKeyId;
use janua_state::frame::permission::Permission;
use reqwest::Method;
use serde::Serialize;
use serde_json::{Value, json};

use crate::failure::Failure;
use crate::remote::Target;
use crate::table::{self, Column, text};

const PATH: &str = "/api-keys";

const COLUMNS: &[Column] = &[
    ("ID", |key| text(&key["id"])),
    ("TYPE", |key| text(&key["type"])),
    ("PRIVILEGED", |key| if key["privileged"] == true { "yes" } else { "no" }.into()),
    ("RATE LIMIT", |key| rate_limit_of(key).into()),
    ("LAST USE", |key| text(&key["lastUsedAt"])),
    ("NAME", |key| text(&key["name"])),
];

/// The value of `--rate-limit` for a key without a limit of its own.
const DEFAULT: &str = "default";

/// `janua key …`
#[derive(Debug, Subcommand)]
pub enum KeyCommand {
    /// Create an API key of a tenant and print it; it is shown only once
    #[command(after_help = describe_privileged_scopes())]
    Create {
        /// Type of the key; publishable keys are safe in a browser
        #[arg(long = "type", value_name = "TYPE")]
        kind: KeyType,
        /// A permission of a secret key, such as users:read or *; can be repeated
        #[arg(long = "scope", value_name = "SCOPE")]
        scopes: Vec<String>,
        /// Display name
        #[arg(long, default_value = "Created by the operator")]
        name: String,
        /// Maximum number of requests, such as 600/min; `default` follows limits.api
        #[arg(long, value_name = "RATE", default_value = DEFAULT)]
        rate_limit: String,
    },
    /// List the API keys of a tenant
    #[command(after_help = "Example:\n  janua key list --tenant acme")]
    List,
    /// Change the rate limit of an API key
    #[command(after_help = "Example:\n  janua key update key_… --tenant acme --rate-limit 600/min")]
    Update {
        /// The key's id, as in `janua key list`
        id: ApiKeyId,
        /// Maximum number of requests, such as 600/min; `default` follows limits.api
        #[arg(long, value_name = "RATE")]
        rate_limit: String,
    },
}

/// Type of an API key.
#[derive(Debug, Clone, Copy, ValueEnum, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum KeyType {
    Publishable,
    Secret,
}

/// `janua key …`
pub fn run(command: &KeyCommand, target: &Target) -> Result<(), Failure> {
    let own = |rate: &str| json!((rate != DEFAULT).then_some(rate));
    target.run(async |node| match command {
        KeyCommand::Create { kind, scopes, name, rate_limit } => {
            let body = json!({
                "name": name, "type": kind, "scopes": scopes, "rateLimit": own(rate_limit),
            });
            let created = node.call(Method::POST, PATH, Some(body)).await?;
            let text = describe_created(&created, target);
            Ok((created, text))
        }
        KeyCommand::List => {
            let keys = node.list(PATH, &[], None).await?;
            Ok(table::of_list("apiKeys", &keys, COLUMNS, "The tenant has no keys."))
        }
        KeyCommand::Update { id, rate_limit } => {
            let body = json!({ "rateLimit": own(rate_limit) });
            let key = node.call(Method::PATCH, &format!("{PATH}/{id}"), Some(body)).await?;
            let text = format!("Set the rate limit of {id}: {}\n", rate_limit_of(&key));
            Ok((key, text))
        }
    })
}

fn rate_limit_of(key: &Value) -> &str {
    key["rateLimit"].as_str().unwrap_or(DEFAULT)
}

fn describe_privileged_scopes() -> String {
    let scopes: Vec<_> = Permission::privileged().map(Permission::as_str).collect();
    let lines: Vec<_> = scopes.chunks(4).map(|line| line.join(", ")).collect();
    format!(
        "Privileged scopes can lead to the login of a user:\n  {},\n  and each wildcard over one of them, such as *",
        lines.join(",\n  ")
    )
}

fn describe_created(key: &Value, target: &Target) -> String {
    let advice = if key["type"] == "secret" && key["scopes"] == json!([]) {
        "The key has no permissions. For one that has, add --scope, such as --scope users:read.\n"
    } else if key["privileged"] == true {
        "The key is privileged: its scopes can lead to the login of a user.\n"
    } else {
        ""
    };
    format!(
        "Created a key of the tenant {}. Store it; it is shown only once:\n\n  {}\n\n{advice}",
        target.tenant,
        text(&key["key"])
    )
}
