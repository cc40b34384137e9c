//! The OpenAPI document, generated from the declarations of the endpoints.

mod common;
mod postman;
mod shared;
mod version_3_0;
mod yaml;

use http::Method;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::example::ExampleBuilder;
use utoipa::openapi::path::{
    HttpMethod, Operation, OperationBuilder, Parameter, ParameterBuilder, ParameterIn, PathItem,
    PathsBuilder,
};
use utoipa::openapi::schema::{ArrayBuilder, Object, ObjectBuilder, OneOfBuilder, Type};
use utoipa::openapi::security::{
    ApiKey, ApiKeyValue, HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme,
};
use utoipa::openapi::tag::TagBuilder;
use utoipa::openapi::{
    ComponentsBuilder, ContactBuilder, Info, InfoBuilder, LicenseBuilder, OpenApi, OpenApiBuilder,
    Ref, RefOr, Required, ResponseBuilder, Schema, ServerBuilder,
};

use crate::api::{self, scim};
use crate::endpoint::{Access, Endpoint, Limit};
use crate::error::{Code, Error};
use crate::input::Schemas;
use crate::schemas::TENANT_ID;

/// URL of the project's repository.
const REPOSITORY: &str = "https://github.com/madfam-io/janua";

/// URL of the license text.
const LICENSE: &str = "https://www.apache.org/licenses/LICENSE-2.0";

/// Group of endpoints in the API documents. A capability declares it beside its endpoints.
#[derive(Clone, Copy)]
pub(crate) struct Tag {
    pub name: &'static str,
    pub description: &'static str,
    /// First segments of the paths that have this tag.
    pub segments: &'static [&'static str],
}

/// The API document in all formats.
pub struct Published {
    /// Content of `/openapi.json`.
    pub json: String,
    /// Content of `/openapi.yaml`.
    pub yaml: String,
    /// Content of `/postman/collection.json`.
    pub postman: String,
}

/// Creates the API document for these endpoints, in OpenAPI 3.0.
pub fn publish<'a>(endpoints: impl Iterator<Item = &'a Endpoint>, public_url: &str) -> Published {
    // Serialization cannot fail for this type; a test reads the document back.
    let document = serde_json::to_value(document(endpoints, public_url)).unwrap_or_default();
    let document = version_3_0::of(shared::of(common::of(document)));
    Published {
        json: document.to_string(),
        yaml: yaml::of(&document),
        postman: postman::of(&document, public_url).to_string(),
    }
}

fn document<'a>(endpoints: impl Iterator<Item = &'a Endpoint>, public_url: &str) -> OpenApi {
    let mut schemas: Schemas = vec![("Error".into(), error()), ("ScimError".into(), scim_error())];
    let endpoints: Vec<_> = endpoints.collect();
    let mut paths = PathsBuilder::new();
    for endpoint in &endpoints {
        let Some(method) = method(&endpoint.method) else { continue };
        paths = paths.path(endpoint.path, PathItem::new(method, operation(endpoint, &mut schemas)));
    }
    let components = ComponentsBuilder::new()
        .schemas_from_iter(schemas)
        .security_scheme("accessToken", bearer("The access token of a session", Some("JWT")))
        .security_scheme("operatorToken", bearer("The operator token, jop_…", None))
        .security_scheme("scimToken", bearer("The SCIM token of an organization, scim_…", None))
        .security_scheme("apiKey", api_key("A publishable or secret key, jpk_… or jsk_…"))
        .security_scheme("secretKey", api_key("A secret key, jsk_…, whose scopes cover it"));
    let of_endpoints = endpoints.iter().flat_map(|endpoint| endpoint.errors.iter());
    let components = Code::ALL.iter().chain(of_endpoints).fold(components, |components, code| {
        // Serialization cannot fail for this type, as for the error response.
        let value = serde_json::to_value(Error::sample(*code).envelope()).ok();
        components.example(code.as_str(), ExampleBuilder::new().value(value).build())
    });
    let described = |Tag { name, description, .. }: Tag| {
        TagBuilder::new().name(name).description(Some(description)).build()
    };
    OpenApiBuilder::new()
        .info(info())
        .tags(Some(api::tags().map(described)))
        // The relative server is first, so that the interactive documentation calls the server that
        // it was loaded from.
        .servers(Some([
            ServerBuilder::new().url("/").build(),
            ServerBuilder::new().url(public_url).build(),
        ]))
        .paths(paths)
        .components(Some(components.build()))
        .build()
}

fn info() -> Info {
    let contact = ContactBuilder::new().name(Some("Janua")).url(Some(REPOSITORY)).build();
    let license = LicenseBuilder::new().name(env!("CARGO_PKG_LICENSE")).url(Some(LICENSE)).build();
    InfoBuilder::new()
        .title("Janua API")
        .version(env!("CARGO_PKG_VERSION"))
        .description(Some("Authentication and authorization for many tenants"))
        .contact(Some(contact))
        .license(Some(license))
        .build()
}

fn operation(endpoint: &Endpoint, schemas: &mut Schemas) -> Operation {
    let (status, mut answer) = (endpoint.output)(schemas);
    for content in endpoint.contents.iter().filter(|content| content.status == status) {
        let schema = (content.schema)(schemas);
        let described = ContentBuilder::new().schema(Some(schema)).build();
        answer.content.insert(content.media_type.into(), described.into());
    }
    let mut operation = OperationBuilder::new()
        .operation_id(Some(operation_id(endpoint)))
        .tag(tag(endpoint.path))
        .summary(Some(endpoint.summary))
        .description(Some(conditions(endpoint)))
        .request_body((endpoint.input)(schemas))
        .response(status.as_str(), answer);
    for name in path_parameters(endpoint.path) {
        operation = operation.parameter(parameter(name, ParameterIn::Path, in_path(name)));
    }
    if let Some(Object { properties, required, .. }) = (endpoint.query)() {
        for (name, schema) in properties {
            operation = operation.parameter(in_query(&name, schema, required.contains(&name)));
        }
    }
    if endpoint.access != Access::Service && endpoint.access != Access::Operator {
        let id = text().pattern(Some(TENANT_ID));
        operation = operation.parameter(parameter("X-Tenant-ID", ParameterIn::Header, id));
    }
    if endpoint.access.selects_organization() && !endpoint.path.contains("{orgId}") {
        let id = text().max_length(Some(100));
        operation = operation.parameter(parameter("X-Organization-ID", ParameterIn::Header, id));
    }
    if endpoint.method == Method::POST {
        let key = text().pattern(Some("^[!-~]([ -~]{0,253}[!-~])?$"));
        operation = operation.parameter(parameter("Idempotency-Key", ParameterIn::Header, key));
    }
    operation = operation.securities(Some(securities(endpoint.access)));
    for status in &endpoint.statuses_without_body {
        let reason = status.canonical_reason().unwrap_or_default();
        let response = ResponseBuilder::new().description(reason);
        operation = operation.response(status.as_str(), response);
    }
    error_responses(endpoint, operation, schemas).build()
}

/// Returns a text with the required credential and the rate limit of an endpoint.
fn conditions(endpoint: &Endpoint) -> String {
    let needed = match endpoint.access {
        Access::Public => "Needs no key where there is a default tenant.".into(),
        Access::Service => "Needs no credential.".into(),
        Access::Session => "Needs the access token of a session.".into(),
        Access::Operator => "Needs the operator token.".into(),
        Access::Permission(permission) => format!("Needs the permission `{permission}`."),
        Access::SessionOr(permission) => {
            format!(
                "Needs the access token of a session, or a secret key with the permission `{permission}`."
            )
        }
        Access::Organization(permission) => {
            format!("Needs the permission `{permission}` in the organization.")
        }
        Access::TenantOrOrganization(permission) => {
            format!(
                "Needs the permission `{permission}`, in the tenant or in the selected organization."
            )
        }
        Access::Scim(permission) => {
            format!("Needs the SCIM token of an organization, or the permission `{permission}`.")
        }
    };
    let counted = match endpoint.limit {
        Limit::Authentication => "Counts in the bucket `auth`.",
        Limit::Api => "Counts in the bucket `api`.",
        Limit::Scim => "Counts in the bucket `scim`.",
        Limit::Free => "Counts in no bucket.",
    };
    format!("{needed} {counted}")
}

/// Adds one error response for each status. Its description lists the error codes.
fn error_responses(
    endpoint: &Endpoint,
    mut operation: OperationBuilder,
    schemas: &mut Schemas,
) -> OperationBuilder {
    let codes = endpoint.codes();
    for group in codes.chunk_by(|one, next| one.status() == next.status()) {
        let names: Vec<_> = group.iter().map(|code| format!("`{}`", code.as_str())).collect();
        if endpoint.is_scim() {
            let schema = Ref::from_schema_name("ScimError");
            let content = ContentBuilder::new().schema(Some(schema)).build();
            let response = ResponseBuilder::new().description(names.join(", "));
            let response = response.content(scim::MEDIA_TYPE, content);
            operation = operation.response(group[0].status().as_str(), response);
            continue;
        }
        let mut schema: RefOr<Schema> = Ref::from_schema_name("Error").into();
        let own = endpoint.contents.iter().find(|content| content.status == group[0].status());
        if let Some(own) = own {
            let either = OneOfBuilder::new().item((own.schema)(schemas)).item(schema);
            schema = Schema::OneOf(either.build()).into();
        }
        let examples = group.iter().map(|code| {
            let example = Ref::new(format!("#/components/examples/{}", code.as_str()));
            (code.as_str(), RefOr::Ref(example))
        });
        let content = ContentBuilder::new().schema(Some(schema)).examples_from_iter(examples);
        let content = content.build();
        let mut response = ResponseBuilder::new()
            .description(names.join(", "))
            .content("application/json", content);
        if endpoint.is_page() || endpoint.consumes_token {
            let page = ContentBuilder::new().schema(Some(text())).build();
            response = response.content("text/html", page);
        }
        operation = operation.response(group[0].status().as_str(), response);
    }
    operation
}

fn securities(access: Access) -> Vec<SecurityRequirement> {
    let scheme = |name: &str| SecurityRequirement::new(name, Vec::<String>::new());
    match access {
        Access::Service => vec![],
        Access::Public => vec![scheme("apiKey"), SecurityRequirement::default()],
        Access::Session => vec![scheme("accessToken")],
        Access::Operator => vec![scheme("operatorToken")],
        Access::Permission(_) => vec![scheme("secretKey"), scheme("operatorToken")],
        Access::SessionOr(_) | Access::Organization(_) | Access::TenantOrOrganization(_) => {
            vec![scheme("accessToken"), scheme("secretKey"), scheme("operatorToken")]
        }
        Access::Scim(_) => vec![scheme("scimToken"), scheme("secretKey")],
    }
}

fn text() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String)
}

fn parameter(name: &str, location: ParameterIn, schema: ObjectBuilder) -> Parameter {
    let required = if location == ParameterIn::Path { Required::True } else { Required::False };
    ParameterBuilder::new()
        .name(name)
        .parameter_in(location)
        .required(required)
        .schema(Some(schema))
        .build()
}

/// Returns the schema of a path parameter.
fn in_path(name: &str) -> ObjectBuilder {
    match name {
        "id" => ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(1)),
        _ => text(),
    }
}

fn in_query(name: &str, schema: RefOr<Schema>, required: bool) -> Parameter {
    ParameterBuilder::new()
        .name(name)
        .parameter_in(ParameterIn::Query)
        .required(if required { Required::True } else { Required::False })
        .schema(Some(schema))
        .build()
}

fn path_parameters(path: &str) -> impl Iterator<Item = &str> {
    path.split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}'))
}

/// Returns the operation id: `POST /users/me/change-password` is `postUsersMeChangePassword`.
fn operation_id(endpoint: &Endpoint) -> String {
    let words = endpoint.path.split(|character: char| !character.is_ascii_alphanumeric());
    let method = endpoint.method.as_str().to_ascii_lowercase();
    words.filter(|word| !word.is_empty()).fold(method, |id, word| {
        let (first, rest) = word.split_at(1);
        id + &first.to_ascii_uppercase() + rest
    })
}

/// Returns the name of the tag of a path.
fn tag(path: &str) -> &'static str {
    let segment = path.split('/').nth(1).unwrap_or_default();
    api::tags().find(|tag| tag.segments.contains(&segment)).unwrap_or(api::service::TAG).name
}

fn method(method: &Method) -> Option<HttpMethod> {
    match method.as_str() {
        "GET" => Some(HttpMethod::Get),
        "POST" => Some(HttpMethod::Post),
        "PUT" => Some(HttpMethod::Put),
        "PATCH" => Some(HttpMethod::Patch),
        "DELETE" => Some(HttpMethod::Delete),
        _ => None,
    }
}

fn bearer(description: &str, format: Option<&str>) -> SecurityScheme {
    let scheme = HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(description));
    let scheme = match format {
        Some(format) => scheme.bearer_format(format),
        None => scheme,
    };
    SecurityScheme::Http(scheme.build())
}

fn api_key(description: &str) -> SecurityScheme {
    let key = ApiKeyValue::with_description("X-API-Key", description);
    SecurityScheme::ApiKey(ApiKey::Header(key))
}

fn error() -> RefOr<Schema> {
    let detail = ObjectBuilder::new().property("field", text()).property("message", text());
    let error = ObjectBuilder::new()
        .property("code", text())
        .property("message", text())
        .property("details", ArrayBuilder::new().items(detail))
        .property("retryAfter", ObjectBuilder::new().schema_type(Type::Integer))
        .required("code")
        .required("message");
    ObjectBuilder::new()
        .property("success", ObjectBuilder::new().schema_type(Type::Boolean))
        .property("error", error)
        .required("success")
        .required("error")
        .build()
        .into()
}

fn scim_error() -> RefOr<Schema> {
    ObjectBuilder::new()
        .property("schemas", ArrayBuilder::new().items(text()))
        .property("status", text())
        .property("scimType", text())
        .property("detail", text())
        .required("schemas")
        .required("status")
        .build()
        .into()
}
