//! The program `janua`: command line, signals and telemetry. The library of this crate runs the node.

mod change;
mod cli;
mod commands;
mod failure;
mod location;
mod lookup;
mod offline;
mod old_program;
mod output;
mod ownership;
mod remote;
mod reply;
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
    // Free memory returns to the system at once. Otherwise an idle node would keep the memory of its last compaction.
    mimalloc::option_set(mimalloc::sys::mi_option_purge_delay, 0);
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
        Command::Migrate(migrate) => commands::migrate::run(&migrate),
        Command::Admin(admin) => commands::administrators::run(&admin),
        Command::Tenant(it) => commands::tenant::run(&it.command, &it.flags),
        Command::Apply(command) => return commands::apply::run(&command),
        Command::Export(command) => commands::export::run(&command),
        Command::Key(it) => commands::key::run(&it.command, &it.flags),
        Command::TrustedIssuer(it) => commands::trusted_issuer::run(&it.command, &it.flags),
        Command::Client(it) => commands::client::run(&it.command, &it.flags),
        Command::Users(it) => commands::users::run(&it.command, &it.flags),
        Command::Group(it) => commands::group::run(&it.command, &it.flags),
        Command::Organization(it) => commands::organization::run(&it.command, &it.flags),
        Command::AccessKey(it) => commands::access_key::run(&it.command, &it.flags),
        Command::Member(it) => commands::member::run(&it.command, &it.flags),
        Command::Role(it) => commands::role::run(&it.command, &it.flags),
        Command::Ldap(it) => commands::ldap::run(&it.command, &it.flags),
        Command::Hook(it) => commands::hook::run(&it.command, &it.flags),
        Command::Webhook(it) => commands::webhook::run(&it.command, &it.flags),
        Command::Certificate(it) => commands::certificate::run(&it.command, &it.flags),
        Command::OperatorToken(token) => commands::operator_token::run(&token),
        Command::Audit(audit) => commands::audit_verify::run(&audit),
        Command::Cluster(command) => commands::cluster::run(&command),
        Command::Config(ConfigCommand::Check(it)) => {
            commands::config_check::run(&it.settings, it.json)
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
