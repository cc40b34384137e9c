//! Tests of the library: nodes within the test's process, mounted in an axum application.

mod calls;
mod cluster;
mod configuration;
mod guards;
mod hooks;
mod lifecycle;
mod mounted;
mod operation;
mod pages;
mod product;
mod requirements;
mod sessions;
mod tenants;
mod tokens;
mod versions;

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;

use axum::Router;
use axum::extract::ConnectInfo;
use http::{HeaderMap, HeaderName};
use janua::serve::data_dir::has_data;
use janua::{Builder, Node, Sessions};
use janua_tests::Response;
use janua_tests::node::Api;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::runtime::Handle;

/// The public URL. The API also has paths that begin with `/auth`.
const PUBLIC_URL: &str = "http://app.example/auth";

/// The IP address of a visitor.
const CLIENT: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// Returns a builder with fast hashing, few shards and a free cluster port.
pub fn builder(directory: &Path) -> Builder {
    Node::builder()
        .set("node.data_dir", directory.display())
        .set("http.public_url", PUBLIC_URL)
        .set("http.shutdown_delay", 0)
        .set("cluster.listen", "127.0.0.1:0")
        .set("cluster.shards", 2)
        .set("passwords.memory_kib", 64)
        .set("passwords.iterations", 1)
}

/// An application with a node at `/auth`.
struct Application {
    node: Node,
    /// Client for paths of the application.
    root: Api,
    /// Client for paths of the node.
    api: Api,
    directory: TempDir,
}

impl Application {
    async fn start() -> Self {
        Self::with(|builder| builder).await
    }

    async fn with(change: impl FnOnce(Builder) -> Builder) -> Self {
        Self::in_directory(tempfile::tempdir().unwrap(), change).await
    }

    async fn in_directory(directory: TempDir, change: impl FnOnce(Builder) -> Builder) -> Self {
        let builder = change(builder(directory.path()));
        if builder.load().unwrap().cluster.join.is_empty() && !has_data(directory.path()) {
            builder.init_cluster().unwrap();
        }
        // In a task, because applications need a future that is `Send`.
        let starting = Handle::current().spawn(builder.start());
        let node = starting.await.unwrap().unwrap();
        let janua = node.service::<ConnectInfo<SocketAddr>>();
        let router = Router::new().nest_service("/auth", janua.clone());
        let router = router.route_service("/.well-known/{*path}", janua);
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let service = router.into_make_service_with_connect_info::<SocketAddr>();
        Handle::current().spawn(axum::serve(listener, service).into_future());
        Self { node, root: Api::new(&url), api: Api::new(&format!("{url}/auth")), directory }
    }

    /// Returns the session check. It accepts the tokens of logins through the API.
    fn sessions(&self) -> Sessions {
        self.node.sessions().allow_tokens_without_client()
    }

    fn operator_token(&self) -> &str {
        self.node.keys().unwrap().operator_token()
    }

    /// Signs in on the hosted page. Returns the last response, and the headers of the browser's next request.
    async fn sign_in(&self, email: &str, return_to: &str) -> (Response, HeaderMap) {
        let url = self.sessions().sign_in_url(return_to);
        let page = url.strip_prefix("http://app.example").unwrap();
        let mut visitor = Visitor::of(&self.root, page).await;
        visitor.post_form("/auth/ui/sign-in", &[("email", email), ("password", PASSWORD)]).await;
        let cookies =
            format!("theme=dark; janua-session={}", visitor.cookie("janua-session").unwrap());
        (visitor.page, headers(&[("cookie", &cookies)]))
    }
}

fn headers(lines: &[(&'static str, &str)]) -> HeaderMap {
    lines
        .iter()
        .map(|(name, value)| (HeaderName::from_static(name), value.as_bytes().try_into().unwrap()))
        .collect()
}
