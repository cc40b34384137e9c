//! Moves among three shards in random schedules. Leaders fail at any step or continue as former ones, commands arrive
//! late and repeatedly, targets give up, and the operator cancels.

use janua_base::ids::ShardId;

use super::*;
use crate::cluster::moves::{
    Activate, Advance, CopiedRecord, CopyRecords, EraseCopy, PrepareCopy, StartMove,
};
use crate::frame::residence::{Residence, ResidenceState};
use crate::identity::tenants::{RecordExport, Tenant};

const CLUSTER: TenantNumber = TenantNumber::CLUSTER;
const SHARDS: usize = 3;

/// A leader's attempt to copy the tenant.
struct Attempt {
    source: usize,
    target: usize,
    /// The residence that it has last written.
    residence: Residence,
    step: u8,
    sent: Vec<CopiedRecord>,
}

struct Simulation {
    random: u64,
    shards: [World; SHARDS],
    attempts: Vec<Attempt>,
    /// Every command of a leader, which may arrive again at any time.
    proposed: Vec<(usize, EncodedCommand)>,
    acknowledged: usize,
}

impl Simulation {
    fn choose(&mut self, count: usize) -> usize {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.random >> 33) as usize % count
    }

    fn residence(&self, shard: usize) -> Residence {
        Residence::load(&self.shards[shard].records, TENANT).expect("no fault")
    }

    /// The shards that would answer for the tenant.
    fn serving(&self) -> Vec<usize> {
        let has_records = |shard: usize| self.shards[shard].count::<Tenant>() == 1;
        (0..SHARDS).filter(|shard| self.residence(*shard).serves() && has_records(*shard)).collect()
    }

    /// Proposes a command. Its leader sometimes fails before it arrives, or before the reply.
    fn propose<C: Command>(&mut self, shard: usize, command: C) -> Option<C::Reply> {
        self.proposed.push((shard, EncodedCommand::new(&command).expect("a command")));
        let fate = self.choose(30);
        (fate != 0)
            .then(|| self.shards[shard].propose_for(CLUSTER, command).ok())?
            .filter(|_| fate != 1)
    }

    fn advance(
        &mut self,
        shard: usize,
        from: Residence,
        generation: u32,
        state: ResidenceState,
    ) -> Option<Residence> {
        let since = self.propose(shard, Advance { from, generation, state })?;
        Some(Residence { generation, state, since, ..from })
    }

    /// Does what a new leader of the shard does.
    fn lead(&mut self, shard: usize) -> Option<()> {
        let from @ Residence { generation, .. } = self.residence(shard);
        match from.state {
            ResidenceState::Active => {}
            ResidenceState::Leaving { to, .. } => {
                let residence = self.advance(
                    shard,
                    from,
                    generation + 2,
                    ResidenceState::Leaving { to, is_frozen: false },
                )?;
                self.attempts.push(Attempt {
                    source: shard,
                    target: to.0.into(),
                    residence,
                    step: 0,
                    sent: Vec::new(),
                });
            }
            ResidenceState::HandedOver { to, steps } => {
                let is_active = self.propose(
                    to.0.into(),
                    Activate { tenant: TENANT, generation, steps, shard: to },
                )?;
                let (generation, state) = if is_active {
                    (generation, ResidenceState::Gone)
                } else {
                    (generation + 1, ResidenceState::Active)
                };
                self.advance(shard, from, generation, state)?;
            }
            ResidenceState::Incoming { .. } | ResidenceState::Former { .. } => {
                self.advance(shard, from, generation, ResidenceState::Gone)?;
            }
            ResidenceState::Gone => {
                self.propose(shard, EraseCopy { tenant: TENANT, generation })?;
            }
        }
        Some(())
    }

    /// Does the next step of an attempt, and returns it unless it has ended.
    fn proceed(&mut self, mut attempt: Attempt) -> Option<Attempt> {
        let Attempt { source, target, residence, step, .. } = attempt;
        let (to, generation) = (ShardId(target as u16), residence.generation + 1);
        match step {
            0 => self.propose(target, PrepareCopy { tenant: TENANT, generation }).map(drop)?,
            1 | 3 => {
                let present = self.shards[source].tenant_records();
                let changed = present.iter().filter(|record| !attempt.sent.contains(record));
                let (records, step) = (changed.cloned().collect(), u64::from(step.div_ceil(2)));
                self.propose(target, CopyRecords { tenant: TENANT, generation, step, records })?;
                attempt.sent = present;
            }
            2 => {
                let frozen = ResidenceState::Leaving { to, is_frozen: true };
                attempt.residence =
                    self.advance(source, residence, residence.generation, frozen)?;
            }
            _ => {
                return self
                    .advance(
                        source,
                        residence,
                        generation,
                        ResidenceState::HandedOver { to, steps: 2 },
                    )
                    .and(None);
            }
        }
        Some(Attempt { step: step + 1, ..attempt })
    }

    fn step(&mut self, has_faults: bool) {
        let (shard, serving) = (self.choose(SHARDS), self.serving().pop());
        match (self.choose(20), serving) {
            (0, Some(from)) if has_faults => {
                let start = StartMove { from: ShardId(from as u16), to: ShardId(shard as u16) };
                self.shards[from].propose_as(Principal::Operator, start).ok();
            }
            (1..=2, Some(serving)) => {
                self.acknowledged +=
                    usize::from(self.shards[serving].propose(RecordExport(1)).is_ok());
            }
            (3..=5, _) if !self.proposed.is_empty() => {
                let late = self.proposed.len() - 1 - self.choose(self.proposed.len().min(20));
                let (shard, command) = self.proposed[late].clone();
                self.shards[shard]
                    .outcome(CLUSTER, Request { principal: Principal::System, command });
            }
            (choice, _) if self.attempts.is_empty() || has_faults && choice < 9 => {
                self.lead(shard);
            }
            _ => {
                let index = self.choose(self.attempts.len());
                let attempt = self.attempts.swap_remove(index);
                let next = self.proceed(attempt);
                self.attempts.extend(next);
            }
        }
    }
}

#[test]
fn in_any_schedule_one_shard_serves_a_moving_tenant_with_every_acknowledged_write() {
    let mut moves = 0;
    for seed in 0..40 {
        let shards = [World::with_tenant(), World::new(), World::new()];
        let mut run = Simulation {
            random: seed,
            shards,
            attempts: Vec::new(),
            proposed: Vec::new(),
            acknowledged: 0,
        };
        for step in 0..600 {
            run.step(step < 400);
            let serving = run.serving();
            assert!(serving.len() <= 1, "seed {seed}, step {step}: {serving:?} serve");
            for shard in serving.into_iter().filter(|_| step % 20 == 19) {
                let writes = run.shards[shard].count_events("tenant.users_exported");
                assert_eq!(writes, run.acknowledged, "seed {seed}, step {step}");
            }
        }
        let [shard] = run.serving()[..] else { panic!("seed {seed}: no shard serves") };
        assert_eq!(run.residence(shard).state, ResidenceState::Active, "seed {seed}");
        moves += run.shards[shard].count_events("tenant.moved");
    }
    assert!(moves > 40, "only {moves} moves have ended");
}
