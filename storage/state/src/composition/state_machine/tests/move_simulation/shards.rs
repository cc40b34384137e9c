//! The simulated shards, and the messages to them. A shard is its leader's replica, and that of a voter that may lag.

use std::cell::{Cell, Ref, RefCell, RefMut};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Arguments;
use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;

use janua_base::ids::{ShardId, TenantId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;
use janua_base::version::NEWEST;

use super::checks::Model;
use super::{REGISTRY, SHARDS};
use crate::cluster::copies::TenantCopy;
use crate::cluster::moves::CopiedRecord;
use crate::cluster::recovery::PendingReindex;
use crate::cluster::tenant_registry::{Location, TenantRegistryEntry};
use crate::cluster::{Cluster, CreateCluster};
use crate::composition::state_machine::apply;
use crate::frame::authorization::Principal;
use crate::frame::command::{Command, EncodedCommand, Outcome};
use crate::frame::effect::Effect;
use crate::frame::record::{self, Record};
use crate::frame::residence::Residence;
use crate::frame::version;
use crate::frame::view::View;
use crate::identity::tenants::PendingEpochChange;
use crate::testing::{START, TENANT, World, decode_reply, token};

/// The shard that the tenant's number determines.
const HOME: ShardId = ShardId(1);

/// One node's copy of a shard.
#[derive(Clone, Default)]
pub struct Replica {
    pub records: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The latest generation and shard that it has announced to its node.
    route: Option<(u32, ShardId)>,
}

impl Replica {
    pub fn get<R: Record>(&self, tenant: TenantNumber, key: R::Key<'_>) -> Option<R> {
        View::new(&self.records, tenant).get::<R>(key).expect("no fault")
    }

    pub fn copy(&self, shard: ShardId) -> TenantCopy {
        TenantCopy::load(&self.records, shard, TENANT).expect("no fault")
    }

    /// The records with a prefix.
    pub fn under(&self, prefix: Vec<u8>) -> impl Iterator<Item = CopiedRecord> {
        let range = self
            .records
            .range(prefix.clone()..)
            .take_while(move |(key, _)| key.starts_with(&prefix));
        range.map(|(key, value)| CopiedRecord { key: key.clone(), value: value.clone() })
    }

    pub fn tenant_records(&self) -> Vec<CopiedRecord> {
        self.under(record::all_of(TENANT)).collect()
    }

    pub fn is_changing_epochs(&self) -> bool {
        self.get::<PendingEpochChange>(TenantNumber::CLUSTER, ()).is_some()
    }

    fn follow_route(&mut self, own: ShardId, effect: &Effect) {
        if let Effect::Route { generation, shard, .. } = *effect {
            self.route = self.route.max(Some((generation, shard.unwrap_or(own))));
        }
    }
}

#[derive(Default)]
pub struct Shard {
    pub leader: Replica,
    /// `None` while every voter has all entries.
    pub lagging: Option<Replica>,
    /// Keys that have changed since they were last copied.
    pub changed: BTreeSet<Vec<u8>>,
}

/// The state that all tasks share.
pub struct Simulation {
    random: Cell<u64>,
    is_traced: bool,
    pub now: Cell<Timestamp>,
    pub has_faults: Cell<bool>,
    /// A deliberate mistake: the evidence omits a lagging voter.
    pub omits_a_voter: bool,
    shards: [RefCell<Shard>; 4],
    /// Commands that may arrive again.
    pub proposed: RefCell<Vec<(ShardId, EncodedCommand)>>,
    /// The tenant's records in the last backup.
    pub file: RefCell<Vec<CopiedRecord>>,
    pub model: RefCell<Model>,
    pub counts: RefCell<BTreeMap<&'static str, usize>>,
}

impl Simulation {
    pub fn new(seed: u64, now: Timestamp, replicas: [Replica; 4], model: Model) -> Self {
        Self {
            random: Cell::new(seed),
            is_traced: std::env::var_os("JANUA_TRACE").is_some(),
            now: Cell::new(now),
            has_faults: Cell::new(false),
            omits_a_voter: false,
            shards: replicas.map(|leader| RefCell::new(Shard { leader, ..Shard::default() })),
            proposed: RefCell::default(),
            file: RefCell::default(),
            model: RefCell::new(model),
            counts: RefCell::default(),
        }
    }

    /// Creates a cluster with one tenant, and starts the faults.
    pub fn with_tenant(seed: u64) -> Self {
        let home = Replica { records: World::with_tenant().records, route: None };
        let simulation = Self::new(seed, START, Default::default(), Model::default());
        simulation.model.borrow_mut().acknowledge(&home);
        simulation.file.replace(home.tenant_records());
        simulation.shard(HOME).leader = home;
        let entry = TenantRegistryEntry {
            id: TenantId::default_tenant(),
            number: TENANT,
            slug: "default".into(),
            name: "Default".into(),
            revision: 0,
            shard: HOME,
        };
        let cluster = Cluster { id: [1; 16], founded: START, operator_token: token(1) };
        simulation
            .commit(REGISTRY, CreateCluster { cluster, tenants: vec![entry], keys: Vec::new() });
        simulation.has_faults.set(true);
        simulation
    }

    pub fn choose(&self, count: usize) -> usize {
        self.random.set(self.random.get().wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1));
        (self.random.get() >> 33) as usize % count
    }

    /// True once in this number of calls, until the faults stop.
    pub fn has_fault(&self, calls: usize) -> bool {
        self.has_faults.get() && self.choose(calls) == 0
    }

    pub fn pass(&self, time: Duration) {
        self.now.set(self.now.get().after(time));
    }

    pub fn trace(&self, event: Arguments<'_>) {
        if self.is_traced {
            println!("{:?} {event}", self.now.get().since(START));
        }
    }

    /// Counts an event, and returns its number.
    pub fn count(&self, event: &'static str) -> usize {
        self.trace(format_args!("- {event}"));
        *self.counts.borrow_mut().entry(event).and_modify(|count| *count += 1).or_insert(1)
    }

    pub fn shard(&self, shard: ShardId) -> RefMut<'_, Shard> {
        self.shards[usize::from(shard.0)].borrow_mut()
    }

    pub fn leader(&self, shard: ShardId) -> Ref<'_, Replica> {
        Ref::map(self.shards[usize::from(shard.0)].borrow(), |shard| &shard.leader)
    }

    pub fn copy_in(&self, shard: ShardId) -> TenantCopy {
        self.leader(shard).copy(shard)
    }

    pub fn residence(&self, shard: ShardId) -> Residence {
        Residence::load(&self.leader(shard).records, TENANT).expect("no fault")
    }

    pub fn registered<R: Record>(&self, key: R::Key<'_>) -> Option<R> {
        self.leader(REGISTRY).get::<R>(TenantNumber::CLUSTER, key)
    }

    pub fn is_recovering(&self) -> bool {
        self.registered::<PendingReindex>(()).is_some()
    }

    /// The shard that receives the tenant's requests.
    pub fn route(&self) -> ShardId {
        let routes = SHARDS.into_iter().filter_map(|shard| self.leader(shard).route);
        routes.max().map_or(HOME, |(_, shard)| shard)
    }

    /// Reads the routes from the records, as after a restart.
    pub fn reload_routes(&self) {
        self.trace(format_args!("- restart"));
        for shard in SHARDS {
            let replica = &mut self.shard(shard).leader;
            let location = replica.get::<Location>(TenantNumber::CLUSTER, TENANT);
            let residence = replica.get::<Residence>(TenantNumber::CLUSTER, TENANT);
            replica.route = None;
            for route in location
                .map(Location::route)
                .into_iter()
                .chain(residence.and_then(Residence::route))
            {
                replica.follow_route(shard, &route);
            }
        }
    }

    /// Lets a voter miss all further entries.
    pub fn stall_voter(&self, id: ShardId) {
        self.trace(format_args!("- a voter of shard {id} lags"));
        let shard = &mut *self.shard(id);
        shard.lagging = Some(shard.leader.clone());
    }

    /// Ends the lag: the voter receives the log or a snapshot, or the operator removes it.
    pub fn replace_voter(&self, id: ShardId) {
        self.trace(format_args!("- no voter of shard {id} lags"));
        self.shard(id).lagging = None;
    }

    fn apply_encoded(&self, id: ShardId, tenant: TenantNumber, command: EncodedCommand) -> Outcome {
        let name = command.name.clone();
        let clock = World { now: self.now.get(), ..World::new() };
        let shard = &mut *self.shard(id);
        let mut transaction = Transaction::new(&shard.leader.records);
        version::raise(&mut transaction, NEWEST).expect("no fault");
        let proposal = clock.proposal(tenant, Principal::System.into(), command);
        let outcome = apply(&mut transaction, proposal).expect("no fault");
        let changes = transaction.finish();
        for (key, value) in changes.writes {
            match value {
                Some(value) => shard.leader.records.insert(key, value),
                None => shard.leader.records.remove(&key),
            };
        }
        for effect in changes.effects.iter().filter_map(|effect| effect.downcast_ref::<Effect>()) {
            shard.leader.follow_route(id, effect);
            if let Effect::Changed(_, key) = effect {
                shard.changed.insert(key.clone());
            }
        }
        let TenantCopy { residence: Residence { generation, state, .. }, content, .. } =
            shard.leader.copy(id);
        let result = outcome.result.as_ref().map(|_| ());
        let route = shard.leader.route;
        self.trace(format_args!(
            "shard {id}: {name} {result:?}: {generation} {state:?} {content:?}, route {route:?}"
        ));
        outcome
    }

    /// Applies a command at once. Returns `None` if it is rejected.
    pub fn apply<C: Command>(
        &self,
        shard: ShardId,
        tenant: TenantNumber,
        command: C,
    ) -> Option<C::Reply> {
        let command = EncodedCommand::new(&command).expect("a command");
        decode_reply(self.apply_encoded(shard, tenant, command)).ok()
    }

    /// Applies a command of the shard itself, which must be accepted.
    pub fn commit<C: Command>(&self, shard: ShardId, command: C) {
        assert!(self.apply(shard, TenantNumber::CLUSTER, command).is_some(), "{}", C::NAME);
    }

    /// Delivers one of the last commands, late or again.
    pub fn repeat_command(&self) {
        let late = self.proposed.borrow().iter().rev().nth(self.choose(20)).cloned();
        if let Some((shard, command)) = late {
            self.trace(format_args!("- late command"));
            self.apply_encoded(shard, TenantNumber::CLUSTER, command);
        }
    }

    /// Lets the other tasks run for some rounds.
    pub async fn wait(&self, rounds: usize) {
        let mut rounds = 0..rounds;
        poll_fn(|_| if rounds.next().is_some() { Poll::Pending } else { Poll::Ready(()) }).await;
    }

    /// Waits for a message, which is sometimes slow.
    pub async fn transmit(&self) {
        self.wait(if self.has_fault(60) { self.choose(60) } else { 1 }).await;
    }

    /// Proposes a command. Sometimes it is lost, or its reply.
    pub async fn propose<C: Command>(&self, shard: ShardId, command: C) -> Option<C::Reply> {
        self.transmit().await;
        self.proposed.borrow_mut().push((shard, EncodedCommand::new(&command).expect("a command")));
        if self.has_fault(60) {
            return None;
        }
        self.apply(shard, TenantNumber::CLUSTER, command).filter(|_| !self.has_fault(60))
    }

    /// Reads at the leader of a shard. A recovered one answers only after its epoch change.
    pub async fn read<T>(&self, shard: ShardId, read: impl FnOnce(&Replica) -> T) -> Option<T> {
        self.transmit().await;
        let leader = self.leader(shard);
        (!leader.is_changing_epochs()).then(|| read(&leader))
    }
}
