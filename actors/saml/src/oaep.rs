//! RSA-OAEP (RFC 8017 §7.1.2, XML Encryption §5.5.2).
//!
//! Decision: the Rust interface of AWS-LC needs the same hash for digest and mask. Providers also combine SHA-256 with
//! the default mask, which uses SHA-1. Only such pairs use the constant-time integers of `crypto-bigint`.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::digest::{self, Algorithm, digest};
use aws_lc_rs::rsa::{
    OAEP_SHA1_MGF1SHA1, OAEP_SHA256_MGF1SHA256, OAEP_SHA384_MGF1SHA384, OAEP_SHA512_MGF1SHA512,
    OaepAlgorithm, OaepPrivateDecryptingKey, PrivateDecryptingKey,
};
use bergshamra::core::algorithm::{
    MGF1_SHA1, MGF1_SHA256, MGF1_SHA384, MGF1_SHA512, RSA_OAEP, RSA_OAEP_ENC11, SHA1, SHA256,
    SHA384, SHA512,
};
use bergshamra::core::ns::{DSIG, ENC, ENC11};
use p256::elliptic_curve::bigint::modular::{FixedMontyForm, FixedMontyParams};
use p256::elliptic_curve::bigint::{Odd, U2048};
use x509_parser::der_parser::parse_der;
use zeroize::Zeroizing;

use crate::xml::{self, Element};
use crate::{Failure, Reason};

/// The URIs of a hash as digest and as mask, the hash, and the variant of AWS-LC that uses it for both.
static HASHES: [(&str, &str, &Algorithm, &OaepAlgorithm); 4] = [
    (SHA1, MGF1_SHA1, &digest::SHA1_FOR_LEGACY_USE_ONLY, &OAEP_SHA1_MGF1SHA1),
    (SHA256, MGF1_SHA256, &digest::SHA256, &OAEP_SHA256_MGF1SHA256),
    (SHA384, MGF1_SHA384, &digest::SHA384, &OAEP_SHA384_MGF1SHA384),
    (SHA512, MGF1_SHA512, &digest::SHA512, &OAEP_SHA512_MGF1SHA512),
];

/// The parameters of an `EncryptedKey`.
pub struct Oaep {
    hash: &'static Algorithm,
    mask: &'static Algorithm,
    /// The variant of AWS-LC, if it has one.
    variant: Option<&'static OaepAlgorithm>,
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
        let &(_, _, hash, variant) =
            HASHES.iter().find(|one| one.0 == hash).ok_or_else(|| unknown(hash))?;
        let &(_, _, mask, _) =
            HASHES.iter().find(|one| one.1 == mask).ok_or_else(|| unknown(mask))?;
        let label = method.children(ENC, "OAEPparams").next();
        let label = label.and_then(|label| xml::decode_base64(&label.text())).unwrap_or_default();
        Ok(Self { hash, mask, variant: (hash == mask).then_some(variant), label })
    }

    /// Decrypts a key of `length` bytes.
    pub fn decrypt(
        &self,
        private_key: &[u8],
        ciphertext: &[u8],
        length: usize,
    ) -> Option<Zeroizing<Vec<u8>>> {
        let Some(variant) = self.variant else {
            return self.decode(&mut decrypt_raw(private_key, ciphertext)?, length);
        };
        let private_key = PrivateDecryptingKey::from_pkcs8(private_key).ok()?;
        let private_key = OaepPrivateDecryptingKey::new(private_key).ok()?;
        let mut buffer = Zeroizing::new(vec![0; private_key.min_output_size()]);
        let label = Some(&self.label[..]).filter(|label| !label.is_empty());
        Some(private_key.decrypt(variant, ciphertext, &mut buffer, label).ok()?.to_vec().into())
    }

    /// Removes the padding: a zero, the seed, the hash of the label, zeros and a one.
    ///
    /// Invariant: the known `length` fixes all positions, so one constant-time comparison finds every fault.
    /// Distinguishable faults would reveal the plaintext (Manger, 2001).
    fn decode(&self, encoded: &mut [u8], length: usize) -> Option<Zeroizing<Vec<u8>>> {
        let (first, rest) = encoded.split_at_mut(1);
        let (seed, block) = rest.split_at_mut(self.hash.output_len());
        self.unmask(seed, block);
        self.unmask(block, seed);
        let (padding, key) = block.split_at(block.len() - length);
        let mut expected = [&[0], digest(self.hash, &self.label).as_ref()].concat();
        expected.resize(padding.len(), 0);
        expected.push(1);
        verify_slices_are_equal(&[&*first, padding].concat(), &expected).ok()?;
        Some(key.to_vec().into())
    }

    /// MGF1 (RFC 8017 §B.2.1).
    fn unmask(&self, masked: &mut [u8], seed: &[u8]) {
        for (chunk, counter) in masked.chunks_mut(self.mask.output_len()).zip(0u32..) {
            let mask = digest(self.mask, &[seed, &counter.to_be_bytes()].concat());
            chunk.iter_mut().zip(mask.as_ref()).for_each(|(byte, mask)| *byte ^= mask);
        }
    }
}

/// RSADP (RFC 8017 §5.1.2) with a key in PKCS #8. The key of a service provider has 2048 bits.
///
/// Invariant: a random factor blinds the ciphertext, so the private exponent meets no value that a sender has chosen.
#[expect(clippy::disallowed_methods, reason = "the blinding factor does not change the result")]
fn decrypt_raw(private_key: &[u8], ciphertext: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let (_, info) = parse_der(private_key).ok()?;
    let (_, key) = parse_der(info.as_sequence().ok()?.get(2)?.as_slice().ok()?).ok()?;
    let [_, modulus, public_exponent, exponent, ..] = &key.as_sequence().ok()?[..] else {
        return None;
    };
    let modulus = integer(modulus.as_slice().ok()?)?;
    let exponent = Zeroizing::new(integer(exponent.as_slice().ok()?)?);
    let ciphertext = integer(ciphertext).filter(|value| *value < modulus)?;
    let parameters = FixedMontyParams::new_vartime(Odd::new(modulus).into_option()?);
    let mut random = Zeroizing::new([0_u8; U2048::BYTES - 1]);
    aws_lc_rs::rand::fill(&mut random[..]).ok()?;
    let factor = FixedMontyForm::new(&integer(&random[..])?, &parameters);
    let blinding = factor.pow_vartime(&integer(public_exponent.as_slice().ok()?)?);
    let blinded = FixedMontyForm::new(&ciphertext, &parameters).mul(&blinding);
    let plaintext = blinded.pow(&*exponent).mul(&factor.invert().into_option()?).retrieve();
    Some(plaintext.to_be_bytes().to_vec().into())
}

/// Reads a big-endian number. DER adds a zero before a set highest bit.
fn integer(bytes: &[u8]) -> Option<U2048> {
    let bytes = bytes.strip_prefix(&[0]).unwrap_or(bytes);
    let mut padded = Zeroizing::new([0; U2048::BYTES]);
    padded[U2048::BYTES.checked_sub(bytes.len())?..].copy_from_slice(bytes);
    Some(U2048::from_be_slice(&*padded))
}
