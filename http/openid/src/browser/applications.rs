//! Hosted page of the applications that the user may open or has authorized.

use askama::Template;
use futures::future::BoxFuture;
use http::StatusCode;
use janua_http::call::Call;
use janua_http::capability::AccountPage;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_openid_state::{GrantInfo, RevokeGrant};
use janua_pages::account::ignore_missing;
use janua_pages::frame::Frame;
use janua_pages::hosted_flow::parameter;
use janua_pages::page::Page;
use janua_pages::texts::OpenidTexts;
use janua_state::frame::pagination::PageRequest;
use serde::Deserialize;
use utoipa::ToSchema;

use super::views::{publisher, scope_text};
use crate::protocol;

const PATH: &str = "/ui/applications";

/// The entry of the page in the navigation of the account.
pub(super) const NAVIGATION: AccountPage =
    AccountPage { has_content, ..AccountPage::new(PATH, |t| &t.openid.applications_title) };

fn has_content(call: &Call) -> BoxFuture<'_, Result<bool, Error>> {
    Box::pin(async move {
        let user = call.session()?.user();
        let provider = protocol::provider(call)?;
        Ok(provider.has_applications_for(user).await?)
    })
}

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PATH, Access::Session, Limit::Api, show),
        post(PATH, Access::Session, Limit::Revocation, revoke),
    ]
}

#[derive(Template)]
#[template(path = "applications.html")]
struct Applications<'a> {
    page: &'a Frame,
    t: &'a OpenidTexts,
    done: Option<&'a str>,
    /// The name and the URL of each application that admits the user.
    homes: Vec<(String, String)>,
    applications: Vec<GrantInfo>,
}

impl Applications<'_> {
    fn initial(&self, name: &str) -> String {
        name.chars().take(1).flat_map(char::to_uppercase).collect()
    }

    fn publisher(&self, application: &GrantInfo) -> Option<String> {
        publisher(&application.client)
    }

    fn in_words(&self, scope: &str) -> String {
        scope_text(self.t, scope).unwrap_or(scope).into()
    }
}

/// Fields of the form that revokes a grant.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
struct RevocationForm {
    form_token: String,
    /// Id of the grant.
    grant: String,
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    let user = call.session()?.user();
    let grants = protocol::provider(&call)?.grants_of_user(user, &PageRequest::all()).await?;
    let mut applications = grants.items;
    applications.sort_by_key(|application| std::cmp::Reverse(application.grant.last_used));
    let homes = protocol::provider(&call)?.homes(call.session()?).await?;
    let t = &page.frame.t.openid;
    let done = parameter(&call.query, "done").map(|_| t.application_revoked.as_str());
    page.show(StatusCode::OK, &Applications { page: &page.frame, t, done, homes, applications })
}

async fn revoke(call: Call, Form(form): Form<RevocationForm>) -> Result<Raw, Error> {
    let page = Page::posted(&call, PATH, &form.form_token).await?;
    let user = call.session()?.user();
    let id = form.grant.parse().map_err(|_| Error::not_found())?;
    ignore_missing(page.owner.propose(&call.context(), RevokeGrant { user, id }).await)?;
    page.go_to_with(PATH, "done=1").map(Raw)
}
