//! `janua manual`: manual pages, generated from the definition of the command line.

use std::fs;
use std::path::Path;

use clap::CommandFactory;

use crate::cli::Cli;
use crate::failure::{Failure, failed};

/// Writes one page for the program and one for each subcommand.
pub fn run(directory: &Path) -> Result<(), Failure> {
    fs::create_dir_all(directory)
        .and_then(|()| clap_mangen::generate_to(Cli::command(), directory))
        .map_err(|error| failed(format!("{} cannot be written: {error}", directory.display())))
}
