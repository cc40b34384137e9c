//! A software authenticator (WebAuthn §6) that shares no code with the server. It creates passkeys and
//! signs challenges like a browser. For attacks it signs data that no browser would.
//! `tests/browser` uses the authenticator of Chromium.

use std::collections::BTreeMap;
use std::sync::Arc;

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_cbor_2::Value as Cbor;
use serde_json::{Value, json};

use crate::node::Api;
use crate::response::Response;
use crate::users::Session;

/// Origin of the ceremonies of a node with default settings.
pub const ORIGIN: &str = "http://localhost:3000";

// Flags of the authenticator data (WebAuthn §6.1).
const USER_PRESENT: u8 = 0x01;
const USER_VERIFIED: u8 = 0x04;
const BACKUP_ELIGIBLE_AND_DONE: u8 = 0x18;
const HAS_CREDENTIAL: u8 = 0x40;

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

impl Forgery<'_> {
    fn client_data(&self, options: &Value) -> Vec<u8> {
        let data = json!({
            "type": self.kind,
            "challenge": options["challenge"],
            "origin": self.origin,
            "crossOrigin": self.cross_origin,
        });
        data.to_string().into_bytes()
    }

    fn authenticator_data(&self, flags: u8, signatures: u32) -> Vec<u8> {
        [&sha256(self.rp_id.as_bytes())[..], &[USER_PRESENT | flags], &signatures.to_be_bytes()]
            .concat()
    }
}

#[derive(Clone)]
struct Passkey {
    id: Vec<u8>,
    key: Arc<EcdsaKeyPair>,
    user_handle: Value,
    signatures: u32,
}

impl Passkey {
    /// Returns the attested credential data (WebAuthn §6.5.1), with the key as in RFC 9053 §7.1.1.
    fn attested(&self, aaguid: [u8; 16], id: &[u8]) -> Vec<u8> {
        let (x, y) = self.key.public_key().as_ref()[1..].split_at(32);
        let ec2 = Cbor::Integer(2);
        let es256 = Cbor::Integer(-7);
        let p256 = Cbor::Integer(1);
        let x = Cbor::Bytes(x.into());
        let y = Cbor::Bytes(y.into());
        let key = [(1, ec2), (3, es256), (-1, p256), (-2, x), (-3, y)];
        let key = cbor_map(key.map(|(label, value)| (Cbor::Integer(label), value)));
        let length = u16::try_from(id.len()).expect("a short id").to_be_bytes();
        [&aaguid[..], &length, id, &key].concat()
    }
}

/// An authenticator that holds one passkey and counts its signatures.
#[derive(Clone, Default)]
pub struct Authenticator {
    passkey: Option<Passkey>,
    /// Identifier of the model; zeros for an anonymous one.
    aaguid: [u8; 16],
}

impl Authenticator {
    /// Creates an authenticator without a passkey.
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates an authenticator that reports its model, such as `bada5566-a7aa-401f-bd96-45619a55120d`.
    pub fn with_aaguid(aaguid: &str) -> Self {
        let aaguid = u128::from_str_radix(&aaguid.replace('-', ""), 16).expect("a UUID");
        Self { passkey: None, aaguid: aaguid.to_be_bytes() }
    }

    /// Returns the passkey with its private key, for a fixture.
    pub fn save(&self) -> Value {
        let passkey = self.passkey.as_ref().expect("a passkey");
        let key = passkey.key.to_pkcs8v1().expect("a document");
        json!({ "key": key.as_ref(), "userHandle": passkey.user_handle, "signatures": passkey.signatures })
    }

    /// Creates an authenticator from the result of [`Self::save`].
    pub fn load(saved: &Value) -> Self {
        let key: Vec<u8> = serde_json::from_value(saved["key"].clone()).expect("bytes");
        let key = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_ASN1_SIGNING, &key).expect("a key");
        let passkey = Passkey {
            id: sha256(key.public_key().as_ref())[..16].into(),
            key: Arc::new(key),
            user_handle: saved["userHandle"].clone(),
            signatures: serde_json::from_value(saved["signatures"].clone()).expect("a number"),
        };
        Self { passkey: Some(passkey), ..Self::default() }
    }

    /// Creates a passkey with the attestation `none`. `id` replaces its id in the response.
    fn create(
        &mut self,
        options: &Value,
        ceremony: Forgery<'_>,
        id: Option<Vec<u8>>,
        backup_flags: u8,
    ) -> Value {
        let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).expect("a key");
        let passkey = Passkey {
            id: sha256(key.public_key().as_ref())[..16].into(),
            key: Arc::new(key),
            user_handle: options["user"]["id"].clone(),
            signatures: 0,
        };
        let id = id.unwrap_or_else(|| passkey.id.clone());
        let ceremony = Forgery { kind: "webauthn.create", ..ceremony };
        let verification = verification_flag(&options["authenticatorSelection"]);
        let mut data = ceremony.authenticator_data(HAS_CREDENTIAL | verification | backup_flags, 0);
        data.extend(passkey.attested(self.aaguid, &id));
        self.passkey = Some(passkey);
        let attestation = [
            ("fmt", Cbor::Text("none".into())),
            ("attStmt", Cbor::Map(BTreeMap::new())),
            ("authData", Cbor::Bytes(data)),
        ];
        let attestation = attestation.map(|(name, value)| (Cbor::Text(name.into()), value));
        json!({
            "id": encoded(&id),
            "rawId": encoded(&id),
            "response": {
                "attestationObject": encoded(&cbor_map(attestation)),
                "clientDataJSON": encoded(&ceremony.client_data(options)),
                "transports": ["internal", "hybrid"],
            },
            "type": "public-key",
        })
    }

    /// Creates a passkey like a browser at `origin`.
    pub fn create_passkey_at(&mut self, origin: &str, options: &Value) -> Value {
        let rp_id = options["rp"]["id"].as_str().expect("a relying party");
        let ceremony = Forgery { origin, rp_id, ..Forgery::default() };
        self.create(options, ceremony, None, BACKUP_ELIGIBLE_AND_DONE)
    }

    /// Creates a passkey.
    pub fn create_passkey(&mut self, options: &Value) -> Value {
        self.create_passkey_at(ORIGIN, options)
    }

    /// Creates a passkey with the id of another one (WebAuthn lets authenticators choose it).
    pub fn create_passkey_with_id(&mut self, options: &Value, id: &Value) -> Value {
        self.create(options, Forgery::default(), Some(decoded(id)), BACKUP_ELIGIBLE_AND_DONE)
    }

    /// Creates a passkey for another relying party than the requesting one.
    pub fn create_passkey_for(&mut self, rp_id: &str, options: &Value) -> Value {
        let ceremony = Forgery { rp_id, ..Forgery::default() };
        self.create(options, ceremony, None, BACKUP_ELIGIBLE_AND_DONE)
    }

    /// Creates a passkey that is eligible for backups in later signatures, and not yet here.
    pub fn create_passkey_with_other_eligibility(&mut self, options: &Value) -> Value {
        self.create(options, Forgery::default(), None, 0)
    }

    /// Signs a challenge like a browser at `origin`.
    pub fn sign_at(&mut self, origin: &str, options: &Value) -> Value {
        let id = encoded(&self.passkey.as_ref().expect("a passkey").id);
        let allowed = options["allowCredentials"].as_array().map_or(&[][..], Vec::as_slice);
        let is_allowed = allowed.is_empty() || allowed.iter().any(|one| one["id"] == id);
        assert!(is_allowed, "a browser would not offer this passkey");
        let rp_id = options["rpId"].as_str().expect("a relying party");
        self.forge(options, Forgery { origin, rp_id, ..Forgery::default() })
    }

    /// Signs a challenge.
    pub fn sign(&mut self, options: &Value) -> Value {
        self.sign_at(ORIGIN, options)
    }

    /// Signs data that no browser would sign.
    pub fn forge(&mut self, options: &Value, forgery: Forgery<'_>) -> Value {
        let passkey = self.passkey.as_mut().expect("a passkey");
        passkey.signatures += 1;
        let flags = verification_flag(options) | BACKUP_ELIGIBLE_AND_DONE;
        let data = forgery.authenticator_data(flags, passkey.signatures);
        let client_data = forgery.client_data(options);
        let signed = [data.clone(), sha256(&client_data)].concat();
        let signature = passkey.key.sign(&SystemRandom::new(), &signed).expect("a signature");
        json!({
            "id": encoded(&passkey.id),
            "rawId": encoded(&passkey.id),
            "response": {
                "authenticatorData": encoded(&data),
                "clientDataJSON": encoded(&client_data),
                "signature": encoded(signature.as_ref()),
                "userHandle": passkey.user_handle,
            },
            "type": "public-key",
        })
    }

    /// Returns the id and the public key of the passkey, as a relying party stores them.
    pub fn public_parts(&self) -> [Vec<u8>; 2] {
        let passkey = self.passkey.as_ref().expect("a passkey");
        [passkey.id.clone(), passkey.attested(self.aaguid, &[]).split_off(18)]
    }

    /// Removes the user handle, like authenticators without discoverable credentials.
    pub fn remove_user_handle(&mut self) {
        self.passkey.as_mut().expect("a passkey").user_handle = Value::Null;
    }
}

fn verification_flag(options: &Value) -> u8 {
    if options["userVerification"] == "discouraged" { 0 } else { USER_VERIFIED }
}

fn cbor_map(entries: impl IntoIterator<Item = (Cbor, Cbor)>) -> Vec<u8> {
    serde_cbor_2::to_vec(&Cbor::Map(entries.into_iter().collect())).expect("CBOR")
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
        let credential = authenticator.create_passkey(&self.begin_passkey_registration().await);
        let answer = self.complete_passkey_registration(credential).await.expect_ok(201);
        (authenticator, answer.text_of("credentialId"))
    }

    /// Sends a step-up with a passkey.
    pub async fn step_up_with(&self, passkey: &mut Authenticator) -> Response {
        let begun = self.post("/users/me/mfa/step-up/challenge", json!({})).await.expect_ok(200);
        self.post("/users/me/mfa/step-up", json!({ "credential": passkey.sign(begun.data()) }))
            .await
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
