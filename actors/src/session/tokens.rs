//! Tokens of a session, and the response to a login.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures::future::BoxFuture;
use janua_base::encryption;
use janua_base::ids::{DeviceId, SessionId};
use janua_base::refresh_token::{RefreshToken, TokenSecrets};
use janua_base::secret::{Purpose, Secret};
use janua_base::timestamp::Timestamp;
use janua_services::geoip::GeoLocation;
use janua_state::frame::command::Rejection;
use janua_state::identity::callbacks::application_rules;
use janua_state::identity::device_tokens::DeviceTokenHashes;
use janua_state::identity::sessions::{AccessGrant, Claims, NewSession, StartedSession};
use janua_state::identity::tenants::claims::{ClaimDefinition, SESSION_TOKENS};
use janua_state::identity::users::Profile;
use sha2::{Digest, Sha256};

use super::SessionCookie;
use crate::error::RequestError;
use crate::request::context::{Context, DeviceInfo};
use crate::runtime::Runtime;
use crate::tenant::TenantRef;
use crate::tokens::custom_claims::{ClaimInputs, ClaimResults, CustomClaims};
use crate::tokens::{OrganizationClaims, TokenDigest, with_issue_of};

/// Tokens of a session, as its client receives them.
#[derive(Debug, Clone)]
pub struct Tokens {
    /// Access token: a JWT, similar to RFC 9068.
    pub access_token: String,
    /// Refresh token: opaque and single-use.
    pub refresh_token: Secret,
    /// Expiry of the access token.
    pub expires: Timestamp,
}

/// Login that started a session.
#[derive(Debug, Clone)]
pub struct LoggedIn {
    /// Profile of the user.
    pub profile: Profile,
    pub session: SessionId,
    pub device: DeviceId,
    /// Token for later logins of the device; `None` for a restricted login, and for the code of a browser.
    pub device_token: Option<Secret>,
    /// Tokens of the session.
    pub tokens: Tokens,
    /// After a login on a hosted page, the browser receives this cookie in place of the tokens.
    pub cookie: Option<SessionCookie>,
    /// True if the password was removed, because the address has been verified since it was set.
    pub password_removed: bool,
}

impl TenantRef {
    /// Creates a session for `apply`, and the seed of its first refresh token.
    pub async fn new_session(
        &self,
        context: &Context,
        device: &DeviceInfo,
    ) -> Result<(NewSession, Secret), RequestError> {
        let node = &self.0.node;
        let settings = self.settings().await?;
        let seed = self.new_secret(Purpose::RefreshToken);
        let (ms, random) = node.clock.id_bits();
        let (_, device_random) = node.clock.id_bits();
        let origin = context.on_device(device).origin();
        let session = NewSession {
            session: SessionId::new(ms, random),
            device: DeviceId::new(ms, device_random),
            fingerprint: fingerprint(device, origin.user_agent.as_deref()),
            device_token: DeviceTokenHashes {
                new: self.device_token(&seed).hash(),
                presented: context.device_token,
            },
            origin,
            token: TokenSecrets::first(&seed).hashes(),
            temp_token: self.temp_token(&seed).hash(),
            remembers_device: false,
            browser: context.hosted_login.as_ref().map(|login| self.browser_login(login, &seed)),
            access: self.access_grant(settings.tokens.access_ttl),
            ttl_ms: settings.tokens.session_ttl * 1000,
            max: node.sessions_per_user,
        };
        Ok((session, seed))
    }

    /// Creates the response to a login. `seed` is that of `new_session`.
    pub fn login_response<'a>(
        &'a self,
        context: &'a Context,
        started: StartedSession,
        seed: Secret,
    ) -> BoxFuture<'a, Result<LoggedIn, RequestError>> {
        Box::pin(async move {
            let StartedSession { profile, device, has_device_token, claims, password_removed } =
                started;
            let Claims { user, session, expires, .. } = claims;
            let secrets = TokenSecrets::first(&seed);
            let refresh_token =
                RefreshToken { tenant: self.number(), user, session, secrets }.text();
            let access_token = self.access_token(&claims, context.idempotency.is_some()).await?;
            let tokens = Tokens { access_token, refresh_token, expires };
            let device_token = has_device_token.then(|| self.device_token(&seed));
            let cookie = match context.hosted_login {
                Some(_) => {
                    let cookie = self.session_cookie(user, session, &seed).await?;
                    Some(SessionCookie { device_token: device_token.clone(), ..cookie })
                }
                None => None,
            };
            Ok(LoggedIn {
                profile,
                session,
                device,
                device_token,
                tokens,
                cookie,
                password_removed,
            })
        })
    }

    /// Derives the device token from the recorded secret of its login, so that a retried login receives the same one.
    fn device_token(&self, seed: &Secret) -> Secret {
        let random = encryption::mac(seed.expose().as_bytes(), b"janua device token");
        Secret::new(Purpose::DeviceToken, self.number(), &random)
    }

    /// Derives the temporary token of a login in the same way.
    pub fn temp_token(&self, seed: &Secret) -> Secret {
        let random = encryption::mac(seed.expose().as_bytes(), b"janua temporary token");
        Secret::new(Purpose::TempToken, self.number(), &random)
    }

    /// Parses a refresh token of this tenant.
    pub fn refresh_token(&self, text: &Secret) -> Result<RefreshToken, Rejection> {
        let token = RefreshToken::parse(text).filter(|token| token.tenant == self.number());
        token.ok_or(Rejection::InvalidToken)
    }

    /// Signs an access token. It describes the organization in which the session acts, if there is one. `repeatable` is
    /// true if a repeated request must receive the same token. This node need not verify the signature later.
    pub async fn access_token(
        &self,
        claims: &Claims,
        repeatable: bool,
    ) -> Result<String, RequestError> {
        let cached = self.cached().await?;
        let settings = &cached.settings.tokens;
        let (organization, custom) = self.derived_claims(claims, &settings.claims).await?;
        if custom.errors().next().is_some() {
            Box::pin(CustomClaims::of(self).record_failures(&custom)).await;
        }
        let token = cached.keys.sign(
            claims,
            &settings.audience,
            organization,
            custom.values(),
            repeatable,
        )?;
        self.0.node.tokens.add(TokenDigest::of(&token), claims.expires, claims.issued);
        Ok(token)
    }

    /// True if an authentic token differs from a new one for these claims only in `iat`, `exp` and `jti`.
    pub(super) async fn has_claims(
        &self,
        token: &str,
        claims: &Claims,
    ) -> Result<bool, RequestError> {
        let Some(claims) = with_issue_of(token, claims) else { return Ok(false) };
        let cached = self.cached().await?;
        let settings = &cached.settings.tokens;
        let (organization, custom) = self.derived_claims(&claims, &settings.claims).await?;
        let payload =
            cached.keys.payload(&claims, &settings.audience, organization, custom.values())?;
        Ok(token.split('.').nth(1) == Some(URL_SAFE_NO_PAD.encode(payload).as_str()))
    }

    /// Reads the claims about the organization, and the custom ones. `shared` is the setting `tokens.claims`.
    async fn derived_claims(
        &self,
        claims: &Claims,
        shared: &[ClaimDefinition],
    ) -> Result<(Option<OrganizationClaims>, ClaimResults), RequestError> {
        let records = self.read().await?;
        let organization = OrganizationClaims::read(&self.0.view(&records), claims)?;
        let mut custom = ClaimResults::default();
        if !shared.is_empty() || claims.application.is_some() {
            let has_groups = organization.as_ref().is_none_or(|it| !it.is_restricted);
            custom = Box::pin(self.custom_claims(claims, shared, has_groups)).await?;
        }
        Ok((organization, custom))
    }

    /// Evaluates the claims of the setting `tokens.claims`, and then those of the application, which replace them.
    async fn custom_claims(
        &self,
        claims: &Claims,
        shared: &[ClaimDefinition],
        has_groups: bool,
    ) -> Result<ClaimResults, RequestError> {
        let application = claims.application.as_deref();
        let records = self.read().await?;
        let (owner, own) = match application.zip(application_rules()) {
            Some((it, rules)) => (*it.id.as_bytes(), rules.claims(&self.0.view(&records), it.id)?),
            None => Default::default(),
        };
        let inputs = ClaimInputs {
            user: Some(claims.user),
            has_groups,
            organization: claims.organization,
            grants: Some(&claims.grants),
            login: Some((&claims.methods, claims.authenticated)),
            client_id: application.map(|it| it.client_id.clone()),
            ..ClaimInputs::default()
        };
        if shared.is_empty() && own.is_empty() {
            return Ok(ClaimResults::default());
        }
        let lists = [(SESSION_TOKENS, shared), (owner, own.as_slice())];
        CustomClaims::of(self).compute(&lists, &inputs).await
    }

    /// The id and the lifetime of a new access token.
    pub fn access_grant(&self, ttl_seconds: u64) -> AccessGrant {
        AccessGrant { token_id: self.0.node.clock.random(), ttl_ms: ttl_seconds * 1000 }
    }
}

/// Computes sixteen bytes that distinguish a user's devices.
fn fingerprint(device: &DeviceInfo, user_agent: Option<&str>) -> [u8; 16] {
    let provided = device.fingerprint.as_deref().map(|fingerprint| ("fingerprint", fingerprint));
    let (kind, value) = provided.unwrap_or(("user agent", user_agent.unwrap_or_default()));
    let digest = Sha256::new().chain_update(kind).chain_update(value).finalize();
    let mut short = [0; 16];
    short.copy_from_slice(&digest[..16]);
    short
}

impl Runtime {
    /// Finds the location of an address, if the database contains it.
    pub fn locate(&self, address: &str) -> Option<GeoLocation> {
        self.node().geoip.find(address)
    }
}
