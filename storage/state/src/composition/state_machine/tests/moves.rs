//! Suspension of a tenant, and its move between two shards.

use janua_base::ids::ShardId;

use super::*;
use crate::cluster::moves::{
    Activate, Advance, CopiedRecord, CopyRecords, EraseCopy, PrepareCopy, StartMove,
};
use crate::cluster::recovery::{Reinstate, Vacate};
use crate::frame::record;
use crate::frame::residence::{Residence, ResidenceState};
use crate::identity::sessions::Session;
use crate::identity::tenants::{Cause, Reactivate, RecordExport, Suspend, Suspension, Tenant};

const CLUSTER: TenantNumber = TenantNumber::CLUSTER;
const SOURCE: ShardId = ShardId(1);
const TARGET: ShardId = ShardId(2);
const DAY: Duration = Duration::from_secs(24 * 3600);

impl World {
    pub(super) fn with_tenant() -> Self {
        let mut world = Self::new();
        let tenant = Tenant {
            id: "default".parse().expect("an id"),
            number: TENANT,
            name: "Default".into(),
            slug: "default".into(),
            created: START,
            settings: "{}".into(),
            revision: 0,
            key: encrypted(b"key"),
            signing_key: 1,
        };
        world.change(|context| Ok(context.put((), &tenant)?));
        world.register(1).expect("a user");
        world
    }

    pub(super) fn change_residence(&mut self, generation: u32, state: ResidenceState) {
        let from = Residence::load(&self.records, TENANT).expect("no fault");
        assert_eq!(self.propose_for(CLUSTER, Advance { from, generation, state }), Ok(self.now));
    }

    pub(super) fn tenant_records(&self) -> Vec<CopiedRecord> {
        let own = self.records.iter().filter(|(key, _)| key.starts_with(&record::all_of(TENANT)));
        own.map(|(key, value)| CopiedRecord { key: key.clone(), value: value.clone() }).collect()
    }

    fn copy(
        &mut self,
        generation: u32,
        step: u64,
        records: &[CopiedRecord],
    ) -> Result<(), Rejection> {
        self.propose_for(
            CLUSTER,
            CopyRecords { tenant: TENANT, generation, step, records: records.to_vec() },
        )
    }

    fn activate(&mut self, generation: u32, steps: u64) -> Result<bool, Rejection> {
        self.propose_for(CLUSTER, Activate { tenant: TENANT, generation, steps, shard: TARGET })
    }
}

#[test]
fn only_the_operator_acts_in_a_suspended_tenant_and_its_deletion_can_be_cancelled_until_it_is_due()
{
    let mut world = World::with_tenant();
    let export = || RecordExport(1);
    for is_due in [false, true] {
        world.must(request(Principal::Operator, &Suspend { purge_after: Some(DAY) }));
        assert_eq!(world.propose_as(acting(1), export()), Err(Rejection::TenantSuspended));
        assert_eq!(world.propose_as(Principal::Operator, export()), Ok(()));
        world.pass(if is_due { DAY } else { DAY / 2 });
        world.must(request(Principal::Operator, &Suspend { purge_after: None }));
        world.sweep();
        assert_eq!(world.get::<Suspension>(()).map(Suspension::is_purging), Some(is_due));
        assert_eq!(world.propose_as(Principal::Operator, Reactivate).is_err(), is_due);
    }
    assert_eq!(world.count_events("tenant.suspended"), 2);
}

#[test]
fn a_move_is_started_once_and_cancelled_by_a_move_to_the_present_shard() {
    let mut world = World::with_tenant();
    let mut start = |to| world.propose_as(Principal::Operator, StartMove { from: SOURCE, to });
    assert_eq!(
        [TARGET, ShardId(3), SOURCE, SOURCE].map(&mut start),
        [Ok(()), Err(Rejection::MoveInProgress), Ok(()), Ok(())]
    );
    assert_eq!(world.count_events("tenant.move_cancelled"), 1);
}

#[test]
fn a_copy_serves_only_when_it_is_complete_and_ignores_late_steps() {
    let mut source = World::with_tenant();
    let mut target = World::new();
    source.change_residence(2, ResidenceState::Leaving { to: TARGET, is_frozen: true });
    assert_eq!(source.guess_wrong(1), Err(Rejection::TenantMoving));
    let records = source.tenant_records();
    let (first, rest) = records.split_at(2);
    let prepare = |generation| PrepareCopy { tenant: TENANT, generation };
    assert_eq!(target.propose_for(CLUSTER, prepare(1)), Ok(true));
    assert_eq!(target.copy(1, 1, rest), Ok(()));
    assert_eq!(target.propose_for(CLUSTER, prepare(3)), Ok(true));
    assert!(target.tenant_records().is_empty());
    assert_eq!(
        [target.copy(1, 2, first), target.copy(3, 2, rest)],
        [Err(Rejection::CopyEnded), Err(Rejection::CopyEnded)]
    );
    assert_eq!([target.copy(3, 1, first), target.copy(3, 2, rest)], [Ok(()), Ok(())]);
    assert_eq!(
        target.copy(3, 1, &[CopiedRecord { value: Vec::new(), ..first[0].clone() }]),
        Ok(())
    );
    assert_eq!(target.propose_for(CLUSTER, prepare(3)), Err(Rejection::Stale));
    assert_eq!(target.tenant_records(), records);
    assert_eq!(target.guess_wrong(1), Err(Rejection::TenantMoving));

    source.change_residence(3, ResidenceState::HandedOver { to: TARGET, steps: 2 });
    assert_eq!([target.activate(3, 2), target.activate(3, 2)], [Ok(true), Ok(true)]);
    assert_eq!(target.count_events("tenant.moved"), 1);
    assert_eq!(target.guess_wrong(1), Err(Rejection::InvalidCredentials));
    assert_eq!(audit::verify(&target.records, TENANT).expect("a walk").first_invalid, None);
    target.pass(DAY * 60);
    target.sweep();
    assert_eq!(target.count::<Session>(), 0, "the target has the expiries");

    source.change_residence(3, ResidenceState::Gone);
    assert_eq!(source.propose_for(CLUSTER, EraseCopy { tenant: TENANT, generation: 3 }), Ok(true));
    assert!(source.tenant_records().is_empty());
}

#[test]
fn an_incomplete_copy_is_never_activated() {
    let mut target = World::new();
    assert_eq!(
        target.propose_for(CLUSTER, PrepareCopy { tenant: TENANT, generation: 3 }),
        Ok(true)
    );
    assert_eq!(target.activate(3, 1), Ok(false));
    assert_eq!(
        (target.copy(3, 1, &[]), target.activate(3, 1)),
        (Err(Rejection::CopyEnded), Ok(false))
    );
}

#[test]
fn a_former_copy_is_not_overwritten_and_serves_again_without_its_sessions() {
    let mut world = World::with_tenant();
    let vacate = Vacate { from: Residence::initial(TENANT), is_lost: false };
    assert_eq!(world.propose_for(CLUSTER, vacate), Ok(()));
    assert_eq!(world.guess_wrong(1), Err(Rejection::TenantMoving));
    let prepare = PrepareCopy { tenant: TENANT, generation: 9 };
    assert_eq!(world.propose_for(CLUSTER, prepare), Err(Rejection::Stale));
    assert_eq!(world.activate(9, 1), Ok(false));

    let from = Residence::load(&world.records, TENANT).expect("no fault");
    let step = Reinstate {
        from,
        generation: 10,
        key: remaining_commands::key(2),
        cause: Cause::Recovered,
    };
    let replies = [(); 3].map(|()| world.propose_for(CLUSTER, step.clone()));
    assert_eq!(replies, [Ok(false), Ok(true), Err(Rejection::Stale)]);
    assert_eq!(world.guess_wrong(1), Err(Rejection::InvalidCredentials));
    assert_eq!((world.count::<Session>(), world.count_events("tenant.restored")), (0, 1));
    assert_eq!(audit::verify(&world.records, TENANT).expect("a walk").first_invalid, None);
}
