//! Applications that need an access rule, and the list of those that have none.

use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use janua_state::frame::view::View;
use janua_state::identity::failures::{Dependency, DependencyFailure};

use crate::{Client, ClientSettings};

const CAUSE: &str =
    "Set its access.allow to some groups, users or organizations, or to null for every user";

impl ClientSettings {
    /// True for an application behind a proxy or with SAML. Most of them trust whoever Janua admits.
    pub fn needs_rule(&self) -> bool {
        self.forward_auth.is_some() || self.saml.is_some()
    }

    /// True for such an application if it admits every user.
    pub fn is_open_site(&self) -> bool {
        self.needs_rule() && self.access.allow.is_none()
    }
}

/// Lists the enabled applications that admit every user, although nobody has chosen that.
pub(crate) fn list(view: &View<'_>, _: Timestamp) -> Result<Vec<DependencyFailure>, StorageError> {
    let lacks_rule = |Client { settings, .. }: &Client| {
        settings.is_enabled
            && settings.is_open_site()
            && settings.organization.is_none()
            && !settings.access.is_open_by_choice
    };
    let open = Client::of_servers(view)?.into_iter().filter(lacks_rule);
    Ok(open
        .map(|client| DependencyFailure::new(Dependency::Application, client.id, CAUSE))
        .collect())
}
