//! The program `janua`: command line, signals and telemetry. The library of this crate runs the node.

mod access_key;
mod administrators;
mod apply;
mod audit_verify;
mod backup;
mod change;
mod cli;
mod client;
mod cluster;
mod cluster_health;
mod collector;
mod config_check;
mod demo;
mod descriptors;
mod docs;
mod export;
mod failure;
mod first_link;
mod founding;
mod group;
mod health;
mod hook;
mod import;
mod key;
mod ldap;
mod log_limit;
mod lookup;
mod manual;
mod member;
mod offline;
mod operator_token;
mod organization;
mod output;
mod ownership;
mod recover;
mod remote;
mod removal;
mod restore;
mod serve_command;
mod shutdown;
mod systemd;
mod table;
mod telemetry;
mod tenant;
mod trial;
mod trusted_issuer;
mod users;
mod webhook;

use std::process::ExitCode;

use clap::{CommandFactory, Parser};

use crate::cli::{Cli, Command, ConfigCommand};

/// Returns unused memory to the system, and needs only a C compiler to build.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    janua::register_extensions();
    let as_json = std::env::args_os().skip(1).any(|argument| argument == "--json");
    let name = std::env::args_os().nth(1).unwrap_or_default();
    if let Some(failure) = cli::suggest_command(&name.to_string_lossy()) {
        return failure.report(as_json);
    }
    let command = match Cli::try_parse() {
        Ok(cli) => cli.command,
        Err(error) if name == "apply" && error.use_stderr() => {
            return apply::report(&cli::usage_failure(&error), as_json);
        }
        Err(error) if as_json && error.use_stderr() => {
            return cli::usage_failure(&error).report(true);
        }
        Err(error) => error.exit(),
    };
    let as_json = as_json && !matches!(&command, Command::Backup(backup) if backup.is_piped());
    let done = match command {
        Command::Serve(serve) => serve_command::run(&serve),
        Command::Demo(demo) => demo::run(&demo),
        Command::Backup(backup) => backup::run(&backup),
        Command::Restore(restore) => restore::run(&restore),
        Command::Admin(admin) => administrators::run(&admin),
        Command::Tenant(tenant) => tenant::run(&tenant),
        Command::Apply(command) => return apply::run(&command),
        Command::Export(command) => export::run(&command),
        Command::Key(key) => key::run(&key),
        Command::TrustedIssuer(issuer) => trusted_issuer::run(&issuer),
        Command::Client(client) => client::run(&client),
        Command::Users(users) => users::run(&users),
        Command::Group(group) => group::run(&group),
        Command::Organization(organization) => organization::run(&organization),
        Command::AccessKey(key) => access_key::run(&key),
        Command::Member(member) => member::run(&member),
        Command::Ldap(ldap) => ldap::run(&ldap),
        Command::Hook(hook) => hook::run(&hook),
        Command::Webhook(webhook) => webhook::run(&webhook),
        Command::OperatorToken(token) => operator_token::run(&token),
        Command::Audit(audit) => audit_verify::run(&audit),
        Command::Cluster(command) => cluster::run(&command),
        Command::Config(ConfigCommand::Check { settings, json }) => {
            config_check::run(&settings, json)
        }
        Command::Health(remote) => health::run(&remote),
        Command::Docs { directory } => docs::run(&directory),
        Command::Manual { directory } => manual::run(&directory),
        Command::Completions { shell } => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Cli::command(), "janua", &mut script);
            output::print(&String::from_utf8_lossy(&script))
        }
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => failure.report(as_json),
    }
}
