//! The report of a migration.

use std::collections::BTreeMap;
use std::fmt;

use serde::Serialize;

/// The numbers of a migration, and the changes that the operator has to pass on.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    pub tenants: u64,
    /// Number of records that were read.
    pub records: u64,
    /// Number of events in the verified audit chains.
    pub events: u64,
    /// The organizations whose new role mapping lacks a part of their former ones.
    pub role_mappings: Vec<ChangedMapping>,
}

/// The former role mappings of an organization, and the one that has replaced them.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ChangedMapping {
    pub tenant: String,
    pub organization_id: String,
    pub organization_name: String,
    /// The reason why people decide the roles from now on; `None` if the groups still do, or none was mapped.
    pub reason: Option<String>,
    pub default_role: String,
    pub former: Vec<FormerMapping>,
}

/// The role mapping of one connection, or the roles that the groups of the directory had.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct FormerMapping {
    /// The id of the connection, or `directory`.
    pub source: String,
    pub enabled: bool,
    pub default_role: Option<String>,
    pub groups: BTreeMap<String, String>,
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { tenants, records, events, role_mappings } = self;
        writeln!(
            f,
            "Migrated the data of Janua 0.3.0 or 0.2.0. Tenants: {tenants}. Records: {records}. \
             Verified audit events: {events}."
        )?;
        if role_mappings.is_empty() {
            return Ok(());
        }
        writeln!(
            f,
            "\nAn organization has one role mapping now. Every member keeps their permissions.\n\
             Ask the owners of these organizations to review theirs:"
        )?;
        role_mappings.iter().try_for_each(|mapping| write!(f, "\n{mapping}"))
    }
}

/// Customers have chosen the names, so they are quoted and escaped.
impl fmt::Display for ChangedMapping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { tenant, organization_id, organization_name, default_role, .. } = self;
        writeln!(f, "{organization_name:?} ({organization_id}) in the tenant {tenant}")?;
        if let Some(reason) = &self.reason {
            writeln!(f, "  People decide the roles now, and no longer the groups: {reason}.")?;
        }
        writeln!(f, "  The default role is {default_role}.")?;
        for FormerMapping { source, enabled, default_role, groups } in &self.former {
            let state = if *enabled { "" } else { " (disabled)" };
            writeln!(f, "  Former mapping of {source}{state}:")?;
            if let Some(role) = default_role {
                writeln!(f, "    default role: {role}")?;
            }
            for (group, role) in groups {
                writeln!(f, "    {group:?}: {role}")?;
            }
        }
        Ok(())
    }
}
