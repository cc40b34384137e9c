//! The output of the recovery key that a start creates.

use janua::serve::recovery_key;
use janua_actors::runtime::Runtime;

use crate::failure::{Failure, failed};
use crate::output::Output;

/// Creates and prints the key of scheduled backups, unless the cluster has one.
///
/// Invariant: no key is created that cannot be shown. The backups would look complete, and nobody could read them.
pub async fn provide(runtime: &Runtime, output: &Output) -> Result<(), Failure> {
    if !recovery_key::is_missing(runtime).await {
        return Ok(());
    }
    output.require_destination().map_err(|error| {
        failed(format!(
            "scheduled backups need a recovery key, which this start cannot show: {error}. Give --secrets-file \
             another file"
        ))
    })?;
    let Some(key) = recovery_key::create(runtime).await? else { return Ok(()) };
    output.print_recovery_key(&key).map_err(|error| {
        failed(format!(
            "the recovery key was created, but is lost: {error}. Nobody can read a backup until you run \
             `janua backup --scheduled --new-recovery-key`"
        ))
    })
}
