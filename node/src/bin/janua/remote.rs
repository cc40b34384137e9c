//! HTTP client for the operator API of a running node.

use std::fs;
use std::io::ErrorKind;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use janua::serve::data_dir;
use janua_base::ids::TenantId;
use janua_engine::reject_obsolete;
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use url::form_urlencoded::Serializer;

use crate::failure::{Failure, failed};
use crate::location::{INSTALLED_CONFIG, Location, last_dev_server};
use crate::offline::block_on;
use crate::output::{print_error, print_result, printable, shell_word};
use crate::reply::{self, Envelope};

/// Variable with the operator token. Other users could read a flag.
const TOKEN: &str = "JANUA_OPERATOR_TOKEN";

/// Variable with a secret key, for the commands that accept one.
const SECRET_KEY: &str = "JANUA_SECRET_KEY";

/// The default of `node.data_dir`.
const DEFAULT_DATA_DIRECTORY: &str = "data";

/// Timeout for connecting, and for each read.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Number of attempts of a request that the node answers with 429 or 503.
const MAX_ATTEMPTS: u32 = 10;

/// `Retry-After` from which a 503 is final. Its cause needs the operator, like a lost tenant.
const LASTING_SECONDS: u64 = 60;

/// Maximum number of items that the API returns at once.
const MAX_PAGE_SIZE: usize = 100;

/// A running node, at a URL or on this machine.
#[derive(Debug, Args)]
pub struct Remote {
    /// The node at a URL.
    #[command(flatten)]
    pub address: Address,
    /// The node on this machine.
    #[command(flatten)]
    pub location: Location,
}

/// Address of a node. The operator token is read from JANUA_OPERATOR_TOKEN.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Node")]
pub struct Address {
    /// URL of a node's API or admin listener, with the token in JANUA_OPERATOR_TOKEN [default: the node or
    /// development server on this machine, which needs no token if you may open its data directory]
    #[arg(long, global = true, value_name = "URL", env = "JANUA_URL")]
    url: Option<String>,
    /// PEM file of an additional trusted certificate authority
    #[arg(long, global = true, value_name = "FILE")]
    ca_certificate: Option<PathBuf>,
}

/// Node and output of a command.
#[derive(Debug, Args)]
pub struct Options {
    /// Print one JSON object instead of text
    #[arg(long, global = true, display_order = 101)]
    pub json: bool,
    /// The node to contact.
    #[command(flatten)]
    pub remote: Remote,
}

impl Options {
    /// Runs the requests of a command, and prints its result: a JSON object, or the text.
    pub fn run(
        &self,
        work: impl AsyncFnOnce(&OperatorClient) -> Result<(Value, String), Failure>,
    ) -> Result<(), Failure> {
        let node = self.remote.node()?;
        let (object, text) = block_on(work(&node))?;
        print_result(self.json, &object, &text)
    }
}

/// Tenant, node and output of a command.
#[derive(Debug, Args)]
pub struct Target {
    /// The tenant's slug or id
    #[arg(long, global = true, display_order = 100, default_value = "default", value_parser = tenant_name)]
    pub tenant: TenantId,
    /// Print one JSON object instead of text
    #[arg(long, global = true, display_order = 101)]
    pub json: bool,
    /// The node to contact.
    #[command(flatten)]
    remote: Remote,
}

impl Target {
    /// Creates a client whose requests name the tenant.
    pub fn node(&self) -> Result<OperatorClient, Failure> {
        Ok(OperatorClient { tenant: Some(self.tenant.clone()), ..self.remote.node()? })
    }

    /// The flags with which another command reaches the same tenant, each after a space.
    pub fn flags(&self) -> String {
        let tenant = Some(&self.tenant).filter(|id| **id != TenantId::default_tenant());
        let tenant = tenant.map(|id| format!(" --tenant {id}")).unwrap_or_default();
        format!("{tenant}{}", self.remote.flags())
    }

    /// Runs the requests of a command, and prints its result: a JSON object, or the text.
    pub fn run(
        &self,
        work: impl AsyncFnOnce(&OperatorClient) -> Result<(Value, String), Failure>,
    ) -> Result<(), Failure> {
        let node = self.node()?;
        let (object, text) = block_on(work(&node))?;
        print_result(self.json, &object, &text)
    }
}

/// Parses the slug or id of a tenant. The node accepts both.
pub fn tenant_name(text: &str) -> Result<TenantId, &'static str> {
    text.parse().map_err(|_| "must be a slug or an id; `janua tenant list` shows both")
}

/// The items of a list.
pub struct List<T> {
    pub items: Vec<T>,
    /// True if the list has further items beyond the requested limit.
    pub has_more: bool,
}

/// One page of a list.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Page {
    next_cursor: Option<String>,
    #[serde(flatten)]
    other_fields: Map<String, Value>,
}

/// A client for the operator API of one node.
pub struct OperatorClient {
    base: String,
    token: String,
    pub tenant: Option<TenantId>,
    http: reqwest::Client,
}

impl Address {
    /// True if the caller has given a URL or an operator token.
    pub fn is_given(&self) -> bool {
        self.url.is_some() || variable(TOKEN).is_some()
    }
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

impl Remote {
    /// The flags with which another command reaches the same node, each after a space.
    pub fn flags(&self) -> String {
        let Self { address, location } = self;
        let flags = [
            ("url", address.url.clone().filter(|_| address.url != variable("JANUA_URL"))),
            ("ca-certificate", address.ca_certificate.as_deref().map(shell_word)),
            ("config", location.config.as_deref().map(shell_word)),
            ("data-dir", location.data_dir.as_deref().map(Path::new).map(shell_word)),
        ];
        flags
            .into_iter()
            .filter_map(|(name, value)| Some(format!(" --{name} {}", value?)))
            .collect()
    }

    /// Creates a client without sending a request.
    pub fn node(&self) -> Result<OperatorClient, Failure> {
        self.connect(variable(TOKEN), &format!("set {TOKEN} to the operator token, jop_…"))
    }

    /// Creates a client with the operator token, or else with a secret key. The default tenant is that of the key.
    pub fn node_with_token_or_key(
        &self,
        tenant: Option<TenantId>,
    ) -> Result<OperatorClient, Failure> {
        let token = variable(TOKEN).or_else(|| variable(SECRET_KEY));
        let node = self.connect(token, &format!("set {TOKEN}, or {SECRET_KEY}"))?;
        let tenant = tenant.or((!node.has_secret_key()).then(TenantId::default_tenant));
        Ok(OperatorClient { tenant, ..node })
    }

    /// Creates a client for public endpoints.
    pub fn node_without_token(&self) -> Result<OperatorClient, Failure> {
        self.connect(Some(String::new()), "")
    }

    /// Finds the node. `help` is the message if it needs a token, and none is given.
    fn connect(&self, token: Option<String>, help: &str) -> Result<OperatorClient, Failure> {
        if let Some(url) = &self.address.url {
            let help = format!(
                "{help}. A development server prints it at each start, and needs none without --url and JANUA_URL"
            );
            return self.client(url, token.ok_or(Failure::Usage(help))?);
        }
        let (config, access) = self.location.find()?;
        reject_obsolete(&config.node.data_dir).map_err(failed)?;
        if let Some(access) = access {
            let token = token.unwrap_or_else(|| access.token.expose().into());
            return self.client(&format!("http://127.0.0.1:{}", access.port), token);
        }
        // A command for a node that is named, or has data here, must fail, and not change a development server.
        let names_node = token.is_some()
            || self.location.is_given()
            || self.location.file()?.is_some()
            || Path::new(INSTALLED_CONFIG).try_exists().unwrap_or(true)
            || config.node.data_dir != Path::new(DEFAULT_DATA_DIRECTORY)
            || fs::read_dir(&config.node.data_dir)
                .is_err_and(|error| error.kind() == ErrorKind::PermissionDenied)
            || data_dir::has_data(&config.node.data_dir);
        if !names_node && let Some((directory, access)) = last_dev_server() {
            print_error(&format!("Using the development server in {}", directory.display()));
            let token = access.token.expose().into();
            return self.client(&format!("http://127.0.0.1:{}", access.port), token);
        }
        let token = token.ok_or(Failure::Usage(format!(
            "no node runs in the data directory {}, it still waits to join a cluster, it is embedded in another program, or you may not open it: start it, use sudo or --config, or {help}. \
             For a development server elsewhere, add --data-dir with the path of its data-dev",
            config.node.data_dir.display()
        )))?;
        let scheme = if config.has_tls() { "https" } else { "http" };
        let admin = config.http.admin_listen.and(config.admin_url());
        let public = format!("{scheme}://{}", config.http.listen);
        self.client(admin.as_ref().map_or(public.as_str(), |url| url.as_str()), token)
    }

    fn client(&self, url: &str, token: String) -> Result<OperatorClient, Failure> {
        let parsed = reqwest::Url::parse(url);
        if !parsed.is_ok_and(|url| matches!(url.scheme(), "http" | "https")) {
            let message = format!("{url} is not an http:// or https:// address (--url)");
            return Err(Failure::Usage(message));
        }
        let unusable = |error: reqwest::Error| failed(describe("the client", &error));
        let client = || {
            let client = reqwest::Client::builder()
                .connect_timeout(TIMEOUT)
                .read_timeout(TIMEOUT)
                .redirect(reqwest::redirect::Policy::none());
            if self.address.url.is_some() { client } else { client.no_proxy() }
        };
        let http = if let Some(path) = &self.address.ca_certificate {
            let pem = fs::read(path)
                .map_err(|error| failed(format!("{} cannot be read: {error}", path.display())))?;
            let certificate = reqwest::Certificate::from_pem(&pem).map_err(unusable)?;
            client().add_root_certificate(certificate).build().map_err(unusable)?
        } else {
            // A minimal container has no CA certificates, and needs none without TLS.
            let without = || client().tls_certs_only([]).build();
            client().build().or_else(|_| without()).map_err(unusable)?
        };
        Ok(OperatorClient { base: url.trim_end_matches('/').into(), token, tenant: None, http })
    }
}

impl OperatorClient {
    /// True if the client has a secret key in place of the operator token.
    pub fn has_secret_key(&self) -> bool {
        self.token.starts_with("jsk_")
    }

    /// Creates a request with the client's credential.
    pub fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let url = format!("{}{path}", self.base);
        let request = self.http.request(method, url);
        let request = if self.has_secret_key() {
            request.header("X-API-Key", &self.token)
        } else {
            request.bearer_auth(&self.token)
        };
        match &self.tenant {
            Some(tenant) => request.header("X-Tenant-ID", tenant.as_str()),
            None => request,
        }
    }

    /// Sends a request, and returns the response if it is successful.
    pub async fn send(&self, request: RequestBuilder) -> Result<Response, Failure> {
        let sent = request.send().await;
        self.require_success(sent.map_err(|error| self.failure(&error))?).await
    }

    /// Turns an error response into a failure.
    pub async fn require_success(&self, response: Response) -> Result<Response, Failure> {
        if response.status().is_success() {
            return Ok(response);
        }
        Err(self.rejection(response.status(), &Envelope::read(response).await))
    }

    /// Describes an error response.
    pub fn rejection(&self, status: StatusCode, body: &Envelope) -> Failure {
        let what = body.code().map_or_else(|| status.to_string(), str::to_owned);
        let message = body.error.as_ref().map_or("", |error| &error.message);
        let details: Vec<_> =
            body.details().iter().map(|one| format!("{} {}", one.field, one.message)).collect();
        let details =
            if details.is_empty() { String::new() } else { format!(" ({})", details.join(", ")) };
        failed(printable(&format!("{} returned {what}: {message}{details}", self.base)))
    }

    /// Sends a request, and returns `data` of the response, or the whole response if it has none.
    pub async fn data<T: DeserializeOwned>(&self, request: RequestBuilder) -> Result<T, Failure> {
        self.data_of(self.send(request).await?).await
    }

    /// Sends a request with an optional body, and returns `data` of the response.
    pub async fn call<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> Result<T, Failure> {
        let mut request = self.request(method, path);
        if let Some(body) = body {
            request = request.json(&body);
        }
        self.data(request).await
    }

    /// Deletes a resource.
    pub async fn delete(&self, path: &str) -> Result<(), Failure> {
        self.call::<Value>(Method::DELETE, path, None).await.map(drop)
    }

    /// Returns `data` of a successful response, or the whole response if it has none.
    pub async fn data_of<T: DeserializeOwned>(&self, response: Response) -> Result<T, Failure> {
        let path = response.url().path().to_owned();
        let body = self.require_success(response).await?.json::<Value>().await;
        let mut body = body.map_err(|error| self.failure(&error))?;
        reply::parse(&path, body.get_mut("data").map(Value::take).unwrap_or(body))
    }

    /// Returns `data` of a request that can be repeated. While the node is busy, it waits as long as the node demands.
    pub async fn data_with_retries<T: DeserializeOwned>(
        &self,
        request: impl Fn() -> RequestBuilder,
    ) -> Result<T, Failure> {
        self.data_of(self.send_with_retries(request).await?).await
    }

    /// Returns the first response that is neither 429 nor a brief 503, or else the last one.
    pub async fn send_with_retries(
        &self,
        request: impl Fn() -> RequestBuilder,
    ) -> Result<Response, Failure> {
        for _ in 1..MAX_ATTEMPTS {
            let response = request().send().await.map_err(|error| self.failure(&error))?;
            let status = response.status();
            if ![StatusCode::TOO_MANY_REQUESTS, StatusCode::SERVICE_UNAVAILABLE].contains(&status) {
                return Ok(response);
            }
            let wait = response.headers().get("retry-after");
            let seconds = wait.and_then(|wait| wait.to_str().ok()?.parse().ok()).unwrap_or(1);
            if status == StatusCode::SERVICE_UNAVAILABLE && seconds >= LASTING_SECONDS {
                return Ok(response);
            }
            print_error(&format!("The node returned {status}; next attempt in {seconds} s"));
            tokio::time::sleep(Duration::from_secs(seconds)).await;
        }
        request().send().await.map_err(|error| self.failure(&error))
    }

    /// Reads a list page by page, up to `limit` items. The items are the only array of the response.
    /// Cursors neither skip nor repeat an item while the list changes.
    pub async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        filters: &[(&str, Option<&str>)],
        limit: Option<NonZeroUsize>,
    ) -> Result<List<T>, Failure> {
        let limit = limit.map_or(usize::MAX, NonZeroUsize::get);
        let mut items = Vec::new();
        let mut cursor = None::<String>;
        loop {
            let size = (limit - items.len()).min(MAX_PAGE_SIZE).to_string();
            let paging = [("limit", Some(size.as_str())), ("cursor", cursor.as_deref())];
            let pairs = filters.iter().chain(&paging);
            let pairs = pairs.filter_map(|(name, value)| Some((name, (*value)?)));
            let url =
                format!("{path}?{}", Serializer::new(String::new()).extend_pairs(pairs).finish());
            let page: Page = self.data_with_retries(|| self.request(Method::GET, &url)).await?;
            let listed = page.other_fields.into_values().find(Value::is_array);
            items.extend(reply::parse::<Vec<T>>(path, listed.unwrap_or_default())?);
            cursor = page.next_cursor;
            if cursor.is_none() || items.len() >= limit {
                return Ok(List { items, has_more: cursor.is_some() });
            }
        }
    }

    /// Returns the status and the text of the node's readiness.
    pub async fn readiness(&self) -> Result<(StatusCode, String), Failure> {
        let sent = self.request(Method::GET, "/health/ready").send().await;
        let response = sent.map_err(|error| self.failure(&error))?;
        Ok((response.status(), response.text().await.map_err(|error| self.failure(&error))?))
    }

    /// Converts an error of a request or its response.
    pub fn failure(&self, error: &reqwest::Error) -> Failure {
        failed(describe(&self.base, error))
    }
}

/// Formats an error with its causes on one line.
pub fn describe(what: &str, error: &reqwest::Error) -> String {
    let mut text =
        format!("{what}: {}", error.to_string().split(" for url").next().unwrap_or_default());
    let mut cause = std::error::Error::source(error);
    while let Some(error) = cause {
        text.push_str(&format!(": {error}"));
        cause = error.source();
    }
    text
}
