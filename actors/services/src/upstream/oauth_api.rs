//! Providers with OAuth 2.0 only: the user's data comes from an API of their own.

use janua_base::email::EmailAddress;
use janua_base::upstream_account::Account;
use oauth2::http::StatusCode;
use serde_json::Value;
use url::Url;

use super::code_flow::build_authorization_url;
use super::exchange::{ClientAuthentication, Tokens, exchange};
use super::oidc::split;
use super::provider::Provider;
use super::{
    AuthorizationRequest, CodeExchange, UpstreamClient, UpstreamError, get_request,
    invalid_response, name, picture, subject,
};

/// Endpoints of a provider, and the places of the user's data in the response of its API.
#[derive(Debug, PartialEq, Eq)]
pub struct OAuthApi {
    /// Authorization endpoint.
    pub authorize: &'static str,
    /// Token endpoint.
    pub token: &'static str,
    /// URL that returns the user of an access token.
    pub user: &'static str,
    /// Accepted methods of client authentication, the preferred one first.
    pub authentication: &'static [ClientAuthentication],
    /// Default scopes.
    pub scopes: &'static str,
    /// JSON pointers (RFC 6901) to the values; empty if there is none.
    pub fields: UserFields,
}

/// JSON pointers to the data of a user.
#[derive(Debug, PartialEq, Eq)]
pub struct UserFields {
    /// Permanent id.
    pub id: &'static str,
    /// Email address.
    pub email: &'static str,
    /// Verification status of the address. Without one, the address is unverified.
    pub verified: &'static str,
    /// Full name.
    pub name: &'static str,
    /// URL of a picture.
    pub picture: &'static str,
}

/// Creates the URL of an authorization request.
pub fn authorization_url(
    provider: &Provider,
    (api, base): (&OAuthApi, Option<&str>),
    request: AuthorizationRequest<'_>,
) -> Result<Url, UpstreamError> {
    let scope = request.scopes.as_ref().map_or(api.scopes.into(), |scopes| scopes.join(" "));
    build_authorization_url(provider, &at(base, api.authorize), &request, &scope)
}

/// Exchanges a code for the user's account.
pub async fn account(
    upstream: &UpstreamClient,
    provider: &Provider,
    (api, base): (&OAuthApi, Option<&str>),
    callback: CodeExchange<'_>,
) -> Result<(Account, Tokens), UpstreamError> {
    let url = at(base, api.token);
    let tokens = exchange(upstream, provider, &url, &callback, api.authentication).await?;
    let access = tokens.access.clone().ok_or(UpstreamError::LoginRejected(None))?;
    let url = at(base, api.user);
    let request = get_request(&url, "application/json", Some(&access))?;
    let answer = upstream.call(provider, request).await?;
    if answer.status() != StatusCode::OK {
        return Err(invalid_response(provider, format!("{url} answered {}", answer.status())));
    }
    let user: Value = serde_json::from_slice(answer.body()).map_err(|error| {
        UpstreamError::unavailable(format!("{url} is not a JSON document: {error}"))
    })?;
    Ok((person(provider, api, &user)?, tokens))
}

fn person(provider: &Provider, api: &OAuthApi, user: &Value) -> Result<Account, UpstreamError> {
    let text = |pointer: &str| match user.pointer(pointer) {
        Some(Value::String(text)) => Some(text.clone()),
        Some(Value::Number(number)) => Some(number.to_string()),
        _ => None,
    };
    let fields = &api.fields;
    let email = text(fields.email).and_then(|email| EmailAddress::asserted(&email));
    let verified = match fields.verified {
        "" => None,
        // The field is present only if the address is verified.
        pointer if pointer == fields.email => Some(email.is_some()),
        pointer => user.pointer(pointer).and_then(Value::as_bool),
    };
    let verified = verified.unwrap_or(provider.policy.trust_email);
    let (given, family) = text(fields.name).as_deref().map(split).unwrap_or_default();
    Ok(Account {
        provider: provider.name.clone(),
        issuer: api.authorize.into(),
        subject: subject(provider, &text(fields.id).unwrap_or_default())?,
        email_verified: verified && email.is_some(),
        email: email.map(|email| email.as_str().to_owned()),
        first_name: name(given.as_deref()),
        last_name: name(family.as_deref()),
        avatar: picture(text(fields.picture).as_deref()),
        ..Account::default()
    })
}

/// Returns the URL of an endpoint. A configured base URL replaces scheme and host.
pub fn at(base: Option<&str>, url: &str) -> String {
    match (base, url.splitn(4, '/').nth(3)) {
        (Some(base), Some(path)) => format!("{}/{path}", base.trim_end_matches('/')),
        _ => url.into(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::upstream::DeploymentProvider;

    fn found(name: &str) -> Provider {
        let configured = DeploymentProvider { client_id: "a".into(), ..Default::default() };
        Provider::find(name, Some(&configured), None).expect("a built-in provider")
    }

    fn account_of(name: &str, user: &Value) -> Account {
        let provider = found(name);
        let crate::upstream::provider::Kind::OAuth { api, .. } = provider.kind else {
            panic!("{name}")
        };
        person(&provider, api, user).expect("an account")
    }

    #[test]
    fn each_api_has_its_own_fields() {
        let discord = json!({
            "id": "80351110224678912", "username": "nelly", "global_name": "Nelly Furtado",
            "email": "nelly@example.com", "verified": true,
        });
        let account = account_of("discord", &discord);
        assert_eq!(account.subject, "80351110224678912");
        assert_eq!((account.email_verified, account.first_name.as_deref()), (true, Some("Nelly")));
        let facebook = json!({
            "id": "1", "name": "Ann Lee", "email": "ann@example.com",
            "picture": { "data": { "url": "https://example.com/a.jpg" } },
        });
        let account = account_of("facebook", &facebook);
        assert_eq!(account.avatar.as_deref(), Some("https://example.com/a.jpg"));
        assert!(!account.email_verified, "Facebook does not report a verification");
        let x = json!({ "data": { "id": "2", "name": "X", "confirmed_email": "x@example.com" } });
        assert!(account_of("x", &x).email_verified);
        assert_eq!(account_of("x", &json!({ "data": { "id": "2" } })).email, None);
    }

    #[test]
    fn a_base_url_replaces_scheme_and_host() {
        let url = "https://discord.com/api/users/@me";
        assert_eq!(at(Some("http://127.0.0.1:1"), url), "http://127.0.0.1:1/api/users/@me");
        assert_eq!(at(None, url), url);
    }
}
