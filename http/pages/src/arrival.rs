//! The way back into an application, in the organization that the user has just created, joined or selected.
//!
//! Invariant: a ticket, which skips "Continue as …", is issued only by a form or a completed login, and
//! travels only in a cookie. If a URL could carry it, another site's link could sign the user in to an
//! application, or change their organization, without a click.

use janua_actors::session::Usage;
use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::Error;
use janua_http::request::input::Form;
use janua_http::response::output::Raw;
use janua_identity::organizations::arrivals::{Arrival, Arrivals, TICKET_TTL};
use url::Url;

use crate::application::ContinueForm;
use crate::cookies::Cookie;
use crate::hosted_flow::HostedFlow;
use crate::organizations::memberships;
use crate::page::Page;

/// Path of the button. As the `return_page` of a single sign-on, it stands for the default application.
pub(crate) const PATH: &str = "/ui/arrive";

/// The parameter for which an SDK starts a login.
const PARAMETER: &str = "janua_organization";

/// The endpoint of the button "Back to app".
pub fn endpoints() -> Vec<Endpoint> {
    vec![post(PATH, Access::Session, Limit::Api, go_back).with_impersonation(true)]
}

async fn go_back(call: Call, Form(form): Form<ContinueForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, "/ui/account", &form.form_token).await?;
    let Some((target, _)) = page.frame.way_back() else {
        return page.go_to("/ui/account").map(Raw);
    };
    // The user may have left or deleted the organization since.
    let mut own = memberships(&call).await?.into_iter().map(|info| info.organization.id);
    match own.find(|id| page.frame.flow.chosen == Some(page.mark_choice(*id))) {
        Some(organization) => {
            let caller = call.session()?;
            page.arrive(&call, (caller.user(), caller.session()), organization, target).await
        }
        None => page.leave_to(&target),
    }
}

/// Removes [`PARAMETER`] from a URL, and leaves the spelling of the other parameters.
pub(crate) fn without_organization(mut url: Url) -> Url {
    let is_other = |pair: &&str| {
        url::form_urlencoded::parse(pair.as_bytes()).all(|(name, _)| name != PARAMETER)
    };
    let others: Vec<_> = url.query().unwrap_or_default().split('&').filter(is_other).collect();
    let query = others.join("&");
    url.set_query((!query.is_empty()).then_some(query.as_str()));
    url
}

/// Makes a URL of an application start a login for this organization.
pub(crate) fn with_organization(url: Url, organization: OrganizationId) -> Url {
    let mut url = without_organization(url);
    url.query_pairs_mut().append_pair(PARAMETER, &organization.to_string());
    url
}

impl Page {
    /// Makes "Back to app" arrive in an organization, on the following pages of the flow.
    pub(crate) fn choose(&mut self, organization: OrganizationId) {
        self.frame.flow.chosen = self.frame.way_back().map(|_| self.mark_choice(organization));
    }

    /// Returns the value of the parameter `chosen` for this browser.
    fn mark_choice(&self, organization: OrganizationId) -> String {
        self.mark(&format!("chosen {organization}"))
    }

    /// Redirects to a page of an application, with a ticket for the login that the application then starts. The
    /// application that embeds the node needs no login, so its organization is selected at once.
    pub(crate) async fn arrive(
        &self,
        call: &Call,
        (user, session): (UserId, SessionId),
        organization: OrganizationId,
        target: Url,
    ) -> Result<Raw, Error> {
        let target = without_organization(target);
        if self.host_origin == Some(target.origin()) {
            let flow = HostedFlow {
                tenant: self.frame.flow.tenant.clone(),
                language: self.frame.flow.language.clone(),
                organization: Some(organization.to_string()),
                return_to: Some(target.into()),
                ..HostedFlow::default()
            };
            return Box::pin(self.return_in_organization(call, &flow, (user, session, None))).await;
        }
        let target = with_organization(target, organization);
        let Raw(mut response) = self.leave_to(&target)?;
        let arrival = Arrival { session, origin: target.origin(), organization };
        let ticket = Arrivals::of(&self.owner).issue_ticket(&arrival);
        Cookie::Arrival(self.owner.id()).set(
            &call.app,
            &mut response,
            &ticket,
            TICKET_TTL.as_secs(),
        );
        Ok(Raw(response))
    }

    /// Returns the home page of the tenant's default application.
    pub(crate) fn default_target(&self) -> Option<Url> {
        Url::parse(&self.frame.branding.application.as_ref()?.0).ok()
    }

    /// Arrives in the default application, in the organization of a session's connection; `None` if either is absent.
    pub(crate) async fn arrive_from_tile(
        &self,
        call: &Call,
        user: UserId,
        session: SessionId,
    ) -> Result<Option<Raw>, Error> {
        let Some(target) = self.default_target() else { return Ok(None) };
        let active = self.owner.check(user, session, Usage::Passive).await?;
        let Some((organization, _)) = active.session.connection else { return Ok(None) };
        self.arrive(call, (user, session), organization, target).await.map(Some)
    }

    /// Returns the code to issue, if the browser has a ticket for the login of this flow.
    pub(crate) async fn code_of_ticket(&self, call: &Call) -> Result<Option<Secret>, Error> {
        let flow = &self.frame.flow;
        if call.is_head || flow.reauthenticate || flow.return_page.is_some() {
            return Ok(None);
        }
        let (Some(ticket), Some(callback), Some(organization)) = (
            Cookie::Arrival(self.owner.id()).of(&call.app, &call.headers),
            self.redirect_target().and_then(|url| Url::parse(url.as_str()).ok()),
            flow.organization.as_ref().and_then(|id| id.parse::<OrganizationId>().ok()),
        ) else {
            return Ok(None);
        };
        let Some(caller) = self.session_at_login(call).await? else { return Ok(None) };
        let arrival =
            Arrival { session: caller.session(), origin: callback.origin(), organization };
        Ok(Arrivals::of(&self.owner).code_of(&ticket, &arrival).await?)
    }

    fn leave_to(&self, target: &Url) -> Result<Raw, Error> {
        let t = &self.frame.t;
        self.redirect_to_site(
            &t.leaving_title,
            &t.leaving_lead,
            target.as_str(),
            target.to_string(),
        )
    }
}
