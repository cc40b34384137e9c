//! The running demo: nodes, simulated users and injected faults.

use std::panic::resume_unwind;
use std::sync::Arc;
use std::time::{Duration, Instant};

use janua_base::secret::Secret;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval};

use super::Demo;
use super::client::Client;
use super::display::{Action, Display};
use super::faults::{Fault, FaultSchedule};
use super::monitor::{self, ClusterState};
use super::nodes::{NodeProcess, Nodes, ProcessState};
use super::state::{Condition, NodeState, Phase, State};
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
pub struct Runner {
    state: State,
    nodes: Nodes,
    workload: Arc<Workload>,
    seen: watch::Receiver<ClusterState>,
    // Ended, and so aborted, when dropped.
    tasks: JoinSet<Result<(), Failure>>,
    operator: Secret,
    people: usize,
    length: Option<Duration>,
    kill_every: Option<Duration>,
    faults: Option<FaultSchedule>,
    /// Start of the current phase, or its last progress.
    since: Instant,
}

impl Runner {
    /// Starts the nodes and the monitoring.
    pub fn start(command: &Demo) -> Result<Self, Failure> {
        let mut nodes = Nodes::prepare(command.nodes.into())?;
        let bases = nodes.all().iter().map(|node| format!("http://{}", node.address));
        let workload = Arc::new(Workload::new(Client::new(bases, command.rate)?));
        nodes.start_all()?;
        let operator = nodes.operator_token.clone();
        let (sender, seen) = watch::channel(ClusterState::default());
        let mut tasks = JoinSet::new();
        let monitoring = monitor::run(workload.clone(), operator.clone(), sender);
        tasks.spawn(async {
            monitoring.await;
            Ok(())
        });
        Ok(Self {
            state: State::new(nodes.all().iter().map(node_state).collect()),
            nodes,
            workload,
            seen,
            tasks,
            operator,
            people: usize::try_from(command.rate).unwrap_or(USERS.1).clamp(USERS.0, USERS.1),
            length: command.length,
            kill_every: command.kill_every,
            faults: None,
            since: Instant::now(),
        })
    }

    /// Runs until the user quits, or until the time is over and all writes are verified.
    pub async fn run(&mut self, display: &mut Display) -> Result<(), Failure> {
        let (mut frame, mut second) = (interval(FRAME), interval(Duration::from_secs(1)));
        frame.set_missed_tick_behavior(MissedTickBehavior::Skip);
        second.set_missed_tick_behavior(MissedTickBehavior::Skip);
        loop {
            tokio::select! {
                action = display.next_action() => match action {
                    Action::Quit => return Ok(()),
                    action => self.perform(action)?,
                },
                _ = frame.tick() => {
                    self.update()?;
                    display.draw(&self.state)?;
                }
                _ = second.tick() => {
                    self.update_counts()?;
                    display.print_line(&self.state)?;
                }
                Some(ended) = self.tasks.join_next() => return match ended {
                    Ok(worked) => worked,
                    // No task is aborted before this function returns, so the task has panicked.
                    Err(error) => resume_unwind(error.into_panic()),
                },
            }
        }
    }

    /// Ends the nodes, removes their directory, and returns the final state.
    pub fn finish(mut self) -> Result<State, Failure> {
        self.state.counts = self.workload.client.counts().clone();
        self.state.phase = Phase::Ended;
        self.tasks.abort_all();
        self.nodes.close()?;
        Ok(self.state)
    }

    fn perform(&mut self, action: Action) -> Result<(), Failure> {
        let (selected, count) = (self.state.selected, self.state.nodes.len());
        match action {
            Action::Choose(place) if place < count => self.state.selected = place,
            Action::ChoosePrevious => self.state.selected = (selected + count - 1) % count,
            Action::ChooseNext => self.state.selected = (selected + 1) % count,
            Action::KillOrRestart => match self.nodes.all()[selected].state {
                ProcessState::Running | ProcessState::Stopped => self.kill(selected),
                ProcessState::Killed | ProcessState::Exited => self.nodes.start(selected)?,
            },
            Action::StopOrContinue => self.nodes.stop_or_continue(selected)?,
            Action::Choose(_) | Action::Quit => {}
        }
        Ok(())
    }

    fn kill(&mut self, node: usize) {
        self.nodes.kill(node);
        self.state.kills += 1;
    }

    /// Updates the state, and performs the steps that are due.
    fn update(&mut self) -> Result<(), Failure> {
        self.nodes.reap();
        let is_complete = self.refresh_state();
        let now = Instant::now();
        match self.state.phase {
            Phase::Starting if is_complete => self.begin(now),
            Phase::Starting => self.check_start(now)?,
            Phase::Working => {
                self.inject_fault(now)?;
                if self.length.is_some_and(|length| now - self.since >= length) {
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
        let client = &self.workload.client;
        let nodes = self.nodes.all().iter().enumerate();
        let nodes = nodes.map(|(place, node)| match node_state(node) {
            node if node.condition == Condition::Unready && client.is_ready(place) => {
                NodeState { condition: Condition::Serving, ..node }
            }
            node => node,
        });
        self.state.nodes = nodes.collect();
        let seen = self.seen.borrow();
        self.state.leaders.clone_from(&seen.leaders);
        seen.is_complete && self.state.all_serve()
    }

    fn begin(&mut self, now: Instant) {
        self.tasks.spawn(workload::run(self.workload.clone(), self.operator.clone(), self.people));
        self.faults = self.kill_every.map(|every| FaultSchedule::new(every, now));
        self.state.phase = Phase::Working;
        self.since = now;
    }

    fn check_start(&self, now: Instant) -> Result<(), Failure> {
        if let Some(node) = self.nodes.all().iter().find(|node| node.state == ProcessState::Exited)
        {
            return Err(failed(format!("{} exited: {}", node.name, node.last_log_line())));
        }
        if now - self.since > START_TIMEOUT {
            let logs = self
                .nodes
                .all()
                .iter()
                .map(NodeProcess::last_log_line)
                .collect::<Vec<_>>()
                .join("; ");
            return Err(failed(format!(
                "the nodes did not form a cluster within {START_TIMEOUT:?}; last log lines: {logs}"
            )));
        }
        Ok(())
    }

    fn inject_fault(&mut self, now: Instant) -> Result<(), Failure> {
        let Some(faults) = &mut self.faults else { return Ok(()) };
        let nodes = self.nodes.all();
        let gone =
            |node: &NodeProcess| matches!(node.state, ProcessState::Killed | ProcessState::Exited);
        let down = nodes.iter().position(gone);
        match faults.due(now, nodes.len(), down, self.state.all_serve()) {
            Some(Fault::Kill(node)) => self.kill(node),
            Some(Fault::Restart(node)) => self.nodes.start(node)?,
            None => {}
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

/// Converts the state of a process, without a readiness check.
fn node_state(node: &NodeProcess) -> NodeState {
    let condition = match node.state {
        ProcessState::Running => Condition::Unready,
        ProcessState::Stopped => Condition::Stopped,
        ProcessState::Killed => Condition::Killed,
        ProcessState::Exited => Condition::Ended,
    };
    NodeState { name: node.name.clone(), address: node.address, condition }
}
