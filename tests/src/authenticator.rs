//! A software authenticator from 1Password, which shares no code with the server. It creates
//! passkeys and signs challenges like a browser. For attacks it signs data that no browser would.

use std::future::Future;
use std::pin::Pin;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use passkey::authenticator::{Authenticator as Device, UiHint, UserCheck, UserValidationMethod};
use passkey::client::{Client, DefaultClientData};
use passkey::crypto::rust_crypto::RustCryptoBackend;
use passkey::types::Passkey;
use passkey::types::ctap2::{Aaguid, Ctap2Error, get_assertion};
use passkey::types::webauthn::{CredentialCreationOptions, CredentialRequestOptions};
use reqwest::Url;
use serde_json::{Value, json};

use crate::node::Api;
use crate::response::Response;
use crate::users::Session;

/// Origin of the ceremonies of a node with default settings.
pub const ORIGIN: &str = "http://localhost:3000";

/// The owner of the authenticator, who confirms every request and is always verified.
struct Owner;

impl UserValidationMethod for Owner {
    type PasskeyItem = Passkey;

    fn check_user<'a, 'life0, 'async_trait>(
        &'life0 self,
        _: UiHint<'a, Passkey>,
        presence: bool,
        verification: bool,
    ) -> Pin<Box<dyn Future<Output = Result<UserCheck, Ctap2Error>> + Send + 'async_trait>>
    where
        'a: 'async_trait,
        'life0: 'async_trait,
        Self: 'async_trait,
    {
        Box::pin(async move { Ok(UserCheck { presence, verification }) })
    }

    fn is_presence_enabled(&self) -> bool {
        true
    }

    fn is_verification_enabled(&self) -> Option<bool> {
        Some(true)
    }
}

/// Manipulated data that an authenticator signs.
pub struct Forgery<'a> {
    /// Origin of the ceremony.
    pub origin: &'a str,
    /// Id of the relying party.
    pub rp_id: &'a str,
    /// Type of the ceremony.
    pub kind: &'a str,
    /// True if the ceremony took place in a frame of another site.
    pub cross_origin: bool,
}

impl Default for Forgery<'_> {
    fn default() -> Self {
        Self { origin: ORIGIN, rp_id: "localhost", kind: "webauthn.get", cross_origin: false }
    }
}

/// An authenticator that holds one passkey and counts its signatures.
#[derive(Clone, Default)]
pub struct Authenticator {
    passkey: Option<Passkey>,
}

impl Authenticator {
    /// Creates an authenticator without a passkey.
    pub fn new() -> Self {
        Self::default()
    }

    fn device(&self) -> Device<Option<Passkey>, Owner, RustCryptoBackend> {
        let aaguid = Aaguid::new_empty();
        let mut device = Device::new(aaguid, self.passkey.clone(), Owner, RustCryptoBackend);
        device.set_make_credentials_with_signature_counter(true);
        device
    }

    /// Creates a passkey like a browser at `origin`.
    pub async fn create_passkey_at(&mut self, origin: &str, options: &Value) -> Value {
        let mut browser = Client::new(self.device()).allows_insecure_localhost(true);
        let options: CredentialCreationOptions =
            serde_json::from_value(json!({ "publicKey": options })).expect("creation options");
        let origin = Url::parse(origin).expect("an origin");
        let made = browser.register(&origin, options, DefaultClientData).await;
        let made = made.expect("a passkey is made");
        self.passkey = browser.authenticator().store().clone();
        json!({
            "id": made.id,
            "rawId": encoded(&made.raw_id),
            "response": {
                "attestationObject": encoded(&made.response.attestation_object),
                "clientDataJSON": encoded(&made.response.client_data_json),
                "transports": ["internal", "hybrid"],
            },
            "type": "public-key",
        })
    }

    /// Creates a passkey.
    pub async fn create_passkey(&mut self, options: &Value) -> Value {
        self.create_passkey_at(ORIGIN, options).await
    }

    /// Creates a passkey with the id of another one (WebAuthn lets authenticators choose it).
    pub async fn create_passkey_with_id(&mut self, options: &Value, id: &Value) -> Value {
        let mut made = self.create_passkey(options).await;
        let own = decoded(&made["rawId"]);
        put(&mut made, &own, &decoded(id));
        (made["id"], made["rawId"]) = (id.clone(), id.clone());
        made
    }

    /// Creates a passkey for another relying party than the requesting one.
    pub async fn create_passkey_for(&mut self, rp_id: &str, options: &Value) -> Value {
        let mut made = self.create_passkey(options).await;
        put(&mut made, &sha256(b"localhost"), &sha256(rp_id.as_bytes()));
        made
    }

    /// Creates a passkey that is eligible for backups in later signatures and not yet here, or the
    /// reverse.
    pub async fn create_passkey_with_other_eligibility(&mut self, options: &Value) -> Value {
        let mut made = self.create_passkey(options).await;
        let mut own = sha256(b"localhost");
        let object = decoded(&made["response"]["attestationObject"]);
        let at = object.windows(own.len()).position(|window| window == own).expect("the bytes");
        own.push(object[at + own.len()]);
        let mut other = own.clone();
        let flags = other.last_mut().expect("the flags");
        // Only an eligible passkey can have a backup.
        *flags = if *flags & 0x08 == 0 { *flags | 0x08 } else { *flags & !0x18 };
        put(&mut made, &own, &other);
        made
    }

    /// Signs a challenge like a browser at `origin`.
    pub async fn sign_at(&mut self, origin: &str, options: &Value) -> Value {
        let mut browser = Client::new(self.device()).allows_insecure_localhost(true);
        let options: CredentialRequestOptions =
            serde_json::from_value(json!({ "publicKey": options })).expect("request options");
        let origin = Url::parse(origin).expect("an origin");
        let signed = browser.authenticate(&origin, options, DefaultClientData).await;
        let signed = signed.expect("a challenge is signed");
        self.passkey = browser.authenticator().store().clone();
        json!({
            "id": signed.id,
            "rawId": encoded(&signed.raw_id),
            "response": {
                "authenticatorData": encoded(&signed.response.authenticator_data),
                "clientDataJSON": encoded(&signed.response.client_data_json),
                "signature": encoded(&signed.response.signature),
                "userHandle": signed.response.user_handle.as_ref().map(|handle| encoded(handle)),
            },
            "type": "public-key",
        })
    }

    /// Signs a challenge.
    pub async fn sign(&mut self, options: &Value) -> Value {
        self.sign_at(ORIGIN, options).await
    }

    /// Signs data that no browser would sign.
    pub async fn forge(&mut self, options: &Value, forgery: Forgery<'_>) -> Value {
        let mut device = self.device();
        let client_data = json!({
            "type": forgery.kind,
            "challenge": options["challenge"],
            "origin": forgery.origin,
            "crossOrigin": forgery.cross_origin,
        });
        let client_data = client_data.to_string();
        let request = get_assertion::Request {
            rp_id: forgery.rp_id.into(),
            client_data_hash: sha256(client_data.as_bytes()).into(),
            allow_list: None,
            extensions: None,
            options: get_assertion::Options { up: true, uv: true },
            pin_auth: None,
            pin_protocol: None,
        };
        let signed = device.get_assertion(request).await.expect("a challenge is signed");
        self.passkey = device.store().clone();
        let passkey = self.passkey.as_ref().expect("a passkey");
        json!({
            "id": encoded(&passkey.credential_id),
            "rawId": encoded(&passkey.credential_id),
            "response": {
                "authenticatorData": encoded(&signed.auth_data.to_vec()),
                "clientDataJSON": encoded(client_data.as_bytes()),
                "signature": encoded(&signed.signature),
                "userHandle": passkey.user_handle.as_ref().map(|handle| encoded(handle)),
            },
            "type": "public-key",
        })
    }

    /// Removes the user handle, like authenticators without discoverable credentials.
    pub fn remove_user_handle(&mut self) {
        self.passkey.as_mut().expect("a passkey").user_handle = None;
    }
}

/// Replaces bytes of the attestation; no signature protects them (attestation is `none`).
fn put(made: &mut Value, own: &[u8], other: &[u8]) {
    assert_eq!(own.len(), other.len());
    let mut object = decoded(&made["response"]["attestationObject"]);
    let at = object.windows(own.len()).position(|window| window == own).expect("the bytes");
    object.splice(at..at + own.len(), other.iter().copied());
    made["response"]["attestationObject"] = encoded(&object).into();
}

fn decoded(text: &Value) -> Vec<u8> {
    URL_SAFE_NO_PAD.decode(text.as_str().expect("a text")).expect("base64url")
}

fn encoded(bytes: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

fn sha256(bytes: &[u8]) -> Vec<u8> {
    janua_base::secret::SecretHash::of_bytes(bytes).0.to_vec()
}

impl Session {
    /// Starts the registration of a passkey.
    pub async fn begin_passkey_registration(&self) -> Value {
        let begun = self.post("/auth/passkeys/register/begin", json!({})).await.expect_ok(200);
        begun.data().clone()
    }

    /// Completes the registration of a passkey.
    pub async fn complete_passkey_registration(&self, credential: Value) -> Response {
        self.post("/auth/passkeys/register/complete", credential).await
    }

    /// Registers a passkey successfully; returns its authenticator and its id.
    pub async fn register_passkey(&self) -> (Authenticator, String) {
        let mut authenticator = Authenticator::new();
        let credential =
            authenticator.create_passkey(&self.begin_passkey_registration().await).await;
        let answer = self.complete_passkey_registration(credential).await.expect_ok(201);
        (authenticator, answer.text_of("credentialId"))
    }
}

impl Api {
    /// Starts a login with a passkey.
    pub async fn begin_passkey_login(&self, body: Value) -> Value {
        let begun = self.post("/auth/passkeys/authenticate/begin", body).await.expect_ok(200);
        begun.data().clone()
    }

    /// Completes a login with a signed challenge.
    pub async fn complete_passkey_login(&self, credential: Value) -> Response {
        self.post("/auth/passkeys/authenticate/complete", credential).await
    }
}
