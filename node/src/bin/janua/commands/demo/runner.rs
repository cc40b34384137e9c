//! The running demo: nodes, simulated users and injected faults.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crossterm::event::KeyCode;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use janua_base::task::{self, Task};
use tokio::sync::watch;
use tokio::time::{MissedTickBehavior, interval};

use super::Demo;
use super::client::Client;
use super::display::Display;
use super::monitor::{self, ClusterState};
use super::nodes::{NodeProcess, Nodes};
use super::state::{Condition, Phase, State};
use super::workload::{self, Workload};
use crate::failure::{Failure, failed};

/// Interval between two frames.
const FRAME: Duration = Duration::from_millis(100);

/// Timeout for forming the cluster.
const START_TIMEOUT: Duration = Duration::from_secs(90);

/// Timeout of the final verification since its last progress.
const VERIFICATION_TIMEOUT: Duration = Duration::from_secs(30);

/// Minimum and maximum number of simulated users; each has one request in flight.
const USERS: (usize, usize) = (8, 128);

/// The running demo.
pub struct Runner<'a> {
    command: &'a Demo,
    state: State,
    nodes: Nodes,
    workload: Arc<Workload>,
    seen: watch::Receiver<ClusterState>,
    // Ended, and so aborted, when dropped.
    tasks: FuturesUnordered<Task<Result<(), Failure>>>,
    /// Time of the last step of `--kill-every`.
    last_fault: Instant,
    /// Start of the current phase, or its last progress.
    since: Instant,
}

impl<'a> Runner<'a> {
    /// Starts the nodes and the monitoring.
    pub fn start(command: &'a Demo) -> Result<Self, Failure> {
        let mut nodes = Nodes::prepare(command.nodes.into())?;
        let bases = nodes.all.iter().map(|node| format!("http://{}", node.state.address));
        let workload = Arc::new(Workload::new(Client::new(bases, command.rate)?));
        nodes.start_all()?;
        let operator = nodes.operator_token.clone();
        let (sender, seen) = watch::channel(ClusterState::default());
        let tasks = FuturesUnordered::new();
        let monitoring = monitor::run(workload.clone(), operator, sender);
        tasks.push(task::named("demo monitor").spawn(async {
            monitoring.await;
            Ok(())
        }));
        let states = nodes.all.iter().map(|node| node.state.clone()).collect();
        let state = State { nodes: states, ..State::default() };
        let now = Instant::now();
        Ok(Self { command, state, nodes, workload, seen, tasks, last_fault: now, since: now })
    }

    /// Runs until the user quits, or until the time is over and all writes are verified.
    pub async fn run(&mut self, display: &mut Display) -> Result<(), Failure> {
        let mut frame = interval(FRAME);
        let mut second = interval(Duration::from_secs(1));
        frame.set_missed_tick_behavior(MissedTickBehavior::Skip);
        second.set_missed_tick_behavior(MissedTickBehavior::Skip);
        loop {
            tokio::select! {
                key = display.next_key() => match key {
                    KeyCode::Char('q') | KeyCode::Esc => return Ok(()),
                    key => self.handle_key(key)?,
                },
                _ = frame.tick() => {
                    self.update()?;
                    display.draw(&self.state)?;
                }
                _ = second.tick() => {
                    self.update_counts()?;
                    display.print_line(&self.state)?;
                }
                Some(ended) = self.tasks.next() => return ended.map_err(failed)?,
            }
        }
    }

    /// Ends the nodes, removes their directory, and returns the final state.
    pub fn finish(mut self) -> Result<State, Failure> {
        self.state.counts = self.workload.client.counts().clone();
        self.state.phase = Phase::Ended;
        self.tasks.clear();
        self.nodes.close()?;
        Ok(self.state)
    }

    fn handle_key(&mut self, key: KeyCode) -> Result<(), Failure> {
        let selected = self.state.selected;
        let count = self.state.nodes.len();
        match key {
            KeyCode::Up | KeyCode::Left => self.state.selected = (selected + count - 1) % count,
            KeyCode::Down | KeyCode::Right => self.state.selected = (selected + 1) % count,
            KeyCode::Char('k') if self.nodes.all[selected].is_down() => {
                self.nodes.all[selected].start()?
            }
            KeyCode::Char('k') => self.kill(selected),
            KeyCode::Char('s') => self.nodes.all[selected].stop_or_continue()?,
            KeyCode::Char(digit) => {
                let place = ('1'..='9').take(count).position(|number| number == digit);
                self.state.selected = place.unwrap_or(selected);
            }
            _ => {}
        }
        Ok(())
    }

    fn kill(&mut self, node: usize) {
        self.nodes.all[node].kill();
        self.state.kills += 1;
    }

    /// Updates the state, and performs the steps that are due.
    fn update(&mut self) -> Result<(), Failure> {
        let is_complete = self.refresh_state();
        let now = Instant::now();
        match self.state.phase {
            Phase::Starting if is_complete => self.begin(now),
            Phase::Starting => self.check_start(now)?,
            Phase::Working => {
                self.inject_fault(now)?;
                if self.command.length.is_some_and(|length| now - self.since >= length) {
                    self.end_work(now)?;
                }
            }
            Phase::Checking => self.check_verification(now)?,
            Phase::Ended => {}
        }
        Ok(())
    }

    /// Copies the last observed state; returns true if the cluster is complete.
    fn refresh_state(&mut self) -> bool {
        for (place, node) in self.nodes.all.iter_mut().enumerate() {
            node.update(self.workload.client.is_ready(place));
            self.state.nodes[place].condition = node.state.condition;
        }
        let seen = self.seen.borrow();
        self.state.leaders.clone_from(&seen.leaders);
        seen.is_complete && self.state.all_serve()
    }

    fn begin(&mut self, now: Instant) {
        let users = (self.command.rate as usize).clamp(USERS.0, USERS.1);
        let operator = self.nodes.operator_token.clone();
        let work = workload::run(self.workload.clone(), operator, users);
        self.tasks.push(task::named("demo workload").spawn(work));
        self.last_fault = now;
        self.state.phase = Phase::Working;
        self.since = now;
    }

    fn check_start(&self, now: Instant) -> Result<(), Failure> {
        let nodes = &self.nodes.all;
        if let Some(node) = nodes.iter().find(|node| node.state.condition == Condition::Ended) {
            return Err(failed(format!("{} exited: {}", node.state.name, node.last_log_line())));
        }
        if now - self.since > START_TIMEOUT {
            let logs = nodes.iter().map(NodeProcess::last_log_line).collect::<Vec<_>>().join("; ");
            return Err(failed(format!(
                "the nodes did not form a cluster within {START_TIMEOUT:?}; last log lines: {logs}"
            )));
        }
        Ok(())
    }

    /// Kills each node in turn, and restarts it halfway to the next kill. At most one is down, so a quorum remains.
    fn inject_fault(&mut self, now: Instant) -> Result<(), Failure> {
        if self.command.kill_every.is_none_or(|every| now - self.last_fault < every / 2) {
            return Ok(());
        }
        self.last_fault = now;
        if let Some(node) = self.nodes.all.iter_mut().find(|node| node.is_down()) {
            node.start()?;
        } else if self.state.all_serve() {
            self.kill(self.state.kills as usize % self.nodes.all.len());
        }
        Ok(())
    }

    fn end_work(&mut self, now: Instant) -> Result<(), Failure> {
        self.workload.stop();
        self.state.seconds = (now - self.since).as_secs();
        self.state.phase = Phase::Checking;
        self.since = now;
        self.nodes.start_all()
    }

    fn check_verification(&self, now: Instant) -> Result<(), Failure> {
        if now - self.since <= VERIFICATION_TIMEOUT {
            return Ok(());
        }
        let counts = &self.state.counts;
        let left = counts.acknowledged.saturating_sub(counts.checked + counts.lost);
        Err(failed(format!("{left} acknowledged writes could not be checked")))
    }

    /// Updates the counters once per second.
    fn update_counts(&mut self) -> Result<(), Failure> {
        let checked = self.state.counts.checked;
        self.state.update_counts(self.workload.client.counts().clone());
        match self.state.phase {
            Phase::Working => self.state.seconds = self.since.elapsed().as_secs(),
            Phase::Checking => {
                if self.state.counts.checked > checked {
                    self.since = Instant::now();
                }
                self.nodes.start_all()?;
            }
            Phase::Starting | Phase::Ended => {}
        }
        Ok(())
    }
}
