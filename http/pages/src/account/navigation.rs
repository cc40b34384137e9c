//! Side navigation of the account pages.

use janua_actors::runtime::SessionCaller;
use janua_http::app::App;
use janua_http::language::Language;

use super::{authenticator, data, identities, profile};
use crate::texts::Texts;

/// An entry of the navigation.
#[derive(Debug)]
pub struct Entry {
    pub path: &'static str,
    /// Name of the icon.
    pub icon: &'static str,
    pub label: &'static str,
    /// True if the current page belongs to the entry.
    pub is_current: bool,
}

/// Returns the entries for a session on the page at `current`. A restricted session can open none of the pages.
pub fn entries(
    app: &App,
    caller: &SessionCaller,
    language: Language,
    current: Option<&str>,
) -> Vec<Entry> {
    if caller.active.restriction.is_some() {
        return Vec::new();
    }
    let t = Texts::of(language);
    let own = [
        (super::PATH, "account", t.account_overview),
        (profile::PATH, "user", t.profile_title),
        ("/ui/password", "lock", t.password),
        (authenticator::PATH, "phone", t.app_title),
        ("/ui/passkeys", "key", t.passkeys_title),
        (identities::PATH, "link", t.identities_title),
        ("/ui/organizations", "building", t.organizations_title),
    ];
    let registered =
        app.account_pages.iter().map(|page| (page.path, "grid", (page.title)(language)));
    let pages = own.into_iter().chain(registered).chain([(data::PATH, "shield", t.data_title)]);
    let is_organization = current.is_some_and(|path| path.starts_with("/ui/organization/"));
    let current = if is_organization { Some("/ui/organizations") } else { current };
    let entry =
        |(path, icon, label)| Entry { path, icon, label, is_current: current == Some(path) };
    pages.map(entry).collect()
}
