//! `janua webhook list`: the webhooks of a tenant, with their health.

use clap::Subcommand;
use serde_json::Value;

use crate::failure::Failure;
use crate::offline::block_on;
use crate::output::print_result;
use crate::remote::Target;
use crate::table::{self, Column, text};

const COLUMNS: &[Column] = &[
    ("ID", |webhook| text(&webhook["id"])),
    ("STATUS", status),
    ("BACKLOG", |webhook| text(&webhook["backlog"])),
    ("LAST SUCCESS", |webhook| text(&webhook["lastSuccessAt"])),
    ("URL", |webhook| text(&webhook["url"])),
    ("EVENTS", events),
];

/// `janua webhook …`
#[derive(Debug, Subcommand)]
pub enum WebhookCommand {
    /// List the webhooks with their status and the number of events before their first attempt
    #[command(after_help = "Example:\n  janua webhook list --tenant acme")]
    List(Target),
}

/// `janua webhook …`
pub fn run(WebhookCommand::List(target): &WebhookCommand) -> Result<(), Failure> {
    let webhooks = block_on(target.node()?.list("/webhooks", &[], None))?;
    let empty = "The tenant has no webhooks. Create one in the console, or with POST /webhooks.";
    let (object, text) = table::of_list("webhooks", &webhooks, COLUMNS, empty);
    print_result(target.json, &object, &text)
}

fn status(webhook: &Value) -> String {
    if webhook["active"] != true {
        "disabled".into()
    } else if webhook["failingSince"].is_null() {
        "active".into()
    } else {
        format!("failing since {}", text(&webhook["failingSince"]))
    }
}

fn events(webhook: &Value) -> String {
    let events = webhook["events"].as_array().into_iter().flatten();
    events.map(text).collect::<Vec<_>>().join(",")
}
