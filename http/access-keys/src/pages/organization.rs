//! Hosted page with the keys of an organization.

use janua_access_keys_state::{Authority, Owner, READ, WRITE};
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::response::output::{Raw, Response};
use janua_http::types::fields::{FieldValue, Role};
use janua_identity::roles::Roles;
use janua_pages::organizations::members::choices;
use janua_pages::organizations::{OrganizationForm, Selected, show_page, submit_form};
use janua_state::frame::permission::Permission;
use serde_json::Value;

use super::{AccessKeyForm, KeysPage};

pub(super) const PATH: &str = "/ui/organization/access-keys";

pub(super) fn endpoints() -> [Endpoint; 2] {
    [
        get(PATH, Access::Session, Limit::Api, show_page::<AccessKeyForm>)
            .describes("Hosted page: the access keys of an organization"),
        post(PATH, Access::Session, Limit::Api, submit_form::<AccessKeyForm>)
            .describes("Hosted page: create, rotate or revoke an access key of an organization"),
    ]
    .map(Endpoint::allows_restricted_session)
}

impl OrganizationForm for AccessKeyForm {
    const PATH: &'static str = PATH;
    const PERMISSION: Option<&'static Permission> = Some(READ);

    fn origin(&self) -> (&str, &str) {
        (&self.form_token, &self.organization)
    }

    async fn initial(selected: &Selected) -> Result<Self, Error> {
        let organization = selected.organization.id.to_string();
        Ok(Self { organization, role: "viewer".into(), ..Self::default() })
    }

    async fn stored_values(&self, _: &Selected) -> Result<Value, Error> {
        Ok(Value::Null)
    }

    async fn apply(&self, selected: &Selected) -> Result<Response, Error> {
        let organization = selected.organization.id;
        let context = selected.context(WRITE);
        let authority = || {
            Role::new(&self.role).checked("role").map(|role| Authority::Role { organization, role })
        };
        let owner = Owner::Organization(organization);
        Ok(self.submit(&selected.call, &selected.page, &context, owner, authority).await?.0)
    }

    async fn render(&self, selected: &Selected) -> Result<Raw, Error> {
        let Selected { call, page, organization, .. } = selected;
        let roles = choices(&Roles::of(&page.owner).list(organization.id).await?, &page.frame.t);
        let tags = |authority: &Authority| {
            let Authority::Role { role, .. } = authority else { return Vec::new() };
            roles.iter().filter(|one| one.id == *role).map(|one| one.title.clone()).collect()
        };
        let common = self.page(call, page, Owner::Organization(organization.id), tags).await?;
        let owner = Some(organization.name.as_str());
        let tabs = selected.tabs(PATH);
        let can_change = selected.allows(WRITE);
        let template = KeysPage { owner, tabs, roles, can_change, ..common };
        template.show(call, page, Owner::Organization(organization.id))
    }
}
