//! Requests that wait for a login or a decision of the user.
//!
//! Decision: the browser carries a pending request, encrypted, in the address of each page. An anonymous request then
//! causes no write, and requests in several tabs share no state.
//!
//! Decision: the request is compressed, so that a redirect with the longest `state` and `nonce` fits into the
//! buffer of a proxy. An attack on the compressed length (CRIME) is not possible, because an attacker cannot
//! add text to somebody else's request.

use std::io::Read;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::Compression;
use flate2::bufread::{DeflateDecoder, DeflateEncoder};
use janua_actors::error::RequestError;
use janua_base::codec;
use janua_base::encryption::{Encrypted, Key};
use janua_base::timestamp::Timestamp;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::Provider;

/// Time for which a request waits.
const TTL: Duration = Duration::from_secs(3600);

/// A request that a browser can carry.
pub trait Pending: Serialize + DeserializeOwned {
    /// Name of the type. A request of one type cannot be decrypted as another.
    const NAME: &'static str;
}

impl Provider {
    /// Encrypts a request, as `<receiver>.<ciphertext>`. The login pages show `receiver` unless it is empty. A request
    /// with a changed receiver cannot be decrypted.
    pub fn encrypt_pending<P: Pending>(
        &self,
        request: &P,
        receiver: &str,
    ) -> Result<String, RequestError> {
        let key = self.pending_key();
        let bytes = codec::encode(&(self.now().after(TTL), request))?;
        let bytes = read_all(DeflateEncoder::new(bytes.as_slice(), Compression::default()))
            .ok_or_else(|| RequestError::unavailable("a pending request cannot be compressed"))?;
        let encrypted = key.encrypt(
            self.tenant.node().clock.random(),
            &associated_data::<P>(receiver),
            &bytes,
        )?;
        Ok(format!("{receiver}.{}", URL_SAFE_NO_PAD.encode(codec::encode(&encrypted)?)))
    }

    /// Decrypts a request; `None` if it has expired or this tenant has not issued it.
    pub fn decrypt_pending<P: Pending>(&self, text: &str) -> Option<P> {
        let found = decrypt(&self.pending_key(), text);
        found.filter(|(expires, _)| *expires > self.now()).map(|(_, request)| request)
    }

    fn pending_key(&self) -> Key {
        self.tenant.transient_key("openid pending request")
    }
}

fn associated_data<P: Pending>(receiver: &str) -> Vec<u8> {
    format!("{}\n{receiver}", P::NAME).into_bytes()
}

fn decrypt<P: Pending>(key: &Key, text: &str) -> Option<(Timestamp, P)> {
    let (receiver, text) = text.rsplit_once('.')?;
    let encrypted: Encrypted = codec::decode(&URL_SAFE_NO_PAD.decode(text).ok()?).ok()?;
    let compressed = key.decrypt(&associated_data::<P>(receiver), &encrypted).ok()?;
    codec::decode(&read_all(DeflateDecoder::new(compressed.as_slice()))?).ok()
}

fn read_all(mut reader: impl Read) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    reader.read_to_end(&mut bytes).ok()?;
    Some(bytes)
}
