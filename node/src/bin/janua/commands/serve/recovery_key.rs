//! The output of the recovery key that a start creates.

use janua::RecoveryKey;
use janua::serve::recovery_key;
use janua_actors::runtime::Runtime;

use crate::failure::{Failure, failed};
use crate::output::Output;

/// Creates and prints the key of scheduled backups, unless the cluster has one.
///
/// Invariant: the key is written before the cluster stores it. After a failed write, the backups would otherwise look
/// complete, and nobody could read them.
pub async fn provide(runtime: &Runtime, output: &Output) -> Result<(), Failure> {
    if !recovery_key::is_missing(runtime).await {
        return Ok(());
    }
    let key = RecoveryKey::generate();
    output.print_recovery_key(&key).map_err(|error| {
        failed(format!(
            "scheduled backups need a recovery key, which this start cannot show: {error}. Give --secrets-file \
             another file"
        ))
    })?;
    if !recovery_key::store(runtime, &key).await? {
        output.withdraw_recovery_key().map_err(failed)?;
    }
    Ok(())
}
