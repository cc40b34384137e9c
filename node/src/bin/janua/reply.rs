//! Typed replies of the API.
//!
//! A command declares a struct with only the fields that it reads. A field that the API can omit, or that the oldest
//! supported node lacks, is an `Option` or has a default. States are text, because a newer node may have further ones.
//!
//! Invariant: in a reply with a one-time secret, every field that is only displayed is optional. Otherwise a
//! missing field would fail the parsing, and the secret would be lost although the node has created it.

use std::ops::Deref;

use reqwest::Response;
use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use crate::failure::{Failure, failed};
use crate::output::printable;

/// A reply, or a part of one, that keeps all its fields for `--json`. It dereferences to `T`.
#[derive(Debug)]
pub struct Reply<T> {
    pub json: Value,
    pub parsed: T,
}

impl<T> Deref for Reply<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.parsed
    }
}

impl<'de, T: DeserializeOwned> Deserialize<'de> for Reply<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let json = Value::deserialize(deserializer)?;
        let parsed = serde_path_to_error::deserialize(&json).map_err(D::Error::custom)?;
        Ok(Self { json, parsed })
    }
}

impl<T> Serialize for Reply<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.json.serialize(serializer)
    }
}

/// Parses the reply to a request for `path`. The failure names the path and the field.
pub fn parse<T: DeserializeOwned>(path: &str, json: Value) -> Result<T, Failure> {
    serde_path_to_error::deserialize(json).map_err(|error| {
        failed(printable(&format!("{path} returned an unexpected reply: {error}")))
    })
}

/// The body of a response.
#[derive(Default, Deserialize)]
pub struct Envelope {
    pub data: Option<Value>,
    pub error: Option<Reply<ApiError>>,
}

impl Envelope {
    /// Reads a response. Any other body, such as the page of a proxy, has neither data nor an error.
    pub async fn read(response: Response) -> Self {
        response.json().await.unwrap_or_default()
    }

    /// Returns the code of the error.
    pub fn code(&self) -> Option<&str> {
        self.error.as_ref()?.code.as_deref()
    }

    /// Returns the invalid fields of the request.
    pub fn details(&self) -> &[Detail] {
        self.error.as_ref().map_or(&[], |error| &error.details)
    }
}

/// The reason for a rejection.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct ApiError {
    code: Option<String>,
    pub message: String,
    details: Vec<Detail>,
}

/// An invalid field of a request.
#[derive(Deserialize)]
pub struct Detail {
    pub field: String,
    pub message: String,
}

/// A reply without data.
#[derive(Deserialize)]
pub struct Done {
    pub message: String,
}

/// A resource of any kind.
#[derive(Deserialize)]
pub struct Resource {
    pub id: String,
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_reply_keeps_the_fields_that_its_type_lacks() {
        let sent = json!({ "id": "usr_1", "later": { "list": [1, null] } });
        let reply: Reply<Resource> = parse("/users/usr_1", sent.clone()).unwrap();
        assert_eq!(reply.id, "usr_1");
        assert_eq!(json!(reply), sent);
    }

    #[test]
    fn an_unexpected_reply_names_the_request_and_the_field() {
        let problem = |sent| match parse::<Reply<Vec<Resource>>>("/users", sent) {
            Err(Failure::Operation(line)) => line,
            _ => panic!("the reply was accepted"),
        };
        assert_eq!(
            problem(json!([{ "id": "usr_1" }, { "userId": "usr_2" }])),
            "/users returned an unexpected reply: [1]: missing field `id`"
        );
        assert!(problem(json!([{ "id": 7 }])).contains("[0].id: invalid type"));
    }
}
