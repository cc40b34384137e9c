//! `bootstrap.configuration`: the document that a node applies at each start.
//!
//! Decision: the node calls the endpoints that `janua apply` calls. Rules, events and forwarding to the leader are
//! therefore the same.
//!
//! Decision: a fault of the file keeps the node unready, because its tenant may lack every rule. A conflict with stored
//! state is only a warning. It can arise without a change of the file, and would then affect all nodes at their restart.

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

use crate::document::{Document, Fault, PATH};

/// Maximum time for which clients wait for the document. One tenant without a quorum must not keep out the others.
const WAIT: Duration = Duration::from_secs(10);

/// Pause between attempts.
const PAUSE: Duration = Duration::from_millis(500);

/// Number of attempts for which another node may be creating the tenant.
const MAX_CREATIONS: usize = 20;

/// Applies a file and reports the result. Without a quorum, the attempts continue in the background until `stop`.
pub(crate) async fn start(file: PathBuf, app: Weak<App>, mount: Mount, stop: CancellationToken) {
    let applying = stop.run_until_cancelled_owned(async move {
        let problems = match apply(&file, &mount).await {
            Ok(warnings) => DocumentProblems { faults: Vec::new(), warnings },
            Err(faults) => refuse(&faults),
        };
        if let Some(app) = app.upgrade() {
            app.document_problems.set(problems).ok();
        }
    });
    let applying = task::named("bootstrap configuration").spawn(applying).continue_on_drop();
    if timeout(WAIT, applying).await.is_err() {
        tracing::warn!("bootstrap.configuration is not applied yet; the node keeps trying");
    }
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
    let tenant = document.tenant.clone().unwrap_or_else(TenantId::default_tenant);
    create_if_missing(mount, &tenant, &document).await?;
    let request = || Request::put(PATH).header("x-tenant-id", tenant.as_str());
    match call(mount, request, Some(&document.resolved)).await {
        Ok(plan) => Ok(log_plan(&tenant, &plan)),
        Err(error) if error["code"] == "stale_revision" => {
            let reason = error["message"].as_str();
            tracing::warn!(%tenant, reason, "bootstrap.configuration is ignored: a newer revision is applied");
            Ok(Vec::new())
        }
        Err(error) => Err(document.faults(&error)),
    }
}

async fn create_if_missing(
    mount: &Mount,
    tenant: &TenantId,
    document: &Document,
) -> Result<(), Vec<Fault>> {
    let path = format!("/admin/tenants/{tenant}");
    for _ in 0..MAX_CREATIONS {
        if call(mount, || Request::get(path.as_str()), None).await.is_ok() {
            break;
        }
        let new = document.new_tenant(tenant)?;
        match call(mount, || Request::post("/admin/tenants"), Some(&new)).await {
            Ok(_) => tracing::info!(%tenant, "the tenant of bootstrap.configuration is created"),
            Err(error) if error["code"] == "slug_taken" => sleep(PAUSE).await,
            Err(error) => return Err(document.faults(&error)),
        }
    }
    Ok(())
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
