//! The claim `groups`.
//!
//! Invariant: each name that an organization has chosen passes [`encode_name`]. Anybody may own an
//! organization, and could otherwise name a group `owner` to imitate that system role. The claim `roles`
//! needs no encoding, because it lists custom roles by their ids.
//!
//! Decision: the groups are read outside of `apply`. The owner of any organization decides how many there
//! are, and a slow command would delay all tenants of the shard.

use std::collections::HashSet;

use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use janua_state::frame::view::View;
use janua_state::identity::groups::{Scope, claim_value, claim_value_with};
use janua_state::identity::organizations::access::SessionRequest;
use janua_state::identity::organizations::{Member, RuleLimits, SystemRoles, access};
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
    rules: RuleLimits,
}

impl GroupLimits {
    /// The limits in a token.
    pub const TOKEN: Self = Self {
        json_bytes: 4096,
        records: 1000,
        record_bytes: 1 << 20,
        rules: RuleLimits { organizations: 3, with_connections: 3 },
    };

    /// The limits up to which `/userinfo` is an ordinary check. They suffice for the roles in all organizations of a user.
    pub const USERINFO: Self = Self {
        json_bytes: 2 * Self::TOKEN.json_bytes,
        rules: RuleLimits { organizations: usize::MAX, ..Self::TOKEN.rules },
        ..Self::TOKEN
    };

    /// The full list of `/userinfo`. The storage quota of one organization bounds it.
    pub const NONE: Self = Self {
        json_bytes: usize::MAX,
        records: usize::MAX,
        record_bytes: usize::MAX,
        rules: RuleLimits::NONE,
    };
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
    // A colon follows the id of the organization.
    claim_value_with(name, |letter| letter.is_whitespace() || letter == ':')
        .filter(|_| !SystemRole::reserves(name))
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
    fn add(&mut self, organization: OrganizationId, name: &str) {
        let value = if self.has_prefix { format!("{organization}:{name}") } else { name.into() };
        if self.seen.insert(value.clone()) {
            self.push(value);
        }
    }

    /// Adds a value that cannot occur twice, such as the name of a tenant's group.
    fn push(&mut self, value: String) {
        self.json_bytes += value.len() + r#""","#.len();
        self.groups.has_overage |= self.json_bytes > self.limits.json_bytes;
        if !self.groups.has_overage {
            self.groups.values.push(value);
        }
    }

    /// Adds the tenant roles, custom roles and SCIM groups of a member.
    fn add_chosen_names(&mut self, view: &View<'_>, member: &Member) -> Result<(), Failure> {
        for role in view.effective_member(member)?.roles() {
            if let RoleId::Tenant(key, _) = role {
                self.add(member.organization, key.as_str());
            } else if let RoleId::Custom(id) = role
                && !self.groups.has_overage
                && let Some(role) = view.get::<Role>((member.organization, id))?
                && let Some(name) = encode_name(&role.name)
            {
                self.add(member.organization, &name);
            }
        }
        if self.groups.has_overage {
            return Ok(());
        }
        let scope = Scope::Organization(member.organization);
        let limits = self.limits;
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
                self.add(member.organization, &name);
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
        // Invariant: the client of one organization receives no groups of the tenant. Its values have no
        // prefix, so the organization could imitate such a group by choosing the same name.
        if list.has_prefix {
            for group in view.each_group_of(&self.user)? {
                if let Some(name) = claim_value(&group?.name) {
                    list.push(name);
                }
                if list.groups.has_overage {
                    return Ok(list.groups);
                }
            }
            // Decision: forward authentication sends only the tenant's groups. Applications behind a proxy
            // parse the header loosely, and could mistake a name that an organization has chosen for one of
            // them.
            if self.authorization.is_for_cookie {
                return Ok(list.groups);
            }
        }
        let (SystemRoles { roles, is_incomplete }, requested) =
            self.memberships(view, limits, now)?;
        for (organization, role) in roles {
            list.add(organization, role.name());
        }
        if let Some(member) = requested {
            list.add_chosen_names(view, &member)?;
        }
        list.groups.has_overage |= is_incomplete;
        Ok(list.groups)
    }

    /// The system roles that the client may see, and the membership in the organization of the request. Only those
    /// organizations count in which the session could act now.
    fn memberships(
        &self,
        view: &View<'_>,
        limits: GroupLimits,
        now: Timestamp,
    ) -> Result<(SystemRoles, Option<Member>), Failure> {
        let mut found = SystemRoles::default();
        let requested = self.authorization.organization;
        if self.client.settings.organization.is_some() {
            let member = self.accepted_member(view, now)?;
            if let Some(Member { organization, role: RoleId::System(role), .. }) = member {
                found.roles.push((organization, role));
            }
            return Ok((found, member.filter(|member| Some(member.organization) == requested)));
        }
        if !self.has_memberships {
            return Ok((found, None));
        }
        let session = self.login();
        let request =
            SessionRequest { session: &session, address: self.authorization.address, now };
        let selected = self.authorization.membership.map(|(organization, _)| organization);
        let member = requested.map_or(Ok(None), |id| access::accepted_member(view, id, request))?;
        Ok((view.system_roles(request, selected, limits.rules)?, member))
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
