//! The invariants. They compare the tenant's records with a history, and trust no generation.

use janua_base::ids::ShardId;

use super::SHARDS;
use super::shards::{Replica, Simulation};
use crate::cluster::copies::Content;
use crate::cluster::moves::CopiedRecord;
use crate::cluster::tenant_registry::TenantRegistryEntry;
use crate::frame::record;
use crate::frame::residence::ResidenceState;
use crate::identity::audit;
use crate::identity::sessions::Session;
use crate::identity::tenants::Tenant;
use crate::identity::users::User;
use crate::testing::TENANT;

/// A state of the tenant. Each write changes its users, and each restore its name.
#[derive(Clone, PartialEq)]
struct State {
    name: Option<String>,
    /// The keys of the users. Their values also change when a session ends.
    users: Vec<Vec<u8>>,
}

impl State {
    fn of(replica: &Replica) -> Self {
        let name = replica.get::<Tenant>(TENANT, ()).map(|tenant| tenant.name);
        Self {
            name,
            users: replica.under(record::range::<User>(TENANT, ())).map(|user| user.key).collect(),
        }
    }
}

/// The states in which the tenant may serve.
#[derive(Clone, Default)]
pub struct Model {
    /// The states in which it has served, in order.
    history: Vec<State>,
    /// The states of restores that have not served yet.
    restores: Vec<State>,
    /// The earliest position in the history to which it may go back. It is set from a loss until it serves again.
    earliest: Option<usize>,
    losses: usize,
    may_be_lost: bool,
    pub has_lost_a_shard: bool,
    pub is_purged: bool,
}

impl Model {
    pub fn acknowledge(&mut self, replica: &Replica) {
        self.history.push(State::of(replica));
    }

    pub fn expect_restore(&mut self, records: &[CopiedRecord]) {
        let mut replica = Replica::default();
        replica.records.extend(records.iter().cloned().map(|one| (one.key, one.value)));
        self.restores.push(State::of(&replica));
    }

    /// The model for a backup: it has every write from before its start, unless a recovery has interfered. Returns `None`
    /// if the tenant has not existed throughout.
    pub fn of_backup(&self, start: &Self) -> Option<Self> {
        let has_loss = start.earliest.is_some() || start.losses < self.losses;
        let earliest = Some(if has_loss { 0 } else { start.history.len() - 1 });
        let may_be_lost = has_loss && self.has_lost_a_shard;
        (!self.is_purged).then(|| Self { earliest, may_be_lost, ..self.clone() })
    }

    fn position(&self, state: &State) -> Option<usize> {
        self.history.iter().rposition(|known| known == state)
    }

    fn observe(&mut self, replica: &Replica) {
        let state = State::of(replica);
        let earliest = self.earliest.take();
        self.may_be_lost = false;
        if self.history.last() == Some(&state) {
            return;
        }
        if !self.restores.contains(&state) {
            assert!(earliest.is_some(), "an acknowledged write is lost");
            assert!(self.position(&state) >= earliest, "the tenant serves from an outdated copy");
        }
        let sessions = replica.under(record::range::<Session>(TENANT, ())).count();
        assert_eq!(sessions, 0, "the tenant has gone back with its sessions");
        self.restores.retain(|other| *other != state);
        self.history.push(state);
    }
}

impl Simulation {
    /// The shard that would answer for the tenant. Routes may be stale, so there must be no second one.
    pub fn serving(&self) -> Option<ShardId> {
        let mut serving = SHARDS[1..].iter().copied().filter(|shard| {
            let copy = self.copy_in(*shard);
            copy.content == Content::Complete
                && copy.residence.serves()
                && !self.leader(*shard).is_changing_epochs()
        });
        let first = serving.next();
        assert_eq!(serving.next(), None, "two shards serve the tenant");
        first
    }

    /// Only a restore or a recovery takes the tenant back, and it then has no session. Any one voter of each shard is
    /// enough to keep it.
    pub fn check(&self) {
        let mut model = self.model.borrow_mut();
        if let Some(shard) = self.serving() {
            model.observe(&self.leader(shard));
        }
        let is_on_all_voters = |id: ShardId| {
            let shard = self.shard(id);
            shard
                .lagging
                .iter()
                .chain([&shard.leader])
                .all(|voter| voter.copy(id).content == Content::Complete)
        };
        let is_safe =
            model.has_lost_a_shard || model.is_purged || SHARDS.into_iter().any(is_on_all_voters);
        assert!(is_safe, "a loss of voters would lose the tenant");
    }

    /// The target has exactly the records of the source, unless it has given up the copy.
    pub fn check_handover(&self, from: ShardId, to: ShardId) {
        let target = self.residence(to);
        if target.generation == self.residence(from).generation
            && matches!(target.state, ResidenceState::Incoming { .. })
        {
            let is_equal = self.leader(from).tenant_records() == self.leader(to).tenant_records();
            assert!(is_equal, "the copy differs from its source");
            self.count("move");
        }
    }

    /// After a loss, the tenant must continue with the latest copy that remains.
    pub fn check_loss(&self) {
        let model = &mut *self.model.borrow_mut();
        let complete =
            SHARDS.into_iter().filter(|shard| self.copy_in(*shard).content == Content::Complete);
        let latest = complete.map(|shard| model.position(&State::of(&self.leader(shard)))).max();
        assert!(latest.is_some() || model.has_lost_a_shard, "the last complete copy was erased");
        model.earliest = Some(latest.flatten().unwrap_or(0));
        model.may_be_lost = latest.is_none();
        model.losses += 1;
    }

    /// True if a shard has neither a record nor a mark of the tenant.
    pub fn is_empty(&self, shard: ShardId) -> bool {
        !self.has_records(shard) && self.copy_in(shard).content == Content::Incomplete
    }

    fn has_records(&self, shard: ShardId) -> bool {
        self.leader(shard).under(record::all_of(TENANT)).next().is_some()
    }

    /// True if every move and recovery has ended, and every former copy is erased.
    pub fn is_settled(&self) -> bool {
        let is_at_rest = |shard: ShardId| match self.residence(shard).state {
            _ if self.leader(shard).is_changing_epochs() => false,
            ResidenceState::Active => shard == self.route() || self.is_empty(shard),
            ResidenceState::Gone => self.is_empty(shard),
            _ => false,
        };
        !self.is_recovering() && SHARDS.into_iter().all(is_at_rest)
    }

    /// Route and registry lead to the tenant, also after a restart.
    pub fn check_end(&self) {
        let shard = self.route();
        let model = self.model.borrow();
        self.reload_routes();
        assert_eq!(self.route(), shard, "a restart changes the route");
        if model.is_purged {
            assert!(!self.has_records(shard), "a purged tenant has records");
            return;
        }
        let entry = self.registered::<TenantRegistryEntry>("default").expect("an entry");
        assert_eq!(entry.shard, shard, "the registry names another shard");
        let expected = if model.may_be_lost { Content::Lost } else { Content::Complete };
        assert_eq!(self.copy_in(shard).content, expected, "the tenant is missing");
        let chain = audit::verify(&self.leader(shard).records, TENANT).expect("no fault");
        assert_eq!(chain.first_invalid, None);
    }
}
