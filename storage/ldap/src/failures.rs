//! The connections that fail.

use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use janua_state::frame::view::View;
use janua_state::identity::failures::{Dependency, DependencyFailure};

use crate::runs::{Run, RunStatus};
use crate::{LdapConnection, LdapConnectionId};

const HELD: &str = "The last run was held, because too much is missing. Review and confirm it";

/// Lists the enabled connections whose last login or last run has failed.
pub(crate) fn list(view: &View<'_>, _: Timestamp) -> Result<Vec<DependencyFailure>, StorageError> {
    let mut failures = Vec::new();
    for LdapConnection { id, settings, .. } in view.list::<LdapConnection>(())? {
        if settings.enabled {
            let of_login = view.failure_of(Dependency::Ldap, &id.to_string())?;
            failures.extend(of_login.or(of_last_run(view, id)?));
        }
    }
    Ok(failures)
}

fn of_last_run(
    view: &View<'_>,
    id: LdapConnectionId,
) -> Result<Option<DependencyFailure>, StorageError> {
    let last = view.list::<Run>(id)?.into_iter().rfind(|run| !run.is_dry && run.finished.is_some());
    Ok(last.filter(|run| run.status != RunStatus::Succeeded).map(|run| DependencyFailure {
        at: run.finished,
        ..DependencyFailure::new(Dependency::Ldap, id, run.error.as_deref().unwrap_or(HELD))
    }))
}
