//! Roles in the form of Keycloak. A role is a group named `role:realm:NAME` or `role:client:CLIENT:NAME`.

use janua_base::error::StorageError;

use super::{Group, ROLE_PREFIX};
use crate::frame::view::View;
use crate::identity::users::User;

/// A role of the realm, or of a client.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct GroupRole {
    pub client: Option<String>,
    pub name: String,
}

impl GroupRole {
    /// Creates a role of a client, or of the realm.
    pub fn new(client: Option<&str>, name: &str) -> Self {
        Self { client: client.map(String::from), name: name.into() }
    }

    /// Parses the name of a group.
    pub fn of_group(group: &str) -> Option<Self> {
        let rest = group.strip_prefix(ROLE_PREFIX)?;
        if let Some(name) = rest.strip_prefix("realm:") {
            return Some(Self::new(None, name));
        }
        let (client, name) = rest.strip_prefix("client:")?.split_once(':')?;
        Some(Self::new(Some(&client.replace("%3A", ":").replace("%25", "%")), name))
    }

    /// The name of its group.
    pub fn group(&self) -> String {
        let of_client = |id: &str| format!("client:{}", id.replace('%', "%25").replace(':', "%3A"));
        let owner = self.client.as_deref().map_or("realm".into(), of_client);
        format!("{ROLE_PREFIX}{owner}:{}", self.name)
    }
}

fn roles_among(groups: &[Group]) -> Vec<GroupRole> {
    groups.iter().filter_map(|group| GroupRole::of_group(&group.name)).collect()
}

impl View<'_> {
    /// All roles of a user, also the inherited ones.
    pub fn roles_of(&self, user: &User) -> Result<Vec<GroupRole>, StorageError> {
        Ok(roles_among(&self.tenant_groups_of(user)?))
    }

    /// The roles of a user that a client sees: its own, and the groups in `others` with all that they give.
    pub fn visible_roles(
        &self,
        user: &User,
        client: &str,
        others: &[String],
    ) -> Result<Vec<GroupRole>, StorageError> {
        let mut groups = self.tenant_groups_of(user)?;
        let own = GroupRole::new(Some(client), "").group();
        let own = groups.iter().filter(|group| group.name.starts_with(&own));
        let mut ids = Vec::from_iter(own.map(|group| group.id));
        for name in others {
            ids.extend(self.group_named(name)?);
        }
        let visible = self.with_given_groups(&ids)?;
        groups.retain(|group| visible.contains(&group.id));
        Ok(roles_among(&groups))
    }
}
