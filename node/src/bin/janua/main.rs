//! The program `janua`: command line, signals and telemetry. The library of this crate runs the node.

mod change;
mod cli;
mod commands;
mod failure;
mod location;
mod lookup;
mod offline;
mod output;
mod ownership;
mod remote;
mod shutdown;
mod systemd;
mod table;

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
            return commands::apply::report(&cli::usage_failure(&error), as_json);
        }
        Err(error) if as_json && error.use_stderr() => {
            return cli::usage_failure(&error).report(true);
        }
        Err(error) => error.exit(),
    };
    let as_json = as_json && !matches!(&command, Command::Backup(backup) if backup.is_piped());
    let done = match command {
        Command::Init(init) => commands::init::run(&init),
        Command::Serve(serve) => commands::serve::run(&serve),
        Command::Demo(demo) => commands::demo::run(&demo),
        Command::Backup(backup) => commands::backup::run(&backup),
        Command::Restore(restore) => commands::restore::run(&restore),
        Command::Admin(admin) => commands::administrators::run(&admin),
        Command::Tenant(tenant) => commands::tenant::run(&tenant),
        Command::Apply(command) => return commands::apply::run(&command),
        Command::Export(command) => commands::export::run(&command),
        Command::Key(key) => commands::key::run(&key),
        Command::TrustedIssuer(issuer) => commands::trusted_issuer::run(&issuer),
        Command::Client(client) => commands::client::run(&client),
        Command::Users(users) => commands::users::run(&users),
        Command::Group(group) => commands::group::run(&group),
        Command::Organization(organization) => commands::organization::run(&organization),
        Command::AccessKey(key) => commands::access_key::run(&key),
        Command::Member(member) => commands::member::run(&member),
        Command::Role(role) => commands::role::run(&role),
        Command::Ldap(ldap) => commands::ldap::run(&ldap),
        Command::Hook(hook) => commands::hook::run(&hook),
        Command::Webhook(webhook) => commands::webhook::run(&webhook),
        Command::Certificate(certificate) => commands::certificate::run(&certificate),
        Command::OperatorToken(token) => commands::operator_token::run(&token),
        Command::Audit(audit) => commands::audit_verify::run(&audit),
        Command::Cluster(command) => commands::cluster::run(&command),
        Command::Config(ConfigCommand::Check { settings, json }) => {
            commands::config_check::run(&settings, json)
        }
        Command::Health(remote) => commands::health::run(&remote),
        Command::Docs { directory } => commands::docs::run(&directory),
        Command::Manual { directory } => commands::manual::run(&directory),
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
