//! Health, metrics and API documents: endpoints that belong to no tenant.

use std::io::Read;
use std::sync::{Arc, LazyLock};

use bytes::Bytes;
use flate2::read::GzDecoder;
use http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use http::{HeaderValue, StatusCode};
use janua_base::task;
use janua_http::app::Listener;
use janua_http::app::public_url;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Limit, get};
use janua_http::error::{Code, Error};
use janua_http::openapi;
use janua_http::request::input::{Empty, Schemas, plain_text, reference};
use janua_http::response::body::Body;
use janua_http::response::document::Document;
use janua_http::response::output::{self, Raw, Response};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa::openapi::schema::Type;
use utoipa::openapi::{ObjectBuilder, RefOr, Schema};

const JSON: &str = "application/json";

/// OpenAPI tag of all paths that have no other tag.
const TAG: Tag = Tag { name: "service", description: "Health, metrics, documents", segments: &[] };

/// The endpoints of the service.
pub fn capability() -> Capability {
    Capability::new(vec![
        get("/health/live", Access::Service, Limit::Free, live)
            .describes("Liveness of the process")
            .sends(StatusCode::OK, JSON, reference::<Health>),
        get("/health/ready", Access::Service, Limit::Free, ready)
            .describes("Readiness of this node, with the reasons if it is not ready")
            .sends(StatusCode::OK, JSON, reference::<Ready>)
            .sends(StatusCode::SERVICE_UNAVAILABLE, JSON, reference::<Unready>),
        get("/metrics", Access::Service, Limit::Free, metrics)
            .describes("Metrics in Prometheus text format")
            .sends(StatusCode::OK, "text/plain", plain_text),
        get("/openapi.json", Access::Service, Limit::Free, openapi_json)
            .describes("This API as OpenAPI, in JSON")
            .sends(StatusCode::OK, JSON, object)
            .answers(StatusCode::NOT_MODIFIED),
        get("/openapi.yaml", Access::Service, Limit::Free, openapi_yaml)
            .describes("This API as OpenAPI, in YAML")
            .sends(StatusCode::OK, "application/yaml", object)
            .answers(StatusCode::NOT_MODIFIED),
        get("/postman/collection.json", Access::Service, Limit::Free, postman)
            .describes("This API as a collection for Postman")
            .sends(StatusCode::OK, JSON, object)
            .answers(StatusCode::NOT_MODIFIED),
        get("/docs", Access::Service, Limit::Free, docs)
            .describes("Interactive documentation")
            .sends(StatusCode::OK, "text/html", plain_text)
            .answers(StatusCode::NOT_MODIFIED),
        get("/docs/{file}", Access::Service, Limit::Free, docs_file)
            .describes("A file of the interactive documentation")
            .sends(StatusCode::OK, "text/css", plain_text)
            .sends(StatusCode::OK, "text/javascript", plain_text)
            .sends(StatusCode::OK, "image/svg+xml", plain_text)
            .answers(StatusCode::NOT_MODIFIED)
            .errors(&[Code::ResourceNotFound]),
    ])
    .with_tag(TAG)
    .with_path_example("file", "swagger-ui.css")
}

/// Liveness of the process.
#[derive(Serialize, ToSchema)]
pub struct Health {
    /// Always `ok`: the process is running.
    #[schema(example = "ok")]
    status: &'static str,
}

/// Readiness of a node that accepts requests.
#[derive(Serialize, ToSchema)]
pub struct Ready {
    /// Always `ready`: the node accepts requests.
    #[schema(example = "ready")]
    status: &'static str,
    /// Problems that the operator has to correct while the node continues to serve. Absent if there
    /// are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false, example = json!(["the disk is almost full"]))]
    warnings: Vec<String>,
}

/// Status of a node that should receive no requests.
#[derive(Serialize, ToSchema)]
pub struct Unready {
    /// Always `unready`: the node should receive no requests.
    #[schema(example = "unready")]
    status: &'static str,
    /// Reasons, as readable text.
    #[schema(example = json!(["shard 0 has no leader"]))]
    reasons: Vec<String>,
}

pub(crate) fn object(_: &mut Schemas) -> RefOr<Schema> {
    ObjectBuilder::new().schema_type(Type::Object).build().into()
}

async fn live(call: Call, _: Empty) -> Result<Raw, Error> {
    let mut response = output::json(&Health { status: "ok" })?;
    if let Some(fingerprint) = call.app.cluster_fingerprint() {
        response.headers_mut().insert(public_url::CLUSTER, fingerprint);
    }
    Ok(Raw(response))
}

async fn ready(call: Call, _: Empty) -> Result<Raw, Error> {
    let reasons = call.app.unready();
    if reasons.is_empty() {
        // The first failure of the mail server reveals that a request has caused a mail.
        let is_hidden = call.app.settings.hides_metrics && call.listener == Listener::Public;
        let warnings = if is_hidden { Vec::new() } else { call.app.warnings() };
        return output::json(&Ready { status: "ready", warnings }).map(Raw);
    }
    let mut response = output::json(&Unready { status: "unready", reasons })?;
    *response.status_mut() = StatusCode::SERVICE_UNAVAILABLE;
    response.headers_mut().insert(http::header::RETRY_AFTER, HeaderValue::from_static("1"));
    Ok(Raw(response))
}

async fn metrics(call: Call, _: Empty) -> Result<Raw, Error> {
    let is_ready = call.app.unready().is_empty();
    metrics::gauge!("janua_ready").set(f64::from(u8::from(is_ready)));
    let mut response = Response::new(Body::from((call.app.services.metrics)()));
    let text = HeaderValue::from_static("text/plain; version=0.0.4; charset=utf-8");
    response.headers_mut().insert(CONTENT_TYPE, text);
    Ok(Raw(response))
}

async fn openapi_json(call: Call, _: Empty) -> Result<Raw, Error> {
    Ok(Raw(call.respond_at_host(&openapi::published(&call.app).await?.json)))
}

async fn openapi_yaml(call: Call, _: Empty) -> Result<Raw, Error> {
    Ok(Raw(call.respond_at_host(&openapi::published(&call.app).await?.yaml)))
}

async fn postman(call: Call, _: Empty) -> Result<Raw, Error> {
    Ok(Raw(call.respond_at_host(&openapi::published(&call.app).await?.postman)))
}

async fn docs(call: Call, _: Empty) -> Result<Raw, Error> {
    let files = swagger_ui().await?;
    let has_console = !call.app.settings.separate_admin;
    let page = if has_console { &files.page } else { &files.page_without_console };
    let mut response = page.respond(&call.headers);
    response
        .headers_mut()
        .insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(PAGE_SECURITY_POLICY));
    Ok(Raw(response))
}

async fn docs_file(call: Call, _: Empty) -> Result<Raw, Error> {
    let files = swagger_ui().await?;
    let name = call.parameters.get("file");
    let found = files.assets.iter().find(|(known, _)| Some(*known) == name);
    let (_, file) = found.ok_or_else(Error::not_found)?;
    Ok(Raw(file.respond(&call.headers)))
}

/// Content security policy of the documentation page. All content comes from this server and
/// nothing is inline, so the page works offline and runs no third-party code. Swagger UI shows an
/// image in a response through a `blob:` URL.
const PAGE_SECURITY_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
    img-src 'self' blob:; connect-src 'self'; base-uri 'none'; form-action 'none'; \
    frame-ancestors 'none'";

const PAGE: &str = include_str!("docs/page.html");

/// Name, media type and content of the files that the page loads, apart from Swagger UI's script.
/// Three are those of the documentation site, so that both have the same look. They are served
/// here too, because a listener without the console does not have that site.
const ASSETS: [(&str, &str, &str); 5] = [
    ("start.js", "text/javascript", include_str!("docs/start.js")),
    ("swagger-ui.css", "text/css", include_str!("docs/swagger-ui.css")),
    ("style.css", "text/css", include_str!("../../console/documentation/style.css")),
    ("scheme.js", "text/javascript", include_str!("../../console/documentation/scheme.js")),
    ("icon.svg", "image/svg+xml", include_str!("../../console/assets/icon.svg")),
];

/// The files of the interactive documentation.
struct SwaggerUi {
    page: Document,
    /// The page without the lines that link to the console or its documentation site.
    page_without_console: Document,
    assets: Vec<(&'static str, Document)>,
}

/// Returns the files. They are compressed on the first call, on a blocking thread.
async fn swagger_ui() -> Result<&'static SwaggerUi, Error> {
    static FILES: LazyLock<SwaggerUi> = LazyLock::new(SwaggerUi::new);
    task::named("API documentation").spawn_blocking(|| &*FILES).await.map_err(|error| {
        Error::internal(format!("the interactive documentation could not be built: {error}"))
    })
}

impl SwaggerUi {
    fn new() -> Self {
        let html = |text: String| Document::new("text/html; charset=utf-8", text.into());
        let lines = PAGE.split_inclusive('\n').filter(|line| !line.contains("href=\"console/"));
        let script = Document::new("text/javascript", asset("swagger-ui-bundle.js"));
        let mut assets = vec![("swagger-ui-bundle.js", script)];
        for (name, media_type, content) in ASSETS {
            assets.push((name, Document::new(media_type, Bytes::from_static(content.as_bytes()))));
        }
        Self { page: html(PAGE.to_owned()), page_without_console: html(lines.collect()), assets }
    }
}

/// Returns a file of Swagger UI. The program contains these files compressed, which saves 3 MB.
fn asset(name: &str) -> Bytes {
    let config = Arc::new(utoipa_swagger_ui::Config::default());
    let mut content = Vec::new();
    match utoipa_swagger_ui::serve(name, config) {
        Ok(Some(file)) if GzDecoder::new(&*file.bytes).read_to_end(&mut content).is_ok() => {
            content.into()
        }
        _ => Bytes::new(),
    }
}
