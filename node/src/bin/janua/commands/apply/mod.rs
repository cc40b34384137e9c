//! `janua apply`: makes a tenant match a configuration document.

mod difference;
mod group_paths;
mod shown_values;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use janua::document::{Document, PATH};
use janua_base::ids::TenantId;
use janua_services::clock::{Clock, SystemClock};
use reqwest::{Method, RequestBuilder, StatusCode};
use serde::Deserialize;
use serde_json::Value;

use self::difference::Plan;
pub use self::group_paths::group_names;
use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::{print_error, print_result};
use crate::remote::{OperatorClient, Remote, tenant_name};
use crate::reply::{self, Envelope, Reply};

const HELP: &str = "\
With --url, set JANUA_OPERATOR_TOKEN or JANUA_SECRET_KEY. With the operator token, a missing tenant is created.
In the file, {env: NAME} is an environment variable, and {file: PATH} the text of a file, or an image.
Exit codes: 0 success, 1 any failure, 2 a dry run found changes.

Example:
  janua apply -f acme.yaml --dry-run";

/// `janua apply`
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct Apply {
    /// The configuration file, in YAML or JSON
    #[arg(short, long)]
    file: PathBuf,
    /// Print the plan, and change nothing
    #[arg(long)]
    dry_run: bool,
    /// Delete the resources that you applied earlier from the same source and have since removed from the file
    #[arg(long)]
    allow_delete: bool,
    /// Also restore resources that somebody has disabled or revoked
    #[arg(long)]
    force: bool,
    /// Delete nothing, and leave nothing managed by the file's source: copy an export, or release the source's resources
    #[arg(long)]
    unmanaged: bool,
    /// Apply only if the plan is unchanged since the dry run that printed this `etag`
    #[arg(long, value_name = "ETAG")]
    if_match: Option<String>,
    /// The tenant's slug or id, for a file without `tenant` [default: that of the secret key, or `default`]
    #[arg(long, value_parser = tenant_name)]
    tenant: Option<TenantId>,
    /// Print one JSON object instead of text: changes, etag, secrets, warnings
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    remote: Remote,
}

/// The two names of a tenant.
#[derive(Deserialize)]
struct TenantNames {
    id: String,
    slug: String,
}

/// `janua apply`
pub fn run(command: &Apply) -> ExitCode {
    match block_on(command.apply()) {
        Ok(plan) if command.dry_run && !plan.changes.is_empty() => ExitCode::from(2),
        Ok(_) => ExitCode::SUCCESS,
        Err(failure) => report(&failure, command.json),
    }
}

/// Reports a failure. Its exit code is always 1, because 2 means a plan with changes.
pub fn report(failure: &Failure, as_json: bool) -> ExitCode {
    let _ = failure.report(as_json);
    ExitCode::FAILURE
}

impl Apply {
    /// Applies the file, and prints the plan.
    async fn apply(&self) -> Result<Reply<Plan>, Failure> {
        let document = Document::read(&self.file).map_err(Failure::Document)?;
        let tenant = self.tenant.clone().or_else(|| document.tenant.clone());
        let node = self.remote.node_with_token_or_key(tenant)?;
        if let Some(named) = document.tenant.as_ref().filter(|it| Some(*it) != node.tenant.as_ref())
        {
            // One of the two may be the slug, and the other the id.
            let found = node.call::<TenantNames>(Method::GET, "/tenant", None).await;
            if !found.is_ok_and(|it| it.id == named.as_str() || it.slug == named.as_str()) {
                return Err(Failure::Document(vec![
                    document.fault("tenant", "differs from --tenant"),
                ]));
            }
        }
        let (before, mut plan) = match missing_tenant(&node).await? {
            Some(tenant) => (Value::Null, self.create(&node, tenant, &document).await?),
            None => {
                // The former values only add to the output. A key may lack the permissions to read them.
                let before = node.call(Method::GET, PATH, None).await.unwrap_or_default();
                (before, self.send(&node, &document).await?)
            }
        };
        let outdated = group_paths::outdated(&plan, &before, &document.resolved);
        if let Some(fields) = plan.json.as_object_mut().filter(|_| !outdated.is_empty()) {
            plan.parsed.warnings.extend(outdated);
            fields.insert("warnings".into(), plan.parsed.warnings.clone().into());
        }
        let before = shown_values::without_images(before);
        let after = shown_values::of_document(&document);
        let text = difference::describe(&plan, &before, &after, self.dry_run);
        print_result(self.json, &plan.json, &text)?;
        Ok(plan)
    }

    /// Creates the tenant with its configuration. Its first keys are not printed, because CI keeps the output.
    async fn create(
        &self,
        node: &OperatorClient,
        tenant: &TenantId,
        document: &Document,
    ) -> Result<Reply<Plan>, Failure> {
        if self.if_match.is_some() {
            return Err(failed(format!("the tenant {tenant} does not exist (--if-match)")));
        }
        let new = document.new_tenant(tenant).map_err(Failure::Document)?;
        if self.dry_run {
            return reply::parse(PATH, difference::plan_of_new_tenant(&document.written));
        }
        let request = || node.request(Method::POST, "/admin/tenants").json(&new);
        node.data_with_retries::<Value>(idempotent(request)).await?;
        print_error(&format!("Created the tenant {tenant}."));
        let plan = self.send(node, document).await.inspect_err(|_| {
            print_error("Its registration stays closed until a file sets `settings.registration`.");
        })?;
        if let Some(opening) = document.opening() {
            let path = format!("/admin/tenants/{tenant}");
            let request = || node.request(Method::PATCH, &path).json(&opening);
            node.data_with_retries::<Value>(request).await?;
        }
        Ok(plan)
    }

    async fn send(
        &self,
        node: &OperatorClient,
        document: &Document,
    ) -> Result<Reply<Plan>, Failure> {
        let Self { dry_run, allow_delete, force, .. } = self;
        let mut path = format!("{PATH}?dryRun={dry_run}&allowDelete={allow_delete}&force={force}");
        // An older node rejects the parameter.
        if self.unmanaged {
            path.push_str("&unmanaged=true");
        }
        let request = || {
            let request = node.request(Method::PUT, &path).json(&document.resolved);
            self.if_match.iter().fold(request, |request, etag| request.header("If-Match", etag))
        };
        let response = node.send_with_retries(request).await?;
        let status = response.status();
        let body = Envelope::read(response).await;
        if let Some(plan) = body.data {
            return reply::parse(PATH, plan);
        }
        let Some(error) = &body.error else {
            return Err(failed(format!("the node returned {status} without a plan")));
        };
        if body.code() == Some("deletion_not_allowed") {
            print_error("The plan deletes resources. Add --allow-delete to permit that.");
        }
        Err(Failure::Document(document.faults(&error.json)))
    }
}

/// Returns the operator's tenant if it does not exist.
async fn missing_tenant(node: &OperatorClient) -> Result<Option<&TenantId>, Failure> {
    let Some(tenant) = node.tenant.as_ref().filter(|_| !node.has_secret_key()) else {
        return Ok(None);
    };
    let path = format!("/admin/tenants/{tenant}");
    let response = node.send_with_retries(|| node.request(Method::GET, &path)).await?;
    if response.status() != StatusCode::NOT_FOUND {
        return node.data_of::<Value>(response).await.map(|_| None);
    }
    // A wrong URL also answers 404.
    node.data_with_retries::<Value>(|| node.request(Method::GET, "/admin/tenants?limit=1")).await?;
    Ok(Some(tenant))
}

/// Gives all attempts of a `POST` one `Idempotency-Key`.
fn idempotent(request: impl Fn() -> RequestBuilder) -> impl Fn() -> RequestBuilder {
    let clock: &dyn Clock = &SystemClock::default();
    let key = format!("{:032x}", u128::from_be_bytes(clock.random()));
    move || request().header("Idempotency-Key", &key)
}
