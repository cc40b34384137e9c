//! The claim `groups`.
//!
//! Invariant: each name that an organization has chosen passes [`encode_name`]. The claim `roles` has no such name: it
//! lists custom roles by their ids.
//!
//! Decision: no command reads the groups. Strangers decide their number, and a slow command delays the whole shard.

use std::collections::HashSet;

use janua_base::timestamp::Timestamp;
use janua_state::frame::view::View;
use janua_state::identity::groups::{Scope, claim_value, claim_value_with};
use janua_state::identity::organizations::access::SessionRequest;
use janua_state::identity::organizations::{Admission, Member, access};
use janua_state::identity::roles::{Role, RoleId, SystemRole};

use crate::{Failure, LiveFamily};

/// The limits of one list of groups.
#[derive(Debug, Clone, Copy)]
pub struct GroupLimits {
    /// Length of the list as JSON, in bytes.
    json_bytes: usize,
    /// Number of SCIM groups that are read, also of those that are left out.
    records: usize,
    /// Size of their attributes, in bytes.
    record_bytes: usize,
}

impl GroupLimits {
    /// The limits in a token.
    pub const TOKEN: Self = Self { json_bytes: 4096, records: 1000, record_bytes: 1 << 20 };

    /// The full list of `/userinfo`. The storage quota of one organization bounds it.
    pub const NONE: Self =
        Self { json_bytes: usize::MAX, records: usize::MAX, record_bytes: usize::MAX };
}

/// The values of the claim.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Groups {
    pub values: Vec<String>,
    /// True if the list was cut.
    pub has_overage: bool,
}

/// Encodes a name that an organization has chosen. Returns `None` for a name that is left out.
///
/// Invariant: the result has no white space. Some applications split there, so `x admins` would pass for `admins`.
fn encode_name(name: &str) -> Option<String> {
    claim_value_with(name, char::is_whitespace).filter(|_| !SystemRole::reserves(name))
}

/// A list that is being read.
struct GroupList {
    groups: Groups,
    seen: HashSet<String>,
    limits: GroupLimits,
    json_bytes: usize,
    /// True unless the client belongs to one organization. Anybody can create one, and be its `owner`.
    has_prefix: bool,
}

impl GroupList {
    fn add(&mut self, member: &Member, name: &str) {
        let value =
            if self.has_prefix { format!("{}:{name}", member.organization) } else { name.into() };
        self.push(value);
    }

    fn push(&mut self, value: String) {
        if self.seen.insert(value.clone()) {
            self.json_bytes += value.len() + r#""","#.len();
            self.groups.has_overage |= self.json_bytes > self.limits.json_bytes;
            if !self.groups.has_overage {
                self.groups.values.push(value);
            }
        }
    }

    /// Adds the custom roles and SCIM groups of a member.
    fn add_chosen_names(&mut self, view: &View<'_>, member: &Member) -> Result<(), Failure> {
        for role in member.roles() {
            if let RoleId::Custom(id) = role
                && !self.groups.has_overage
                && let Some(role) = view.get::<Role>((member.organization, id))?
                && let Some(name) = encode_name(&role.name)
            {
                self.add(member, &name);
            }
        }
        if self.groups.has_overage {
            return Ok(());
        }
        let (scope, limits) = (Scope::Organization(member.organization), self.limits);
        let groups =
            view.first_scim_groups_of(scope, member.user, limits.records.saturating_add(1))?;
        let mut bytes = 0;
        for (index, group) in groups.enumerate() {
            self.groups.has_overage |= index >= limits.records || bytes > limits.record_bytes;
            if self.groups.has_overage {
                break;
            }
            let group = group?;
            bytes += group.attributes.len();
            if let Some(name) = encode_name(&group.name) {
                self.add(member, &name);
            }
        }
        Ok(())
    }
}

impl LiveFamily {
    /// Reads the groups of the tenant, the system role in each organization, and the other names in the organization of the request.
    pub fn groups(
        &self,
        view: &View<'_>,
        limits: GroupLimits,
        now: Timestamp,
    ) -> Result<Groups, Failure> {
        let mut list = GroupList {
            groups: Groups::default(),
            seen: HashSet::new(),
            limits,
            json_bytes: "[".len(),
            has_prefix: self.client.settings.organization.is_none(),
        };
        // Invariant: without prefixes, an organization could imitate a group of the tenant.
        if list.has_prefix {
            for name in view
                .tenant_groups_of(&self.user)?
                .iter()
                .filter_map(|group| claim_value(&group.name))
            {
                list.push(name);
            }
            // Decision: applications behind a proxy parse the header loosely, so it has no value of a stranger.
            if self.authorization.is_for_cookie {
                return Ok(list.groups);
            }
        }
        let members = self.accepted_memberships(view, now)?;
        for member in &members {
            if let RoleId::System(role) = member.role {
                list.add(member, role.name());
            }
        }
        let requested = self.authorization.organization;
        if let Some(member) = members.iter().find(|one| Some(one.organization) == requested) {
            list.add_chosen_names(view, member)?;
        }
        Ok(list.groups)
    }

    /// The memberships that the client may see, and in which the session could act now. A hidden one counts only if
    /// the user has selected it.
    fn accepted_memberships(
        &self,
        view: &View<'_>,
        now: Timestamp,
    ) -> Result<Vec<Member>, Failure> {
        if self.client.settings.organization.is_some() {
            return Ok(self.accepted_member(view, now)?.into_iter().collect());
        }
        if !self.has_memberships {
            return Ok(Vec::new());
        }
        let session = self.login();
        let request =
            SessionRequest { session: &session, address: self.authorization.address, now };
        let selected = self.authorization.membership.map(|(organization, _)| organization);
        let mut accepted = Vec::new();
        for (organization, member) in view.organizations_of(session.user)? {
            if (member.admission != Admission::Hidden || selected == Some(organization.id))
                && access::meets_rules(view, &organization, &member, request)?
            {
                accepted.push(member);
            }
        }
        Ok(accepted)
    }
}

#[cfg(test)]
mod tests {
    use super::encode_name;

    #[test]
    fn a_name_neither_splits_nor_imitates_a_system_role() {
        let encoded = encode_name("é ,;:|%\"\\\n\u{85}");
        assert_eq!(encoded.as_deref(), Some("é%20%2C%3B%3A%7C%25%22%5C%0A%C2%85"));
        assert_eq!(encode_name("x\u{2003}admins").as_deref(), Some("x%E2%80%83admins"));
        for name in ["admin", " OWNER\t", "\u{a0}Viewer", "admın", &"é".repeat(129)] {
            assert_eq!(encode_name(name), None, "{name}");
        }
        assert!(encode_name(&",".repeat(256)).is_some());
    }
}
