//! Codes of authenticator apps, and backup codes.
//!
//! Authenticator apps use RFC 6238 with SHA-1, six digits and thirty seconds, which every app
//! supports. An imported one keeps the parameters of its former server.

use std::collections::HashMap;
use std::ops::RangeInclusive;
use std::str::FromStr;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_actors::error::RequestError;
use janua_base::ids::UserId;
use janua_base::secret::{Secret, SecretHash};
use janua_base::text::code_characters;
use janua_base::timestamp::Timestamp;
use janua_services::clock::Clock;
use qrcode::render::svg;
use qrcode::{EcLevel, QrCode};
use totp_rs::{Algorithm, Builder, TotpError};
use zeroize::Zeroizing;

/// Number of backup codes of a user.
const BACKUP_CODES: usize = 10;

/// Alphabet of backup codes: letters and digits that are not easily confused (Crockford's base32).
const LETTERS: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";

/// Number of letters in a backup code. They have 120 bits, which cannot be guessed even from the
/// hash.
const LETTERS_OF_CODE: usize = 24;

/// Lengths of an imported seed. Many systems use 80 bits, which is less than RFC 4226 §4 demands for new ones.
const IMPORTED_SEED_BYTES: RangeInclusive<usize> = 10..=128;

/// Secret that an authenticator app shares with the server.
#[derive(Clone)]
pub struct Seed {
    key: Zeroizing<Vec<u8>>,
    parameters: Parameters,
}

/// The parameters with which an app computes its codes.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Parameters {
    algorithm: Algorithm,
    digits: u8,
    /// Length of a time step, in seconds.
    period: u64,
}

const DEFAULTS: Parameters = Parameters { algorithm: Algorithm::SHA1, digits: 6, period: 30 };

/// A seed of another system that cannot be used.
#[derive(Debug, Clone, Copy, thiserror::Error)]
#[error(
    "must be Base32 of 80 to 1024 bits, for SHA1, SHA256 or SHA512, 6 or 8 digits and 15 to 120 seconds"
)]
pub struct InvalidSeed;

impl TryFrom<&[u8]> for Seed {
    type Error = InvalidSeed;

    fn try_from(bytes: &[u8]) -> Result<Self, InvalidSeed> {
        let is_usable = IMPORTED_SEED_BYTES.contains(&bytes.len());
        is_usable.then(|| Self::new(bytes)).ok_or(InvalidSeed)
    }
}

impl FromStr for Seed {
    type Err = InvalidSeed;

    /// Decodes Base32, or a URI with parameters (Key URI Format).
    fn from_str(text: &str) -> Result<Self, InvalidSeed> {
        let Some(uri) = text.strip_prefix("otpauth://totp/") else { return Self::of_base32(text) };
        let (_, query) = uri.split_once('?').ok_or(InvalidSeed)?;
        let pairs: HashMap<_, _> = url::form_urlencoded::parse(query.as_bytes()).collect();
        let value =
            |name: &str, default: &'static str| pairs.get(name).map_or(default, |value| &**value);
        let number = |text: &str| text.parse::<u64>().map_err(|_| InvalidSeed);
        let digits = number(value("digits", "6"))?;
        let period = number(value("period", "30"))?;
        Self::of_base32(value("secret", ""))?.with_parameters(
            value("algorithm", "SHA1"),
            digits,
            period,
        )
    }
}

impl Seed {
    fn new(key: &[u8]) -> Self {
        Self { key: Zeroizing::new(key.to_vec()), parameters: DEFAULTS }
    }

    /// Generates a seed of 160 bits (RFC 4226 §4, R6).
    pub fn generate(clock: &dyn Clock) -> Self {
        Self::new(&clock.random::<20>())
    }

    /// Decodes Base32 (RFC 4648 §6) in any case, with or without spaces and padding.
    fn of_base32(text: &str) -> Result<Self, InvalidSeed> {
        let letters = text.trim_end_matches(['=', ' ']).chars().filter(|letter| *letter != ' ');
        let text =
            Zeroizing::new(letters.map(|letter| letter.to_ascii_uppercase()).collect::<String>());
        let seed = totp_rs::Secret::try_from_base32(&*text).map_err(|_| InvalidSeed)?;
        Self::try_from(seed.as_bytes())
    }

    /// Sets the parameters of another system. The period is in seconds.
    pub fn with_parameters(
        self,
        algorithm: &str,
        digits: u64,
        period: u64,
    ) -> Result<Self, InvalidSeed> {
        let mut known = [Algorithm::SHA1, Algorithm::SHA256, Algorithm::SHA512].into_iter();
        let algorithm = known.find(|one| one.to_string().eq_ignore_ascii_case(algorithm));
        match (algorithm, u8::try_from(digits), period) {
            (Some(algorithm), Ok(digits @ (6 | 8)), 15..=120) => {
                Ok(Self { parameters: Parameters { algorithm, digits, period }, ..self })
            }
            _ => Err(InvalidSeed),
        }
    }

    /// Encodes the seed for apps, exports and storage: as Base32, or as a URI if it has other parameters.
    pub fn secret(&self) -> Secret {
        let key = Zeroizing::new(totp_rs::Secret::from(self.key.as_slice()).to_base32());
        if self.parameters == DEFAULTS {
            return Secret::given(&key);
        }
        let key = key.as_str();
        let Parameters { algorithm, digits, period } = self.parameters;
        Secret::given(&Zeroizing::new(format!(
            "otpauth://totp/?secret={key}&algorithm={algorithm}&digits={digits}&period={period}"
        )))
    }

    /// Decodes the result of [`Self::secret`].
    pub fn of_secret(secret: &Secret) -> Result<Self, RequestError> {
        let seed = secret.expose().parse();
        seed.map_err(|_| RequestError::unavailable("a recorded seed that is not valid"))
    }

    fn app(&self) -> Builder {
        Builder::new()
            .with_secret(self.key.as_slice())
            .with_algorithm(self.parameters.algorithm)
            .with_digits(self.parameters.digits)
            .with_step_duration(self.parameters.period)
    }

    /// Encodes the seed as a URI for a QR code (Key URI Format).
    pub fn uri(&self, issuer: &str, account: &str) -> Result<Secret, RequestError> {
        // A colon would end the issuer's part of the label.
        let plain = |text: &str| text.replace(':', " ");
        let app = self
            .app()
            .with_issuer(Some(plain(issuer)))
            .with_account_name(plain(account))
            .build()
            .and_then(|app| app.to_url().map(Zeroizing::new))
            .map_err(unusable)?;
        Ok(Secret::given(&app))
    }

    /// Returns the time step of a code, if it is the current one or adjacent to it (RFC 6238 §5.2).
    pub fn step_of(&self, code: &str, now: Timestamp) -> Option<u64> {
        let digits: Zeroizing<String> = Zeroizing::new(code_characters(code).collect());
        self.app().build_noncompliant().check(&digits, now.unix_seconds())
    }
}

fn unusable(error: TotpError) -> RequestError {
    RequestError::unavailable(format!("the seed of an app: {error}"))
}

/// Encodes a URI as a QR code, and returns the source of an image.
pub(super) fn qr_code(uri: &Secret) -> Result<Secret, RequestError> {
    let code = QrCode::with_error_correction_level(uri.expose(), EcLevel::M)
        .map_err(|error| RequestError::unavailable(format!("a QR code: {error}")))?;
    let image = Zeroizing::new(code.render::<svg::Color<'_>>().min_dimensions(240, 240).build());
    let encoded = Zeroizing::new(STANDARD.encode(image.as_bytes()));
    Ok(Secret::given(&Zeroizing::new(format!("data:image/svg+xml;base64,{}", *encoded))))
}

/// Generates backup codes, in groups of four letters.
pub(super) fn generate_backup_codes(clock: &dyn Clock) -> Vec<Secret> {
    (0..BACKUP_CODES).map(|_| generate_backup_code(clock)).collect()
}

fn generate_backup_code(clock: &dyn Clock) -> Secret {
    let random = Zeroizing::new(clock.random::<LETTERS_OF_CODE>());
    let mut code = Zeroizing::new(String::with_capacity(LETTERS_OF_CODE * 5 / 4));
    for (at, byte) in random.iter().enumerate() {
        if at > 0 && at % 4 == 0 {
            code.push('-');
        }
        code.push(char::from(LETTERS[usize::from(byte % 32)]));
    }
    Secret::given(&code)
}

/// Hashes a backup code for storage, salted with its owner. Case, spaces, hyphens and confused
/// letters do not change the hash.
pub(super) fn hash_of_backup_code(user: UserId, code: &str) -> SecretHash {
    let mut plain = Zeroizing::new(user.to_string());
    plain.push(' ');
    for letter in code_characters(code).take(64) {
        plain.push(match letter.to_ascii_lowercase() {
            'o' => '0',
            'i' | 'l' => '1',
            letter => letter,
        });
    }
    SecretHash::of(&plain)
}

#[cfg(test)]
mod tests {
    use janua_services::clock::SystemClock;

    use super::*;

    /// Test vectors of RFC 6238, appendix B, with their eight digits cut to six.
    #[test]
    fn codes_match_the_test_vectors_of_rfc_6238() {
        let seed = Seed::new(b"12345678901234567890");
        for (seconds, code) in [
            (59, "287082"),
            (1_111_111_109, "081804"),
            (1_111_111_111, "050471"),
            (1_234_567_890, "005924"),
            (2_000_000_000, "279037"),
            (20_000_000_000, "353130"),
        ] {
            let step = seed.step_of(code, Timestamp::from_unix_ms(seconds * 1000));
            assert_eq!(step, Some(seconds / 30), "{code}");
        }
        let at = |seconds: u64| seed.step_of("287082", Timestamp::from_unix_ms(seconds * 1000));
        assert_eq!((at(29), at(89), at(119)), (Some(1), Some(1), None), "neighbours, no more");
        for code in ["287 082", "287-082", "\u{ff12}\u{ff18}\u{ff17}\u{ff10}\u{ff18}\u{ff12}"] {
            assert_eq!(seed.step_of(code, Timestamp::from_unix_ms(59_000)), Some(1), "{code}");
        }
    }

    #[test]
    fn an_app_receives_the_issuer_and_the_account() {
        let seed = Seed::new(b"12345678901234567890");
        let uri = seed.uri("Acme: Inc", "user@example.com").expect("a URI");
        let rest = "?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=Acme%20%20Inc";
        let label = "otpauth://totp/Acme%20%20Inc:user%40example.com";
        assert_eq!(uri.expose(), format!("{label}{rest}"));
        let seed_again = Seed::of_secret(&seed.secret()).expect("base32");
        assert_eq!(seed_again.key, seed.key);
        let image = qr_code(&uri).expect("a QR code");
        assert!(image.expose().starts_with("data:image/svg+xml;base64,"));
    }

    #[test]
    fn a_backup_code_is_accepted_in_any_notation() {
        let codes = generate_backup_codes(&SystemClock::default());
        assert_eq!(codes.len(), BACKUP_CODES);
        let user = UserId::new(1, 2);
        let code = codes[0].expose();
        assert_eq!(code.len(), 29, "{code}");
        let kept = hash_of_backup_code(user, code);
        assert_eq!(hash_of_backup_code(user, &code.replace('-', "\u{2013}")), kept);
        let shouted = code.to_uppercase().replace('-', " ").replace('0', "O").replace('1', "L");
        assert_eq!(hash_of_backup_code(user, &shouted), kept);
        assert_ne!(hash_of_backup_code(UserId::new(1, 3), code), kept);
        assert_ne!(hash_of_backup_code(user, codes[1].expose()), kept);
    }
}
