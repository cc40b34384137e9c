//! API clients of the benchmark rows.

use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use serde_json::{Value, json};

use crate::load::{Answer, Client, for_tenant, get, post, with_new_key};

/// A client that sends the requests of an iterator.
pub struct Requests<I>(pub I);

impl<I: Iterator<Item = Request<Full<Bytes>>> + Send + 'static> Client for Requests<I> {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        self.0.next()
    }

    fn answered(&mut self, answer: Answer) -> bool {
        answer.status.is_success()
    }
}

/// A client that ends when a function returns false.
pub struct While<C, F>(pub C, pub F);

impl<C: Client, F: FnMut() -> bool + Send + 'static> Client for While<C, F> {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        if self.1() { self.0.next() } else { None }
    }

    fn answered(&mut self, answer: Answer) -> bool {
        self.0.answered(answer)
    }
}

/// A client whose requests name tenants in turn. Each success leads to the next tenant.
pub struct ForTenants<C> {
    pub client: C,
    pub tenants: Vec<String>,
    turn: usize,
}

impl<C> ForTenants<C> {
    /// Creates a client that starts with the first of these tenants.
    pub fn new(client: C, tenants: Vec<String>) -> Self {
        Self { client, tenants, turn: 0 }
    }
}

impl<C: Client> Client for ForTenants<C> {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        Some(for_tenant(self.client.next()?, &self.tenants[self.turn % self.tenants.len()]))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        let is_success = self.client.answered(answer);
        self.turn += usize::from(is_success);
        is_success
    }
}

/// A client that reads a list page by page, and starts again at its end.
pub struct Pages {
    /// Path with a query.
    path: String,
    token: String,
    cursor: Option<String>,
}

impl Pages {
    /// Creates a client for the list at a path with a query.
    pub fn of(path: String, token: String) -> Self {
        Self { path, token, cursor: None }
    }
}

impl Client for Pages {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        let cursor = self.cursor.take().map(|cursor| format!("&cursor={cursor}"));
        Some(get(&format!("{}{}", self.path, cursor.unwrap_or_default()), &self.token))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        self.cursor = body["data"]["nextCursor"].as_str().map(str::to_owned);
        answer.status == 200
    }
}

/// A client that logs in repeatedly, with one user after the other.
#[derive(Clone)]
pub struct Login {
    /// Addresses and passwords.
    pub users: Vec<(String, String)>,
    turn: usize,
    /// Number of rejections without `Retry-After`.
    pub silent_refusals: usize,
}

impl Login {
    /// Creates a client that starts with the user at `turn`.
    pub fn new(users: Vec<(String, String)>, turn: usize) -> Self {
        Self { users, turn, silent_refusals: 0 }
    }
}

impl Client for Login {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        let (email, password) = &self.users[self.turn % self.users.len()];
        // The step has no common factor with usual counts, so that clients spread over the users.
        self.turn += 7919;
        Some(post("/auth/login", json!({ "email": email, "password": password }).to_string()))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        let refused = answer.status == 503 && !answer.headers.contains_key("retry-after");
        self.silent_refusals += usize::from(refused);
        answer.status == 200
    }
}

/// A client that requests `/users/me`, with one token after the other.
pub struct Me {
    pub tokens: Vec<String>,
    turn: usize,
    once: bool,
}

impl Me {
    /// Creates a client that repeats these tokens without end.
    pub fn with(tokens: Vec<String>) -> Self {
        Self { tokens, turn: 0, once: false }
    }

    /// Creates a client that uses each token once.
    pub fn once_with(tokens: Vec<String>) -> Self {
        Self { tokens, turn: 0, once: true }
    }
}

impl Client for Me {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        if self.once && self.turn == self.tokens.len() {
            return None;
        }
        let token = &self.tokens[self.turn % self.tokens.len()];
        self.turn += 1;
        Some(get("/users/me", token))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        answer.status == 200
    }
}

/// A client that refreshes sessions in turn, each with its newest token and a new key, as the SDKs do.
pub struct Refresh {
    pub tokens: Vec<String>,
    turn: usize,
    /// Received access tokens, if they are collected.
    pub collected: Option<Vec<String>>,
}

impl Refresh {
    /// Creates a client with these refresh tokens.
    pub fn with(tokens: Vec<String>) -> Self {
        Self { tokens, turn: 0, collected: None }
    }

    /// Enables the collection of access tokens.
    pub fn collecting(mut self) -> Self {
        self.collected = Some(Vec::new());
        self
    }
}

impl Client for Refresh {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        let token = &self.tokens[self.turn % self.tokens.len()];
        Some(with_new_key(post("/auth/refresh", json!({ "refreshToken": token }).to_string())))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        let place = self.turn % self.tokens.len();
        self.turn += 1;
        let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        let Some(next) = body["data"]["refreshToken"].as_str() else { return false };
        self.tokens[place] = next.into();
        if let (Some(collected), Some(token)) =
            (&mut self.collected, body["data"]["accessToken"].as_str())
        {
            collected.push(token.into());
        }
        true
    }
}

/// Password of the registered users. It is short, because the check of a long one slows a registration.
pub const PASSWORD: &str = "kT9#vq2Lx!zR";

/// A client that registers new users and stores their tokens. It repeats requests that an
/// overloaded server rejects.
pub struct Register {
    client: usize,
    left: usize,
    /// Refresh and access tokens.
    pub tokens: Vec<(String, String)>,
    /// Email addresses.
    pub emails: Vec<String>,
}

impl Register {
    /// Creates a client that registers `count` users.
    pub fn new(client: usize, count: usize) -> Self {
        Self { client, left: count, tokens: Vec::new(), emails: Vec::new() }
    }
}

impl Client for Register {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        self.left = self.left.checked_sub(1)?;
        let email = format!("many-{}-{}@example.com", self.client, self.left);
        let body =
            json!({ "email": email, "password": PASSWORD, "firstName": "John", "lastName": "Doe" });
        self.emails.push(email);
        Some(post("/auth/register", body.to_string()))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        let session = &body["data"]["session"];
        let (Some(refresh), Some(access)) =
            (session["refreshToken"].as_str(), session["accessToken"].as_str())
        else {
            assert_eq!(answer.status, 503, "{body}");
            self.left += 1;
            self.emails.pop();
            return false;
        };
        self.tokens.push((refresh.into(), access.into()));
        true
    }
}
