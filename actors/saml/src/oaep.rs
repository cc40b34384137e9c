//! RSA-OAEP (RFC 8017 §7.1.2, XML Encryption §5.5.2).
//!
//! Decision: the Rust interface of AWS-LC needs the same hash for digest and mask. Providers also combine SHA-256 with
//! the default mask, which uses SHA-1. Only such pairs use the crate `rsa`.

use aws_lc_rs::rsa::{
    OAEP_SHA1_MGF1SHA1, OAEP_SHA256_MGF1SHA256, OAEP_SHA384_MGF1SHA384, OAEP_SHA512_MGF1SHA512,
    OaepAlgorithm, OaepPrivateDecryptingKey, PrivateDecryptingKey,
};
use bergshamra::core::algorithm::{
    MGF1_SHA1, MGF1_SHA256, MGF1_SHA384, MGF1_SHA512, RSA_OAEP, RSA_OAEP_ENC11, SHA1, SHA256,
    SHA384, SHA512,
};
use bergshamra::core::ns::{DSIG, ENC, ENC11};
use rsa::pkcs8::DecodePrivateKey;
use sha1::Sha1;
use sha2::digest::FixedOutputReset;
use sha2::{Digest, Sha256, Sha384, Sha512};
use zeroize::Zeroizing;

use crate::xml::{self, Element};
use crate::{Failure, Reason};

#[derive(Clone, Copy)]
enum Hash {
    Sha1,
    Sha256,
    Sha384,
    Sha512,
}

/// The URIs of each hash as digest and as mask.
const HASHES: [(&str, &str, Hash); 4] = [
    (SHA1, MGF1_SHA1, Hash::Sha1),
    (SHA256, MGF1_SHA256, Hash::Sha256),
    (SHA384, MGF1_SHA384, Hash::Sha384),
    (SHA512, MGF1_SHA512, Hash::Sha512),
];

/// The parameters of an `EncryptedKey`.
pub struct Oaep {
    hash: Hash,
    mask: Hash,
    label: Vec<u8>,
}

impl Oaep {
    /// Reads an `EncryptionMethod`.
    pub fn read(method: Element<'_>) -> Result<Self, Failure> {
        let transport = method.attribute("Algorithm").unwrap_or_default();
        if ![RSA_OAEP, RSA_OAEP_ENC11].contains(&transport) {
            return Err(Reason::Decryption.failure("RSA-OAEP", transport));
        }
        let parameter =
            |namespace, name| method.children(namespace, name).next()?.attribute("Algorithm");
        let hash = parameter(DSIG, "DigestMethod").unwrap_or(SHA1);
        let mask = parameter(ENC11, "MGF").unwrap_or(MGF1_SHA1);
        let unknown =
            |uri| Reason::Decryption.failure("RSA-OAEP with SHA-1, -256, -384 or -512", uri);
        let &(_, _, hash) = HASHES.iter().find(|one| one.0 == hash).ok_or_else(|| unknown(hash))?;
        let &(_, _, mask) = HASHES.iter().find(|one| one.1 == mask).ok_or_else(|| unknown(mask))?;
        let label = method.children(ENC, "OAEPparams").next();
        let label = label.and_then(|label| xml::decode_base64(&label.text())).unwrap_or_default();
        Ok(Self { hash, mask, label })
    }

    /// Decrypts a key of `length` bytes.
    pub fn decrypt(
        &self,
        private_key: &[u8],
        ciphertext: &[u8],
        length: usize,
    ) -> Option<Zeroizing<Vec<u8>>> {
        let with_aws_lc = |variant| self.decrypt_with_aws_lc(variant, private_key, ciphertext);
        let key = match (self.hash, self.mask) {
            (Hash::Sha1, Hash::Sha1) => with_aws_lc(&OAEP_SHA1_MGF1SHA1),
            (Hash::Sha256, Hash::Sha256) => with_aws_lc(&OAEP_SHA256_MGF1SHA256),
            (Hash::Sha384, Hash::Sha384) => with_aws_lc(&OAEP_SHA384_MGF1SHA384),
            (Hash::Sha512, Hash::Sha512) => with_aws_lc(&OAEP_SHA512_MGF1SHA512),
            (Hash::Sha1, _) => self.decrypt_mixed::<Sha1>(private_key, ciphertext),
            (Hash::Sha256, _) => self.decrypt_mixed::<Sha256>(private_key, ciphertext),
            (Hash::Sha384, _) => self.decrypt_mixed::<Sha384>(private_key, ciphertext),
            (Hash::Sha512, _) => self.decrypt_mixed::<Sha512>(private_key, ciphertext),
        };
        key.map(Zeroizing::new).filter(|key| key.len() == length)
    }

    fn decrypt_with_aws_lc(
        &self,
        variant: &'static OaepAlgorithm,
        private_key: &[u8],
        ciphertext: &[u8],
    ) -> Option<Vec<u8>> {
        let private_key = PrivateDecryptingKey::from_pkcs8(private_key).ok()?;
        let private_key = OaepPrivateDecryptingKey::new(private_key).ok()?;
        let mut buffer = Zeroizing::new(vec![0; private_key.min_output_size()]);
        let label = Some(&self.label[..]).filter(|label| !label.is_empty());
        Some(private_key.decrypt(variant, ciphertext, &mut buffer, label).ok()?.to_vec())
    }

    /// Decrypts with the digest `D` and another hash as mask. The feature `getrandom` of `rsa` blinds the ciphertext.
    fn decrypt_mixed<D: Digest + FixedOutputReset>(
        &self,
        private_key: &[u8],
        ciphertext: &[u8],
    ) -> Option<Vec<u8>> {
        let key = rsa::PrivateKey::from_pkcs8_der(private_key).ok()?;
        let plaintext = match self.mask {
            Hash::Sha1 => key.decrypt(self.padding::<D, Sha1>(), ciphertext),
            Hash::Sha256 => key.decrypt(self.padding::<D, Sha256>(), ciphertext),
            Hash::Sha384 => key.decrypt(self.padding::<D, Sha384>(), ciphertext),
            Hash::Sha512 => key.decrypt(self.padding::<D, Sha512>(), ciphertext),
        };
        plaintext.ok()
    }

    fn padding<D: Digest + FixedOutputReset, M: Digest + FixedOutputReset>(
        &self,
    ) -> rsa::Oaep<D, M> {
        rsa::Oaep::new_with_mgf_hash_and_label(&self.label[..])
    }
}
