//! `janua config check`: reports whether a configuration is valid, as text or JSON.

use std::path::Path;

use janua::config::{self, Config, Input};
use janua::document::Document;
use rustix::fs::{Access, access};
use serde_json::json;

use crate::cli::Settings;
use crate::failure::Failure;
use crate::location::INSTALLED_CONFIG;
use crate::output::print;
use crate::ownership::become_owner;

/// Checks everything that `janua serve` would read, without starting a node.
pub fn run(settings: &Settings, json: bool) -> Result<(), Failure> {
    let file = settings.location.file()?;
    let inputs = settings.inputs_with(file.clone());
    let mut loaded = load_as_node(&inputs);
    if loaded.is_ok() && file.as_deref() == Some(Path::new(INSTALLED_CONFIG)) {
        // Unlike `sudo janua serve`, the service also reads the file itself as that user.
        loaded = config::load(&inputs).map_err(Failure::Configuration);
    }
    let file = file.map(|file| file.display().to_string());
    let warnings = |config: &Config| {
        let mut warnings = [config::warnings(config), check_document(config)].concat();
        warnings.extend(check_backup_directory(config));
        warnings
    };
    match (loaded, json) {
        (Ok(config), false) => print(&report(&warnings(&config), file.as_deref())),
        (Ok(config), true) => {
            let warnings = warnings(&config);
            let result = json!({ "valid": true, "file": file, "problems": [], "warnings": warnings, "settings": config });
            print(&format!("{result}\n"))
        }
        (Err(Failure::Configuration(problems)), true) => {
            print(&format!("{}\n", json!({ "valid": false, "problems": problems })))?;
            Err(Failure::ConfigurationReported)
        }
        (Err(failure), _) => Err(failure),
    }
}

/// Loads the configuration, continues as the node's user, and checks the files that the configuration names.
pub fn load_as_node(inputs: &[Input]) -> Result<Config, Failure> {
    let mut switched = Ok(());
    let loaded = config::load_to_serve_after(inputs, |config| {
        switched = become_owner(&config.node.data_dir)
    });
    let config = loaded.map_err(Failure::Configuration)?;
    switched.map(|()| config)
}

fn check_backup_directory(config: &Config) -> Option<String> {
    let directory = config.backup.directory.as_deref()?;
    let error = access(directory, Access::WRITE_OK).err()?;
    let shown = directory.display();
    let user = rustix::process::geteuid().as_raw();
    Some(format!("user {user} cannot write to backup.directory ({shown}): {error}"))
}

/// Checks the syntax, references and field names of the tenant's file. Only a node can check its values.
///
/// Decision: faults of this file are only warnings. systemd runs this check before each start, so an error
/// would keep the node down, and could cost the cluster its quorum. The check may also lack the environment
/// variables of the service.
fn check_document(config: &Config) -> Vec<String> {
    let Some(file) = &config.bootstrap.configuration else { return Vec::new() };
    let faults = Document::read(file).and_then(|document| document.check_form()).err();
    faults
        .iter()
        .flatten()
        .map(|fault| format!("bootstrap.configuration will be refused: {fault}"))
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
