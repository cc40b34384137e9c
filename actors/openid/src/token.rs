//! The token endpoint: grants, and the tokens of their responses.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::request::pkce;
use janua_actors::tokens::TokenDigest;
use janua_base::ids::SessionId;
use janua_base::refresh_token::{RefreshToken, TokenSecrets};
use janua_base::secret::{Purpose, Secret};
use janua_base::timestamp::Timestamp;
use janua_openid_state::{
    Client, Denial, Epochs, Family, FamilyKey, GrantType, GroupLimits, Groups, Issuance, Lifetimes,
    NewFamily, RedeemCode, RedeemDevice, Refresh, ResourceServer, Verdict, scopes,
};
use janua_state::frame::command::Command;
use janua_state::identity::tenants::Algorithm;
use janua_state::identity::tenants::claims::ClaimTarget;
use serde_json::json;

use crate::claims::Claims;
use crate::custom_claims::TokenParties;
use crate::{ErrorCode, OAuthError, Provider, jwt};

/// The `typ` of ID tokens.
pub(crate) const ID_TOKEN: &str = "JWT";

/// The end of a public client's refresh token: `{}` in the place of a JWT's claims. keycloak-js fails without them.
const EMPTY_CLAIMS: &str = ".e30";

/// Number of random bytes at the end of a `jti`.
pub(crate) const RANDOM_ID_BYTES: usize = 12;

/// The grant of a token request, with its parameters.
#[derive(Clone, Copy)]
pub enum TokenGrant<'a> {
    Code { code: &'a str, redirect_uri: Option<&'a str>, verifier: Option<&'a str> },
    Refresh { token: &'a str },
    ClientCredentials,
    Device { code: &'a str },
    Exchange { subject: &'a str },
}

/// The token request of an authenticated client that may use the grant type.
pub struct TokenRequest<'a> {
    pub client: &'a Client,
    pub grant: TokenGrant<'a>,
    pub scope: Option<&'a str>,
    pub resource: Option<&'a str>,
    /// Thumbprint of the key of a valid DPoP proof.
    pub dpop_key: Option<String>,
}

/// The tokens of a response.
pub struct Tokens {
    pub access_token: String,
    /// Its lifetime in seconds.
    pub expires_in: u64,
    /// The granted scopes, separated by spaces.
    pub scope: String,
    pub id_token: Option<String>,
    pub refresh_token: Option<Secret>,
}

/// The part of an access token that depends on the grant.
pub(crate) struct AccessTokenContent {
    pub claims: Claims,
    /// The part of the `jti` after the client: the ids of the user and the family, a delegation, or the epochs of client credentials.
    pub owner: Vec<u8>,
    pub scope: String,
    pub audience: Option<String>,
    pub resource_ttl: Option<u32>,
    pub resource_algorithm: Option<Algorithm>,
    pub issued: Timestamp,
    /// The latest expiry: that of the subject token, or of an impersonation.
    pub ends: Option<Timestamp>,
}

impl Provider {
    /// Answers a token request.
    pub async fn token(
        &self,
        context: &Context,
        request: &TokenRequest<'_>,
    ) -> Result<Tokens, OAuthError> {
        if request.client.settings.requires_dpop && request.dpop_key.is_none() {
            let description = "This client must send a DPoP proof";
            return Err(OAuthError::new(ErrorCode::InvalidDpopProof, description));
        }
        // A request that cannot receive tokens must not use up its code.
        self.current_keys().await?;
        let client = request.client.id;
        let dpop_key = request.dpop_key.as_deref();
        let (issuance, refresh_token) = match request.grant {
            TokenGrant::ClientCredentials => return self.client_token(request).await,
            TokenGrant::Exchange { subject } => {
                return Box::pin(self.exchange(request, subject)).await;
            }
            TokenGrant::Refresh { token } => self.refresh(context, request, token).await?,
            TokenGrant::Code { code, redirect_uri, verifier } => {
                let code = Secret::given(code);
                code.tenant(Purpose::ClientCode).ok_or(Denial::Unknown)?;
                let code = code.hash();
                let proof = pkce::proof(verifier);
                let redirect_uri = redirect_uri.map(String::from);
                let redeem = |family| RedeemCode {
                    code,
                    client,
                    redirect_uri,
                    proof,
                    is_for_cookie: false,
                    family,
                };
                self.start_family(context, request.resource, dpop_key, redeem).await?
            }
            TokenGrant::Device { code } => {
                let device_code = Secret::given(code).hash();
                if !self.tenant.is_repeated(context).await? {
                    self.require_approved(request.client, device_code).await?;
                }
                let redeem = |family| RedeemDevice { device_code, client, family };
                self.start_family(context, request.resource, dpop_key, redeem).await?
            }
        };
        let mut tokens = self.user_tokens(request, *issuance).await?;
        if request.client.allows(GrantType::RefreshToken) {
            let text = refresh_token.text_as(Purpose::ClientRefreshToken);
            let end = if request.client.is_public() { EMPTY_CLAIMS } else { "" };
            tokens.refresh_token = Some(Secret::given(&[text.expose(), end].concat()));
        }
        Ok(tokens)
    }

    async fn lifetimes(&self) -> Result<Lifetimes, RequestError> {
        let settings = self.tenant.settings().await?;
        let tokens = &settings.tokens;
        Ok(Lifetimes {
            offline: Duration::from_secs(crate::provider_settings(&settings)?.offline_ttl),
            sliding_ttl_ms: tokens.sliding_session.then_some(tokens.session_ttl * 1000),
        })
    }

    pub(crate) async fn start_family<C: Command<Reply = Verdict<Box<Issuance>>>>(
        &self,
        context: &Context,
        resource: Option<&str>,
        dpop_key: Option<&str>,
        command: impl FnOnce(NewFamily) -> C,
    ) -> Result<(Box<Issuance>, RefreshToken), OAuthError> {
        let started = self.tenant.propose_with(context, async {
            let seed = self.tenant.new_secret(Purpose::ClientRefreshToken);
            let family = NewFamily {
                id: self.tenant.new_id(SessionId::new),
                token: TokenSecrets::first(&seed).hashes(),
                resource: resource.map(String::from),
                dpop_key: dpop_key.map(String::from),
                lifetimes: self.lifetimes().await?,
                max: self.tenant.node().sessions_per_user,
            };
            // The login that has issued the code has paid. Foreign pages share the budget of an application's own calls.
            Ok(PreparedCommand::new(&command(family))?.with_secrets(seed).without_budget())
        });
        let (verdict, seed) = started.await?.with_secrets()?;
        let issuance = verdict.into_result()?;
        let token = RefreshToken {
            tenant: self.tenant.number(),
            user: issuance.claims.profile.id,
            session: issuance.family,
            secrets: TokenSecrets::first(&seed),
        };
        Ok((issuance, token))
    }

    /// Parses a refresh token of this provider.
    pub(crate) fn parse_refresh_token(&self, text: &str) -> Option<RefreshToken> {
        let text = Secret::given(text.strip_suffix(EMPTY_CLAIMS).unwrap_or(text));
        let token = RefreshToken::parse_as(Purpose::ClientRefreshToken, &text);
        token.filter(|token| token.tenant == self.tenant.number())
    }

    async fn refresh(
        &self,
        context: &Context,
        request: &TokenRequest<'_>,
        token: &str,
    ) -> Result<(Box<Issuance>, RefreshToken), OAuthError> {
        let token = self.parse_refresh_token(token).ok_or(Denial::Unknown)?;
        let client = request.client.id;
        let presented = token.presented();
        // A forged token causes no write.
        self.check(|view| Family::of_token(view, client, &presented)).await?.into_result()?;
        let salt = self.tenant.node().clock.random();
        let refresh = Refresh {
            client,
            presented,
            salt,
            successor: token.secrets.successor(&salt).hashes().secret,
            scope: request.scope.map(String::from),
            resource: request.resource.map(String::from),
            dpop_key: request.dpop_key.clone(),
            lifetimes: self.lifetimes().await?,
        };
        let prepare = async { Ok(PreparedCommand::new(&refresh)?.sent_by(token.user)) };
        let issuance = self.tenant.propose_with(context, prepare).await?.reply.into_result()?;
        let successor = match &issuance.salt {
            Some(salt) => token.successor(salt),
            None => token,
        };
        Ok((issuance, successor))
    }

    async fn client_token(&self, request: &TokenRequest<'_>) -> Result<Tokens, OAuthError> {
        let TokenRequest { client, scope, resource, .. } = *request;
        let access = self.check(|view| client.own_access(view, scope, resource)).await?;
        let (server, scopes) = access.into_result()?;
        let mut claims = Claims::default();
        claims.set("sub", client.client_id());
        claims.set("org", client.settings.organization.map(|id| id.to_string()));
        let parties =
            TokenParties { client, resource: server.as_ref(), user: None, scopes: &scopes };
        claims.add_custom(&self.custom_claims(parties, None).await?, ClaimTarget::AccessToken);
        let content = AccessTokenContent {
            claims,
            owner: Epochs::of(client, server.as_ref()).to_bytes().into(),
            scope: scopes.join(" "),
            resource_ttl: server.as_ref().and_then(|server| server.access_ttl),
            resource_algorithm: server.as_ref().and_then(|server| server.algorithm),
            audience: server.map(|server| server.identifier),
            issued: self.now(),
            ends: None,
        };
        self.access_token(request, content).await
    }

    async fn user_tokens(
        &self,
        request: &TokenRequest<'_>,
        issuance: Issuance,
    ) -> Result<Tokens, OAuthError> {
        let Issuance { family, claims: user, scopes, audience, resource_ttl, nonce, .. } = issuance;
        let mut claims = self.read(|view| Claims::of_subject(view, &user)).await?;
        if scopes.iter().any(|name| name == scopes::GROUPS) {
            let key = (user.profile.id, (request.client.id, family));
            claims.add_groups(self.groups_of_token(key, user.issued).await?);
        }
        claims.add_login(&user);
        claims.add_email(&user, &scopes);
        let server = match issuance.claims_of {
            Some(id) => self.read(|view| view.get::<ResourceServer>(id)).await?,
            None => None,
        };
        let client = request.client;
        let resource = server.as_ref();
        let parties = TokenParties { client, resource, user: Some(&user), scopes: &scopes };
        let custom = self.custom_claims(parties, nonce.as_deref()).await?;
        let mut content = AccessTokenContent {
            claims: claims.clone(),
            owner: [*user.profile.id.as_bytes(), *family.as_bytes()].concat(),
            scope: scopes.join(" "),
            audience,
            resource_ttl,
            resource_algorithm: issuance.resource_algorithm,
            issued: user.issued,
            ends: user.impersonation.as_ref().map(|(_, ends)| *ends),
        };
        content.claims.add_custom(&custom, ClaimTarget::AccessToken);
        let mut tokens = self.access_token(request, content).await?;
        if scopes.iter().any(|name| name == scopes::OPENID) {
            let settings = &request.client.settings;
            let issued = user.issued.unix_seconds();
            claims.add_profile(&self.tenant, &user, &scopes, settings.username);
            claims.add_custom(&custom, ClaimTarget::IdToken);
            self.add_realm_claims(&mut claims, &client.client_id(), "ID");
            claims
                .set("iss", self.issuer())
                .set("aud", request.client.client_id())
                .set("iat", issued)
                .set("exp", issued + tokens.expires_in)
                .set("at_hash", jwt::digest(&tokens.access_token, 16))
                .set("nonce", nonce);
            let token =
                self.sign(settings.id_token_algorithm, ID_TOKEN, &claims.finish_token()?).await?;
            tokens.id_token = Some(token);
        }
        Ok(tokens)
    }

    /// Reads the groups for the tokens of a command. A family that has ended since then has none.
    async fn groups_of_token(
        &self,
        key: FamilyKey,
        now: Timestamp,
    ) -> Result<Groups, RequestError> {
        let groups = self.check(|view| {
            let family = view.get::<Family>(key)?.ok_or(Denial::Ended)?;
            family.live(view, now)?.groups(view, GroupLimits::TOKEN, now)
        });
        Ok(groups.await?.into_result().unwrap_or_default())
    }

    pub(crate) async fn access_token(
        &self,
        request: &TokenRequest<'_>,
        content: AccessTokenContent,
    ) -> Result<Tokens, OAuthError> {
        let AccessTokenContent { mut claims, owner, scope, audience, issued, .. } = content;
        let ttl = match content.resource_ttl.or(request.client.settings.access_ttl) {
            Some(seconds) => seconds.into(),
            None => self.tenant.settings().await?.tokens.access_ttl,
        };
        let expires = issued.after(Duration::from_secs(ttl));
        let expires = content.ends.map_or(expires, |ends| ends.min(expires));
        let expires_in = expires.unix_seconds().saturating_sub(issued.unix_seconds());
        let client = request.client;
        let random = self.tenant.node().clock.random::<RANDOM_ID_BYTES>();
        let id = [&client.id.as_bytes()[..], &owner[..], &random[..]].concat();
        let issuer = self.issuer();
        let client_id = client.client_id();
        let own = client.settings.audience_includes_client.then(|| client_id.clone());
        self.add_realm_claims(&mut claims, &client_id, "Bearer");
        claims.set_audiences([audience.unwrap_or_else(|| issuer.clone())].into_iter().chain(own));
        claims
            .set("iss", issuer)
            .set("client_id", client_id)
            .set("scope", scope.as_str())
            .set("iat", issued.unix_seconds())
            .set("exp", expires.unix_seconds())
            .set("jti", URL_SAFE_NO_PAD.encode(id))
            .set("cnf", request.dpop_key.as_ref().map(|key| json!({ "jkt": key })));
        let algorithm =
            content.resource_algorithm.unwrap_or(client.settings.access_token_algorithm);
        let token_type = client.settings.access_token_type.name();
        let access_token = self.sign(algorithm, token_type, &claims.finish_token()?).await?;
        self.tenant.node().tokens.add(TokenDigest::of(&access_token), expires, issued);
        Ok(Tokens { access_token, expires_in, scope, id_token: None, refresh_token: None })
    }
}
