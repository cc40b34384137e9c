//! The list `deletedPermissions`: the built-in permissions that a tenant does not have.
//!
//! Decision: unlike resources, these deletions are not marked with the document's source. A mark serves to
//! undo an entry that leaves the document, and a deleted built-in permission cannot be restored.

use std::collections::BTreeSet;

use janua_actors::error::RequestError;
use janua_http::configuration::Plan;
use janua_http::error::Error;
use janua_state::frame::permission::Permission;
use janua_state::identity::configuration::DocumentStep;
use janua_state::identity::roles::{DeletePermission, PermissionDefinition, optional_permissions};
use serde_json::Value;

use super::planner::Planner;
use super::{Action, Change};

/// Returns the list of a tenant, unless it is empty.
pub(super) fn export(plan: &Plan<'_>) -> Result<Option<Vec<String>>, Error> {
    let definitions = plan.view().definitions()?;
    let deleted = optional_permissions().filter(|one| !definitions.is_predefined(one));
    let ids: Vec<_> = deleted.map(|one| one.to_string()).collect();
    Ok((!ids.is_empty()).then_some(ids))
}

impl Planner<'_> {
    /// Deletes the listed permissions. A permission that the tenant has defined with the same id stays.
    pub(super) fn delete_built_in_permissions(&mut self, ids: &[String]) -> Result<(), Error> {
        let definitions = self.plan.view().definitions()?;
        for permission in parse(ids)?.into_iter().filter(|one| definitions.is_predefined(one)) {
            let path = format!("{}.{permission}", PermissionDefinition::SECTION);
            self.plan.run(DeletePermission { permission })?;
            let commands = self.plan.take_commands();
            self.command.steps.push(DocumentStep { commands, ..DocumentStep::default() });
            let change =
                Change { action: Action::Delete, path, fields: Vec::new(), skipped: false };
            self.report(change, &Value::Null, Vec::new());
        }
        Ok(())
    }
}

fn parse(ids: &[String]) -> Result<BTreeSet<Permission>, RequestError> {
    let mut permissions = BTreeSet::new();
    for (index, id) in ids.iter().enumerate() {
        let Some(permission) = optional_permissions().find(|one| one.as_str() == id.as_str())
        else {
            let rule = "must be a built-in permission that a tenant may delete";
            return Err(RequestError::field(&format!("deletedPermissions[{index}]"), rule));
        };
        permissions.insert(permission);
    }
    Ok(permissions)
}
