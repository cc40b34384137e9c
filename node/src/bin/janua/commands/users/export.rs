//! `janua users export`: prints the lines that an import reads.

use std::collections::BTreeMap;

use clap::Args;
use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::failure::Failure;
use crate::offline::block_on;
use crate::output::{print, print_error};
use crate::remote::Target;
use crate::reply::Reply;

/// `janua users export`
#[derive(Debug, Args, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Export {
    /// Also print permissions, roles, organizations and memberships
    #[arg(long)]
    organizations: bool,
    /// Do not mark users for suspension if their passkeys are left out because a reset has paused them; they can then sign in with only a password
    #[arg(long)]
    allow_lost_factors: bool,
}

/// The request for a page.
#[derive(Serialize)]
struct PageRequest<'a> {
    #[serde(flatten)]
    options: &'a Export,
    cursor: Option<String>,
}

/// One page of an export.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Page {
    users: Vec<Reply<UserLine>>,
    #[serde(default)]
    pub resources: Vec<Value>,
    #[serde(default)]
    omitted: BTreeMap<String, u64>,
    pub next_cursor: Option<String>,
}

/// A user in an export.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct UserLine {
    suspend_for: Option<Vec<String>>,
}

/// The numbers that an export reports at its end.
#[derive(Default)]
struct Counts {
    users: usize,
    suspended: usize,
    resources: usize,
    omitted: BTreeMap<String, u64>,
}

/// `janua users export`
pub fn run(command: &Export, target: &Target) -> Result<(), Failure> {
    let Counts { users, suspended, resources, omitted } = block_on(print_lines(command, target))?;
    if suspended > 0 {
        print_error(&format!(
            "Users whose passkeys stay behind, because a reset has paused them: {suspended}. \
             Without an authenticator app, they arrive suspended. Release each with `janua users reactivate USER`."
        ));
    }
    omitted.iter().for_each(|(name, count)| print_error(&format!("Omitted {name}: {count}.")));
    print_error(
        "No export has sessions, consents, keys, setup links, directories with their groups and suspensions, \
         webhooks, events or the settings of the tenant.",
    );
    if command.organizations {
        print_error(&format!("Permissions, roles and organizations exported: {resources}."));
    }
    print_error(&format!(
        "Users exported: {users}. The output contains credentials; keep it secret."
    ));
    Ok(())
}

async fn print_lines(command: &Export, target: &Target) -> Result<Counts, Failure> {
    let node = target.node()?;
    let path = format!("/admin/tenants/{}/users/export", target.tenant);
    let mut body = PageRequest { options: command, cursor: None };
    let mut counts = Counts::default();
    loop {
        let Page { users, resources, omitted, next_cursor } =
            node.data_with_retries(|| node.request(Method::POST, &path).json(&body)).await?;
        let lines = resources.iter().chain(users.iter().map(|user| &user.json));
        print(&String::from_iter(lines.map(|line| format!("{line}\n"))))?;
        counts.users += users.len();
        counts.suspended += users.iter().filter(|user| user.suspend_for.is_some()).count();
        counts.resources += resources.len();
        for (name, count) in omitted {
            *counts.omitted.entry(name).or_default() += count;
        }
        let Some(cursor) = next_cursor else { return Ok(counts) };
        body.cursor = Some(cursor);
    }
}
