//! Signatures of deliveries: those of the API reference, and those of the specification Standard Webhooks.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::header::{CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use janua_base::encryption::Key;
use janua_base::ids::EventId;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_services::outbound;
use janua_webhooks_state::Webhook;
use subtle::ConstantTimeEq;

use janua_actors::error::RequestError;
use janua_actors::proposal::text;

/// Prefix of a secret whose rest is base64.
const PREFIX: &str = "whsec_";

const SIGNATURE: HeaderName = HeaderName::from_static("x-janua-signature");
const TIMESTAMP: HeaderName = HeaderName::from_static("x-janua-timestamp");
const STANDARD_ID: HeaderName = HeaderName::from_static("webhook-id");
const STANDARD_TIMESTAMP: HeaderName = HeaderName::from_static("webhook-timestamp");
const STANDARD_SIGNATURE: HeaderName = HeaderName::from_static("webhook-signature");

/// The valid secrets of a webhook, the current one first.
pub(crate) struct Secrets(Vec<Secret>);

/// Generates a secret from 32 random bytes.
pub(crate) fn generate(random: &[u8; 32]) -> Secret {
    Secret::given(&format!("{PREFIX}{}", STANDARD.encode(random)))
}

impl Secrets {
    /// Decrypts the secrets that are valid at this time.
    pub fn decrypt(key: &Key, webhook: &Webhook, now: Timestamp) -> Result<Self, RequestError> {
        let previous = webhook.previous_secret.iter().filter(|(_, expires)| *expires > now);
        let encrypted = [&webhook.secret].into_iter().chain(previous.map(|(secret, _)| secret));
        let context = webhook.id.secret_context();
        let secrets = encrypted.map(|secret| text(key.decrypt(&context, &secret.encrypted)?));
        secrets.collect::<Result<_, _>>().map(Self)
    }

    /// The headers of a delivery. `X-Janua-Signature` uses the current secret. `webhook-signature` has one signature for
    /// each valid secret, so that a receiver can replace its secret at any time during a rotation.
    pub fn headers(
        &self,
        event: EventId,
        timestamp: u64,
        body: &str,
    ) -> Result<HeaderMap, RequestError> {
        let current =
            self.0.first().map(|secret| sign(secret, timestamp, body)).unwrap_or_default();
        let signatures = self.0.iter().map(|secret| {
            outbound::standard_signature(secret, &event.to_string(), timestamp, body)
        });
        let signatures = signatures.collect::<Vec<_>>().join(" ");
        let value = |text: String| {
            HeaderValue::try_from(text)
                .map_err(|error| RequestError::unavailable(error.to_string()))
        };
        Ok(HeaderMap::from_iter([
            (CONTENT_TYPE, HeaderValue::from_static("application/json")),
            (SIGNATURE, value(current)?),
            (TIMESTAMP, HeaderValue::from(timestamp)),
            (STANDARD_ID, value(event.to_string())?),
            (STANDARD_TIMESTAMP, HeaderValue::from(timestamp)),
            (STANDARD_SIGNATURE, value(signatures)?),
        ]))
    }

    /// True if `X-Janua-Signature` was created with one of the secrets.
    pub fn verify(&self, signature: &str, timestamp: u64, body: &str) -> bool {
        let is_equal = |secret: &Secret| {
            bool::from(sign(secret, timestamp, body).as_bytes().ct_eq(signature.as_bytes()))
        };
        self.0.iter().any(is_equal)
    }
}

/// Value of `X-Janua-Signature`. Its key is the whole text of the secret.
fn sign(secret: &Secret, timestamp: u64, body: &str) -> String {
    outbound::signature(secret.expose().as_bytes(), timestamp, body)
}

#[cfg(test)]
mod tests {
    use janua_base::encryption::mac;

    use super::*;

    #[test]
    fn both_schemes_sign_with_their_own_form_of_the_secret() {
        let secrets = Secrets(vec![generate(&[7; 32]), Secret::given("whsec_abc123...")]);
        let event = EventId::new(1, 1);
        let headers = secrets.headers(event, 1_736_937_000, "{}").expect("headers");
        let header = |name: &HeaderName| headers[name].to_str().expect("text").to_owned();
        assert!(secrets.verify(&header(&SIGNATURE), 1_736_937_000, "{}"));
        assert!(!secrets.verify(&header(&SIGNATURE), 1_736_937_001, "{}"));
        let message = format!("{event}.1736937000.{{}}");
        let expected = [&[7; 32][..], b"whsec_abc123..."]
            .map(|key| format!("v1,{}", STANDARD.encode(mac(key, message.as_bytes()))));
        assert_eq!(header(&STANDARD_SIGNATURE), expected.join(" "));
        assert_eq!(header(&STANDARD_ID), event.to_string());
    }
}
