//! The pages of an authorization request.

use askama::Template;
use http::StatusCode;
use http::header::SET_COOKIE;
use janua_http::error::Error;
use janua_http::response::output::Raw;
use janua_openid_actors::{OAuthError, Step, Target, shorten};
use janua_openid_state::{Client, ResourceServer, Source, scopes};
use janua_pages::frame::Frame;
use janua_pages::hosted_flow::receiver_of;
use janua_pages::page::{OPENER_POLICY, Page};
use janua_pages::requirement::{Button, Requirement, Visitor};
use janua_pages::texts::{OpenidTexts, fill};
use janua_state::identity::applications::{AccessStep, DenialCause};
use janua_state::identity::organizations::Organization;

use super::interaction::Interaction;

/// The values of a rejected request that its page shows.
#[derive(Default)]
pub(super) struct Subject {
    pub client_name: Option<String>,
    pub client_id: Option<String>,
    pub redirect_uri: Option<String>,
}

#[derive(Template)]
#[template(path = "request_problem.html")]
struct Problem<'a> {
    page: &'a Frame,
    t: &'a OpenidTexts,
    subject: Subject,
    code: &'a str,
    reason: &'a str,
}

#[derive(Template)]
#[template(path = "consent.html")]
struct Consent<'a> {
    page: &'a Frame,
    t: &'a OpenidTexts,
    visitor: Visitor,
    client: &'a Client,
    logo: Option<&'a str>,
    title: String,
    /// Host of the redirect URI.
    recipient: Option<String>,
    user_code: Option<&'a str>,
    /// Empty if the request has no organization.
    organization_id: String,
    /// Further facts, each with its label.
    details: Vec<(&'a str, String)>,
    scopes: Vec<&'a str>,
}

/// Shows the page of a step.
pub(super) async fn step(interaction: Interaction<'_>, step: Step) -> Result<Raw, Error> {
    match step {
        Step::Consent(organization) => return consent(interaction, organization.as_deref()).await,
        Step::ConsentBeforeError(_) => return consent(interaction, None).await,
        _ => {}
    }
    let page = &interaction.page;
    let visitor = visitor_of(&interaction)?;
    let frame = &page.frame;
    let t = &page.frame.t.openid;
    let mut template = Requirement::new(frame, visitor, "/ui/authorize");
    template.exit = Some(Button { name: "action", value: "cancel", label: &frame.t.cancel });
    let name = &interaction.client.settings.name;
    if matches!(
        step,
        Step::Access(AccessStep::Denied(_)) | Step::MissingNameId | Step::UnsendableAttribute(_)
    ) {
        template.exit = Some(Button { name: "decision", value: "deny", label: &t.denied_return });
    }
    match step {
        Step::Organization(step) => template.show_step(step, name),
        Step::Access(step) => template.show_access_step(step, name, &interaction.call.query),
        Step::MissingNameId => {
            template.show_access_step(AccessStep::Denied(DenialCause::Account), name, "");
            template.lead = fill(&t.denied_name_id, "client", name);
        }
        Step::UnsendableAttribute(attribute) => {
            template.show_access_step(AccessStep::Denied(DenialCause::Account), name, "");
            template.lead = fill(&fill(&t.denied_attribute, "client", name), "name", &attribute);
        }
        _ => return Err(Error::internal("a step of an authorization has no page")),
    }
    show(page, StatusCode::OK, &template)
}

async fn consent(
    mut interaction: Interaction<'_>,
    organization: Option<&Organization>,
) -> Result<Raw, Error> {
    let visitor = visitor_of(&interaction)?;
    let Interaction { provider, page, client, request, .. } = &mut interaction;
    let resource = match request.access.resource {
        Some(id) => Some(provider.resource_server(id).await?),
        None => None,
    };
    let logo = client.settings.logo_url.as_deref().filter(|_| !client.is_self_registered());
    page.frame.images.extend(logo.map(str::to_owned));
    let t = &page.frame.t.openid;
    let details = [
        (t.consent_resource.as_str(), resource.as_ref().map(|resource| resource.name.clone())),
        (t.consent_organization.as_str(), organization.map(|it| it.name.clone())),
        (t.consent_publisher.as_str(), publisher(client)),
    ];
    let user_code = match &request.target {
        Target::Device { user_code } => Some(user_code.as_str()),
        Target::Code(_) | Target::Saml(_) => None,
    };
    let mut shown_scopes: Vec<_> =
        request.access.scopes.iter().map(|name| describe(t, resource.as_ref(), name)).collect();
    // The user must know that a logout does not disconnect the device.
    if user_code.is_some()
        && client.keeps_devices_signed_in()
        && !request.access.has(scopes::OFFLINE_ACCESS)
    {
        shown_scopes.push(&t.scope_offline_access);
    }
    let template = Consent {
        page: &page.frame,
        t,
        visitor,
        client,
        logo,
        title: fill(&t.consent_title, "client", &client.settings.name),
        recipient: request.callback().map(|callback| receiver_of(&callback.redirect_uri)),
        user_code,
        organization_id: organization.map(|it| it.id.to_string()).unwrap_or_default(),
        details: details.into_iter().filter_map(|(label, value)| Some((label, value?))).collect(),
        scopes: shown_scopes,
    };
    show(page, StatusCode::OK, &template)
}

/// Returns the host that publishes the metadata document of a client.
pub(super) fn publisher(client: &Client) -> Option<String> {
    match &client.source {
        Source::Document(url) => Some(receiver_of(url)),
        Source::Api | Source::Registration => None,
    }
}

/// Returns the description of a scope, else its name.
fn describe<'a>(
    t: &'a OpenidTexts,
    resource: Option<&'a ResourceServer>,
    name: &'a str,
) -> &'a str {
    let defined = resource.and_then(|resource| resource.description_of(name));
    scope_text(t, name).or(defined).unwrap_or(name)
}

fn visitor_of(interaction: &Interaction<'_>) -> Result<Visitor, Error> {
    Ok(Visitor::of(&interaction.page.frame, &interaction.signed_in()?.active.user.profile))
}

/// Shows the error of a request that has no trusted redirect URI.
pub(super) fn problem(page: &Page, mut subject: Subject, error: OAuthError) -> Result<Raw, Error> {
    let (code, reason) = match error {
        OAuthError::Rejected(code, reason) => (code, reason),
        OAuthError::Request(error) => return Err(error.into()),
    };
    if page.is_posted() {
        return page.show_again();
    }
    let frame = &page.frame;
    let t = &page.frame.t.openid;
    for text in [&mut subject.client_id, &mut subject.redirect_uri].into_iter().flatten() {
        shorten(text);
    }
    let template = Problem { page: frame, t, subject, code: code.name(), reason: &reason };
    show_without_form(page, StatusCode::BAD_REQUEST, &template)
}

/// Shows a page that a client may have opened in a popup.
pub(super) fn show(
    page: &Page,
    status: StatusCode,
    template: &impl Template,
) -> Result<Raw, Error> {
    let Raw(mut response) = page.show(status, template)?;
    response.headers_mut().remove(OPENER_POLICY);
    Ok(Raw(response))
}

/// Shows a page that sets no cookie. The form of another site arrives without cookies, and a new one would invalidate
/// the forms in other tabs.
pub(super) fn show_without_form(
    page: &Page,
    status: StatusCode,
    template: &impl Template,
) -> Result<Raw, Error> {
    let Raw(mut response) = page.show_departure(status, template)?;
    response.headers_mut().remove(OPENER_POLICY);
    response.headers_mut().remove(SET_COOKIE);
    Ok(Raw(response))
}

/// Returns the description of a standard scope.
pub(super) fn scope_text<'a>(t: &'a OpenidTexts, name: &str) -> Option<&'a str> {
    match name {
        scopes::OPENID => Some(&t.scope_openid),
        scopes::PROFILE => Some(&t.scope_profile),
        scopes::EMAIL => Some(&t.scope_email),
        scopes::PHONE => Some(&t.scope_phone),
        scopes::OFFLINE_ACCESS => Some(&t.scope_offline_access),
        scopes::ORGANIZATION => Some(&t.scope_organization),
        scopes::GROUPS => Some(&t.scope_groups),
        _ => None,
    }
}
