//! Hosted page that sets up the single sign-on of an organization. A setup link opens it for a customer's administrator,
//! who needs no account.
//!
//! Every form contains the token of the link. For redirects, and for the script that updates the list of requests, the
//! browser keeps the token, and the address names it. Two links thus work side by side.

mod rows;
mod steps;
mod update;

use std::time::Duration;

use askama::Template;
use http::StatusCode;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_base::secret::{Purpose, Secret};
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::{Raw, Response};
use janua_identity::single_sign_on::{
    ConnectionKind, Connections, Domains, Saml, ServiceProviderUrls, txt_name, without_scheme,
};
use janua_identity::upstream::SETUP_PAGE;
use janua_pages::connection::ConnectionRow;
use janua_pages::form::kept::{KeptSecrets, SHOWN_FOR};
use janua_pages::form::mark;
use janua_pages::frame::Frame;
use janua_pages::hosted_flow::parameter;
use janua_pages::notice::Notice;
use janua_pages::page::Page;
use janua_pages::texts::{SetupTexts, fill};
use janua_pages::upstream::redirect_to_provider;
use janua_pages::{PageProtocol, form_errors};
use janua_provisioning_actors::scim::{GRACE, SERVICE_PATH, ScimTokens};
use janua_provisioning_actors::setup_links::{Setup, SetupLinks};
use janua_state::frame::command::Rejection;
use janua_state::frame::feature_set::{Feature, Features};
use janua_state::identity::single_sign_on::{Connection, Domain};
use serde::Deserialize;
use utoipa::ToSchema;

use self::rows::{DomainRow, MappingRow, RequestRow, TestRow};
use self::steps::{Progress, Step};
use crate::group_roles::{self, Groups, MAP, MappingChange, MappingForm, SET_DEFAULT, UNMAP};

/// Time for which the browser keeps the token, as long as its forms are valid.
const KEPT_FOR: Duration = Duration::from_hours(12);

/// The actions that replace something which the page shows.
const REPLACING: [&str; 5] =
    ["choose-oidc", "choose-saml", "connect", "issue-scim-token", "map-attributes"];

/// The endpoints of the page.
pub fn capability() -> Capability {
    let pages = endpoints().into_iter().map(|page| page.with_protocol(&PageProtocol));
    Capability::new(pages.collect()).undocumented()
}

fn endpoints() -> Vec<Endpoint> {
    vec![
        get(SETUP_PAGE, Access::Public, Limit::Api, show)
            .describes("Hosted page: set up the single sign-on of an organization, with the token of a setup link"),
        // In `auth`, an administrator who maps a dozen groups would receive 429. A token is too long to guess.
        post(SETUP_PAGE, Access::Public, Limit::Api, act)
            .describes("Hosted page: verify a domain, connect an identity provider, test it")
            .takes_document(),
    ]
}

#[derive(Template)]
#[template(path = "setup.html")]
struct SetupPage<'a> {
    page: &'a Frame,
    t: &'a SetupTexts,
    title: &'a str,
    offers_sso: bool,
    offers_scim: bool,
    steps: Vec<Progress>,
    /// Name of the visible step.
    step: &'static str,
    form: &'a SetupForm,
    lead: String,
    done: Option<&'a str>,
    domains: Vec<DomainRow>,
    /// The domain that the form adds.
    domain: &'a str,
    callback_url: String,
    /// The values for the identity provider, if the connection uses SAML.
    sp: Option<ServiceProviderUrls>,
    /// The connection, if its provider is known.
    connection: Option<ConnectionRow>,
    is_enabled: bool,
    groups_claim: &'a str,
    has_jit_provisioning: bool,
    has_secret: bool,
    has_verified_domain: bool,
    is_connected: bool,
    /// True if the connection needs no test login.
    is_ready: bool,
    tests: Vec<TestRow>,
    mapping: Vec<MappingRow<'a>>,
    scim: Option<ScimAccess>,
    /// True if a new token would replace one.
    has_scim_token: bool,
    requests: Vec<RequestRow>,
    groups: Groups<'a>,
    mapping_form: MappingForm<'a>,
}

/// State of the page besides its forms.
struct View {
    step: Step,
    /// Action of the form that the page follows.
    done: Option<String>,
    has_scim_token: bool,
    scim: Option<ScimAccess>,
}

/// URL and new token of the SCIM service, while the browser keeps it.
struct ScimAccess {
    url: String,
    token: Secret,
}

/// Fields of the forms on the page.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct SetupForm {
    form_token: String,
    /// Token of the setup link.
    token: String,
    /// Action: `add-domain`, `verify-domain`, `remove-domain`, `choose-saml`, `choose-oidc`, `connect`,
    /// `issue-scim-token`, `map-group`, `unmap-group`, `set-default-role`, `test`, `map-attributes` or `finish`.
    action: String,
    domain: String,
    issuer: String,
    client_id: String,
    client_secret: String,
    /// URL of the SAML metadata of the identity provider.
    metadata_url: String,
    /// That metadata as a document, instead of its URL.
    metadata_xml: String,
    /// Claim with the groups; empty for the usual claims.
    groups_claim: Option<String>,
    /// `true` if a login adds new members, else `false`.
    jit_provisioning: Option<String>,
    /// Names of SAML attributes; empty for the default names.
    email: String,
    first_name: String,
    last_name: String,
    groups: String,
    /// Name or id of a group, and its role.
    group: String,
    role: String,
    default_role: String,
}

impl SetupForm {
    fn mapping_change(&self) -> MappingChange<'_> {
        MappingChange {
            action: &self.action,
            group: &self.group,
            role: &self.role,
            default_role: &self.default_role,
        }
    }
}

/// Returns the name of a link in addresses. It does not reveal the token.
fn link_id(token: &Secret) -> String {
    mark("setup link", token.expose())
}

fn kept_link(id: &str) -> String {
    format!("setup link {id}")
}

/// The name includes the time of the present SCIM token, so the page shows none that has ended.
fn kept_scim_token(token: &Secret, issued: Option<Timestamp>) -> String {
    format!("SCIM token of {} {issued:?}", token.expose())
}

async fn scim_token_time(page: &Page, setup: &Setup) -> Result<Option<Timestamp>, Error> {
    Ok(ScimTokens::of(&page.owner).directory_state(setup.organization.id).await?.1)
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    // After a test login, `state` contains the parameters of the page.
    let is_tested = parameter(&call.query, "tested").is_some();
    let returned = parameter(&call.query, "state").filter(|_| is_tested);
    let flow = returned.unwrap_or_else(|| call.query.clone());
    let kept = KeptSecrets::of(&call);
    let given = parameter(&call.query, "token").map(|token| Secret::given(&token));
    let token = given.clone().or_else(|| kept.get(&kept_link(&parameter(&flow, "link")?)));
    let token = token.unwrap_or_else(|| Secret::given(""));
    let mut page = Page::of_secret(&call, SETUP_PAGE, &token, Purpose::SetupLink, &flow).await?;
    if token.expose().is_empty() {
        let t = &page.frame.t;
        let notice = Notice::new(&page.frame, &t.token_missing_title, [&t.token_missing_lead]);
        return page.show(StatusCode::OK, &notice);
    }
    page.frame.own_parameters = format!("link={}", link_id(&token));
    let Some(setup) = find(&page, &token).await? else { return ended(&page) };
    let issued = scim_token_time(&page, &setup).await?;
    bind(&mut page, &setup, issued)?;
    let step = match page.frame.refused_action() {
        "" if is_tested => Step::Test,
        "" => Step::select(parameter(&call.query, "step").as_deref(), &setup),
        action => Step::of_action(action),
    };
    let done = parameter(&call.query, "done");
    let is_issued = done.as_deref() == Some("issue-scim-token");
    let url = format!("{}{SERVICE_PATH}", page.owner.urls().base);
    let scim = kept.get(&kept_scim_token(&token, issued)).filter(|_| is_issued);
    let view = View {
        step,
        done,
        has_scim_token: issued.is_some(),
        scim: scim.map(|token| ScimAccess { url, token }),
    };
    let form = match page.frame.refused_form::<SetupForm>() {
        Some(form) if form.action == "connect" => {
            SetupForm { token: token.expose().into(), ..form }
        }
        Some(SetupForm { action, domain, group, role, .. }) => {
            SetupForm { action, domain, group, role, ..values(&token, &setup) }
        }
        None => values(&token, &setup),
    };
    let Raw(response) = render(&page, &setup, &form, view).await?;
    // The script's requests must not store the cookie, because they could undo a form in between.
    match given {
        Some(_) => keep(kept, &token).send(response),
        None => Ok(Raw(response)),
    }
}

fn keep<'a>(kept: KeptSecrets<'a>, token: &Secret) -> KeptSecrets<'a> {
    kept.with(&kept_link(&link_id(token)), token.expose(), KEPT_FOR)
}

/// Binds the forms to the connection and the SCIM token that they replace.
fn bind(page: &mut Page, setup: &Setup, issued: Option<Timestamp>) -> Result<(), Error> {
    let form = values(&Secret::given(""), setup);
    let saml = setup.connection.as_ref().and_then(Connection::saml);
    let texts = [form.issuer, form.client_id, form.metadata_url];
    page.bind(&(
        texts,
        issued,
        form.groups_claim,
        form.jit_provisioning,
        saml.map(|it| &it.attribute_mapping),
    ))
}

async fn act(call: Call, Form(form): Form<SetupForm>) -> Result<Raw, Error> {
    let mut page = Page::posted(&call, SETUP_PAGE, &form.form_token).await?;
    let token = Secret::given(&form.token);
    page.frame.own_parameters = format!("link={}", link_id(&token));
    let Some(setup) = find(&page, &token).await? else { return ended(&page) };
    let issued = scim_token_time(&page, &setup).await?;
    if REPLACING.contains(&&*form.action) {
        bind(&mut page, &setup, issued)?;
    }
    let context = setup.context(call.context(), &token);
    let kept = keep(KeptSecrets::of(&call), &token);
    match form.action.as_str() {
        "test" => {
            let address = page.frame.address();
            let state = address.split_once('?').unwrap_or_default().1.to_owned();
            let started =
                SetupLinks::of(&page.owner).start_test_login(&context, &setup, state).await?;
            kept.send(redirect_to_provider(&page, &call, &started)?.0)
        }
        "issue-scim-token" => {
            let (new, secret) = ScimTokens::of(&page.owner).issue(&context, GRACE).await?;
            let name = kept_scim_token(&token, Some(new.created));
            let kept = kept.with(&name, secret.expose(), SHOWN_FOR);
            kept.send(go_to_step(&page, Step::Directory, &form.action)?)
        }
        "finish" => {
            let is_enabled = SetupLinks::of(&page.owner).complete(&context).await?;
            let done = if !setup.features.allows(Feature::Sso) {
                "/ui/done/setup-directory"
            } else if is_enabled {
                "/ui/done/setup"
            } else {
                "/ui/done/setup-saved"
            };
            kept.without(&kept_scim_token(&token, issued)).send(page.go_to(done)?)
        }
        _ => kept.send(change(&page, &context, &setup, &form).await?),
    }
}

fn go_to_step(page: &Page, step: Step, done: &str) -> Result<Response, Error> {
    page.go_to_address(&page.frame.address_with(&format!("step={}&done={done}", step.name())))
}

/// Changes the domains, the connection or the role mapping.
async fn change(
    page: &Page,
    context: &Context,
    setup: &Setup,
    form: &SetupForm,
) -> Result<Response, Error> {
    let owner = &page.owner;
    match form.action.as_str() {
        "add-domain" => {
            Domains::of(owner).add(context, without_scheme(&form.domain), false).await?;
        }
        "verify-domain" => {
            Domains::of(owner).verify(context, &form.domain).await?;
        }
        "remove-domain" => Domains::of(owner).remove(context, &form.domain, false).await?,
        "choose-saml" => {
            SetupLinks::of(owner).choose_protocol(context, setup, ConnectionKind::Saml).await?
        }
        "choose-oidc" => {
            SetupLinks::of(owner).choose_protocol(context, setup, ConnectionKind::Oidc).await?
        }
        "connect" => {
            let update = update::read(form, setup.connection.as_ref())?;
            SetupLinks::of(owner).set_up_connection(context, setup, update).await?;
        }
        "map-attributes" => {
            Connections::of(owner)
                .update(context, setup.connection_id, update::mapping(form)?)
                .await?;
        }
        MAP | UNMAP | SET_DEFAULT => form.mapping_change().apply(page, context).await?,
        _ => return Err(Error::not_found()),
    }
    let next = match form.action.as_str() {
        "connect" if setup.connection.as_ref().is_some_and(Connection::is_failing) => Step::Test,
        "connect" => Step::Directory,
        action => Step::of_action(action),
    };
    go_to_step(page, next, &form.action)
}

/// Returns the state of the setup; `None` if the link has ended.
async fn find(page: &Page, token: &Secret) -> Result<Option<Setup>, Error> {
    match SetupLinks::of(&page.owner).open(token).await {
        Ok(setup) => Ok(Some(setup)),
        Err(RequestError::Rejected(Rejection::InvalidToken | Rejection::TokenUsed, _)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

fn ended(page: &Page) -> Result<Raw, Error> {
    let frame = &page.frame;
    let t = &page.frame.t.setup;
    page.show(StatusCode::OK, &Notice::new(frame, &t.ended_title, [&t.ended_lead]))
}

/// Returns the form with the present connection.
fn values(token: &Secret, setup: &Setup) -> SetupForm {
    let connection = setup.connection.as_ref();
    let oidc = connection.and_then(Connection::oidc);
    let metadata = connection.and_then(Connection::metadata);
    SetupForm {
        token: token.expose().to_owned(),
        issuer: oidc.map(|known| known.issuer.clone()).unwrap_or_default(),
        client_id: oidc.map(|known| known.client_id.clone()).unwrap_or_default(),
        groups_claim: oidc.and_then(|known| known.groups_claim.clone()),
        metadata_url: metadata.and_then(|known| known.url.clone()).unwrap_or_default(),
        jit_provisioning: connection.map(|known| known.allows_jit_provisioning.to_string()),
        ..SetupForm::default()
    }
}

async fn render(page: &Page, setup: &Setup, form: &SetupForm, view: View) -> Result<Raw, Error> {
    let frame = &page.frame;
    let t = &page.frame.t.setup;
    if !setup.features.allows(Features::WITH_SETUP_LINKS) {
        let text = form_errors::text(&Code::FeatureNotEnabled.into(), frame).unwrap_or_default();
        return page
            .show(StatusCode::FORBIDDEN, &Notice::new(frame, &t.unavailable_title, [&*text]));
    }
    let offers_sso = setup.features.allows(Feature::Sso);
    let offers_scim = setup.features.allows(Feature::Scim);
    let (title, lead) =
        if offers_sso { (&t.title, &t.lead) } else { (&t.scim_title, &t.scim_lead) };
    let done = view.done.and_then(|action| match action.as_str() {
        "add-domain" => Some(t.domain_added.as_str()),
        "verify-domain" => Some(t.domain_verified.as_str()),
        "remove-domain" => Some(t.domain_removed.as_str()),
        "connect" => Some(t.connection_saved.as_str()),
        "map-attributes" => Some(t.mapping_saved.as_str()),
        action => group_roles::confirmation(action, t),
    });
    let connection = setup.connection.as_ref();
    let is_new = form.action == "add-domain";
    let row = |domain: &Domain| DomainRow {
        txt_name: txt_name(&domain.domain),
        txt_value: domain.txt_value.clone(),
        is_verified: domain.verified.is_some(),
        has_error: !is_new && domain.domain == form.domain,
        domain: domain.domain.clone(),
    };
    let is_enabled = connection.is_some_and(|connection| connection.is_enabled);
    let is_failing = connection.is_some_and(Connection::is_failing);
    let groups = Groups::of(page, setup.organization.id, offers_scim).await?;
    // A test that proves a failing connection is older than its fault.
    let tests = setup.tests.iter().filter(|test| !(is_failing && test.result.proves_connection()));
    let tests = tests.map(|test| TestRow::of(test, t, &groups)).collect();
    let template = SetupPage {
        page: frame,
        t,
        steps: steps::progress(setup, t),
        step: view.step.or_offered(setup).name(),
        title,
        offers_sso,
        offers_scim,
        form,
        lead: fill(&frame.branded(lead), "organization", &setup.organization.name),
        done,
        domains: setup.domains.iter().map(row).collect(),
        domain: if is_new { &form.domain } else { "" },
        callback_url: Connections::of(&page.owner).callback_url(setup.connection_id, connection),
        sp: connection.and_then(|known| {
            Some(Saml::of(&page.owner).service_provider_urls(known, known.saml()?))
        }),
        connection: connection
            .filter(|known| known.is_complete())
            .map(|known| ConnectionRow::of(page, known)),
        is_enabled,
        groups_claim: form.groups_claim.as_deref().unwrap_or_default(),
        has_jit_provisioning: form.jit_provisioning.as_ref().is_none_or(|value| value == "true"),
        has_secret: connection
            .and_then(Connection::oidc)
            .is_some_and(|oidc| oidc.client_secret.is_some()),
        has_verified_domain: Step::Domain.is_complete(setup),
        is_connected: connection.is_some_and(Connection::is_complete),
        is_ready: (is_enabled && !is_failing) || Step::Test.is_complete(setup),
        tests,
        mapping: MappingRow::all(frame, connection),
        scim: view.scim,
        has_scim_token: view.has_scim_token,
        requests: setup.requests.iter().map(RequestRow::of).collect(),
        groups,
        mapping_form: MappingForm {
            origin: ("token", form.token.clone()),
            submitted: form.mapping_change(),
        },
    };
    page.show(StatusCode::OK, &template)
}
