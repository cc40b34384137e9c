//! Verification of access tokens, and the claims for `/userinfo`.
//!
//! Invariant: besides the signature, each call checks the signing key and reads the records on which the
//! token depends. Otherwise a token would stay valid until it expires, even after a logout or the revocation
//! of its key.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::tokens::{RESTRICTED_AUDIENCE, TokenDigest};
use janua_base::codec;
use janua_base::ids::{SessionId, UserId};
use janua_base::payer::Payer;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_openid_state::{
    AccessTokenType, Client, ClientId, Denial, EndRejectedFamily, Epochs, Family, FamilyKey,
    GroupLimits, Groups, LiveFamily, ResourceServer, RevokeFamily, Source, SpentId, Verdict,
    scopes,
};
use janua_state::frame::acting_party::ActingParty;
use janua_state::identity::tenants::claims::ClaimTarget;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::claims::Claims;
use crate::custom_claims::TokenParties;
use crate::exchange::Delegation;
use crate::token::RANDOM_ID_BYTES;
use crate::{DpopProof, ErrorCode, OAuthError, Provider, jwt};

/// Length of the `jti` of a token of a family, which has three ids. That of an exchanged token is longer.
const FAMILY_JTI_LENGTH: usize = (3 * 16 + RANDOM_ID_BYTES) / 3 * 4;

/// The claims of an access token that the provider itself reads.
#[derive(Deserialize)]
pub(crate) struct AccessToken {
    pub iss: String,
    pub sub: String,
    /// The resource, or a list that begins with it.
    pub aud: Value,
    /// Invariant: this claim is required, and ID tokens never have it. Both kinds of token can have the `typ`
    /// `JWT`, so an ID token could otherwise be used as an access token.
    pub client_id: String,
    /// Invariant: only [`Self::remaining_scopes`] reads this field. Code that read it directly would still
    /// grant a scope that has been withdrawn since the token was issued.
    #[serde(default)]
    scope: String,
    pub iat: u64,
    pub exp: u64,
    pub jti: String,
    pub cnf: Option<Confirmation>,
    pub org: Option<String>,
    #[serde(default)]
    restricted: bool,
    pub act: Option<ActingParty>,
}

/// The key to which a token is bound (RFC 9449 §6.1).
#[derive(Deserialize)]
pub(crate) struct Confirmation {
    jkt: String,
}

/// The client that an unverified access token names.
pub fn claimed_client(token: &str) -> Option<String> {
    #[derive(Deserialize)]
    struct Claimed {
        client_id: String,
    }
    Some(jwt::claims::<Claimed>(token)?.client_id)
}

impl AccessToken {
    pub fn expires(&self) -> Timestamp {
        Timestamp::from_unix_ms(self.exp.saturating_mul(1000))
    }

    /// The first value of `aud`.
    pub fn first_audience(&self) -> &str {
        self.aud.get(0).unwrap_or(&self.aud).as_str().unwrap_or_default()
    }

    /// The identifier of the resource, else the issuer.
    pub fn audience(&self) -> &str {
        let first = self.first_audience();
        first.strip_prefix(RESTRICTED_AUDIENCE).filter(|_| self.restricted).unwrap_or(first)
    }

    /// Returns its scopes among those that the present rules allow. `None` if it has lost them all, which ends it.
    pub fn remaining_scopes(&self, mut allowed: Vec<String>) -> Option<Vec<String>> {
        allowed.retain(|name| self.scope.split(' ').any(|granted| granted == name));
        (self.scope.is_empty() || !allowed.is_empty()).then_some(allowed)
    }

    /// Some bytes of the `jti`. It contains the ids, because servers can choose and reuse `client_id` and `sub`.
    fn id_part<const N: usize>(&self, start: usize) -> Option<[u8; N]> {
        URL_SAFE_NO_PAD.decode(&self.jti).ok()?.get(start..)?.first_chunk().copied()
    }

    pub fn client(&self) -> ClientId {
        ClientId::from_bytes(self.id_part(0).unwrap_or_default())
    }

    /// The family of a user's token; `None` for an exchanged token, and for one of client credentials.
    pub fn family(&self) -> Option<FamilyKey> {
        if self.jti.len() != FAMILY_JTI_LENGTH {
            return None;
        }
        let id = SessionId::from_bytes(self.id_part(32)?);
        Some((UserId::from_bytes(self.id_part(16)?), (self.client(), id)))
    }

    /// The references of an exchanged token.
    pub fn delegation(&self) -> Option<Delegation> {
        if self.jti.len() <= FAMILY_JTI_LENGTH {
            return None;
        }
        let id = URL_SAFE_NO_PAD.decode(&self.jti).ok()?;
        codec::decode(&id[16..id.len() - RANDOM_ID_BYTES]).ok()
    }

    /// The key of the record that revokes a token of client credentials.
    pub fn revocation(&self) -> SecretHash {
        jwt::id_digest("revocation", &self.client_id, &self.jti)
    }
}

fn invalid_token(description: &'static str) -> OAuthError {
    OAuthError::new(ErrorCode::InvalidToken, description)
}

fn insufficient_scope() -> OAuthError {
    let description = "Send the access token of a user with the scope openid";
    OAuthError::new(ErrorCode::InsufficientScope, description)
}

impl Provider {
    /// Returns the claims of an access token with a valid signature. It may have expired or ended.
    pub(crate) async fn verify(&self, token: &str) -> Result<Option<AccessToken>, RequestError> {
        let types = AccessTokenType::ALL.map(AccessTokenType::name);
        let Some(keys) = self.keys_of(token, &types).await? else { return Ok(None) };
        let claims =
            jwt::claims::<AccessToken>(token).filter(|claims| self.is_own_issuer(&claims.iss));
        let Some(claims) = claims else { return Ok(None) };
        let verified = &self.tenant.node().tokens;
        let digest = TokenDigest::of(token);
        if !verified.contains(digest) {
            if keys.public.verify(token).is_err() {
                return Ok(None);
            }
            verified.add(digest, claims.expires(), self.now());
        }
        Ok(Some(claims))
    }

    /// Reads a family and the records on which it depends, if it is alive and may receive tokens.
    ///
    /// Invariant: a rejected token family is ended in the log before the caller gets `None`. Otherwise tokens
    /// that were reported as invalid would work again, for example after an access rule is relaxed.
    pub(crate) async fn live_family(
        &self,
        key: FamilyKey,
    ) -> Result<Option<(Family, LiveFamily)>, RequestError> {
        loop {
            let found = self.check(|view| {
                let family = view.get::<Family>(key)?.ok_or(Denial::Unknown)?;
                let live = family.live(view, self.now())?;
                Ok((family, live))
            });
            let (family, live) = match found.await? {
                Verdict::Accepted(found) => found,
                Verdict::Denied(Denial::Unknown) => return Ok(None),
                Verdict::Denied(_) => {
                    let end = EndRejectedFamily { key, address: None };
                    if Box::pin(self.tenant.propose(&Context::system(), end)).await? {
                        return Ok(None);
                    }
                    // A concurrent request has extended the session, or changed the rule.
                    continue;
                }
            };
            if matches!(live.client.source, Source::Document(_))
                && !self.settings().await?.client_metadata_documents
            {
                Box::pin(self.tenant.propose(&Context::system(), RevokeFamily { key })).await?;
                return Ok(None);
            }
            return Ok(Some((family, live)));
        }
    }

    /// Describes an access token that has neither expired nor ended, without the scopes that its client has lost.
    pub(crate) async fn describe(&self, token: AccessToken) -> Result<Option<Value>, RequestError> {
        if token.expires() <= self.now() {
            return Ok(None);
        }
        let mut claims = Claims::default();
        let scopes = if let Some(key) = token.family() {
            let Some((_, live)) = self.live_family(key).await? else { return Ok(None) };
            let Some(scopes) = token.remaining_scopes(live.scopes()) else { return Ok(None) };
            let Some(of_user) = self.describe_user(live, &scopes).await? else { return Ok(None) };
            claims = of_user;
            scopes
        } else if let Some(delegation) = token.delegation() {
            let described = Box::pin(self.describe_exchanged(&token, delegation)).await?;
            let Some((of_user, scopes)) = described else { return Ok(None) };
            claims = of_user;
            scopes
        } else {
            let checked = self.check(|view| {
                if view.get::<SpentId>(token.revocation())?.is_some() {
                    return Err(Denial::Ended.into());
                }
                let client = Client::enabled(view, token.client(), self.now())?;
                let (client, epochs) = client.zip(token.id_part(16)).ok_or(Denial::Ended)?;
                let resource = Some(token.audience()).filter(|audience| *audience != token.iss);
                let scopes = client.own_kept_scopes(view, resource, Epochs::from_bytes(epochs))?;
                Ok((scopes, client, ResourceServer::find(view, token.audience())?))
            });
            let Verdict::Accepted((allowed, client, server)) = checked.await? else {
                return Ok(None);
            };
            let Some(scopes) = token.remaining_scopes(allowed) else { return Ok(None) };
            let parties = TokenParties {
                client: &client,
                resource: server.as_ref(),
                user: None,
                scopes: &scopes,
            };
            claims.add_custom(&self.custom_claims(parties, None).await?, ClaimTarget::AccessToken);
            scopes
        };
        self.add_realm_claims(&mut claims, &token.client_id, "Bearer");
        claims
            .set("iss", token.iss)
            .set("sub", token.sub)
            .set("aud", token.aud)
            .set("client_id", token.client_id)
            .set("iat", token.iat)
            .set("exp", token.exp)
            .set("cnf", token.cnf.map(|key| json!({ "jkt": key.jkt })));
        let mut description = claims.finish();
        description["scope"] = scopes.join(" ").into();
        Ok(Some(description))
    }

    /// Returns the claims about the user of an access token (OpenID Connect Core §5.3). The scheme `DPoP` has a `proof`.
    pub async fn userinfo(
        &self,
        context: &Context,
        presented: &str,
        proof: Option<DpopProof<'_>>,
    ) -> Result<Value, OAuthError> {
        let ended = || invalid_token("The access token is invalid, expired or revoked");
        let token = self.verify(presented).await?.ok_or_else(ended)?;
        match (&token.cnf, proof) {
            (None, None) => {}
            (None, Some(_)) => return Err(invalid_token("Send this token with the scheme Bearer")),
            (Some(_), None) => {
                return Err(invalid_token("Send this token with the scheme DPoP and a proof"));
            }
            (Some(bound), Some(proof)) => {
                let accepted = Box::pin(self.accept_proof(context, proof, Some(presented)));
                if accepted.await? != bound.jkt {
                    return Err(invalid_token("The token is bound to another DPoP key"));
                }
            }
        }
        let Some(key) = token.family().filter(|_| token.expires() > self.now()) else {
            self.describe(token).await?.ok_or_else(ended)?;
            return Err(insufficient_scope());
        };
        let (_, live) = self.live_family(key).await?.ok_or_else(ended)?;
        let remaining = token.remaining_scopes(live.scopes()).ok_or_else(ended)?;
        if !remaining.iter().any(|name| name == scopes::OPENID) {
            return Err(insufficient_scope());
        }
        let claims = self.check(|view| {
            let user = live.claims(view, &remaining, self.now())?;
            let mut claims = Claims::of_subject(view, &user)?;
            claims.add_profile(&self.tenant, &user, &remaining, live.client.settings.username);
            Ok((claims, user))
        });
        let (mut claims, user) = claims.await?.into_result().map_err(|_| ended())?;
        let custom = self.custom_claims(TokenParties::of(&live, &user, &remaining), None).await?;
        if remaining.iter().any(|name| name == scopes::GROUPS) {
            let groups = Box::pin(self.all_groups(live)).await?;
            claims.add_groups(groups.into_result().map_err(|_| ended())?);
        }
        claims.add_custom(&custom, ClaimTarget::Userinfo);
        Ok(claims.finish())
    }

    /// Reads the full list of groups. A very long one is a scan in the share of its user.
    async fn all_groups(&self, live: LiveFamily) -> Result<Verdict<Groups>, RequestError> {
        let tenant = self.tenant.clone();
        let now = self.now();
        let records = tenant.read().await?;
        let payer = Payer::of_user(tenant.number(), live.authorization.user);
        let read = move |limits| Verdict::of(live.groups(&tenant.view(&records), limits, now));
        let first = read(GroupLimits::USERINFO)?;
        if !matches!(first, Verdict::Accepted(Groups { has_overage: true, .. })) {
            return Ok(first);
        }
        self.tenant.scan(payer, move || Ok(read(GroupLimits::NONE)?)).await
    }
}
