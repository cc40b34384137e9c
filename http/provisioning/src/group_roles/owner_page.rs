//! Hosted page on which an owner sees the directory of the organization, maps groups to roles, and revokes the
//! credentials of its IT staff.

use askama::Template;
use http::StatusCode;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::response::output::{Raw, Response};
use janua_identity::organizations::Organizations;
use janua_pages::PageProtocol;
use janua_pages::frame::Frame;
use janua_pages::organizations::settings::{self, CONNECT, GROUPS_PATH};
use janua_pages::organizations::{OrganizationForm, Selected, Tab, show_page, submit_form};
use janua_pages::texts::SetupTexts;
use janua_pages::time::Time;
use janua_provisioning_actors::scim::ScimTokens;
use janua_provisioning_actors::setup_links::SetupLinks;
use janua_provisioning_state::scim::RevokeToken;
use janua_provisioning_state::setup_links::RevokeSetupLinks;
use janua_state::frame::command::Rejection;
use janua_state::frame::feature_set::{Feature, Features};
use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::{Groups, MappingChange, MappingForm, confirmation};

const REVOKE_LINKS: &str = "revoke-links";
const REVOKE_TOKEN: &str = "revoke-token";

/// The endpoints of the page.
pub(crate) fn capability() -> Capability {
    let endpoints = [
        get(GROUPS_PATH, Access::Session, Limit::Api, show_page::<GroupsForm>).describes(
            "Hosted page: the directory of an organization, and the roles of its groups",
        ),
        post(GROUPS_PATH, Access::Session, Limit::Api, submit_form::<GroupsForm>).describes(
            "Hosted page: map a group to a role, remove its mapping, or set the default role",
        ),
    ];
    let endpoints = endpoints.map(Endpoint::allows_restricted_session);
    Capability::new(endpoints.map(|page| page.with_protocol(&PageProtocol)).into()).undocumented()
}

#[derive(Template)]
#[template(path = "groups.html")]
struct GroupsPage<'a> {
    page: &'a Frame,
    t: &'a SetupTexts,
    tabs: Vec<Tab>,
    name: &'a str,
    done: Option<&'a str>,
    groups: Groups<'a>,
    mapping_form: MappingForm<'a>,
    /// The author and the expiry of each setup link that works.
    links: Vec<(String, Time)>,
    /// Time at which the SCIM token was issued, if there is one.
    token_issued: Option<Time>,
}

/// Fields of the forms on the page.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
struct GroupsForm {
    form_token: String,
    /// Id of the organization.
    organization: String,
    /// Action: `map-group`, `unmap-group`, `set-default-role`, `revoke-links` or `revoke-token`.
    action: String,
    /// Name or id of the group.
    group: String,
    role: String,
    default_role: String,
}

impl GroupsForm {
    fn change(&self) -> MappingChange<'_> {
        MappingChange {
            action: &self.action,
            group: &self.group,
            role: &self.role,
            default_role: &self.default_role,
        }
    }
}

impl OrganizationForm for GroupsForm {
    const PATH: &'static str = GROUPS_PATH;

    fn origin(&self) -> (&str, &str) {
        (&self.form_token, &self.organization)
    }

    async fn initial(_: &Selected) -> Result<Self, Error> {
        Ok(Self::default())
    }

    async fn stored_values(&self, selected: &Selected) -> Result<Value, Error> {
        // The button for the token must not revoke one that the IT staff has issued since.
        let (_, issued) =
            ScimTokens::of(&selected.page.owner).directory_state(selected.organization.id).await?;
        Ok(json!(issued))
    }

    async fn apply(&self, selected: &Selected) -> Result<Response, Error> {
        require_owner(selected)?;
        match self.action.as_str() {
            REVOKE_LINKS => revoke_links(selected).await?,
            REVOKE_TOKEN => revoke_token(selected).await?,
            _ => self.change().apply(&selected.page, &selected.context(CONNECT)).await?,
        }
        selected.go_to(GROUPS_PATH, &format!("&done={}", self.action))
    }

    async fn render(&self, selected: &Selected) -> Result<Raw, Error> {
        require_owner(selected)?;
        let Selected { page, organization, .. } = selected;
        let features = Organizations::of(&page.owner).features(&selected.context(CONNECT)).await?;
        features.require(Features::WITH_DOMAINS)?;
        let t = &page.frame.t.setup;
        let links = SetupLinks::of(&page.owner).list(organization.id).await?.into_iter();
        let links = links.map(|(link, author)| {
            (author.unwrap_or_else(|| page.frame.branding.brand.clone()), Time(link.expires))
        });
        let (_, issued) = ScimTokens::of(&page.owner).directory_state(organization.id).await?;
        let template = GroupsPage {
            links: links.collect(),
            token_issued: issued.map(Time),
            page: &page.frame,
            t,
            tabs: selected.tabs(settings::PATH),
            name: &organization.name,
            done: selected.done().and_then(|action| match action.as_str() {
                REVOKE_LINKS => Some(t.links_revoked.as_str()),
                REVOKE_TOKEN => Some(t.token_revoked.as_str()),
                action => confirmation(action, t),
            }),
            groups: Groups::of(page, organization.id, features.allows(Feature::Scim)).await?,
            mapping_form: MappingForm {
                origin: ("organization", organization.id.to_string()),
                submitted: self.change(),
            },
        };
        page.show(StatusCode::OK, &template)
    }
}

async fn revoke_links(selected: &Selected) -> Result<(), Error> {
    Ok(selected.page.owner.propose(&selected.context(CONNECT), RevokeSetupLinks).await?)
}

async fn revoke_token(selected: &Selected) -> Result<(), Error> {
    Ok(selected.page.owner.propose(&selected.context(CONNECT), RevokeToken).await?)
}

fn require_owner(selected: &Selected) -> Result<(), Rejection> {
    if selected.is_owner { Ok(()) } else { Err(Rejection::OwnerRequired) }
}
