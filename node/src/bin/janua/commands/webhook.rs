//! `janua webhook …`: the webhooks of a tenant, with their health.

use clap::Subcommand;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use crate::failure::Failure;
use crate::remote::Target;
use crate::table::{self, Column, text};

const COLUMNS: &[Column<Webhook>] = &[
    ("ID", |webhook| text(&webhook.id)),
    ("STATUS", status),
    ("BACKLOG", |webhook| text(&webhook.backlog)),
    ("LAST SUCCESS", |webhook| text(&webhook.last_success_at)),
    ("URL", |webhook| text(&webhook.url)),
    ("EVENTS", |webhook| table::joined(&webhook.events)),
];

/// A webhook in a list.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Webhook {
    id: String,
    active: bool,
    failing_since: Option<String>,
    backlog: u64,
    last_success_at: Option<String>,
    url: String,
    events: Vec<String>,
}

/// `janua webhook …`
#[derive(Debug, Subcommand)]
pub enum WebhookCommand {
    /// Create a webhook and print its secret, which is shown only once
    #[command(after_help = "Example:\n  \
        janua webhook create https://app.example.com/webhooks --event user.deleted")]
    Create {
        /// The URL of your backend that receives the events
        endpoint: String,
        /// A type of event, or a wildcard such as 'user.*'; can be repeated
        #[arg(long = "event", value_name = "TYPE", value_delimiter = ',', required = true)]
        events: Vec<String>,
        /// A note for administrators
        #[arg(long, value_name = "TEXT")]
        description: Option<String>,
    },
    /// List the webhooks with their status and the number of events waiting for a first delivery attempt
    #[command(after_help = "Example:\n  janua webhook list --tenant acme")]
    List,
}

/// `janua webhook …`
pub fn run(command: &WebhookCommand, target: &Target) -> Result<(), Failure> {
    target.run(async |node| match command {
        WebhookCommand::Create { endpoint, events, description } => {
            let body = json!({ "url": endpoint, "events": events, "description": description });
            let webhook = node.call(Method::POST, "/webhooks", Some(body)).await?;
            let fields = table::of_fields(&webhook, &["id", "url", "secret"]);
            Ok((webhook, fields + "\nStore the secret; it is shown only once.\n"))
        }
        WebhookCommand::List => {
            let webhooks = node.list("/webhooks", &[], None).await?;
            let empty = "The tenant has no webhooks. `janua webhook create` adds one.";
            Ok(table::of_list("webhooks", &webhooks, COLUMNS, empty))
        }
    })
}

fn status(webhook: &Webhook) -> String {
    if !webhook.active {
        "disabled".into()
    } else if webhook.failing_since.is_none() {
        "active".into()
    } else {
        format!("failing since {}", text(&webhook.failing_since))
    }
}
