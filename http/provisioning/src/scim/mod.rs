//! SCIM 2.0 (RFC 7644): users and groups for directories.

mod bulk;
mod discovery;
mod error;
mod examples;
mod message;
mod openapi;
mod protocol;
mod query;
mod tokens;

use std::time::Duration;

use http::StatusCode;
use http::header::{ETAG, IF_MATCH, IF_NONE_MATCH};
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{self, Access, Endpoint, Limit};
use janua_http::error::{Code, Error};
use janua_http::limits::Bucket;
use janua_http::limits::rate::Rate;
use janua_http::request::input::Empty;
use janua_http::request::query::Query;
use janua_http::response::output::Response;
use janua_provisioning_actors::scim::resource::ResourceId;
use janua_provisioning_actors::scim::write::{Action, Operation};
use janua_provisioning_actors::scim::{SERVICE_PATH, ScimService};
use janua_scim::projection::Projection;
use janua_scim::schema::ResourceType;
use janua_services::entity_tag::is_same_version;
use janua_state::frame::permission::Permission;

use self::message::{Scim, ScimBody};
use self::openapi::Bodies;
pub use self::protocol::ScimProtocol;
use self::query::{AttributesQuery, ResourceQuery};

/// Rate limit for each organization or secret key.
pub const BUCKET: Bucket =
    Bucket { name: "scim", default_rate: Rate::new(6000, Duration::from_secs(60)) };

const LIMIT: Limit = Limit::Clients(&BUCKET);

/// The media type of SCIM (RFC 7644 §8.1).
const MEDIA_TYPE: &str = "application/scim+json";

const LIST_URN: &str = "urn:ietf:params:scim:api:messages:2.0:ListResponse";

static READ_PERMISSION: Permission = Permission::new("scim:read");
static WRITE_PERMISSION: Permission = Permission::new("scim:write");

const READ: Access = Access::ClientOr(&READ_PERMISSION);
const WRITE: Access = Access::ClientOr(&WRITE_PERMISSION);

/// Errors of changes.
const CHANGE: &[Code] = &[
    Code::FeatureNotEnabled,
    Code::EmailAlreadyExists,
    Code::MemberAlreadyExists,
    Code::NameTaken,
    Code::ManagedResource,
    Code::MemberLimitReached,
    Code::QuotaExceeded,
    Code::LastOwner,
    Code::PreconditionFailed,
    Code::ResourceNotFound,
];

/// OpenAPI tag of these endpoints.
const TAG: Tag = Tag {
    name: "scim",
    description: "Provisioning of users and groups by directories (SCIM 2.0)",
    segments: &["scim"],
};

/// The endpoints for directories, and for their tokens.
pub fn capability() -> Capability {
    Capability::new(endpoints())
        .with_tag(TAG)
        .with_path_example("groupId", "grp_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .with_path_example("name", "User")
        .with_path_example("urn", "urn:ietf:params:scim:schemas:core:2.0:User")
}

fn endpoints() -> Vec<Endpoint> {
    let users = ResourceType::User;
    let groups = ResourceType::Group;
    let service = [
        discovery::endpoints(),
        resources(users, "/scim/v2/Users", "/scim/v2/Users/.search", "/scim/v2/Users/{userId}"),
        resources(
            groups,
            "/scim/v2/Groups",
            "/scim/v2/Groups/.search",
            "/scim/v2/Groups/{groupId}",
        ),
        vec![
            endpoint::post("/scim/v2/.search", READ, LIMIT, |call, body| {
                search(call, body, ResourceType::ALL)
            })
            .describes("Search for users and groups")
            .with_example(examples::search())
            .reads(),
            endpoint::post("/scim/v2/Bulk", WRITE, LIMIT, bulk::bulk)
                .describes("Change several users and groups, or none of them")
                .with_example(examples::bulk())
                .errors(&[Code::FeatureNotEnabled, Code::PayloadTooLarge]),
        ],
    ];
    let service = service.into_iter().flatten().map(|one| one.with_protocol(&ScimProtocol));
    tokens::endpoints().into_iter().chain(service).collect()
}

fn resources(
    of: ResourceType,
    list_path: &'static str,
    search_path: &'static str,
    path: &'static str,
) -> Vec<Endpoint> {
    let texts = match of {
        ResourceType::User => [
            "List users",
            "Search for users",
            "Create a user, or add an existing account to the organization",
            "Get a user",
            "Replace a user",
            "Change attributes of a user; `active: false` ends all sessions at once",
            "Delete a user",
        ],
        ResourceType::Group => [
            "List groups",
            "Search for groups",
            "Create a group; its members get the role with the same name",
            "Get a group",
            "Replace a group",
            "Change attributes and members of a group",
            "Delete a group",
        ],
    };
    let [lists, searches, creates, gets, replaces, changes, deletes] = texts;
    let bodies = Bodies::of(of);
    vec![
        endpoint::get(list_path, READ, LIMIT, move |call, query| list(call, query, [of]))
            .describes(lists)
            .sends(StatusCode::OK, MEDIA_TYPE, bodies.list)
            .allows_trailing_slash(),
        endpoint::post(search_path, READ, LIMIT, move |call, body| search(call, body, [of]))
            .describes(searches)
            .sends(StatusCode::OK, MEDIA_TYPE, bodies.list)
            .with_example(examples::search())
            .reads(),
        endpoint::post(list_path, WRITE, LIMIT, move |call, body| create(call, body, of))
            .describes(creates)
            .receives(bodies.request)
            .sends(StatusCode::CREATED, MEDIA_TYPE, bodies.resource)
            .with_example(examples::resource(of))
            .allows_trailing_slash()
            .errors(CHANGE),
        endpoint::get(path, READ, LIMIT, move |call, query| get(call, query, of))
            .describes(gets)
            .sends(StatusCode::OK, MEDIA_TYPE, bodies.resource)
            .answers(StatusCode::NOT_MODIFIED)
            .errors(&[Code::ResourceNotFound]),
        endpoint::put(path, WRITE, LIMIT, move |call, body| replace(call, body, of))
            .describes(replaces)
            .receives(bodies.request)
            .sends(StatusCode::OK, MEDIA_TYPE, bodies.resource)
            .with_example(examples::resource(of))
            .errors(CHANGE),
        endpoint::patch(path, WRITE, LIMIT, move |call, body| change(call, body, of))
            .describes(changes)
            .sends(StatusCode::OK, MEDIA_TYPE, bodies.resource)
            .with_example(examples::patch(of))
            .errors(CHANGE),
        endpoint::delete(path, WRITE, LIMIT, move |call, empty| delete(call, empty, of))
            .describes(deletes)
            .errors(CHANGE),
    ]
}

/// URL of the service.
fn base_url(call: &Call) -> String {
    format!("{}{SERVICE_PATH}", call.base_url())
}

fn service(call: &Call) -> Result<ScimService, Error> {
    Ok(ScimService::new(call.tenant()?, &call.authorization, base_url(call)))
}

async fn search<const N: usize>(
    call: Call,
    ScimBody(body): ScimBody,
    resource_types: [ResourceType; N],
) -> Result<Scim<200>, Error> {
    list(call, Query(ResourceQuery::from_search(&body)?), resource_types).await
}

async fn list<const N: usize>(
    call: Call,
    Query(query): Query<ResourceQuery>,
    resource_types: [ResourceType; N],
) -> Result<Scim<200>, Error> {
    let query = query.into_list(&resource_types)?;
    let start_index = query.start_index;
    let page = service(&call)?.list(query).await?;
    Ok(list_response(page.total, start_index, page.resources))
}

/// Creates the response with a page of resources, each as JSON text (RFC 7644 §3.4.2).
fn list_response(total: usize, start_index: usize, resources: Vec<String>) -> Scim<200> {
    let count = resources.len();
    let mut text = format!(
        r#"{{"schemas":["{LIST_URN}"],"totalResults":{total},"startIndex":{start_index},"itemsPerPage":{count},"Resources":["#
    );
    text.reserve(resources.iter().map(|resource| resource.len() + 1).sum::<usize>() + 2);
    for (index, resource) in resources.into_iter().enumerate() {
        if index > 0 {
            text.push(',');
        }
        text.push_str(&resource);
    }
    text.push_str("]}");
    Scim::of_text(text)
}

async fn create(
    call: Call,
    ScimBody(body): ScimBody,
    resource_type: ResourceType,
) -> Result<Scim<201>, Error> {
    let action = Action::Put(body);
    let operation = Operation { resource_type, id: None, versions: None, bulk_id: None, action };
    write(&call, operation).await
}

async fn replace(
    call: Call,
    ScimBody(body): ScimBody,
    resource_type: ResourceType,
) -> Result<Scim<200>, Error> {
    write(&call, existing(&call, resource_type, Action::Put(body))?).await
}

async fn change(
    call: Call,
    ScimBody(body): ScimBody,
    resource_type: ResourceType,
) -> Result<Scim<200>, Error> {
    let action = Action::patch(resource_type, body)?;
    write(&call, existing(&call, resource_type, action)?).await
}

async fn delete(call: Call, _: Empty, resource_type: ResourceType) -> Result<Scim<204>, Error> {
    let operation = existing(&call, resource_type, Action::Delete)?;
    service(&call)?.write(&call.context(), operation).await?;
    let mut response = Response::default();
    *response.status_mut() = StatusCode::NO_CONTENT;
    Ok(Scim(response))
}

/// Stores a change, and responds with the resource.
async fn write<const STATUS: u16>(
    call: &Call,
    operation: Operation,
) -> Result<Scim<STATUS>, Error> {
    let service = service(call)?;
    let projection = Projection::try_from(AttributesQuery::of(&call.query))?;
    let id = service.write(&call.context(), operation).await?;
    Ok(Scim::resource(service.show(id, projection).await?))
}

async fn get(
    call: Call,
    Query(query): Query<AttributesQuery>,
    resource_type: ResourceType,
) -> Result<Scim<200>, Error> {
    let id = ResourceId::parse(resource_type, id(&call, resource_type))?;
    let shown = service(&call)?.show(id, Projection::try_from(query)?).await?;
    let known = call.entity_tags(&IF_NONE_MATCH).unwrap_or_default();
    let is_known = known.iter().any(|known| known == "*" || is_same_version(known, &shown.version));
    let Scim(mut response) = Scim::<200>::resource(shown);
    if is_known {
        let version = response.headers_mut().remove(ETAG);
        response = Response::default();
        *response.status_mut() = StatusCode::NOT_MODIFIED;
        response.headers_mut().extend(version.map(|version| (ETAG, version)));
    }
    Ok(Scim(response))
}

fn id(call: &Call, resource_type: ResourceType) -> &str {
    let name = match resource_type {
        ResourceType::User => "userId",
        ResourceType::Group => "groupId",
    };
    call.parameters.get(name).unwrap_or_default()
}

fn existing(call: &Call, resource_type: ResourceType, action: Action) -> Result<Operation, Error> {
    let id = Some(id(call, resource_type).to_owned());
    let versions = call.entity_tags(&IF_MATCH);
    Ok(Operation { resource_type, id, versions, bulk_id: None, action })
}
