//! The `uid` by which a POSIX group names a user in `memberUid` (RFC 2307).
//!
//! Invariant: a `uid` that two entries claim adds neither to a group. Many directories let users edit it and
//! do not keep it unique, so a user could otherwise copy an administrator's `uid` and gain their groups.
//!
//! Decision: both accounts keep the groups that they already have. Otherwise a user could remove a colleague
//! from all groups by copying the colleague's `uid`.

use janua_base::error::StorageError;
use janua_base::username::Username;
use janua_ldap_state::{Entry, LdapConnection};
use janua_state::frame::view::View;
use janua_state::identity::groups::{GroupId, TenantGroupIds};
use janua_state::identity::users::User;

use crate::client::RawEntry;

/// Name of the attribute.
pub(crate) const UID: &str = "uid";

/// Maximum size of a value that names an entry.
const MAX_BYTES: usize = 256;

/// One `uid` of an entry.
pub(crate) struct Uid {
    pub value: String,
    /// True if the DN begins with it. Only another DN disputes such a value.
    pub is_in_dn: bool,
}

impl Uid {
    pub fn new(dn: &str, value: &str) -> Self {
        Self { value: value.into(), is_in_dn: dn.starts_with(&format!("{UID}={value},")) }
    }

    /// The value that names an entry: its only one, or else that of its DN.
    pub fn of(raw: &RawEntry) -> Option<Self> {
        let is_only = raw.values(UID).len() == 1;
        let values = raw.texts(UID).filter(|value| value.len() <= MAX_BYTES);
        values.map(|value| Self::new(&raw.dn, value)).find(|uid| is_only || uid.is_in_dn)
    }

    /// True if it is or was the username of a colleague. Groups often still list those who have left.
    pub fn is_taken(
        &self,
        view: &View<'_>,
        connection: &LdapConnection,
        entry: &Entry,
    ) -> Result<bool, StorageError> {
        if self.is_in_dn || !connection.settings.attributes.username.eq_ignore_ascii_case(UID) {
            return Ok(false);
        }
        let Ok(name) = self.value.parse::<Username>() else { return Ok(false) };
        let Some(holder) = view.last_username_holder(&String::from(name))? else {
            return Ok(false);
        };
        let Some(holder) = view.get::<User>(holder)? else { return Ok(true) };
        Ok(holder
            .ldap
            .is_some_and(|other| other.connection == connection.id && other.entry != entry.id))
    }
}

/// The groups that the account of an entry has now.
pub(crate) fn present_groups(
    view: &View<'_>,
    connection: &LdapConnection,
    entry: &Entry,
) -> Result<Vec<GroupId>, StorageError> {
    let account = entry.account(view, connection.id)?;
    account.map_or(Ok(Vec::new()), |user| TenantGroupIds::read(view, user.profile.id))
}
