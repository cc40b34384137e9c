//! Hosted page of an invitation to an organization. The link in the mail opens it.
//!
//! A user with the invited address accepts with one button, and a new person registers on the page. A cookie keeps the
//! token while the visitor signs in elsewhere.

use askama::Template;
use garde::Validate;
use http::StatusCode;
use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_actors::session::LoggedIn;
use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_base::secret::{Purpose, Secret};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{self, Empty, Form};
use janua_http::response::output::{Raw, Response};
use janua_http::types::fields::{FieldValue, Name, Password, Username};
use janua_identity::mfa::LoginResult;
use janua_identity::organizations::arrivals::Arrivals;
use janua_identity::organizations::{Invitations, NewMember, ReceivedInvitation};
use janua_identity::sessions::BrowserSession;
use janua_identity::users::Users;
use janua_state::frame::command::Rejection;
use janua_state::identity::organizations::Invitation;
use janua_state::identity::roles::{RoleId, SystemRole};
use janua_state::identity::single_sign_on::Discovery;
use janua_state::identity::users::AccountSource;
use serde::Deserialize;
use utoipa::ToSchema;

use super::cookies::Cookie;
use super::form::{chosen_username, optional};
use super::frame::Frame;
use super::hosted_flow::parameter;
use super::icons::Icon;
use super::mailed::incomplete;
use super::notice::{Anchor, Notice};
use super::page::Page;
use super::single_sign_on::discover;
use super::texts::{Texts, fill};
use super::upstream::{PROVIDER, ProviderButton, provider_buttons};

/// Path of the page.
pub const PATH: &str = "/ui/invitation";

/// Lifetime of the cookie with the token, in seconds.
const COOKIE_TTL: u64 = 3600;

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Api, show),
        post(PATH, Access::Public, Limit::Authentication, act),
    ]
}

#[derive(Template)]
#[template(path = "invitation.html")]
struct InvitationPage<'a> {
    page: &'a Frame,
    token: &'a str,
    logo: &'a Option<String>,
    title: String,
    lead: String,
    /// Sentence that names the inviting person; `None` if that is unknown.
    sender: Option<String>,
    /// Message of the inviting person; empty for none.
    message: &'a str,
    /// Next step for the visitor; empty if it is obvious.
    hint: String,
    /// True if the visitor is signed in with the invited address.
    accepts: bool,
    /// True if the visitor can register with the invited address.
    registers: bool,
    /// The connection of the invited address, and then the providers of the tenant.
    providers: Vec<ProviderButton>,
    has_connection: bool,
    email: &'a str,
    fields: &'a InvitationForm,
}

/// Fields of the forms on the page.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
pub struct InvitationForm {
    form_token: String,
    /// Token of the invitation.
    token: String,
    /// Action: `accept`, `register` or `sign-in`.
    action: String,
    #[garde(dive)]
    password: Option<Password>,
    #[garde(dive)]
    first_name: Name,
    #[garde(dive)]
    last_name: Name,
    /// Empty for none.
    username: Username,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let token = parameter(&call.query, "token");
    let token =
        token.or_else(|| Cookie::Invitation(call.tenant().ok()?.id()).of(&call.app, &call.headers));
    let token = Secret::given(&token.unwrap_or_default());
    let mut page = Page::of_secret(&call, PATH, &token, Purpose::Invitation, &call.query).await?;
    postpone_application(&mut page);
    if token.expose().is_empty() {
        return incomplete(&page, "/ui/sign-in");
    }
    match find(&page, &token).await? {
        Some(received) => {
            let input = page.frame.refused_form().unwrap_or_default();
            let form = InvitationForm { token: token.expose().to_owned(), ..input };
            render(&page, &call, &received, &form).await
        }
        None => ended(&page, &call),
    }
}

/// Lets the invitation come before the login to an application. The account page then links to that.
fn postpone_application(page: &mut Page) {
    if let Some(redirect) = page.frame.flow.redirect.take() {
        page.frame.flow.application = Some(redirect);
    }
}

/// Stores the token in the browser, so that its next login returns to the invitation.
pub(crate) fn keep_token(page: &Page, call: &Call, response: &mut Response, token: &str) {
    Cookie::Invitation(page.owner.id()).set(&call.app, response, token, COOKIE_TTL);
}

/// Continues after the login for an invitation. Single sign-on and a registration have accepted it already.
pub async fn resume(
    page: &Page,
    call: &Call,
    (user, session, _): BrowserSession,
    token: &str,
) -> Result<Raw, Error> {
    let token = Secret::given(token);
    match Invitations::of(&page.owner).accepted_by(user, &token).await? {
        Some(used) => {
            finish(page, call, (user, session), used.organization, used.redirect_url.as_deref())
                .await
        }
        None => page.go_to(PATH).map(Raw),
    }
}

/// Leads a new member to the target of the invitation, else to the tenant's application, else to the account page.
async fn finish(
    page: &Page,
    call: &Call,
    session: (UserId, SessionId),
    organization: OrganizationId,
    redirect_url: Option<&str>,
) -> Result<Raw, Error> {
    let target = Arrivals::of(&page.owner).target(redirect_url.unwrap_or_default()).await?;
    let Raw(mut response) = match target.or_else(|| page.default_target()) {
        Some(target) => page.arrive(call, session, organization, target).await?,
        None => Raw(page.go_to_with("/ui/account", "done=joined")?),
    };
    Cookie::Invitation(page.owner.id()).clear(&call.app, &mut response);
    Ok(Raw(response))
}

async fn act(call: Call, Form(form): Form<InvitationForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    postpone_application(&mut page);
    let token = Secret::given(&form.token);
    let Some(received) = find(&page, &token).await? else { return ended(&page, &call) };
    match form.action.as_str() {
        "accept" if let Some(caller) = invited_session(&page, &call, &received).await? => {
            accept(&page, &call, &caller, &token, &received.invitation).await
        }
        "register" => register(&mut page, &call, &token, &form).await,
        _ => sign_in(page, &call, &token, &received.invitation.email),
    }
}

/// Returns the session of the browser's cookie, if its user has the invited address.
async fn invited_session(
    page: &Page,
    call: &Call,
    received: &ReceivedInvitation,
) -> Result<Option<SessionCaller>, Error> {
    let session = page.session(call).await?;
    let invited = &received.invitation.email;
    Ok(session.filter(|caller| caller.active.user.profile.has_email(invited)))
}

async fn accept(
    page: &Page,
    call: &Call,
    caller: &SessionCaller,
    token: &Secret,
    invitation: &Invitation,
) -> Result<Raw, Error> {
    match Invitations::of(&page.owner).accept(&call.context(), caller, token).await {
        // A member may have moved to the invited address.
        Ok(_) | Err(RequestError::Rejected(Rejection::MemberAlreadyExists, _)) => {
            let redirect_url = invitation.redirect_url.as_deref();
            finish(
                page,
                call,
                (caller.user(), caller.session()),
                invitation.organization,
                redirect_url,
            )
            .await
        }
        Err(error) => Err(error.into()),
    }
}

/// Creates the account of the invited person, who is signed in then.
async fn register(
    page: &mut Page,
    call: &Call,
    token: &Secret,
    form: &InvitationForm,
) -> Result<Raw, Error> {
    input::validate(form)?;
    let new = NewMember {
        username: chosen_username(&form.username)?,
        accepted_terms: None,
        password: form.password.value()?,
        first_name: optional(&form.first_name.value()?),
        last_name: optional(&form.last_name.value()?),
    };
    let accepted =
        Invitations::of(&page.owner).register(&page.login_context(call), token, new).await?;
    let needs_passkey = page.frame.offers.needs_passkey();
    if needs_passkey {
        page.frame.flow.return_page = Some(super::passkeys::PATH.into());
    }
    match accepted.login {
        Some(LoginResult::LoggedIn(LoggedIn { cookie: Some(cookie), .. })) if !needs_passkey => {
            let session = (cookie.user, cookie.session, Some(cookie.hash));
            let Raw(response) = resume(page, call, session, token.expose()).await?;
            Ok(page.keep_session(call, response, &cookie))
        }
        Some(login) => {
            let Raw(mut response) = page.continue_login(call, login).await?;
            keep_token(page, call, &mut response, token.expose());
            Ok(Raw(response))
        }
        None => page.go_to("/ui/done/pending").map(Raw),
    }
}

/// Redirects to the login page, which returns to the invitation.
fn sign_in(mut page: Page, call: &Call, token: &Secret, email: &str) -> Result<Raw, Error> {
    page.frame.flow.login_hint = Some(email.into());
    let mut response = page.go_to("/ui/sign-in")?;
    keep_token(&page, call, &mut response, token.expose());
    Ok(Raw(response))
}

/// Returns the invitation; `None` if it has ended.
async fn find(page: &Page, token: &Secret) -> Result<Option<ReceivedInvitation>, Error> {
    match Invitations::of(&page.owner).by_token(token).await {
        Ok(received) => Ok(Some(received)),
        Err(RequestError::Rejected(
            Rejection::InvalidToken | Rejection::TokenUsed | Rejection::OrganizationNotFound,
            _,
        )) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

fn ended(page: &Page, call: &Call) -> Result<Raw, Error> {
    let frame = &page.frame;
    let t = &page.frame.t;
    let link = Anchor { address: frame.flow.to("/ui/account"), label: t.account_title.clone() };
    let notice =
        Notice::new(frame, &t.invitation_ended_title, [&t.invitation_ended_lead]).with(link);
    let Raw(mut response) = page.show(StatusCode::OK, &notice)?;
    if Cookie::Invitation(page.owner.id()).of(&call.app, &call.headers).is_some() {
        Cookie::Invitation(page.owner.id()).clear(&call.app, &mut response);
    }
    Ok(Raw(response))
}

async fn render(
    page: &Page,
    call: &Call,
    received: &ReceivedInvitation,
    form: &InvitationForm,
) -> Result<Raw, Error> {
    let frame = &page.frame;
    let t = &page.frame.t;
    let ReceivedInvitation { invitation, organization, role, sender, has_account, requires_sso } =
        received;
    let session = page.session(call).await?;
    let current = session.as_ref().map(|caller| &caller.active.user.profile);
    let accepts = current.is_some_and(|profile| profile.has_email(&invitation.email));
    let connection = discover(page, &invitation.email).await?;
    let is_admitted = *has_account || may_register(page, &invitation.email).await?;
    let registers = !has_account && is_admitted && !requires_sso;
    let mut providers = Vec::new();
    // A rule may reject the present login of the invited user.
    if !accepts || (*requires_sso && frame.has_errors()) {
        providers.extend(connection.map(|found| connection_button(page, found, &invitation.email)));
        if is_admitted && connection.is_none_or(|found| !found.is_required) {
            providers.extend(provider_buttons(page).await?);
        }
    }
    let hint = match current {
        _ if accepts => String::new(),
        Some(current) => fill(&t.invitation_other_account, "email", current.login_name()),
        None if *has_account => t.invitation_has_account.clone(),
        None if registers => t.invitation_register_lead.clone(),
        None if *requires_sso => t.invitation_sso.clone(),
        None => frame.branded(&t.closed_lead),
    };
    let lead = fill(&t.invitation_lead, "role", role_title(t, invitation.role, role));
    let template = InvitationPage {
        page: frame,
        token: &form.token,
        logo: &organization.logo,
        title: fill(&t.invitation_title, "organization", &organization.name),
        lead: fill(&lead, "email", &invitation.email),
        sender: sender.as_ref().map(|sender| fill(&t.invitation_sender, "name", sender)),
        message: invitation.message.as_deref().unwrap_or_default(),
        hint,
        accepts,
        registers,
        providers,
        has_connection: connection.is_some(),
        email: &invitation.email,
        fields: form,
    };
    page.show(StatusCode::OK, &template)
}

/// True if the page offers a new account. Its form explains a domain that the tenant rejects.
/// Required single sign-on excludes only that form, because a provider of the tenant may count as single sign-on.
async fn may_register(page: &Page, email: &str) -> Result<bool, Error> {
    match Users::of(&page.owner).require_admission(AccountSource::Invitation(None), email).await {
        Ok(())
        | Err(RequestError::Rejected(
            Rejection::RegistrationDomainNotAllowed | Rejection::SsoRequired,
            _,
        )) => Ok(true),
        Err(RequestError::Rejected(..)) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

fn connection_button(page: &Page, found: Discovery, email: &str) -> ProviderButton {
    let mut flow = page.frame.flow.with_provider(&found.connection.to_string());
    flow.login_hint = Some(email.into());
    let label = &page.frame.t.sign_in_connection;
    ProviderButton {
        icon: Icon::named("building"),
        name: label.clone(),
        label: label.clone(),
        address: page.frame.action_in(&flow, PROVIDER),
    }
}

/// Returns the display name of a role in the visitor's language. A custom role has only its own `name`.
pub fn role_title<'a>(t: &'a Texts, role: RoleId, name: &'a str) -> &'a str {
    match role {
        RoleId::System(SystemRole::Owner) => t.role_owner.as_str(),
        RoleId::System(SystemRole::Admin) => t.role_admin.as_str(),
        RoleId::System(SystemRole::Member) => t.role_member.as_str(),
        RoleId::System(SystemRole::Viewer) => t.role_viewer.as_str(),
        RoleId::Custom(_) | RoleId::Tenant(..) => name,
    }
}
