//! The test whether `http.public_url` leads to this cluster. Mailed links begin with that URL.
//!
//! Invariant: the test warns only if another server responds, and gives mere advice if the result is unclear.
//! Many nodes cannot reach their own public URL, and a proxy may hide `/health` or demand a login, so healthy
//! clusters would otherwise show a permanent warning.

use std::time::Duration;

use http::{HeaderName, HeaderValue, StatusCode};
use janua_services::outbound::Response;
use janua_storage::membership::node_identity::hex;
use janua_storage::membership::status::{Problem, ProblemKind};
use sha2::{Digest, Sha256};

use super::App;
use crate::response::response_headers::NODE;

/// Header of `/health/live` that distinguishes clusters.
pub const CLUSTER: HeaderName = HeaderName::from_static("x-janua-cluster");

/// Time for which the result of a test counts.
const MAX_AGE: Duration = Duration::from_secs(10);
/// Maximum time for which the test delays the status, as behind a firewall that drops the packets.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The server that responds at the public URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Destination {
    ThisCluster,
    OtherCluster,
    OtherServer,
    Unknown,
}

impl App {
    /// Returns the value of the header [`CLUSTER`], once the node has started.
    pub fn cluster_fingerprint(&self) -> Option<HeaderValue> {
        let digest = Sha256::digest(self.membership().ok()?.cluster_id());
        HeaderValue::try_from(hex(&digest[..16])).ok()
    }

    /// True for the URL of the cluster. A tenant with a domain of its own has another one.
    pub fn is_cluster_url(&self, url: &str) -> bool {
        url == self.settings.public_url
    }

    /// Returns the advice for a public URL that this node cannot test.
    pub async fn url_advice(&self) -> Option<String> {
        let url = &self.settings.public_url;
        (self.destination().await == Destination::Unknown).then(|| {
            format!(
                "this node cannot test http.public_url: check in a browser that {url}/ui/sign-in leads to this cluster, \
                 because mailed links use that address"
            )
        })
    }

    pub(super) async fn url_problem(&self) -> Option<Problem> {
        let other = match self.destination().await {
            Destination::OtherCluster => "another cluster",
            Destination::OtherServer => "a server that is not Janua",
            Destination::ThisCluster | Destination::Unknown => return None,
        };
        Some(ProblemKind::PublicUrl.problem(format!(
            "{} leads to {other}, so mailed links are wrong: correct http.public_url, its DNS record or the proxy",
            self.settings.public_url
        )))
    }

    async fn destination(&self) -> Destination {
        let test = async {
            let found = tokio::time::timeout(TIMEOUT, self.find_destination()).await;
            found.ok().flatten().unwrap_or(Destination::Unknown)
        };
        self.recent_checks.destination.get(MAX_AGE, test).await
    }

    async fn find_destination(&self) -> Option<Destination> {
        let outbound = &self.runtime().ok()?.node().outbound;
        let url = &self.settings.public_url;
        let own = self.cluster_fingerprint()?;
        let live = outbound.get_configured(&format!("{url}/health/live")).await?;
        if let Some(found) = live.headers().get(CLUSTER) {
            let is_own = *found == own;
            return Some(if is_own { Destination::ThisCluster } else { Destination::OtherCluster });
        }
        // A proxy may answer `/health` itself, but it has to pass the hosted pages.
        let page = outbound.get_configured(&format!("{url}/ui/sign-in")).await?;
        is_foreign(&page).then_some(Destination::OtherServer)
    }
}

/// True if another server has answered the request for the sign-in page. Any status but 200 and 404 may come from a proxy
/// in front of this cluster. That proxy may also remove headers, so the links in the page count too.
fn is_foreign(page: &Response) -> bool {
    matches!(page.status(), StatusCode::OK | StatusCode::NOT_FOUND)
        && !page.headers().contains_key(NODE)
        && !String::from_utf8_lossy(page.body()).contains("/ui/assets/")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(status: u16, header: &str, body: &str) -> Response {
        http::Response::builder().status(status).header(header, "a").body(body.into()).unwrap()
    }

    #[test]
    fn a_proxy_in_front_of_the_cluster_is_no_foreign_server() {
        assert!(is_foreign(&page(200, "server", "Welcome to our shop")));
        assert!(is_foreign(&page(404, "server", "Cannot GET /ui/sign-in")));
        assert!(!is_foreign(&page(404, "x-janua-node", "")));
        assert!(!is_foreign(&page(200, "server", r#"<link href="/ui/assets/pages.css">"#)));
        for status in [302, 401, 403, 429, 502] {
            assert!(!is_foreign(&page(status, "server", "")), "{status}");
        }
    }
}
