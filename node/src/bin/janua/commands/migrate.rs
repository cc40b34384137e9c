//! `janua migrate`: converts the data directories of a stopped cluster of Janua 0.2.0 or 0.3.0.

use std::path::PathBuf;

use clap::Args;
use janua::migration::{self, OLD_FILES, REPORT};
use janua::serve::rejoin;
use serde_json::json;

use crate::failure::Failure;
use crate::offline::block_on;
use crate::old_program::{self, OLD_PROGRAM};
use crate::output::{print_error, print_result, shell_word};
use crate::ownership::become_owner;

/// `janua migrate`
#[derive(Debug, Args)]
#[command(
    after_help = "A single node needs no such command: it migrates its directory at its first start."
)]
pub struct Migrate {
    /// The data directory that receives all data, and becomes a single node
    #[arg(value_name = "DIR")]
    first: PathBuf,
    /// The data directories of all other nodes, or copies of them; these nodes join at their next start
    #[arg(value_name = "OTHER_DIR")]
    others: Vec<PathBuf>,
    /// Print JSON instead of text
    #[arg(long)]
    json: bool,
}

/// Migrates the directories, and prints the report.
pub fn run(Migrate { first, others, json }: &Migrate) -> Result<(), Failure> {
    become_owner(first)?;
    let migrating = migration::migrate(first.clone(), others.clone(), print_error);
    let report = block_on(async { Ok(migrating.await?) }).map_err(|failure| {
        let start = |directory: &PathBuf| format!("{OLD_PROGRAM} serve --data-dir {}", shell_word(directory));
        let commands = std::iter::once(first).chain(others).map(start).collect();
        let steps = [("Start all nodes with it, each with its former configuration:", commands)];
        let end = "Wait until the cluster is healthy, stop each node with Ctrl-C, and repeat this command.";
        old_program::explain(failure, &steps, end)
    })?;

    let mut text = report.as_ref().map(|report| format!("{report}\n")).unwrap_or_default();
    let report_file = first.join(REPORT);
    let mut old_files = vec![first.join(OLD_FILES)];
    old_files.extend(others.iter().map(|other| other.join(rejoin::OLD_FILES)));
    text += &format!("{} is a single node now. Start it first.\n", first.display());
    if !others.is_empty() {
        text += "Then start the other nodes, which join it. Where you have given a copy, move the original directory aside.\n";
    }
    let places = Vec::from_iter(old_files.iter().map(|path| path.display().to_string()));
    text += &format!("The report is in {}.\n", report_file.display());
    text +=
        &format!("Delete the old files once you have checked the result: {}\n", places.join(", "));
    let object = json!({
        "event": "migrated",
        "dataDir": first,
        "oldFiles": old_files,
        "reportFile": report_file,
        "report": report,
    });
    print_result(*json, &object, &text)
}
