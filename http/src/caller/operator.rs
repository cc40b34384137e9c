//! The operator: a caller with the operator token.

use http::HeaderMap;
use janua_actors::error::VerifiedCredentials;
use janua_base::secret::{Secret, SecretHash};

use super::{Caller, Claims, Credential, api_key, require_same_tenant, tenant};
use crate::app::App;
use crate::error::Error;

/// True if a request has the token that this node has written to its data directory.
pub(crate) fn has_local_token(app: &App, headers: &HeaderMap) -> bool {
    let token = Claims::read(headers).ok().and_then(|claims| claims.operator_token());
    token.is_some_and(|token| app.settings.local_token == Some(SecretHash::of(token)))
}

/// Authenticates the operator, if the request has a token.
pub(super) async fn authenticate(
    app: &App,
    claims: &Claims<'_>,
    credentials: VerifiedCredentials,
) -> Result<Caller, Error> {
    let mut caller = Caller::without_credentials();
    if let Some(token) = claims.operator_token() {
        if !credentials.operator && !app.runtime()?.is_operator(&Secret::given(token)).await? {
            return Err(Error::invalid_token());
        }
        caller.credential = Credential::Operator;
    } else if claims.bearer.is_some() || claims.api_key.is_some() {
        return Err(Error::operator_required());
    }
    Ok(caller)
}

/// Authenticates the operator on behalf of the tenant that the request names. An API key only names
/// the tenant and grants nothing.
pub(super) async fn for_tenant(
    app: &App,
    claims: &Claims<'_>,
    credentials: VerifiedCredentials,
) -> Result<Caller, Error> {
    let mut caller = authenticate(app, claims, credentials).await?;
    let by_key = api_key(app, claims).await?.map(|caller| caller.tenant);
    caller.named_tenant = by_key.is_some() || claims.tenant.is_some();
    caller.tenant = match by_key {
        Some(tenant) => {
            require_same_tenant(&tenant, [claims.tenant.as_ref()]).await?;
            Some(tenant)
        }
        None => tenant(app, claims, None).await?,
    };
    Ok(caller)
}

/// Returns the operator as the caller of a starting node's own request.
///
/// Decision: this caller needs no token. The node stores only the token's hash, so it has none to present.
/// This grants nothing new, because whoever configures a node can replace the token anyway.
pub(super) async fn for_node(app: &App, claims: &Claims<'_>) -> Result<Caller, Error> {
    let mut caller = Caller::without_credentials();
    caller.credential = Credential::Operator;
    caller.is_bootstrap = true;
    if let Some(name) = &claims.tenant {
        caller.named_tenant = true;
        caller.tenant = Some(app.tenant(name).await?);
    }
    Ok(caller)
}
