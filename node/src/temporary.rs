//! A node for the tests of an application.

use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use http::Method;
use janua_base::secret::SecretHash;
use janua_storage::membership::node_identity::hex;
use serde::Deserialize;
use serde_json::json;
use tempfile::TempDir;
use url::Url;

use crate::api::{ApiError, NewUser, Tenant, UserChanges};
use crate::builder::Builder;
use crate::config::{Input, Source};
use crate::error::{Error, failed};
use crate::node::Node;
use crate::web::requests;

/// The settings of a temporary node. The builder's own ones override them.
const SETTINGS: [(&str, &str); 6] = [
    ("http.public_url", "http://localhost:3000/id"),
    ("http.shutdown_delay", "0"),
    ("cluster.shards", "2"),
    ("limits.authentication", "0"),
    ("passwords.memory_kib", "64"),
    ("passwords.iterations", "1"),
];

/// Time limit for a mail to reach the outbox.
const MAIL_TIMEOUT: Duration = Duration::from_secs(30);

/// Interval at which the outbox is read.
const MAIL_INTERVAL: Duration = Duration::from_millis(10);

/// A [`Node`] for one test. Dropping it stops the node and deletes its data. Tests can run in parallel.
///
/// Passwords have a cheap hash, logins have no rate limit, and mail stays in the [outbox](Self::outbox). A request
/// without `ConnectInfo` comes from loopback, so a test can call the router without a socket.
///
/// ```
/// use axum::{Router, body::Body, http::Request, routing::get};
/// use janua::api::NewOrganization;
/// use tower::ServiceExt;
///
/// # #[tokio::main] async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let janua = janua::Node::temporary().await?;
/// let app = Router::new().route("/billing", get("paid").layer(janua.require("billing:read")));
///
/// let ada = janua.sign_in("ada@example.com").await?;
/// janua.tenant("default").organizations().create(NewOrganization::named("Acme").owner(&ada.id)).await?;
///
/// let request = Request::get("/billing").header("authorization", ada.authorization());
/// assert_eq!(app.oneshot(request.body(Body::empty())?).await?.status(), 200);
/// # Ok(()) }
/// ```
#[derive(Debug)]
#[must_use = "the node stops when it is dropped"]
pub struct TemporaryNode {
    node: Node,
    _directory: TempDir,
}

/// A signed-in user of a [`TemporaryNode`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct TestUser {
    /// Id of the user.
    pub id: String,
    /// The verified email address.
    pub email: String,
    /// The password, for a test in a browser.
    pub password: String,
    /// The access token of the session.
    pub access_token: String,
    client: Tenant,
}

impl TestUser {
    /// Returns the value of the header `Authorization` for requests of this user.
    ///
    /// It stands for the cookie of a browser, so the guards of this node accept it without
    /// [`allow_tokens_without_client`](crate::Sessions::allow_tokens_without_client). Like each token, it acts in the
    /// organization that it names, if the user had one at the login.
    pub fn authorization(&self) -> String {
        format!("Bearer {}", self.access_token)
    }

    /// Returns typed calls that act as this user, like [`Session::client`](crate::Session::client). They follow the
    /// user's later memberships and switches.
    pub fn client(&self) -> Tenant {
        self.client.clone()
    }
}

/// A mail in the outbox of a [`TemporaryNode`].
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Mail {
    /// Email address of the recipient.
    pub to: String,
    /// Subject line.
    pub subject: String,
    /// Body as plain text.
    pub text: String,
    /// The links in the body.
    pub links: Vec<String>,
}

impl Mail {
    /// Returns the token in the mail's link, for example to [accept an invitation](crate::api::Organizations::accept_invitation).
    pub fn token(&self) -> Option<String> {
        self.links.iter().flat_map(|link| Url::parse(link)).find_map(|link| {
            link.query_pairs().find(|(name, _)| name == "token").map(|(_, token)| token.into())
        })
    }
}

impl Builder {
    /// Starts a [`TemporaryNode`] with this builder's settings, such as your [configuration](Self::configuration) and
    /// [hooks](Self::hook). It replaces the data directory and the cluster's addresses, so it touches no real data.
    ///
    /// # Errors
    ///
    /// The settings or the configuration file are invalid, or no temporary directory can be created.
    pub async fn temporary(mut self) -> Result<TemporaryNode, Error> {
        let directory = tempfile::tempdir()
            .map_err(|error| failed(format!("{error}: set TMPDIR to a writable directory")))?;
        let defaults =
            SETTINGS.map(|(key, value)| Input::Value(Source::Code, key.into(), value.into()));
        self.inputs.splice(..0, defaults);
        self.is_outbox_read = true;
        let free_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        let builder = self.data_dir(directory.path()).cluster_address(free_port);
        let isolating = [
            "cluster.join",
            "cluster.advertise",
            "mail.smtp_url",
            "backup.interval",
            "backup.continuous",
        ];
        let builder = isolating.into_iter().fold(builder, |builder, key| builder.set(key, ""));
        builder.init_cluster()?;
        let mut node = builder.start().await?;
        Arc::make_mut(&mut node.sessions.0).peer_of =
            |extensions| requests::peer(extensions).or(Some(Ipv4Addr::LOCALHOST.into()));
        Ok(TemporaryNode { node, _directory: directory })
    }
}

impl TemporaryNode {
    /// Signs a user in to the default tenant. It creates the account with a verified email address, unless it exists.
    /// An account with another password receives a new one, which ends its other sessions.
    ///
    /// # Errors
    ///
    /// The email address is invalid, or the user is suspended. The tenant allows no login with a password alone.
    pub async fn sign_in(&self, email: &str) -> Result<TestUser, Error> {
        let sessions = self.sessions();
        let password = hex(&SecretHash::of(email).0[..16]);
        let tenant = Tenant::new(sessions.client());
        let users = tenant.users();
        let token = match users.list().email(email).next().await? {
            Some(user) => match log_in(&tenant, email, &password).await {
                Err(error) if error.code() == "invalid_credentials" => {
                    users.update(&user.id, UserChanges::default().password(&password)).await?;
                    log_in(&tenant, email, &password).await?
                }
                token => token?,
            },
            None => {
                users
                    .create(NewUser::with_email(email).email_verified(true).password(&password))
                    .await?;
                log_in(&tenant, email, &password).await?
            }
        };
        let has_steps = || {
            failed(format!("the login of {email} needs a further step, such as a second factor"))
        };
        let access_token = token.ok_or_else(has_steps)?;
        let of_logins = sessions.clone().allow_tokens_without_client();
        let session = of_logins.check_token(&access_token, Ipv4Addr::LOCALHOST.into()).await;
        let session = session.map_err(failed)?;
        sessions.0.test_sessions.lock().insert(session.id.clone());
        let client = Tenant::new(sessions.client().in_session(&session.user.id, &session.id));
        Ok(TestUser { id: session.user.id, email: email.into(), password, access_token, client })
    }

    /// Returns the mails that the node has sent so far, newest first.
    ///
    /// # Errors
    ///
    /// The node has stopped.
    pub async fn outbox(&self) -> Result<Vec<Mail>, ApiError> {
        self.cluster().outbox().all().await
    }

    /// Waits for a mail to an email address whose subject or text contains `text`, and returns the newest one.
    ///
    /// # Errors
    ///
    /// No such mail arrives within 30 seconds.
    pub async fn wait_for_mail(&self, to: &str, text: &str) -> Result<Mail, Error> {
        let is_wanted = |mail: &Mail| {
            mail.to.eq_ignore_ascii_case(to)
                && (mail.subject.contains(text) || mail.text.contains(text))
        };
        let waiting = async {
            loop {
                if let Some(mail) = self.outbox().await?.into_iter().find(is_wanted) {
                    return Ok(mail);
                }
                tokio::time::sleep(MAIL_INTERVAL).await;
            }
        };
        let found = tokio::time::timeout(MAIL_TIMEOUT, waiting).await;
        found.map_err(|_| failed(format!("no mail to {to} contains {text:?}")))?
    }
}

/// Returns the access token of a login; `None` if the login has a further step.
async fn log_in(tenant: &Tenant, email: &str, password: &str) -> Result<Option<String>, ApiError> {
    #[derive(Deserialize)]
    struct Login {
        session: Option<Tokens>,
    }
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Tokens {
        access_token: String,
    }
    let body = json!({ "email": email, "password": password });
    let login: Login = tenant.call(Method::POST, "/auth/login").json(&body).send().await?;
    Ok(login.session.map(|tokens| tokens.access_token))
}

impl Deref for TemporaryNode {
    type Target = Node;

    fn deref(&self) -> &Node {
        &self.node
    }
}
