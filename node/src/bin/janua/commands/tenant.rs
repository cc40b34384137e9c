//! `janua tenant …`: the tenants of a running cluster.

use std::num::NonZeroUsize;
use std::time::Duration;

use clap::{ArgGroup, Args, Subcommand};
use janua_base::ids::TenantId;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::change::{Change, merge_patch};
use crate::commands::restore::tenant::RestoreTenant;
use crate::failure::{Failure, failed};
use crate::output::print_error;
use crate::remote::{OperatorClient, Options, tenant_name};
use crate::reply::Reply;
use crate::table::{self, Column, text};

const PATH: &str = "/admin/tenants";

/// Interval at which a move is checked, and that between two lines about its progress.
const POLL: Duration = Duration::from_millis(200);
const PROGRESS: Duration = Duration::from_secs(2);

/// The settings that are durations: the end of the key, and the unit in seconds and by name.
const DURATIONS: &[(&str, u64, &str)] = &[
    ("Ttl", 1, "seconds"),
    ("lockout.window", 1, "seconds"),
    ("lockout.duration", 1, "seconds"),
    ("Days", 24 * 3600, "days"),
];

const COLUMNS: &[Column<Tenant>] = &[
    ("SLUG", |tenant| text(&tenant.slug)),
    ("ID", |tenant| text(&tenant.id)),
    ("STATUS", |tenant| text(&tenant.status) + if tenant.paused { ", paused" } else { "" }),
    ("USERS", |tenant| text(&tenant.users)),
    ("BYTES", |tenant| text(&tenant.storage_used)),
    ("QUOTA", |tenant| text(&tenant.storage_quota)),
    ("STORAGE", |tenant| text(&tenant.storage_state)),
    ("SHARD", |tenant| text(&tenant.shard)),
    ("REQUESTS/S", |tenant| text(&tenant.requests_per_second)),
    ("WRITES/S", |tenant| text(&tenant.writes_per_second)),
    ("CREATED", |tenant| text(&tenant.created_at)),
    ("NAME", |tenant| text(&tenant.name)),
];

const SET_EXAMPLES: &str = "\
A value is read as JSON if possible, otherwise as text. `null` restores the default, and @FILE reads text from a file.
A duration may have a unit, such as 5min, 12h or 30d.
`janua tenant get` lists the keys. An unknown key is an error, and nothing changes.

Examples:
  janua tenant set acme --name 'Acme Corporation'
  janua tenant set acme publicUrl=https://login.acme.com
  janua tenant set acme storageQuota=1073741824
  janua tenant set acme registration=invite tokens.accessTtl=5min
  janua tenant set acme 'redirectUrls=[\"https://app.example.com/callback\"]'
  janua tenant set acme oauth.google.clientId=1234.apps oauth.google.clientSecret=@secret.txt";

const RESTORE_EXAMPLES: &str = "\
A backup of the cluster is unpacked in TMPDIR, which needs room for all its tenants.

Examples:
  janua tenant restore acme nightly.backup
  janua tenant restore acme --scheduled latest --as acme-copy
  janua tenant restore acme nightly.backup --replace --at 2026-01-15T10:30:00Z
  janua tenant restore acme acme.backup --as staging";

/// A tenant, as the operator sees it.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Tenant {
    pub id: String,
    pub slug: String,
    pub public_url: Option<String>,
    name: String,
    status: String,
    #[serde(default)]
    paused: bool,
    #[serde(default)]
    former_hosts: Vec<String>,
    created_at: String,
    purge_at: Option<String>,
    users: u32,
    storage_used: u64,
    storage_quota: Option<u64>,
    storage_state: String,
    shard: u16,
    moving_to: Option<u16>,
    moved_bytes: Option<u64>,
    requests_per_second: Option<f64>,
    writes_per_second: Option<f64>,
}

/// A new tenant with its one-time keys.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct NewTenant {
    id: Option<String>,
    publishable_key: Option<String>,
    secret_key: Option<String>,
}

/// The part of `GET /tenant` that lists the upstream providers.
#[derive(Deserialize)]
struct Providers {
    providers: Vec<Provider>,
}

/// An upstream provider of a tenant.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Provider {
    pub id: String,
    pub enabled: bool,
    name: String,
    callback_url: String,
}

/// `janua tenant …`
#[derive(Debug, Subcommand)]
pub enum TenantCommand {
    /// Create a tenant and print its first keys, which are shown only once
    #[command(after_help = "Example:\n  janua tenant create acme --name 'Acme Corporation'")]
    Create {
        /// The tenant's name in commands and URLs: lower-case letters, digits and dashes
        slug: String,
        /// Display name [default: the slug]
        #[arg(long)]
        name: Option<String>,
        /// Maximum size of the tenant's data [default: tenancy.default_storage_quota]
        #[arg(long, value_name = "BYTES")]
        storage_quota: Option<u64>,
        /// Shard for the tenant's data [default: the one with the fewest tenants]
        #[arg(long, value_name = "NUMBER")]
        shard: Option<u16>,
    },
    /// List the tenants
    #[command(after_help = "Example:\n  janua tenant list --json | jq -r '.tenants[].slug'")]
    List {
        /// Part of the name, slug or id
        #[arg(long, value_name = "TEXT")]
        search: Option<String>,
        /// `load` lists the tenants with the most requests first
        #[arg(long, value_parser = ["id", "load"], default_value = "id")]
        order: String,
        /// Maximum number of tenants [default: all]
        #[arg(long, value_name = "NUMBER")]
        limit: Option<NonZeroUsize>,
    },
    /// Show a tenant and all its settings
    #[command(after_help = "Example:\n  janua tenant get acme --json | jq .settings.tokens")]
    Get(Named),
    /// Change the name, domain, storage quota or settings of a tenant
    #[command(after_help = SET_EXAMPLES)]
    #[command(override_usage = "janua tenant set [OPTIONS] <TENANT> [KEY=VALUE]...")]
    #[command(group = ArgGroup::new("change").args(["changes", "name"]).required(true).multiple(true))]
    Set {
        /// The tenant's slug or id
        #[arg(value_parser = tenant_name)]
        tenant: TenantId,
        /// A setting and its new value; the key may begin with `settings.`
        #[arg(value_name = "KEY=VALUE", value_parser = setting)]
        changes: Vec<Change>,
        /// Display name
        #[arg(long)]
        name: Option<String>,
        /// Change publicUrl or issuerPath even if passkeys, connections or SAML clients stop working
        #[arg(long)]
        force: bool,
    },
    /// Give up a domain that the tenant used before; delete its DNS record first
    #[command(after_help = "Example:\n  janua tenant release-host acme id.acme.com")]
    ReleaseHost {
        #[command(flatten)]
        named: Named,
        /// One of the formerHosts that `janua tenant get` shows
        host: String,
    },
    /// Reject all requests of a tenant, and pause its webhooks and mail; `reactivate` reverses it
    #[command(after_help = "Example:\n  janua tenant suspend acme")]
    Suspend(Named),
    /// End the suspension of a tenant, or cancel its deletion
    #[command(after_help = "Example:\n  janua tenant reactivate acme")]
    Reactivate(Named),
    /// Suspend a tenant now, and erase it after the time set in tenancy.keep_deleted
    #[command(after_help = "Example:\n  janua tenant delete acme")]
    Delete {
        /// Erase it at once; only a backup can bring it back
        #[arg(long)]
        purge: bool,
        #[command(flatten)]
        named: Named,
    },
    /// Move a tenant to another shard while it stays online, and wait until the move finishes
    #[command(after_help = "Example:\n  janua tenant move acme --shard 3")]
    Move {
        /// The shard to move to; name the current shard to cancel a move
        #[arg(long, value_name = "NUMBER")]
        shard: u16,
        /// Return at once; the move continues in the background
        #[arg(long)]
        no_wait: bool,
        #[command(flatten)]
        named: Named,
    },
    /// Restore one tenant from a backup, while the other tenants stay online
    #[command(after_help = RESTORE_EXAMPLES)]
    Restore(RestoreTenant),
    /// Resume the webhooks, hooks, mail and directories of a restored copy of a tenant
    #[command(after_help = "Example:\n  janua tenant resume staging")]
    Resume(Named),
    /// Sign out all users of a tenant: revoke its sessions, OAuth tokens, single-use tokens and signing keys
    #[command(after_help = "Example:\n  janua tenant sign-out acme")]
    SignOut(Named),
}

/// The tenant of a command.
#[derive(Debug, Args)]
pub struct Named {
    /// The tenant's slug or id
    #[arg(value_parser = tenant_name)]
    tenant: TenantId,
}

/// `janua tenant …`
pub fn run(command: &TenantCommand, options: &Options) -> Result<(), Failure> {
    options.run(async |node| match command {
        TenantCommand::Create { slug, name, storage_quota, shard } => {
            let body = json!({
                "slug": slug, "name": name, "storageQuota": storage_quota, "shard": shard,
            });
            let created: Reply<NewTenant> = node.call(Method::POST, PATH, Some(body)).await?;
            let text = describe_created(&created);
            Ok((created.json, text))
        }
        TenantCommand::List { search, order, limit } => {
            let filters = [("search", search.as_deref()), ("order", Some(order.as_str()))];
            let tenants = node.list(PATH, &filters, *limit).await?;
            Ok(table::of_list("tenants", &tenants, COLUMNS, "No tenant matches."))
        }
        TenantCommand::Get(Named { tenant }) => {
            let found = node.call(Method::GET, &format!("{PATH}/{tenant}"), None).await?;
            let text = table::of_fields(&found, &["id", "slug", "name"]);
            Ok((found, text))
        }
        TenantCommand::Set { tenant, changes, name, force } => {
            let name = name.iter().map(|name| Change { key: "name".into(), value: json!(name) });
            let changes: Vec<_> = name.chain(changes.iter().cloned()).collect();
            let request = node.request(Method::PATCH, &format!("{PATH}/{tenant}"));
            let mut body = merge_patch(&changes)?;
            if *force {
                body["force"] = true.into();
            }
            let updated: Reply<Tenant> = node.data(request.json(&body)).await?;
            let mut text = describe_updated(&updated, &changes);
            if changes.iter().any(|change| change.key == "publicUrl") {
                text += &describe_callbacks(node, tenant).await?;
                text += &describe_former_hosts(&updated, tenant);
            }
            Ok((updated.json, text))
        }
        TenantCommand::ReleaseHost { named, host } => {
            let path = format!("{PATH}/{}", named.tenant);
            let body = json!({ "releaseHost": host });
            Ok((node.call(Method::PATCH, &path, Some(body)).await?, format!("Released {host}.\n")))
        }
        TenantCommand::Suspend(Named { tenant }) => {
            let found = node.call(Method::POST, &format!("{PATH}/{tenant}/suspend"), None).await?;
            let undo = format!("`janua tenant reactivate {tenant}` reverses it.");
            Ok((found, format!("Suspended {tenant}. {undo}\n")))
        }
        TenantCommand::Reactivate(Named { tenant }) => {
            let path = format!("{PATH}/{tenant}/reactivate");
            Ok((node.call(Method::POST, &path, None).await?, format!("Reactivated {tenant}.\n")))
        }
        TenantCommand::Restore(restore) => restore.run(node, &options.remote).await,
        TenantCommand::Resume(Named { tenant }) => {
            let resumed = node.call(Method::POST, &format!("{PATH}/{tenant}/resume"), None).await?;
            Ok((resumed, format!("{tenant} calls its receivers and directories.\n")))
        }
        TenantCommand::SignOut(Named { tenant }) => {
            let path = format!("{PATH}/{tenant}/sign-out");
            let found = node.data_with_retries(|| node.request(Method::POST, &path)).await?;
            let kept = "Its API keys, access keys and SCIM tokens still work.";
            Ok((found, format!("Signed out all users of {tenant}. {kept}\n")))
        }
        TenantCommand::Delete { purge, named } => delete(node, &named.tenant, *purge).await,
        TenantCommand::Move { shard, no_wait, named } => {
            start_move(node, &named.tenant, *shard, !no_wait).await
        }
    })
}

async fn delete(
    node: &OperatorClient,
    tenant: &TenantId,
    purge: bool,
) -> Result<(Value, String), Failure> {
    let path = format!("{PATH}/{tenant}");
    let is_erased = purge || node.call::<Tenant>(Method::GET, &path, None).await?.status == "lost";
    let response = node.call(Method::DELETE, &format!("{path}?purge={purge}"), None).await?;
    if is_erased {
        return Ok((response, format!("Erased {tenant}.\n")));
    }
    let deleted: Reply<Tenant> = node.call(Method::GET, &path, None).await?;
    let time = text(&deleted.purge_at);
    Ok((
        deleted.json,
        format!(
            "Deleted {tenant}. Until {time}, `janua tenant reactivate {tenant}` brings it back.\n"
        ),
    ))
}

async fn start_move(
    node: &OperatorClient,
    tenant: &TenantId,
    shard: u16,
    waits: bool,
) -> Result<(Value, String), Failure> {
    let path = format!("{PATH}/{tenant}");
    let mut shown = Instant::now();
    let mut present: Reply<Tenant> =
        node.call(Method::POST, &format!("{path}/move"), Some(json!({ "shard": shard }))).await?;
    while waits && present.moving_to == Some(shard) {
        if shown.elapsed() >= PROGRESS {
            shown = Instant::now();
            print_error(&match present.moved_bytes.unwrap_or_default() {
                0 => {
                    format!("waiting for shard {shard}; if this lasts, see `janua cluster status`")
                }
                bytes => format!("{} KiB copied", bytes / 1024),
            });
        }
        sleep(POLL).await;
        present = node.data_with_retries(|| node.request(Method::GET, &path)).await?;
    }
    let sentence = if present.shard == shard {
        format!("{tenant} is in shard {shard}.\n")
    } else if waits {
        return Err(failed(format!(
            "the move was cancelled, and {tenant} is in shard {}",
            present.shard
        )));
    } else {
        format!(
            "{tenant} moves to shard {shard}. `janua tenant get {tenant}` shows the progress.\n"
        )
    };
    Ok((present.json, sentence))
}

fn describe_created(tenant: &NewTenant) -> String {
    format!(
        "Created a tenant. Store its keys; they are shown only once:\n\
         \n\
         \x20 id               {}\n\
         \x20 publishable key  {}\n\
         \x20 secret key       {}\n\n",
        text(&tenant.id),
        text(&tenant.publishable_key),
        text(&tenant.secret_key)
    )
}

/// Shows the values that now apply. The response contains no secrets.
fn describe_updated(tenant: &Reply<Tenant>, changes: &[Change]) -> String {
    let row = |Change { key, .. }: &Change| {
        let value = tenant.json.pointer(&format!("/{}", key.replace('.', "/")));
        vec![format!("  {key}"), value.map_or("(not shown)".into(), text)]
    };
    let rows: Vec<_> = changes.iter().map(row).collect();
    format!("Updated the tenant {}:\n{}", text(&tenant.slug), table::aligned(&rows))
}

fn describe_former_hosts(tenant: &Tenant, name: &TenantId) -> String {
    let line = |host: String| {
        format!("{host} only redirects, until you run `janua tenant release-host {name} {host}`.\n")
    };
    tenant.former_hosts.iter().map(text).map(line).collect()
}

/// Lists the callbacks of a tenant's enabled providers.
async fn describe_callbacks(node: &OperatorClient, tenant: &TenantId) -> Result<String, Failure> {
    let request = node.request(Method::GET, "/tenant").header("x-tenant-id", tenant.as_str());
    let Providers { providers } = node.data(request).await?;
    let enabled = providers.iter().filter(|it| it.enabled);
    let line = |it: &Provider| {
        format!("Register this callback at {}: {}\n", text(&it.name), text(&it.callback_url))
    };
    Ok(enabled.map(line).collect())
}

/// Parses a change. A key that is no field of the tenant names a setting.
fn setting(argument: &str) -> Result<Change, String> {
    let Change { key, mut value } = Change::parse(argument)?;
    if let Some((_, unit, name)) = DURATIONS.iter().find(|(end, ..)| key.ends_with(*end))
        && let Some(Ok(duration)) = value.as_str().map(humantime::parse_duration)
    {
        let count = duration.as_secs() / unit;
        if Duration::from_secs(count * unit) != duration {
            return Err(format!("must be a whole number of {name}"));
        }
        value = count.into();
    }
    let is_complete = ["name", "storageQuota", "publicUrl", "issuerPath", "force"].contains(&&*key)
        || key.split('.').next() == Some("settings");
    Ok(Change { key: if is_complete { key } else { format!("settings.{key}") }, value })
}
