//! Password hashes with formats of their own: SHA-crypt, WordPress and Firebase.
//!
//! | form | written by |
//! |---|---|
//! | `$6$salt$hash`, `$5$salt$hash`, with `rounds=N$` | libc's crypt: SHA-512 and SHA-256 |
//! | `$P$…`, `$H$…` | phpass: WordPress before 6.8, phpBB |
//! | `$wp$2y$…` | WordPress since 6.8 |
//! | `$fbscrypt$v=1,n=14,r=8,p=1,ss=SEPARATOR,sk=SIGNER_KEY$salt$hash` | Firebase, with the parameters of its project |

use aws_lc_rs::cipher::{AES_256, EncryptingKey, EncryptionContext, UnboundCipherKey};
use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha_crypt::{Params, sha256_crypt, sha512_crypt};
use subtle::ConstantTimeEq;
use zeroize::Zeroizing;

use super::stored::{ParsedHash, base64, parts};
use super::{HashingError, Memory};

/// Letters of crypt's base64, by value.
pub(super) const LETTERS: &[u8; 64] =
    b"./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/// A parsed hash.
pub enum LegacyHash {
    /// SHA-crypt (Ulrich Drepper, "Unix crypt using SHA-256 and SHA-512").
    ShaCrypt { is_long: bool, rounds: u32, salt: String, output: String },
    /// phpass: repeated MD5.
    Phpass { rounds: u64, salt: String, output: String },
    /// bcrypt of an HMAC of the password.
    WordPress(Box<ParsedHash>),
    /// scrypt derives a key, which encrypts the signer key of the project.
    Firebase { scrypt: Box<ParsedHash>, signer_key: Vec<u8>, output: Vec<u8> },
}

impl LegacyHash {
    /// Parses a hash that begins with `$`, without this sign.
    pub fn parse(text: &str) -> Option<Self> {
        let (name, rest) = text.split_once('$')?;
        match name {
            "5" | "6" => sha_crypt(name == "6", rest),
            "P" | "H" => phpass(rest),
            "wp" => {
                let hash = ParsedHash::parse(&format!("${rest}"))?;
                let is_bcrypt = matches!(hash, ParsedHash::Bcrypt { .. });
                is_bcrypt.then(|| Self::WordPress(Box::new(hash)))
            }
            "fbscrypt" => firebase(rest),
            _ => None,
        }
    }

    /// True if `password` is the stored one.
    pub fn matches(&self, password: &[u8], memory: &mut Memory) -> Result<bool, HashingError> {
        match self {
            Self::ShaCrypt { is_long, rounds, salt, output } => {
                let params = Params::new(*rounds).map_err(HashingError::new)?;
                let found = if *is_long {
                    written(&sha512_crypt(password, salt.as_bytes(), params), 21)
                } else {
                    written(&sha256_crypt(password, salt.as_bytes(), params), 10)
                };
                Ok(found.as_bytes().ct_eq(output.as_bytes()).into())
            }
            Self::Phpass { rounds, salt, output } => {
                let mut digest = *md5::compute([salt.as_bytes(), password].concat());
                for _ in 0..*rounds {
                    let mut context = md5::Context::new();
                    context.consume(digest);
                    context.consume(password);
                    digest = *context.finalize();
                }
                Ok(in_order(&digest).as_bytes().ct_eq(output.as_bytes()).into())
            }
            Self::WordPress(hash) => {
                let key = hmac::Key::new(hmac::HMAC_SHA384, b"wp-sha384");
                let digest = Zeroizing::new(STANDARD.encode(hmac::sign(&key, password)));
                hash.matches(digest.as_bytes(), memory)
            }
            Self::Firebase { scrypt, signer_key, output } => {
                let key = scrypt.derive(password, memory)?;
                let key = UnboundCipherKey::new(&AES_256, &key).map_err(HashingError::new)?;
                let key = EncryptingKey::ctr(key).map_err(HashingError::new)?;
                let mut found = signer_key.clone();
                key.less_safe_encrypt(&mut found, EncryptionContext::Iv128([0; 16].into()))
                    .map_err(HashingError::new)?;
                Ok(found.ct_eq(output).into())
            }
        }
    }
}

/// `rounds=N$salt$hash` or `salt$hash`
///
/// Decision: the library only computes the digest. Its parser rejects salts and numbers of rounds that libc accepts.
fn sha_crypt(is_long: bool, text: &str) -> Option<LegacyHash> {
    let (rounds, text) = match text.strip_prefix("rounds=") {
        Some(text) => text.split_once('$')?,
        None => ("5000", text),
    };
    let (salt, output) = text.split_once('$')?;
    let rounds = rounds.parse::<u32>().ok()?.clamp(Params::ROUNDS_MIN, Params::ROUNDS_MAX);
    let length = if is_long { 86 } else { 43 };
    let is_formed = output.len() == length && output.bytes().all(|byte| LETTERS.contains(&byte));
    is_formed.then(|| LegacyHash::ShaCrypt {
        is_long,
        rounds,
        salt: salt.into(),
        output: output.into(),
    })
}

/// `CSSSSSSSS` and the hash: the cost, and eight characters of salt.
fn phpass(text: &str) -> Option<LegacyHash> {
    let cost = LETTERS.iter().position(|letter| text.as_bytes().first() == Some(letter))?;
    let salt = text.get(1..9)?;
    let output = text.get(9..)?;
    let rounds = 1_u64.checked_shl(u32::try_from(cost).ok()?)?;
    let is_formed = output.len() == 22 && output.bytes().all(|byte| LETTERS.contains(&byte));
    is_formed.then(|| LegacyHash::Phpass { rounds, salt: salt.into(), output: output.into() })
}

/// `v=1,n=14,r=8,p=1,ss=…,sk=…$salt$hash`
fn firebase(text: &str) -> Option<LegacyHash> {
    let [parameters, salt, output] = parts(text)?;
    let value = |name: &str| {
        let mut pairs = parameters.split(',').filter_map(|pair| pair.split_once('='));
        pairs.find(|(known, _)| *known == name).map(|(_, value)| value)
    };
    let number = |name: &str| value(name)?.parse::<u32>().ok();
    let salt = [base64(salt)?, base64(value("ss").unwrap_or_default())?].concat();
    let n = 1_u64.checked_shl(number("n")?)?;
    // The output of scrypt is the key of AES-256.
    let scrypt = super::stored::scrypt_of(n, number("r")?, number("p")?, salt, vec![0; 32])?;
    let signer_key = base64(value("sk")?)?;
    let output = base64(output)?;
    let is_formed = !signer_key.is_empty() && signer_key.len() == output.len();
    is_formed.then(|| LegacyHash::Firebase { scrypt: Box::new(scrypt), signer_key, output })
}

/// Writes a digest of SHA-crypt, whose bytes are in an order of their own: each group has one byte of
/// each third, and the next group begins with another third.
fn written(digest: &[u8], third: usize) -> String {
    let mut text = String::new();
    let mut high = 0;
    let mut middle = third;
    let mut low = 2 * third;
    for _ in 0..third {
        text += &letters(&[digest[low], digest[middle], digest[high]]);
        (high, middle, low) = if third == 21 {
            (middle + 1, low + 1, high + 1)
        } else {
            (low + 1, high + 1, middle + 1)
        };
    }
    text + &letters(&digest[3 * third..])
}

/// Writes bytes in their order.
fn in_order(bytes: &[u8]) -> String {
    bytes.chunks(3).map(letters).collect()
}

/// Writes up to three bytes, the lowest bits first.
fn letters(bytes: &[u8]) -> String {
    let number = bytes.iter().rev().fold(0_u32, |number, byte| number << 8 | u32::from(*byte));
    let count = (bytes.len() * 8).div_ceil(6);
    (0..count).map(|at| char::from(LETTERS[(number >> (6 * at) & 63) as usize])).collect()
}
