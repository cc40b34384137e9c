//! Hosted pages: the personal keys of a user, and the keys of an organization. They share their form and template.

mod organization;
mod personal;

use std::time::Duration;

use askama::Template;
use http::StatusCode;
use janua_access_keys_actors::AccessKeys;
use janua_access_keys_state::{AccessKey, Authority, KeySettings, Owner, READ, Revoke};
use janua_actors::request::context::Context;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::capability::{AccountPage, Capability};
use janua_http::error::Error;
use janua_http::response::output::Raw;
use janua_http::types::fields::{FieldValue, RequiredName};
use janua_pages::PageProtocol;
use janua_pages::account::ignore_missing;
use janua_pages::form::address::with_query;
use janua_pages::form::kept::{KeptSecrets, SHOWN_FOR};
use janua_pages::frame::Frame;
use janua_pages::hosted_flow::parameter;
use janua_pages::organizations::Tab;
use janua_pages::organizations::members::Choice;
use janua_pages::organizations::permissions::Resource;
use janua_pages::page::{Page, see_other};
use janua_pages::texts::count;
use janua_pages::time::Time;
use serde::Deserialize;
use utoipa::ToSchema;

const DAY: Duration = Duration::from_secs(24 * 3600);

/// The parameter with the id of the key whose secret the page shows.
const ISSUED: &str = "issued";

/// The lifetimes that the form offers beside the longest one, in days.
const LIFETIMES: [u32; 3] = [7, 30, 90];

pub(crate) fn capability() -> Capability {
    let endpoints = personal::endpoints().into_iter().chain(organization::endpoints());
    let endpoints = endpoints.map(|endpoint| endpoint.with_protocol(&PageProtocol));
    let own = AccountPage {
        icon: "terminal",
        is_offered: |settings| KeySettings::of(settings.sections.get(KeySettings::NAME)).is_enabled,
        ..AccountPage::new(personal::PATH, |t| &t.keys.title)
    };
    Capability::new(endpoints.collect())
        .with_account_page(own)
        .with_account_page(AccountPage { path: organization::PATH, permission: Some(READ), ..own })
        .undocumented()
}

/// Fields of the forms on both pages.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
struct AccessKeyForm {
    form_token: String,
    /// Action: `create`, `rotate` or `revoke`.
    action: String,
    /// Id of an existing key.
    id: String,
    /// Id of the organization; empty for a personal key without one.
    organization: String,
    name: String,
    role: String,
    /// Permissions, separated by spaces.
    permissions: String,
    /// Lifetime in days; empty for the longest one.
    days: String,
}

#[derive(Template)]
#[template(path = "access_keys.html")]
struct KeysPage<'a> {
    page: &'a Frame,
    path: &'static str,
    fields: &'a AccessKeyForm,
    done: Option<&'a str>,
    keys: Vec<KeyRow>,
    /// The value and the label of each lifetime.
    lifetimes: Vec<(String, String)>,
    can_change: bool,
    /// The reason for which the page has no form for a new key.
    obstacle: Option<&'a str>,
    /// Name of the organization that owns the keys.
    owner: Option<&'a str>,
    /// Its other pages; for personal keys, the organizations of a new key.
    tabs: Vec<Tab>,
    roles: Vec<Choice>,
    permissions: Vec<Resource>,
}

/// A key in the list.
struct KeyRow {
    key: AccessKey,
    expires: Time,
    /// Its role, or its organization and permissions.
    tags: Vec<String>,
}

#[derive(Template)]
#[template(path = "access_key_secret.html")]
struct SecretPage<'a> {
    page: &'a Frame,
    name: &'a str,
    /// `None` if the browser no longer has it.
    secret: Option<Secret>,
    /// URL of the list.
    next: &'a str,
}

/// Returns the address of the page with the keys of an owner.
fn list(page: &Page, owner: Owner, query: &str) -> String {
    let flow = &page.frame.flow;
    let address = match owner {
        Owner::User(_) => flow.to(personal::PATH),
        Owner::Organization(id) => flow.with(organization::PATH, &format!("organization={id}")),
    };
    with_query(&address, query)
}

fn kept_name(call: &Call, key: &str) -> Result<String, Error> {
    Ok(format!("access key {key} for {}", call.session()?.user()))
}

impl KeysPage<'_> {
    /// Shows the list, or the secret of the key that the query names.
    fn show(&self, call: &Call, page: &Page, owner: Owner) -> Result<Raw, Error> {
        let issued = parameter(&call.query, ISSUED).unwrap_or_default();
        let Some(row) = self.keys.iter().find(|row| row.key.id.to_string() == issued) else {
            return page.show(StatusCode::OK, self);
        };
        let secret = KeptSecrets::of(call).get(&kept_name(call, &issued)?);
        // Somebody else may have rotated the key since.
        let secret = secret.filter(|secret| secret.expose().starts_with(&row.key.prefix));
        let next = &list(page, owner, "");
        page.show(
            StatusCode::OK,
            &SecretPage { page: &page.frame, name: &row.key.name, secret, next },
        )
    }
}

impl AccessKeyForm {
    /// Makes the change, and redirects to the list or to the page with a new secret.
    async fn submit(
        &self,
        call: &Call,
        page: &Page,
        context: &Context,
        owner: Owner,
        authority: impl FnOnce() -> Result<Authority, Error> + Send,
    ) -> Result<Raw, Error> {
        let keys = AccessKeys::of(&page.owner);
        let id = || self.id.parse().map_err(|_| Error::not_found());
        let issued = match self.action.as_str() {
            "revoke" => {
                let revoke = Revoke { owner, id: id()? };
                ignore_missing(page.owner.propose(context, revoke).await)?;
                return see_other(&list(page, owner, "done=revoked")).map(Raw);
            }
            "rotate" => keys.rotate(context, owner, id()?).await,
            _ => {
                let name = RequiredName::new(self.name.trim()).checked("name")?;
                let now = page.owner.node().clock.now();
                let expires = self.days.parse::<u32>().ok().map(|days| now.after(DAY * days));
                keys.create(context, name, authority()?, expires).await
            }
        };
        let (key, secret) = issued?;
        let id = key.id.to_string();
        let kept = KeptSecrets::of(call).with(&kept_name(call, &id)?, secret.expose(), SHOWN_FOR);
        kept.send(see_other(&list(page, owner, &format!("{ISSUED}={id}")))?)
    }

    /// Returns the parts that both pages have.
    async fn page<'a>(
        &'a self,
        call: &Call,
        page: &'a Page,
        owner: Owner,
        tags: impl Fn(&Authority) -> Vec<String> + Send,
    ) -> Result<KeysPage<'a>, Error> {
        let handle = AccessKeys::of(&page.owner);
        let t = &page.frame.t.keys;
        let settings = handle.settings().await?;
        let keys = handle.list(owner).await?;
        let shorter = LIFETIMES.into_iter().filter(|days| DAY * *days < settings.max_ttl);
        let shorter = shorter.map(|days| (days.to_string(), count(&t.days, days as usize)));
        let longest = match settings.max_ttl.as_secs() / DAY.as_secs() {
            0 => t.less_than_a_day.clone(),
            days => count(&t.days, days as usize),
        };
        let full = (keys.len() >= owner.max_keys()).then_some(t.full.as_str());
        let done = parameter(&call.query, "done").filter(|done| done == "revoked");
        let row =
            |key: AccessKey| KeyRow { expires: Time(key.expires), tags: tags(&key.authority), key };
        Ok(KeysPage {
            page: &page.frame,
            path: page.frame.path.unwrap_or_default(),
            fields: self,
            done: done.map(|_| t.revoked.as_str()),
            keys: keys.into_iter().map(row).collect(),
            lifetimes: shorter.chain([(String::new(), longest)]).collect(),
            can_change: true,
            obstacle: if settings.is_enabled { full } else { Some(t.off.as_str()) },
            owner: None,
            tabs: Vec::new(),
            roles: Vec::new(),
            permissions: Vec::new(),
        })
    }
}
