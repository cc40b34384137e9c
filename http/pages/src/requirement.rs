//! The page of a step between a login and its application. The OpenID provider shows it too.

use askama::Template;
use janua_identity::organizations::steps::OrganizationStep;
use janua_state::identity::organizations::Organization;
use janua_state::identity::users::Profile;

use crate::frame::Frame;
use crate::hosted_flow::HostedFlow;
use crate::notice::Anchor;
use crate::person::Person;
use crate::texts::fill;

/// The signed-in user, as the page shows them.
pub struct Visitor {
    pub id: String,
    pub person: Person,
    /// Address of the login page, for another account.
    pub switch: String,
}

impl Visitor {
    /// Describes a user within the flow of a page.
    pub fn of(frame: &Frame, profile: &Profile) -> Self {
        let flow = HostedFlow { login_hint: None, ..frame.flow.clone() };
        Self {
            id: profile.id.to_string(),
            person: Person::other(profile),
            switch: flow.to("/ui/sign-in"),
        }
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
            submit: None,
            links: Vec::new(),
            exit: None,
        }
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
                    link(frame.sign_in_again(), &t.mfa_passkey),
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
