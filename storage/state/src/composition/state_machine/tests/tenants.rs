//! Tenants: their directory, their erasure, and the end of their sessions after a restore.

use janua_base::ids::{ShardId, TenantId};
use janua_base::secret::SecretHash;

use super::*;
use crate::cluster::hosts::{ClaimHost, ReleaseHosts, TenantHost};
use crate::cluster::recovery::{BeginEpochChange, EndReindex, IndexTenant, RecordRecovery};
use crate::cluster::tenant_registry::{
    BackupRecipient, IncompleteTenant, Locate, Location, Publish, RemoveIncomplete, Rename,
    Reserve, SetRecoveryKey, TenantRegistryEntry, Unpublish,
};
use crate::cluster::{Cluster, CreateCluster, ReplaceClusterId, ReplaceOperatorToken};
use crate::identity::api_keys::AddRoutes;
use crate::identity::sessions::Session;
use crate::identity::tenants::claims::{ClaimDefinition, RecordClaimFailures, SESSION_TOKENS};
use crate::identity::tenants::{
    Algorithm, Cause, ChangeEpoch, Create, Erase, LostTenant, SigningKey, Tenant,
};

const CLUSTER: TenantNumber = TenantNumber::CLUSTER;

fn id(name: &str) -> TenantId {
    name.parse().expect("an id")
}

impl World {
    fn reserve(&mut self, name: &str) -> Result<TenantNumber, Rejection> {
        self.reserve_as(&format!("ten_{name}"), name)
    }

    fn reserve_as(&mut self, name: &str, slug: &str) -> Result<TenantNumber, Rejection> {
        self.propose_for(
            CLUSTER,
            Reserve { id: id(name), slug: slug.into(), candidates: vec![ShardId(0)], shards: 1 },
        )
    }

    fn unpublish(&mut self, name: &str) -> Result<TenantNumber, Rejection> {
        let unpublish = Unpublish { id: id(&format!("ten_{name}")), slug: name.into() };
        self.propose_for(CLUSTER, unpublish)
    }

    fn remove_incomplete(&mut self, number: TenantNumber) -> Result<(), Rejection> {
        self.propose_for(CLUSTER, RemoveIncomplete { number, generation: 0 })
    }

    fn publish(&mut self, name: &str, number: TenantNumber) -> Result<(), Rejection> {
        let publish = Publish { id: id(&format!("ten_{name}")), number, name: name.into() };
        self.propose_for(CLUSTER, publish)
    }

    fn known(&self) -> Vec<String> {
        let known = View::new(&self.records, CLUSTER).tenant_registry().expect("a directory");
        known.into_iter().map(|(id, _)| id.to_string()).collect()
    }
}

#[test]
fn a_tenant_is_known_once_it_is_enlisted_and_not_before() {
    let mut world = World::new();
    assert_eq!(world.reserve("acme"), Ok(TenantNumber(2)));
    assert_eq!(world.reserve("acme"), Err(Rejection::SlugTaken));
    assert!(world.known().is_empty());
    assert_eq!(world.publish("other", TenantNumber(2)), Err(Rejection::NotFound));
    for _ in 0..2 {
        assert_eq!(world.publish("acme", TenantNumber(2)), Ok(()), "a step can be repeated");
    }
    assert_eq!(world.known(), ["ten_acme"]);
    assert!(
        View::new(&world.records, CLUSTER).list::<IncompleteTenant>(()).expect("a list").is_empty()
    );
}

#[test]
fn a_host_belongs_to_one_tenant_until_its_release_or_the_erasure() {
    let mut world = World::new();
    let [acme, other] = ["acme", "other"].map(|name| {
        let number = world.reserve(name).expect("a number");
        world.publish(name, number).expect("a tenant");
        let id = id(&format!("ten_{name}"));
        let url = "https://login.example".into();
        ClaimHost(TenantHost { url, id, slug: name.into(), number, revision: 2, is_former: false })
    });
    assert_eq!(world.propose_for(CLUSTER, acme.clone()), Ok(()));
    for (revision, claimed) in [(1, Err(Rejection::IdentifierTaken)), (2, Ok(()))] {
        let release = ReleaseHosts { revision, ..ReleaseHosts::all(acme.0.number) };
        world.propose_for(CLUSTER, release).expect("a release");
        assert_eq!(world.propose_for(CLUSTER, other.clone()), claimed);
    }
    let number = world.unpublish("other").expect("a tenant");
    assert_eq!(world.propose_for(CLUSTER, acme.clone()), Err(Rejection::IdentifierTaken));
    world.remove_incomplete(number).expect("an erasure");
    assert_eq!(world.propose_for(CLUSTER, other), Err(Rejection::NotFound));
    assert_eq!(world.propose_for(CLUSTER, acme), Ok(()));
}

#[test]
fn a_former_host_stays_until_another_tenant_claims_it() {
    let mut world = World::new();
    let [acme, other] = [("acme", 9), ("other", 2)].map(|(name, revision)| {
        let number = world.reserve(name).expect("a number");
        world.publish(name, number).expect("a tenant");
        let id = id(&format!("ten_{name}"));
        let url = "https://login.example".into();
        TenantHost { url, id, slug: name.into(), number, revision, is_former: false }
    });
    let hosts =
        |world: &World| View::new(&world.records, CLUSTER).list::<TenantHost>(()).expect("a list");
    world.propose_for(CLUSTER, ClaimHost(acme.clone())).expect("a claim");
    let change = ReleaseHosts { former: vec![acme.url.clone()], ..ReleaseHosts::all(acme.number) };
    world.propose_for(CLUSTER, change.clone()).expect("a change");
    assert_eq!(hosts(&world), [TenantHost { is_former: true, ..acme }]);
    world.propose_for(CLUSTER, ClaimHost(other.clone())).expect("a claim");
    world.propose_for(CLUSTER, change).expect("a repeated change");
    assert_eq!(hosts(&world), [other]);
}

#[test]
fn a_new_tenant_goes_to_the_shard_with_the_fewest() {
    let mut world = World::new();
    let reserve = |world: &mut World, name: &str| {
        let candidates = vec![ShardId(1), ShardId(2), ShardId(3)];
        let reserve =
            Reserve { id: id(&format!("ten_{name}")), slug: name.into(), candidates, shards: 4 };
        world.propose_for(CLUSTER, reserve).expect("a number")
    };
    let [first, second] = ["first", "second"].map(|name| reserve(&mut world, name));
    assert_eq!([first.shard(4), second.shard(4)], [ShardId(1), ShardId(2)]);
    world.publish("first", first).expect("a tenant");
    for (generation, shard) in [(3, 3), (1, 2)] {
        let location = Location { tenant: first, generation, shard: ShardId(shard) };
        assert_eq!(world.propose_for(CLUSTER, Locate(location)), Ok(()));
    }
    let view = View::new(&world.records, CLUSTER);
    assert_eq!(
        [1, 2, 3].map(|shard| view.tenant_count_of(ShardId(shard)).expect("a count")),
        [0, 0, 1]
    );
    assert_eq!(reserve(&mut world, "third").shard(4), ShardId(1));
}

#[test]
fn the_registry_keeps_the_latest_name_of_a_tenant_and_counts_it_once() {
    let mut world = World::new();
    let number = world.reserve("acme").expect("a number");
    for _ in 0..2 {
        world.publish("acme", number).expect("a tenant");
    }
    let entry = |name: &str, number, revision| {
        let id = id("ten_acme");
        let slug = "acme".into();
        TenantRegistryEntry { id, number, slug, name: name.into(), revision, shard: ShardId(0) }
    };
    let latest = entry("Second", number, 2);
    for copy in [latest.clone(), entry("First", number, 1), entry("Deleted", TenantNumber(9), 7)] {
        world.propose_for(CLUSTER, Rename(copy)).expect("a copy");
    }
    let registry = View::new(&world.records, CLUSTER);
    assert_eq!(registry.list::<TenantRegistryEntry>(()).expect("a list"), [latest]);
    assert_eq!(registry.tenant_count().expect("a count"), 1);
    world.unpublish("acme").expect("a tenant");
    assert_eq!(View::new(&world.records, CLUSTER).tenant_count().expect("a count"), 0);
}

#[test]
fn a_name_is_free_again_once_its_tenant_is_forgotten_and_a_number_never() {
    let mut world = World::new();
    world.reserve("acme").expect("a number");
    world.publish("acme", TenantNumber(2)).expect("a tenant");
    assert_eq!(world.unpublish("acme"), Ok(TenantNumber(2)));
    assert_eq!(world.unpublish("acme"), Err(Rejection::NotFound));
    assert!(world.known().is_empty());
    assert_eq!(world.reserve("acme"), Err(Rejection::SlugTaken), "its records are still there");
    assert_eq!(world.publish("acme", TenantNumber(2)), Err(Rejection::NotFound), "it is leaving");
    assert_eq!(world.remove_incomplete(TenantNumber(2)), Ok(()));
    assert_eq!(world.reserve("acme"), Ok(TenantNumber(3)));
}

#[test]
fn an_id_belongs_to_one_tenant_from_its_reservation_until_it_is_forgotten() {
    let mut world = World::new();
    world.reserve_as("ten_acme", "acme").expect("a number");
    for (name, slug) in [("ten_acme", "other"), ("other", "acme"), ("acme", "other")] {
        assert_eq!(world.reserve_as(name, slug), Err(Rejection::SlugTaken), "{name} {slug}");
    }
    world.publish("acme", TenantNumber(2)).expect("a tenant");
    assert_eq!(world.reserve_as("ten_acme", "other"), Err(Rejection::SlugTaken));
    world.unpublish("acme").expect("a number");
    assert_eq!(world.reserve_as("ten_acme", "other"), Err(Rejection::SlugTaken), "it is leaving");
    world.remove_incomplete(TenantNumber(2)).expect("a removed entry");
    world.reserve_as("plain", "other").expect("a number");
    assert_eq!(world.reserve_as("ten_acme", "plain"), Err(Rejection::SlugTaken));
    world.reserve_as("ten_acme", "acme").expect("a number");
}

#[test]
fn an_enlisted_id_belongs_to_no_other_tenant() {
    let mut world = World::new();
    world.reserve("acme").expect("a number");
    world.publish("acme", TenantNumber(2)).expect("a tenant");
    assert_eq!(world.publish("acme", TenantNumber(3)), Err(Rejection::SlugTaken));
}

#[test]
fn a_reservation_that_was_given_up_enlists_no_tenant() {
    let mut world = World::new();
    world.reserve("acme").expect("a number");
    world.remove_incomplete(TenantNumber(2)).expect("a removed entry");
    assert_eq!(world.publish("acme", TenantNumber(2)), Err(Rejection::NotFound));
}

#[test]
fn the_erasure_of_a_tenant_removes_all_its_records_and_no_others() {
    let mut world = World::new();
    for number in 0..5 {
        world.register(number).expect("a user");
    }
    let other = TenantNumber(17);
    let failed =
        RecordFailedLogin { name: email(0), user: None, device_token: None, policy: POLICY };
    assert_eq!(world.propose_for(other, failed), Err(Rejection::InvalidCredentials));
    let kept = world.count_under(&record::all_of(other));
    assert!(kept > 0);
    let mut rounds = 0;
    while world.propose(Erase { max: 3, generation: 0 }) == Ok(3) {
        rounds += 1;
        // Records that grant access are removed first.
        let has_session = world.count::<Session>() > 0;
        assert!(rounds < 2 || !has_session, "a session is left after {rounds} rounds");
    }
    assert_eq!(world.count_under(&record::all_of(TENANT)), 0);
    assert_eq!(world.count_under(&record::all_of(other)), kept);
    let all = world.propose_for(CLUSTER, Erase { max: 3, generation: 0 });
    assert_eq!(all, Err(Rejection::NotFound), "the records of the cluster belong to no tenant");
}

#[test]
fn no_login_and_no_expiry_changes_a_partly_erased_tenant() {
    let mut world = World::new();
    world.register(1).expect("a user");
    let records = |world: &World| world.count_under(&record::all_of(TENANT));
    world.pass(Duration::from_secs(400 * 24 * 3600));
    for left in (0..records(&world)).rev() {
        assert_eq!(world.propose(Erase { max: 1, generation: 0 }), Ok(1));
        let failed =
            RecordFailedLogin { name: email(2), user: None, device_token: None, policy: POLICY };
        assert_eq!(world.propose(failed), Err(Rejection::NotFound));
        world.sweep();
        assert_eq!(records(&world), left);
    }
}

#[test]
fn a_failed_login_after_the_erasure_leaves_no_record() {
    let mut world = World::new();
    world.register(1).expect("a user");
    assert!(world.propose(Erase { max: 1000, generation: 0 }).is_ok_and(|erased| erased < 1000));
    assert_eq!(world.guess_wrong(1), Err(Rejection::NotFound));
    assert_eq!(world.count_under(&record::all_of(TENANT)), 0);
}

#[test]
fn every_session_ends_after_a_restore_and_the_audit_log_verifies() {
    let mut world = World::new();
    for number in 0..5 {
        world.register(number).expect("a user");
    }
    let key = |number| SigningKey {
        number,
        kid: format!("key-{number}"),
        algorithm: Algorithm::ES256,
        created: START,
        retires: None,
        private: encrypted(b"private"),
        public: None,
    };
    let tenant = Tenant {
        id: id("default"),
        number: TENANT,
        name: "Default".into(),
        slug: "default".into(),
        created: START,
        settings: "{}".into(),
        revision: 0,
        key: encrypted(b"key"),
        signing_key: 1,
    };
    let api_keys = Vec::new();
    let storage_quota = None;
    let create = Create { tenant, signing_key: key(1), api_keys, storage_quota, replace: true };
    assert_eq!(world.propose(create), Ok(()));
    let step = || ChangeEpoch { key: key(2), max: 2 };
    assert_eq!(world.propose(step()), Err(Rejection::Stale));
    let begin =
        BeginEpochChange::new(Cause::Restored, &world.records, &[], ShardId(0)).expect("no fault");
    assert_eq!(world.propose_for(CLUSTER, begin), Ok(()));
    for expected in [2, 2, 1, 0] {
        assert_eq!(world.guess_wrong(1), Err(Rejection::Recovering), "the shard serves nothing");
        assert_eq!(world.propose(step()), Ok(expected));
    }
    assert_eq!(world.guess_wrong(1), Err(Rejection::InvalidCredentials));
    assert_eq!(world.list::<SigningKey>(()), [key(2)]);
    for number in 0..5 {
        assert!(world.list::<Session>(user(number)).is_empty());
        assert_eq!(world.user(number).sessions, 0);
    }
    assert_eq!(audit::verify(&world.records, TENANT).expect("a walk").first_invalid, None);
}

#[test]
fn a_recovered_registry_marks_lost_tenants_and_indexes_those_of_the_shards() {
    let mut world = World::new();
    let [lost, unpublished] =
        ["lost", "unpublished"].map(|name| world.reserve(name).expect("a number"));
    world.publish("lost", lost).expect("a tenant");
    let begin =
        BeginEpochChange::new(Cause::Recovered, &world.records, &[], ShardId(0)).expect("no fault");
    assert_eq!(world.propose_for(CLUSTER, begin), Ok(()));
    assert_eq!(
        world.propose_for(CLUSTER, RecordRecovery { lost: Vec::new(), shards: Vec::new() }),
        Ok(())
    );
    assert_eq!(world.reserve("unknown"), Err(Rejection::Recovering));
    for (slug, number) in [("unpublished", unpublished), ("unknown", TenantNumber(9))] {
        let id = id(&format!("ten_{slug}"));
        let name = slug.into();
        let entry = TenantRegistryEntry {
            id,
            number,
            slug: slug.into(),
            name,
            revision: 0,
            shard: ShardId(0),
        };
        assert_eq!(world.propose_for(CLUSTER, IndexTenant(entry)), Ok(()));
    }
    let reindex =
        View::new(&world.records, CLUSTER).get(()).expect("no fault").expect("a reindexing");
    assert_eq!(world.propose_for(CLUSTER, EndReindex(reindex)), Ok(()));
    assert_eq!(
        [world.reserve("unknown"), world.reserve("new")],
        [Err(Rejection::SlugTaken), Ok(TenantNumber(10))]
    );
    let view = View::new(&world.records, CLUSTER);
    assert_eq!(
        view.tenant_number_by_name(&id("unpublished")).expect("no fault"),
        Some(unpublished)
    );
    assert!(view.contains::<LostTenant>(lost).expect("no fault"));
    assert_eq!(world.propose_for(lost, Erase { max: 1, generation: 0 }), Ok(0));
    assert!(!View::new(&world.records, CLUSTER).contains::<LostTenant>(lost).expect("no fault"));
}

#[test]
fn a_cluster_is_created_once_and_can_receive_another_id_and_token() {
    let mut world = World::new();
    let replace = ReplaceOperatorToken { token: token(2) };
    assert_eq!(world.propose_for(CLUSTER, replace.clone()), Err(Rejection::NotFound));
    for expected in [Ok(()), Err(Rejection::AlreadyExists)] {
        let cluster = Cluster { id: [1; 16], founded: START, operator_token: token(1) };
        let create = CreateCluster { cluster, tenants: Vec::new(), keys: vec![(token(3), TENANT)] };
        assert_eq!(world.propose_for(CLUSTER, create), expected);
    }
    assert_eq!(world.propose_for(CLUSTER, replace), Ok(()));
    assert_eq!(world.propose_for(CLUSTER, ReplaceClusterId { id: [2; 16] }), Ok(()));
    let cluster = View::new(&world.records, CLUSTER).get::<Cluster>(()).expect("no fault");
    assert_eq!(cluster.map(|one| (one.id, one.operator_token)), Some(([2; 16], token(2))));
}

#[test]
fn a_recovery_key_is_replaced_only_on_request() {
    let mut world = World::new();
    let mut set = |number, replace| {
        let recipient = BackupRecipient { public: [number; 32], authentication: encrypted(b"key") };
        world.propose_for(CLUSTER, SetRecoveryKey { recipient, fingerprint: "key".into(), replace })
    };
    assert_eq!([set(1, false), set(1, false)], [Ok(()), Ok(())]);
    assert_eq!([set(2, false), set(2, true)], [Err(Rejection::RecoveryKeyConflict), Ok(())]);
}

#[test]
fn a_failure_belongs_to_one_expression_of_a_claim() {
    let mut world = World::new();
    let claims = r#"[{"name": "a", "value": "1 / 0"}, {"name": "a", "value": "1"}]"#;
    let mut claims: [ClaimDefinition; 2] = serde_json::from_str(claims).unwrap();
    let failure = (claims[0].failure_key(SESSION_TOKENS), "zero".into());
    world.propose(RecordClaimFailures(vec![failure])).unwrap();
    world.view().add_claim_failures(SESSION_TOKENS, &mut claims).unwrap();
    assert_eq!(claims.map(|claim| claim.last_failure.is_some()), [true, false]);
}

#[test]
fn a_given_key_has_one_tenant_even_after_that_is_deleted() {
    let mut world = World::new();
    for name in ["acme", "other"] {
        let number = world.reserve(name).expect("a number");
        world.publish(name, number).expect("a tenant");
    }
    let route = |name: &str| AddRoutes { tenant: id(name), keys: vec![token(1)] };
    for _ in 0..2 {
        assert_eq!(world.propose_for(CLUSTER, route("ten_acme")), Ok(()));
    }
    assert_eq!(world.propose_for(CLUSTER, route("ten_other")), Err(Rejection::KeyTaken));
    world.unpublish("acme").expect("a deletion");
    assert_eq!(world.propose_for(CLUSTER, route("ten_acme")), Err(Rejection::NotFound));
    assert_eq!(world.propose_for(CLUSTER, route("ten_other")), Err(Rejection::KeyTaken));
    let own = AddRoutes { keys: vec![token(2)], ..route("ten_other") };
    assert_eq!(world.propose_for(CLUSTER, own), Ok(()));
}

#[test]
fn a_tenant_has_a_maximum_number_of_routes() {
    let mut world = World::new();
    let number = world.reserve("acme").expect("a number");
    world.publish("acme", number).expect("a tenant");
    for (count, expected) in [(4001, Err(Rejection::TooMany)), (4000, Ok(()))] {
        let keys = (0..count).map(|number| SecretHash::of(&number.to_string())).collect();
        assert_eq!(
            world.propose_for(CLUSTER, AddRoutes { tenant: id("ten_acme"), keys }),
            expected
        );
    }
}

#[test]
fn the_end_of_an_earlier_erasure_leaves_the_name_of_a_restored_tenant() {
    let mut world = World::new();
    let tenant = world.reserve("acme").expect("a number");
    let location = Location { tenant, generation: 1, shard: ShardId(0) };
    assert_eq!(world.propose_for(CLUSTER, Locate(location)), Ok(()));
    assert_eq!(world.remove_incomplete(tenant), Ok(()));
    assert_eq!(world.publish("acme", tenant), Ok(()));
}
