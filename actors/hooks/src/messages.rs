//! The request to a hook, and its response. URLs receive them as JSON, and embedded handlers as values.

use std::fmt;

use janua_hooks_state::Point;
use janua_state::identity::users::MAX_METADATA_BYTES;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value};
use zeroize::Zeroize;

const MAX_MESSAGE_LENGTH: usize = 300;
const MAX_NAME_LENGTH: usize = 100;
const MAX_EXTERNAL_ID_BYTES: usize = 255;

/// The request to a hook.
#[derive(Clone, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Request {
    /// The header `webhook-id`. A repeated attempt has the same one.
    #[serde(skip)]
    pub id: String,
    /// Id of the tenant.
    #[serde(skip)]
    pub tenant: String,
    /// The point at which the hook runs.
    pub point: Point,
    /// The person who registers or logs in.
    pub user: User,
    /// A name of the setting `login.methods`, `invitation` or `connection`.
    pub method: String,
    /// IP address of the person.
    pub ip_address: Option<String>,
    /// The `User-Agent` of the person.
    pub user_agent: Option<String>,
    /// The OpenID client that waits for the login. The session also serves other clients.
    pub client_id: Option<String>,
    /// The password as it was typed, at the point `password`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password: Option<String>,
}

impl Drop for Request {
    fn drop(&mut self) {
        self.password.zeroize();
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Request")
            .field("id", &self.id)
            .field("point", &self.point)
            .finish_non_exhaustive()
    }
}

/// The person whom a request concerns.
#[derive(Debug, Clone, Default, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct User {
    /// Id of the account; `None` for a password without one.
    pub id: Option<String>,
    /// Normalized email address. It may be unverified.
    pub email: Option<String>,
    /// True if the person has proven the address. Grant nothing by the address without it.
    pub email_verified: bool,
    /// Normalized username.
    pub username: Option<String>,
    /// Given name.
    pub first_name: Option<String>,
    /// Family name.
    pub last_name: Option<String>,
    /// At the point `login`: the groups of the tenant with which the session would start.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub group_ids: Vec<String>,
}

/// The response of a hook.
#[derive(Debug, Clone, Deserialize)]
#[serde(tag = "decision", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Response {
    /// The action continues.
    Allow {
        /// A merge patch of the user's `appMetadata`, at the points `registration` and `login`.
        app_metadata: Option<Map<String, Value>>,
        /// The values of a new account, at the point `password`.
        user: Option<FormerUser>,
    },
    /// The action is rejected.
    Deny {
        /// Plain text for the person. It is cut after 300 characters.
        #[serde(default, deserialize_with = "text_or_empty")]
        message: String,
    },
}

/// An account of a former server.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct FormerUser {
    /// Given name.
    pub first_name: Option<String>,
    /// Family name.
    pub last_name: Option<String>,
    /// True if the former server has verified the email address.
    pub email_verified: Option<bool>,
    /// Id at the former server.
    pub external_id: Option<String>,
    /// Custom data that users cannot change.
    pub app_metadata: Option<Map<String, Value>>,
}

impl Response {
    /// Allows the action without further values.
    pub const fn allow() -> Self {
        Self::Allow { app_metadata: None, user: None }
    }

    /// Rejects the action with a message for the person.
    pub fn deny(message: impl Into<String>) -> Self {
        Self::Deny { message: message.into() }
    }

    /// Shortens the message and the names to their limits, and rejects other values that are too large.
    ///
    /// Invariant: the message of a denial is shortened, never rejected. A rejected response counts as a
    /// failure of the hook, so with `onFailure: "allow"` a long message would admit the denied user.
    pub(crate) fn checked(mut self) -> Result<Self, String> {
        match &mut self {
            Self::Deny { message } => make_plain(message, MAX_MESSAGE_LENGTH),
            Self::Allow { app_metadata, user } => {
                let user = user.get_or_insert_default();
                for name in user.first_name.iter_mut().chain(&mut user.last_name) {
                    make_plain(name, MAX_NAME_LENGTH);
                }
                let is_invalid = |id: &String| !(1..=MAX_EXTERNAL_ID_BYTES).contains(&id.len());
                if user.external_id.as_ref().is_some_and(is_invalid) {
                    return Err("user.externalId must have 1 to 255 bytes".into());
                }
                let mut texts =
                    app_metadata.iter().chain(&user.app_metadata).flat_map(serde_json::to_vec);
                if texts.any(|text| text.len() > MAX_METADATA_BYTES) {
                    return Err("appMetadata must have at most 16 KiB".into());
                }
            }
        }
        Ok(self)
    }
}

fn make_plain(text: &mut String, max: usize) {
    *text = text
        .chars()
        .take(max)
        .map(|letter| if letter.is_control() { ' ' } else { letter })
        .collect();
}

fn text_or_empty<'de, D: Deserializer<'de>>(json: D) -> Result<String, D::Error> {
    Ok(Value::deserialize(json)?.as_str().unwrap_or_default().into())
}
