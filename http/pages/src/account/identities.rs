//! Hosted page of the accounts at identity providers that are login methods of the user.

use askama::Template;
use http::StatusCode;
use janua_base::ids::ConnectionId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_identity::upstream::UpstreamLogins;
use janua_state::identity::linked_accounts::Identity;
use serde::Deserialize;
use utoipa::ToSchema;

use super::ignore_missing;
use crate::frame::Frame;
use crate::hosted_flow::parameter;
use crate::icons::Icon;
use crate::page::Page;
use crate::upstream::ProviderButton;

/// Path of the page.
pub(super) const PATH: &str = "/ui/identities";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Session, Limit::Api, show),
        post(PATH, Access::Session, Limit::Api, unlink),
    ]
}

#[derive(Template)]
#[template(path = "identities.html")]
struct Identities<'a> {
    page: &'a Frame,
    done: Option<&'a str>,
    identities: Vec<IdentityRow>,
    /// Forms that link further providers, or sign in with the connection of an organization.
    links: Vec<ProviderButton>,
}

/// A linked account.
struct IdentityRow {
    icon: Icon,
    provider: String,
    name: String,
    email: String,
}

/// Fields of the form that unlinks an account.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct IdentityForm {
    form_token: String,
    /// Id of the provider.
    identity: String,
}

/// True if the visitor has a linked account, or can link one.
pub(super) async fn has_content(page: &Page, call: &Call) -> Result<bool, Error> {
    let providers = crate::upstream::linkable(page, call).await?;
    if providers.iter().any(|provider| provider.enabled) {
        return Ok(true);
    }
    Ok(!UpstreamLogins::of(&page.owner).identities(call.session()?).await?.is_empty())
}

async fn unlink(call: Call, Form(form): Form<IdentityForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let caller = call.session()?;
    let context = call.context();
    let logins = UpstreamLogins::of(&caller.tenant);
    ignore_missing(logins.unlink(&context, caller, &form.identity, None).await)?;
    page.go_to_with(PATH, "done=1").map(Raw)
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = &Page::of(&call, PATH).await?;
    let done = parameter(&call.query, "done").map(|_| page.frame.t.identity_unlinked.as_str());
    let caller = call.session()?;
    let t = &page.frame.t;
    let providers = crate::upstream::linkable(page, &call).await?;
    let identities = UpstreamLogins::of(&caller.tenant).identities(caller).await?;
    let is_linked = |id: &str| identities.iter().any(|one| one.account.provider == id);
    let links = providers.iter().filter(|provider| provider.enabled && !is_linked(&provider.id));
    let links =
        links.map(|provider| ProviderButton::new(page, provider, &t.link_title, "/ui/link"));
    let mut links: Vec<_> = links.collect();
    // The login page does not offer the connection of a guest, because the address does not lead to it.
    let connections = providers.iter().filter(|one| one.id.parse::<ConnectionId>().is_ok());
    let linked = connections.filter(|one| is_linked(&one.id));
    links.extend(
        linked.map(|one| ProviderButton::new(page, one, &t.provider_sign_in, "/ui/provider")),
    );
    let row = |Identity { account, .. }: Identity| IdentityRow {
        // The connection of a former organization is not among the providers.
        name: providers
            .iter()
            .find(|provider| provider.id == account.provider)
            .map_or(t.settings_connect.clone(), |provider| provider.name.clone()),
        icon: Icon::of_provider(&account.provider),
        provider: account.provider,
        email: account.email.unwrap_or_default(),
    };
    let identities = identities.into_iter().map(row).collect();
    page.show(StatusCode::OK, &Identities { page: &page.frame, done, identities, links })
}
