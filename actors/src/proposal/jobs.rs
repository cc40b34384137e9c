//! The steps of background jobs. The sweeper of a shard's leader proposes them, and so does a request that waits for a job.

use janua_base::payer::Payer;
use janua_state::frame::command::EncodedCommand;
use janua_state::frame::job::{Job, JobId, QueuedJob, RunJobs};
use janua_state::identity::users::Erasure;

use crate::error::RequestError;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;
use crate::tenant::TenantRef;

impl LocalNode {
    /// Runs the next step of jobs that have the same tenant and payer.
    pub(crate) async fn run_jobs(
        &self,
        shard: &ShardHandle,
        jobs: &[QueuedJob],
    ) -> Result<(), RequestError> {
        let Some(&QueuedJob { tenant, payer, .. }) = jobs.first() else { return Ok(()) };
        let payer = payer.map_or(Payer::of_backend(tenant), |id| self.payer_of(tenant, id));
        // The queue belongs to the shard, and outlasts an erased tenant.
        let command = EncodedCommand::new(&RunJobs(jobs.to_vec()))?;
        let outcome = self.submit_as_leader(shard.into(), command, Some(payer)).await?;
        let completed: Vec<bool> = outcome.reply()?;
        let erased =
            jobs.iter().zip(completed).filter(|(job, is_done)| *is_done && job.id.is::<Erasure>());
        metrics::counter!("janua_users_forgotten_total").increment(erased.count() as u64);
        Ok(())
    }
}

impl TenantRef {
    /// Runs the steps of a job until it is done. If the request ends early, the sweeper completes them.
    pub async fn complete_job<J: Job>(&self, key: J::Key) -> Result<(), RequestError> {
        let id = JobId::of::<J>(key);
        loop {
            let queued = self.view(&self.read().await?).queued_job(&id)?;
            let Some(job) = queued else { return Ok(()) };
            self.node().run_jobs(self.shard(), &[job]).await?;
        }
    }
}
