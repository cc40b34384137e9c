//! Users who never retry a request. After each change, they read it at every node.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures::future::join_all;
use reqwest::{Method, RequestBuilder};
use serde_json::json;

use crate::node::{Api, send};
use crate::response::Response;
use crate::users::{Session, User};

/// Pause between two sessions of a user, which limits the load on a fast network.
const PAUSE: Duration = Duration::from_millis(200);

/// The results of all requests.
#[derive(Default)]
pub struct Traffic {
    /// Durations of the successful requests of each kind.
    durations: RefCell<BTreeMap<&'static str, Vec<Duration>>>,
    failed: Cell<usize>,
    stale: Cell<usize>,
}

impl Traffic {
    /// Sends requests of each user at the user's node until `work` has ended. Each user completes at least one session.
    pub async fn during(users: &[User], work: impl Future<Output = ()>) -> Self {
        let traffic = Self::default();
        let has_ended = Cell::new(false);
        let nodes: Vec<&Api> = users.iter().map(|user| &user.api).collect();
        let results = &traffic;
        let nodes = &nodes;
        let has_ended = &has_ended;
        let clients = users.iter().map(|user| async move {
            for round in 0..u64::MAX {
                results.run_session(user, nodes, &format!("v{round}")).await;
                if has_ended.get() {
                    break;
                }
                tokio::time::sleep(PAUSE).await;
            }
        });
        let work = async {
            work.await;
            has_ended.set(true);
        };
        tokio::join!(work, join_all(clients));
        traffic
    }

    /// Prints the figures. Returns true if no request has failed and no read was stale.
    pub fn report(&self, phase: &str) -> bool {
        let failed = self.failed.get();
        let stale = self.stale.get();
        let mut durations = self.durations.borrow_mut();
        let count = failed + durations.values().map(Vec::len).sum::<usize>();
        println!("  {phase}: {count} requests, {failed} failed, {stale} stale");
        for (kind, times) in durations.iter_mut() {
            times.sort();
            let [median, max] = [times.len() / 2, times.len() - 1].map(|at| times[at].as_millis());
            println!("    {kind:<14} median {median:>5} ms, maximum {max:>5} ms");
        }
        failed + stale == 0
    }

    async fn run_session(&self, user: &User, nodes: &[&Api], name: &str) -> Option<()> {
        let post = |path: &str| user.api.request(Method::POST, path);
        let credentials = json!({ "email": user.email, "password": user.password });
        let login = self.send("login", post("/auth/login").json(&credentials), &[200]).await?;
        let session = Session::of(&user.api, login.data());

        let update = session.request(Method::PUT, "/users/me").json(&json!({ "firstName": name }));
        self.send("update", update, &[200]).await?;
        self.read_everywhere(nodes, &session, |me| me.data()["firstName"] == name).await;

        let token = json!({ "refreshToken": session.refresh_token });
        let refreshed = self.send("refresh", post("/auth/refresh").json(&token), &[200]).await?;
        let token = json!({ "refreshToken": refreshed.text_of("refreshToken") });
        self.send("logout", post("/auth/logout").json(&token), &[200]).await?;
        self.read_everywhere(nodes, &session, |me| me.status == 401).await;
        Some(())
    }

    async fn read_everywhere(
        &self,
        nodes: &[&Api],
        session: &Session,
        is_current: impl Fn(&Response) -> bool,
    ) {
        let reads = nodes.iter().map(|node| {
            let request = node.request(Method::GET, "/users/me").bearer_auth(&session.access_token);
            self.send("session check", request, &[200, 401])
        });
        for response in join_all(reads).await.into_iter().flatten() {
            if !is_current(&response) {
                println!("  stale read: {}", response.text);
                self.stale.set(self.stale.get() + 1);
            }
        }
    }

    async fn send(
        &self,
        kind: &'static str,
        request: RequestBuilder,
        statuses: &[u16],
    ) -> Option<Response> {
        let started = Instant::now();
        let problem = match send(request).await {
            Ok(response) if statuses.contains(&response.status) => {
                self.durations.borrow_mut().entry(kind).or_default().push(started.elapsed());
                return Some(response);
            }
            Ok(response) => format!("{} {}", response.status, response.text),
            Err(error) => format!("{error:?}"),
        };
        println!("  {kind} failed after {:.1?}: {problem}", started.elapsed());
        self.failed.set(self.failed.get() + 1);
        None
    }
}
