//! The work of one run: scan, compare, propose the differences, and record the result.

use std::time::Duration;

use futures::FutureExt;
use janua_actors::error::RequestError;
use janua_actors::mail::{MailContent, MailKind};
use janua_actors::tenant::TenantRef;
use janua_base::codec;
use janua_base::ids::UserId;
use janua_base::task;
use janua_base::transaction::Transaction;
use janua_ldap_state::runs::{
    ApplyChanges, Change, Findings, FinishRun, Plan, Run, RunRef, RunResult, RunStatus,
};
use janua_ldap_state::{EntryProblem, LdapConnection};
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{ApplyError, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::outbox::OutgoingMessage;
use janua_state::identity::failures::Dependency;
use tokio::time::sleep;

use super::scan::RawScan;
use crate::Ldap;

/// Delay before a failed read or proposal is repeated.
pub(super) const RETRY_DELAY: Duration = Duration::from_secs(1);

/// The number of changes that are compared with the records at once.
const CHUNK: usize = 500;

/// The number of changes, and their size, from which a command takes no further one.
const BATCH: usize = 100;
const BATCH_BYTES: usize = 64 << 10;

/// Time for which the mail about a held run is worth sending.
const MAIL_TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// A run in progress.
#[derive(Clone)]
pub(super) struct Work {
    pub tenant: TenantRef,
    pub run: RunRef,
}

impl Work {
    /// Returns once the run has ended, or its connection has changed.
    pub async fn complete(&self) {
        self.tenant.node().wait_until_deliveries_resume(self.tenant.number()).await;
        let attempt = task::catch_panic("LDAP run", self.synchronize().boxed()).await;
        let result = match attempt.map_err(RequestError::from).flatten() {
            Ok(result) => result,
            Err(RequestError::Rejected(Rejection::LdapRunEnded, _)) => return,
            Err(error) => {
                tracing::warn!(?error, connection = %self.run.connection, "an LDAP run was interrupted");
                // If this node has lost the shard, its actor stops now, and the next leader continues the run.
                sleep(RETRY_DELAY).await;
                failure("Janua could not complete the run. The log of the node has the reason")
            }
        };
        // The end of the run stops this actor, possibly before the reply arrives. So each attempt is a task.
        let attempt = || {
            task::named("LDAP run").spawn(self.clone().finish(result.clone())).continue_on_drop()
        };
        // Only a run that has ended or started again is rejected.
        drop(retry(|| attempt().map(|ended| ended?)).await);
    }

    async fn finish(self, result: RunResult) -> Result<(), RequestError> {
        let command = FinishRun { run: self.run, result };
        let run = self.tenant.node().propose_as_leader(self.tenant.number(), &command).await?;
        if !run.is_dry {
            self.report(&run);
        }
        Ok(())
    }

    /// Counts a run that has ended, and logs its failure.
    fn report(&self, run: &Run) {
        let outcome = if let Some(error) = &run.error {
            let tenant = self.tenant.id();
            let connection = run.connection;
            tracing::warn!(%tenant, %connection, %error, "an LDAP run has failed");
            "failed"
        } else if run.status == RunStatus::Held {
            "held"
        } else {
            "succeeded"
        };
        metrics::counter!("janua_ldap_runs_total", "outcome" => outcome).increment(1);
    }

    async fn synchronize(&self) -> Result<RunResult, RequestError> {
        let tenant = self.tenant.clone();
        let directories = Ldap::of(&self.tenant).directories()?;
        let _slot = directories.runners.pool.acquire(tenant.payer(None)).await?;
        let records = retry(|| tenant.read()).await?;
        let (connection, run) = self.run.read(&tenant.view(&records))?;
        let raw = match self.scan(&connection).await {
            Ok(raw) => raw,
            Err(reason) => return Ok(failure(&reason)),
        };
        tenant.report_result(Dependency::Ldap, &connection.id.to_string(), None).await;
        let records = retry(|| tenant.read()).await?;
        let scanned = connection.clone();
        let planned = run.clone();
        let plan = off_runtime(move || {
            let view = tenant.view(&records);
            let scan = raw.resolve(&view, &scanned)?;
            let error = scan.group_error.clone().or_else(|| scan.member_error.clone());
            Ok((Plan::new(&view, &planned, scan)?, error))
        });
        let (Plan { is_held, findings, changes }, error) = plan.await?;
        let mut comparison = Comparison { tenant: self.tenant.clone(), connection, run, findings };
        let mut changes = changes.into_iter();
        while changes.len() > 0 {
            let chunk = changes.by_ref().take(CHUNK).collect();
            let effective;
            (effective, comparison) =
                off_runtime(move || Ok((comparison.effective(chunk)?, comparison))).await?;
            if !comparison.run.is_dry {
                self.apply(&effective).await?;
            }
        }
        let Comparison { run, findings, .. } = comparison;
        let mails = if is_held { self.mails(&run).await? } else { Vec::new() };
        Ok(RunResult { is_held, expected: run.counts, findings, error, mails })
    }

    /// Reads the directory, or returns the reason of the failure.
    async fn scan(&self, connection: &LdapConnection) -> Result<RawScan, String> {
        let reader =
            Ldap::of(&self.tenant).open(connection).await.map_err(|error| error.to_string())?;
        let new_user = || self.tenant.new_id(UserId::new);
        RawScan::read(reader, new_user).await.map_err(|error| error.to_string())
    }

    async fn apply(&self, mut rest: &[Change]) -> Result<(), RequestError> {
        while !rest.is_empty() {
            let mut changes = Vec::new();
            let mut bytes = 0;
            while changes.len() < BATCH
                && bytes < BATCH_BYTES
                && let Some(change) = rest.get(changes.len())
            {
                bytes += codec::encode(change)?.len();
                changes.push(change.clone());
            }
            let applied = self.propose(&ApplyChanges { run: self.run, changes }).await?;
            rest = &rest[applied as usize..];
        }
        Ok(())
    }

    async fn propose<C: Command>(&self, command: &C) -> Result<C::Reply, RequestError> {
        retry(|| self.tenant.node().propose_as_leader(self.tenant.number(), command)).await
    }

    async fn mails(&self, run: &Run) -> Result<Vec<(String, OutgoingMessage)>, RequestError> {
        let tenant = &self.tenant;
        let mut mails = Vec::new();
        let administrators = tenant.node().administrators()?;
        let page = format!("ldap/{}?run={}", run.connection, run.id);
        for to in administrators.contacts(tenant)? {
            let kind = MailKind::Extension("ldap_run_held".into());
            let content = MailContent::new(kind, &to, administrators.link(tenant, &page));
            mails.push((to, tenant.outgoing_mail(&content, MAIL_TTL).await?));
        }
        Ok(mails)
    }
}

/// Dry runs of changes.
///
/// Decision: a dry run of the real command decides whether an entry has changed. A stored digest of the last
/// scan would only detect changes in the directory, and a run could not undo manual changes in Janua.
struct Comparison {
    tenant: TenantRef,
    connection: LdapConnection,
    run: Run,
    findings: Findings,
}

impl Comparison {
    /// Returns the changes that have an effect, and collects the problems of all.
    fn effective(&mut self, changes: Vec<(String, Change)>) -> Result<Vec<Change>, RequestError> {
        let records = self.tenant.shard().follow()?;
        let now = self.tenant.node().clock.now();
        let mut transaction = Transaction::new(&records);
        let mut effective = Vec::new();
        for (dn, change) in changes {
            transaction.reset_read_bytes();
            let mut context = ApplyContext::new(
                &mut transaction,
                self.tenant.number(),
                now,
                &Principal::System.into(),
            );
            let problems = match change.apply(&mut context, &self.connection, &mut self.run) {
                Ok(problems) => problems,
                Err(ApplyError::Storage(error)) => return Err(error.into()),
                Err(error) => {
                    tracing::info!(?error, "a rule rejects the entry of a directory");
                    transaction.discard();
                    vec![EntryProblem::Rejected]
                }
            };
            problems.into_iter().for_each(|problem| self.findings.report(&dn, problem));
            effective.extend((transaction.changes() > 0).then_some(change));
            transaction.accept();
        }
        Ok(effective)
    }
}

fn failure(reason: &str) -> RunResult {
    RunResult { error: Some(reason.into()), ..RunResult::default() }
}

/// Repeats a read or an idempotent proposal while the shard is unavailable.
async fn retry<T, F: Future<Output = Result<T, RequestError>>>(
    attempt: impl Fn() -> F,
) -> Result<T, RequestError> {
    loop {
        if let result @ (Ok(_) | Err(RequestError::Rejected(..))) = attempt().await {
            return result;
        }
        sleep(RETRY_DELAY).await;
    }
}

async fn off_runtime<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, RequestError> + Send + 'static,
) -> Result<T, RequestError> {
    task::named("LDAP run").spawn_blocking(work).await?
}
