//! Endpoints for resource servers.

use garde::Validate;
use janua_http::call::Call;
use janua_http::configuration::{Outline, Plan, Reference, Resource, Section};
use janua_http::endpoint::{Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Detail, Error, Problem};
use janua_http::request::input::{Empty, StrictJson};
use janua_http::request::query::Query;
use janua_http::request::{json, validation};
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields::{CustomClaim, FieldValue, RequiredName};
use janua_http::types::pagination::{ListId, PageInfo, PageQuery};
use janua_openid_actors::Provider;
use janua_openid_state::{
    self as records, CreateResourceServer, DeleteResourceServer, Scope, UpdateResourceServer,
};
use janua_state::identity::groups::{Group, GroupId};
use janua_state::identity::tenants::claims::ClaimDefinition;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::client_access::parse_ids;
use super::client_options::TokenAlgorithm;
use super::{READ, WRITE};
use crate::protocol::provider;

const SECTION: &str = records::ResourceServer::SECTION;

pub(super) fn endpoints() -> Vec<Endpoint> {
    const ONE: &str = "/resource-servers/{resourceServerId}";
    vec![
        get("/resource-servers", READ, Limit::Api, list).describes("List the resource servers"),
        post("/resource-servers", WRITE, Limit::Api, create)
            .describes("Create a resource server: an API for which clients request access tokens")
            .errors(&[Code::IdentifierTaken]),
        get(ONE, READ, Limit::Api, show).describes("Get a resource server"),
        patch(ONE, WRITE, Limit::Api, update)
            .describes("Change a resource server")
            .errors(&[Code::ManagedResource]),
        delete(ONE, WRITE, Limit::Api, remove)
            .describes("Delete a resource server, which ends its tokens")
            .errors(&[Code::ManagedResource]),
    ]
}

/// A scope of a resource server.
#[derive(Serialize, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
struct ResourceScope {
    /// The scope as clients request it. Built-in names such as `profile` are not allowed.
    #[garde(skip)]
    #[schema(min_length = 1, max_length = 128, example = "invoices:read")]
    name: String,
    /// The text on the consent page.
    #[serde(default, deserialize_with = "json::or_default")]
    #[garde(length(chars, max = 200))]
    #[schema(max_length = 200, example = "Read your invoices")]
    description: String,
    /// Ids of the groups whose members receive the scope; absent or `null` for every user. Client
    /// credentials are exempt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[garde(length(max = 100))]
    #[schema(max_items = 100, example = json!(["grp_01jhmvcca0000000000000000g"]))]
    group_ids: Option<Vec<String>>,
}

/// Request to create a resource server.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[schema(examples(json!({
    "name": "Billing API",
    "identifier": "https://api.example.com",
    "scopes": [{ "name": "invoices:read", "description": "Read your invoices" }],
})))]
pub(super) struct CreateResourceServerRequest {
    /// Display name of the API.
    #[garde(dive)]
    #[schema(required = true)]
    name: RequiredName,
    /// The `aud` of its access tokens: an absolute URI without a fragment. It cannot be changed.
    #[garde(custom(validation::not_empty))]
    #[schema(
        required = true,
        min_length = 1,
        max_length = 2048,
        example = "https://api.example.com"
    )]
    identifier: String,
    /// Scopes that the API defines; none by default.
    #[garde(length(max = 200), dive)]
    #[schema(max_items = 200)]
    scopes: Option<Vec<ResourceScope>>,
    /// Custom claims of its access tokens; none by default.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(skip)]
    #[schema(value_type = Option<Vec<CustomClaim>>, max_items = 30)]
    claims: Option<Vec<ClaimDefinition>>,
    /// Lifetime of its access tokens in seconds, instead of that of the client or the tenant.
    #[garde(inner(range(min = 1, max = 86_400)))]
    #[schema(minimum = 1, maximum = 86_400, example = 900)]
    access_ttl: Option<u32>,
    /// Signature algorithm of its access tokens; by default that of the client.
    #[garde(skip)]
    access_token_algorithm: Option<TokenAlgorithm>,
    /// True if self-registered clients may use it, with all its scopes.
    #[garde(skip)]
    allows_self_registered: Option<bool>,
}

/// Changes of a resource server: absent fields stay unchanged.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[schema(examples(json!({ "name": "Billing API", "accessTtl": 900 })))]
struct UpdateResourceServerRequest {
    /// New display name of the API.
    #[garde(dive)]
    name: Option<RequiredName>,
    /// Only the present identifier is accepted.
    #[garde(skip)]
    #[schema(example = "https://api.example.com")]
    identifier: Option<String>,
    /// Scopes that replace all others.
    #[garde(length(max = 200), dive)]
    #[schema(max_items = 200)]
    scopes: Option<Vec<ResourceScope>>,
    /// Custom claims of its access tokens. They replace the previous ones.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(skip)]
    #[schema(value_type = Option<Vec<CustomClaim>>, max_items = 30)]
    claims: Option<Vec<ClaimDefinition>>,
    /// Lifetime of its access tokens in seconds; `null` for that of the client or the tenant.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(inner(inner(range(min = 1, max = 86_400))))]
    #[schema(minimum = 1, maximum = 86_400, example = 900)]
    access_ttl: Option<Option<u32>>,
    /// Signature algorithm of its access tokens; `null` for that of the client.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(skip)]
    access_token_algorithm: Option<Option<TokenAlgorithm>>,
    /// True if self-registered clients may use it, with all its scopes.
    #[garde(skip)]
    allows_self_registered: Option<bool>,
}

/// An API for which clients request access tokens.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct ResourceServer {
    /// Unique id of the resource server.
    #[schema(example = "res_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Display name of the API.
    #[schema(example = "Billing API")]
    name: String,
    /// The `aud` of its access tokens.
    #[schema(example = "https://api.example.com")]
    identifier: String,
    /// Scopes that the API defines.
    scopes: Vec<ResourceScope>,
    /// Custom claims of its access tokens.
    #[schema(value_type = Vec<CustomClaim>)]
    claims: Vec<ClaimDefinition>,
    /// Lifetime of its access tokens in seconds; `null` for that of the client or the tenant.
    #[schema(example = 900)]
    access_ttl: Option<u32>,
    /// Signature algorithm of its access tokens; `null` for that of the client.
    access_token_algorithm: Option<TokenAlgorithm>,
    /// True if self-registered clients may use it, with all its scopes.
    allows_self_registered: bool,
    /// The source of the document that manages it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "git")]
    managed_by: Option<String>,
    /// Time at which the resource server was created.
    #[schema(format = DateTime)]
    created_at: String,
}

/// One page of resource servers.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct ResourceServers {
    /// Resource servers on this page.
    resource_servers: Vec<ResourceServer>,
    #[serde(flatten)]
    page: PageInfo,
}

impl From<records::ResourceServer> for ResourceServer {
    fn from(server: records::ResourceServer) -> Self {
        let scopes = server.scopes.into_iter();
        let scopes = scopes.map(|Scope { name, description, groups }| ResourceScope {
            name,
            description,
            group_ids: groups.as_deref().map(GroupId::texts),
        });
        Self {
            id: server.id.to_string(),
            name: server.name,
            identifier: server.identifier,
            scopes: scopes.collect(),
            claims: server.claims,
            access_ttl: server.access_ttl,
            access_token_algorithm: server.algorithm.map(Into::into),
            allows_self_registered: server.allows_self_registered,
            managed_by: None,
            created_at: server.created.to_string(),
        }
    }
}

fn stored(scopes: Vec<ResourceScope>) -> Result<Vec<Scope>, Error> {
    let mut all = Vec::new();
    for ResourceScope { name, description, group_ids } in scopes {
        let groups = parse_ids(&format!("scopes[{}].groupIds", all.len()), &group_ids)?;
        all.push(Scope { name, description, groups });
    }
    Ok(all)
}

fn new_server(
    provider: &Provider,
    body: CreateResourceServerRequest,
) -> Result<records::ResourceServer, Error> {
    Ok(records::ResourceServer {
        id: provider.tenant().new_id(records::ResourceServerId::new),
        name: body.name.value()?,
        identifier: body.identifier,
        scopes: stored(body.scopes.unwrap_or_default())?,
        claims: body.claims.unwrap_or_default(),
        access_ttl: body.access_ttl,
        algorithm: body.access_token_algorithm.map(Into::into),
        allows_self_registered: body.allows_self_registered.unwrap_or_default(),
        history: records::RightsHistory::default(),
        created: provider.now(),
    })
}

fn changed_identifier() -> Error {
    let rule = "cannot be changed; create another resource server";
    let detail = Detail::new("identifier", rule).of_kind(Problem::Conflict);
    Error::invalid(vec![detail])
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<ResourceServers>, Error> {
    let list = ListId::new(&call, "resourceServers", &());
    let found = provider(&call)?.resource_servers(&list.request(page)?).await?;
    let (mut resource_servers, page) = list.split::<_, ResourceServer>(found);
    let records = call.tenant()?.read().await?;
    for one in &mut resource_servers {
        one.managed_by = call.tenant()?.view(&records).managed_by(SECTION, &one.id)?;
    }
    Ok(Data(ResourceServers { resource_servers, page }))
}

async fn create(
    call: Call,
    StrictJson(body, _): StrictJson<CreateResourceServerRequest, ResourceServer>,
) -> Result<Created<ResourceServer>, Error> {
    let new = new_server(&provider(&call)?, body)?;
    Ok(Created(provider(&call)?.create_resource_server(&call.context(), new).await?.into()))
}

async fn show(call: Call, _: Empty) -> Result<Data<ResourceServer>, Error> {
    let found = provider(&call)?.resource_server(call.parameter("resourceServerId")?).await?;
    Ok(Data(shown(&call, found).await?))
}

async fn shown(call: &Call, stored: records::ResourceServer) -> Result<ResourceServer, Error> {
    let mut shown = ResourceServer::from(stored);
    shown.managed_by = call.managed_by(SECTION, &shown.id).await?;
    Ok(shown)
}

async fn update(
    call: Call,
    StrictJson(body, _): StrictJson<UpdateResourceServerRequest, ResourceServer>,
) -> Result<Data<ResourceServer>, Error> {
    let provider = provider(&call)?;
    let id = call.parameter("resourceServerId")?;
    if let Some(identifier) = &body.identifier
        && provider.resource_server(id).await?.identifier != *identifier
    {
        return Err(changed_identifier());
    }
    let update = UpdateResourceServer {
        id,
        name: body.name.value()?,
        scopes: body.scopes.map(stored).transpose()?,
        claims: body.claims,
        access_ttl: body.access_ttl,
        algorithm: body.access_token_algorithm.map(|sent| sent.map(Into::into)),
        allows_self_registered: body.allows_self_registered,
    };
    let updated = provider.update_resource_server(&call.context(), update).await?;
    Ok(Data(shown(&call, updated).await?))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let id = call.parameter("resourceServerId")?;
    call.propose(DeleteResourceServer { id }).await?;
    Ok(Done("Resource server deleted successfully"))
}

/// The resource servers in the configuration document.
pub(super) struct ResourceServerSection;

impl Section for ResourceServerSection {
    const OUTLINE: Outline = Outline {
        omitted: &["claims.lastFailure"],
        references: &[Reference {
            path: "scopes.groupIds",
            name: "groups",
            section: Group::SECTION,
        }],
        ..Outline::new(SECTION, 30)
    };
    type Fields = CreateResourceServerRequest;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        for server in plan.view().list::<records::ResourceServer>(())? {
            let shown = ResourceServer::from(server.clone());
            found.extend(plan.resource(server.id, &server, &server.name, &shown)?);
        }
        Ok(found)
    }

    async fn save(
        plan: &mut Plan<'_>,
        _: &str,
        id: Option<&str>,
        fields: CreateResourceServerRequest,
    ) -> Result<String, Error> {
        let provider = Provider::of(plan.tenant)?;
        let mut new = new_server(&provider, fields)?;
        provider.check_resource_server(&plan.settings, &mut new)?;
        let Some(id) = id.and_then(|id| id.parse().ok()) else {
            return Ok(plan.run(CreateResourceServer(new))?.id.to_string());
        };
        let server = plan.run(UpdateResourceServer {
            id,
            name: Some(new.name),
            scopes: Some(new.scopes),
            claims: Some(new.claims),
            access_ttl: Some(new.access_ttl),
            algorithm: Some(new.algorithm),
            allows_self_registered: Some(new.allows_self_registered),
        })?;
        if server.identifier != new.identifier {
            return Err(changed_identifier());
        }
        Ok(server.id.to_string())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        Ok(plan.run(DeleteResourceServer { id: id.parse().map_err(|_| Error::not_found())? })?)
    }
}
