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

    /// False if the provider's claims give no groups.
    ///
    /// Invariant: an issuer that stands for all directories at Microsoft gives no groups. Anybody can create a
    /// directory there, assign the application's roles in it, and name its groups.
    pub fn allows_group_mapping(&self) -> bool {
        self.kind.has_one_directory()
    }

    fn mapped_names(&self) -> &[String] {
        if self.allows_group_mapping() { &self.groups.names } else { &[] }
    }

    /// True if groups are mapped, and these claims have none.
    pub(super) fn misses_groups(&self, claims: &Claims) -> bool {
        !self.mapped_names().is_empty()
            && self.group_claims().iter().all(|name| claims.groups(name).is_none())
    }

    /// True if the provider has omitted a claim with groups from all sources.
    pub(super) fn omits_groups(&self, sources: [&Claims; 2]) -> bool {
        // An omission keeps the groups of the previous login.
        if !self.allows_group_mapping() {
            return false;
        }
        self.group_claims().iter().any(|name| {
            sources.iter().any(|claims| claims.omits(name))
                && sources
                    .iter()
                    .all(|claims| claims.groups(name).is_none_or(|sent| sent.is_empty()))
        })
    }

    /// Returns the mapped groups in these claims.
    pub(super) fn mapped_groups_in(&self, sources: [&Claims; 2]) -> Vec<String> {
        let mapped = self.mapped_names();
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::provider::TenantProvider;
    use super::*;

    #[test]
    fn only_an_issuer_of_one_microsoft_directory_gives_groups() {
        let claims = |value| Claims::new("work", serde_json::from_value(value).expect("claims"));
        let sent = claims(json!({ "roles": ["Admin"], "groups": ["Staff"] }));
        let omitted = claims(json!({ "_claim_names": { "groups": "src1" } }));
        let none = Claims::default();
        let names = vec!["Admin".to_owned(), "Staff".to_owned()];
        for (directory, is_single) in [
            ("common", false),
            ("organizations", false),
            ("0d9c1111-2222-3333-4444-555555555555", true),
        ] {
            let own = TenantProvider {
                is_enabled: true,
                client_id: "janua".into(),
                issuer: format!("https://login.microsoftonline.com/{directory}/v2.0"),
                groups: MappedGroups { names: names.clone(), claim: None },
                ..TenantProvider::default()
            };
            let provider = Provider::find("work", None, Some(&own)).expect("a provider");
            let expected = if is_single { names.clone() } else { Vec::new() };
            assert_eq!(provider.mapped_groups_in([&sent, &none]), expected, "{directory}");
            assert_eq!(provider.omits_groups([&omitted, &none]), is_single, "{directory}");
            assert_eq!(provider.misses_groups(&none), is_single, "{directory}");
        }
    }
}
