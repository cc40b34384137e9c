//! The writes of clients, and the commands of the operator.

use std::pin::pin;
use std::task::{Context, Poll, Waker};

use janua_base::ids::{ShardId, TenantId};

use super::shards::{Replica, Simulation};
use super::{REGISTRY, ROUNDS, SHARDS, Scheduler};
use crate::cluster::ReplaceClusterId;
use crate::cluster::backups::{BackupHistory, BackupResult, FinishBackup, StartBackup};
use crate::cluster::copies::{Content, TenantCopy};
use crate::cluster::moves::{CopyRecords, StartMove};
use crate::cluster::recovery::{BeginEpochChange, RecordRecovery};
use crate::cluster::restores::{
    self, BeginRestore, CLEARED, ClearCopy, EndAccess, FinishRestore, HandOver, Present,
    RestoredCopy,
};
use crate::cluster::tenant_registry::{TenantRegistryEntry, Unpublish};
use crate::features::accounts::Delete;
use crate::frame::record::{self, Record};
use crate::frame::residence::ResidenceState;
use crate::frame::view::View;
use crate::identity::tenants::{Cause, Erase, Tenant};
use crate::identity::users::User;
use crate::testing::{Register, TENANT, new_session, registration};

impl Simulation {
    /// Registers a user, and deletes the oldest of three.
    pub fn write(&self) {
        let Some(shard) = self.serving() else { return };
        let number = 1 + self.count("write") as u8;
        if self
            .apply(shard, TENANT, Register(registration(number, Some(new_session(number)))))
            .is_none()
        {
            return;
        }
        let users =
            View::new(&self.leader(shard).records, TENANT).list::<User>(()).expect("no fault");
        if users.len() > 2 {
            assert!(self.apply(shard, TENANT, Delete { user: users[0].profile.id }).is_some());
        }
        self.model.borrow_mut().acknowledge(&self.leader(shard));
    }

    /// Starts or cancels a move.
    pub fn start_move(&self, to: ShardId) {
        if let Some(from) = self.serving() {
            self.apply(from, TENANT, StartMove { from, to });
        }
    }

    pub fn running_backups(&self) -> Vec<u64> {
        self.registered::<BackupHistory>(()).unwrap_or_default().running()
    }

    /// Records all backups as interrupted. Their nodes may still write them.
    pub fn fail_backups(&self) {
        for id in self.running_backups() {
            self.commit(
                REGISTRY,
                FinishBackup { id, result: BackupResult::Failed("interrupted".into()) },
            );
        }
    }

    /// Reads the shards one after the other, and restores them as another cluster.
    pub async fn back_up(&self) -> Option<()> {
        let id = self.count("start of a backup") as u64;
        let start = self.model.borrow().clone();
        self.commit(
            REGISTRY,
            StartBackup {
                id,
                node: 1,
                key_fingerprint: "key".into(),
                stamp: Default::default(),
                scheduled: None,
            },
        );
        let mut archive: [Replica; 4] = Default::default();
        for (shard, part) in SHARDS.into_iter().zip(&mut archive) {
            self.wait(self.choose(if self.has_fault(4) { 150 } else { 10 })).await;
            self.trace(format_args!("- backup {id} reads shard {shard}"));
            *part = Replica::clone(&self.leader(shard));
        }
        if !self.running_backups().contains(&id) {
            return None;
        }
        let result = BackupResult::Complete { bytes: 0, sha256: String::new() };
        self.commit(REGISTRY, FinishBackup { id, result });
        let model = self.model.borrow().of_backup(&start)?;
        let restored = Self::new(id, self.now.get(), archive, model);
        restored.fork();
        Scheduler::new(&restored).finish();
        self.count("backup");
        self.file.replace(restored.leader(restored.serving()?).tenant_records());
        Some(())
    }

    /// Takes the offline steps of the restore of a cluster.
    fn fork(&self) {
        self.reload_routes();
        self.commit(REGISTRY, ReplaceClusterId { id: [2; 16] });
        self.begin_epoch_changes(&SHARDS, Cause::Restored);
        SHARDS.repeat(3).into_iter().for_each(|shard| self.continue_epoch_change(shard));
        let mut settle = pin!(self.settle_copies(Cause::Restored));
        let mut context = Context::from_waker(Waker::noop());
        let end = (0..ROUNDS).map(|_| settle.as_mut().poll(&mut context)).find(Poll::is_ready);
        assert_eq!(end, Some(Poll::Ready(Some(()))), "the restore of a backup fails");
    }

    /// Restores the tenant from the last backup, under a new display name. A present tenant goes to the shard `other`.
    pub async fn restore(&self, other: ShardId) -> Option<()> {
        let home = self.registered::<TenantRegistryEntry>("default")?.shard;
        let (copy, shard) = self.begin_restore(home, other).await?;
        let mut records = self.file.borrow().clone();
        let own = records.iter_mut().find(|one| one.key == record::key::<Tenant>(TENANT, ()))?;
        let tenant = record::decode::<Tenant>(&own.value).expect("a tenant");
        let name = self.count("start of a restore").to_string();
        own.value = Tenant { name, ..tenant }.encode().expect("a tenant");
        self.model.borrow_mut().expect_restore(&records);
        while !self.propose(shard, ClearCopy(copy)).await? {}
        let generation = copy.generation;
        let step = CLEARED + 2;
        self.propose(shard, CopyRecords { tenant: TENANT, generation, step: CLEARED + 1, records })
            .await?;
        while !self
            .propose(shard, EndAccess { copy, ends_credentials: false, drops_queues: false })
            .await?
        {}
        let kept =
            self.read(home, |source| restores::kept_records(&source.records, TENANT)).await?;
        let kept = restores::digest(&kept.expect("no fault"));
        let signing_key = self.next_key(shard)?;
        let finish = FinishRestore {
            copy,
            step,
            signing_key,
            api_keys: Vec::new(),
            is_paused: false,
            audit_keys: None,
        };
        self.propose(shard, finish).await?;
        if shard != home {
            self.propose(home, HandOver { copy, to: shard, steps: step, kept }).await?;
        }
        self.count("restore");
        Some(())
    }

    async fn begin_restore(
        &self,
        home: ShardId,
        other: ShardId,
    ) -> Option<(RestoredCopy, ShardId)> {
        let TenantCopy { residence: from, content, .. } = self.copy_in(home);
        let (present, shard) = match content {
            _ if self.is_recovering() => return None,
            Content::Lost => (Present::Lost, home),
            Content::Complete if other != home && from.state == ResidenceState::Active => {
                (Present::Elsewhere(home), other)
            }
            _ => return None,
        };
        let mut generation =
            self.read(shard, |target| target.copy(shard).residence.generation).await? + 1;
        if shard != home {
            let raised = generation.max(from.generation + 1);
            generation = self.advance(home, from, raised, from.state).await?.generation + 1;
        }
        let copy = RestoredCopy { tenant: TENANT, generation, present };
        self.propose(shard, BeginRestore(copy)).await?;
        Some((copy, shard))
    }

    /// Deletes the tenant for good.
    pub async fn purge(&self) -> Option<()> {
        self.serving()?;
        self.model.borrow_mut().is_purged = true;
        self.commit(REGISTRY, Unpublish { id: TenantId::default_tenant(), slug: "default".into() });
        self.count("purge");
        loop {
            let generation = self.residence(self.route()).generation;
            self.transmit().await;
            if self.apply(self.route(), TENANT, Erase { max: 100, generation }) == Some(0) {
                return Some(());
            }
        }
    }

    /// Recovers some shards from their last voters, which may lag. Returns these shards.
    pub fn lose_quorums(&self) -> Vec<ShardId> {
        let shards: Vec<_> = SHARDS.into_iter().filter(|_| self.has_fault(2)).collect();
        for id in &shards {
            let shard = &mut *self.shard(*id);
            if let Some(voter) = shard.lagging.take() {
                shard.leader = voter;
            }
        }
        self.recover(&shards);
        shards
    }

    /// Recovers a shard of which no replica remains. The lagging voters of the others are lost too.
    pub fn lose_all_replicas(&self, shard: ShardId) {
        self.count("loss of all replicas");
        self.shard(shard).leader = Replica::default();
        SHARDS.into_iter().for_each(|shard| self.replace_voter(shard));
        self.model.borrow_mut().has_lost_a_shard = true;
        self.recover(&[shard]);
    }

    fn recover(&self, shards: &[ShardId]) {
        self.count("recovery");
        self.check_loss();
        // The remaining nodes accept no message of the lost ones.
        self.proposed.borrow_mut().clear();
        self.commit(REGISTRY, RecordRecovery { lost: Vec::new(), shards: shards.to_vec() });
        self.begin_epoch_changes(shards, Cause::Recovered);
    }

    fn begin_epoch_changes(&self, shards: &[ShardId], cause: Cause) {
        let copies = SHARDS.map(|shard| self.copy_in(shard));
        for &shard in shards {
            let begin =
                BeginEpochChange::new(cause, &self.leader(REGISTRY).records, &copies, shard);
            self.commit(shard, begin.expect("no fault"));
        }
    }
}
