//! `janua config check`: reports whether a configuration is valid, as text or JSON.

use janua::config::{self, Config};
use janua::document::Document;
use serde_json::json;

use crate::cli::Settings;
use crate::failure::Failure;
use crate::output::print;

/// Checks everything that `janua serve` would read, without starting a node.
pub fn run(settings: &Settings, json: bool) -> Result<(), Failure> {
    let file = settings.location.file()?;
    let inputs = settings.inputs_with(file.clone());
    let file = file.map(|file| file.display().to_string());
    let loaded = config::load_to_serve(&inputs);
    let warnings =
        |config: &Config| [config::warnings(config, &inputs), check_document(config)].concat();
    match (loaded, json) {
        (Ok(config), false) => print(&report(&warnings(&config), file.as_deref())),
        (Ok(config), true) => {
            let warnings = warnings(&config);
            let result = json!({ "valid": true, "file": file, "problems": [], "warnings": warnings, "settings": config });
            print(&format!("{result}\n"))
        }
        (Err(problems), false) => Err(Failure::Configuration(problems)),
        (Err(problems), true) => {
            print(&format!("{}\n", json!({ "valid": false, "problems": problems })))?;
            Err(Failure::ConfigurationReported)
        }
    }
}

/// Checks the syntax, references and field names of the tenant's file. Only a node can check its values.
///
/// Decision: its faults are warnings. systemd runs this check before each start, and an unready node still counts for the
/// quorum. The check may also lack the variables of the service.
fn check_document(config: &Config) -> Vec<String> {
    let Some(file) = &config.bootstrap.configuration else { return Vec::new() };
    let faults = Document::read(file).and_then(|document| document.check_form()).err();
    faults
        .iter()
        .flatten()
        .map(|fault| format!("bootstrap.configuration will keep the node unready: {fault}"))
        .collect()
}

fn report(warnings: &[String], file: Option<&str>) -> String {
    let source = file.unwrap_or("the defaults, without a file");
    let mut text = format!("{source}: the configuration is valid\n");
    for warning in warnings {
        text.push_str(&format!("warning: {warning}\n"));
    }
    text
}
