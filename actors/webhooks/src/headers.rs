//! Headers that the owner of a webhook adds to its deliveries.
//!
//! Invariant: the values appear in no response, event, log line or error. They often are credentials, such as
//! an `Authorization` token, with which a reader could call the receiver.

use std::collections::BTreeMap;

use http::header::{HeaderMap, HeaderName, HeaderValue};
use janua_actors::error::RequestError;
use janua_base::encryption::Key;
use janua_base::secret::Secret;
use janua_webhooks_state::{Header, Webhook, WebhookId};

/// Maximum number of headers of a webhook.
pub const MAX_HEADERS: usize = 20;

/// Maximum size of all names and values, in bytes.
const MAX_BYTES: usize = 8192;

/// Headers that route, frame or sign a delivery, or that name its sender. A final dash marks a prefix.
const RESERVED: [&str; 19] = [
    "connection",
    "content-encoding",
    "content-length",
    "content-type",
    "expect",
    "forwarded",
    "host",
    "keep-alive",
    "proxy-",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
    "webhook-id",
    "webhook-signature",
    "webhook-timestamp",
    "x-forwarded-",
    "x-janua-",
    "x-real-ip",
];

/// Valid headers for a webhook.
#[derive(Debug, Clone, Default)]
pub struct CustomHeaders(Vec<(String, Secret)>);

impl CustomHeaders {
    /// True if there are no headers.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Checks names and values. An error completes a sentence about the field.
    pub fn parse(sent: &BTreeMap<String, String>) -> Result<Self, String> {
        let bytes: usize = sent.iter().map(|(name, value)| name.len() + value.len()).sum();
        if sent.len() > MAX_HEADERS || bytes > MAX_BYTES {
            return Err(format!("must have at most {MAX_HEADERS} entries and {MAX_BYTES} bytes"));
        }
        let mut headers: Vec<(String, Secret)> = Vec::new();
        for (name, value) in sent {
            let Ok(parsed) = HeaderName::try_from(name) else {
                return Err("must have names of HTTP headers as keys".into());
            };
            if is_reserved(&parsed) {
                return Err(format!("must not contain the reserved header {name}"));
            }
            if headers.iter().any(|(other, _)| other.eq_ignore_ascii_case(name)) {
                return Err(format!("must not contain {name} twice"));
            }
            if !value.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
                return Err(format!("must have only printable ASCII characters in {name}"));
            }
            headers.push((name.clone(), Secret::given(value.trim())));
        }
        Ok(Self(headers))
    }

    /// Encrypts the values for their webhook.
    pub(crate) fn encrypt(
        self,
        key: &Key,
        nonce: impl Fn() -> [u8; 12],
        webhook: WebhookId,
    ) -> Result<Vec<Header>, RequestError> {
        let mut headers = Vec::new();
        for (name, value) in self.0 {
            let value =
                key.encrypt(nonce(), &webhook.header_context(&name), value.expose().as_bytes())?;
            headers.push(Header { name, value });
        }
        Ok(headers)
    }
}

/// Decrypts the headers of a webhook, and marks their values as sensitive.
pub(crate) fn decrypt(key: &Key, webhook: &Webhook) -> Result<HeaderMap, RequestError> {
    let mut headers = HeaderMap::new();
    for Header { name, value } in &webhook.headers {
        let value = key.decrypt(&webhook.id.header_context(name), value)?;
        let (Ok(name), Ok(mut value)) = (HeaderName::try_from(name), HeaderValue::try_from(value))
        else {
            return Err(RequestError::unavailable("a stored header is invalid"));
        };
        value.set_sensitive(true);
        headers.insert(name, value);
    }
    Ok(headers)
}

fn is_reserved(name: &HeaderName) -> bool {
    // Servers that follow CGI treat an underscore as a dash.
    let name = name.as_str().replace('_', "-");
    RESERVED.iter().any(|one| name == *one || one.ends_with('-') && name.starts_with(one))
}
