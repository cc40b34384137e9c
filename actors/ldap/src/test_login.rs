//! The test of a connection: the steps of a login, without an account or a session.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::request::payer;
use janua_base::ids::UserId;
use janua_ldap_state::{LdapConnection, LdapConnectionId};
use janua_services::hashing::Plaintext;
use janua_state::frame::command::Rejection;

use crate::Ldap;
use crate::bind::Candidate;
use crate::client::{LdapError, is_plain, printable};
use crate::login::in_time;
use crate::service_account::OpenError;

/// The result of one step of a test.
#[derive(Debug)]
pub struct TestStep {
    pub name: &'static str,
    pub is_ok: bool,
    /// The result, or the setting to change.
    pub message: String,
}

/// The reason for which a test ends early.
enum Failure {
    Step(&'static str, String),
    Request(RequestError),
}

impl Failure {
    fn of(step: &'static str, error: OpenError, remedy: &str) -> Self {
        match error {
            OpenError::Directory(error) => Self::Step(step, format!("{error}.{remedy}")),
            OpenError::Request(error) => Self::Request(error),
        }
    }
}

struct Test<'a> {
    ldap: Ldap<'a>,
    steps: Vec<TestStep>,
}

impl Ldap<'_> {
    /// Tries the login of one user, also at a disabled connection. A wrong password counts in the lockout.
    pub async fn test(
        self,
        context: &Context,
        id: LdapConnectionId,
        name: String,
        password: Plaintext,
    ) -> Result<Vec<TestStep>, RequestError> {
        let connection = self.get(id).await?;
        let tenant = self.tenant.clone();
        let context = context.for_step();
        let slot = self.slot().await?;
        let task = payer::spawn("LDAP test login", async move {
            let _slot = slot;
            let mut test = Test { ldap: Ldap::of(&tenant), steps: Vec::new() };
            match Box::pin(test.run(&context, connection, name.trim(), &password)).await {
                Ok(()) => {}
                Err(Failure::Step(name, message)) => {
                    test.set(TestStep { name, is_ok: false, message })
                }
                Err(Failure::Request(error)) => return Err(error),
            }
            Ok(test.steps)
        });
        task.await.map_err(|_| RequestError::unavailable("the test was interrupted"))?
    }
}

impl Test<'_> {
    async fn run(
        &mut self,
        context: &Context,
        connection: LdapConnection,
        name: &str,
        password: &Plaintext,
    ) -> Result<(), Failure> {
        let opened = self.ldap.observe(connection.id, self.ldap.open(&connection)).await;
        let mut reader = opened.map_err(|error| self.explain_opening(&connection, error))?;
        self.pass_transport(&reader.settings.urls[..1]);
        self.pass("bind", "The directory accepts the service account.");

        let all = self.ldap.observe(connection.id, reader.find_by_name(name)).await;
        let mut all = all
            .map_err(|error| Failure::of("search", error, " See users.baseDn and users.filter."))?;
        let Some(found) = all.pop() else {
            let message = "No entry has this name. Check users.baseDn, users.filter and attributes.username, and that bindDn may read the entry.";
            return Err(Failure::Step("search", message.into()));
        };
        if !all.is_empty() {
            let message = "Several entries have this name. Narrow users.baseDn or users.filter, or choose a unique attributes.username.";
            return Err(Failure::Step("search", message.into()));
        }
        self.pass(
            "search",
            format!("Found {}.", printable(found.as_ref().map_or("one entry", |one| &one.dn))),
        );
        let found =
            found.map_err(|problem| Failure::Step("attributes", problem.message().into()))?;

        let mut candidate = Candidate { connection, reader, found };
        self.ldap.bind(context, &candidate, None, password).await.map_err(explain_bind)?;
        self.pass("bind", "The directory accepts the service account and the user's password.");
        self.check_attributes(&candidate).await?;

        let groups = in_time(self.ldap.groups_of(&mut candidate)).await;
        let groups = groups.map_err(|error| {
            Failure::of("groups", error, " See groups.baseDn and groups.filter.")
        })?;
        let names: Vec<_> = groups.into_iter().map(|group| group.name).collect();
        let message = match names.len() {
            0 if candidate.connection.settings.groups.is_none() => {
                "Set groups.baseDn to read groups.".into()
            }
            0 => "No group in groups.baseDn and groups.filter has this member.".into(),
            count => format!("Groups ({count}): {}.", printable(&names.join(", "))),
        };
        self.pass("groups", message);
        Ok(())
    }

    /// Applies the entry in a dry run.
    async fn check_attributes(&mut self, candidate: &Candidate) -> Result<(), Failure> {
        let entry = &candidate.found.entry;
        let connection = &candidate.connection;
        let system = Context::system();
        let outcome = self
            .ldap
            .read_as(&system, |context| entry.apply(context, connection, UserId::new(0, 0)));
        if let Some(problem) = outcome.await.map_err(Failure::Request)?.problems.first() {
            return Err(Failure::Step("attributes", problem.message().into()));
        }
        let [first, last] = entry.profile.names();
        let [username, email, first, last] = [&entry.username, &entry.email, first, last]
            .map(|value| value.as_deref().unwrap_or("(none)"));
        self.pass(
            "attributes",
            format!("username: {username}, email: {email}, firstName: {first}, lastName: {last}"),
        );
        Ok(())
    }

    fn explain_opening(&mut self, connection: &LdapConnection, error: OpenError) -> Failure {
        let remedy = match &error {
            OpenError::Directory(LdapError::Tls(_)) => {
                self.pass("connect", "The server accepts connections.");
                return Failure::of("TLS", error, "");
            }
            OpenError::Directory(LdapError::ServiceBind { .. }) => {
                " The next bind follows after you save the connection, or after 15 minutes."
            }
            OpenError::Directory(LdapError::Rejected { .. }) => " See bindDn and the server's log.",
            _ => return Failure::of("connect", error, ""),
        };
        self.pass_transport(&connection.settings.urls);
        Failure::of("bind", error, remedy)
    }

    /// Adds the steps before the bind, for the URLs of which one has responded.
    fn pass_transport(&mut self, urls: &[String]) {
        self.pass("connect", format!("Connected to {}.", urls.join(" or ")));
        let is_plain = urls.iter().all(|url| is_plain(url));
        self.pass(
            "TLS",
            if is_plain { "Not used on loopback." } else { "The certificate is valid." },
        );
    }

    fn pass(&mut self, name: &'static str, message: impl Into<String>) {
        self.set(TestStep { name, is_ok: true, message: message.into() });
    }

    fn set(&mut self, step: TestStep) {
        match self.steps.iter_mut().find(|known| known.name == step.name) {
            Some(known) => *known = step,
            None => self.steps.push(step),
        }
    }
}

fn explain_bind(error: OpenError) -> Failure {
    let OpenError::Request(RequestError::Rejected(rejection, _)) = &error else {
        return Failure::of("bind", error, " Check the user's entry in the directory.");
    };
    let message = match rejection {
        Rejection::InvalidCredentials => {
            "The directory accepts the service account, but not the user's password. Check password."
        }
        Rejection::AccountSuspended => {
            "The user is disabled or expired. Enable the entry in the directory."
        }
        Rejection::PasswordExpired => {
            "The user's password has expired or must change. Change it in the directory."
        }
        Rejection::AccountLocked { .. } => {
            "The user is locked after too many wrong passwords. Unlock the user, or wait."
        }
        _ => return Failure::of("bind", error, ""),
    };
    Failure::Step("bind", message.into())
}
