//! `janua hook …`: the hooks of a tenant.

use clap::Subcommand;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::failure::{Failure, failed};
use crate::remote::Target;
use crate::reply::Reply;
use crate::table::{self, Column, text};

const POINTS: [&str; 3] = ["registration", "login", "password"];

const COLUMNS: &[Column<Hook>] = &[
    ("POINT", |hook| text(&hook.point)),
    ("ENABLED", |hook| text(&hook.enabled)),
    ("ON FAILURE", |hook| text(&hook.on_failure)),
    ("TIMEOUT MS", |hook| text(&hook.timeout_ms)),
    ("URL", |hook| text(&hook.url)),
];

/// A hook in a list.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Hook {
    pub point: String,
    pub enabled: bool,
    on_failure: String,
    timeout_ms: u32,
    url: String,
}

/// A changed hook. A new or replaced secret appears once.
#[derive(Deserialize)]
struct ChangedHook {
    secret: Option<String>,
}

/// The result of a test.
#[derive(Deserialize)]
struct HookTest {
    ok: bool,
    message: Option<String>,
}

/// `janua hook …`
#[derive(Debug, Subcommand)]
pub enum HookCommand {
    /// List the hooks
    List,
    /// Create a hook and print its secret, or replace all settings of one
    #[command(
        after_help = "Example:\n  janua hook set login https://api.example.com/hook --disabled"
    )]
    Set {
        /// The moment at which the hook runs
        #[arg(value_parser = POINTS)]
        point: String,
        /// The URL of your backend that receives the calls
        endpoint: String,
        /// Time to wait for the response [default: 2000]
        #[arg(long, value_name = "MILLISECONDS")]
        timeout_ms: Option<u32>,
        /// The decision to apply if the hook fails or times out [default: deny]
        #[arg(long, value_parser = ["deny", "allow"])]
        on_failure: Option<String>,
        /// Call the hook only for tests
        #[arg(long)]
        disabled: bool,
    },
    /// Send a hook a test call for test@example.com; fails unless the response is valid
    Test {
        /// The moment at which the hook runs
        #[arg(value_parser = POINTS)]
        point: String,
    },
    /// Replace the secret of a hook, and print the new one
    RotateSecret {
        /// The moment at which the hook runs
        #[arg(value_parser = POINTS)]
        point: String,
    },
    /// Delete a hook
    Delete {
        /// The moment at which the hook runs
        #[arg(value_parser = POINTS)]
        point: String,
    },
}

/// `janua hook …`
pub fn run(command: &HookCommand, target: &Target) -> Result<(), Failure> {
    target.run(async |node| match command {
        HookCommand::List => {
            let hooks = node.list("/hooks", &[], None).await?;
            Ok(table::of_list("hooks", &hooks, COLUMNS, "The tenant has no hooks."))
        }
        HookCommand::Set { point, endpoint, timeout_ms, on_failure, disabled } => {
            let body = json!({
                "url": endpoint,
                "timeoutMs": timeout_ms,
                "onFailure": on_failure,
                "enabled": !disabled,
            });
            node.call(Method::PUT, &format!("/hooks/{point}"), Some(body)).await.map(describe)
        }
        HookCommand::Test { point } => {
            let result: Reply<HookTest> =
                node.call(Method::POST, &format!("/hooks/{point}/test"), None).await?;
            if !result.ok {
                return Err(failed(format!("the hook has failed: {}", text(&result.message))));
            }
            Ok(table::of_resource(result.json))
        }
        HookCommand::RotateSecret { point } => {
            let path = format!("/hooks/{point}/rotate-secret");
            node.call(Method::POST, &path, None).await.map(describe)
        }
        HookCommand::Delete { point } => {
            node.delete(&format!("/hooks/{point}")).await?;
            Ok(table::of_deletion("hook", point))
        }
    })
}

fn describe(hook: Reply<ChangedHook>) -> (Value, String) {
    let mut text = table::of_fields(&hook.json, &["point", "url", "secret"]);
    if hook.secret.is_some() {
        text += "\nStore the secret; it is shown only once.\n";
    }
    (hook.json, text)
}
