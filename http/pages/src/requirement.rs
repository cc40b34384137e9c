//! The page of a step between a login and its application. The OpenID provider shows it too.

use std::time::Duration;

use askama::Template;
use janua_actors::runtime::SessionCaller;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::response::output::Raw;
use janua_identity::email_verification::EmailVerification;
use janua_identity::organizations::steps::OrganizationStep;
use janua_state::identity::applications::{AccessStep, DenialCause};
use janua_state::identity::organizations::Organization;
use janua_state::identity::sessions::Method;
use janua_state::identity::users::Profile;

use crate::form::address::with_query;
use crate::frame::Frame;
use crate::hosted_flow::{HostedFlow, parameter};
use crate::notice::Anchor;
use crate::page::Page;
use crate::person::Person;
use crate::texts::fill;

/// The parameter of a page that has sent a verification mail.
const SENT: &str = "sent=1";

/// The signed-in user, as the page shows them.
pub struct Visitor {
    pub person: Person,
    /// Address of the login page, for another account.
    pub switch: String,
}

impl Visitor {
    /// Describes a user within the flow of a page.
    pub fn of(frame: &Frame, profile: &Profile) -> Self {
        let flow = HostedFlow { login_hint: None, ..frame.flow.clone() };
        Self { person: Person::of(profile), switch: flow.to("/ui/sign-in") }
    }
}

/// A button that submits the form with one more field.
pub struct Button<'a> {
    pub name: &'static str,
    pub value: &'static str,
    pub label: &'a str,
}

/// A page with a choice, or with a condition that the user meets elsewhere.
#[derive(Template)]
#[template(path = "requirement.html")]
pub struct Requirement<'a> {
    page: &'a Frame,
    /// Path that receives the form.
    action: &'static str,
    organizations: Vec<Organization>,
    pub visitor: Visitor,
    pub title: &'a str,
    pub lead: String,
    pub done: Option<&'a str>,
    /// True if the step needs a factor that the user has, and may have lost.
    needs_existing_factor: bool,
    /// The main button. Without it, the first link is the main one.
    pub submit: Option<Button<'a>>,
    pub links: Vec<Anchor>,
    /// The button for a user who does not take the step.
    pub exit: Option<Button<'a>>,
}

impl<'a> Requirement<'a> {
    /// Creates a page without texts and buttons.
    pub fn new(page: &'a Frame, visitor: Visitor, action: &'static str) -> Self {
        Self {
            page,
            action,
            organizations: Vec::new(),
            visitor,
            title: "",
            lead: String::new(),
            done: None,
            needs_existing_factor: false,
            submit: None,
            links: Vec::new(),
            exit: None,
        }
    }

    /// Fills the page with a condition of the client with this name. `query` is that of the request.
    pub fn show_access_step(&mut self, step: AccessStep, client: &str, query: &str) {
        let frame = self.page;
        let t = &frame.t.openid;
        let link = |address, label: &str| Anchor { address, label: label.into() };
        let add_passkey = || link(frame.flow.to("/ui/passkeys"), &frame.t.passkey_add);
        self.needs_existing_factor =
            matches!(step, AccessStep::UseSecondFactor | AccessStep::UsePasskey);
        let (title, lead, links) = match step {
            AccessStep::Denied(cause) => {
                let lead = match cause {
                    DenialCause::Account => &t.denied_lead,
                    DenialCause::Network => &t.denied_network,
                    DenialCause::Impersonation => &t.denied_impersonation,
                    DenialCause::ClientDisabled => &t.denied_disabled,
                };
                let switch = link(self.visitor.switch.clone(), &t.denied_switch);
                let helps = cause != DenialCause::ClientDisabled;
                (&t.denied_title, lead, Vec::from_iter(helps.then_some(switch)))
            }
            AccessStep::SetUpPasskey => (&t.passkey_title, &t.passkey_lead, vec![add_passkey()]),
            AccessStep::SetUpFactor => {
                let add_app = link(frame.flow.to("/ui/authenticator"), &t.mfa_set_up);
                (&t.mfa_title, &t.mfa_lead_client, vec![add_app, add_passkey()])
            }
            AccessStep::UseSecondFactor => {
                let again = link(frame.sign_in_again(), &frame.t.sign_in);
                (&t.mfa_title, &t.mfa_lead_client, vec![again])
            }
            AccessStep::UsePasskey => {
                (&t.passkey_title, &t.passkey_lead, vec![self.passkey_link()])
            }
            AccessStep::VerifyEmail if frame.offers.lacks_delivery => {
                let again = link(frame.flow.to(self.action), &t.verify_continue);
                (&t.verify_title, &frame.t.verify_no_mail, vec![again])
            }
            AccessStep::VerifyEmail => {
                let is_sent = is_sent(query);
                self.done = is_sent.then_some(t.verify_sent.as_str());
                let label = if is_sent { &t.verify_send_again } else { &t.verify_send };
                self.submit = Some(Button { name: "action", value: "verify", label });
                let again = if is_sent {
                    frame.flow.with(self.action, SENT)
                } else {
                    frame.flow.to(self.action)
                };
                (&t.verify_title, &t.verify_lead, vec![link(again, &t.verify_continue)])
            }
        };
        (self.title, self.lead, self.links) = (title.as_str(), fill(lead, "client", client), links);
    }

    /// Returns the link to the step-up, because `ssoRequired` would refuse a login with the passkey.
    fn passkey_link(&self) -> Anchor {
        let label = self.page.t.openid.mfa_passkey.clone();
        Anchor { address: with_query(&self.page.step_up(), "method=passkey"), label }
    }

    /// Fills the page with the step of an organization, for the application with this name.
    pub fn show_step(&mut self, step: OrganizationStep, application: &str) {
        let frame = self.page;
        let t = &frame.t.openid;
        let link = |address, label: &str| Anchor { address, label: label.into() };
        match step {
            OrganizationStep::Select(organizations) => {
                self.title = &t.organization_title;
                self.lead = fill(&t.organization_lead, "client", application);
                self.organizations = organizations;
            }
            OrganizationStep::SetUpSecondFactor(name) => {
                self.title = &t.mfa_title;
                self.lead = fill(&t.mfa_lead, "organization", &name);
                self.links = vec![
                    link(frame.flow.to("/ui/authenticator"), &t.mfa_set_up),
                    self.passkey_link(),
                ];
            }
            OrganizationStep::SingleSignOn(name) => {
                self.title = &t.sso_title;
                self.lead = fill(&t.sso_lead, "organization", &name);
                self.links = vec![link(frame.flow.to("/ui/identities"), &frame.t.continue_)];
            }
        }
    }
}

/// True if the page follows a verification mail.
pub(crate) fn is_sent(query: &str) -> bool {
    parameter(query, "sent").is_some()
}

impl Page {
    /// Mails a verification link that returns to the flow, and redirects to the page at `path`, which reports it.
    pub async fn send_verification(
        &self,
        call: &Call,
        caller: &SessionCaller,
        path: &str,
    ) -> Result<Raw, Error> {
        let context = call.context();
        let redirect = self.post_login_redirect();
        EmailVerification::of(&self.owner).send(&context, caller, &redirect).await?;
        let email = caller.active.user.profile.email();
        Ok(self.with_form_cookie(self.after_verification_mail(call, email, path, SENT, "").await?))
    }

    /// Does the same for a visitor who arrives at that step. Returns `None` if the page is to be shown at once.
    ///
    /// A rejected mail is no error here. The page then offers its button, which reports the reason.
    pub async fn send_first_verification(
        &self,
        call: &Call,
        caller: &SessionCaller,
        path: &str,
    ) -> Result<Option<Raw>, Error> {
        let user = &caller.active.user;
        let session = &caller.active.session;
        if is_sent(&call.query)
            || call.is_head
            || self.frame.has_errors()
            || self.frame.offers.lacks_delivery
            || session.is_impersonated()
        {
            return Ok(None);
        }
        // The registration that has started this session has just sent a link.
        if user.is_self_registered
            && call.app.services.clock.now().since(user.profile.created) < Duration::from_mins(1)
            && user.profile.created == session.authenticated
            && session.methods == [Method::Password]
        {
            return self.go_to_with(path, SENT).map(|response| Some(Raw(response)));
        }
        match self.send_verification(call, caller, path).await {
            Err(error) if error.code().status().is_client_error() => Ok(None),
            sent => sent.map(Some),
        }
    }
}
