//! `janua ldap …`: the LDAP connections of a tenant.

use std::time::Duration;

use clap::{Args, Subcommand};
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::change::{Change, merge_patch};
use crate::failure::{Failure, failed};
use crate::lookup;
use crate::output::print_result;
use crate::remote::{OperatorClient, Target};
use crate::reply::Reply;
use crate::table::{self, Column, text};

const PATH: &str = "/ldap-connections";

/// Time between two requests for the state of a run.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

const COLUMNS: &[Column<Connection>] = &[
    ("ID", |one| text(&one.id)),
    ("PRESET", |one| text(&one.preset)),
    ("ENABLED", |one| text(&one.enabled)),
    ("URL", |one| text(&one.urls.first())),
    ("NAME", |one| text(&one.name)),
];

const RUNS: &[Column<Run>] = &[
    ("ID", |run| text(&run.id)),
    ("STARTED", |run| text(&run.started_at)),
    ("STATUS", |run| text(&run.status) + if run.dry_run { " (dry)" } else { "" }),
    ("CREATED", |run| text(&run.created)),
    ("UPDATED", |run| text(&run.updated)),
    ("SUSPENDED", |run| text(&run.suspended)),
    ("PROBLEMS", |run| text(&run.problem_count)),
];

/// An LDAP connection in a list.
#[derive(Deserialize)]
struct Connection {
    id: String,
    preset: String,
    enabled: bool,
    urls: Vec<String>,
    name: String,
}

/// A synchronization with the directory.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Run {
    id: String,
    started_at: String,
    status: String,
    dry_run: bool,
    created: u32,
    updated: u32,
    suspended: u32,
    missing_users: u32,
    missing_memberships: u32,
    problem_count: u32,
    problems: Vec<Problem>,
    error: Option<String>,
}

/// An entry of the directory that a run could not copy.
#[derive(Deserialize)]
struct Problem {
    dn: String,
    message: String,
}

/// The result of a test.
#[derive(Deserialize)]
struct LoginTest {
    steps: Vec<Step>,
}

/// One step of a test.
#[derive(Deserialize)]
struct Step {
    name: String,
    ok: bool,
    message: String,
}

/// `janua ldap …`
#[derive(Debug, Subcommand)]
pub enum LdapCommand {
    /// Connect a directory, and start its first sync
    #[command(
        after_help = "Example:\n  janua ldap create Corp --preset activeDirectory --server ldaps://dc1.corp.example \\\n    --bind-dn janua@corp.example --bind-password-file password.txt --users DC=corp,DC=example"
    )]
    Create(Box<NewConnection>),
    /// List the connections
    List,
    /// Show a connection
    Get(Selected),
    /// Change a connection
    #[command(
        after_help = "Example:\n  janua ldap update Corp caCertificate=@ca.pem bindPassword=@password.txt"
    )]
    Update {
        #[command(flatten)]
        selected: Selected,
        /// A field that `get` shows, and its new value as JSON, @FILE or text
        #[arg(value_name = "KEY=VALUE", value_parser = Change::parse, required = true)]
        changes: Vec<Change>,
    },
    /// Test each step of a login as a directory user; fails if any step fails
    Test {
        #[command(flatten)]
        selected: Selected,
        /// A user of the directory
        username: String,
        /// The file with the user's password, such as /dev/stdin
        #[arg(long, value_name = "FILE")]
        password_file: String,
    },
    /// Copy users and groups now, and wait for the result
    Sync {
        #[command(flatten)]
        selected: Selected,
        /// Count the changes, and make none
        #[arg(long)]
        dry_run: bool,
        /// Confirm the removals of a run that was held because it would remove many users or memberships
        #[arg(long, value_name = "RUN", conflicts_with = "dry_run")]
        confirm: Option<String>,
    },
    /// List the most recent sync runs
    Runs(Selected),
    /// Delete a connection; its accounts remain, but nobody can sign in to them
    Delete(Selected),
}

/// One connection of a tenant.
#[derive(Debug, Args)]
pub struct Selected {
    /// The connection's name or id
    connection: String,
}

/// The arguments of `janua ldap create`.
#[derive(Debug, Args)]
pub struct NewConnection {
    /// A name for administrators
    name: String,
    /// The product, which determines filters and attributes
    #[arg(long, value_parser = ["activeDirectory", "openLdap", "freeIpa"])]
    preset: String,
    /// The URL of a server; repeat it for replicas
    #[arg(long, value_name = "URL", required = true)]
    server: Vec<String>,
    /// An account that may read users and groups
    #[arg(long, value_name = "DN")]
    bind_dn: String,
    /// The file with its password, such as /dev/stdin
    #[arg(long, value_name = "FILE")]
    bind_password_file: String,
    /// The base DN of users
    #[arg(long, value_name = "DN")]
    users: String,
    /// The base DN of groups
    #[arg(long, value_name = "DN")]
    groups: Option<String>,
    /// Other fields, such as caCertificate=@ca.pem or enabled=false
    #[arg(value_name = "KEY=VALUE", value_parser = Change::parse)]
    fields: Vec<Change>,
}

/// `janua ldap …`
pub fn run(command: &LdapCommand, target: &Target) -> Result<(), Failure> {
    target.run(async |node| match command {
        LdapCommand::Create(new) => {
            node.call(Method::POST, PATH, Some(new.body()?)).await.map(table::of_resource)
        }
        LdapCommand::List => {
            let list = node.list(PATH, &[], None).await?;
            Ok(table::of_list("connections", &list, COLUMNS, "No directory is connected."))
        }
        LdapCommand::Get(selected) => {
            node.call(Method::GET, &selected.path(node).await?, None).await.map(table::of_resource)
        }
        LdapCommand::Update { selected, changes } => {
            let patch = merge_patch(changes)?;
            let path = selected.path(node).await?;
            node.call(Method::PATCH, &path, Some(patch)).await.map(table::of_resource)
        }
        LdapCommand::Test { selected, username, password_file } => {
            let user = json!({ "username": username, "password": read_password(password_file)? });
            selected.test(node, user, target.json).await
        }
        LdapCommand::Sync { selected, dry_run, confirm } => {
            selected.sync(node, *dry_run, confirm.as_deref(), target.json).await
        }
        LdapCommand::Runs(selected) => {
            let runs = node.list(&(selected.path(node).await? + "/runs"), &[], None).await?;
            Ok(table::of_list("runs", &runs, RUNS, "The connection has no runs."))
        }
        LdapCommand::Delete(selected) => {
            let id = lookup::ldap_id(node, &selected.connection).await?;
            node.delete(&format!("{PATH}/{id}")).await?;
            Ok(table::of_deletion("LDAP connection", &id))
        }
    })
}

impl NewConnection {
    fn body(&self) -> Result<Value, Failure> {
        let required = [
            ("name", json!(self.name)),
            ("preset", json!(self.preset)),
            ("urls", json!(self.server)),
            ("bindDn", json!(self.bind_dn)),
            ("bindPassword", json!(read_password(&self.bind_password_file)?)),
            ("users.baseDn", json!(self.users)),
        ];
        let groups = self.groups.as_ref().map(|dn| ("groups.baseDn", json!(dn)));
        let flags = required
            .into_iter()
            .chain(groups)
            .map(|(key, value)| Change { key: key.into(), value });
        merge_patch(&Vec::from_iter(flags.chain(self.fields.iter().cloned())))
    }
}

impl Selected {
    async fn path(&self, node: &OperatorClient) -> Result<String, Failure> {
        Ok(format!("{PATH}/{}", lookup::ldap_id(node, &self.connection).await?))
    }

    async fn test(
        &self,
        node: &OperatorClient,
        user: Value,
        as_json: bool,
    ) -> Result<(Value, String), Failure> {
        let result: Reply<LoginTest> =
            node.call(Method::POST, &(self.path(node).await? + "/test"), Some(user)).await?;
        let row = |step: &Step| {
            let verdict = if step.ok { "ok" } else { "FAILED" };
            vec![text(&step.name), verdict.into(), text(&step.message)]
        };
        let lines = table::aligned(&Vec::from_iter(result.steps.iter().map(row)));
        if let Some(step) = result.steps.iter().find(|step| !step.ok) {
            print_result(as_json, &result.json, &lines)?;
            return Err(failed(format!("the step {} has failed", text(&step.name))));
        }
        Ok((result.json, lines))
    }

    async fn sync(
        &self,
        node: &OperatorClient,
        is_dry: bool,
        confirm: Option<&str>,
        as_json: bool,
    ) -> Result<(Value, String), Failure> {
        let path = self.path(node).await?;
        let body = json!({ "confirm": confirm });
        let mut run: Reply<Run> =
            node.call(Method::POST, &format!("{path}/sync?dryRun={is_dry}"), Some(body)).await?;
        let id = text(&run.id);
        while run.status == "running" {
            tokio::time::sleep(POLL_INTERVAL).await;
            let runs: Vec<Reply<Run>> = node.list(&format!("{path}/runs"), &[], None).await?.items;
            let found = runs.into_iter().find(|one| one.id == id);
            run = found.ok_or_else(|| failed(format!("{id} is no longer listed")))?;
        }
        let fields = [
            ("id", text(&run.id)),
            ("status", text(&run.status)),
            ("dryRun", text(&run.dry_run)),
            ("created", text(&run.created)),
            ("updated", text(&run.updated)),
            ("suspended", text(&run.suspended)),
            ("missingUsers", text(&run.missing_users)),
            ("missingMemberships", text(&run.missing_memberships)),
            ("problemCount", text(&run.problem_count)),
        ];
        let mut lines = table::aligned(&fields.map(|(name, value)| vec![name.into(), value]));
        for problem in &run.problems {
            lines += &format!("{}: {}\n", text(&problem.dn), text(&problem.message));
        }
        let reason = match run.status.as_str() {
            "succeeded" => return Ok((run.json, lines)),
            "held" if is_dry => "too much is missing; a run would be held".into(),
            "held" => format!("too much is missing; check the filters, or add --confirm {id}"),
            _ => format!("the run has failed: {}", text(&run.error)),
        };
        print_result(as_json, &run.json, &lines)?;
        Err(failed(reason))
    }
}

/// Reads a password from a file. An argument would be visible to other users of the machine.
pub fn read_password(file: &str) -> Result<String, Failure> {
    let read = std::fs::read_to_string(file);
    let text = read.map_err(|error| failed(format!("{file} cannot be read: {error}")))?;
    Ok(text.trim_end_matches(['\r', '\n']).into())
}
