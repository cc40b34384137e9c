//! Scopes that only the members of some groups receive.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_state::frame::view::View;
use janua_state::identity::groups::HeldGroups;
use janua_state::identity::users::User;

use crate::{Client, ResourceServer, scopes};

impl Client {
    /// The scopes for which a user lacks a group: those of a resource server, and `offline_access`.
    ///
    /// Invariant: a session that is restricted to one organization gets no scope of a resource server through
    /// groups. That organization's identity provider can sign in as its guest, and would otherwise reach the
    /// APIs that the guest's groups open.
    pub(crate) fn withheld_scopes(
        &self,
        view: &View<'_>,
        server: Option<&ResourceServer>,
        user: &User,
        restriction: Option<OrganizationId>,
    ) -> Result<Vec<String>, StorageError> {
        let limited: Vec<_> = (server.into_iter().flat_map(|server| &server.scopes))
            .filter_map(|scope| Some((scope.name.as_str(), scope.groups.as_ref()?)))
            .chain(self.settings.offline_groups.as_ref().map(|ids| (scopes::OFFLINE_ACCESS, ids)))
            .collect();
        let mut withheld = Vec::new();
        if !limited.is_empty() {
            let held = HeldGroups::read(view, user.profile.id)?;
            for (name, groups) in limited {
                let is_in_reach = restriction.is_none() || name == scopes::OFFLINE_ACCESS;
                if !(is_in_reach && user.has_effective_groups() && held.has_any(view, groups)?) {
                    withheld.push(name.to_owned());
                }
            }
        }
        Ok(withheld)
    }
}
