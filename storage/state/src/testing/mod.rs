//! A state machine in memory, for the tests of the core and of extensions. It fails a test whose command changes a tenant
//! without an event.

mod bound_checks;
mod commands;
mod event_checks;
pub mod fixtures;
pub mod golden;
mod measured_records;
pub mod replay;
mod scenarios;
mod values;

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::time::Duration;

pub use commands::{Annotate, CAPABILITY, Register, take_callback_calls};
use janua_base::ids::TenantNumber;
use janua_base::key_part::KeyPart;
use janua_base::refresh_token::{PresentedToken, TokenHashes};
use janua_base::secret::SecretHash;
use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::{Changes, Transaction};
use janua_base::version::NEWEST;
pub use measured_records::MeasuredRecords;
pub use values::*;

use crate::composition::state_machine::apply;
use crate::features::password_login;
use crate::frame::attempt::Attempt;
use crate::frame::authorization::{Authorization, Principal};
use crate::frame::capability::Capability;
use crate::frame::command::{
    ApplyError, Command, EncodedCommand, Outcome, Proposal, Rejection, Reply,
};
use crate::frame::context::ApplyContext;
use crate::frame::decision::Decisions;
use crate::frame::event::{Event, Origin};
use crate::frame::expiry::RemoveExpired;
use crate::frame::feature_set::Features;
use crate::frame::idempotency::IdempotencyKey;
use crate::frame::job::{self, Job, RunJobs};
use crate::frame::one_time_token::{OneTimeToken, TokenPayload};
use crate::frame::outbox::Channel;
use crate::frame::record::Record;
use crate::frame::view::View;
use crate::frame::{capability, expiry, record, version};
use crate::identity::audit;
use crate::identity::passwords::RecordFailedLogin;
use crate::identity::sessions::{
    AccessGrant, LoginOutcome, Refresh, RefreshedSession, Session, StartedSession,
};
use crate::identity::users::User;
use crate::space::Usage;

/// A command of any type, and the party that proposes it.
#[derive(Debug, Clone)]
pub struct Request {
    pub principal: Principal,
    pub command: EncodedCommand,
}

pub fn request<C: Command>(principal: Principal, command: &C) -> Request {
    Request { principal, command: EncodedCommand::new(command).expect("a command") }
}

pub fn decode_reply<R: Reply>(outcome: Outcome) -> Result<R, Rejection> {
    outcome
        .result
        .map(|content| janua_base::codec::decode(&content).expect("a reply of the command"))
}

/// The records of one shard in memory, and its time.
pub struct World {
    pub records: BTreeMap<Vec<u8>, Vec<u8>>,
    pub now: Timestamp,
    /// The data version of the next entries.
    pub version: u16,
    pub origin: Origin,
    pub default_self_service: Features,
    pub disk: SpaceState,
    pub decisions: Decisions,
    pub idempotency_keys: Vec<IdempotencyKey>,
    /// The attempt of a request to which the next commands belong.
    pub attempt: Option<Attempt>,
    /// The kinds of records of an extension whose changes need no event.
    pub bookkeeping: &'static [u16],
    /// The commands of an extension that need no event, each with the reason.
    pub silent: &'static [(&'static str, &'static str)],
    /// The number of the session of each refresh token that is not the first one.
    pub successors: BTreeMap<u8, u8>,
}

impl Default for World {
    fn default() -> Self {
        Self::new()
    }
}

impl World {
    pub fn new() -> Self {
        Self {
            records: BTreeMap::new(),
            now: START,
            version: NEWEST,
            origin: Origin::default(),
            default_self_service: Features::all(),
            disk: SpaceState::Normal,
            decisions: Decisions::default(),
            idempotency_keys: Vec::new(),
            attempt: None,
            bookkeeping: &[],
            silent: &[],
            successors: BTreeMap::new(),
        }
    }

    /// Registers an extension. `bookkeeping` lists the kinds of its records whose changes need no event.
    pub fn with_extension(extension: &'static Capability, bookkeeping: &'static [u16]) -> Self {
        capability::register(&[extension, &CAPABILITY]);
        Self { bookkeeping, ..Self::new() }
    }

    pub fn pass(&mut self, time: Duration) {
        self.now = self.now.after(time);
    }

    pub fn write(&mut self, changes: Changes) {
        replay::write(&mut self.records, changes.writes);
    }

    pub fn outcome(&mut self, tenant: TenantNumber, request: Request) -> Outcome {
        self.outcome_of(tenant, request.principal.into(), request.command)
    }

    pub fn proposal(
        &self,
        tenant: TenantNumber,
        authorization: Authorization,
        command: EncodedCommand,
    ) -> Proposal {
        Proposal {
            tenant,
            proposed: self.now,
            seed: [self.records.len() as u8; 32],
            mail_channel: Channel::Mail,
            default_self_service: self.default_self_service,
            disk: self.disk,
            proof_of_work: None,
            decisions: self.decisions.clone(),
            origin: self.origin.clone(),
            has_backend_address: false,
            authorization,
            idempotency_keys: self.idempotency_keys.clone(),
            attempt: self.attempt,
            secrets: (!self.idempotency_keys.is_empty()).then(|| encrypted(b"secrets")),
            command,
        }
    }

    pub fn outcome_of(
        &mut self,
        tenant: TenantNumber,
        authorization: Authorization,
        command: EncodedCommand,
    ) -> Outcome {
        let proposal = self.proposal(tenant, authorization, command);
        let command = proposal.command.name.clone();
        let principal = proposal.authorization.principal;
        if self.version == NEWEST {
            replay::recording::observe(&self.records, &proposal);
        }
        let mut transaction = Transaction::new(&self.records);
        version::raise(&mut transaction, self.version).expect("no fault");
        let outcome = apply(&mut transaction, proposal).expect("no fault");
        let changes = transaction.finish();
        event_checks::check_events(&command, self, &changes);
        let added = changes.writes.keys().filter(|key| !self.records.contains_key(*key));
        let added: Vec<_> = added.cloned().collect();
        self.write(changes);
        bound_checks::check_added(self, principal, &added);
        outcome
    }

    pub fn propose_for<C: Command>(
        &mut self,
        tenant: TenantNumber,
        command: C,
    ) -> Result<C::Reply, Rejection> {
        let outcome = self.outcome(tenant, request(Principal::System, &command));
        decode_reply(outcome)
    }

    pub fn propose<C: Command>(&mut self, command: C) -> Result<C::Reply, Rejection> {
        self.propose_for(TENANT, command)
    }

    pub fn propose_as<C: Command>(
        &mut self,
        principal: Principal,
        command: C,
    ) -> Result<C::Reply, Rejection> {
        let outcome = self.outcome(TENANT, request(principal, &command));
        decode_reply(outcome)
    }

    pub fn send(&mut self, request: Request) -> Result<(), Rejection> {
        self.outcome(TENANT, request).result.map(drop)
    }

    /// Sends a request that must be accepted.
    pub fn must(&mut self, request: Request) {
        let name = request.command.name.clone();
        assert_eq!(self.send(request), Ok(()), "{name}");
    }

    pub fn must_all(&mut self, requests: impl IntoIterator<Item = Request>) {
        requests.into_iter().for_each(|request| self.must(request));
    }

    /// Changes records in a way for which there is no command.
    pub fn change<T>(
        &mut self,
        change: impl FnOnce(&mut ApplyContext<'_, '_>) -> Result<T, ApplyError>,
    ) {
        let mut transaction = Transaction::new(&self.records);
        let mut context =
            ApplyContext::new(&mut transaction, TENANT, self.now, &Principal::System.into());
        drop(change(&mut context).expect("a change"));
        Usage::count(&mut context).expect("no fault");
        transaction.accept();
        let changes = transaction.finish();
        self.write(changes);
    }

    /// Issues a token, as the command of its capability does.
    pub fn issue<P: TokenPayload>(&mut self, hash: SecretHash, payload: &P) {
        self.change(|context| OneTimeToken::issue(context, hash, payload, 3_600_000));
    }

    pub fn register(&mut self, number: u8) -> Result<StartedSession, Rejection> {
        let registration = registration(number, Some(new_session(number)));
        let registered = self.propose(Register(registration))?;
        registered.session.expect("a login").into_session()
    }

    /// Registers a user whose address is in no domain of any organization.
    pub fn register_guest(&mut self, number: u8) {
        let mut registration = registration(number, Some(new_session(number)));
        registration.user.email = Some(format!("guest{number}@elsewhere.example"));
        self.propose(Register(registration)).expect("a session");
    }

    pub fn log_in(&mut self, number: u8, session: u8, max: u32) -> Result<LoginOutcome, Rejection> {
        let mut new = new_login(session, temporary(session));
        new.max = max;
        let log_in = password_login::LogIn { user: user(number), verified: 1, rehashed: None, new };
        self.propose(log_in)
    }

    pub fn guess_wrong(&mut self, number: u8) -> Result<(), Rejection> {
        self.propose(RecordFailedLogin {
            name: email(number),
            user: None,
            device_token: None,
            policy: POLICY,
        })
    }

    /// The refresh token with this number, as its client presents it.
    pub fn presented(&self, number: u8) -> PresentedToken {
        let first = self.successors.get(&number).copied().unwrap_or(number);
        let active = self.list::<Session>(()).into_iter().find(|one| one.id == session(first));
        PresentedToken {
            user: active.map_or(user(first), |session| session.user),
            session: session(first),
            hashes: TokenHashes { family: token(first), secret: token(number) },
        }
    }

    /// The command that exchanges one refresh token for another one.
    pub fn refresh_command(&mut self, presented: u8, successor: u8) -> Refresh {
        let presented = self.presented(presented);
        self.successors.insert(successor, presented.hashes.family.0[0]);
        Refresh {
            presented,
            salt: [successor; 32],
            successor: token(successor),
            idempotency_key: None,
            access: AccessGrant { token_id: [0; 16], ttl_ms: 3_600_000 },
            sliding_ttl_ms: None,
        }
    }

    pub fn refresh(&mut self, presented: u8, successor: u8) -> Result<RefreshedSession, Rejection> {
        let known = self.successors.clone();
        let refresh = self.refresh_command(presented, successor);
        let refreshed = self.propose(refresh);
        if !refreshed.as_ref().is_ok_and(|refreshed| refreshed.salt == [successor; 32]) {
            self.successors = known;
        }
        refreshed
    }

    pub fn all_events(&self) -> Vec<Event> {
        let all = self.list::<Event>(());
        let chain = audit::verify(&self.records, TENANT).expect("no fault");
        assert_eq!((chain.checked, chain.first_invalid), (all.len() as u64, None));
        all
    }

    /// The names of all events, in order.
    pub fn events(&self) -> Vec<String> {
        self.all_events().into_iter().map(|event| event.name).collect()
    }

    pub fn has_event(&self, name: &str) -> bool {
        self.events().iter().any(|event| event == name)
    }

    pub fn count_events(&self, name: &str) -> usize {
        self.events().iter().filter(|event| *event == name).count()
    }

    pub fn view(&self) -> View<'_> {
        View::new(&self.records, TENANT)
    }

    pub fn get<R: Record>(&self, key: R::Key<'_>) -> Option<R> {
        self.view().get(key).expect("no fault")
    }

    pub fn list<R: Record>(&self, parts: impl KeyPart) -> Vec<R> {
        self.view().list(parts).expect("no fault")
    }

    pub fn user(&self, number: u8) -> User {
        self.get::<User>(user(number)).expect("a user")
    }

    /// The number of records of a type.
    pub fn count<R: Record>(&self) -> usize {
        self.count_under(&record::range::<R>(TENANT, ()))
    }

    pub fn count_under(&self, range: &[u8]) -> usize {
        self.records.keys().filter(|key| key.starts_with(range)).count()
    }

    /// The number of jobs of a type that are not done.
    pub fn count_jobs<J: Job>(&self) -> usize {
        self.view().jobs::<J>().expect("no fault").len()
    }

    /// Runs the next steps of the jobs, in one command. Returns the number of completed jobs.
    pub fn run_jobs(&mut self) -> usize {
        let jobs = job::queued(&self.records, usize::MAX).expect("no fault");
        if jobs.is_empty() {
            return 0;
        }
        let completed = self.propose_for(TenantNumber::CLUSTER, RunJobs(jobs));
        completed.expect("a reply").into_iter().filter(|is_done| *is_done).count()
    }

    /// Runs one round of the sweeper: a command for the expired records, and one for the jobs. Returns the number of
    /// removed records and completed jobs.
    pub fn sweep(&mut self) -> usize {
        let due = expiry::due_entries(&self.records, self.now, usize::MAX, |_, _| false);
        let entries = due.expect("no fault");
        let removed = self.propose_for(TenantNumber::CLUSTER, RemoveExpired { entries });
        removed.expect("a reply").into_iter().filter(|removed| *removed).count() + self.run_jobs()
    }
}
