//! A protocol that another crate defines, in the style of an OAuth 2.0 token endpoint (RFC 6749).

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use http::Request;
use http::request::Builder;
use janua_http::app::App;
use janua_http::call::Call;
use janua_http::caller::{Caller, Client, ClientRequest};
use janua_http::capability::Capability;
use janua_http::endpoint::protocol::{ClientScheme, Protocol};
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Code, Error};
use janua_http::limits::Bucket;
use janua_http::limits::key::{Key, Network};
use janua_http::limits::rate::Rate;
use janua_http::request::input::{FORM, Input, RawRequest, Schemas};
use janua_http::request::request_head::RequestHead;
use janua_http::response::output::{self, Raw, Response};
use janua_state::frame::authorization::Principal;
use serde_json::json;
use utoipa::openapi::request_body::RequestBody;
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityScheme};

use crate::support::{TestResponse, send};
use crate::test_server::TestServer;

/// The credentials `app:secret`, as a header and as a form.
const BASIC: &str = "Basic YXBwOnNlY3JldA==";
const FIELDS: &str = "client_id=app&client_secret=secret";

const BUCKET: Bucket =
    Bucket { name: "example", default_rate: Rate::new(2, Duration::from_secs(3600)) };

struct Example;

impl Protocol for Example {
    fn name(&self) -> &'static str {
        "example"
    }

    fn prefix(&self) -> Option<&'static str> {
        Some("/example/")
    }

    fn has_credentials_in_body(&self) -> bool {
        true
    }

    fn authenticate<'a>(&self, request: ClientRequest<'a>) -> BoxFuture<'a, Result<Caller, Error>> {
        Box::pin(async move {
            let has_header = request.headers.get("authorization").is_some_and(|one| one == BASIC);
            if !has_header && request.body != FIELDS.as_bytes() {
                return Err(Error::invalid_token());
            }
            request.accept(request.tenant().await?, Arc::new(Application)).await
        })
    }

    fn error_response(
        &self,
        _: &App,
        _: Option<&Endpoint>,
        _: &RequestHead,
        error: Error,
    ) -> Response {
        let is_client = error.code() == Code::InvalidToken;
        let name = if is_client { "invalid_client" } else { "invalid_request" };
        let mut response = error.into_response();
        *response.body_mut() = json!({ "error": name }).to_string().into();
        response
    }

    fn client_scheme(&self) -> Option<ClientScheme> {
        let scheme = SecurityScheme::Http(Http::new(HttpAuthScheme::Basic));
        Some(ClientScheme { name: "clientSecret", credential: "the secret of a client", scheme })
    }
}

struct Application;

impl Client for Application {
    fn name(&self) -> String {
        "example app".into()
    }

    fn rate_limit_key(&self, _: Network) -> Key {
        Key::Client([1; 16])
    }

    fn principal(&self) -> Principal {
        Principal::Anonymous
    }
}

/// The text of a form.
struct FormText(String);

impl Input for FormText {
    const TAKES_BODY: bool = true;
    const MEDIA_TYPES: &'static [&'static str] = &[FORM];

    fn decode(_: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        Ok(Self(String::from_utf8_lossy(body).into()))
    }

    fn describe(_: &mut Schemas) -> Option<RequestBody> {
        None
    }
}

async fn issue(call: Call, FormText(form): FormText) -> Result<Raw, Error> {
    output::json(&json!({ "client": call.caller.name(), "form": form })).map(Raw)
}

async fn server() -> TestServer {
    let token = post("/example/token", Access::Client, Limit::Clients(&BUCKET), issue);
    TestServer::with_extension(Capability::new(vec![token.with_protocol(&Example)])).await
}

fn token_request() -> Builder {
    Request::post("/example/token").header("content-type", FORM)
}

#[track_caller]
fn expect_error(response: &TestResponse, status: u16, name: &str) {
    assert_eq!((response.status, response.json()), (status, json!({ "error": name })));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_protocol_authenticates_its_clients_and_counts_them_in_its_bucket() {
    let server = server().await;
    let by_header = send(&server.app, token_request().header("authorization", BASIC), "a=1").await;
    assert_eq!(by_header.json(), json!({ "client": "example app", "form": "a=1" }));
    assert_eq!(by_header.header("x-ratelimit-bucket"), "example");
    let by_form = send(&server.app, token_request(), FIELDS).await;
    assert_eq!(by_form.json(), json!({ "client": "example app", "form": FIELDS }));
    assert_eq!(send(&server.app, token_request(), FIELDS).await.status, 429);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_protocol_formats_all_errors_below_its_prefix() {
    let server = server().await;
    let app = &server.app;
    expect_error(&send(app, token_request(), "client_id=app").await, 401, "invalid_client");
    expect_error(&send(app, Request::get("/example/token"), "").await, 405, "invalid_request");
    expect_error(&send(app, Request::get("/example/other"), "").await, 404, "invalid_request");
    send(app, Request::get("/other"), "").await.expect_error(404, "resource_not_found");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_api_document_has_the_security_scheme_of_a_protocol() {
    let server = server().await;
    let document = send(&server.app, Request::get("/openapi.json"), "").await.json();
    assert_eq!(document["components"]["securitySchemes"]["clientSecret"]["scheme"], "basic");
    let operation = &document["paths"]["/example/token"]["post"];
    assert_eq!(operation["security"], json!([{ "clientSecret": [] }]));
}
