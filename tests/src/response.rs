//! A response of a node, and assertions about it.

use std::collections::BTreeSet;

use janua_http::endpoint::Endpoint;
use reqwest::header::{CONTENT_TYPE, HeaderMap};
use serde_json::{Value, json};

use crate::endpoints;

/// A completely read response.
#[derive(Debug, Clone)]
pub struct Response {
    pub status: u16,
    pub headers: HeaderMap,
    /// The body as text.
    pub text: String,
    /// The body as JSON; null if it is not JSON.
    pub body: Value,
}

impl Response {
    /// Reads a response to its end. Of an event stream, which has no end, it reads the first chunk.
    pub async fn read(mut response: reqwest::Response) -> reqwest::Result<Self> {
        let status = response.status().as_u16();
        let headers = response.headers().clone();
        let text = if headers.get(CONTENT_TYPE).is_some_and(|value| value == "text/event-stream") {
            let chunk = response.chunk().await?.unwrap_or_default();
            String::from_utf8_lossy(&chunk).into_owned()
        } else {
            response.text().await?
        };
        let body = serde_json::from_str(&text).unwrap_or_default();
        Ok(Self { status, headers, text, body })
    }

    /// Returns the size of the head in HTTP/1.1, with the longest status line and `Connection`.
    pub fn head_bytes(&self) -> usize {
        let lines = self.headers.iter().map(|(name, value)| name.as_str().len() + value.len() + 4);
        "HTTP/1.1 307 Temporary Redirect\r\nconnection: close\r\n\r\n".len() + lines.sum::<usize>()
    }

    /// Returns a header, or an empty text if it is missing.
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }

    /// Returns `data` of the envelope.
    pub fn data(&self) -> &Value {
        &self.body["data"]
    }

    /// Returns a text in `data`, for example `session.accessToken`.
    #[track_caller]
    pub fn text_of(&self, path: &str) -> String {
        let value = path.split('.').fold(self.data(), |value, name| &value[name]);
        let text = value.as_str();
        text.unwrap_or_else(|| panic!("no text at data.{path}: {}", self.text)).to_owned()
    }

    /// Returns `error.code` of the envelope, or an empty text.
    pub fn code(&self) -> &str {
        self.body["error"]["code"].as_str().unwrap_or_default()
    }

    /// Asserts the status of a SCIM response, and its media type.
    #[track_caller]
    pub fn expect_status(self, status: u16) -> Self {
        assert_eq!(self.status, status, "{}", self.text);
        if !self.text.is_empty() {
            assert_eq!(self.header("content-type"), "application/scim+json", "{}", self.text);
        }
        self
    }

    /// Asserts the status of a response with any content.
    #[track_caller]
    pub fn expect_http(self, status: u16) -> Self {
        assert_eq!(self.status, status, "{}", self.text);
        self
    }

    /// Asserts a successful response with this status.
    #[track_caller]
    pub fn expect_ok(self, status: u16) -> Self {
        assert_eq!(self.status, status, "{}", self.text);
        assert_eq!(self.body["success"], true, "{}", self.text);
        assert!(self.body.get("error").is_none(), "{}", self.text);
        self
    }

    /// Asserts an error response with this status and code, and with all common fields of errors.
    #[track_caller]
    pub fn expect_error(self, status: u16, code: &str) -> Self {
        assert_eq!((self.status, self.code()), (status, code), "{}", self.text);
        assert_eq!(self.body["success"], false, "{}", self.text);
        assert!(self.body.get("data").is_none(), "{}", self.text);
        let message = self.body["error"]["message"].as_str().unwrap_or_default();
        assert!(!message.is_empty(), "a no must say what to do: {}", self.text);
        assert!(self.header("x-request-id").starts_with("req_"), "{:?}", self.headers);
        self
    }

    /// Asserts an error response in the form of SCIM (RFC 7644 §3.12). Many errors have no type: an empty text.
    #[track_caller]
    pub fn expect_scim_error(self, status: u16, scim_type: &str) -> Self {
        assert_eq!(self.status, status, "{}", self.text);
        assert_eq!(self.header("content-type"), "application/scim+json", "{}", self.text);
        let schemas = json!(["urn:ietf:params:scim:api:messages:2.0:Error"]);
        assert_eq!(self.body["schemas"], schemas, "{}", self.text);
        assert_eq!(self.body["status"], status.to_string(), "{}", self.text);
        assert_eq!(self.body["scimType"].as_str().unwrap_or_default(), scim_type, "{}", self.text);
        self
    }

    /// Asserts the error response of an endpoint. Errors of SCIM have no code.
    #[track_caller]
    pub fn expect_error_of(self, endpoint: &Endpoint, status: u16, code: &str) -> Self {
        if endpoints::is_scim(endpoint) {
            self.expect_scim_error(status, "")
        } else {
            self.expect_error(status, code)
        }
    }

    /// Returns the fields in `error.details`.
    pub fn fields_at_fault(&self) -> BTreeSet<&str> {
        let details = self.body["error"]["details"].as_array();
        details.into_iter().flatten().filter_map(|detail| detail["field"].as_str()).collect()
    }
}

/// Asserts the exact field names of an object. A missing field breaks clients, an additional one
/// may leak data.
#[track_caller]
pub fn has_exactly(object: &Value, names: &[&str]) {
    let object = object.as_object().unwrap_or_else(|| panic!("not an object: {object}"));
    let found: BTreeSet<_> = object.keys().map(String::as_str).collect();
    let wanted: BTreeSet<_> = names.iter().copied().collect();
    assert_eq!(found, wanted);
}

/// Converts a time of the API (RFC 3339 in UTC, ending in `Z`) to Unix seconds.
#[track_caller]
pub fn unix_seconds(value: &Value) -> i64 {
    let text = value.as_str().unwrap_or_else(|| panic!("not a time: {value}"));
    assert!(text.ends_with('Z'), "{text} does not end in Z");
    let format = &time::format_description::well_known::Rfc3339;
    let time = time::OffsetDateTime::parse(text, format);
    time.unwrap_or_else(|error| panic!("{text}: {error}")).unix_timestamp()
}
