//! The client for the API of a source.
//!
//! Invariant: the source's API key is sent only to the origin of `--api`, only in `GET` requests, and is
//! never printed. A response therefore cannot direct the key to another server, and the import cannot change
//! anything at the source.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use janua_importers::api::Api;
use janua_importers::error::Error;
use reqwest::header::{AUTHORIZATION, HeaderValue, RETRY_AFTER};
use reqwest::{Client, StatusCode};
use tokio::runtime::Handle;
use url::{Host, Url};

use crate::failure::{Failure, failed};
use crate::output::print_error;
use crate::remote::describe;

/// Variable with the key or token. Other users could read a flag.
const KEY: &str = "JANUA_SOURCE_KEY";

const TIMEOUT: Duration = Duration::from_secs(60);
const MAX_BODY_BYTES: usize = 64 << 20;

/// Number of failures of one request that end the import.
const MAX_FAILURES: u64 = 3;

/// Maximum time for which the rate limit may delay one request.
const MAX_WAIT_SECONDS: u64 = 3600;

/// Number of pages between two lines of progress.
const PROGRESS_PAGES: u64 = 50;

/// Parses the value of `--api`.
pub fn origin(text: &str) -> Result<Url, &'static str> {
    let url = Url::parse(text)
        .ok()
        .filter(|url| url.as_str() == url.origin().ascii_serialization() + "/");
    url.filter(|url| url.scheme() == "https" || (url.scheme() == "http" && is_loopback(url)))
        .ok_or("must be https://HOST without a path, such as https://api.clerk.com")
}

fn is_loopback(url: &Url) -> bool {
    url.host().is_some_and(|host| match host {
        Host::Domain(name) => name == "localhost",
        Host::Ipv4(ip) => ip.is_loopback(),
        Host::Ipv6(ip) => ip.is_loopback(),
    })
}

/// The API at an origin.
pub struct SourceApi {
    origin: String,
    http: Client,
    authorization: HeaderValue,
    version_header: Option<(&'static str, &'static str)>,
    pages: AtomicU64,
    runtime: Handle,
}

/// The reason why one attempt has no result.
enum Setback {
    /// The rate limit, with the seconds to wait if the response names them.
    Limit(Option<u64>),
    Failure(String),
    Refusal(String),
}

impl SourceApi {
    pub fn new(
        url: &Url,
        version_header: Option<(&'static str, &'static str)>,
    ) -> Result<Self, Failure> {
        let key = std::env::var(KEY).ok().filter(|key| !key.trim().is_empty());
        let authorization =
            key.and_then(|key| HeaderValue::try_from(format!("Bearer {}", key.trim())).ok());
        let mut authorization = authorization.ok_or_else(|| {
            Failure::Usage(format!("--api needs the secret key or token of the source in {KEY}"))
        })?;
        authorization.set_sensitive(true);
        let mut http =
            Client::builder().timeout(TIMEOUT).redirect(reqwest::redirect::Policy::none());
        if url.scheme() == "http" {
            // A proxy would see the key.
            http = http.no_proxy().tls_certs_only([]);
        }
        let http = http
            .user_agent("janua")
            .build()
            .map_err(|error| failed(describe("the client", &error)))?;
        let origin = url.origin().ascii_serialization();
        let runtime = Handle::current();
        Ok(Self { origin, http, authorization, version_header, pages: 0.into(), runtime })
    }

    async fn read(&self, path: &str) -> Result<Vec<u8>, Error> {
        let mut failures = 0;
        let mut waited = 0_u64;
        let problem = loop {
            let seconds = match self.attempt(path).await {
                Ok(body) => {
                    self.show_progress();
                    return Ok(body);
                }
                Err(Setback::Limit(seconds)) => {
                    let seconds = seconds.unwrap_or(waited.min(60)).max(1);
                    waited = waited.saturating_add(seconds);
                    if waited > MAX_WAIT_SECONDS {
                        break "the rate limit lasts for more than an hour".into();
                    }
                    print_error(&format!(
                        "The source limits its rate; next attempt in {seconds} s"
                    ));
                    seconds
                }
                Err(Setback::Failure(_)) if failures + 1 < MAX_FAILURES => {
                    failures += 1;
                    failures
                }
                Err(Setback::Failure(problem) | Setback::Refusal(problem)) => break problem,
            };
            tokio::time::sleep(Duration::from_secs(seconds)).await;
        };
        let path = path.split('?').next().unwrap_or_default();
        Err(Error::Input(format!("GET {}{path}: {problem}; nothing was imported", self.origin)))
    }

    async fn attempt(&self, path: &str) -> Result<Vec<u8>, Setback> {
        let failure = |error| Setback::Failure(describe("the request has failed", &error));
        let mut request = self
            .http
            .get(format!("{}{path}", self.origin))
            .header(AUTHORIZATION, &self.authorization);
        if let Some((name, value)) = self.version_header {
            request = request.header(name, value);
        }
        let mut response = request.send().await.map_err(failure)?;
        match response.status() {
            StatusCode::OK => {}
            StatusCode::TOO_MANY_REQUESTS => {
                let wait = response.headers().get(RETRY_AFTER);
                return Err(Setback::Limit(wait.and_then(|wait| wait.to_str().ok()?.parse().ok())));
            }
            status if status.is_server_error() => {
                return Err(Setback::Failure(format!("the source returned {status}")));
            }
            status => {
                let advice = format!("check --api, --from, and the key in {KEY} with its scopes");
                return Err(Setback::Refusal(format!("the source returned {status}; {advice}")));
            }
        }
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(failure)? {
            body.extend_from_slice(&chunk);
            if body.len() > MAX_BODY_BYTES {
                return Err(Setback::Refusal(format!(
                    "the response has more than {MAX_BODY_BYTES} bytes"
                )));
            }
        }
        Ok(body)
    }

    fn show_progress(&self) {
        let pages = self.pages.fetch_add(1, Ordering::Relaxed) + 1;
        if pages.is_multiple_of(PROGRESS_PAGES) {
            print_error(&format!("{pages} pages read from {}", self.origin));
        }
    }
}

impl Api for SourceApi {
    fn get(&self, path: &str) -> Result<Vec<u8>, Error> {
        self.runtime.block_on(self.read(path))
    }
}
