//! `bootstrap.configuration`: the document that a node applies at each start.
//!
//! Decision: the node calls the same endpoints as `janua apply`. A separate path would have to repeat their
//! rules, events and forwarding to the leader, and the same file could then give different results.
//!
//! Invariant: a node serves no client until it has applied a file for its tenant once. Otherwise a typo beside
//! `registration: closed` would leave the default, and strangers could register.
//!
//! Decision: at later starts, a fault of the file only keeps the node unready, so it still counts for the
//! quorum. The tenant keeps the rules of the last good file. A conflict with stored state is only a warning,
//! because it can arise without a change of the file, and would then make every node unready at its restart.

use std::fs;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Weak;
use std::time::Duration;

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::request::Builder;
use http::{Request, StatusCode, Version};
use http_body_util::{BodyExt, Full};
use janua_base::ids::TenantId;
use janua_base::task;
use janua_http::app::{App, DocumentProblems, Listener};
use janua_http::server::Mount;
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::config::Config;
use crate::document::{Document, Fault, PATH};
use crate::error::{Error, failed};

/// File in the data directory with the name of the tenant to which this node has applied a document.
///
/// A faulty document stops a node that lacks this file, because the tenant may still have its open defaults.
///
/// Decision: the node records this locally, instead of checking whether the tenant has a document. The
/// document names its tenant, so with one that cannot be parsed, the node would not know which to check.
const APPLIED_ONCE: &str = "configuration-applied";

/// Maximum time for which clients wait for a later document. One tenant without a quorum must not keep out the others.
const WAIT: Duration = Duration::from_secs(10);

/// Pause between attempts.
const PAUSE: Duration = Duration::from_millis(500);

/// Number of attempts for which another node may be creating the tenant.
const MAX_CREATIONS: usize = 20;

/// The file of `bootstrap.configuration` at one node.
#[derive(Clone)]
pub(crate) struct DocumentFile {
    path: PathBuf,
    applied_once: PathBuf,
}

impl DocumentFile {
    /// Returns the file that a configuration names.
    pub fn of(config: &Config) -> Option<Self> {
        let path = config.bootstrap.configuration.clone()?;
        Some(Self { path, applied_once: config.node.data_dir.join(APPLIED_ONCE) })
    }

    /// True if this node has applied no file yet, or only files of another tenant.
    fn is_first(&self) -> bool {
        let Ok(applied) = fs::read_to_string(&self.applied_once) else { return true };
        Document::read(&self.path).is_ok_and(|document| tenant_of(&document).as_str() != applied)
    }

    /// Records that the file is no longer the first one.
    fn record_tenant(&self) {
        let Ok(document) = Document::read(&self.path) else { return };
        // Without this record the next start is only stricter, so a full disk need not end this one.
        if let Err(error) = fs::write(&self.applied_once, tenant_of(&document).as_str()) {
            tracing::warn!(%error, file = %self.applied_once.display(), "the file cannot be written");
        }
    }

    /// Refuses a first file with a fault that shows without a tenant, before the node creates or joins a cluster.
    pub fn check_if_first(&self) -> Result<(), Error> {
        if !self.is_first() {
            return Ok(());
        }
        let checked = Document::read(&self.path).and_then(|document| document.check_form());
        checked.map_err(|faults| refuse_first(&faults))
    }

    /// Applies the file, and reports its problems to `app`.
    ///
    /// # Errors
    ///
    /// The first file has a fault, or the node stops before it has applied that file.
    pub async fn apply(
        self,
        app: Weak<App>,
        mount: Mount,
        stop: CancellationToken,
    ) -> Result<(), Error> {
        let is_first = self.is_first();
        let applying = stop.run_until_cancelled_owned(async move {
            let problems = match apply(&self.path, &mount).await {
                Ok(warnings) => DocumentProblems { faults: Vec::new(), warnings },
                Err(faults) if is_first && faults.iter().any(Fault::is_of_file) => {
                    return Err(refuse_first(&faults));
                }
                Err(faults) => refuse(&faults),
            };
            if is_first {
                self.record_tenant();
            }
            if let Some(app) = app.upgrade() {
                app.document_problems.set(problems).ok();
            }
            Ok(())
        });
        let mut applying =
            task::named("bootstrap configuration").spawn(applying).continue_on_drop();
        let ended = match timeout(WAIT, &mut applying).await {
            Ok(ended) => ended,
            Err(_) => {
                tracing::warn!("bootstrap.configuration is not applied yet; the node keeps trying");
                if !is_first {
                    return Ok(());
                }
                applying.await
            }
        };
        ended
            .map_err(failed)?
            .unwrap_or_else(|| Err(failed("the node has stopped during its start")))
    }
}

fn tenant_of(document: &Document) -> TenantId {
    document.tenant.clone().unwrap_or_else(TenantId::default_tenant)
}

/// Creates the error that ends a start.
fn refuse_first(faults: &[Fault]) -> Error {
    let faults: Vec<_> = faults.iter().map(Fault::to_string).collect();
    failed(format!(
        "bootstrap.configuration is refused: {}. The node does not start without the rules of this file",
        faults.join("; ")
    ))
}

/// Logs the faults of a refused file, and sorts them by their effect.
fn refuse(faults: &[Fault]) -> DocumentProblems {
    let mut problems = DocumentProblems::default();
    for fault in faults {
        let text = format!("bootstrap.configuration is refused: {fault}");
        tracing::error!("{text}");
        if fault.is_of_file() {
            problems.faults.push(text);
        } else {
            problems.warnings.push(text);
        }
    }
    problems
}

/// Returns the warnings about an accepted file.
async fn apply(file: &Path, mount: &Mount) -> Result<Vec<String>, Vec<Fault>> {
    let document = Document::read(file)?;
    // These faults must show without a quorum too.
    document.check_form()?;
    let tenant = tenant_of(&document);
    let is_new = create_if_missing(mount, &tenant, &document).await?;
    let request = || Request::put(PATH).header("x-tenant-id", tenant.as_str());
    match call(mount, request, Some(&document.resolved)).await {
        Ok(plan) => {
            if let Some(reset) = document.opening().filter(|_| is_new) {
                let request = || Request::patch(format!("/admin/tenants/{tenant}"));
                call(mount, request, Some(&reset))
                    .await
                    .map_err(|error| document.faults(&error))?;
            }
            Ok(log_plan(&tenant, &plan))
        }
        Err(error) if error["code"] == "stale_revision" => {
            let reason = error["message"].as_str();
            tracing::warn!(%tenant, reason, "bootstrap.configuration is ignored: a newer revision is applied");
            // A lower revision is normal during a rollout. Without one, each later change of the file is ignored too.
            let warning = "bootstrap.configuration is ignored: it has no `revision`, but an applied document had one";
            Ok(Vec::from_iter(document.resolved["revision"].is_null().then(|| warning.into())))
        }
        Err(error) => Err(document.faults(&error)),
    }
}

/// Returns true if this node has created the tenant.
async fn create_if_missing(
    mount: &Mount,
    tenant: &TenantId,
    document: &Document,
) -> Result<bool, Vec<Fault>> {
    let path = format!("/admin/tenants/{tenant}");
    for _ in 0..MAX_CREATIONS {
        if call(mount, || Request::get(path.as_str()), None).await.is_ok() {
            break;
        }
        let new = document.new_tenant(tenant)?;
        match call(mount, || Request::post("/admin/tenants"), Some(&new)).await {
            Ok(_) => {
                tracing::info!(%tenant, "the tenant of bootstrap.configuration is created");
                return Ok(true);
            }
            Err(error) if error["code"] == "slug_taken" => sleep(PAUSE).await,
            Err(error) => return Err(document.faults(&error)),
        }
    }
    Ok(false)
}

/// Logs an applied plan, and returns a warning for each pending deletion.
fn log_plan(tenant: &TenantId, plan: &Value) -> Vec<String> {
    let listed = plan["changes"].as_array().into_iter().flatten();
    let (skipped, changes): (Vec<_>, Vec<_>) = listed.partition(|change| change["skipped"] == true);
    tracing::info!(%tenant, changes = changes.len(), "bootstrap.configuration is applied");
    let mut warnings = Vec::new();
    for change in skipped {
        let path = change["path"].as_str().unwrap_or_default();
        if change["action"] == "delete" {
            let warning = format!(
                "bootstrap.configuration omits {path}; `janua apply --allow-delete` deletes it"
            );
            tracing::warn!("{warning}");
            warnings.push(warning);
        } else {
            let help = "`janua apply --force` enables it; a rotated secret needs a new value";
            tracing::warn!(path, "this stays disabled or rotated; {help}");
        }
    }
    for (path, _) in plan["secrets"].as_object().into_iter().flatten() {
        tracing::warn!(%path, "a generated secret is not shown; set one in the file, or rotate it");
    }
    warnings
}

/// Sends a request until the node decides it. Returns `data` or `error` of the response.
async fn call(
    mount: &Mount,
    head: impl Fn() -> Builder,
    body: Option<&Value>,
) -> Result<Value, Value> {
    let body = Bytes::from(body.map(Value::to_string).unwrap_or_default());
    loop {
        let content = Full::new(body.clone()).map_err(|never| match never {}).boxed_unsync();
        // This version needs no `Host`.
        let request = head().version(Version::HTTP_2).header(CONTENT_TYPE, "application/json");
        let request =
            request.body(content).map_err(|error| json!({ "message": error.to_string() }))?;
        let response = mount.answer(Listener::Bootstrap, Ipv4Addr::LOCALHOST.into(), request).await;
        let status = response.status();
        let received = response.into_body().collect().await.ok().map(|body| body.to_bytes());
        let answer: Value =
            serde_json::from_slice(&received.unwrap_or_default()).unwrap_or_default();
        match status {
            StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE => sleep(PAUSE).await,
            status if status.is_success() => return Ok(answer["data"].clone()),
            _ => return Err(answer["error"].clone()),
        }
    }
}
