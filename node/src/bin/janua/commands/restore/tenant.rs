//! `janua tenant restore`: sends one tenant from a backup to a running cluster.
//!
//! Invariant: the whole backup is verified before the cluster receives anything, so a damaged or edited file
//! replaces no data. It is decrypted here, because the recovery key opens every backup and must not reach a
//! node.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clap::Args;
use janua_base::encryption::Key;
use janua_base::ids::TenantId;
use janua_base::task;
use janua_base::timestamp::Timestamp;
use janua_engine::backup::archive::RangeHead;
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_migration::read_tenant;
use janua_services::clock::{Clock, SystemClock};
use janua_state::frame::record::Record;
use janua_state::identity::tenants::{PublicAddress, Tenant};
use janua_storage::restore::tenant::Selection;
use janua_storage::restore::{ArchiveSummary, RestorePoint, exact};
use reqwest::{Method, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::key_change::KeyChange;
use super::present_keys::PresentKeys;
use super::source::LocalBackup;
use super::spool::Spool;
use crate::commands::backup::{KeySource, save_tenant};
use crate::failure::{Failure, failed};
use crate::old_program::{self, OLD_PROGRAM};
use crate::output::{print_error, shell_word};
use crate::remote::{OperatorClient, Remote, tenant_name};
use crate::reply::{Envelope, Reply, Resource};
use crate::shutdown::Signals;
use crate::table::text;

const PATH: &str = "/admin/tenant-restores";

const UNREAD_KEYS: &str = "Nothing was replaced, because the tenant's present keys cannot be read. \
    See `janua cluster status`, or renew them with --new-key.";

/// Pause before a request is repeated, and the interval between two lines about the progress.
const POLL: Duration = Duration::from_millis(50);
const PROGRESS: Duration = Duration::from_secs(2);

/// The credentials that end with a tenant's number: their names in JSON and in text.
const CREDENTIALS: [(&str, &str); 4] = [
    ("apiKeys", "API keys"),
    ("accessKeys", "access keys"),
    ("scimTokens", "SCIM tokens"),
    ("invitations", "invitations"),
];

/// `janua tenant restore`
#[derive(Debug, Args)]
pub struct RestoreTenant {
    /// The tenant's slug or id in the backup
    #[arg(value_parser = tenant_name)]
    tenant: TenantId,
    /// A backup of this tenant, or of its cluster
    #[arg(required_unless_present = "scheduled")]
    file: Option<PathBuf>,
    /// Restore from the directory or bucket configured in [backup]: a backup's name, or `latest` for the newest state
    #[arg(long, value_name = "NAME|latest", conflicts_with = "file")]
    scheduled: Option<String>,
    /// Restore a copy with this id and slug, beside the original
    #[arg(long = "as", value_name = "SLUG", value_parser = new_slug)]
    copy: Option<TenantId>,
    /// Restore the state at this time (RFC 3339); it needs a backup of the cluster
    #[arg(long, value_name = "TIME", value_parser = super::parse_moment)]
    at: Option<Timestamp>,
    /// Replace the tenant of the backup, or an earlier copy of it; it keeps its keys, certificates and status
    #[arg(long)]
    replace: bool,
    /// Back up the tenant to this new file before replacing it; by default, to a file in the working directory
    #[arg(long, value_name = "FILE", requires = "replace")]
    save: Option<PathBuf>,
    /// Do not back up the replaced tenant; the restore then cannot be undone
    #[arg(long, requires = "replace", conflicts_with = "save")]
    no_save: bool,
    /// Accept a backup from another cluster, whose `janua cluster status` shows this signer; the file is then trusted like the operator
    #[arg(long, value_name = "FINGERPRINT")]
    signer: Option<String>,
    /// Encrypt the tenant's secrets with a new key, for example after a key was stolen; a copy always gets a new key
    #[arg(long)]
    new_key: bool,
    #[command(flatten)]
    key: KeySource,
}

/// The part of the cluster's status that identifies its backups.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ClusterIdentity {
    cluster_id: String,
    signer: String,
}

/// The reply to each request of a restore. The last one has the result.
#[derive(Deserialize)]
struct RestoreState {
    #[serde(default)]
    ticket: String,
    done: bool,
    tenant: Option<RestoreResult>,
}

/// The result of a restore, with the one-time keys of a tenant that has lost its own.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct RestoreResult {
    id: String,
    credentials_ended: bool,
    publishable_key: Option<String>,
    secret_key: Option<String>,
}

/// A tenant after its restore.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct RestoredTenant {
    slug: String,
    status: String,
    #[serde(default)]
    paused: bool,
    storage_quota: Option<u64>,
    public_url: Option<String>,
    issuer_path: Option<String>,
}

impl RestoreTenant {
    /// Restores the tenant, and returns the report as JSON and as text.
    pub async fn run(
        &self,
        node: &OperatorClient,
        remote: &Remote,
    ) -> Result<(Value, String), Failure> {
        let key = self.key.require()?;
        let status: ClusterIdentity =
            node.data_with_retries(|| node.request(Method::GET, "/admin/cluster")).await?;
        let mut signers = vec![text(&status.signer)];
        signers.extend(self.signer.clone());
        let explain = |failure| self.explain_older_backup(failure, remote);
        let backup = self.fetch(remote, &key, Some(&status.cluster_id)).await.map_err(explain)?;
        let scratch = tempfile::tempdir().map_err(temporary)?;
        remove_on_interruption(scratch.path().into())?;
        let at = self.at.or(backup.contents.as_ref().map(ArchiveSummary::latest));
        let (head, tenant, mut spool) =
            self.read(backup, &key, &signers, scratch.path()).map_err(explain)?;
        let migration = spool.migration.take();
        drop(scratch);
        let begun = head.begun;
        let reached = exact(at.unwrap_or(head.begun));
        print_error(&format!(
            "restoring {} from the backup of {begun}, as of {reached}",
            self.tenant
        ));
        let has_other_id = self.restored_id(node, &tenant).await? != tenant.id.as_str();
        let mut change = (self.new_key || has_other_id)
            .then(|| KeyChange::new(Key::new(head.key), has_other_id));
        let converted = change.as_mut().map(|change| spool.convert(change, tenant.number));
        let mut converted = converted.transpose().map_err(failed)?;
        let mut request = self.request(&head, &tenant, change.as_mut())?;
        let mut saved = None;
        let mut is_replacing = false;
        let mut ticket = if let Some(ticket) = self.begin_unless_present(node, &request).await? {
            ticket
        } else {
            if !self.no_save {
                saved = Some(self.save_present(node, &key).await?);
            }
            if !self.new_key {
                let present =
                    PresentKeys::fetch(node, self.target(), saved.as_deref(), &key, &signers);
                let present = present.await.inspect_err(|_| print_error(UNREAD_KEYS))?;
                let kept =
                    change.insert(KeyChange::keeping(present, Key::new(head.key), has_other_id));
                converted = Some(spool.convert(kept, tenant.number).map_err(failed)?);
                request = self.request(&head, &tenant, Some(kept))?;
            }
            is_replacing = true;
            request["replace"] = true.into();
            let begin = || node.request(Method::POST, PATH).json(&request);
            node.data_with_retries::<RestoreState>(begin).await?.ticket
        };
        let mut spool = converted.unwrap_or(spool);
        let requests = spool.requests;
        let mut shown = Instant::now();
        for (sent, records) in spool.lines().map_err(temporary)?.enumerate() {
            if shown.elapsed() >= PROGRESS {
                shown = Instant::now();
                print_error(&format!("{}% sent", sent * 100 / requests));
            }
            ticket = proceed(node, ticket, Some(records.map_err(temporary)?)).await?.ticket;
        }
        let result = proceed(node, ticket, None).await?.tenant.unwrap_or_default();
        let path = format!("/admin/tenants/{}", text(&result.id));
        let restored = node.data_with_retries(|| node.request(Method::GET, &path)).await;
        // The new keys appear only here, so a failure of this read must not hide them.
        let Reply { json: mut restored, parsed: present } = restored.unwrap_or_else(|_| Reply {
            json: json!({ "id": result.id, "slug": result.id }),
            parsed: RestoredTenant { slug: result.id.clone(), ..RestoredTenant::default() },
        });
        let mut lines = report(&present, &result, &spool.credentials, &mut restored);
        restored["reached"] = reached.into();
        if is_replacing {
            lines += "It keeps its present API keys.\n";
        }
        if self.copy.is_none() {
            lines.extend(missing_domain(&spool.domain.present, &present));
        }
        if self.replace && change.is_none() {
            lines += "It had no keys to keep, and has those of the backup. If they have leaked, repeat this with --new-key.\n";
        }
        if spool.has_saml_keys && change.as_ref().is_none_or(KeyChange::restores_saml_keys) {
            lines += "It signs with the SAML certificate of the backup. Applications that pin a later one reject it.\n";
        }
        lines.extend(change.map(|change| change.report(&mut restored)));
        if let Some(report) = migration {
            print_error(report.to_string().trim_end());
        }
        if let Some(file) = saved {
            let undo = self.undo_command(&file, remote);
            lines = format!("{lines}To undo this restore, run:\n\n  {undo}\n");
            restored["saved"] = file.display().to_string().into();
            restored["undo"] = undo.into();
        }
        Ok((restored, lines))
    }

    async fn fetch(
        &self,
        remote: &Remote,
        key: &RecoveryKey,
        cluster: Option<&str>,
    ) -> Result<LocalBackup, Failure> {
        let Some(wanted) = &self.scheduled else {
            return Ok(LocalBackup::of_file(self.file.clone().unwrap_or_default()));
        };
        let (config, _) = remote.location.find()?;
        LocalBackup::scheduled(&config, wanted, key, &self.restore_point(), cluster).await
    }

    fn restore_point(&self) -> RestorePoint {
        self.at.map_or(RestorePoint::End, RestorePoint::Time)
    }

    fn read(
        &self,
        backup: LocalBackup,
        key: &RecoveryKey,
        signers: &[String],
        scratch: &Path,
    ) -> Result<(RangeHead, Tenant, Spool), Failure> {
        let about = |error: &dyn std::fmt::Display| failed(format!("{}: {error}", backup.location));
        let mut spool = Spool::new().map_err(temporary)?;
        let name = self.tenant.as_str();
        let restore_point = &self.restore_point();
        let scratch = &scratch.join("backup");
        let contents = backup.contents.as_ref();
        let selection = Selection { name, restore_point, scratch, signers, contents };
        let head =
            read_tenant(&backup.file, key, &selection, &mut |key, value| spool.add(key, value));
        let (head, migration) = head.map_err(|error| super::unreadable(&backup.location, error))?;
        spool.migration = migration;
        let selected = contents.map(|one| (one.cluster.cluster, one.cluster.begun));
        if selected.is_some_and(|selected| selected != (head.cluster, head.begun)) {
            return Err(about(&"it was replaced while it was read"));
        }
        spool.write_request().map_err(temporary)?;
        let tenant = spool.tenant.take().ok_or_else(|| about(&"it has no tenant"))?;
        if ![tenant.id.as_str(), &tenant.slug].contains(&name) {
            return Err(about(&format!("it has no tenant {name}, but {:?}", tenant.slug)));
        }
        // The server takes a tenant with the id of the file for its original, and would not pause it.
        if self.copy.as_ref().is_some_and(|copy| *copy == tenant.id && *copy != self.tenant) {
            return Err(about(&format!(
                "{} is the id of its tenant; choose another --as",
                tenant.id
            )));
        }
        Ok((head, tenant, spool))
    }

    /// The name of the tenant in the cluster.
    fn target(&self) -> &TenantId {
        self.copy.as_ref().unwrap_or(&self.tenant)
    }

    /// The id that the restored tenant receives. A present tenant keeps its own.
    async fn restored_id(&self, node: &OperatorClient, tenant: &Tenant) -> Result<String, Failure> {
        let path = format!("/admin/tenants/{}", self.target());
        let response = node.send_with_retries(|| node.request(Method::GET, &path)).await?;
        if response.status() == StatusCode::NOT_FOUND {
            return Ok(self.copy.as_ref().unwrap_or(&tenant.id).to_string());
        }
        Ok(text(&node.data_of::<Resource>(response).await?.id))
    }

    /// The body of the first request.
    fn request(
        &self,
        head: &RangeHead,
        tenant: &Tenant,
        change: Option<&mut KeyChange>,
    ) -> Result<Value, Failure> {
        let mut tenant = tenant.clone();
        let mut key = head.key;
        let mut previous_audit_key = None;
        if let Some(change) = change {
            change.convert_settings(&mut tenant).map_err(failed)?;
            previous_audit_key = change.previous_audit_key().map_err(failed)?;
            key = *change.key.expose();
        }
        let own = [tenant.id.as_str(), &tenant.slug];
        let [id, slug] = self.copy.as_ref().map_or(own, |name| [name.as_str(); 2]);
        Ok(json!({
            "target": self.target().as_str(),
            "id": id,
            "slug": slug,
            "name": if self.copy.is_some() { slug } else { &tenant.name },
            "replace": false,
            "record": STANDARD.encode(tenant.encode().map_err(failed)?),
            "key": STANDARD.encode(key),
            "previousAuditKey": previous_audit_key,
            "cluster": STANDARD.encode(head.cluster),
            "dataVersion": head.data_version,
        }))
    }

    /// Starts a restore that replaces nothing, and returns its ticket. Returns `None` if the target has to be replaced.
    async fn begin_unless_present(
        &self,
        node: &OperatorClient,
        request: &Value,
    ) -> Result<Option<String>, Failure> {
        let target = self.target();
        let response =
            node.send_with_retries(|| node.request(Method::POST, PATH).json(request)).await?;
        let status = response.status();
        if status.is_success() {
            return Ok(Some(node.data_of::<RestoreState>(response).await?.ticket));
        }
        let body = Envelope::read(response).await;
        if body.details().first().is_some_and(|detail| detail.field == "target") {
            let problem = format!(
                "{target} exists, and is neither the tenant of the backup nor a copy of it, which \
                --replace needs: choose a free name with --as, or purge {target} first"
            );
            return Err(if self.replace { Failure::Usage(problem) } else { failed(problem) });
        }
        if status != StatusCode::CONFLICT {
            return Err(node.rejection(status, &body));
        }
        let path = format!("/admin/tenants/{target}");
        let present = node.send_with_retries(|| node.request(Method::GET, &path)).await?;
        if present.status() == StatusCode::NOT_FOUND {
            return Err(failed(format!(
                "the id or slug of {target} is taken, or its tenant is still being erased: \
                choose a free name with --as"
            )));
        }
        if !self.replace {
            return Err(failed(format!(
                "{target} exists: replace it with --replace, or choose a free name with --as"
            )));
        }
        Ok(None)
    }

    /// Backs up the target, and returns the file.
    async fn save_present(
        &self,
        node: &OperatorClient,
        key: &RecoveryKey,
    ) -> Result<PathBuf, Failure> {
        let target = self.target();
        let now = SystemClock::default().now().unix_ms();
        let file =
            self.save.clone().unwrap_or_else(|| format!("{target}-replaced-{now}.backup").into());
        let file = std::path::absolute(file).map_err(failed)?;
        save_tenant(node, target, key, &file).await.inspect_err(|_| {
            print_error("Nothing was replaced. Choose another file with --save, or use --no-save.");
        })?;
        print_error(&format!("saved the present {target} in {}", file.display()));
        Ok(file)
    }

    /// Adds the commands that turn an old backup of a cluster into one that this program reads.
    fn explain_older_backup(&self, failure: Failure, remote: &Remote) -> Failure {
        let source = match &self.scheduled {
            Some(name) => format!("--scheduled {}", shell_word(Path::new(name))),
            None => self.file.as_deref().map(shell_word).unwrap_or_default(),
        };
        let config = remote.location.config.as_deref().map(shell_word);
        let config = config.map(|file| format!(" --config {file}")).unwrap_or_default();
        let at = self.at.map(|time| format!(" --at {}", exact(time))).unwrap_or_default();
        let key = self.key_flag();
        let commands = vec![
            format!("{OLD_PROGRAM} restore {source}{at}{key}{config} --data-dir old-cluster"),
            "janua migrate old-cluster".into(),
            format!("janua backup migrated.backup{config} --data-dir old-cluster"),
        ];
        let steps =
            [("Restore the cluster with it, migrate the result, and back that up:", commands)];
        let end = "Then restore the tenant from migrated.backup, with the same recovery key, and delete old-cluster.";
        old_program::explain(failure, &steps, end)
    }

    fn key_flag(&self) -> String {
        let file = self.key.recovery_key_file.as_deref().map(shell_word);
        file.map(|file| format!(" --recovery-key-file {file}")).unwrap_or_default()
    }

    fn undo_command(&self, saved: &Path, remote: &Remote) -> String {
        let target = self.target();
        let saved = shell_word(saved);
        let flags = remote.flags();
        let key = self.key_flag();
        format!("janua tenant restore {target} {saved} --replace{key}{flags}")
    }
}

fn new_slug(text: &str) -> Result<TenantId, &'static str> {
    text.parse().map_err(|_| "must have only lower-case letters, digits and hyphens")
}

/// Ends the command on a signal. The directory has the unencrypted records of all tenants, and must not remain.
pub fn remove_on_interruption(directory: PathBuf) -> Result<(), Failure> {
    // The first watcher that ends the process must remove the directories of all.
    static DIRECTORIES: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());
    DIRECTORIES.lock().unwrap_or_else(PoisonError::into_inner).push(directory);
    let mut signals = Signals::watch_ending()?;
    let watch = task::named("signals").spawn(async move {
        signals.next().await;
        for directory in DIRECTORIES.lock().unwrap_or_else(PoisonError::into_inner).iter() {
            // The command may add a file meanwhile.
            let _removed = (0..10).any(|_| fs::remove_dir_all(directory).is_ok());
        }
        print_error("interrupted; run the command again to complete it");
        process::exit(130);
    });
    watch.detach();
    Ok(())
}

/// Repeats a request of the restore until it is done.
async fn proceed(
    node: &OperatorClient,
    mut ticket: String,
    records: Option<String>,
) -> Result<RestoreState, Failure> {
    let path = format!("{PATH}/continue");
    let mut shown = Instant::now();
    loop {
        let body = match &records {
            Some(records) => json!({ "ticket": ticket, "records": records }),
            None => json!({ "ticket": ticket }),
        };
        let state: RestoreState =
            node.data_with_retries(|| node.request(Method::POST, &path).json(&body)).await?;
        if state.done {
            return Ok(state);
        }
        ticket = state.ticket;
        if shown.elapsed() >= PROGRESS {
            shown = Instant::now();
            print_error(if records.is_none() {
                "ending the sessions of the backup"
            } else {
                "erasing an earlier copy"
            });
        }
        // The server does a bounded share of the work in each request.
        sleep(POLL).await;
    }
}

/// Adds the result to `object`, and describes what the operator has to do next.
fn report(
    tenant: &RestoredTenant,
    result: &RestoreResult,
    credentials: &BTreeMap<&str, u64>,
    object: &mut Value,
) -> String {
    let slug = text(&tenant.slug);
    let mut lines = vec![
        format!(
            "Restored {slug}. Its users must sign in again, and open invitations must be resent."
        ),
        "Every later change is lost. Revoke or change again what was revoked or changed since."
            .into(),
    ];
    let has_ended = result.credentials_ended;
    let count = |name| credentials.get(name).copied().filter(|_| has_ended).unwrap_or_default();
    object["event"] = "restored".into();
    object["ended"] = Value::from_iter(CREDENTIALS.map(|(name, _)| (name, count(name))));
    if has_ended {
        let counts = CREDENTIALS.map(|(name, label)| format!("{label}: {}", count(name)));
        lines.push(format!(
            "These credentials of the backup do not work here: {}.",
            counts.join(", ")
        ));
    }
    if let (Some(publishable), Some(secret)) = (&result.publishable_key, &result.secret_key) {
        let publishable = text(publishable);
        let secret = text(secret);
        lines.push(format!(
            "Store its new keys; they are shown only once:\n\n  publishable key  {publishable}\n  secret key       {secret}\n"
        ));
        (object["publishableKey"], object["secretKey"]) = (publishable.into(), secret.into());
    }
    if let Some(quota) = tenant.storage_quota {
        lines.push(format!("Its storage quota is {quota} bytes."));
    }
    if tenant.paused {
        lines.push(format!("It calls no webhook, hook, mail server or directory until `janua tenant resume {slug}`. Their addresses are those of the backup."));
    }
    if tenant.status == "suspended" {
        lines.push(format!("It is suspended until `janua tenant reactivate {slug}`."));
    }
    lines.join("\n") + "\n"
}

/// Describes how to set the parts of the backup's address that the restored tenant lacks.
fn missing_domain(former: &PublicAddress, tenant: &RestoredTenant) -> Option<String> {
    let parts = [
        ("publicUrl", &former.url, &tenant.public_url),
        ("issuerPath", &former.issuer_path, &tenant.issuer_path),
    ];
    let missing: Vec<_> = parts
        .into_iter()
        .filter(|(_, _, present)| present.is_none())
        .filter_map(|(field, value, _)| Some(format!("{field}={}", value.as_ref()?)))
        .collect();
    let slug = text(&tenant.slug);
    let values = missing.join(" ");
    (!missing.is_empty()).then(|| format!(
        "It lacks the URL of the backup, which its applications and passkeys need. To set it, run `janua tenant set {slug} {values} --force`.\n"
    ))
}

/// The failure of a temporary file or directory.
pub fn temporary(error: impl std::fmt::Display) -> Failure {
    failed(format!("TMPDIR cannot be used: {error}"))
}
