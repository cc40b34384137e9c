//! The sender of a node's back-channel logout requests. It serves the shards that the node leads.
//!
//! Invariant: a pending logout stays stored until its last attempt has finished. If the node crashes during
//! an attempt, the next leader repeats it. Otherwise the user would stay signed in at that client.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures::future::join_all;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderValue};
use janua_actors::error::RequestError;
use janua_actors::runtime::LocalNode;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::payer::Payer;
use janua_base::task::{self, Task};
use janua_openid_state::{Client, Logout, LogoutDelivery, ReportLogout};
use janua_services::outbound::DeliveryRequest;
use janua_services::trace;
use janua_state::frame::command::Rejection;
use janua_state::frame::event::Event;
use janua_state::frame::record;
use janua_state::frame::view::View;
use ractor::{Actor, ActorProcessingErr, ActorRef};
use serde_json::json;

use crate::{Provider, Shared};

/// Lifetime of a logout token, in seconds.
const TOKEN_TTL: u64 = 120;

/// Maximum number of logouts in memory, for each queue of a tenant. Further ones wait in storage.
const MAX_RUNNING: usize = 10_000;

/// Delay before a failed read or write is repeated.
const RETRY_DELAY: Duration = Duration::from_millis(500);

const TASK: &str = "back-channel logout";

/// Message to the sender.
pub(crate) enum LogoutMessage {
    /// The leadership or the tenants of a shard have changed.
    ShardChanged(ShardId),
    /// A tenant has new logouts.
    Added(TenantNumber),
    /// No attempt remains for the logout with this queue and sequence.
    Finished(TenantNumber, bool, u64),
}

/// The message never leaves the node.
impl ractor::Message for LogoutMessage {}

/// Actor that runs one task for each pending logout.
pub(crate) struct LogoutSender;

pub(crate) struct State {
    node: Arc<LocalNode>,
    shared: Arc<Shared>,
    queues: HashMap<(TenantNumber, bool), Running>,
    _watchers: Vec<Task>,
}

/// The logouts of one queue that are in progress.
struct Running {
    provider: Provider,
    /// Sequence of the last logout that was started.
    cursor: u64,
    tasks: HashMap<u64, Task>,
}

impl Actor for LogoutSender {
    type Msg = LogoutMessage;
    type State = State;
    type Arguments = (Arc<LocalNode>, Arc<Shared>);

    async fn pre_start(
        &self,
        myself: ActorRef<LogoutMessage>,
        (node, shared): Self::Arguments,
    ) -> Result<State, ActorProcessingErr> {
        *shared.logout_sender.write() = Some(myself.clone());
        let mut watchers = Vec::new();
        for shard in node.shards.iter() {
            let id = shard.id();
            let sender = myself.clone();
            watchers.push(
                shard.watch_work(move |_| sender.cast(LogoutMessage::ShardChanged(id)).is_ok()),
            );
        }
        Ok(State { node, shared, queues: HashMap::new(), _watchers: watchers })
    }

    async fn handle(
        &self,
        myself: ActorRef<LogoutMessage>,
        message: LogoutMessage,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        let started = match message {
            LogoutMessage::ShardChanged(shard) => state.restart_shard(shard, &myself),
            LogoutMessage::Added(tenant) => state.start_new(tenant, &myself),
            LogoutMessage::Finished(tenant, queue, sequence) => {
                if let Some(running) = state.queues.get_mut(&(tenant, queue)) {
                    running.tasks.remove(&sequence);
                }
                state.start_queue(tenant, queue, &myself)
            }
        };
        if let Err(error) = started {
            tracing::debug!(%error, "pending logouts could not be read");
            myself.send_after(RETRY_DELAY, move || message);
        }
        Ok(())
    }
}

impl State {
    fn restart_shard(
        &mut self,
        id: ShardId,
        myself: &ActorRef<LogoutMessage>,
    ) -> Result<(), RequestError> {
        let shards = &self.node.shards;
        self.queues.retain(|(tenant, _), _| shards.shard_of(*tenant) != id);
        let Some(shard) = shards.get(id).filter(|shard| shard.is_leader()) else { return Ok(()) };
        let tenants = View::new(&shard.follow()?, TenantNumber::CLUSTER).tenants_here()?;
        tenants.into_iter().try_for_each(|tenant| self.start_new(tenant, myself))
    }

    /// Starts the logouts of a tenant that have no task yet.
    fn start_new(
        &mut self,
        number: TenantNumber,
        myself: &ActorRef<LogoutMessage>,
    ) -> Result<(), RequestError> {
        Logout::QUEUES.into_iter().try_for_each(|queue| self.start_queue(number, queue, myself))
    }

    fn start_queue(
        &mut self,
        number: TenantNumber,
        queue: bool,
        myself: &ActorRef<LogoutMessage>,
    ) -> Result<(), RequestError> {
        let shard = self.node.shards.of(number);
        if !shard.is_leader() {
            return Ok(());
        }
        let records = shard.follow()?;
        let view = View::new(&records, number);
        let Some(tenant) = view.tenant()? else {
            self.queues.remove(&(number, queue));
            return Ok(());
        };
        let running = self.queues.entry((number, queue)).or_insert_with(|| {
            let tenant = TenantRef::detached(tenant.id, number, self.node.clone());
            let provider = Provider { tenant, shared: self.shared.clone() };
            Running { provider, cursor: 0, tasks: HashMap::new() }
        });
        let after = record::key::<Logout>(number, (queue, running.cursor));
        for (_, logout) in
            view.next::<Logout>(queue, Some(&after), MAX_RUNNING - running.tasks.len())?
        {
            let provider = running.provider.clone();
            let sender = myself.clone();
            running.cursor = logout.sequence;
            let task = task::named(TASK).spawn_restarting(move || {
                let provider = provider.clone();
                let sender = sender.clone();
                let logout = logout.clone();
                async move {
                    let deliveries = logout.deliveries.iter();
                    join_all(
                        deliveries.map(|delivery| provider.deliver(&logout, delivery.clone())),
                    )
                    .await;
                    // A stopped sender needs no message.
                    let _ = sender.cast(LogoutMessage::Finished(number, queue, logout.sequence));
                }
            });
            running.tasks.insert(running.cursor, task);
        }
        if running.tasks.is_empty() {
            self.queues.remove(&(number, queue));
        }
        Ok(())
    }
}

impl Provider {
    /// Notifies one client, until it accepts or no attempt remains.
    async fn deliver(&self, logout: &Logout, mut delivery: LogoutDelivery) {
        let retries = &self.shared.options.logout_retries;
        loop {
            let delay = (delivery.failures as usize).checked_sub(1).and_then(|at| retries.get(at));
            if let Some(delay) = delay {
                tokio::time::sleep(delivery.failing_since.after(*delay).since(self.now())).await;
            }
            match self.attempt(logout, delivery.clone()).await {
                Ok(Some(next)) => delivery = next,
                // The tenant was erased.
                Ok(None) | Err(RequestError::Rejected(Rejection::NotFound, _)) => return,
                Err(error) => {
                    tracing::debug!(%error, "a logout waits for its shard");
                    tokio::time::sleep(RETRY_DELAY).await;
                }
            }
        }
    }

    /// Makes one attempt and records its result. Returns the state for the next attempt, if there is one.
    async fn attempt(
        &self,
        logout: &Logout,
        mut delivery: LogoutDelivery,
    ) -> Result<Option<LogoutDelivery>, RequestError> {
        self.tenant.node().wait_until_deliveries_resume(self.tenant.number()).await;
        // A panic counts as a failed attempt, so that one client cannot hold its place in the queue.
        let sent = task::catch_panic(TASK, self.send_logout(logout, &delivery)).await;
        let mut is_final = sent.unwrap_or(Ok(false))?;
        if !is_final {
            if delivery.failures == 0 {
                delivery.failing_since = self.now();
            }
            delivery.failures += 1;
            is_final = delivery.failures as usize > self.shared.options.logout_retries.len();
        }
        let report =
            ReportLogout { sequence: logout.sequence, delivery: delivery.clone(), is_final };
        self.tenant.node().propose_as_leader(self.tenant.number(), &report).await?;
        Ok((!is_final).then_some(delivery))
    }

    /// Sends a new logout token. Returns false if the client has not accepted it.
    async fn send_logout(
        &self,
        logout: &Logout,
        delivery: &LogoutDelivery,
    ) -> Result<bool, RequestError> {
        let client = self.read(|view| Client::of_user(view, logout.user, delivery.client)).await?;
        let Some(client) = client else { return Ok(true) };
        // A user can register any number of clients with a silent server.
        let payer = if client.is_self_registered() {
            Payer::of_user(self.tenant.number(), logout.user).in_background()
        } else {
            Payer::of_backend(self.tenant.number())
        };
        let client_id = client.client_id();
        let Client { id, settings, source, .. } = client;
        let Some(url) = settings.backchannel_logout_uri else { return Ok(true) };
        tracing::debug!(client = %id, "sending a logout token");
        let sender = &self.shared.logout_client;
        let _slot = sender.slot(payer, delivery.failures > 0).await?;
        let now = self.now().unix_seconds();
        let claims = json!({
            "iss": self.issuer(),
            "aud": client_id,
            "sub": delivery.subject,
            "sid": logout.session.to_string(),
            "iat": now,
            "exp": now + TOKEN_TTL,
            "jti": URL_SAFE_NO_PAD.encode(self.tenant.node().clock.random::<16>()),
            "events": { "http://schemas.openid.net/event/backchannel-logout": {} },
        });
        let claims = claims.to_string().into_bytes();
        let token = self.sign(settings.id_token_algorithm, "logout+jwt", &claims).await?;
        let form = HeaderValue::from_static("application/x-www-form-urlencoded");
        let headers = HeaderMap::from_iter([(CONTENT_TYPE, form)]);
        let request = DeliveryRequest {
            url,
            source: source.of_urls(),
            headers,
            body: format!("logout_token={token}"),
        };
        let event = self.read(|view| view.get::<Event>(logout.sequence)).await?;
        let traces = &self.tenant.node().recent_traces;
        let cause = event.and_then(|event| traces.of_event(self.tenant.number(), &event));
        let failure = match trace::scope(cause, sender.deliver(request)).await {
            Ok((200..300, _)) => return Ok(true),
            Ok((status, _)) => format!("status {status}"),
            Err(error) => error.to_string(),
        };
        tracing::info!(client = %id, failure, "a client has not accepted a logout token");
        Ok(false)
    }
}
