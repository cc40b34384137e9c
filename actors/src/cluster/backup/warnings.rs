//! Warnings about the store, and the mail to the operators.

use std::sync::atomic::Ordering;

use janua_base::ids::TenantNumber;
use janua_state::cluster::backups::{
    Backup, BackupResult, BackupWarningTimes, SendBackupWarning, WARNING_INTERVAL,
};
use janua_storage::membership::status::{Problem, ProblemKind};

use super::ClusterBackups;
use crate::error::RequestError;
use crate::mail::{MailContent, MailKind};

const FAILING: &str =
    "the last scheduled backup has failed: GET /admin/backups and the log have the reason";

impl ClusterBackups<'_> {
    /// The warning that the readiness shows too. It is public, so it names no path.
    pub(crate) fn warning(self) -> Option<&'static str> {
        self.schedule()?;
        self.records()?.last_ended().is_some_and(Backup::has_failed).then_some(FAILING)
    }

    /// The problems of the store that this node observes.
    pub fn store_warnings(self) -> Vec<String> {
        self.file_warnings()
            .into_iter()
            .chain(self.rollback_warning().or_else(|| self.inspection_warning()))
            .chain(self.lag_warning())
            .collect()
    }

    /// Failed deletions and missing files. Only the node of the last backup reports them.
    fn file_warnings(self) -> Vec<String> {
        let Some(schedule) = self.schedule() else { return Vec::new() };
        let writer = self.records().and_then(|records| Some(records.last_ended()?.node));
        if writer != Some(self.node.shards.shards().node_id()) {
            return Vec::new();
        }
        schedule.problems.lock().clone()
    }

    /// True if the last backup to the store has failed, or the store has a warning.
    pub fn is_failing(self) -> bool {
        self.warning().is_some() || !self.store_warnings().is_empty()
    }

    /// The failure of the last backup, with its cause. Only operators may read it.
    pub fn problem(self) -> Option<Problem> {
        self.schedule()?;
        let (at, BackupResult::Failed(cause)) = self.records()?.last_ended()?.end.clone()? else {
            return None;
        };
        let text = format!("the last scheduled backup has failed: {cause}; see GET /admin/backups");
        Some(Problem { at: Some(at), ..ProblemKind::Backup.problem(text) })
    }

    /// The warning about a store on the disk of this node's data.
    pub fn disk_warning(self) -> Option<String> {
        let schedule = self.schedule()?;
        schedule.was_on_data_disk.load(Ordering::Relaxed).then(|| {
            format!(
                "the backups in {} are on the same disk as the data, and would be lost with it: mount another disk \
                 there, change backup.directory, or use a bucket",
                schedule.store.location("")
            )
        })
    }

    /// Sends each operator one mail a day while backups fail.
    pub(super) async fn warn_operators(self) -> Result<(), RequestError> {
        let node = self.node;
        if !self.is_failing() {
            return Ok(());
        }
        let Some(runtime) = node.runtime() else { return Ok(()) };
        let console = runtime.cluster_tenant().await?;
        let administrators = node.administrators()?;
        let times = node.get_anywhere::<BackupWarningTimes>(TenantNumber::CLUSTER, ()).await?;
        let times = times.unwrap_or_default();
        let mut operators = administrators.contacts(&console)?;
        operators.retain(|to| times.is_due(to, node.clock.now()));
        for to in operators {
            let kind = MailKind::Extension("backup_warning".into());
            let content = MailContent::new(kind, &to, administrators.link(&console, "cluster"));
            let mail = console.outgoing_mail(&content, WARNING_INTERVAL).await?;
            node.propose_as_leader(TenantNumber::CLUSTER, &SendBackupWarning { to, mail }).await?;
        }
        Ok(())
    }
}
