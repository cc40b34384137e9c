//! The command line: subcommands, and the configuration keys of the flags.

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use clap_complete::Shell;
use janua::config::{self, Config, Input, Source};

use crate::commands::access_key::AccessKeyCommand;
use crate::commands::administrators::AdminCommand;
use crate::commands::apply::Apply;
use crate::commands::audit_verify::AuditCommand;
use crate::commands::backup::Backup;
use crate::commands::certificate::CertificateCommand;
use crate::commands::client::ClientCommand;
use crate::commands::cluster::ClusterCommand;
use crate::commands::demo::Demo;
use crate::commands::export::Export;
use crate::commands::group::GroupCommand;
use crate::commands::hook::HookCommand;
use crate::commands::init::Init;
use crate::commands::key::KeyCommand;
use crate::commands::ldap::LdapCommand;
use crate::commands::member::MemberCommand;
use crate::commands::migrate::Migrate;
use crate::commands::operator_token::OperatorTokenCommand;
use crate::commands::organization::OrganizationCommand;
use crate::commands::restore::Restore;
use crate::commands::role::RoleCommand;
use crate::commands::tenant::TenantCommand;
use crate::commands::trusted_issuer::TrustedIssuerCommand;
use crate::commands::users::UsersCommand;
use crate::commands::webhook::WebhookCommand;
use crate::failure::Failure;
use crate::location::Location;
use crate::remote::{Options, Remote, Target};

/// An identity server in one program: registration, login and sessions for many tenants.
#[derive(Debug, Parser)]
#[command(name = "janua", version, propagate_version = true, max_term_width = 100)]
#[command(after_help = "`janua serve --dev` starts the development server with sample data.\n\
    `janua init DOMAIN` prepares a node for production.\n\
    Without a configuration file, `janua serve` starts a node on 127.0.0.1:3000 with its data in ./data.\n\
    Exit codes: 0 success, 1 failure, 2 invalid command line or configuration, 3 cluster not healthy, \
    130 stopped by a second signal.")]
pub struct Cli {
    /// The subcommand.
    #[command(subcommand)]
    pub command: Command,
}

/// Subcommands of `janua`.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Write the configuration and the key file of a production node
    Init(Init),
    /// Start a node; SIGTERM or Ctrl-C stops it gracefully, and a second signal stops it immediately
    Serve(Serve),
    /// Run a local demo cluster with simulated users, and kill nodes to watch it recover
    Demo(Demo),
    /// Back up the cluster to a file, a directory or a bucket; only the recovery key decrypts the backup
    Backup(Backup),
    /// Create the data directory of a new cluster from a backup
    Restore(Restore),
    /// Convert the data directories of a stopped cluster of Janua 0.3.0 or 0.2.0
    Migrate(Migrate),
    /// Manage the cluster
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Give a person access to the console
    #[command(subcommand)]
    Admin(AdminCommand),
    /// Create, list and configure tenants
    Tenant(CommandGroup<TenantCommand, Options>),
    /// Make a tenant match a configuration file, in one step
    Apply(Apply),
    /// Print the configuration of a tenant as a file for `janua apply`, without secrets
    Export(Export),
    /// Create and list API keys, and set their rate limits
    Key(CommandGroup<KeyCommand, Target>),
    /// Manage the applications (OAuth clients) of a tenant
    #[command(visible_alias = "application")]
    Client(CommandGroup<ClientCommand, Target>),
    /// Let workloads, such as Kubernetes pods and CI jobs, authenticate without a client secret
    TrustedIssuer(CommandGroup<TrustedIssuerCommand, Target>),
    /// Manage and import the users of a tenant
    Users(CommandGroup<UsersCommand, Target>),
    /// Manage the groups of a tenant, and their members
    Group(CommandGroup<GroupCommand, Target>),
    /// Manage the organizations of a tenant
    Organization(CommandGroup<OrganizationCommand, Target>),
    /// Manage the members of an organization
    Member(CommandGroup<MemberCommand, Target>),
    /// Manage the tenant roles, which every organization has
    Role(CommandGroup<RoleCommand, Target>),
    /// Manage the access keys of users and organizations
    AccessKey(CommandGroup<AccessKeyCommand, Target>),
    /// Connect LDAP directories, such as Active Directory
    Ldap(CommandGroup<LdapCommand, Target>),
    /// Manage the hooks that let your backend allow or deny registrations and logins
    Hook(CommandGroup<HookCommand, Target>),
    /// Create and list the webhooks of a tenant
    Webhook(CommandGroup<WebhookCommand, Target>),
    /// List and renew automatic TLS certificates
    Certificate(CommandGroup<CertificateCommand, Options>),
    /// Replace a lost or leaked operator token
    #[command(subcommand)]
    OperatorToken(OperatorTokenCommand),
    /// Check an export of the audit log for tampering
    #[command(subcommand)]
    Audit(AuditCommand),
    /// Check the configuration without starting a node
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Check that one node is ready for requests; needs no token
    Health(Remote),
    /// Write the documentation to a directory, as a static site
    #[command(after_help = "Any web server can serve the site, below any path.\n\
        A running node serves the same pages at /console/docs/.")]
    Docs {
        /// The directory; created if it is missing. Files of the same name are replaced
        directory: PathBuf,
    },
    /// Write the manual pages to a directory
    Manual {
        /// The directory; created if it is missing
        directory: PathBuf,
    },
    /// Print the completion script of a shell
    Completions {
        /// The shell that you use
        shell: Shell,
    },
}

/// A subcommand, and the flags that all subcommands of its group accept. Each flag must be `global`.
#[derive(Debug, Args)]
pub struct CommandGroup<C: Subcommand, F: Args> {
    #[command(subcommand)]
    pub command: C,
    #[command(flatten)]
    pub flags: F,
}

/// `janua serve`
#[derive(Debug, Args)]
pub struct Serve {
    /// Sources of the configuration.
    #[command(flatten)]
    pub settings: Settings,
    /// Start the development server: sample data in ./data-dev, a link that signs you in to the console, no rate limits
    #[arg(long, conflicts_with = "replace")]
    pub dev: bool,
    /// Create the development server without sample data
    #[arg(long, requires = "dev")]
    pub empty: bool,
    /// Print one JSON object per event instead of text
    #[arg(long)]
    pub json: bool,
    /// Append generated keys and setup links to this file (mode 0600) instead of printing them
    #[arg(long, value_name = "FILE")]
    pub secrets_file: Option<PathBuf>,
    /// Take the place of the cluster's node with the same name, after that node has lost its data
    #[arg(long)]
    pub replace: bool,
    /// Exit when standard input closes, because the parent process has ended then
    #[arg(long, hide = true)]
    pub attached: bool,
}

/// `janua config …`
#[derive(Debug, Subcommand)]
pub enum ConfigCommand {
    /// Check the configuration file, environment variables and flags, and list every invalid setting
    #[command(after_help = "With --json, it prints valid, file, problems, warnings and settings.")]
    Check(LocalOptions),
}

/// Configuration and output of a command for a node on this machine.
#[derive(Debug, Args)]
pub struct LocalOptions {
    #[command(flatten)]
    pub settings: Settings,
    /// Print JSON instead of text
    #[arg(long)]
    pub json: bool,
}

/// Sources of the configuration: flags override JANUA_SECTION__KEY, which overrides the file.
#[derive(Debug, Args)]
#[command(next_help_heading = "Configuration")]
pub struct Settings {
    /// The file and the data directory.
    #[command(flatten)]
    pub location: Location,
    /// The node's name [node.name; default: node-1]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Address and port of the API [http.listen; default: 127.0.0.1:3000]
    #[arg(long, value_name = "ADDR")]
    listen: Option<String>,
    /// Short for --listen 127.0.0.1:PORT
    #[arg(long, value_name = "PORT", conflicts_with = "listen")]
    port: Option<u16>,
    /// Address and port of the console, /admin and /metrics [http.admin_listen; default: as --listen]
    #[arg(long, value_name = "ADDR")]
    admin_listen: Option<String>,
    /// Public URL, the same on all nodes [http.public_url; default: http://localhost with the port of --listen,
    /// or with 3000 if cluster.join or cluster.secret is set]
    #[arg(long, value_name = "URL")]
    public_url: Option<String>,
    /// Log level [log.level; default: info]
    #[arg(long, value_name = "LEVEL")]
    log_level: Option<String>,
    /// Log format: text or json [log.format; default: text]
    #[arg(long, value_name = "FORMAT")]
    log_format: Option<String>,
    /// Any other setting, such as --set limits.api=0; can be repeated
    #[arg(long, value_name = "SECTION.KEY=VALUE", value_parser = key_and_value)]
    set: Vec<(String, String)>,
}

impl Settings {
    /// Loads the configuration.
    pub fn load(&self) -> Result<Config, Failure> {
        config::load(&self.inputs()?).map_err(Failure::Configuration)
    }

    /// Returns the file, the environment and the flags, in this order.
    pub fn inputs(&self) -> Result<Vec<Input>, Failure> {
        Ok(self.inputs_with(self.location.file()?))
    }

    /// Returns the same with another file.
    pub fn inputs_with(&self, file: Option<PathBuf>) -> Vec<Input> {
        let port = self.port.map(|port| format!("127.0.0.1:{port}"));
        let named = [
            ("--port", "http.listen", &port),
            ("--data-dir", "node.data_dir", &self.location.data_dir),
            ("--name", "node.name", &self.name),
            ("--listen", "http.listen", &self.listen),
            ("--admin-listen", "http.admin_listen", &self.admin_listen),
            ("--public-url", "http.public_url", &self.public_url),
            ("--log-level", "log.level", &self.log_level),
            ("--log-format", "log.format", &self.log_format),
        ];
        let flag = |name: &str, key: &str, value: &String| {
            Input::Value(Source::Flag(name.into()), key.into(), value.clone())
        };
        let set = self.set.iter().map(|(key, value)| flag("--set", key, value));
        let named = named
            .into_iter()
            .filter_map(|(name, key, value)| Some(flag(name, key, value.as_ref()?)));
        let file = file.map(Input::File);
        file.into_iter().chain([Input::environment()]).chain(set).chain(named).collect()
    }
}

/// Returns the failure for a subcommand that other servers have, with the name that it has here.
pub fn suggest_command(given: &str) -> Option<Failure> {
    let meant = match given {
        "start" | "start-dev" | "run" | "dev" => {
            "`janua serve`, or `janua serve --dev` for the development server"
        }
        "status" => "`janua cluster status`, or `janua health` for one node",
        "stop" => "Ctrl-C or SIGTERM to stop a node",
        "version" => "`janua --version`",
        _ => return None,
    };
    Some(Failure::Usage(format!("there is no command `{given}`; use {meant}")))
}

/// Reduces an error of `clap` to one line, without the usage text.
pub fn usage_failure(error: &clap::Error) -> Failure {
    let text = error.to_string();
    let reason = text.split("\n\n").next().unwrap_or_default().trim_start_matches("error: ");
    Failure::Usage(reason.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// Parses the argument of `--set`.
pub fn key_and_value(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or("must be SECTION.KEY=VALUE")?;
    Ok((key.trim().into(), value.trim().into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_flags_of_a_group_may_follow_its_subcommand() {
        let line = "janua role list --tenant acme --data-dir other --json";
        let cli = Cli::try_parse_from(line.split(' ')).expect("a command");
        let Command::Role(role) = cli.command else { panic!("another command") };
        assert!(role.flags.json);
        assert_eq!(role.flags.flags(), " --tenant acme --data-dir other");
    }

    #[test]
    fn an_invalid_command_line_is_reported_on_one_line() {
        let message = |arguments: &[&str]| {
            let result = Cli::try_parse_from(["janua"].iter().chain(arguments));
            match usage_failure(&result.expect_err("an error")) {
                Failure::Usage(line) => line,
                failure => panic!("{failure:?}"),
            }
        };
        assert_eq!(
            message(&["cluster", "replicas", "2", "--json"]),
            "invalid value '2' for '<REPLICAS>' [possible values: 1, 3, 5]"
        );
        let missing = "the following required arguments were not provided: <NODE>";
        assert_eq!(message(&["cluster", "remove", "--json"]), missing);
    }
}
