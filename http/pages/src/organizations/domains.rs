//! Hosted page on which an owner verifies domains, and lets colleagues join by them.

use askama::Template;
use http::StatusCode;
use janua_actors::error::{Detail, RequestError};
use janua_http::error::Error;
use janua_http::response::output::{Raw, Response};
use janua_identity::organizations::Organizations;
use janua_identity::single_sign_on::{Domains, txt_name, without_scheme};
use janua_state::frame::command::Rejection;
use janua_state::frame::feature_set::Features;
use janua_state::frame::pagination::PageRequest;
use janua_state::identity::single_sign_on::Domain;
use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::settings::{self, CONNECT, GROUPS_PATH};
use super::{OrganizationForm, Selected, Tab};
use crate::frame::Frame;
use crate::texts::count;

/// Path of the page.
pub(super) const PATH: &str = "/ui/organization/domains";

#[derive(Template)]
#[template(path = "domains.html")]
struct DomainsPage<'a> {
    page: &'a Frame,
    tabs: Vec<Tab>,
    name: &'a str,
    organization: String,
    done: Option<&'a str>,
    rows: Vec<DomainRow>,
    /// False without the feature. An owner can then only turn joining off, and remove domains.
    has_feature: bool,
    /// The domain that the form adds.
    new: &'a str,
    /// Address of the page with the default role.
    roles: String,
}

struct DomainRow {
    domain: Domain,
    txt_name: String,
    /// True if `allowedDomains` keeps the users of this domain out.
    is_excluded: bool,
    /// True if the error of the submitted form concerns this domain.
    has_error: bool,
}

/// Fields of the forms on the page.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct DomainsForm {
    form_token: String,
    /// Id of the organization.
    organization: String,
    /// Action: `add`, `verify`, `remove`, or `open` and `close` to turn joining on and off.
    action: String,
    domain: String,
}

impl OrganizationForm for DomainsForm {
    const PATH: &'static str = PATH;

    fn origin(&self) -> (&str, &str) {
        (&self.form_token, &self.organization)
    }

    async fn initial(_: &Selected) -> Result<Self, Error> {
        Ok(Self::default())
    }

    async fn stored_values(&self, _: &Selected) -> Result<Value, Error> {
        Ok(Value::Null)
    }

    async fn apply(&self, selected: &Selected) -> Result<Response, Error> {
        let domains = Domains::of(&selected.page.owner);
        let context = selected.context(CONNECT);
        let domain = self.domain.as_str();
        let frame = &selected.page.frame;
        match self.action.as_str() {
            "add" => drop(domains.add(&context, without_scheme(domain), false).await?),
            "verify" => drop(domains.verify(&context, domain).await?),
            "open" => drop(domains.set_joining(&context, domain, true).await?),
            "close" => drop(domains.set_joining(&context, domain, false).await?),
            "remove" => match domains.remove(&context, domain, false).await {
                Err(RequestError::Rejected(Rejection::OrganizationDomainInUse, details)) => {
                    let label = &frame.t.domains_remove_anyway;
                    selected.page.require_confirmed(losses(frame, &details), label)?;
                    domains.remove(&context, domain, true).await?;
                }
                removed => removed?,
            },
            _ => return Err(Error::not_found()),
        }
        selected.go_to(PATH, &format!("&done={}", self.action))
    }

    async fn render(&self, selected: &Selected) -> Result<Raw, Error> {
        if !selected.is_owner {
            return Err(Rejection::OwnerRequired.into());
        }
        let Selected { page, organization, .. } = selected;
        let t = &page.frame.t;
        let features = Organizations::of(&page.owner).features(&selected.context(CONNECT)).await?;
        let found = Domains::of(&page.owner).list(organization.id, &PageRequest::all()).await?;
        let is_new = self.action == "add";
        let row = |domain: Domain| DomainRow {
            txt_name: txt_name(&domain.domain),
            is_excluded: !organization.accepts_address(Some(&format!("user@{}", domain.domain))),
            has_error: !is_new && domain.domain == self.domain,
            domain,
        };
        let template = DomainsPage {
            page: &page.frame,
            tabs: selected.tabs(settings::PATH),
            name: &organization.name,
            organization: organization.id.to_string(),
            done: selected.done().map(|action| match action.as_str() {
                "add" => t.setup.domain_added.as_str(),
                "verify" => t.setup.domain_verified.as_str(),
                "remove" => t.setup.domain_removed.as_str(),
                _ => t.settings_saved.as_str(),
            }),
            rows: found.items.into_iter().map(row).collect(),
            has_feature: features.allows(Features::WITH_DOMAINS),
            new: if is_new { &self.domain } else { "" },
            roles: selected.address(GROUPS_PATH, ""),
        };
        page.show(StatusCode::OK, &template)
    }
}

/// Describes the effects of a removal that needs a confirmation.
fn losses(frame: &Frame, details: &[Detail]) -> Vec<String> {
    let t = &frame.t;
    let texts = details.iter().filter_map(|detail| match detail.message.parse() {
        Ok(0) => None,
        Ok(members) => Some(count(&t.domains_in_use, members)),
        Err(_) => Some(t.domains_in_use_sso.clone()),
    });
    texts.collect()
}
