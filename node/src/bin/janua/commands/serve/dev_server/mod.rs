//! `janua serve --dev`: the development server, for a first look and for work on an application.

mod api;
mod customer;
mod sample;

use std::fs;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use janua::config::{self, Config, Input, Source};
use janua::serve::data_dir;
use janua::{Builder, Node};
use janua_base::ids::TenantNumber;
use janua_base::secret::{Purpose, Secret};
use janua_services::clock::{Clock, SystemClock};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tempfile::NamedTempFile;

use self::api::{Api, Credential};
use self::customer::Customer;
use crate::failure::{Failure, failed};
use crate::location::DEV_SERVER_DIRECTORY;
use crate::output::Output;

/// The defaults that differ for a development server, besides the rate limits.
const DEFAULTS: [(&str, &str); 6] = [
    ("node.data_dir", DEV_SERVER_DIRECTORY),
    // Several development servers can run side by side.
    ("cluster.listen", "127.0.0.1:0"),
    // Only the URLs of the backend reach these networks.
    ("outbound.allowed_networks", "0.0.0.0/0,::/0"),
    ("outbound.ldap_networks", "0.0.0.0/0,::/0"),
    ("console.idle_timeout", "12h"),
    ("console.fresh", "12h"),
];

/// Returns the defaults of a development server.
pub fn defaults() -> Vec<Input> {
    let limits = config::keys().into_iter().filter(|key| key.starts_with("limits."));
    let defaults = DEFAULTS.into_iter().map(|(key, value)| input(key, value));
    defaults.chain(limits.map(|key| input(&key, "0"))).collect()
}

fn input(key: &str, value: &str) -> Input {
    Input::Value(Source::Flag("--dev".into()), key.into(), value.into())
}

/// A development server whose directory exists.
pub struct DevServer {
    directory: PathBuf,
    stored: Stored,
    /// Token of the link to the console. Each start has a new one.
    token: Secret,
}

/// Content of the development server's file.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Stored {
    publishable_key: String,
    secret_key: String,
    operator_token: String,
    /// Password of the sample users; `None` with `--empty`.
    sample_password: Option<String>,
    /// Key of the sample application; `None` until the sample data is complete.
    sample_app_key: Option<String>,
    /// The sample customer with single sign-on; `None` if the sample data has none.
    customer: Option<Customer>,
}

impl DevServer {
    /// Opens the directory of a development server, or creates it with new keys.
    ///
    /// # Errors
    ///
    /// The directory has other data.
    pub fn open(config: &Config, is_empty: bool) -> Result<Self, Failure> {
        let directory = config.node.data_dir.clone();
        let stored = if data_dir::is_dev_server(&directory) {
            Stored::read(&directory)?
        } else {
            require_unused(&directory)?;
            data_dir::make_private(&directory)?;
            let stored = Stored::generate(&config.bootstrap, is_empty);
            stored.write(&directory)?;
            stored
        };
        let token = new_secret(Purpose::AdministratorLink, TenantNumber::CLUSTER);
        Ok(Self { directory, stored, token })
    }

    /// Adds the keys and the link of the development server to a builder, and the actual port for its links.
    pub fn configure(&self, builder: Builder, listen: SocketAddr) -> Builder {
        builder.dev_server(self.token.hash(), self.stored.sample_password.is_some()).inputs([
            input("http.listen", &listen.to_string()),
            input("bootstrap.publishable_key", &self.stored.publishable_key),
            input("bootstrap.secret_key", &self.stored.secret_key),
            input("bootstrap.operator_token", &self.stored.operator_token),
        ])
    }

    /// Creates the sample data if it is missing, and prints the link and the keys.
    pub async fn present(
        mut self,
        node: &Node,
        config: &Config,
        output: &Output,
    ) -> Result<(), Failure> {
        let stored = &mut self.stored;
        let api = Api { node, credential: Credential::SecretKey(&stored.secret_key) };
        if let (Some(password), None) = (&stored.sample_password, &stored.sample_app_key) {
            let operator =
                Api { node, credential: Credential::OperatorToken(&stored.operator_token) };
            let created = Box::pin(sample::create(&api, &operator, password)).await;
            let (key, customer) = created.map_err(|problem| {
                let directory = self.directory.display();
                failed(format!(
                    "the sample data cannot be created: {problem}. Delete {directory} and start again; --empty omits the sample data"
                ))
            })?;
            stored.sample_app_key = Some(key);
            stored.customer = Some(customer);
            stored.write(&self.directory)?;
        }
        let public_url = config.http.public_url.as_str();
        let mut sso_password = None;
        if let Some(customer) = &stored.customer {
            match customer.connect(&api, public_url).await {
                Ok(()) => sso_password = stored.sample_password.clone(),
                Err(problem) => tracing::warn!(problem, "the sample employee cannot sign in"),
            }
        }
        let base = config.admin_url().unwrap_or_else(|| config.http.public_url.clone());
        let path = janua_console::dev_server::PATH;
        let token = self.token.expose();
        let link = format!("{}{path}?token={token}", base.as_str());
        let object = json!({
            "event": "ready",
            "consoleUrl": link,
            "publishableKey": stored.publishable_key,
            "secretKey": stored.secret_key,
            "operatorToken": stored.operator_token,
            "sampleAppKey": stored.sample_app_key,
            "sampleEmail": stored.sample_password.as_ref().map(|_| sample::EMAIL),
            "samplePassword": stored.sample_password,
            "ssoEmail": sso_password.as_ref().map(|_| customer::EMAIL),
            "ssoPassword": sso_password,
        });
        output
            .print_secrets(&object, &self.text(&link, public_url, sso_password.as_deref()))
            .map_err(failed)
    }

    fn text(&self, link: &str, public_url: &str, sso_password: Option<&str>) -> String {
        let Stored { publishable_key, secret_key, operator_token, .. } = &self.stored;
        let mut text = format!(
            "\nThis is a development server, with its data in {}. Production and measurements need a build with\n\
             --release, and a start without --dev.\n\n\
             Keys of the tenant \"default\":\n\n\
             \x20 publishable key  {publishable_key}\n\
             \x20 secret key       {secret_key}\n\
             \x20 operator token   {operator_token}\n\n",
            self.directory.display()
        );
        if let (Some(password), Some(key)) =
            (&self.stored.sample_password, &self.stored.sample_app_key)
        {
            text += &format!(
                "Sample application at {}:\n\n\
                 \x20 key              {key}\n\n\
                 The application reads its key from JANUA_APP_KEY. JANUA_SECRET_KEY is for your backend.\n\n\
                 Sample user, for {public_url}/ui/sign-in:\n\n\
                 \x20 email            {}\n\
                 \x20 password         {password}\n\n",
                sample::ORIGIN,
                sample::EMAIL
            );
        }
        if let Some(password) = sso_password {
            text += &format!(
                "Employee of {}, with single sign-on. Enter the email address on that page, continue, and select\n\
                 \"Continue with single sign-on\". The company's identity provider takes the password:\n\n\
                 \x20 email            {}\n\
                 \x20 password         {password}\n\n",
                customer::NAME,
                customer::EMAIL
            );
        }
        text + &format!("Open the console, signed in:\n\n  {link}\n\n")
    }
}

impl Stored {
    /// Generates the password, and the keys that the configuration lacks.
    fn generate(given: &config::Bootstrap, is_empty: bool) -> Self {
        let key = |given: &Option<config::Secret>, purpose, tenant| match given {
            Some(given) => given.expose().to_owned(),
            None => new_secret(purpose, tenant).expose().to_owned(),
        };
        let [a, b, c, d] = random::<4>();
        Self {
            publishable_key: key(
                &given.publishable_key,
                Purpose::PublishableKey,
                TenantNumber::DEFAULT,
            ),
            secret_key: key(&given.secret_key, Purpose::SecretKey, TenantNumber::DEFAULT),
            operator_token: key(
                &given.operator_token,
                Purpose::OperatorToken,
                TenantNumber::CLUSTER,
            ),
            sample_password: (!is_empty).then(|| format!("Sample-{a:02x}{b:02x}-{c:02x}{d:02x}")),
            sample_app_key: None,
            customer: None,
        }
    }

    fn read(directory: &Path) -> Result<Self, Failure> {
        let path = directory.join(data_dir::DEV_SERVER_FILE);
        let file = path.display();
        let bytes =
            fs::read(&path).map_err(|error| failed(format!("{file} cannot be read: {error}")))?;
        // The parser's message could quote a key.
        serde_json::from_slice(&bytes).map_err(|_| {
            failed(format!(
                "{file} is damaged: delete the directory to start a new development server"
            ))
        })
    }

    /// Replaces the file in one step. Only its owner can read it.
    fn write(&self, directory: &Path) -> Result<(), Failure> {
        let path = directory.join(data_dir::DEV_SERVER_FILE);
        let write = || -> std::io::Result<()> {
            let file = NamedTempFile::new_in(directory)?;
            serde_json::to_writer_pretty(file.as_file(), self)?;
            file.as_file().sync_all()?;
            Ok(file.persist(&path).map(drop)?)
        };
        write().map_err(|error| failed(format!("{} cannot be written: {error}", path.display())))
    }
}

/// Refuses a development server that other machines could reach.
pub fn require_local(config: &Config) -> Result<(), Failure> {
    let listeners = [
        ("http.listen", Some(config.http.listen)),
        ("http.admin_listen", config.http.admin_listen),
        ("http.metrics_listen", config.http.metrics_listen),
        ("cluster.listen", Some(config.cluster.listen)),
    ];
    for (key, address) in listeners {
        if let Some(address) = address.filter(|address| !address.ip().is_loopback()) {
            return Err(Failure::Usage(format!(
                "a development server listens only on loopback, but {key} is {address}: use 127.0.0.1, or start without --dev"
            )));
        }
    }
    if !config.cluster.join.is_empty() {
        let reason =
            "a development server joins no cluster: remove cluster.join, or start without --dev";
        return Err(Failure::Usage(reason.into()));
    }
    Ok(())
}

fn require_unused(directory: &Path) -> Result<(), Failure> {
    let shown = directory.display();
    match fs::read_dir(directory).map(|mut entries| entries.next()) {
        Ok(None) => Ok(()),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(error) => Err(failed(format!("data directory {shown} cannot be used: {error}"))),
        Ok(Some(_)) => Err(failed(format!(
            "{shown} is not the directory of a development server: choose another --data-dir, or start without --dev"
        ))),
    }
}

fn random<const N: usize>() -> [u8; N] {
    <dyn Clock>::random(&SystemClock::default())
}

fn new_secret(purpose: Purpose, tenant: TenantNumber) -> Secret {
    Secret::new(purpose, tenant, &random())
}
