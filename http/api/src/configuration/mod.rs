//! The configuration of a tenant as one document: export, plan and schema.

mod deleted_permissions;
mod images;
mod inventory;
mod planner;
mod resources;
mod schema;
mod settings;

use std::collections::BTreeMap;

use garde::Validate;
use http::StatusCode;
use http::header::IF_MATCH;
use janua_actors::tenant::LimitKey;
use janua_http::browser::cors;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::configuration::Plan;
use janua_http::endpoint::{Access, Limit, get, put};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Input, JSON, Json, RawRequest, Schemas};
use janua_http::request::json;
use janua_http::request::query::Query;
use janua_http::response::document::Document;
use janua_http::response::output::{Data, Raw, Tagged};
use janua_state::frame::command::Rejection;
use janua_state::frame::permission::Permission;
use janua_state::identity::tenants::Tenant;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;
use utoipa::openapi::request_body::RequestBody;
use utoipa::openapi::schema::Object;

pub use self::images::data_url;
use self::inventory::Inventory;
use self::planner::apply;
pub use self::planner::check_form;
pub use self::settings::OUTLINE as SETTINGS;

static READ: Permission = Permission::new("tenant:read");
static WRITE: Permission = Permission::new("tenant:write");

/// The endpoints for the document.
pub(crate) fn capability() -> Capability {
    Capability::new(vec![
        get("/tenant/configuration", Access::Permission(&READ), Limit::Api, export)
            .describes("Export the configuration"),
        put("/tenant/configuration", Access::Server, Limit::Api, replace)
            .describes("Apply a configuration document, completely or not at all")
            .errors(&[
                Code::ManagedResource,
                Code::DeletionNotAllowed,
                Code::StaleRevision,
                Code::NameTaken,
                Code::IdentifierTaken,
                Code::PermissionAlreadyExists,
                Code::RoleNameReserved,
                Code::PreconditionFailed,
            ]),
        get("/configuration.schema.json", Access::Service, Limit::Free, json_schema)
            .describes("JSON Schema of the configuration document")
            .sends(StatusCode::OK, JSON, crate::service::object)
            .answers(StatusCode::NOT_MODIFIED),
    ])
}

/// A tenant's configuration. `/configuration.schema.json` describes its sections.
#[derive(Default, Serialize, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "source": "git", "groups": { "admins": {} } })))]
struct ConfigurationDocument {
    /// Id or slug of the caller's tenant.
    #[garde(skip)]
    #[schema(example = "acme")]
    tenant: Option<String>,
    /// The `managedBy` of its resources; `default` if absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[garde(length(chars, min = 1, max = 200))]
    #[schema(min_length = 1, max_length = 200, example = "git")]
    source: Option<String>,
    /// It must not be lower than the last one of the source.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[garde(inner(range(max = 9_007_199_254_740_991)))]
    #[schema(example = 42, maximum = 9007199254740991_u64)]
    revision: Option<u64>,
    /// Built-in permissions that the tenant does not need. Their deletion is permanent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[garde(skip)]
    #[schema(example = json!(["campaigns:read"]))]
    deleted_permissions: Option<Vec<String>>,
    #[serde(flatten)]
    #[garde(skip)]
    sections: BTreeMap<String, Value>,
}

/// Options of a plan. A misspelled `dryRun` must not apply the document, so unknown ones are rejected.
#[derive(Debug, Clone, Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[garde(allow_unvalidated)]
pub struct Options {
    /// Returns the plan and changes nothing.
    #[schema(example = true)]
    pub dry_run: bool,
    /// Deletes the source's resources that the document omits.
    #[schema(example = false)]
    pub allow_delete: bool,
    /// Also restores resources that were disabled or revoked.
    #[schema(example = false)]
    pub force: bool,
    /// Leaves nothing managed by the source, and deletes nothing. This copies an export, or releases the resources of a source.
    #[schema(example = false)]
    pub unmanaged: bool,
    /// The entity tags of which the plan must have one; `None` for any.
    #[serde(skip)]
    pub expected: Option<Vec<String>>,
    /// True at the start of a node, which keeps the resources that the document omits.
    #[serde(skip)]
    pub is_bootstrap: bool,
    /// False for a caller who may only read. Dry runs would otherwise test guesses of the stored secrets.
    #[serde(skip)]
    pub compares_secrets: bool,
}

/// The changes that a document causes.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[schema(as = ConfigurationPlan)]
pub struct Applied {
    /// Changes that the document causes; empty if the tenant already matches it.
    pub changes: Vec<Change>,
    /// With it as `If-Match`, exactly this plan applies.
    #[schema(example = "\"q8Zr2VtLk0E\"")]
    pub etag: String,
    /// Generated secrets by path. Only this response has them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(example = json!({ "apiKeys.ci": "jsk_2_…" }))]
    pub secrets: BTreeMap<String, String>,
    /// Parts of the changed resources that have no effect, each with its path and its remedy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(example = json!(["clients.wiki: The required attribute title is not sent; add it to saml.attributes"]))]
    pub warnings: Vec<String>,
}

/// The change of one resource, or of the settings.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ConfigurationChange)]
pub struct Change {
    #[schema(inline)]
    pub action: Action,
    /// Section and key of the resource, or `settings`.
    #[schema(example = "clients.grafana")]
    pub path: String,
    /// Paths of the fields that an update changes; empty for a creation or deletion.
    #[schema(example = json!(["redirectUris"]))]
    pub fields: Vec<String>,
    /// True if the change is left out: a disabled resource needs `force`, and a rotated secret a new value.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skipped: bool,
}

/// The kind of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    Create,
    Update,
    Delete,
}

/// Body and query of the `PUT`.
struct Request(Map<String, Value>, Options);

impl Input for Request {
    const TAKES_BODY: bool = true;

    fn decode(request: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        let Query(options) = Query::<Options>::decode(request, body)?;
        Ok(Self(json::decode_fields(body)?, options))
    }

    fn describe(schemas: &mut Schemas) -> Option<RequestBody> {
        Json::<ConfigurationDocument>::describe(schemas)
    }

    fn query(schemas: &mut Schemas) -> Option<Object> {
        Query::<Options>::query(schemas)
    }
}

async fn replace(
    call: Call,
    Request(document, options): Request,
) -> Result<Tagged<Applied>, Error> {
    let may_write = call.caller.holds(&WRITE);
    let may_plan = options.dry_run && call.caller.holds(&READ);
    if !may_write && !may_plan {
        let missing = if options.dry_run { &READ } else { &WRITE };
        return Err(Rejection::MissingPermission(missing.clone()).into());
    }
    let mut context = call.context();
    context.authorization.permission = Some(if may_write { WRITE.clone() } else { READ.clone() });
    let options = Options {
        expected: call.entity_tags(&IF_MATCH),
        is_bootstrap: call.caller.is_bootstrap,
        compares_secrets: may_write,
        ..options
    };
    let applied = apply(&call.app, call.tenant()?, &context, &document, &options).await?;
    Ok(Tagged(applied.etag.clone(), applied))
}

async fn export(call: Call, _: Empty) -> Result<Data<ConfigurationDocument>, Error> {
    let tenant = call.tenant()?;
    let context = call.context();
    let _permit = tenant.enter(LimitKey::Configuration, 1).await?;
    let stored = tenant.record().await?;
    let records = tenant.read().await?;
    let plan = Plan::new(&call.app, tenant, &context, &records).await?;
    let (inventories, keys) = Inventory::read_all(&plan).await?;
    let mut settings = settings::export(&stored.own_settings(), &keys);
    images::embed(&plan, &stored, &mut settings)?;
    let mut sections = BTreeMap::from([(Tenant::SECTION.to_owned(), settings)]);
    for Inventory { section, resources, .. } in inventories {
        if !resources.is_empty() {
            let shown = resources.into_iter().map(|(key, resource)| (key, resource.fields));
            sections.insert(section.outline.name.into(), Value::Object(shown.collect()));
        }
    }
    Ok(Data(ConfigurationDocument {
        tenant: Some(stored.slug),
        deleted_permissions: deleted_permissions::export(&plan)?,
        sections,
        ..Default::default()
    }))
}

async fn json_schema(call: Call, _: Empty) -> Result<Raw, Error> {
    let build = || Document::new(JSON, schema::for_editors(&call.app).to_string().into());
    let mut response = call.app.configuration_schema.get_or_init(build).respond(&call.headers);
    cors::allow_all_origins(response.headers_mut());
    Ok(Raw(response))
}
