//! Hosted page with the personal keys of a user.

use janua_access_keys_state::{Authority, Owner};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Raw;
use janua_pages::form::optional;
use janua_pages::hosted_flow::parameter;
use janua_pages::organizations::permissions::{self, FormWithPermissions, RelevantPermissions};
use janua_pages::organizations::{Tab, explain, memberships, organization_id};
use janua_pages::page::Page;

use super::AccessKeyForm;

pub(super) const PATH: &str = "/ui/access-keys";

pub(super) fn endpoints() -> [Endpoint; 2] {
    [
        get(PATH, Access::Session, Limit::Api, show)
            .describes("Hosted page: the access keys of the user"),
        post(PATH, Access::Session, Limit::Revocation, submit)
            .describes("Hosted page: create, rotate or revoke a personal access key"),
    ]
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let organization = parameter(&call.query, "for").unwrap_or_default();
    let page = Page::of(&call, PATH).await?;
    let form =
        page.frame.refused_form().unwrap_or(AccessKeyForm { organization, ..Default::default() });
    render(&call, &page, &form).await
}

async fn submit(
    call: Call,
    FormWithPermissions(form): FormWithPermissions<AccessKeyForm>,
) -> Result<Raw, Error> {
    if form.action != "revoke" {
        call.require_within_limit()?;
    }
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let user = call.session()?.user();
    let authority = || -> Result<Authority, Error> {
        let organization =
            optional(&form.organization).as_deref().map(organization_id).transpose()?;
        Ok(Authority::User {
            user,
            organization,
            permissions: permissions::parse(&form.permissions)?,
        })
    };
    let submitted = form.submit(&call, &page, &call.context(), Owner::User(user), authority).await;
    submitted.map_err(|error| explain(&page, error))
}

async fn render(call: &Call, page: &Page, form: &AccessKeyForm) -> Result<Raw, Error> {
    let owner = Owner::User(call.session()?.user());
    let all = memberships(call).await?;
    let tags = |authority: &Authority| {
        let found = all.iter().find(|one| Some(one.organization.id) == authority.organization());
        let mut tags = Vec::from_iter(found.map(|one| one.organization.name.clone()));
        if let Authority::User { permissions, .. } = authority {
            tags.extend(permissions.iter().map(ToString::to_string));
        }
        tags
    };
    let mut template = form.page(call, page, owner, tags).await?;
    let tab = |id: &str, label: &str| Tab {
        label: label.into(),
        address: page.frame.flow.with(PATH, &format!("for={id}")),
        is_current: form.organization == id,
    };
    template.tabs.push(tab("", &page.frame.t.keys.no_organization));
    for one in &all {
        let tab = tab(&one.organization.id.to_string(), &one.organization.name);
        if let Some(member) = one.membership.as_ref().filter(|_| tab.is_current) {
            let relevant = RelevantPermissions::of(call, page, one.organization.id).await?;
            template.permissions = relevant.checkboxes(&member.permissions, &form.permissions);
        }
        template.tabs.push(tab);
    }
    template.show(call, page, owner)
}
