//! Refresh tokens (RFC 6749 §1.5): `rt_<tenant's short code>_<base64url>`. Clients treat them as opaque.
//!
//! | bytes | content |
//! |---|---|
//! | 16, 16 | ids of the user and the session |
//! | 16 | family secret, the same in all tokens of the session |
//! | 32 | secret of this token |
//! | 4 | checksum |
//!
//! A session stores the hashes of the family secret and of the current secret. A token with the family secret and
//! another secret is therefore an earlier one. The checksum distinguishes it from a damaged token.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

use crate::encryption::mac;
use crate::ids::{SessionId, TenantNumber, UserId};
use crate::secret::{Purpose, Secret, SecretHash};

const LENGTH: usize = 84;

/// The secrets of one refresh token. They are zeroed on drop.
#[derive(Clone)]
pub struct TokenSecrets {
    family: Zeroizing<[u8; 16]>,
    secret: Zeroizing<[u8; 32]>,
}

/// The hashes of [`TokenSecrets`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenHashes {
    pub family: SecretHash,
    pub secret: SecretHash,
}

impl TokenSecrets {
    /// Derives the secrets of a session's first token from a random seed.
    pub fn first(seed: &Secret) -> Self {
        let derive = |label: &[u8]| Zeroizing::new(mac(seed.expose().as_bytes(), label));
        let mut family = Zeroizing::new([0; 16]);
        family.copy_from_slice(&derive(b"family")[..16]);
        Self { family, secret: derive(b"secret") }
    }

    /// Derives the secrets of the next token. The random `salt` is stored, and is useless without this token.
    pub fn successor(&self, salt: &[u8; 32]) -> Self {
        Self { family: self.family.clone(), secret: Zeroizing::new(mac(&*self.secret, salt)) }
    }

    /// The hashes that are stored in place of the secrets.
    pub fn hashes(&self) -> TokenHashes {
        TokenHashes {
            family: SecretHash::of_bytes(&*self.family),
            secret: SecretHash::of_bytes(&*self.secret),
        }
    }
}

/// A refresh token.
#[derive(Clone)]
pub struct RefreshToken {
    pub tenant: TenantNumber,
    pub user: UserId,
    pub session: SessionId,
    pub secrets: TokenSecrets,
}

/// A refresh token without its secrets, as commands contain it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PresentedToken {
    pub user: UserId,
    pub session: SessionId,
    pub hashes: TokenHashes,
}

impl RefreshToken {
    /// Parses the text of a token. Returns `None` for another form or a wrong checksum.
    pub fn parse(text: &Secret) -> Option<Self> {
        Self::parse_as(Purpose::RefreshToken, text)
    }

    /// Parses a token with the prefix of another purpose.
    pub fn parse_as(purpose: Purpose, text: &Secret) -> Option<Self> {
        let (tenant, encoded) = text.split(purpose)?;
        let mut bytes = Zeroizing::new([0; LENGTH]);
        let length = URL_SAFE_NO_PAD.decode_slice(encoded, &mut *bytes).ok()?;
        let (content, sum) = bytes[..length].split_last_chunk::<4>()?;
        let (user, rest) = content.split_first_chunk()?;
        let (session, rest) = rest.split_first_chunk()?;
        let (family, secret) = rest.split_first_chunk()?;
        let secret = Zeroizing::new(secret.try_into().ok()?);
        (*sum == checksum(tenant, content)).then(|| Self {
            tenant,
            user: UserId::from_bytes(*user),
            session: SessionId::from_bytes(*session),
            secrets: TokenSecrets { family: Zeroizing::new(*family), secret },
        })
    }

    /// The part of a token's text that all tokens of its session share: the ids and the secret of the family.
    pub fn family_part(text: &str) -> Option<&str> {
        const FAMILY_LENGTH: usize = 48;
        let encoded =
            text.splitn(3, '_').nth(2).filter(|encoded| encoded.len() == LENGTH / 3 * 4)?;
        encoded.get(..FAMILY_LENGTH / 3 * 4)
    }

    /// The text, for the client.
    pub fn text(&self) -> Secret {
        self.text_as(Purpose::RefreshToken)
    }

    /// The text with the prefix of another purpose.
    pub fn text_as(&self, purpose: Purpose) -> Secret {
        let mut bytes = Zeroizing::new(Vec::with_capacity(LENGTH));
        bytes.extend_from_slice(self.user.as_bytes());
        bytes.extend_from_slice(self.session.as_bytes());
        bytes.extend_from_slice(&*self.secrets.family);
        bytes.extend_from_slice(&*self.secrets.secret);
        let sum = checksum(self.tenant, &bytes);
        bytes.extend_from_slice(&sum);
        Secret::with_content(purpose, self.tenant, &bytes)
    }

    /// The next token of the session; see [`TokenSecrets::successor`].
    pub fn successor(&self, salt: &[u8; 32]) -> Self {
        Self { secrets: self.secrets.successor(salt), ..*self }
    }

    /// Replaces the secrets by their hashes.
    pub fn presented(&self) -> PresentedToken {
        PresentedToken { user: self.user, session: self.session, hashes: self.secrets.hashes() }
    }
}

fn checksum(tenant: TenantNumber, content: &[u8]) -> [u8; 4] {
    let digest =
        Sha256::new().chain_update(tenant.0.to_be_bytes()).chain_update(content).finalize();
    [digest[0], digest[1], digest[2], digest[3]]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token() -> RefreshToken {
        RefreshToken {
            tenant: TenantNumber(7),
            user: UserId::new(1, 2),
            session: SessionId::new(1, 3),
            secrets: TokenSecrets::first(&Secret::given("seed")),
        }
    }

    #[test]
    fn a_successor_has_the_same_family_and_another_secret() {
        let first = token().presented();
        let next = RefreshToken::parse(&token().successor(&[1; 32]).text()).expect("a token");
        let next = next.presented();
        assert_eq!((next.user, next.session), (first.user, first.session));
        assert_eq!(next.hashes.family, first.hashes.family);
        assert_ne!(next.hashes.secret, first.hashes.secret);
        assert_ne!(next.hashes, token().successor(&[2; 32]).presented().hashes);
    }

    #[test]
    fn a_changed_token_is_invalid() {
        let text = token().text().expose().to_owned();
        let is_valid = |text: &str| RefreshToken::parse(&Secret::given(text)).is_some();
        assert!(is_valid(&text) && !is_valid(&format!("{text}AAAA")));
        for (index, character) in text.char_indices() {
            let before = &text[..index];
            let after = &text[index + 1..];
            let other = if character == '2' { '3' } else { '2' };
            assert!(!is_valid(&format!("{before}{other}{after}")) && !is_valid(before), "{index}");
        }
    }
}
