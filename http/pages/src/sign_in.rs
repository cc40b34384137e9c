//! Hosted login page.

use askama::Template;
use garde::Validate;
use http::StatusCode;
use janua_actors::extension::WaitingClient;
use janua_actors::request::context::DeviceInfo;
use janua_actors::settings::Settings;
use janua_actors::tenant::TenantRef;
use janua_base::username::LoginName;
use janua_http::call::Call;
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
use serde::Deserialize;
use utoipa::ToSchema;

use super::assets::STYLE_SHEET;
use super::form_errors::FormErrors;
use super::frame::Frame;
use super::hosted_flow::parameter;
use super::magic_link::send_mail;
use super::page::Page;
use super::single_sign_on::{self, Offer};
use super::texts::fill;
use super::upstream::{PROVIDER, ProviderButton, provider_buttons};

/// Path of the page.
pub const PATH: &str = "/ui/sign-in";

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Public, Limit::Free, show),
        post(PATH, Access::Public, Limit::Authentication, sign_in)
            .serves_single_sign_on(single_sign_on::by_form),
    ]
}

#[derive(Template)]
#[template(path = "sign_in.html")]
struct SignIn<'a> {
    page: &'a Frame,
    lead: String,
    email: &'a str,
    signed_in: Option<String>,
    providers: Vec<ProviderButton>,
    has_form: bool,
    has_usernames: bool,
    sso: Offer,
}

/// Fields of the login form.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
pub struct SignInForm {
    form_token: String,
    proof: String,
    /// `sso` for single sign-on; otherwise empty.
    action: String,
    /// Email address or username.
    #[schema(value_type = String, example = "alice@example.com")]
    #[garde(dive)]
    email: Email,
    #[garde(dive)]
    password: Password,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    // This page has no rate limit, so another one issues the code.
    if page.code_of_ticket(&call).await?.is_some() {
        return page.go_to(super::application::PATH).map(Raw);
    }
    if only_provider(&page, &call).await?.is_some() {
        return page.go_to(PROVIDER).map(Raw);
    }
    render(&page, &call, StatusCode::OK, page.frame.flow.hinted_email()).await
}

async fn sign_in(call: Call, Form(form): Form<SignInForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, PATH, &form.form_token).await?;
    let redirect =
        single_sign_on::redirect(&mut page, &call, &form.action, &form.email, &form.password);
    if let Some(response) = redirect.await? {
        return Ok(response);
    }
    if page.frame.has_errors() {
        return render(&page, &call, StatusCode::BAD_REQUEST, form.email.as_sent()).await;
    }
    let error = if page.frame.offers.password || !form.password.as_sent().is_empty() {
        match log_in(&page, &call, &form).await {
            Ok(login_result) => return page.continue_login(&call, login_result).await,
            Err(error) => error,
        }
    } else if page.frame.offers.has_mail() {
        single_sign_on::keep_address(&mut page, &form.email).await?;
        match Box::pin(send_mail(&page, &call, &form.email, &form.proof)).await {
            Ok(response) => return Ok(response),
            Err(error) => error,
        }
    } else {
        Code::LoginMethodDisabled.into()
    };
    let is_wrong_username =
        error.code() == Code::InvalidCredentials && !form.email.as_sent().contains('@');
    let status = page.add_error(error)?;
    if is_wrong_username && has_usernames(&page).await? {
        page.frame.form_errors = FormErrors::general(&page.frame.t.username_wrong);
    }
    render(&page, &call, status, form.email.as_sent()).await
}

/// Returns the provider to which the login of an application goes at once, because the page would offer nothing else.
///
/// Invariant: a login that has returned from the provider ends on a page, so the browser never loops.
pub(crate) async fn only_provider(page: &Page, call: &Call) -> Result<Option<String>, Error> {
    let flow = &page.frame.flow;
    let is_of_application = flow.redirect.is_some() || flow.pending.is_some();
    if !is_of_application
        || call.is_head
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

/// Renders the login page.
pub async fn render(
    page: &Page,
    call: &Call,
    status: StatusCode,
    email: &str,
) -> Result<Raw, Error> {
    let providers = match crate::saml::connection_button(page, call).await? {
        Some(button) => vec![button],
        None => provider_buttons(page).await?,
    };
    // A change of the account requires a recent login.
    let is_repeated = page.frame.flow.return_page.is_some();
    let is_first = page.frame.flow.pending.is_some()
        || page.frame.flow.return_page.as_deref().is_none_or(|path| {
            [super::verify::PATH, super::application::PATH, super::arrival::PATH].contains(&path)
        });
    let has_target = page.frame.flow.redirect.is_some() || page.frame.flow.return_to.is_some();
    let can_continue = has_target && !is_repeated && status != StatusCode::FORBIDDEN;
    let signed_in = if can_continue { page.session_at_login(call).await? } else { None };
    let signed_in = match signed_in {
        Some(caller) => Some(page.continue_label(call, &caller).await),
        None => None,
    };
    let frame = &page.frame;
    let t = &page.frame.t;
    let client = WaitingClient::of(&page.owner, frame.flow.pending.as_deref()).await?;
    let lead = match client.and_then(|client| client.name) {
        Some(name) => fill(&t.sign_in_lead_client, "client", &name),
        None if is_first => frame.login_lead(),
        None => t.sign_in_again.clone(),
    };
    page.show(
        status,
        &SignIn {
            page: frame,
            lead,
            email,
            signed_in,
            providers,
            has_form: has_form(page).await?,
            has_usernames: has_usernames(page).await?,
            sso: Offer::of(page, email).await?,
        },
    )
}

/// Renders the login page of a tenant with other settings, as one document without a script.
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
    page.frame = Frame { scheme, preview_style, ..Frame::of(settings, texts) };
    let frame = &page.frame;
    let providers = provider_buttons(&page).await?;
    let lead = frame.branded(&frame.t.sign_in_lead);
    let template = SignIn {
        page: frame,
        lead,
        email: "",
        signed_in: None,
        providers,
        has_form: has_form(&page).await?,
        has_usernames: has_usernames(&page).await?,
        sso: Offer::of(&page, "").await?,
    };
    template.render().map_err(|error| {
        Error::internal(format!("the preview of the sign-in page could not be rendered: {error}"))
    })
}
