//! `janua key …`: the API keys of a tenant.

use clap::{Subcommand, ValueEnum};
use janua_base::ids::ApiKeyId;
use janua_state::frame::permission::Permission;
use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::failure::Failure;
use crate::remote::Target;
use crate::reply::Reply;
use crate::table::{self, Column, text};

const PATH: &str = "/api-keys";

const COLUMNS: &[Column<ApiKey>] = &[
    ("ID", |key| text(&key.id)),
    ("TYPE", |key| text(&key.kind)),
    ("PRIVILEGED", |key| if key.privileged { "yes" } else { "no" }.into()),
    ("RATE LIMIT", |key| rate_limit_of(key).into()),
    ("LAST USE", |key| text(&key.last_used_at)),
    ("NAME", |key| text(&key.name)),
];

/// The value of `--rate-limit` for a key without a limit of its own.
const DEFAULT: &str = "default";

/// An API key without its secret.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ApiKey {
    id: String,
    #[serde(rename = "type")]
    kind: String,
    privileged: bool,
    rate_limit: Option<String>,
    last_used_at: Option<String>,
    name: String,
}

/// A new API key with its one-time secret.
#[derive(Default, Deserialize)]
#[serde(default)]
struct NewKey {
    key: Option<String>,
    #[serde(rename = "type")]
    kind: String,
    scopes: Vec<String>,
    privileged: bool,
}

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
            let created: Reply<NewKey> = node.call(Method::POST, PATH, Some(body)).await?;
            let text = describe_created(&created, target);
            Ok((created.json, text))
        }
        KeyCommand::List => {
            let keys = node.list(PATH, &[], None).await?;
            Ok(table::of_list("apiKeys", &keys, COLUMNS, "The tenant has no keys."))
        }
        KeyCommand::Update { id, rate_limit } => {
            let body = json!({ "rateLimit": own(rate_limit) });
            let key: Reply<ApiKey> =
                node.call(Method::PATCH, &format!("{PATH}/{id}"), Some(body)).await?;
            let text = format!("Set the rate limit of {id}: {}\n", rate_limit_of(&key));
            Ok((key.json, text))
        }
    })
}

fn rate_limit_of(key: &ApiKey) -> &str {
    key.rate_limit.as_deref().unwrap_or(DEFAULT)
}

fn describe_privileged_scopes() -> String {
    let scopes: Vec<_> = Permission::privileged().map(Permission::as_str).collect();
    let lines: Vec<_> = scopes.chunks(4).map(|line| line.join(", ")).collect();
    format!(
        "A key with one of these privileged scopes can be used to sign in as your users:\n  {},\n  and any wildcard that includes one of them, such as *",
        lines.join(",\n  ")
    )
}

fn describe_created(key: &NewKey, target: &Target) -> String {
    let advice = if key.kind == "secret" && key.scopes.is_empty() {
        "The key has no permissions. For one that has, add --scope, such as --scope users:read.\n"
    } else if key.privileged {
        "The key is privileged: it can be used to sign in as your users.\n"
    } else {
        ""
    };
    format!(
        "Created a key of the tenant {}. Store it; it is shown only once:\n\n  {}\n\n{advice}",
        target.tenant,
        text(&key.key)
    )
}
