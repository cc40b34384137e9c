//! Bearer tokens of directories.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::runtime::Runtime;
use janua_actors::tenant::TenantRef;
use janua_base::ids::OrganizationId;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_base::timestamp::Timestamp;
use janua_provisioning_state::scim::{
    CurrentScimToken, DirectoryState, IssueToken, IssuedToken, RecordRequest, ScimToken,
};
use janua_provisioning_state::setup_links::SetupLink;
use janua_state::frame::view::View;
use janua_state::identity::failures::{Dependency, DependencyFailure};

/// Path of the service below the public URL. A directory receives it with its token.
pub const SERVICE_PATH: &str = "/scim/v2";

/// Time for which a replaced token remains valid.
pub const GRACE: Duration = Duration::from_secs(24 * 3600);

/// Time after which a request is answered without being recorded, such as without a quorum.
const MAX_RECORDING_TIME: Duration = Duration::from_secs(1);

/// Time after which the time of the last request is recorded again.
const RESOLUTION: Duration = Duration::from_secs(60);

/// Maximum number of characters of a recorded request, and of the reason of its rejection.
const MAX_TEXT_LENGTH: usize = 300;

/// SCIM client that is authenticated by its token.
#[derive(Clone)]
pub struct ScimCaller {
    /// Tenant of the organization.
    pub tenant: TenantRef,
    /// Organization whose members the directory provisions.
    pub organization: OrganizationId,
    pub token: SecretHash,
}

impl ScimCaller {
    /// Records each request during a setup, and otherwise one in a while. The request succeeds even if this fails.
    pub async fn record_request(&self, request: String, status: u16, reason: Option<String>) {
        let tenant = &self.tenant;
        let organization = self.organization;
        let shorten = |text: String| text.chars().take(MAX_TEXT_LENGTH).collect::<String>();
        let request = shorten(request);
        let reason = reason.map(shorten);
        let recorded = async {
            let (links, state) = {
                let records = tenant.read().await?;
                let view = tenant.view(&records);
                (
                    view.first::<SetupLink>(organization, 1)?,
                    view.get::<DirectoryState>(organization)?,
                )
            };
            let token = self.token;
            let last = state
                .filter(|state| state.last_token == Some(token))
                .and_then(|state| state.last_request);
            let is_recent =
                last.is_some_and(|at| tenant.node().clock.now().distance(at) < RESOLUTION);
            if links.is_empty() && is_recent {
                return Ok(());
            }
            let record = RecordRequest { organization, request, status, reason, token };
            tenant.node().propose_as_leader(tenant.number(), &record).await
        };
        let within = tenant.node().extend_limit(MAX_RECORDING_TIME);
        let recorded = tokio::time::timeout(within, recorded).await;
        let recorded: Result<(), RequestError> =
            recorded.unwrap_or_else(|late| Err(RequestError::unavailable(late.to_string())));
        if let Err(error) = recorded {
            tracing::debug!(%error, "a request of a directory was not recorded");
        }
    }

    /// Records the result of a change. Only a rejection that a retry does not overcome is a failure of the directory.
    pub async fn report_change(&self, request: &str, status: u16, reason: Option<&str>) {
        let cause = match (status, reason) {
            (_, None) => None,
            (400 | 403 | 409 | 507, Some(reason)) => Some(format!("{request}: {reason}")),
            _ => return,
        };
        let id = self.organization.to_string();
        self.tenant.report_result(Dependency::Directory, &id, cause.as_deref()).await;
    }

    /// Finds the organization with this token; `None` if the token is unknown or has ended.
    pub async fn find(runtime: &Runtime, secret: &Secret) -> Result<Option<Self>, RequestError> {
        let Some(number) = secret.tenant(Purpose::ScimToken) else { return Ok(None) };
        runtime.require_leadership(number)?;
        let records = runtime.node().shards.read(number).await?;
        let hash = secret.hash();
        let found =
            ScimToken::live(&View::new(&records, number), hash, runtime.node().clock.now())?;
        let Some(ScimToken { organization, .. }) = found else { return Ok(None) };
        let tenant = runtime.tenant(number).await?;
        Ok(tenant.map(|tenant| Self { tenant, organization, token: hash }))
    }
}

/// The SCIM tokens of a tenant's organizations.
#[derive(Clone, Copy)]
pub struct ScimTokens<'a> {
    tenant: &'a TenantRef,
}

impl<'a> ScimTokens<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Returns the state of an organization's directory, and the time at which its token was issued.
    pub async fn directory_state(
        self,
        organization: OrganizationId,
    ) -> Result<(DirectoryState, Option<Timestamp>), RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let issued = view.get::<CurrentScimToken>(organization)?.map(|token| token.created);
        Ok((view.get(organization)?.unwrap_or_default(), issued))
    }

    /// Returns the present failure of an organization's directory.
    pub async fn directory_failure(
        self,
        organization: OrganizationId,
    ) -> Result<Option<DependencyFailure>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let state = view.get::<DirectoryState>(organization)?.unwrap_or_default();
        Ok(state.failure(&view, organization, self.tenant.node().clock.now())?)
    }

    /// Issues a token for the organization of the request. The present one remains valid for a while.
    pub async fn issue(
        self,
        context: &Context,
        grace: Duration,
    ) -> Result<(IssuedToken, Secret), RequestError> {
        let issued = self.tenant.propose_with(context, async {
            let secret = self.tenant.new_secret(Purpose::ScimToken);
            let grace_ms = u64::try_from(grace.as_millis()).unwrap_or(u64::MAX);
            let issue = IssueToken { token: secret.hash(), grace_ms };
            Ok(PreparedCommand::new(&issue)?.with_secrets(secret))
        });
        issued.await?.with_secrets()
    }
}
