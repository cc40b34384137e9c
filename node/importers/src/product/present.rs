//! The organizations that earlier imports have created.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde_json::Value;

use crate::lines::{LineType, Resource};
use crate::user::{Code, Problem, elements, text};

/// The organizations of a tenant.
#[derive(Default)]
pub struct PresentOrganizations {
    /// The lines of the imported ones in an export of the tenant, by their former ids.
    imported: BTreeMap<String, Value>,
    /// The former id of the organization with each external id.
    holders: HashMap<String, String>,
}

impl PresentOrganizations {
    /// Adds the organizations among the lines of an export. One that no import has created has its id as the former one.
    pub fn extend(&mut self, lines: Vec<Value>) {
        for line in lines {
            let Some(former_id) = text(&line["formerId"]) else { continue };
            self.holders.extend(text(&line["externalId"]).map(|id| (id, former_id.clone())));
            if line["formerId"] != line["id"] {
                self.imported.insert(former_id, line);
            }
        }
    }

    /// True if another organization has this former id as its external id.
    pub(crate) fn is_external_id_taken(&self, id: &str) -> bool {
        self.holders.get(id).is_some_and(|holder| holder != id)
    }

    pub(super) fn verified_domains(&self, id: &str) -> impl Iterator<Item = &str> {
        let domains = self.imported.get(id).into_iter().flat_map(|line| elements(&line["domains"]));
        domains.filter(|one| one["verified"] == true).filter_map(|one| one["domain"].as_str())
    }

    pub(super) fn is_closed(&self, id: &str) -> bool {
        let settings = self.imported.get(id).map(|line| &line["settings"]);
        settings.is_some_and(|it| it["ssoRequired"] == true && it["ssoFallback"] == false)
    }

    /// Reports the organizations that a source lacks. They may be from another one, so the import leaves them.
    pub fn missing_in(&self, source: &HashSet<String>) -> impl Iterator<Item = Resource> {
        self.imported.iter().filter(|(id, _)| !source.contains(*id)).map(|(id, line)| {
            let message = format!(
                "The source does not have {}, and no import deletes an organization. It keeps its domains until you run `janua organization delete {}`",
                line["name"],
                text(&line["id"]).unwrap_or_default(),
            );
            let problems = vec![Problem::new(Code::Deleted, message)];
            Resource { line_type: LineType::Organization, id: id.clone(), organization: None, problems }
        })
    }
}
