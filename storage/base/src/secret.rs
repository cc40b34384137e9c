//! Secrets that the server issues: `<prefix>_<tenant's short code>_<32 random bytes, base64url>`.
//! They contain their tenant, which determines the shard of a request. Only their SHA-256 is ever
//! stored.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

use crate::ids::TenantNumber;
use crate::named_enum;

/// SHA-256 of a secret, under which it is stored and looked up.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SecretHash(pub [u8; 32]);

impl SecretHash {
    /// The hash of a secret's text.
    pub fn of(secret: &str) -> Self {
        Self::of_bytes(secret.as_bytes())
    }

    /// The hash of a secret that is not a text.
    pub fn of_bytes(bytes: &[u8]) -> Self {
        Self(Sha256::digest(bytes).into())
    }
}

impl fmt::Debug for SecretHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SecretHash({:02x}{:02x}…)", self.0[0], self.0[1])
    }
}

named_enum! {
    /// Purpose of a secret. Its name is the prefix of the text form, before the first underscore.
    Purpose {
        /// Refresh token, which has [more content](crate::refresh_token).
        RefreshToken = "rt",
        /// API key that is safe in a browser.
        PublishableKey = "jpk",
        /// API key of a server.
        SecretKey = "jsk",
        OperatorToken = "jop",
        /// Key of a user or an organization for the API of an application. A checksum follows it.
        AccessKey = "jak",
        /// Replaces a first factor until the second one is verified.
        TempToken = "tmp",
        /// Gives the logins of a browser or app their own lockout counter.
        DeviceToken = "dvt",
        /// Proves access to mails of an address.
        EmailToken = "evt",
        /// Permits its holder to set a new password.
        ResetToken = "rst",
        /// Permits a login without a password.
        MagicLink = "ml",
        /// Starts an impersonated session.
        ImpersonationLink = "imp",
        /// Identifies the login to which a mailed code belongs.
        EmailChallenge = "chl",
        /// Invites an address to an organization.
        Invitation = "inv",
        /// The `state` of a browser that was redirected to a provider (RFC 6749 §10.12).
        State = "state",
        /// Bearer token of the directory of an organization (SCIM).
        ScimToken = "scim",
        /// Authorization code (RFC 6749 §1.3.1). The page to which a browser was redirected exchanges
        /// it for a session.
        Code = "code",
        /// Permits its holder to set up the single sign-on of an organization.
        SetupLink = "setup",
        /// Permits its holder to set the login methods of an administrator.
        AdministratorLink = "adl",
        /// Secret of an OAuth client (RFC 6749 §2.3.1).
        ClientSecret = "jcs",
        /// Refresh token of an OAuth client, in the form of [`Self::RefreshToken`].
        ClientRefreshToken = "ort",
        /// Cookie of forward authentication, in the same form.
        ForwardCookie = "fwd",
        /// Authorization code of an OAuth client.
        ClientCode = "oac",
        /// Device code of an OAuth client (RFC 8628 §3.2).
        DeviceCode = "odc",
        /// Reference to a pushed authorization request (RFC 9126 §2.2).
        PushedRequest = "par",
    }
}

/// A secret in plain text, received from or sent to a client. Redacted in `Debug`, zeroed on drop.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(Zeroizing<String>);

impl Secret {
    /// Creates a secret of `tenant` from 32 random bytes.
    pub fn new(purpose: Purpose, tenant: TenantNumber, random: &[u8; 32]) -> Self {
        Self::with_content(purpose, tenant, random)
    }

    pub(crate) fn with_content(purpose: Purpose, tenant: TenantNumber, content: &[u8]) -> Self {
        let content = Zeroizing::new(URL_SAFE_NO_PAD.encode(content));
        Self(Zeroizing::new(format!("{}_{tenant}_{}", purpose.name(), *content)))
    }

    /// Wraps a secret from a client or the configuration.
    pub fn given(text: &str) -> Self {
        Self(Zeroizing::new(text.to_owned()))
    }

    /// The text, for the response that returns it to the client.
    pub fn expose(&self) -> &str {
        &self.0
    }

    /// The hash that is stored in place of the secret.
    pub fn hash(&self) -> SecretHash {
        SecretHash::of(&self.0)
    }

    /// The tenant that the secret contains, if it has the form of an issued secret of this purpose.
    pub fn tenant(&self, purpose: Purpose) -> Option<TenantNumber> {
        self.split(purpose).filter(|(_, random)| random.len() == 43).map(|(tenant, _)| tenant)
    }

    /// Splits a secret of this purpose into its tenant and its encoded content.
    pub(crate) fn split(&self, purpose: Purpose) -> Option<(TenantNumber, &str)> {
        let rest = self.0.strip_prefix(purpose.name())?.strip_prefix('_')?;
        let (code, content) = rest.split_once('_')?;
        Some((code.parse().ok()?, content))
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_contains_its_tenant_and_is_redacted() {
        let secret = Secret::new(Purpose::TempToken, TenantNumber(33), &[0xff; 32]);
        assert!(secret.expose().starts_with("tmp_11__"), "{}", secret.expose());
        assert_eq!(secret.tenant(Purpose::TempToken), Some(TenantNumber(33)));
        assert_eq!(secret.tenant(Purpose::SecretKey), None);
        assert_eq!(Secret::given("tmp_1_short").tenant(Purpose::TempToken), None);
        assert!(!format!("{secret:?}").contains("__"));
    }
}
