//! The rules by which logins and runs find the groups of a user.
//!
//! A group counts if it matches `groups.filter`. One outside `groups.baseDn` only passes its members on.

use janua_ldap_state::Preset;

use crate::client::LdapError;

/// The attribute of a POSIX group, whose values are the `uid` of users (RFC 2307).
pub(crate) const MEMBER_UID: &str = "memberUid";

/// The attributes with the members of a group. Those other than [`MEMBER_UID`] have DNs.
pub(crate) const fn member_attributes(preset: Preset) -> &'static [&'static str] {
    match preset {
        Preset::ActiveDirectory => &["member"],
        Preset::OpenLdap | Preset::FreeIpa => &["member", "uniqueMember", MEMBER_UID],
    }
}

/// The parts of a DN from its first `dc`, else its last part. Returns `None` if that is the whole DN.
pub(crate) fn root_above(base: &str) -> Option<&str> {
    let commas = base.match_indices(',').filter(|(at, _)| !base[..*at].ends_with('\\'));
    let ancestors: Vec<_> = commas.map(|(at, _)| base[at + 1..].trim_start()).collect();
    let is_domain = |dn: &str| dn.get(..3).is_some_and(|start| start.eq_ignore_ascii_case("dc="));
    let root = ancestors.iter().find(|dn| is_domain(dn)).or(ancestors.last()).copied();
    root.filter(|_| !is_domain(base.trim_start()))
}

/// The DNS name that the `dc` parts of a DN spell.
pub(crate) fn domain_of(dn: &str) -> String {
    let dn = dn.to_ascii_lowercase();
    Vec::from_iter(dn.split(',').filter_map(|part| part.trim().strip_prefix("dc="))).join(".")
}

/// Accepts the result of a search at the root, which the service account may not see.
pub(crate) fn allow_hidden_root(result: Result<(), LdapError>) -> Result<(), LdapError> {
    match result {
        Err(LdapError::Rejected { code: 10 | 32 | 50, .. }) => Ok(()),
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_root_is_the_domain_or_the_last_part() {
        assert_eq!(root_above("ou=a,ou=b, DC=corp,dc=example"), Some("DC=corp,dc=example"));
        assert_eq!(root_above(r"ou=a\,dc=b,o=corp"), Some("o=corp"));
        assert_eq!(root_above("dc=corp,dc=example").or(root_above("o=corp")), None);
        assert_eq!(domain_of("OU=Staff, DC=Corp,DC=example"), "corp.example");
    }
}
