//! The effect of commands on records, one proposal at a time.

mod accounts;
mod api_keys;
mod catalogue;
mod cluster;
mod email_changes;
mod entry_size;
mod erasure;
mod events;
mod factors;
mod fixtures;
mod hidden_accounts;
mod hostile;
mod key_management;
mod lockouts;
mod mails;
mod organizations;
mod ownership;
mod phones;
mod proof_validity;
mod refresh;
mod remaining_commands;
mod repetitions;
mod scim;
mod single_sign_on;
mod tenants;
mod time;
mod webhooks;

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::ops::ControlFlow;
use std::time::Duration;

use super::{ApplyContext, apply};
use crate::authorization::{Authorization, Principal};
use crate::capability::audit;
use crate::capability::mfa::{LoginOutcome, NewLogin};
use crate::capability::passwords::{self, LockoutPolicy, RecordFailedLogin};
use crate::capability::sessions::{
    AccessGrant, NewSession, Refresh, RefreshedSession, StartedSession,
};
use crate::capability::test_commands::Register;
use crate::capability::users::{NewUser, Registration, User};
use crate::command::{ApplyError, Command, EncodedCommand, Outcome, Proposal, Rejection, Reply};
use crate::event::{Event, Origin};
use crate::expiry::{self, RemoveExpired};
use crate::idempotency::IdempotencyKey;
use crate::ids::{DeviceId, SessionId, TenantNumber, UserId};
use crate::one_time_token::{OneTimeToken, TokenPayload};
use crate::outbox::Channel;
use crate::record::{self, KeyPart, Record};
use crate::records::Records;
use crate::seal::{Key, Sealed};
use crate::secret::SecretHash;
use crate::timestamp::Timestamp;
use crate::transaction::{Changes, Transaction};
use crate::view::View;

const TENANT: TenantNumber = TenantNumber(1);
const START: Timestamp = Timestamp(1_736_937_000_000);
const HOUR: Duration = Duration::from_secs(3600);
const DAY: Duration = Duration::from_secs(24 * 3600);
const WEEK_MS: u64 = 7 * 24 * 3_600_000;
const POLICY: LockoutPolicy = LockoutPolicy {
    attempts: 5,
    window: Duration::from_secs(900),
    duration: Duration::from_secs(900),
};

/// A command of any type, and the party that proposes it.
#[derive(Debug, Clone)]
struct Request {
    principal: Principal,
    command: EncodedCommand,
}

fn request<C: Command>(principal: Principal, command: &C) -> Request {
    Request { principal, command: EncodedCommand::new(command).expect("a command") }
}

fn decode_reply<R: Reply>(outcome: Outcome) -> Result<R, Rejection> {
    outcome.result.map(|content| crate::codec::decode(&content).expect("a reply of the command"))
}

struct World {
    records: BTreeMap<Vec<u8>, Vec<u8>>,
    now: Timestamp,
    origin: Origin,
    idempotency_keys: Vec<IdempotencyKey>,
}

impl World {
    fn new() -> Self {
        Self {
            records: BTreeMap::new(),
            now: START,
            origin: Origin::default(),
            idempotency_keys: Vec::new(),
        }
    }

    fn pass(&mut self, time: Duration) {
        self.now = self.now.after(time);
    }

    fn write(&mut self, changes: Changes) {
        for (key, value) in changes.writes {
            match value {
                Some(value) => self.records.insert(key, value),
                None => self.records.remove(&key),
            };
        }
    }

    fn outcome(&mut self, tenant: TenantNumber, request: Request) -> Outcome {
        self.outcome_of(tenant, request.principal.into(), request.command)
    }

    fn outcome_of(
        &mut self,
        tenant: TenantNumber,
        authorization: Authorization,
        command: EncodedCommand,
    ) -> Outcome {
        let proposal = Proposal {
            tenant,
            proposed: self.now,
            seed: [self.records.len() as u8; 32],
            mail_channel: Channel::Mail,
            origin: self.origin.clone(),
            authorization,
            idempotency_keys: self.idempotency_keys.clone(),
            secrets: (!self.idempotency_keys.is_empty()).then(|| sealed(b"secrets")),
            command,
        };
        let command = proposal.command.name.clone();
        let mut transaction = Transaction::new(&self.records);
        let outcome = apply(&mut transaction, proposal).expect("no fault");
        let changes = transaction.finish();
        catalogue::check_events(&command, &self.records, &changes);
        self.write(changes);
        outcome
    }

    fn propose_for<C: Command>(
        &mut self,
        tenant: TenantNumber,
        command: C,
    ) -> Result<C::Reply, Rejection> {
        let outcome = self.outcome(tenant, request(Principal::System, &command));
        decode_reply(outcome)
    }

    fn propose<C: Command>(&mut self, command: C) -> Result<C::Reply, Rejection> {
        self.propose_for(TENANT, command)
    }

    fn propose_as<C: Command>(
        &mut self,
        principal: Principal,
        command: C,
    ) -> Result<C::Reply, Rejection> {
        let outcome = self.outcome(TENANT, request(principal, &command));
        decode_reply(outcome)
    }

    fn send(&mut self, request: Request) -> Result<(), Rejection> {
        self.outcome(TENANT, request).result.map(drop)
    }

    /// Sends a request that must be accepted.
    fn must(&mut self, request: Request) {
        let name = request.command.name.clone();
        assert_eq!(self.send(request), Ok(()), "{name}");
    }

    fn must_all(&mut self, requests: impl IntoIterator<Item = Request>) {
        requests.into_iter().for_each(|request| self.must(request));
    }

    /// Changes records in a way for which there is no command.
    fn change<T>(
        &mut self,
        change: impl FnOnce(&mut ApplyContext<'_, '_>) -> Result<T, ApplyError>,
    ) {
        let mut transaction = Transaction::new(&self.records);
        let mut context =
            ApplyContext::new(&mut transaction, TENANT, self.now, &Principal::System.into());
        drop(change(&mut context).expect("a change"));
        transaction.accept();
        let changes = transaction.finish();
        self.write(changes);
    }

    /// Issues a token, as the command of its capability does.
    fn issue<P: TokenPayload>(&mut self, hash: SecretHash, payload: &P) {
        self.change(|context| OneTimeToken::issue(context, hash, payload, 3_600_000));
    }

    fn register(&mut self, number: u8) -> Result<StartedSession, Rejection> {
        let registration = registration(number, Some(new_session(number)));
        let registered = self.propose(Register(registration))?;
        Ok(registered.session.expect("a session"))
    }

    /// Registers a user whose address is in no domain of any organization.
    fn register_guest(&mut self, number: u8) {
        let mut registration = registration(number, Some(new_session(number)));
        registration.user.email = format!("guest{number}@elsewhere.example");
        self.propose(Register(registration)).expect("a session");
    }

    fn log_in(&mut self, number: u8, session: u8, most: u32) -> Result<LoginOutcome, Rejection> {
        let mut new = new_login(session, temporary(session));
        new.session.most = most;
        let log_in = passwords::LogIn { user: user(number), verified: 1, rehashed: None, new };
        self.propose(log_in)
    }

    fn guess_wrong(&mut self, number: u8) -> Result<(), Rejection> {
        self.propose(RecordFailedLogin { email: email(number), user: None, policy: POLICY })
    }

    fn refresh(&mut self, presented: u8, successor: u8) -> Result<RefreshedSession, Rejection> {
        self.rotate(token(presented), token(successor))
    }

    fn rotate(
        &mut self,
        presented: SecretHash,
        successor: SecretHash,
    ) -> Result<RefreshedSession, Rejection> {
        self.propose(Refresh {
            presented,
            successor,
            sealed: sealed(&successor.0[..1]),
            access: AccessGrant { token_id: [0; 16], ttl_ms: 3_600_000 },
            sliding_ttl_ms: None,
        })
    }

    fn all_events(&self) -> Vec<Event> {
        let all = self.list::<Event>(());
        let chain = audit::verify(&self.records, TENANT).expect("no fault");
        assert_eq!((chain.checked, chain.first_invalid), (all.len() as u64, None));
        all
    }

    /// The names of all events, in order.
    fn events(&self) -> Vec<String> {
        self.all_events().into_iter().map(|event| event.name).collect()
    }

    fn has_event(&self, name: &str) -> bool {
        self.events().iter().any(|event| event == name)
    }

    fn count_events(&self, name: &str) -> usize {
        self.events().iter().filter(|event| *event == name).count()
    }

    fn view(&self) -> View<'_> {
        View::new(&self.records, TENANT)
    }

    fn get<R: Record>(&self, key: R::Key<'_>) -> Option<R> {
        self.view().get(key).expect("no fault")
    }

    fn list<R: Record>(&self, parts: impl KeyPart) -> Vec<R> {
        self.view().list(parts).expect("no fault")
    }

    fn user(&self, number: u8) -> User {
        self.get::<User>(user(number)).expect("a user")
    }

    /// The number of records of a type.
    fn count<R: Record>(&self) -> usize {
        self.count_under(&record::range::<R>(TENANT, ()))
    }

    fn count_under(&self, range: &[u8]) -> usize {
        self.records.keys().filter(|key| key.starts_with(range)).count()
    }

    /// Removes what has expired by now, in one command. Returns the number of removed records.
    fn remove_expired(&mut self) -> usize {
        let due = expiry::due_entries(&self.records, self.now, usize::MAX, |_| false);
        let entries = due.expect("no fault");
        let removed = self.propose_for(TenantNumber::CLUSTER, RemoveExpired { entries });
        removed.expect("a reply").into_iter().filter(|removed| *removed).count()
    }
}

fn user(number: u8) -> UserId {
    UserId::new(1, number.into())
}

fn session(number: u8) -> SessionId {
    SessionId::new(number.into(), number.into())
}

/// A user in the session that began with their registration.
fn acting(number: u8) -> Principal {
    Principal::User { user: user(number), session: session(number) }
}

fn email(number: u8) -> String {
    format!("user{number}@example.com")
}

/// A refresh token.
fn token(number: u8) -> SecretHash {
    SecretHash([number; 32])
}

/// A temporary token.
fn temporary(number: u8) -> SecretHash {
    let mut hash = [number; 32];
    hash[0] = u8::MAX;
    SecretHash(hash)
}

fn sealed(text: &[u8]) -> Sealed {
    Key::new([1; 32]).seal([0; 12], b"", text).expect("sealing")
}

fn new_session(number: u8) -> NewSession {
    NewSession {
        session: session(number),
        device: DeviceId::new(1, number.into()),
        fingerprint: [9; 16],
        origin: Origin::default(),
        token: token(number),
        connection: None,
        access: AccessGrant { token_id: [0; 16], ttl_ms: 3_600_000 },
        ttl_ms: WEEK_MS,
        most: 100,
    }
}

fn new_login(session: u8, temp_token: SecretHash) -> NewLogin {
    NewLogin { session: new_session(session), temp_token, temp_ttl_ms: 300_000 }
}

fn new_user(number: u8) -> NewUser {
    NewUser::with_email(user(number), email(number))
}

fn registration(number: u8, session: Option<NewSession>) -> Registration {
    let user = NewUser { password: Some("$argon2id$".into()), ..new_user(number) };
    Registration { user, session }
}

/// The session that a login has started.
fn started<E: Debug>(outcome: Result<LoginOutcome, E>) -> StartedSession {
    match outcome {
        Ok(LoginOutcome::Started(session)) => *session,
        other => panic!("no session: {other:?}"),
    }
}

fn requires_mfa<E: Debug>(outcome: &Result<LoginOutcome, E>) -> bool {
    matches!(outcome, Ok(LoginOutcome::MfaRequired(_)))
}
