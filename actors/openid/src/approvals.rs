//! The steps of an authorization request that read or change records.

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_base::ids::{SessionId, UserId};
use janua_base::secret::{Purpose, Secret};
use janua_openid_state::{
    Access, Approval, Client, ClientId, CodeBinding, Grant, IssueCode, OpenPushed, Push,
    PushedRequest, SubjectSource,
};
use janua_state::frame::command::Rejection;
use serde::Deserialize;

use crate::token::ID_TOKEN;
use crate::{CodeRequest, OAuthError, Provider, jwt};

/// The content of an ID token of this provider, which may have expired.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IdTokenHint {
    pub user: UserId,
    /// The session of the browser.
    pub session: SessionId,
    pub client_id: String,
}

#[derive(Deserialize)]
struct HintClaims {
    iss: String,
    sub: String,
    aud: String,
    sid: String,
    iat: u64,
    /// An access token may have the same `typ`, but only it has this claim.
    client_id: Option<String>,
}

impl Provider {
    /// Resolves the parameters `scope` and `resource` of a request to a user.
    pub async fn access(
        &self,
        client: &Client,
        scope: Option<&str>,
        resource: Option<&str>,
    ) -> Result<Access, OAuthError> {
        let access = self.check(|view| client.access(view, scope, resource));
        Ok(access.await?.into_result()?)
    }

    /// Issues a code in the session of the context, and records the grant. The code uses up a pushed request.
    pub(crate) async fn issue_code(
        &self,
        context: &Context,
        approval: Approval,
        request: &CodeRequest,
    ) -> Result<Secret, RequestError> {
        let issued = self.tenant.propose_with(context, async {
            let code = self.tenant.new_secret(Purpose::ClientCode);
            let CodeRequest { callback, challenge, nonce, dpop_key, pushed } = request.clone();
            let binding =
                CodeBinding { redirect_uri: callback.redirect_uri, challenge, nonce, dpop_key };
            let pushed = pushed.map(|reference| Secret::given(&reference).hash());
            let issue = IssueCode { code: code.hash(), approval, binding, pushed };
            Ok(PreparedCommand::new(&issue)?.with_secrets(code))
        });
        Ok(issued.await?.with_secrets()?.1)
    }

    /// Stores the parameters of an authorization request, and returns its reference.
    pub async fn push_request(
        &self,
        context: &Context,
        client: &Client,
        parameters: String,
    ) -> Result<Secret, RequestError> {
        let pushed = self.tenant.propose_with(context, async {
            let reference = self.tenant.new_secret(Purpose::PushedRequest);
            let push = Push { hash: reference.hash(), client: client.id, parameters };
            Ok(PreparedCommand::new(&push)?.with_secrets(reference))
        });
        Ok(pushed.await?.with_secrets()?.1)
    }

    /// Returns the parameters of a client's pushed request that can start. After the first call, the user has time for the pages.
    pub async fn open_pushed_request(
        &self,
        context: &Context,
        client: &Client,
        reference: &Secret,
    ) -> Result<Option<String>, RequestError> {
        let hash = reference.hash();
        let client = client.id;
        let found = self.read(|view| PushedRequest::find(view, hash, client, self.now())).await?;
        let found = found.filter(|request| request.can_start(self.now()));
        if found.as_ref().is_some_and(|request| !request.is_opened) {
            match self.tenant.propose(&context.for_step(), OpenPushed { hash, client }).await {
                Err(RequestError::Rejected(Rejection::InvalidToken, _)) => return Ok(None),
                opened => opened?,
            }
        }
        Ok(found.map(|request| request.parameters))
    }

    /// Verifies an `id_token_hint`. It is valid only while the grant exists under which it was issued.
    pub async fn id_token_hint(&self, token: &str) -> Result<Option<IdTokenHint>, RequestError> {
        let keys = self.keys_of(token, &[ID_TOKEN]).await?;
        let verified = keys.and_then(|keys| keys.public.verify(token).ok());
        let claims = verified.and_then(|_| jwt::claims::<HintClaims>(token));
        let Some(claims) =
            claims.filter(|it| self.is_own_issuer(&it.iss) && it.client_id.is_none())
        else {
            return Ok(None);
        };
        self.read(|view| {
            let client = ClientId::find(view, &claims.aud)?;
            let holder = match view.get::<Client>(client)?.map(|client| client.settings.subject) {
                Some(SubjectSource::FormerId) => view.former_id_holder(&claims.sub)?,
                _ => view.external_id_holder(&claims.sub)?,
            };
            let user = claims.sub.parse().ok().or(holder);
            let Some((user, session)) = user.zip(claims.sid.parse().ok()) else { return Ok(None) };
            let grant = view.get::<Grant>((user, client))?;
            let is_valid = grant.is_some_and(|grant| grant.created.unix_seconds() <= claims.iat);
            Ok(is_valid.then_some(IdTokenHint { user, session, client_id: claims.aud }))
        })
        .await
    }
}
