//! Groups in the claims of a provider.

use std::collections::HashSet;

use super::claims::Claims;
use super::provider::Provider;

/// Scope that some issuers need to send the groups of a user.
pub(super) const GROUPS: &str = "groups";

/// Claims that contain groups, unless the settings name another one.
const GROUP_CLAIMS: [&str; 2] = ["groups", "roles"];

/// The groups of a provider that map to roles of an organization, or to groups of the tenant.
#[derive(Debug, Clone, Default)]
pub struct MappedGroups {
    pub names: Vec<String>,
    /// The claim with the groups, instead of the usual ones.
    pub claim: Option<String>,
}

impl Provider {
    fn group_claims(&self) -> Vec<&str> {
        let named = self.groups.claim.as_deref();
        named.map_or(GROUP_CLAIMS.to_vec(), |name| vec![name])
    }

    /// True if groups are mapped, and these claims have none.
    pub(super) fn misses_groups(&self, claims: &Claims) -> bool {
        !self.groups.names.is_empty()
            && self.group_claims().iter().all(|name| claims.groups(name).is_none())
    }

    /// True if the provider has omitted a claim with groups from all sources.
    pub(super) fn omits_groups(&self, sources: [&Claims; 2]) -> bool {
        self.group_claims().iter().any(|name| {
            sources.iter().any(|claims| claims.omits(name))
                && sources
                    .iter()
                    .all(|claims| claims.groups(name).is_none_or(|sent| sent.is_empty()))
        })
    }

    /// Returns the mapped groups in these claims.
    pub(super) fn mapped_groups_in(&self, sources: [&Claims; 2]) -> Vec<String> {
        let mapped = &self.groups.names;
        let names = self.group_claims();
        if mapped.is_empty() {
            return Vec::new();
        }
        let lists =
            sources.iter().flat_map(|claims| names.iter().filter_map(|name| claims.groups(name)));
        let groups: HashSet<_> = lists.flatten().collect();
        mapped.iter().filter(|group| groups.contains(*group)).cloned().collect()
    }
}
