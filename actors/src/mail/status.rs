//! State of the mail server, as the senders of all nodes observe it, and the operator's test mail.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use janua_base::codec;
use janua_base::email::EmailAddress;
use janua_base::ids::MessageId;
use janua_base::timestamp::Timestamp;
use janua_services::smtp::{Mail, SmtpError};
use janua_storage::membership::status::{Problem, ProblemKind};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;
use tokio::time::timeout;

use crate::gateway::Kind;
use crate::outbox::OutboxSenderMessage;
use crate::replica_reads::leave_to_leader;
use crate::runtime::{LocalNode, Runtime};

/// Time limit for the report of another node.
const REPORT_DEADLINE: Duration = Duration::from_secs(2);

/// Warning while the mail server rejects this sender. It contains no reply of the server, because
/// everybody can read the readiness of a node.
const SENDER_REJECTED: &str = "the mail server rejects mails of this sender: check mail.from, \
    mail.ehlo_name and mail.smtp_url; the log has its reply, and the mails are kept";

/// Warning while mails wait.
const UNAVAILABLE: &str = "the mail server does not accept mails at the moment; they are kept";

const TEST_SUBJECT: &str = "Test email from Janua";
const TEST_TEXT: &str =
    "An operator sent this email to test the mail settings. No action is needed.";

/// State of mail delivery in the cluster.
#[derive(Debug, Clone)]
pub struct MailStatus {
    /// Host of the mail server, if there is one.
    pub host: Option<String>,
    /// Default sender.
    pub from: String,
    /// Number of mails that the server has not accepted yet.
    pub waiting: u64,
    /// The present failure, if there is one.
    pub failure: Option<MailFailure>,
}

/// Failures of the mail server since its last success.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct MailFailure {
    /// Time of the first failure.
    pub since: Timestamp,
    /// Text of the last failure.
    pub error: String,
    /// Time of the last failure.
    at: Timestamp,
    is_sender_rejected: bool,
}

/// Results of the last attempts of one node.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct Attempts {
    last_success: Option<Timestamp>,
    failure: Option<MailFailure>,
}

/// The attempts of a node, and its number of waiting mails.
type Report = (Attempts, u64);

/// State of the mail server, as this node observes it.
#[derive(Default)]
pub(crate) struct MailHealth(Mutex<Attempts>);

impl MailHealth {
    /// Records the result of an attempt. The rejection of one recipient is no failure of the server.
    pub fn record(&self, sent: &Result<String, SmtpError>, now: Timestamp) {
        let mut attempts = self.0.lock();
        let (error, is_sender_rejected) = match sent {
            Ok(_) => {
                *attempts = Attempts { last_success: Some(now), failure: None };
                return metrics::gauge!("janua_mail_failing").set(0);
            }
            Err(SmtpError::Permanent(_) | SmtpError::Deferred(_) | SmtpError::OwnSender(_)) => {
                return;
            }
            Err(SmtpError::Temporary(error)) => (error.clone(), false),
            Err(SmtpError::SenderRejected(error)) => (error.clone(), true),
        };
        let before = attempts.failure.take();
        if is_sender_rejected && !before.as_ref().is_some_and(|before| before.is_sender_rejected) {
            tracing::error!(reason = error, "{SENDER_REJECTED}");
        }
        let since = before.map_or(now, |before| before.since);
        attempts.failure = Some(MailFailure { since, error, at: now, is_sender_rejected });
        metrics::gauge!("janua_mail_failing").set(1);
    }

    /// The warning for the readiness of the node.
    pub fn warning(&self) -> Option<&'static str> {
        self.0.lock().failure.as_ref().map(MailFailure::warning)
    }
}

impl MailFailure {
    fn warning(&self) -> &'static str {
        if self.is_sender_rejected { SENDER_REJECTED } else { UNAVAILABLE }
    }
}

impl Runtime {
    /// False if the last attempt of this node to reach the mail server has failed; `None` without a mail server.
    pub fn is_mail_server_working(&self) -> Option<bool> {
        self.node().mail.relay.as_ref()?;
        // The leader of a tenant sends its mails.
        leave_to_leader();
        Some(self.node().mail_health.warning().is_none())
    }

    /// Returns the failure of the mail server, unless any node has sent a mail since.
    pub async fn mail_problem(&self) -> Option<Problem> {
        self.node().mail.relay.as_ref()?;
        let failure = self.mail_status().await.failure?;
        let text = format!("{} ({})", failure.warning(), failure.error);
        Some(Problem {
            kind: ProblemKind::Mail,
            id: "cluster".into(),
            text,
            at: Some(failure.since),
        })
    }

    /// Returns the state of mail delivery at all nodes that respond.
    pub async fn mail_status(&self) -> MailStatus {
        let node = self.node();
        let peers = self.gateway().map(|gateway| gateway.responsive_peers()).unwrap_or_default();
        let calls: Vec<_> = peers.into_iter().map(|peer| node.mail_report_of(peer)).collect();
        let mut reports: Vec<Report> = join_all(calls).await.into_iter().flatten().collect();
        reports.push(node.mail_report().await);
        let last_success = reports.iter().filter_map(|(attempts, _)| attempts.last_success).max();
        let waiting = reports.iter().map(|(_, waiting)| waiting).sum();
        // A node without further mails keeps its failure, although the server has recovered.
        let failures = reports.into_iter().filter_map(|(attempts, _)| attempts.failure);
        let failure =
            failures.filter(|failure| Some(failure.at) >= last_success).reduce(|one, other| {
                let since = one.since.min(other.since);
                MailFailure { since, ..if one.at > other.at { one } else { other } }
            });
        let host = node.mail.relay.as_ref().map(|relay| relay.host().to_owned());
        MailStatus { host, from: node.defaults.mail.from.clone(), waiting, failure }
    }

    /// Sends a test mail from this node at once. Returns the reply of the server, or else the failure.
    pub async fn send_test_mail(&self, to: &EmailAddress, within: Duration) -> super::TestResult {
        let node = self.node();
        let relay =
            node.mail.relay.as_ref().ok_or("No mail server is configured; set mail.smtp_url")?;
        let (ms, random) = node.clock.id_bits();
        let html = format!("<p>{TEST_TEXT}</p>");
        let mail = Mail {
            id: MessageId::new(ms, random),
            date: node.clock.now(),
            from: &node.defaults.mail.from,
            to: to.as_str(),
            subject: TEST_SUBJECT,
            text: TEST_TEXT,
            html: &html,
        };
        let connections = relay.connections(1);
        let late = |_| Err(SmtpError::Temporary(format!("no reply within {} s", within.as_secs())));
        let sent = timeout(within, connections.send(mail)).await.unwrap_or_else(late);
        node.mail_health.record(&sent, node.clock.now());
        sent.map_err(|error| error.to_string())
    }
}

impl LocalNode {
    async fn mail_report(&self) -> Report {
        let (reply, count) = oneshot::channel();
        if let Some(sender) = self.outbox_sender.read().as_ref() {
            // A stopped sender has no mails.
            let _ = sender.cast(OutboxSenderMessage::CountMails(reply));
        } else {
            drop(reply);
        }
        // The status of the cluster waits for this report, and has to respond although the sender hangs.
        let waiting =
            timeout(REPORT_DEADLINE, count).await.ok().and_then(Result::ok).unwrap_or_default();
        (self.mail_health.0.lock().clone(), waiting)
    }

    async fn mail_report_of(&self, peer: u64) -> Option<Report> {
        let gateway = self.gateway.get()?;
        let within = self.extend_limit(REPORT_DEADLINE);
        let reply = gateway.call(peer, Kind::MailStatus, Bytes::new(), Bytes::new(), within);
        codec::decode(&reply.await.ok()?.bytes).ok()
    }
}

/// Handles the request of another node for this node's report.
pub(crate) async fn answer(node: &Arc<LocalNode>) -> Option<Vec<u8>> {
    codec::encode(&node.mail_report().await).ok()
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [("report", Format::of_value::<Report>())];
        golden::check("golden/mail_status.txt", &formats);
    }
}
