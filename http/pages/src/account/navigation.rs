//! Side navigation of the account pages.

use janua_http::call::Call;
use janua_http::error::Error;
use janua_identity::passkeys::Passkeys;

use super::{authenticator, data, identities, profile};
use crate::frame::Frame;
use crate::page::Page;
use crate::{organizations, passkeys, password};

/// An entry of the navigation.
#[derive(Debug)]
pub struct Entry {
    pub path: &'static str,
    /// Name of the icon.
    pub icon: &'static str,
    pub label: String,
    /// True if the current page belongs to the entry.
    pub is_current: bool,
}

/// Returns the entries for the session of a request. A restricted session can open none of the pages.
///
/// A page has an entry only if the user can see or do something there, or has opened it by a link.
pub(crate) async fn entries(page: &Page, call: &Call) -> Result<Vec<Entry>, Error> {
    let caller = call.session()?;
    if caller.active.restriction.is_some() {
        return Ok(Vec::new());
    }
    let Frame { t, offers, path, .. } = &page.frame;
    // An LDAP user changes the password in the directory.
    let has_password = offers.password && caller.active.user.ldap.is_none();
    // The passkeys of a disabled method remain factors, so their owner must be able to remove them.
    let has_passkeys = offers.passkey || !Passkeys::of(&page.owner).list(caller).await?.is_empty();
    let has_identities = identities::has_content(page, call).await?;
    let has_organizations = organizations::has_content(page, call).await?;
    let mut pages = vec![
        (super::PATH, "account", t.account_overview.as_str(), true),
        (profile::PATH, "user", t.profile_title.as_str(), true),
        (password::PATH, "lock", t.password.as_str(), has_password),
        (authenticator::PATH, "phone", t.app_title.as_str(), true),
        (passkeys::PATH, "key", t.passkeys_title.as_str(), has_passkeys),
        (identities::PATH, "link", t.identities_title.as_str(), has_identities),
        (organizations::PATH, "building", t.organizations_title.as_str(), has_organizations),
    ];
    for added in &page.added {
        if added.permission.is_none() {
            let has_content = (added.has_content)(call).await?;
            pages.push((added.path, added.icon, (added.title)(t), has_content));
        }
    }
    pages.push((data::PATH, "shield", t.data_title.as_str(), true));

    let is_organization = path.is_some_and(|path| path.starts_with("/ui/organization/"));
    let current = if is_organization { Some(organizations::PATH) } else { *path };
    let mut entries = Vec::new();
    for (path, icon, label, has_content) in pages {
        let is_current = current == Some(path);
        if has_content || is_current {
            entries.push(Entry { path, icon, label: label.into(), is_current });
        }
    }
    Ok(entries)
}
