//! Hosted login page. Its first step asks for the email address or username, and its second one offers the methods.
//!
//! Invariant: the second step depends only on the tenant and on the domain of the email address. If it showed
//! the methods of the account, anybody could test which email addresses are registered.

use askama::Template;
use garde::Validate;
use http::StatusCode;
use janua_actors::extension::WaitingClient;
use janua_actors::request::context::DeviceInfo;
use janua_actors::settings::Settings;
use janua_actors::tenant::TenantRef;
use janua_base::username::{LoginName, Username};
use janua_http::call::Call;
use janua_http::endpoint::single_sign_on::{LoginSelector, UncountedRequest};
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{self, Empty, Form};
use janua_http::response::output::Raw;
use janua_http::types::fields::{Email, FieldValue, Password};
use janua_identity::mfa::LoginResult;
use janua_identity::passwords::{Credentials, Passwords};
use janua_identity::single_sign_on::Connections;
use janua_identity::upstream::UpstreamLogins;
use janua_identity::users::Users;
use janua_services::theme::Colour;
use janua_state::identity::single_sign_on::Discovery;
use serde::Deserialize;
use utoipa::ToSchema;

use super::assets::STYLE_SHEET;
use super::form_errors::explained;
use super::frame::{Frame, Offers};
use super::hosted_flow::{HostedFlow, parameter};
use super::magic_link::send_mail;
use super::page::Page;
use super::single_sign_on::{self, discover};
use super::texts::fill;
use super::upstream::{PROVIDER, ProviderButton, provider_buttons};

/// Path of the page.
pub const PATH: &str = "/ui/sign-in";

/// The field `action` of the first step, if the tenant has passwords. Without a password, it only opens the second step.
const CONTINUE: &str = "continue";

/// The field `action` of the second step's form for the password.
const PASSWORD: &str = "password";

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Free, show),
        post(PATH, Access::Public, Limit::Authentication, sign_in).serves_single_sign_on(by_form),
    ]
}

/// Selects the login of a form for the rate limit.
fn by_form(request: &UncountedRequest<'_>) -> Option<LoginSelector> {
    let form = std::str::from_utf8(request.body).ok()?;
    let has_password = parameter(form, "password").is_some();
    if !has_password && parameter(form, "action").as_deref() == Some(CONTINUE) {
        return Some(LoginSelector::Discovery);
    }
    single_sign_on::by_form(request)
}

/// The line below the heading of a login or registration.
pub(crate) struct Lead {
    pub text: String,
    /// True if the text names the receiver of the login. The layout then omits its own line about it.
    pub names_receiver: bool,
}

impl Lead {
    /// Names the application that receives the login, else its host, else the product.
    pub(crate) async fn of(page: &Page) -> Result<Self, Error> {
        let frame = &page.frame;
        let client = WaitingClient::of(&page.owner, frame.flow.pending.as_deref()).await?;
        let Some(name) = client.and_then(|client| client.name).or_else(|| frame.flow.receiver())
        else {
            return Ok(Self::plain(frame.branded(&frame.t.sign_in_lead)));
        };
        let text = fill(&frame.t.sign_in_lead_client, "client", &name);
        // A tenant's own text can lack the placeholder.
        Ok(Self { names_receiver: text.contains(&name), text })
    }

    fn plain(text: String) -> Self {
        Self { text, names_receiver: false }
    }
}

#[derive(Template)]
#[template(path = "sign_in.html")]
struct FirstStep<'a> {
    page: &'a Frame,
    lead: Lead,
    email: &'a str,
    signed_in: Option<String>,
    providers: Vec<ProviderButton>,
    has_form: bool,
    has_usernames: bool,
}

#[derive(Template)]
#[template(path = "sign_in_methods.html")]
struct SecondStep<'a> {
    page: &'a Frame,
    lead: Lead,
    /// Email address or username.
    email: &'a str,
    /// Address of the first step, with `email` in its field.
    edit: String,
    signed_in: Option<String>,
    providers: Vec<ProviderButton>,
    has_connection: bool,
    has_password: bool,
    has_mail: bool,
}

/// Fields of the login form.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
pub struct SignInForm {
    form_token: String,
    proof: String,
    /// `continue` at the first step, `password` or `sso` at the second one; otherwise empty.
    action: String,
    /// Email address or username.
    #[schema(value_type = String, example = "alice@example.com")]
    #[garde(dive)]
    email: Email,
    #[garde(dive)]
    password: Password,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let mut page = Page::of(&call, PATH).await?;
    // This page has no rate limit, so another one issues the code.
    if page.code_of_ticket(&call).await?.is_some() {
        return page.go_to(super::application::PATH).map(Raw);
    }
    if only_provider(&page, &call).await?.is_some() {
        return page.go_to(PROVIDER).map(Raw);
    }
    let Some(name) = page.frame.refused_value("email").map(str::to_owned) else {
        let is_edited = parameter(&call.query, "edit").is_some();
        return render(&page, &call, page.frame.flow.hinted_name(), is_edited).await;
    };
    page.frame.flow.login_hint = is_login_name(&page, &name).await?.then(|| name.clone());
    page.frame.own_parameters.clear();
    render(&page, &call, &name, page.frame.form_errors.of("email").is_some()).await
}

async fn sign_in(call: Call, Form(form): Form<SignInForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    let is_chosen = form.action == single_sign_on::ACTION;
    let redirect = single_sign_on::redirect(&mut page, &call, &form.action, &form.email, is_chosen);
    if let Some(response) = redirect.await? {
        return Ok(response);
    }
    let name = form.email.as_sent();
    page.frame.flow.login_hint = is_login_name(&page, name).await?.then(|| name.to_owned());
    if form.action != PASSWORD && form.password.as_sent().is_empty() {
        return Box::pin(leave_first_step(&page, &call, &form)).await;
    }
    let error = match log_in(&page, &call, &form).await {
        Ok(login_result) => return page.continue_login(&call, login_result).await,
        Err(error) => error,
    };
    let t = &page.frame.t;
    Err(match error.code() {
        _ if name.contains('@') => error,
        // Only an email address leads to single sign-on, so the page asks for that.
        Code::SsoRequired => explained(error, "email", &t.error.sso_required),
        Code::InvalidCredentials if has_usernames(&page).await? => {
            explained(error, "", &t.username_wrong)
        }
        _ => error,
    })
}

/// Redirects to the second step. If that step would offer only a mail, it sends the mail instead.
async fn leave_first_step(page: &Page, call: &Call, form: &SignInForm) -> Result<Raw, Error> {
    let name = form.email.as_sent();
    if !is_login_name(page, name).await? {
        form.email.checked("email")?;
    }
    let offers = &page.frame.offers;
    let is_mail_only =
        !offers.password && offers.has_mail() && discover(page, name).await?.is_none();
    // With `CONTINUE`, the request has not counted as a login attempt.
    if is_mail_only && form.action != CONTINUE {
        return send_mail(page, call, &form.email, &form.proof).await;
    }
    page.go_to(PATH).map(Raw)
}

/// True if a text has the form of an email address, or of a username in a tenant with usernames.
async fn is_login_name(page: &Page, text: &str) -> Result<bool, Error> {
    if text.parse::<Username>().is_ok() {
        return has_usernames(page).await;
    }
    Ok(Email::new(text).checked("email").is_ok())
}

/// Returns the provider to which the login of an application goes at once, because the page would offer nothing else.
///
/// Invariant: a login that has already been to the provider is not sent there again. Otherwise a provider
/// that rejects the user would cause an endless loop of redirects.
pub(crate) async fn only_provider(page: &Page, call: &Call) -> Result<Option<String>, Error> {
    let flow = &page.frame.flow;
    let is_of_application = flow.redirect.is_some() || flow.pending.is_some();
    if !is_of_application
        || call.is_head
        || page.frame.has_errors()
        || parameter(&call.query, "repeated").is_some()
        || flow.provider.is_some()
        || page.frame.offers.passkey
        || has_form(page).await?
        || (!flow.reauthenticate && page.session_at_login(call).await?.is_some())
    {
        return Ok(None);
    }
    let mut providers = UpstreamLogins::of(&page.owner).providers().await?;
    providers.retain(|provider| provider.enabled);
    Ok(providers.pop().filter(|_| providers.is_empty()).map(|provider| provider.id))
}

/// True if the page asks for an address: for a password, a mail, or the connection of an organization.
async fn has_form(page: &Page) -> Result<bool, Error> {
    let offers = &page.frame.offers;
    Ok(offers.password || offers.has_mail() || Connections::of(&page.owner).has_any().await?)
}

/// True if the page names usernames. Only a password works with one.
async fn has_usernames(page: &Page) -> Result<bool, Error> {
    Ok(page.frame.offers.password && Users::of(&page.owner).has_usernames().await?)
}

async fn log_in(page: &Page, call: &Call, form: &SignInForm) -> Result<LoginResult, Error> {
    let name = match form.email.as_sent().parse() {
        Ok(name) => LoginName::Username(name),
        Err(_) => {
            input::validate(form)?;
            LoginName::Email(form.email.value()?)
        }
    };
    let credentials = Credentials {
        name,
        password: form.password.checked("password")?,
        device: DeviceInfo::default(),
    };
    Ok(Passwords::of(&page.owner).log_in(&page.login_context(call), credentials).await?)
}

/// Renders the login page: its second step for a valid email address or username that needs no edit, else the first one.
async fn render(page: &Page, call: &Call, email: &str, needs_edit: bool) -> Result<Raw, Error> {
    let is_second_step = !needs_edit && is_login_name(page, email).await?;
    let found = if is_second_step { discover(page, email).await? } else { None };
    let requires_sso = matches!(found, Some(Discovery { is_required: true, .. }));
    let providers = match crate::saml::connection_button(page, call).await? {
        Some(button) => vec![button],
        None if requires_sso => Vec::new(),
        None => provider_buttons(page).await?,
    };
    let flow = &page.frame.flow;
    let has_target = flow.redirect.is_some() || flow.return_to.is_some();
    let needs_session = has_target || flow.return_page.is_some();
    let session = if needs_session { page.session_at_login(call).await? } else { None };
    // A change of the account requires a recent login.
    let is_first = session.is_none()
        || flow.pending.is_some()
        || flow.return_page.as_deref().is_none_or(|path| {
            [super::verify::PATH, super::application::PATH, super::arrival::PATH].contains(&path)
        });
    // A rule has refused the login of this session.
    let is_refused =
        page.frame.form_errors.summary.as_ref() == Some(&page.frame.t.error.sso_required);
    let signed_in = session.filter(|_| has_target && flow.return_page.is_none() && !is_refused);
    let signed_in = match signed_in {
        Some(caller) => Some(page.continue_label(call, &caller).await),
        None => None,
    };
    let frame = &page.frame;
    let t = &page.frame.t;
    let lead = if is_first { Lead::of(page).await? } else { Lead::plain(t.sign_in_again.clone()) };
    let has_form = has_form(page).await?;
    if is_second_step && has_form {
        let flow = HostedFlow { login_hint: Some(email.into()), ..frame.flow.clone() };
        let template = SecondStep {
            page: frame,
            lead,
            email,
            edit: flow.with(PATH, "edit=1"),
            signed_in,
            providers,
            has_connection: found.is_some(),
            has_password: frame.offers.password && !requires_sso,
            has_mail: frame.offers.has_mail() && email.contains('@') && !requires_sso,
        };
        return page.show(StatusCode::OK, &template);
    }
    let has_usernames = has_usernames(page).await?;
    let template =
        FirstStep { page: frame, lead, email, signed_in, providers, has_form, has_usernames };
    page.show(StatusCode::OK, &template)
}

/// Renders the login page of a tenant with other settings, as one document without a script.
///
/// Invariant: the preview omits `branding.stylesheetUrl`. The console shows the preview, and must not load
/// anything from a server that a tenant has chosen.
pub async fn preview(
    call: &Call,
    tenant: TenantRef,
    settings: &Settings,
    language: Option<&str>,
    scheme: Option<&'static str>,
) -> Result<String, Error> {
    let mut page = Page::of_tenant(call, tenant, "", None).await?;
    let texts = settings.texts.select(language.into_iter().chain([page.frame.t.tag.as_str()]));
    let theme = settings.branding.colour().map(Colour::style_sheet).unwrap_or_default();
    let preview_style = Some(format!("{STYLE_SHEET}{theme}"));
    let offers = Offers::of(settings, page.owner.node().mail.can_deliver(&settings.mail));
    page.frame = Frame { scheme, preview_style, offers, ..Frame::of(settings, texts) };
    let frame = &page.frame;
    let providers = provider_buttons(&page).await?;
    let lead = Lead::plain(frame.branded(&frame.t.sign_in_lead));
    let template = FirstStep {
        page: frame,
        lead,
        email: "",
        signed_in: None,
        providers,
        has_form: has_form(&page).await?,
        has_usernames: has_usernames(&page).await?,
    };
    template.render().map_err(|error| {
        Error::internal(format!("the preview of the sign-in page could not be rendered: {error}"))
    })
}
