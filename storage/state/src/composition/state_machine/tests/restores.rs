//! Restore of one tenant from the records of a file.

use janua_base::ids::ShardId;

use super::*;
use crate::cluster::moves::{Activate, CopiedRecord, CopyRecords, EraseCopy};
use crate::cluster::recovery::BeginEpochChange;
use crate::cluster::restores::{
    self, BeginRestore, CLEARED, ClearCopy, EndAccess, FinishRestore, HandOver, Present,
    RestoredCopy,
};
use crate::cluster::tenant_registry::{AssignNumber, ClaimName, Publish, Reserve};
use crate::frame::record::Restoration;
use crate::frame::residence::{Residence, ResidenceState};
use crate::identity::sessions::Session;
use crate::identity::tenants::{
    Cause, ChangeEpoch, Erase, LostTenant, Pause, RecordBackup, RecordExport, Resume, Suspend,
    Suspension,
};

const CLUSTER: TenantNumber = TenantNumber::CLUSTER;
const HOME: ShardId = ShardId(1);
const OTHER: ShardId = ShardId(2);

fn copy(generation: u32, present: Present) -> RestoredCopy {
    RestoredCopy { tenant: TENANT, generation, present }
}

fn finish(copy: RestoredCopy) -> FinishRestore {
    FinishRestore {
        copy,
        step: CLEARED + 2,
        signing_key: remaining_commands::key(2),
        api_keys: Vec::new(),
        is_paused: true,
        audit_keys: None,
    }
}

impl World {
    /// Runs all steps of a restore but the last.
    fn receive(&mut self, copy: RestoredCopy, records: &[CopiedRecord]) {
        let RestoredCopy { tenant, generation, .. } = copy;
        assert_eq!(self.propose_for(CLUSTER, BeginRestore(copy)), Ok(()));
        assert_eq!(self.propose_for(CLUSTER, ClearCopy(copy)), Ok(true));
        let step = CopyRecords { tenant, generation, step: CLEARED + 1, records: records.to_vec() };
        assert_eq!(self.propose_for(CLUSTER, step), Ok(()));
        while !self
            .propose_for(CLUSTER, EndAccess { copy, ends_credentials: true, drops_queues: true })
            .expect("a step")
        {}
    }
}

#[test]
fn an_erased_tenant_returns_without_sessions_and_survives_a_late_erasure() {
    let mut world = World::with_tenant();
    world.must(request(Principal::Operator, &RecordBackup { fingerprint: "0".into() }));
    let records = world.tenant_records();
    let copy = copy(1, Present::Absent);
    world.must(request(Principal::System, &Erase { max: 1000, generation: 0 }));
    world.receive(copy, &records);
    assert_eq!(world.guess_wrong(1), Err(Rejection::TenantMoving));
    assert_eq!([(); 2].map(|()| world.propose_for(CLUSTER, finish(copy))), [Ok(()), Ok(())]);
    assert_eq!(world.guess_wrong(1), Err(Rejection::InvalidCredentials));
    assert_eq!((world.count::<Session>(), world.count_events("tenant.restored")), (0, 1));
    assert_eq!(audit::verify(&world.records, TENANT).expect("a walk").first_invalid, None);
    assert_eq!(world.propose_for(CLUSTER, BeginRestore(copy)), Err(Rejection::Stale));

    assert_eq!(world.propose(Erase { max: 1000, generation: 0 }), Err(Rejection::Stale));
    assert_eq!(world.count::<Pause>(), 1);
    world.must(request(Principal::Operator, &Resume));
    assert_eq!((world.count::<Pause>(), world.count_events("tenant.resumed")), (0, 1));
}

#[test]
fn a_restore_that_is_given_up_leaves_no_tenant_or_a_lost_one() {
    let records = World::with_tenant().tenant_records();
    for (mut world, present) in
        [(World::new(), Present::Absent), (World::with_tenant(), Present::InTarget)]
    {
        world.receive(copy(1, present), &records);
        world.change_residence(1, ResidenceState::Gone);
        assert_eq!(world.propose_for(CLUSTER, finish(copy(1, present))), Err(Rejection::CopyEnded));
        assert_eq!(
            world.propose_for(CLUSTER, EraseCopy { tenant: TENANT, generation: 1 }),
            Ok(true)
        );
        assert!(world.tenant_records().is_empty());
        assert!(Residence::load(&world.records, TENANT).expect("no fault").serves());
        let is_lost = View::new(&world.records, CLUSTER).contains::<LostTenant>(TENANT);
        assert_eq!(is_lost.ok(), Some(present == Present::InTarget));
    }
}

#[test]
fn a_tenant_that_is_replaced_in_its_shard_stays_suspended_and_is_no_longer_erased() {
    let mut world = World::with_tenant();
    let records = world.tenant_records();
    let copy = copy(1, Present::InTarget);
    world.must(request(Principal::Operator, &Suspend { purge_after: Some(DAY) }));
    world.receive(copy, &records);
    assert_eq!(world.propose_for(CLUSTER, finish(copy)), Ok(()));
    assert_eq!(world.get::<Suspension>(()), Some(Suspension::default()));
}

#[test]
fn a_tenant_is_handed_over_only_to_the_latest_restore_and_only_with_its_present_status() {
    let mut source = World::with_tenant();
    let mut target = World::new();
    let hand_over = |source: &World, generation| HandOver {
        copy: copy(generation, Present::Elsewhere(HOME)),
        to: OTHER,
        steps: CLEARED + 2,
        kept: restores::digest(&restores::kept_records(&source.records, TENANT).expect("no fault")),
    };
    source.change_residence(1, ResidenceState::Active);
    source.change_residence(3, ResidenceState::Active);
    let earlier = hand_over(&source, 2);
    let latest = hand_over(&source, 4);
    target.receive(latest.copy, &source.tenant_records());
    assert_eq!(target.propose_for(CLUSTER, finish(latest.copy)), Ok(()));
    assert_eq!(target.guess_wrong(1), Err(Rejection::TenantMoving));
    assert_eq!(source.propose_for(CLUSTER, earlier), Err(Rejection::CopyEnded));
    source.must(request(Principal::Operator, &Suspend { purge_after: None }));
    assert_eq!(source.propose_for(CLUSTER, latest), Err(Rejection::CopyEnded));

    let begin =
        BeginEpochChange::new(Cause::Recovered, &source.records, &[], HOME).expect("no fault");
    assert_eq!(source.propose_for(CLUSTER, begin), Ok(()));
    assert_eq!(source.propose_for(CLUSTER, hand_over(&source, 4)), Err(Rejection::Recovering));
    while source.propose(ChangeEpoch { key: remaining_commands::key(2), max: 10 }).expect("a step")
        > 0
    {}

    assert_eq!(
        [(); 2].map(|()| source.propose_for(CLUSTER, hand_over(&source, 4))),
        [Ok(()), Ok(())]
    );
    let activate = Activate { tenant: TENANT, generation: 4, steps: CLEARED + 2, shard: OTHER };
    assert_eq!(target.propose_for(CLUSTER, activate), Ok(true));
    assert_eq!(target.guess_wrong(1), Err(Rejection::InvalidCredentials));
}

#[test]
fn a_restored_tenant_keeps_its_former_number_unless_another_has_it() {
    let mut world = World::new();
    let name = |id: &str| Reserve {
        id: id.parse().expect("an id"),
        slug: id.into(),
        candidates: vec![HOME],
        shards: 4,
    };
    let assign = |world: &mut World, id, former| {
        world.propose_for(
            CLUSTER,
            AssignNumber { name: name(id), former: Some(TenantNumber(former)) },
        )
    };
    assert_eq!(
        [1, 0, 99].map(|former| assign(&mut world, "acme", former)),
        [1, 5, 9].map(|number| Ok(TenantNumber(number)))
    );
    let claim = |id| ClaimName { name: name(id), number: TENANT, shard: HOME };
    assert_eq!(
        ["acme", "acme", "other"].map(|id| world.propose_for(CLUSTER, claim(id))),
        [Ok(()), Ok(()), Err(Rejection::SlugTaken)]
    );
    assert_eq!(
        world.propose_for(
            CLUSTER,
            Publish { id: name("acme").id, number: TENANT, name: "Acme".into() }
        ),
        Ok(())
    );
    assert_eq!(assign(&mut world, "acme", 1), Err(Rejection::SlugTaken));
    assert_eq!(assign(&mut world, "other", 1), Ok(TenantNumber(13)));
}

#[test]
fn a_record_that_cannot_be_read_is_rejected_before_it_is_proposed() {
    for CopiedRecord { key, value } in World::with_tenant().tenant_records() {
        assert!(restores::check_record(&key, &value).is_ok());
        assert!(restores::check_record(&key, &value[..value.len() - 1]).is_err());
        assert!(restores::check_record(&key[..4], &value).is_err());
    }
    assert!(restores::check_record(&record::kind_range(TENANT, 60_000), &[1]).is_err());
    let token = record::key::<OneTimeToken>(TENANT, token(1));
    assert_eq!(restores::restoration(&token), Restoration::Omitted);
}

#[test]
fn a_file_that_lacks_any_of_its_records_stops_no_shard() {
    let records = World::with_tenant().tenant_records();
    for missing in 0..records.len() {
        let mut world = World::new();
        let mut records = records.clone();
        let copy = copy(1, Present::Absent);
        records.remove(missing);
        world.receive(copy, &records);
        if world.propose_for(CLUSTER, finish(copy)).is_ok() {
            // These events complete the first node of the Merkle tree.
            (0..70).for_each(|_| world.must(request(Principal::Operator, &RecordExport(1))));
            world.pass(DAY * 400);
            world.sweep();
        }
    }
}
