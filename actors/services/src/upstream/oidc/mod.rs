//! OpenID Connect providers: the code flow with PKCE, and the validation of ID tokens.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::email::EmailAddress;
use janua_base::ids::TenantNumber;
use janua_base::secret::Secret;
use janua_base::text::split_name;
use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
use jsonwebtoken::Algorithm;
use oauth2::http::StatusCode;
use serde_json::{Map, Value};
use sha2::{Digest, Sha256, Sha384, Sha512};
use tokio::time::timeout;
use url::Url;

use super::claims::Claims;
use super::code_flow::build_authorization_url;
use super::documents::IssuerDocuments;
use super::exchange::{ClientAuthentication, Tokens, exchange};
use super::jws::{JwsError, VerifiedToken};
use super::provider::{Kind, Provider, ProviderQuirks};
use super::{
    AuthorizationRequest, CodeExchange, NativeToken, UpstreamClient, UpstreamError, get_request,
    invalid_response, name, picture, subject,
};

/// Maximum difference between an issuer's clock and the local clock.
const SKEW: Duration = Duration::from_secs(60);

/// Maximum age of a newly issued ID token.
const OLDEST: Duration = Duration::from_secs(600);

/// Timeout of a request for userinfo that only adds a name. Without it, a slow endpoint would fail the login.
const NAME_TIMEOUT: Duration = Duration::from_secs(3);

/// Default scopes, for the user's data; `openid` is added automatically.
const SCOPES: &str = "email profile";

/// Entry of `trustedAudiences` that accepts every further audience.
const ANY_AUDIENCE: &str = "*";

/// The issuer of Google.
const GOOGLE: &str = "https://accounts.google.com";

/// The ends of Gmail's addresses.
const GMAIL: [&str; 2] = ["@gmail.com", "@googlemail.com"];

/// Issuers with a second name in some tokens or documents, and their usual names.
const SECOND_NAMES: [(&str, &str); 2] =
    [("accounts.google.com", GOOGLE), ("https://account.apple.com", "https://appleid.apple.com")];

fn quirks(provider: &Provider) -> ProviderQuirks {
    match &provider.kind {
        Kind::OpenId { quirks, .. } => *quirks,
        _ => ProviderQuirks::default(),
    }
}

/// Creates the URL of an authentication request (OpenID Connect Core §3.1.2.1). `groups` is the scope with which the
/// issuer sends the groups of a user, if it has one.
pub fn authorization_url(
    provider: &Provider,
    endpoint: &str,
    groups: Option<&str>,
    request: AuthorizationRequest<'_>,
) -> Result<Url, UpstreamError> {
    let quirks = quirks(provider);
    let usual = quirks.scopes.unwrap_or(SCOPES);
    let mut wanted = request.scopes.clone().unwrap_or_else(|| vec![usual.into()]);
    wanted.extend(groups.filter(|_| !provider.groups.names.is_empty()).map(str::to_owned));
    let scopes = wanted.iter().map(String::as_str).filter(|scope| *scope != "openid");
    let scope = ["openid"].into_iter().chain(scopes).collect::<Vec<_>>().join(" ");
    let mut url = build_authorization_url(provider, endpoint, &request, &scope)?;
    let mut query = url.query_pairs_mut();
    query.append_pair("nonce", request.nonce);
    if quirks.posts_response {
        query.append_pair("response_mode", "form_post");
    }
    if let Some(claims) = quirks.claims {
        query.append_pair("claims", claims);
    }
    if request.reauthenticate {
        query.append_pair("max_age", "0");
    }
    drop(query);
    Ok(url)
}

/// The methods of client authentication to try at the token endpoint.
pub(super) fn client_authentication(
    provider: &Provider,
    found: &IssuerDocuments,
) -> Vec<ClientAuthentication> {
    if quirks(provider).posts_secret {
        vec![ClientAuthentication::Post]
    } else {
        ClientAuthentication::choices(&found.metadata.client_authentication)
    }
}

/// Exchanges a code for the user's account (OpenID Connect Core §3.1.3).
pub async fn account(
    upstream: &UpstreamClient,
    tenant: TenantNumber,
    provider: &Provider,
    callback: CodeExchange<'_>,
) -> Result<(Account, Tokens), UpstreamError> {
    let found = upstream.documents.of(tenant, provider, &upstream.outbound).await?;
    let methods = client_authentication(provider, &found);
    let url = &found.metadata.token_endpoint;
    let tokens = exchange(upstream, provider, url, &callback, &methods).await?;
    let token = tokens
        .id
        .clone()
        .ok_or_else(|| invalid_response(provider, "the response has no ID token"))?;
    let (found, verified) = verify_signature(upstream, tenant, provider, found, &token).await?;
    let VerifiedToken { claims, algorithm } = verified.map_err(|error| {
        invalid_response(provider, format!("invalid ID token: {error}")).into_fault()
    })?;
    let claims = Claims::new(&provider.name, claims);
    let expected = ExpectedToken {
        issuer: issuer_of(provider, &found, &claims)?,
        nonce: callback.nonce,
        access_token: tokens.access.as_ref(),
        algorithm,
        now: upstream.clock.now(),
    };
    expected.check(provider, &claims).map_err(|reason| {
        let error = invalid_response(provider, format!("invalid ID token: {reason}"));
        // A stranger can bring the code of another login, whose token has another nonce.
        let is_of_flow = claims.text("nonce").as_deref() == Some(callback.nonce);
        if is_of_flow { error.into_fault() } else { error }
    })?;
    if callback.demand.is_some_and(|demand| demand.is_ignored(claims.time("auth_time"))) {
        return Err(invalid_response(provider, "auth_time is before the demand for a new login"));
    }
    let user = userinfo(upstream, provider, &found, tokens.access.as_ref(), &claims).await?;
    let has_lost_groups = user.is_none() && provider.misses_groups(&claims);
    let mut account = person(provider, expected.issuer, &claims, &user.unwrap_or_default())?;
    account.has_more_groups |= has_lost_groups;
    Ok((account, tokens))
}

/// Reads the user's account from the ID token of a mobile app.
pub async fn native_account(
    upstream: &UpstreamClient,
    tenant: TenantNumber,
    provider: &Provider,
    token: NativeToken<'_>,
) -> Result<Account, UpstreamError> {
    let invalid =
        |reason: String| invalid_response(provider, format!("invalid ID token: {reason}"));
    let found = upstream.documents.of(tenant, provider, &upstream.outbound).await?;
    let (found, verified) = verify_signature(upstream, tenant, provider, found, token.text).await?;
    let verified = verified.map_err(|error| invalid(error.to_string()))?;
    let claims = Claims::new(&provider.name, verified.claims);
    let issuer = issuer_of(provider, &found, &claims)?;
    check_issuer_and_time(&claims, &issuer, upstream.clock.now()).map_err(invalid)?;
    token.check(&claims).map_err(invalid)?;
    person(provider, issuer, &claims, &Claims::default())
}

/// Verifies the signature of a token. Also returns the documents with the keys that were tried last.
async fn verify_signature(
    upstream: &UpstreamClient,
    tenant: TenantNumber,
    provider: &Provider,
    mut found: Arc<IssuerDocuments>,
    token: &str,
) -> Result<(Arc<IssuerDocuments>, Result<VerifiedToken, JwsError>), UpstreamError> {
    let mut verified = found.keys.verify(token);
    if matches!(verified, Err(JwsError::UnknownKey)) {
        // The key may have been published since the last request.
        found = upstream.documents.newer_than(tenant, &found, provider, &upstream.outbound).await?;
        verified = found.keys.verify(token);
    }
    Ok((found, verified))
}

/// Checks the claims that every ID token must have. An error names the claim; it is safe to log.
fn check_issuer_and_time(claims: &Claims, expected: &str, now: Timestamp) -> Result<(), String> {
    let issuer = claims.text("iss").ok_or("it has no iss")?;
    if !is_same_issuer(&issuer, expected) {
        return Err(format!("iss is {issuer}, not {expected}"));
    }
    let expires = claims.time("exp").ok_or("it has no exp")?;
    if now.since(expires) >= SKEW {
        return Err("exp is in the past".into());
    }
    if claims.time("nbf").is_some_and(|start| start.since(now) > SKEW) {
        return Err("nbf is in the future".into());
    }
    if claims.time("iat").is_some_and(|time| now.since(time) > OLDEST || time.since(now) > SKEW) {
        return Err("iat differs too much from the time of this server".into());
    }
    Ok(())
}

impl NativeToken<'_> {
    /// Checks audiences and nonce.
    ///
    /// Invariant: no [`super::TokenPolicy`] loosens this. The token comes from the client and not from the provider, so
    /// only these claims tell it from a token of another app or another login.
    fn check(&self, claims: &Claims) -> Result<(), String> {
        let audiences = claims.texts("aud");
        if audiences.is_empty() {
            return Err("it has no aud".into());
        }
        let parties = claims.texts("azp");
        if let Some(other) =
            audiences.iter().chain(&parties).find(|id| !self.client_ids.contains(id))
        {
            return Err(format!("aud or azp names {other}, which nativeClientIds does not list"));
        }
        let nonce = claims.text("nonce").ok_or("it has no nonce")?;
        let digest = Sha256::digest(self.nonce);
        let hexadecimal: String = digest.iter().map(|byte| format!("{byte:02x}")).collect();
        if nonce != self.nonce && !nonce.eq_ignore_ascii_case(&hexadecimal) {
            return Err("nonce belongs to another login".into());
        }
        Ok(())
    }
}

/// Returns the issuer that must have signed: the configured one or, at Microsoft, that of the
/// token's tenant. This does not trust the token. Its issuer must match, and all tenants have the
/// same keys.
fn issuer_of(
    provider: &Provider,
    found: &IssuerDocuments,
    claims: &Claims,
) -> Result<String, UpstreamError> {
    const PLACEHOLDER: &str = "{tenantid}";
    let issuer = &found.metadata.issuer;
    if !quirks(provider).is_microsoft || !issuer.contains(PLACEHOLDER) {
        return Ok(issuer.clone());
    }
    let is_tenant = |id: &String| {
        id.len() == 36 && id.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-')
    };
    let tenant = claims.text("tid").filter(is_tenant);
    let tenant =
        tenant.ok_or_else(|| invalid_response(provider, "the ID token names no tenant"))?;
    Ok(issuer.replacen(PLACEHOLDER, &tenant, 1))
}

/// Values that an ID token must match (OpenID Connect Core §3.1.3.7).
struct ExpectedToken<'a> {
    issuer: String,
    nonce: &'a str,
    access_token: Option<&'a Secret>,
    algorithm: Algorithm,
    now: Timestamp,
}

impl ExpectedToken<'_> {
    /// Checks the claims. An error names the claim; it is safe to log.
    fn check(&self, provider: &Provider, claims: &Claims) -> Result<(), String> {
        check_issuer_and_time(claims, &self.issuer, self.now)?;
        let policy = &provider.policy;
        let is_trusted = |audience: &String| {
            *audience == provider.client_id
                || policy.trusted_audiences.iter().any(|one| one == audience || one == ANY_AUDIENCE)
        };
        let audiences = claims.texts("aud");
        if !audiences.contains(&provider.client_id) {
            return Err("aud does not name this client".into());
        }
        let party = claims.text("azp");
        if let Some(other) = audiences.iter().chain(&party).find(|one| !is_trusted(one)) {
            return Err(format!("aud or azp names {other}, which trustedAudiences does not list"));
        }
        match claims.text("nonce") {
            Some(nonce) if nonce != self.nonce => {
                return Err("nonce belongs to another login".into());
            }
            None if policy.require_nonce && !quirks(provider).omits_nonce => {
                return Err("it has no nonce, which requireNonce demands".into());
            }
            _ => {}
        }
        match (claims.text("at_hash"), self.access_token) {
            (Some(hash), Some(token)) if hash.trim_end_matches('=') != self.hash(token) => {
                Err("at_hash belongs to another access token".into())
            }
            _ => Ok(()),
        }
    }

    /// Computes `at_hash` (OpenID Connect Core §3.1.3.6).
    fn hash(&self, token: &Secret) -> String {
        let token = token.expose().as_bytes();
        let digest = match self.algorithm {
            Algorithm::ES384 | Algorithm::RS384 | Algorithm::PS384 => {
                Sha384::digest(token).to_vec()
            }
            Algorithm::RS512 | Algorithm::PS512 | Algorithm::EdDSA => {
                Sha512::digest(token).to_vec()
            }
            _ => Sha256::digest(token).to_vec(),
        };
        URL_SAFE_NO_PAD.encode(&digest[..digest.len() / 2])
    }
}

/// Compares issuers. Some providers are inconsistent about a slash at the end.
pub(super) fn is_same_issuer(named: &str, expected: &str) -> bool {
    usual_name(named).trim_end_matches('/') == usual_name(expected).trim_end_matches('/')
}

/// Returns the usual name of an issuer that has two.
pub(super) fn usual_name(issuer: &str) -> &str {
    let name = issuer.trim_end_matches('/');
    let known = SECOND_NAMES.iter().find(|(second, _)| *second == name);
    known.map_or(issuer, |(_, usual)| *usual)
}

/// Requests the claims that the ID token does not contain (§5.3). The response must have the same
/// subject (§5.3.2). It may be a signed token.
///
/// A failure is ignored if the ID token has an address. The result of a temporary one is `None`.
async fn userinfo(
    upstream: &UpstreamClient,
    provider: &Provider,
    found: &Arc<IssuerDocuments>,
    access: Option<&Secret>,
    claims: &Claims,
) -> Result<Option<Claims>, UpstreamError> {
    let has_address = claims.text("email").is_some();
    let has_status = claims.flag("email_verified").is_some() || quirks(provider).is_microsoft;
    let is_complete = has_address && has_status && !provider.misses_groups(claims);
    let has_names = ["given_name", "family_name"].iter().all(|it| claims.localized(it).is_some());
    let (Some(url), Some(access), false) =
        (&found.metadata.userinfo_endpoint, access, is_complete && has_names)
    else {
        return Ok(Some(Claims::default()));
    };
    let request = get_request(url, "application/json, application/jwt", Some(access))?;
    let call = upstream.call(provider, request);
    let response = if is_complete {
        let late = || Err(UpstreamError::unavailable("userinfo took too long"));
        timeout(NAME_TIMEOUT, call).await.unwrap_or_else(|_| late())
    } else {
        call.await
    };
    let is_temporary = response.as_ref().ok().is_none_or(|answer| {
        answer.status().is_server_error() || answer.status() == StatusCode::TOO_MANY_REQUESTS
    });
    let user_info = match response {
        Ok(answer) if answer.status() == StatusCode::OK => read_userinfo(found, answer.body()),
        Ok(answer) => Err(format!("status {}", answer.status())),
        Err(error) if has_address => Err(error.to_string()),
        Err(error) => return Err(error),
    };
    let user_info = match user_info {
        Ok(user_info) => Claims::new(&provider.name, user_info),
        Err(reason) if has_address => {
            tracing::warn!(provider = %provider.name, reason, "userinfo cannot be read");
            return Ok((!is_temporary).then(Claims::default));
        }
        Err(reason) => {
            let reason = format!("userinfo of {} cannot be read: {reason}", provider.name);
            return Err(UpstreamError::unavailable(reason));
        }
    };
    if user_info.text("sub") == claims.text("sub") {
        Ok(Some(user_info))
    } else {
        Err(invalid_response(provider, "userinfo has another subject than the ID token"))
    }
}

/// Reads a userinfo response: a JSON object or a signed token.
fn read_userinfo(found: &IssuerDocuments, body: &[u8]) -> Result<Map<String, Value>, String> {
    if let Ok(claims) = serde_json::from_slice(body) {
        return Ok(claims);
    }
    let token = std::str::from_utf8(body).map_err(|_| "it is neither JSON nor a token")?;
    // Some providers send the token as a JSON string.
    let token = token.trim().trim_matches('"');
    found.keys.verify(token).map(|verified| verified.claims).map_err(|error| error.to_string())
}

/// Creates an account from the claims. The address is verified only if the issuer confirms it, or if
/// the settings trust the issuer.
fn person(
    provider: &Provider,
    issuer: String,
    claims: &Claims,
    user: &Claims,
) -> Result<Account, UpstreamError> {
    let text = |name: &str| claims.localized(name).or_else(|| user.localized(name));
    let trusts_email = provider.policy.trust_email;
    // For a connection to one directory, the domain of the address decides later.
    let has_trusted_directory = provider.connection.is_some() && trusts_email;
    let needs_domain_owner = quirks(provider).is_microsoft && !has_trusted_directory;
    let confirmation = if needs_domain_owner { "xms_edov" } else { "email_verified" };
    let verified = verification_status(confirmation, claims, user).unwrap_or(trusts_email);
    // Azure AD B2C sends a list. Directories without mailboxes have only a login name.
    let login_name = || text("preferred_username").or_else(|| text("upn")).filter(|_| trusts_email);
    let email = text("email").or_else(|| text("emails")).or_else(login_name);
    let email = email.and_then(|email| EmailAddress::asserted(&email));
    // Invariant: Google confirms only the addresses of Gmail, and those of Workspace accounts, which have `hd`. It
    // verifies any other address once, and still sends `email_verified` after the mailbox has passed to another person.
    let is_google = provider.name == "google" || is_same_issuer(&issuer, GOOGLE);
    let is_authority = |email: &EmailAddress| {
        !is_google || text("hd").is_some() || GMAIL.iter().any(|end| email.as_str().ends_with(end))
    };
    let mut given = text("given_name");
    let mut family = text("family_name");
    if let (None, None, Some(full)) = (&given, &family, text("name")) {
        (given, family) = split(&full);
    }
    let id = claims.text("sub").unwrap_or_default();
    Ok(Account {
        provider: provider.name.clone(),
        issuer,
        subject: subject(provider, &id)?,
        email_verified: verified && email.as_ref().is_some_and(is_authority),
        email: email.map(|email| email.as_str().to_owned()),
        first_name: name(given.as_deref()),
        last_name: name(family.as_deref()),
        avatar: picture(text("picture").as_deref()),
        groups: provider.mapped_groups_in([claims, user]),
        has_more_groups: provider.omits_groups([claims, user]),
        auth_time: claims.time("auth_time"),
        client_id: None,
    })
}

/// Reads the claim that confirms the address. Userinfo with another address than the ID token does
/// not confirm the token's address.
fn verification_status(name: &str, claims: &Claims, user: &Claims) -> Option<bool> {
    let address =
        |source: &Claims| source.localized("email").map(|text| text.trim().to_lowercase());
    let is_same_address = match (address(claims), address(user)) {
        (Some(in_token), Some(in_userinfo)) => in_token == in_userinfo,
        _ => true,
    };
    claims.flag(name).or_else(|| user.flag(name).map(|verified| verified && is_same_address))
}

/// Splits a full name into the given name and the family name.
pub(super) fn split(name: &str) -> (Option<String>, Option<String>) {
    let (given, family) = split_name(name);
    (Some(given.into()), family.map(Into::into))
}

#[cfg(test)]
mod tests;
