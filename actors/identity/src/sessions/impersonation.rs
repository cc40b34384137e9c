//! Impersonation: links for servers, and the sessions that they start.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::{Context, DeviceInfo};
use janua_actors::session::SessionCookie;
use janua_actors::settings::redirect::{self, ReturnUrl};
use janua_actors::tenant::TenantRef;
use janua_base::ids::{SessionId, UserId};
use janua_base::secret::{Purpose, Secret};
use janua_state::identity::sessions::impersonation::{
    ImpersonationLink, RequestImpersonation, StartImpersonation,
};
use janua_state::identity::users::Profile;

/// Path of the hosted page that a link opens.
pub const PAGE: &str = "/ui/impersonate";

/// The impersonations of a tenant.
#[derive(Clone, Copy)]
pub struct Impersonations<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Impersonations<'a> {
    /// Creates the handle.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Creates the link for a session of `ttl` seconds, and returns its URL.
    pub async fn create(
        self,
        context: &Context,
        user: UserId,
        reason: String,
        ttl: u32,
        redirect_url: Option<String>,
    ) -> Result<Secret, RequestError> {
        let created = self.tenant.propose_with(context, async {
            let session = self.tenant.new_id(SessionId::new);
            let link = ImpersonationLink { user, session, reason, ttl, redirect_url };
            self.target(&link).await?;
            let token = self.tenant.new_secret(Purpose::ImpersonationLink);
            let mut query = vec![("token", token.expose())];
            query.extend(self.tenant.tenant_parameter());
            let url = Secret::given(&self.tenant.link(PAGE, &query));
            Ok(PreparedCommand::new(&RequestImpersonation { token: token.hash(), link })?
                .with_secrets(url))
        });
        Ok(created.await?.with_secrets()?.1)
    }

    /// Returns the user and the application of a link that still works.
    pub async fn open(self, token: &Secret) -> Result<(Profile, Option<ReturnUrl>), RequestError> {
        let link: ImpersonationLink = self.tenant.unused_token(&token.hash()).await?;
        let records = self.tenant.read().await?;
        let user = link.read_user(&self.tenant.view(&records))?;
        Ok((user.profile, self.target(&link).await.unwrap_or_default()))
    }

    /// Starts the session of a link in the browser of the context. A URL that the tenant no longer lists is omitted.
    pub async fn start(
        self,
        context: &Context,
        token: &Secret,
    ) -> Result<(SessionCookie, Option<ReturnUrl>), RequestError> {
        let started = self.tenant.propose_with(context, async {
            // A forged link causes no log entry.
            self.open(token).await?;
            let (new, seed) = self.tenant.new_session(context, &DeviceInfo::default()).await?;
            Ok(PreparedCommand::new(&StartImpersonation { token: token.hash(), new })?
                .with_secrets(seed))
        });
        let (link, seed) = started.await?.with_secrets()?;
        let mut cookie = self.tenant.session_cookie(link.user, link.session, &seed).await?;
        cookie.lifetime = Duration::from_secs(link.ttl.into());
        Ok((cookie, self.target(&link).await.unwrap_or_default()))
    }

    async fn target(self, link: &ImpersonationLink) -> Result<Option<ReturnUrl>, RequestError> {
        let settings = self.tenant.settings().await?;
        link.redirect_url
            .as_deref()
            .map(|url| redirect::checked_for_page(&settings, "redirectUrl", url))
            .transpose()
    }
}
