//! Formats of stored passwords: the native one, and those of imported passwords. The first
//! successful login replaces an imported hash by a native one.
//!
//! | form | written by |
//! |---|---|
//! | `$argon2id$v=19$m=…,t=…,p=…$salt$hash`, `argon2i`, `argon2d` | PHC; Django behind `argon2` |
//! | `$2a$`, `$2b$`, `$2y$` | bcrypt; Django behind `bcrypt$` and `bcrypt_sha256$` |
//! | `$scrypt$ln=…,r=…,p=…$salt$hash` | PHC, passlib |
//! | `{bcrypt}$2a$…`, `{SHA512-CRYPT}$6$…` | Spring Security, Dovecot |
//! | `$7$…$hash` | libxcrypt |
//! | `scrypt:N:r:p$salt$hex`, `scrypt$N$salt$r$p$base64` | Werkzeug, Django |
//! | `$pbkdf2-sha256$i=…$salt$hash`, `$pbkdf2-sha256$29000$salt$hash` | PHC, passlib; `sha512` too, SHA-1 as `$pbkdf2$` |
//! | `pbkdf2_sha256$N$salt$base64`, `pbkdf2:sha256:N$salt$hex` | Django, Werkzeug; `sha1` and `sha512` too |
//! | base64 without `$` | ASP.NET Identity |
//!
//! The module `legacy` has further formats.

use std::num::NonZeroU32;

use argon2::password_hash::phc::PasswordHash;
use argon2::{Algorithm, Params, Version};
use aws_lc_rs::pbkdf2;
use base64::Engine;
use base64::alphabet::STANDARD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;
use zeroize::Zeroizing;

use super::legacy::{LETTERS, LegacyHash};
use super::{HashingError, Memory, fill};

/// Salt and output stay within these.
const MAX_PART_LENGTH: usize = 128;

/// As many rounds of scrypt as PBKDF2 takes at both its ends.
const SCRYPT_ENDS: u64 = 16;

/// Fewer bytes of output would match too much.
const MIN_OUTPUT_LENGTH: usize = 16;

/// Reason why a hash cannot be imported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum UnsupportedHash {
    /// The format is unknown.
    #[error("is not a password hash of a known form")]
    Unknown,
    /// Verifying it would take too long.
    #[error("would cost too much to verify: more than one second, or too much memory")]
    TooExpensive,
}

/// A stored password, taken apart.
pub(super) enum ParsedHash {
    Argon2 {
        algorithm: Algorithm,
        version: Version,
        params: Params,
        salt: Vec<u8>,
        output: Vec<u8>,
    },
    Bcrypt {
        text: String,
        digested: bool,
    },
    Scrypt {
        params: scrypt::Params,
        work: u64,
        memory: u64,
        salt: Vec<u8>,
        output: Vec<u8>,
    },
    Pbkdf2 {
        digest: pbkdf2::Algorithm,
        iterations: NonZeroU32,
        work: u64,
        salt: Vec<u8>,
        output: Vec<u8>,
    },
    Legacy(LegacyHash),
}

/// Checks that an imported hash can be verified at an acceptable cost.
pub fn check(text: &str) -> Result<(), UnsupportedHash> {
    let stored = ParsedHash::parse(text).ok_or(UnsupportedHash::Unknown)?;
    if stored.is_affordable() { Ok(()) } else { Err(UnsupportedHash::TooExpensive) }
}

impl ParsedHash {
    pub fn parse(text: &str) -> Option<Self> {
        // Spring Security and Dovecot write the name of the format in front of it.
        let text = match text.strip_prefix('{').and_then(|rest| rest.split_once('}')) {
            Some((_, hash)) if hash.starts_with('$') => hash,
            _ => text,
        };
        if let Some(rest) = text.strip_prefix("argon2$argon2") {
            return argon2(&format!("$argon2{rest}"));
        }
        if !text.contains('$') {
            return asp_net(text);
        }
        if let Some(hash) = text.strip_prefix('$').and_then(LegacyHash::parse) {
            return Some(Self::Legacy(hash));
        }
        match text.split_once('$')? {
            ("", rest) if rest.starts_with("argon2") => argon2(text),
            ("", rest) if rest.starts_with('2') => bcrypt(text, false),
            ("", rest) if rest.starts_with("scrypt$") => scrypt_phc(rest),
            ("", rest) if rest.starts_with("7$") => scrypt_crypt(&rest[2..]),
            ("", rest) if rest.starts_with("pbkdf2") => pbkdf2_phc(rest),
            ("bcrypt", rest) => bcrypt(rest, false),
            ("bcrypt_sha256", rest) => bcrypt(rest, true),
            ("scrypt", rest) => scrypt_django(rest),
            (head, rest) => match head.split_once([':', '_'])? {
                ("scrypt", costs) => scrypt_werkzeug(costs, rest),
                ("pbkdf2", of) => pbkdf2_other(of, rest),
                _ => None,
            },
        }
    }

    /// True if the hash has the algorithm and the parameters that new hashes have.
    pub fn is_current(&self, wanted: &Params) -> bool {
        let costs = |params: &Params| (params.m_cost(), params.t_cost(), params.p_cost());
        matches!(self, Self::Argon2 { algorithm: Algorithm::Argon2id, version: Version::V0x13, params, .. }
            if costs(params) == costs(wanted))
    }

    /// True if `password` is the stored one.
    pub fn matches(&self, password: &[u8], memory: &mut Memory) -> Result<bool, HashingError> {
        match self {
            Self::Bcrypt { text, digested } => {
                let digest = Zeroizing::new(hex(&Sha256::digest(password)));
                let bytes = if *digested { digest.as_bytes() } else { password };
                bcrypt::verify(bytes, text).map_err(HashingError::new)
            }
            Self::Legacy(hash) => hash.matches(password, memory),
            _ => Ok(self.derive(password, memory)?.as_slice().ct_eq(self.output()).into()),
        }
    }

    /// Derives as many bytes as the output has; none for other kinds of hashes.
    pub fn derive(
        &self,
        password: &[u8],
        memory: &mut Memory,
    ) -> Result<Zeroizing<Vec<u8>>, HashingError> {
        let mut found = Zeroizing::new(vec![0; self.output().len()]);
        match self {
            Self::Argon2 { algorithm, version, params, salt, .. } => {
                fill(params, (*algorithm, *version), password, salt, &mut found, memory)?;
            }
            Self::Scrypt { params, salt, .. } => {
                scrypt::scrypt(password, salt, params, &mut found).map_err(HashingError::new)?;
            }
            Self::Pbkdf2 { digest, iterations, salt, .. } => {
                pbkdf2::derive(*digest, *iterations, salt, password, &mut found);
            }
            Self::Bcrypt { .. } | Self::Legacy(_) => {}
        }
        Ok(found)
    }

    fn output(&self) -> &[u8] {
        match self {
            Self::Argon2 { output, .. }
            | Self::Scrypt { output, .. }
            | Self::Pbkdf2 { output, .. } => output,
            Self::Bcrypt { .. } | Self::Legacy(_) => &[],
        }
    }
}

fn argon2(text: &str) -> Option<ParsedHash> {
    let hash = PasswordHash::new(text).ok()?;
    let algorithm = Algorithm::new(hash.algorithm.as_str()).ok()?;
    let version = match hash.version {
        Some(version) => Version::try_from(version).ok()?,
        // The format is older than its version field.
        None => Version::V0x10,
    };
    let params = Params::try_from(&hash).ok()?;
    let salt = hash.salt?.as_ref().to_vec();
    let output = hash.hash?.as_ref().to_vec();
    Some(ParsedHash::Argon2 { algorithm, version, params, salt, output })
}

fn bcrypt(text: &str, digested: bool) -> Option<ParsedHash> {
    let cost = cost_of(text)?;
    let known = ["$2a$", "$2b$", "$2y$"].iter().any(|form| text.starts_with(form));
    let crypt64 = |byte: u8| byte.is_ascii_alphanumeric() || b"./".contains(&byte);
    let formed = text.len() == 60 && text.bytes().skip(7).all(crypt64) && (4..=31).contains(&cost);
    if !(known && formed) {
        return None;
    }
    let (head, hash) = text.split_at_checked(29)?;
    let text =
        format!("{}{}", without_padding(head, 0b11_0000)?, without_padding(hash, 0b11_1100)?);
    Some(ParsedHash::Bcrypt { text, digested })
}

/// Clears the unused bits of the last character. Some programs set them, and crypt ignores them.
fn without_padding(text: &str, counts: u8) -> Option<String> {
    const LETTERS: &[u8; 64] = b"./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    let (start, last) = text.split_at_checked(text.len().checked_sub(1)?)?;
    let value = LETTERS.iter().position(|known| last.as_bytes() == [*known])?;
    let letter = LETTERS[value & usize::from(counts)];
    Some(format!("{start}{}", char::from(letter)))
}

pub(super) fn cost_of(bcrypt: &str) -> Option<u32> {
    let digits = bcrypt.get(4..6).filter(|digits| digits.bytes().all(|d| d.is_ascii_digit()))?;
    digits.parse().ok().filter(|_| bcrypt.get(6..7) == Some("$"))
}

/// `scrypt$ln=16,r=8,p=1$salt$hash`
fn scrypt_phc(text: &str) -> Option<ParsedHash> {
    let [_, costs, salt, output] = parts(text)?;
    let mut values = costs.split(',').map(|cost| cost.split_once('='));
    let mut value = |name: &str| values.next()??.1.parse().ok().filter(|_| costs.contains(name));
    let log_n: u32 = value("ln=")?;
    let r: u32 = value("r=")?;
    let p: u32 = value("p=")?;
    scrypt_of(1_u64.checked_shl(log_n)?, r, p, base64(salt)?, base64(output)?)
}

/// `NrrrrrpppppSALT$hash`, numbers and hash in crypt's own base64, as libxcrypt writes it.
fn scrypt_crypt(text: &str) -> Option<ParsedHash> {
    let (head, output) = text.split_once('$')?;
    let number = |at: std::ops::Range<usize>| {
        let mut digits = head.get(at)?.bytes().rev();
        digits.try_fold(0_u32, |number, digit| number.checked_mul(64)?.checked_add(crypt64(digit)?))
    };
    let n = 1_u64.checked_shl(number(0..1)?)?;
    let salt = head.get(11..)?.as_bytes().to_vec();
    let mut bytes = Vec::new();
    for digits in output.as_bytes().chunks(4) {
        let mut group = digits.iter().rev();
        let group = group.try_fold(0_u32, |group, digit| Some(group << 6 | crypt64(*digit)?))?;
        bytes.extend_from_slice(&group.to_le_bytes()[..digits.len() * 6 / 8]);
    }
    scrypt_of(n, number(1..6)?, number(6..11)?, salt, bytes)
}

fn crypt64(digit: u8) -> Option<u32> {
    LETTERS.iter().position(|known| *known == digit).and_then(|value| value.try_into().ok())
}

/// `32768:8:1` and `salt$hex`, as Werkzeug writes them.
fn scrypt_werkzeug(costs: &str, rest: &str) -> Option<ParsedHash> {
    let [n, r, p]: [&str; 3] = costs.split(':').collect::<Vec<_>>().try_into().ok()?;
    let (salt, output) = rest.split_once('$')?;
    let costs = (n.parse().ok()?, r.parse().ok()?, p.parse().ok()?);
    scrypt_of(costs.0, costs.1, costs.2, salt.as_bytes().to_vec(), unhex(output)?)
}

/// `16384$salt$8$1$hash`, as Django writes it.
fn scrypt_django(text: &str) -> Option<ParsedHash> {
    let [n, salt, r, p, output] = parts(text)?;
    let costs = (n.parse().ok()?, r.parse().ok()?, p.parse().ok()?);
    scrypt_of(costs.0, costs.1, costs.2, salt.as_bytes().to_vec(), base64(output)?)
}

pub(super) fn scrypt_of(
    n: u64,
    r: u32,
    p: u32,
    salt: Vec<u8>,
    output: Vec<u8>,
) -> Option<ParsedHash> {
    let log_n = u8::try_from(n.trailing_zeros()).ok().filter(|_| n.is_power_of_two() && n > 1)?;
    let params = scrypt::Params::new(log_n, r, p).ok()?;
    let block = u64::from(r).checked_mul(128)?;
    let memory = block.checked_mul(n)?;
    // The input of the mixing is derived before and digested after, which costs as much as some
    // rounds.
    let work = block.checked_mul(p.into())?.checked_mul(n.checked_add(SCRYPT_ENDS)?)?;
    usable(&salt, &output).then_some(ParsedHash::Scrypt { params, work, memory, salt, output })
}

/// ASP.NET Core Identity: base64 of a version, for version 1 digest, iterations and length of the
/// salt, and salt and hash.
fn asp_net(text: &str) -> Option<ParsedHash> {
    let bytes = base64(text)?;
    let number = |at: usize| Some(u32::from_be_bytes(*bytes.get(at..)?.first_chunk()?));
    match bytes.first()? {
        0 if bytes.len() == 49 => {
            pbkdf2_of("sha1", "1000", bytes[1..17].to_vec(), bytes[17..].to_vec())
        }
        1 => {
            let digest = *["sha1", "sha256", "sha512"].get(number(1)? as usize)?;
            let (salt, output) = bytes.get(13..)?.split_at_checked(number(9)? as usize)?;
            pbkdf2_of(digest, &number(5)?.to_string(), salt.to_vec(), output.to_vec())
        }
        _ => None,
    }
}

/// `pbkdf2-sha256$29000$salt$hash`, or with `i=29000,l=32` instead of the number.
fn pbkdf2_phc(text: &str) -> Option<ParsedHash> {
    let [name, costs, salt, output] = parts(text)?;
    let digest = if name == "pbkdf2" { "sha1" } else { name.strip_prefix("pbkdf2-")? };
    let iterations = match costs.strip_prefix("i=") {
        Some(costs) => costs.split(',').next()?,
        None => costs,
    };
    pbkdf2_of(digest, iterations, base64(salt)?, base64(output)?)
}

/// `sha256$N$salt$base64` after `pbkdf2_`, `sha256:N` and `salt$hex` after `pbkdf2:`.
fn pbkdf2_other(of: &str, rest: &str) -> Option<ParsedHash> {
    if let Some((digest, iterations)) = of.split_once(':') {
        let (salt, output) = rest.split_once('$')?;
        return pbkdf2_of(digest, iterations, salt.as_bytes().to_vec(), unhex(output)?);
    }
    let [iterations, salt, output] = parts(rest)?;
    pbkdf2_of(of, iterations, salt.as_bytes().to_vec(), base64(output)?)
}

fn pbkdf2_of(digest: &str, iterations: &str, salt: Vec<u8>, output: Vec<u8>) -> Option<ParsedHash> {
    let (digest, length) = match digest {
        "sha1" => (pbkdf2::PBKDF2_HMAC_SHA1, 20),
        "sha256" => (pbkdf2::PBKDF2_HMAC_SHA256, 32),
        "sha512" => (pbkdf2::PBKDF2_HMAC_SHA512, 64),
        _ => return None,
    };
    let iterations: NonZeroU32 = iterations.parse().ok()?;
    // Each block of the output needs all iterations.
    let parts = u64::try_from(output.len().div_ceil(length)).ok()?;
    let work = u64::from(iterations.get()) * parts;
    usable(&salt, &output).then_some(ParsedHash::Pbkdf2 { digest, iterations, work, salt, output })
}

fn usable(salt: &[u8], output: &[u8]) -> bool {
    (1..=MAX_PART_LENGTH).contains(&salt.len())
        && (MIN_OUTPUT_LENGTH..=MAX_PART_LENGTH).contains(&output.len())
}

pub(super) fn parts<const N: usize>(text: &str) -> Option<[&str; N]> {
    text.split('$').collect::<Vec<_>>().try_into().ok()
}

/// With or without padding; passlib writes `.` for `+`.
pub(super) fn base64(text: &str) -> Option<Vec<u8>> {
    const LENIENT: GeneralPurpose = GeneralPurpose::new(
        &STANDARD,
        GeneralPurposeConfig::new()
            .with_decode_padding_mode(DecodePaddingMode::Indifferent)
            .with_decode_allow_trailing_bits(true),
    );
    LENIENT.decode(text.replace('.', "+")).ok()
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn unhex(text: &str) -> Option<Vec<u8>> {
    let digits = text.len().is_multiple_of(2) && text.is_ascii();
    let pairs = (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).ok());
    if digits { pairs.collect() } else { None }
}
