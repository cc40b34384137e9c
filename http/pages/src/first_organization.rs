//! The step of `/ui/continue` for a user without an organization, whose application needs one.

use askama::Template;
use http::StatusCode;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::response::output::Raw;
use janua_identity::organizations::{Organizations, ReceivedInvitation};

use crate::account::invitations::{self, InvitationList};
use crate::application::{ContinueForm, PATH};
use crate::frame::Frame;
use crate::invitation::role_title;
use crate::organizations::{self, joining};
use crate::page::Page;
use crate::requirement::{Visitor, is_sent};
use crate::single_sign_on::connected;
use crate::texts::fill;

#[derive(Template)]
#[template(path = "first_organization.html")]
struct FirstOrganization<'a> {
    page: &'a Frame,
    title: &'a str,
    lead: String,
    done: Option<&'a str>,
    visitor: Visitor,
    invitations: InvitationList,
    offer: Option<joining::Offer>,
    /// The visitor's email address, if it has a connection.
    sso_email: Option<&'a str>,
    /// True if an invitation, a domain or a connection leads into an existing organization.
    can_join: bool,
    allows_creation: bool,
    is_verified: bool,
    /// Name in the form for a new organization.
    name: &'a str,
}

impl FirstOrganization<'_> {
    fn role_title(&self, received: &ReceivedInvitation) -> String {
        role_title(&self.page.t, received.invitation.role, &received.role).into()
    }
}

/// Shows the step.
pub(crate) async fn render(page: &Page, call: &Call) -> Result<Raw, Error> {
    let frame = &page.frame;
    let t = &page.frame.t;
    let caller = call.session()?;
    let invitations = invitations::list(page, call, PATH).await?;
    let allows_creation = Organizations::of(&page.owner).allows_creation(caller).await?;
    let sso_email = connected(page, caller.active.user.profile.login_name()).await?;
    // The invitation of the same organization has the same effect, and names the role.
    let offer = joining::find(page, call).await?.filter(|offer| {
        invitations.rows.iter().all(|received| received.organization.id != offer.id)
    });
    let can_join = sso_email.is_some() || offer.is_some() || !invitations.rows.is_empty();
    let is_founder = allows_creation && !can_join;
    let application = frame.receiver().unwrap_or_default();
    let template = FirstOrganization {
        page: frame,
        title: if is_founder { &t.first_organization_create } else { &t.first_organization_join },
        lead: fill(&t.first_organization_lead, "client", &application),
        done: is_sent(&call.query).then_some(t.openid.verify_sent.as_str()),
        visitor: Visitor::of(frame, &caller.active.user.profile),
        invitations,
        offer,
        sso_email,
        can_join,
        allows_creation,
        is_verified: caller.active.user.is_verified(),
        name: frame.refused_value("name").unwrap_or_default(),
    };
    page.show(StatusCode::OK, &template)
}

/// Creates or joins an organization, and continues to the application in that organization.
pub(crate) async fn submit(mut page: Page, call: &Call, form: &ContinueForm) -> Result<Raw, Error> {
    let id = match form.action.as_str() {
        "create" => organizations::create(&page, call, &form.name).await?,
        "join" => joining::join(&page, call, &form.organization).await?,
        _ => invitations::join(&page, call, &form.organization, &form.invitation).await?,
    };
    page.frame.flow.organization = Some(id.to_string());
    page.continue_flow(call, call.session()?).await
}
