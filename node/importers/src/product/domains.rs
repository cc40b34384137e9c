//! The domains of a product's organizations, and the email addresses that depend on a connection.

use std::collections::{BTreeSet, HashMap, HashSet};

use janua_identity::single_sign_on::normalize_domain;
use janua_state::identity::single_sign_on::MAX_DOMAINS;
use serde_json::{Value, json};

use super::Product;
use crate::user::{Code, Problem};

/// Maximum length of a domain in a line. A valid one is shorter.
const MAX_LENGTH: usize = 300;

#[derive(Default)]
pub struct Domains {
    by_organization: HashMap<String, BTreeSet<String>>,
    /// The organizations that have verified each domain.
    verifiers: HashMap<String, HashSet<String>>,
    /// The organizations with an active connection.
    connected: HashSet<String>,
    /// The domains of active connections, each with `true` if its subdomains count too.
    of_connections: HashMap<String, bool>,
}

/// The form that a domain has in an email address. The node reports an invalid one.
fn normalize(name: &str) -> String {
    normalize_domain(name).unwrap_or_else(|_| name.escape_default().take(MAX_LENGTH).collect())
}

impl Domains {
    pub fn of(product: &Product) -> Self {
        let mut all = Self::default();
        for domain in &product.domains {
            all.add(&domain.organization, &domain.name, domain.is_verified);
        }
        let failed = product.domains.iter().filter(|domain| domain.has_failed);
        let failed: HashSet<_> = failed.map(|it| (&it.organization, normalize(&it.name))).collect();
        for connection in &product.connections {
            all.connected.extend(connection.organization.clone());
            for name in &connection.domains {
                *all.of_connections.entry(normalize(name)).or_default() |=
                    connection.has_subdomains;
                if let Some(id) = &connection.organization {
                    all.add(id, name, !failed.contains(&(id, normalize(name))));
                }
            }
        }
        all
    }

    fn add(&mut self, organization: &str, name: &str, is_verified: bool) {
        self.by_organization.entry(organization.into()).or_default().insert(normalize(name));
        if is_verified {
            self.verifiers.entry(normalize(name)).or_default().insert(organization.into());
        }
    }

    pub fn is_verified(&self, organization: &str, name: &str) -> bool {
        self.verifiers.get(name).is_some_and(|all| all.contains(organization))
    }

    pub fn has_connection(&self, organization: &str) -> bool {
        self.connected.contains(organization)
    }

    /// The field `domains` of an organization. The verified ones come first, because the node leaves out an excess.
    pub fn list(&self, organization: &str, problems: &mut Vec<Problem>) -> Value {
        let mut list = Vec::new();
        for name in self.by_organization.get(organization).into_iter().flatten() {
            let verifiers = self
                .verifiers
                .get(name)
                .filter(|all| all.contains(organization))
                .map_or(0, HashSet::len);
            if verifiers > 1 {
                let message = format!(
                    "domains: {name} stays unverified, because several organizations have verified it"
                );
                problems.push(Problem::new(Code::FieldLost, message));
            }
            list.push(json!({ "domain": name, "verified": verifiers == 1 }));
        }
        list.sort_by_key(|domain| domain["verified"] != true);
        list.truncate(MAX_DOMAINS + 1);
        list.into()
    }

    /// True if an address is in a domain of a connection, or in a verified one of that connection's organization.
    pub fn needs_connection(&self, email: &str) -> bool {
        let domain = normalize(email.rsplit('@').next().unwrap_or_default());
        let mut parents = domain.match_indices('.').map(|(at, _)| &domain[at + 1..]);
        self.of_connections.contains_key(&domain)
            || parents.any(|parent| self.of_connections.get(parent) == Some(&true))
            || self.verifiers.get(&domain).is_some_and(|all| !all.is_disjoint(&self.connected))
    }
}
