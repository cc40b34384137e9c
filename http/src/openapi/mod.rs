//! The OpenAPI document, generated from the declarations of the endpoints.

mod common;
mod field_types;
mod parameters;
mod postman;
mod shared;
mod version_3_0;

use std::sync::Arc;

use http::Method;
use janua_base::task;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::example::ExampleBuilder;
use utoipa::openapi::path::{HttpMethod, Operation, OperationBuilder, PathItem, PathsBuilder};
use utoipa::openapi::schema::{ArrayBuilder, ObjectBuilder, Type};
use utoipa::openapi::security::{
    ApiKey, ApiKeyValue, HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme,
};
use utoipa::openapi::tag::TagBuilder;
use utoipa::openapi::{
    ComponentsBuilder, ContactBuilder, Info, InfoBuilder, LicenseBuilder, OpenApi, OpenApiBuilder,
    RefOr, ResponseBuilder, Schema, ServerBuilder,
};

use crate::app::App;
use crate::caller::ConsoleCookie;
use crate::capability::Tag;
use crate::endpoint::{Access, Endpoint, Limit};
use crate::error::{Code, Error};
use crate::request::input::{JSON, Schemas};
use crate::response::document::{Document, Published};
use crate::types::fields::string;

/// URL of the license text.
const LICENSE: &str = "https://www.apache.org/licenses/LICENSE-2.0";

/// Returns the API document of all endpoints. It is built on the first call, because most nodes never
/// need it. Building takes CPU time, so it runs on a blocking thread.
pub async fn published(app: &Arc<App>) -> Result<&Published, Error> {
    if app.documents.get().is_none() {
        let app = Arc::clone(app);
        let building = task::named("OpenAPI document").spawn_blocking(move || {
            app.documents.get_or_init(|| publish(&app));
        });
        building.await.map_err(|error| {
            Error::internal(format!("the API documents could not be built: {error}"))
        })?;
    }
    app.documents.get().ok_or_else(|| Error::internal("the API documents are missing"))
}

/// Creates the API document, in OpenAPI 3.0.
fn publish(app: &App) -> Published {
    let public_url = &app.settings.public_url;
    // Serialization cannot fail for this type; a test reads the document back.
    let document = serde_json::to_value(document(app, public_url)).unwrap_or_default();
    let document = version_3_0::of(shared::of(common::of(field_types::inline(document))));
    let yaml = crate::response::yaml::to_text(&document, &["openapi", "info", "servers", "paths"]);
    Published {
        json: Document::new(JSON, document.to_string().into()),
        yaml: Document::new("application/yaml", yaml.into()),
        postman: Document::new(JSON, postman::of(&document, public_url).to_string().into()),
    }
}

fn document(app: &App, public_url: &str) -> OpenApi {
    let mut schemas: Schemas = vec![("Error".into(), error())];
    let mut paths = PathsBuilder::new();
    for endpoint in app.endpoints().filter(|endpoint| endpoint.is_documented) {
        let Some(method) = method(&endpoint.method) else { continue };
        paths = paths
            .path(endpoint.path, PathItem::new(method, operation(app, endpoint, &mut schemas)));
    }
    let cookie = "The session of an administrator; with the prefix `__Host-` under HTTPS";
    let cookie = ApiKeyValue::with_description(ConsoleCookie::SESSION_NAME, cookie);
    let purpose =
        "The console sends `1` with its cookie, to prove that no other site has made the request";
    let header = ApiKeyValue::with_description("X-Janua-Console", purpose);
    let components = ComponentsBuilder::new()
        .schemas_from_iter(schemas)
        .security_scheme("accessToken", bearer("The access token of a session", Some("JWT")))
        .security_scheme("operatorToken", bearer("The operator token, jop_…", None))
        .security_scheme("consoleSession", SecurityScheme::ApiKey(ApiKey::Cookie(cookie)))
        .security_scheme("consoleHeader", SecurityScheme::ApiKey(ApiKey::Header(header)))
        .security_scheme("apiKey", api_key("A publishable or secret key, jpk_… or jsk_…"))
        .security_scheme("secretKey", api_key("A secret key (`jsk_…`) with the required scope"));
    let clients = app.protocols.iter().filter_map(|protocol| protocol.client_scheme());
    let components = clients.fold(components, |components, client| {
        components.security_scheme(client.name, client.scheme)
    });
    let declared = app.endpoints().flat_map(|endpoint| &endpoint.errors);
    let components = Code::ALL.iter().chain(declared).fold(components, |components, code| {
        // Serialization cannot fail for this type, as for the error response.
        let value = serde_json::to_value(Error::sample(*code).envelope()).ok();
        components.example(code.as_str(), ExampleBuilder::new().value(value).build())
    });
    let described = |Tag { name, description, .. }: Tag| {
        TagBuilder::new().name(name).description(Some(description)).build()
    };
    OpenApiBuilder::new()
        .info(info(public_url))
        .tags(Some(app.tags.iter().copied().map(described)))
        // The relative server is first, so that the interactive documentation calls the server that
        // it was loaded from.
        .servers(Some([
            ServerBuilder::new().url(app.base_path.root()).build(),
            ServerBuilder::new().url(public_url).build(),
        ]))
        .paths(paths)
        .components(Some(components.build()))
        .build()
}

fn info(public_url: &str) -> Info {
    let reference = format!("{public_url}/docs");
    let contact = ContactBuilder::new().name(Some("Janua")).url(Some(reference)).build();
    let license = LicenseBuilder::new().name(env!("CARGO_PKG_LICENSE")).url(Some(LICENSE)).build();
    InfoBuilder::new()
        .title("Janua API")
        .version(env!("CARGO_PKG_VERSION"))
        .description(Some(include_str!("introduction.md")))
        .contact(Some(contact))
        .license(Some(license))
        .build()
}

fn operation(app: &App, endpoint: &Endpoint, schemas: &mut Schemas) -> Operation {
    let (status, mut answer) = (endpoint.output)(schemas);
    for content in endpoint.contents.iter().filter(|content| content.status == status) {
        let schema = (content.schema)(schemas);
        let described = ContentBuilder::new().schema(Some(schema)).build();
        answer.content.insert(content.media_type.into(), described.into());
    }
    let mut body = (endpoint.input)(schemas);
    for content in body.iter_mut().flat_map(|body| body.content.values_mut()) {
        if let (RefOr::T(content), Some(example)) = (content, &endpoint.example) {
            content.example = Some(example.clone());
        }
    }
    let mut operation = OperationBuilder::new()
        .operation_id(Some(operation_id(endpoint)))
        .tags(tag(&app.tags, endpoint.path).map(|name| [name]))
        .summary(Some(endpoint.summary))
        .description(Some(conditions(endpoint)))
        .request_body(body)
        .response(status.as_str(), answer);
    for parameter in parameters::of(app, endpoint, schemas) {
        operation = operation.parameter(parameter);
    }
    operation = operation.securities(Some(securities(endpoint)));
    for status in &endpoint.statuses_without_body {
        let reason = status.canonical_reason().unwrap_or_default();
        let response = ResponseBuilder::new().description(reason);
        operation = operation.response(status.as_str(), response);
    }
    let protocol = app.protocols.for_errors_of(endpoint);
    for codes in endpoint.codes().chunk_by(|one, next| one.status() == next.status()) {
        let names: Vec<_> = codes.iter().map(|code| format!("`{}`", code.as_str())).collect();
        let response = protocol.describe_errors(endpoint, codes, schemas);
        let response = response.description(names.join(", "));
        operation = operation.response(codes[0].status().as_str(), response);
    }
    operation.build()
}

/// Returns a text with the required credential and the rate limit of an endpoint.
fn conditions(endpoint: &Endpoint) -> String {
    let client = endpoint.protocol.client_scheme().map_or("a credential", |one| one.credential);
    let needed = match endpoint.access {
        Access::Public => "Needs no key where there is a default tenant.".into(),
        Access::Service => "Needs no credential.".into(),
        Access::Session => "Needs the access token of a session.".into(),
        Access::Operator => "Needs the operator token, or the console's role `operator`.".into(),
        Access::OperatorOr(role) => {
            format!("Needs the operator token, or at least the console's role `{}`.", role.name())
        }
        Access::Administrator => "Needs the session of an administrator.".into(),
        Access::Permission(permission) => format!("Needs the permission `{permission}`."),
        Access::Server => {
            "Needs the permission `tenant:write`; a dry run also accepts `tenant:read`.".into()
        }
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
        Access::Client => format!("Needs {client}."),
        Access::ClientOr(permission) => {
            format!("Needs {client}, or the permission `{permission}`.")
        }
    };
    let bucket = match endpoint.limit {
        Limit::Authentication if endpoint.find_selector.is_some() => {
            return format!("{needed} Counts in the bucket `auth`, or in `sso` for a connection.");
        }
        Limit::Authentication => "auth",
        Limit::SingleSignOn => "sso",
        Limit::Api => "api",
        Limit::Revocation => {
            return format!("{needed} Counts in the bucket `api`, which rejects no revocation.");
        }
        Limit::Clients(bucket) | Limit::ClientRevocation(bucket) => bucket.name,
        Limit::Free => return format!("{needed} Counts in no bucket."),
    };
    format!("{needed} Counts in the bucket `{bucket}`.")
}

fn securities(endpoint: &Endpoint) -> Vec<SecurityRequirement> {
    let scheme = |name: &str| SecurityRequirement::new(name, Vec::<String>::new());
    let client = endpoint.protocol.client_scheme().into_iter().map(|client| scheme(client.name));
    match endpoint.access {
        Access::Service => vec![],
        Access::Public => vec![scheme("apiKey"), SecurityRequirement::default()],
        Access::Session => vec![scheme("accessToken")],
        Access::Operator | Access::OperatorOr(_) => vec![scheme("operatorToken")],
        Access::Administrator => {
            vec![scheme("consoleSession").add("consoleHeader", Vec::<String>::new())]
        }
        Access::Permission(_) | Access::Server => {
            vec![scheme("secretKey"), scheme("operatorToken")]
        }
        Access::SessionOr(_) | Access::Organization(_) | Access::TenantOrOrganization(_) => {
            vec![scheme("accessToken"), scheme("secretKey"), scheme("operatorToken")]
        }
        Access::Client => client.collect(),
        Access::ClientOr(_) => client.chain([scheme("secretKey")]).collect(),
    }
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
fn tag(tags: &[Tag], path: &str) -> Option<&'static str> {
    let segment = path.split('/').nth(1).unwrap_or_default();
    let tag = tags.iter().find(|tag| tag.segments.contains(&segment));
    tag.or_else(|| tags.iter().find(|tag| tag.segments.is_empty())).map(|tag| tag.name)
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

/// Returns the security scheme of a bearer token.
pub fn bearer(description: &str, format: Option<&str>) -> SecurityScheme {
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
    let field = string("email").description(Some("Path of the field that has the problem."));
    let problem = string("is required").description(Some("The problem, as readable text."));
    let detail = ObjectBuilder::new().property("field", field).property("message", problem);
    let code = string("validation_error")
        .description(Some("Stable identifier of the error. Test it in your program."));
    let message = string("Invalid input data")
        .description(Some("Explanation for people. It varies with the cause."));
    let details = ArrayBuilder::new()
        .items(detail)
        .description(Some("Problems with single fields. Absent if there are none."));
    let retry_after = ObjectBuilder::new()
        .schema_type(Type::Integer)
        .description(Some("Seconds to wait before a retry, as in the header `Retry-After`."))
        .examples([60]);
    let challenge = ObjectBuilder::new().description(Some(
        "Proof of work to solve after `challenge_required` (ALTCHA, version 2).",
    ));
    let success = ObjectBuilder::new()
        .schema_type(Type::Boolean)
        .description(Some("Always false: the request has failed."));
    let error = ObjectBuilder::new()
        .description(Some("Reason why the request has failed."))
        .property("code", code)
        .property("message", message)
        .property("details", details)
        .property("retryAfter", retry_after)
        .property("challenge", challenge)
        .required("code")
        .required("message");
    ObjectBuilder::new()
        .property("success", success)
        .property("error", error)
        .required("success")
        .required("error")
        .build()
        .into()
}
