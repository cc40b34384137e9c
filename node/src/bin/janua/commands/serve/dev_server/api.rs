//! A client for the REST API of this process.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE, HOST};
use http::request::Builder;
use http::{Method, Request};
use http_body_util::{BodyExt, Full};
use janua::Node;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tower_service::Service as _;

use crate::reply::Envelope;

/// The credential of all requests of a client.
#[derive(Clone, Copy)]
pub enum Credential<'a> {
    SecretKey(&'a str),
    OperatorToken(&'a str),
}

/// A client that needs no connection.
pub struct Api<'a> {
    pub node: &'a Node,
    pub credential: Credential<'a>,
}

impl Api<'_> {
    /// Returns a client for the tenant of a secret key.
    pub fn with_key<'a>(&'a self, secret_key: &'a str) -> Api<'a> {
        Api { node: self.node, credential: Credential::SecretKey(secret_key) }
    }

    /// Sends a JSON body, or none for `null`.
    pub async fn call(&self, method: Method, path: &str, body: Value) -> Result<Value, String> {
        let request =
            Request::builder().method(method).uri(path).header(CONTENT_TYPE, "application/json");
        self.send(request, if body.is_null() { String::new() } else { body.to_string() }).await
    }

    /// Sends a request like `call`, and parses `data` of the response.
    pub async fn fetch<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        body: Value,
    ) -> Result<T, String> {
        serde_path_to_error::deserialize(self.call(method, path, body).await?)
            .map_err(|error| format!("{path} returned an unexpected reply: {error}"))
    }

    /// Imports one user for each line of JSON.
    pub async fn import_users(&self, lines: String) -> Result<(), String> {
        let import = Request::post("/users/import").header(CONTENT_TYPE, "application/x-ndjson");
        self.send(import, lines).await.map(drop)
    }

    /// Returns `data` of the response, or its error with the path.
    pub async fn send(&self, request: Builder, body: String) -> Result<Value, String> {
        let service = self.node.service::<Arc<SocketAddr>>();
        let (mut service, request) = match self.credential {
            Credential::SecretKey(key) => (service, request.header("X-API-Key", key)),
            Credential::OperatorToken(token) => {
                (service.into_local(), request.header(AUTHORIZATION, format!("Bearer {token}")))
            }
        };
        let request = request
            .header(HOST, "localhost")
            .extension(Arc::new(SocketAddr::from((Ipv4Addr::LOCALHOST, 0))))
            .body(Full::new(Bytes::from(body)))
            .map_err(|error| error.to_string())?;
        let path = request.uri().path().to_owned();
        let Ok(response) = service.call(request).await;
        let is_success = response.status().is_success();
        let body = response.into_body().collect().await.map_err(|error| error.to_string())?;
        let answer: Envelope = serde_json::from_slice(&body.to_bytes()).unwrap_or_default();
        if is_success {
            Ok(answer.data.unwrap_or_default())
        } else {
            Err(format!("{path} returned {}", json!(answer.error)))
        }
    }
}
