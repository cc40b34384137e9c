//! The planner turns a document into one command, and proposes it.

use std::collections::BTreeSet;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::StatusCode;
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::tenant::{LimitKey, TenantRef};
use janua_base::secret::{Secret, SecretHash};
use janua_base::task;
use janua_http::app::App;
use janua_http::configuration::{Outline, Plan, SectionType};
use janua_http::error::{Code, Detail, Error, Problem};
use janua_http::request::{input, json};
use janua_identity::api_keys::ApiKeys;
use janua_services::entity_tag::is_same_version;
use janua_state::composition::state_machine;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{EncodedCommand, Rejection};
use janua_state::identity::configuration::{
    ApplyDocument, DocumentCount, DocumentStep, SourceRevision,
};
use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};

use super::inventory::{Inventory, Keys};
use super::{Action, Applied, Change, ConfigurationDocument, Options, schema, settings};

/// Maximum number of plans for one request, if other requests change its resources.
const MAX_ATTEMPTS: usize = 4;

/// Applies a document, or only plans it. This node must lead the tenant's shard.
pub(super) async fn apply(
    app: &App,
    tenant: &TenantRef,
    context: &Context,
    document: &Map<String, Value>,
    options: &Options,
) -> Result<Applied, Error> {
    let stored = tenant.record().await?;
    let named = document.get("tenant").and_then(Value::as_str);
    if named.is_some_and(|name| name != stored.slug && name != stored.id.as_str()) {
        return Err(Error::tenant_mismatch().with_message("The document names another tenant"));
    }
    let _permit = tenant.enter(LimitKey::Configuration, 1).await?;
    let document = parse(&app.sections, Value::Object(document.clone()))?;
    for _ in 0..MAX_ATTEMPTS {
        match Box::pin(attempt(app, tenant, context, &document, options)).await {
            Err(error) if error.is(&Rejection::Stale) => {}
            Err(error) if options.is_bootstrap => return Err(classify(tenant, error).await?),
            result => return result,
        }
    }
    Err(Rejection::Stale.into())
}

/// Gives a conflict with stored records another code than a fault of the document, for a starting node.
///
/// Decision: until a tenant's first document is applied, a conflict such as an unknown or reserved name
/// counts as a fault too. A starting node only warns of conflicts, and would then serve the tenant with its
/// defaults, which let anybody register.
async fn classify(tenant: &TenantRef, error: Error) -> Result<Error, Error> {
    let status = error.code().status();
    if !status.is_client_error() || status == StatusCode::TOO_MANY_REQUESTS {
        return Ok(error);
    }
    let is_conflict = error.code() == Code::PayloadTooLarge
        || error.is(&Rejection::TooMany)
        || error.is(&Rejection::TooManyGroups)
        || error.is(&Rejection::KeyTaken)
        || error.details().iter().any(|detail| detail.problem == Problem::Conflict);
    let records = tenant.read().await?;
    let code = if !tenant.view(&records).contains::<DocumentCount>(())? {
        Code::ValidationError
    } else if is_conflict {
        Code::PreconditionFailed
    } else {
        return Ok(error);
    };
    Ok(Error::new(code, error.in_one_line()).with_details(error.details().to_vec()))
}

/// Checks what depends on no tenant: the head of a document, and the names of its fields.
pub fn check_form(sections: &[SectionType], document: Value) -> Result<(), Error> {
    parse(sections, document).map(drop)
}

fn parse(sections: &[SectionType], mut document: Value) -> Result<ConfigurationDocument, Error> {
    let unknown = schema::remove_unknown(&mut document, &schema::of_document(sections));
    let mut details: Vec<_> =
        unknown.iter().map(|at| Detail::new(&at[1..], "is not known")).collect();
    let document: ConfigurationDocument = json::decode(document.to_string().as_bytes())?;
    input::validate(&document)?;
    for (name, section) in &document.sections {
        if !section.is_object() && !section.is_null() {
            details.push(Detail::new(name, "expected an object"));
        }
    }
    if details.is_empty() { Ok(document) } else { Err(Error::invalid(details)) }
}

async fn attempt(
    app: &App,
    tenant: &TenantRef,
    context: &Context,
    document: &ConfigurationDocument,
    options: &Options,
) -> Result<Applied, Error> {
    let accepted = match tenant.recorded_outcome::<()>(context).await? {
        Some(accepted) => accepted,
        None => {
            let records = tenant.read().await?;
            let plan = Plan::new(app, tenant, context, &records).await?;
            let (command, applied, unrouted_keys) = Planner::run(plan, document, options).await?;
            if command.steps.is_empty() {
                return Ok(applied);
            }
            rehearse(tenant, context, &command, options).await?;
            if options.dry_run {
                return Ok(applied);
            }
            ApiKeys::of(tenant).add_routes(unrouted_keys).await?;
            // The response is recorded, so a retry at the next leader returns the same changes and secrets.
            let response = Secret::given(&json!(applied).to_string());
            let prepared = PreparedCommand::new(&command)?.with_secrets(response);
            tenant.propose_with(context, async { Ok(prepared) }).await?
        }
    };
    // The settings may name another algorithm now. The document may also have ended the caller's key.
    tenant.renew_signing_key(&Context::system()).await?;
    serde_json::from_str(accepted.with_secrets()?.1.expose())
        .map_err(|_| Error::internal("the stored result of a document is invalid"))
}

/// Runs the whole entry on a copy. A dry run then reports its limits, and a rejected entry does not delay the shard.
async fn rehearse(
    tenant: &TenantRef,
    context: &Context,
    command: &ApplyDocument,
    options: &Options,
) -> Result<(), RequestError> {
    let mut proposal =
        tenant.node().proposal(tenant.number(), context, EncodedCommand::new(command)?);
    if options.dry_run {
        proposal.authorization = Principal::Operator.into();
    }
    let records = tenant.read().await?;
    let run = move || -> Result<(), RequestError> {
        match state_machine::outcome_without_effect(&records, &proposal)?
            .map(|outcome| outcome.result)
        {
            Some(Err(rejection)) => Err(rejection.into()),
            _ => Ok(()),
        }
    };
    // Decision: the dry run uses an ordinary blocking thread, because the size limits of a log entry bound
    // its work. At the low priority of scans, a busy node would never finish it in time.
    task::named("dry run").spawn_blocking(run).await?
}

/// A plan in progress.
pub(super) struct Planner<'r> {
    pub plan: Plan<'r>,
    pub options: &'r Options,
    pub keys: Keys,
    pub command: ApplyDocument,
    pub applied: Applied,
    /// The values that the entity tag covers.
    digest: Sha256,
}

impl<'r> Planner<'r> {
    async fn run(
        plan: Plan<'r>,
        document: &ConfigurationDocument,
        options: &'r Options,
    ) -> Result<(ApplyDocument, Applied, Vec<SecretHash>), Error> {
        let source = document.source.clone().unwrap_or_else(|| "default".into());
        let stored_revision =
            plan.view().get::<SourceRevision>(source.as_str())?.map(|stored| stored.0);
        let command = ApplyDocument {
            source,
            // Whoever releases the resources may no longer have the file with its revision.
            revision: document.revision.or(stored_revision.filter(|_| options.unmanaged)),
            count: plan.view().get::<DocumentCount>(())?.unwrap_or_default(),
            steps: Vec::new(),
        };
        command.require_current(&plan.view()).map_err(RequestError::from)?;
        let (inventories, keys) = Inventory::read_all(&plan).await?;
        let header = json!([plan.tenant.number().0, command.source, command.revision]);
        let digest = Sha256::new_with_prefix(header.to_string());
        let deleted_mfa_groups = plan.view().deleted_mfa_groups()?;
        let mut planner =
            Self { plan, options, keys, command, applied: Applied::default(), digest };
        // Deletions come first: they release names and limits, and later references to them fail.
        for inventory in inventories.iter().rev() {
            planner.delete_omitted(inventory, document.section(&inventory.section.outline))?;
        }
        // Only these deletions need `allowDelete`, because the document does not name them.
        let changes = planner.applied.changes.iter();
        let omitted = changes.filter(|one| one.action == Action::Delete && !one.skipped);
        let omitted = omitted.map(|one| Detail::new(&one.path, "would be deleted")).collect();
        planner.delete_built_in_permissions(
            document.deleted_permissions.as_deref().unwrap_or_default(),
        )?;
        let early =
            inventories.partition_point(|one| one.section.outline.order < settings::OUTLINE.order);
        for inventory in &inventories[..early] {
            planner.save_section(inventory, document.section(&inventory.section.outline)).await?;
        }
        planner.save_settings(document.section(&settings::OUTLINE)).await?;
        for inventory in &inventories[early..] {
            planner.save_section(inventory, document.section(&inventory.section.outline)).await?;
        }
        if !planner.plan.view().deleted_mfa_groups()?.is_subset(&deleted_mfa_groups) {
            return Err(Rejection::MfaGroupInUse.into());
        }
        // A higher revision without changes is stored too.
        if planner.command.steps.is_empty() && planner.command.revision > stored_revision {
            planner.command.steps.push(DocumentStep::default());
        }
        planner.finish(omitted)
    }

    fn finish(
        self,
        omitted: Vec<Detail>,
    ) -> Result<(ApplyDocument, Applied, Vec<SecretHash>), Error> {
        let Self { plan, options, command, mut applied, digest, .. } = self;
        applied.etag = format!("\"{}\"", URL_SAFE_NO_PAD.encode(digest.finalize()));
        let is_current = |tag: &String| tag == "*" || is_same_version(tag, &applied.etag);
        if options.expected.as_ref().is_some_and(|tags| !tags.iter().any(is_current)) {
            return Err(Error::new(
                Code::PreconditionFailed,
                "The plan has changed; review it again",
            ));
        }
        if !omitted.is_empty() && !options.allow_delete {
            return Err(Error::from(Code::DeletionNotAllowed).with_details(omitted));
        }
        if options.dry_run {
            applied.secrets.clear();
        }
        Ok((command, applied, plan.unrouted_keys))
    }

    /// Lists a change, unless it is an update of nothing.
    ///
    /// Invariant: the entity tag covers `values`, so `If-Match` fails if the document differs from the
    /// reviewed plan. It does not cover `secrets`, because the tag would then reveal whether a guessed secret
    /// is the stored one.
    pub fn report(&mut self, mut change: Change, values: &Value, secrets: Vec<String>) {
        let is_empty =
            |change: &Change| change.action == Action::Update && change.fields.is_empty();
        if !is_empty(&change) {
            self.digest.update(json!([change, values]).to_string());
        }
        change.fields.extend(secrets);
        if !is_empty(&change) {
            self.applied.changes.push(change);
        }
    }
}

impl ConfigurationDocument {
    fn section(&self, outline: &Outline) -> &Value {
        self.sections.get(outline.name).unwrap_or(&Value::Null)
    }
}

/// Returns the paths whose values differ. A list is one value.
pub(super) fn changed_fields(before: &Value, after: &Value) -> Vec<String> {
    let objects = [before, after].into_iter().filter_map(Value::as_object);
    let names: BTreeSet<&String> = objects.flat_map(Map::keys).collect();
    let mut paths = Vec::new();
    for name in names.into_iter().filter(|name| before[*name] != after[*name]) {
        let below = changed_fields(&before[name], &after[name]);
        paths.extend(below.is_empty().then(|| name.clone()));
        paths.extend(below.iter().map(|rest| format!("{name}.{rest}")));
    }
    paths
}

/// Gives an error the path of its resource, and the names of the document.
pub(super) fn locate(mut error: Error, outline: &Outline, path: &str) -> Error {
    if error.details().is_empty() {
        let detail = Detail::new(path, error.in_one_line());
        return error.with_details(vec![detail]);
    }
    for reference in outline.references {
        let parent = reference.path.trim_end_matches(|letter: char| letter != '.');
        error = error.rename_field(reference.path, &format!("{parent}{}", reference.name));
    }
    error.within(path).rename_field(&format!("{path}.body"), path)
}
