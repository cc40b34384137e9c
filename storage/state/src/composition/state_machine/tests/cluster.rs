//! The records of the cluster: its data version, nodes, backups and events.

use janua_base::backup_stamp::BackupStamp;

use super::*;
use crate::cluster::backup_chain::{BackupChain, RecordBackupChain};
use crate::cluster::backups::{
    BackupHistory, BackupResult, FinishBackup, Scheduled, SendBackupWarning, StartBackup,
};
use crate::cluster::certificates::{
    AcmeAccount, HostCertificate, RenewCertificate, SaveAcmeAccount, SaveCertificate,
};
use crate::cluster::recovery::{BeginEpochChange, RecordRecovery};
use crate::cluster::{
    self, AgreeOnVersion, Announce, CancelDrain, Cluster, CreateCluster, DeliveryPause, Drain,
    Join, Maintenance, Node, PauseDeliveries, ReadReplicas, RecordMaintenance, Remove,
    ResumeDeliveries, SetPlacement, SetShardMap, ShardMap, Topology, Version, recovery,
};
use crate::identity::tenants::Cause;
use janua_base::ids::ShardId;
use janua_base::version::OLDEST;

const NEXT: u16 = OLDEST + 1;

impl World {
    fn decide<C: Command>(&mut self, command: C) -> Result<C::Reply, Rejection> {
        self.propose_for(TenantNumber::CLUSTER, command)
    }

    fn announce(&mut self, id: u64, data: u16) -> Result<(), Rejection> {
        self.decide(Announce {
            id,
            name: format!("node-{id}"),
            zone: Some(format!("zone-{id}")),
            http_address: String::new(),
            cluster_address: String::new(),
            version: Version { protocol: 1, data, program: [0, 1, 0] },
            incarnation: 1,
        })
    }

    fn join(&mut self, number: u8, data: u16) -> Result<Node, Rejection> {
        self.decide(Join {
            name: format!("node-{number}"),
            zone: None,
            http_address: String::new(),
            cluster_address: String::new(),
            version: Version { protocol: 1, data, program: [0, 1, 0] },
            ticket: SecretHash([number; 32]),
            replace: false,
        })
    }

    fn agree(&mut self, version: u16) -> Result<(), Rejection> {
        self.decide(AgreeOnVersion { version })
    }

    fn replicate(&mut self, replicas: u8, overwrites: bool) -> Result<(), Rejection> {
        self.decide(SetPlacement {
            replicas: Some(replicas),
            is_initial: !overwrites,
            ..Default::default()
        })
    }

    fn of_cluster(&self) -> crate::frame::view::View<'_> {
        crate::frame::view::View::new(&self.records, TenantNumber::CLUSTER)
    }

    /// Names of the events in the log of the console that begin with `prefix`, without it.
    fn cluster_events(&self, prefix: &str) -> Vec<String> {
        let events = self.of_cluster().events_after(0, 1000).expect("no fault");
        events
            .iter()
            .filter_map(|event| event.name.strip_prefix(prefix))
            .map(str::to_owned)
            .collect()
    }

    fn start_backup(&mut self, id: u64, interval_ms: Option<u64>) -> Result<(), Rejection> {
        let scheduled =
            interval_ms.map(|interval_ms| Scheduled { interval_ms, location: "file".into() });
        let stamp = BackupStamp { number: id, time: self.now };
        self.decide(StartBackup { id, node: 1, key_fingerprint: "key".into(), stamp, scheduled })
    }

    fn finish_backup(&mut self, id: u64, is_complete: bool) {
        let complete = BackupResult::Complete { bytes: 1, sha256: "00".into() };
        let result = if is_complete { complete } else { BackupResult::Failed("reason".into()) };
        assert_eq!(self.decide(FinishBackup { id, result }), Ok(()));
    }

    fn agreed(&self) -> u16 {
        cluster::agreed(&self.records).expect("no fault")
    }
}

#[test]
fn a_version_is_agreed_on_when_every_node_supports_it() {
    let mut world = World::new();
    assert_eq!(world.agree(NEXT), Err(Rejection::Stale));
    assert_eq!(world.announce(1, NEXT), Ok(()));
    assert!(world.join(2, OLDEST).is_ok());
    assert_eq!(world.agree(NEXT), Err(Rejection::Stale));
    assert_eq!(world.agreed(), OLDEST);
    assert_eq!(world.announce(2, NEXT), Ok(()));
    assert_eq!(world.agree(NEXT), Ok(()));
    assert_eq!(world.agree(OLDEST), Ok(()));
    assert_eq!(world.agreed(), NEXT);
}

#[test]
fn removed_nodes_delay_no_version() {
    let mut world = World::new();
    assert_eq!(world.announce(1, NEXT), Ok(()));
    assert!(world.join(2, OLDEST).is_ok());
    assert_eq!(world.decide(Drain { node: 2, working: Vec::new() }), Ok(()));
    assert_eq!(world.decide(Remove { node: 2 }), Ok(()));
    assert_eq!(world.agree(NEXT), Ok(()));
}

#[test]
fn nodes_older_than_the_agreed_version_are_rejected() {
    let mut world = World::new();
    assert_eq!(world.announce(1, NEXT), Ok(()));
    assert_eq!(world.agree(NEXT), Ok(()));
    assert_eq!(world.join(2, OLDEST), Err(Rejection::NodeTooOld));
    assert_eq!(world.announce(1, OLDEST), Err(Rejection::NodeTooOld));
    let nodes = cluster::nodes(&world.records).expect("no fault");
    assert_eq!(nodes.iter().map(|node| node.version.data).collect::<Vec<_>>(), [NEXT]);
    assert!(world.join(2, NEXT).is_ok());
}

#[test]
fn the_configured_number_of_replicas_applies_until_another_is_set() {
    let mut world = World::new();
    let replicas =
        |world: &World| cluster::placement_settings(&world.records).expect("no fault").replicas;
    assert_eq!(replicas(&world), None);
    assert_eq!(world.replicate(3, false), Ok(()));
    assert_eq!(world.replicate(1, false), Ok(()));
    assert_eq!(replicas(&world), Some(3));
    assert_eq!(world.replicate(5, true), Ok(()));
    assert_eq!(world.replicate(2, true), Err(Rejection::InvalidInput));
    assert_eq!(replicas(&world), Some(5));
}

#[test]
fn a_leader_zone_needs_a_node_and_outdates_a_shard_map() {
    let mut world = World::new();
    assert_eq!(world.announce(1, OLDEST), Ok(()));
    let topology = Topology { members: [(1, Some("zone-1".into()))].into(), ..Default::default() };
    let map = SetShardMap(ShardMap { topology, ..Default::default() });
    assert_eq!(world.decide(map.clone()), Ok(()));
    let lead_in = |zone: &str| SetPlacement {
        leader_zones: Some(vec![zone.into()]),
        read_replicas: Some(ReadReplicas::All),
        ..Default::default()
    };
    assert_eq!(world.decide(lead_in("zone-2")), Err(Rejection::UnknownZone));
    for _repetition in 0..2 {
        assert_eq!(world.decide(lead_in("zone-1")), Ok(()));
    }
    assert_eq!(world.cluster_events("cluster."), ["placement_changed"]);
    assert_eq!(world.decide(map), Err(Rejection::Stale));
}

#[test]
fn a_certificate_changes_only_from_its_present_revision() {
    let mut world = World::new();
    let credentials = janua_base::encryption::Key::new([1; 32]).encrypt([2; 12], b"", b"key");
    let account = AcmeAccount(credentials.expect("no fault"));
    assert_eq!(
        world.decide(SaveAcmeAccount { directory: "https://ca.example".into(), account }),
        Ok(())
    );
    let host = "id.example.com";
    let due = Timestamp::from_unix_ms(1 << 42);
    let save = |revision| {
        SaveCertificate(HostCertificate { host: host.into(), revision, due, ..Default::default() })
    };
    assert_eq!(world.decide(save(1)), Ok(()));
    assert_eq!(world.decide(save(1)), Err(Rejection::Stale));
    for _repetition in 0..2 {
        assert_eq!(world.decide(RenewCertificate { host: host.into() }), Ok(()));
    }
    assert_eq!(world.decide(save(2)), Err(Rejection::Stale));
    assert_eq!(world.decide(save(3)), Ok(()));
}

#[test]
fn each_change_of_the_cluster_has_one_event() {
    let mut world = World::new();
    assert_eq!((world.announce(1, OLDEST), world.replicate(3, false)), (Ok(()), Ok(())));
    for _repetition in 0..2 {
        assert!(world.join(2, OLDEST).is_ok());
        assert_eq!(world.replicate(5, true), Ok(()));
    }
    assert_eq!(world.decide(RecordMaintenance(Maintenance::Rebalance)), Ok(()));
    assert_eq!(world.decide(PauseDeliveries), Ok(()));
    assert!(world.of_cluster().get::<DeliveryPause>(()).expect("no fault").is_some());
    for _repetition in 0..2 {
        assert_eq!(world.decide(ResumeDeliveries), Ok(()));
        assert_eq!(world.decide(Drain { node: 2, working: Vec::new() }), Ok(()));
        assert_eq!(world.decide(Remove { node: 2 }), Ok(()));
    }
    assert_eq!(world.of_cluster().get::<DeliveryPause>(()).expect("no fault"), None);
    let expected = "node_joined replicas_changed rebalanced deliveries_paused deliveries_resumed node_draining node_removed";
    assert_eq!(world.cluster_events("cluster.").join(" "), expected);
}

#[test]
fn a_removal_needs_two_other_working_nodes_and_can_be_cancelled() {
    let mut world = World::new();
    assert_eq!((world.announce(1, OLDEST), world.replicate(3, false)), (Ok(()), Ok(())));
    for node in 2..=3 {
        assert!(world.join(node, OLDEST).is_ok() && world.announce(node.into(), OLDEST).is_ok());
    }
    let drain = |node, working: &[u64]| Drain { node, working: working.into() };
    assert_eq!(world.decide(drain(3, &[1, 3])), Err(Rejection::TooFewWorkingNodes));
    assert_eq!(world.decide(drain(3, &[1, 2, 3])), Ok(()));
    assert_eq!(world.decide(drain(2, &[1, 2, 3])), Err(Rejection::TooFewWorkingNodes));
    assert_eq!(world.decide(CancelDrain { node: 3 }), Ok(()));
    assert_eq!(world.decide(Remove { node: 3 }), Ok(()));
    assert!(!recovery::is_removed(&world.records, 3).expect("no fault"));
    assert_eq!(world.decide(drain(2, &[1])), Ok(()), "a node that does not work");
}

#[test]
fn a_recovery_removes_the_lost_nodes_and_skips_numbers() {
    let mut world = World::new();
    let cluster = Cluster { id: [1; 16], founded: START, operator_token: token(1) };
    let create = CreateCluster { cluster, tenants: Vec::new(), keys: Vec::new() };
    assert_eq!((world.decide(create), world.announce(1, OLDEST)), (Ok(()), Ok(())));
    assert!(world.join(2, OLDEST).is_ok());
    let begin =
        BeginEpochChange::new(Cause::Recovered, &world.records, &[], ShardId(0)).expect("no fault");
    assert_eq!(world.decide(begin), Ok(()));
    assert_eq!(world.decide(RecordRecovery { lost: vec![2], shards: vec![ShardId(0)] }), Ok(()));
    assert_eq!(world.cluster_events("cluster."), ["node_joined", "node_removed", "recovered"]);
    assert!(world.join(3, OLDEST).is_ok());
    let is_removed = |node| recovery::is_removed(&world.records, node).expect("no fault");
    assert_eq!([1, 2, 3, 102, 103, 104].map(is_removed), [false, true, true, true, false, false]);
    assert!(world.of_cluster().contains::<Node>(103).expect("no fault"));
}

#[test]
fn each_operator_receives_one_warning_about_backups_a_day() {
    const HOUR: u64 = 3_600_000;
    let mut world = World::new();
    let warning = |to: &str| SendBackupWarning { to: to.into(), mail: notice() };
    assert_eq!(world.decide(warning("ada@example.com")), Ok(()));
    world.now = world.now.after_ms(23 * HOUR);
    assert_eq!(world.decide(warning("ada@example.com")), Err(Rejection::Stale));
    assert_eq!(world.decide(warning("bob@example.com")), Ok(()));
    world.now = world.now.after_ms(HOUR);
    assert_eq!(world.decide(warning("ada@example.com")), Ok(()));
    assert_eq!(world.decide(warning("bob@example.com")), Err(Rejection::Stale));
}

#[test]
fn a_chain_of_backups_only_advances_and_ends_with_a_recovery() {
    let mut world = World::new();
    let begun = world.now;
    let chain = |backup, ms| {
        RecordBackupChain(BackupChain {
            number: backup,
            backup,
            key_fingerprint: "key".into(),
            repairs: 0,
            last_increment: (ms > 0).then(|| "increment".into()),
            until: BackupStamp { number: backup, time: begun.after_ms(ms) },
            positions: vec![(1, ms)],
            has_ended: false,
            lacking_since: begun,
        })
    };
    assert_eq!(world.decide(chain(1, 0)), Err(Rejection::Stale), "its backup does not run");
    assert_eq!(world.start_backup(1, Some(0)), Ok(()));
    assert_eq!(world.decide(chain(1, 0)), Ok(()));
    world.finish_backup(1, true);
    assert_eq!(world.decide(chain(1, 20)), Ok(()));
    assert_eq!(world.decide(chain(1, 10)), Err(Rejection::Stale));

    assert_eq!(world.decide(RecordRecovery { lost: Vec::new(), shards: Vec::new() }), Ok(()));
    assert_eq!(world.decide(chain(1, 30)), Err(Rejection::Stale));
    assert_eq!(world.start_backup(2, Some(0)), Ok(()));
    assert_eq!(world.decide(chain(2, 0)), Ok(()));
    assert_eq!(world.decide(chain(1, 40)), Err(Rejection::Stale));
}

#[test]
fn a_scheduled_backup_starts_once_in_each_interval() {
    const HOUR: u64 = 3_600_000;
    let mut world = World::new();
    assert_eq!(world.start_backup(1, Some(HOUR)), Ok(()));
    assert_eq!(world.start_backup(1, Some(HOUR)), Ok(()), "a repeated proposal");
    world.now = world.now.after_ms(2 * HOUR);
    assert_eq!(
        world.start_backup(2, Some(HOUR)),
        Err(Rejection::RunInProgress),
        "the first one still runs"
    );
    world.finish_backup(1, false);
    assert_eq!(world.start_backup(2, Some(HOUR)), Err(Rejection::Stale));
    world.now = world.now.after_ms(60_000);
    assert_eq!(world.start_backup(2, Some(HOUR)), Ok(()), "a failure is repeated after a minute");
    // The leader has not reached the node, which completes its backup nevertheless.
    for is_complete in [false, true, false] {
        world.finish_backup(2, is_complete);
    }
    world.now = world.now.after_ms(HOUR / 2);
    assert_eq!(world.start_backup(3, Some(HOUR)), Err(Rejection::Stale));
    assert_eq!(
        world.cluster_events("backup."),
        ["started", "failed", "started", "failed", "completed"]
    );
    world.now = world.now.after_ms(HOUR / 2);
    assert_eq!(world.start_backup(3, Some(HOUR)), Ok(()));
    (4..60).for_each(|id| assert_eq!(world.start_backup(id, None), Ok(())));
    let history =
        world.of_cluster().get::<BackupHistory>(()).expect("no fault").expect("a history");
    assert_eq!((history.backups.len(), history.backups[0].id), (50, 59));
    assert!(history.last_complete.is_some());
}

#[test]
fn each_start_and_end_of_a_shortage_has_one_event() {
    let mut world = World::new();
    world.announce(1, OLDEST).expect("a node");
    for state in [0, 1, 2, 0].map(|index| janua_base::space::SpaceState::ALL[index]) {
        let path = "/var/lib/janua".into();
        let report = cluster::ReportDisk { node: 1, state, path, free_bytes: 1, reserve_bytes: 2 };
        world.decide(report).expect("a report");
    }
    assert_eq!(world.cluster_events("cluster."), ["insufficient_storage", "storage_recovered"]);
}
