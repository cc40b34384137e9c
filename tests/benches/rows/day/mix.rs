//! The requests of a day: 94% session checks, 5% refreshes and 1% logins, by users with a Zipf distribution.

use std::hash::{BuildHasher, RandomState};
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use janua_tests::users::PASSWORD;
use serde_json::{Value, json};

use super::super::openid::form;
use super::super::population::shuffle;
use crate::load::{Answer, Client, get, post, with_new_key};

/// Shares of all requests. The rest are checks.
const LOGINS: f64 = 0.01;
const REFRESHES: f64 = 0.05;

/// The API that receives the requests.
#[derive(Clone, Copy)]
pub enum Product {
    Janua,
    Keycloak,
}

impl Product {
    fn check(self, account: &Account) -> Request<Full<Bytes>> {
        match self {
            Self::Janua => get("/users/me", &account.access_token),
            Self::Keycloak => get(&keycloak_path("userinfo"), &account.access_token),
        }
    }

    fn refresh(self, account: &Account) -> Request<Full<Bytes>> {
        let token = &account.refresh_token;
        match self {
            Self::Janua => {
                with_new_key(post("/auth/refresh", json!({ "refreshToken": token }).to_string()))
            }
            Self::Keycloak => grant(format!("grant_type=refresh_token&refresh_token={token}")),
        }
    }

    fn login(self, account: &Account) -> Request<Full<Bytes>> {
        let name = &account.name;
        match self {
            Self::Janua => {
                post("/auth/login", json!({ "email": name, "password": PASSWORD }).to_string())
            }
            Self::Keycloak => {
                grant(crate::keycloak::login_form(name) + "&scope=openid+email+profile")
            }
        }
    }

    /// Returns the access token and the refresh token of a login or a refresh.
    fn tokens(self, answer: &Answer) -> Option<[String; 2]> {
        let body: Value = serde_json::from_slice(&answer.body).ok()?;
        let [access, refresh] = match self {
            Self::Janua => {
                let session = body["data"].get("session").unwrap_or(&body["data"]);
                [&session["accessToken"], &session["refreshToken"]]
            }
            Self::Keycloak => [&body["access_token"], &body["refresh_token"]],
        };
        Some([access.as_str()?.into(), refresh.as_str()?.into()])
    }
}

fn keycloak_path(endpoint: &str) -> String {
    format!("/realms/bench/protocol/openid-connect/{endpoint}")
}

fn grant(body: String) -> Request<Full<Bytes>> {
    form(&keycloak_path("token"), &format!("ES256:{PASSWORD}"), body)
}

/// An active user with the newest tokens.
#[derive(Clone, Default)]
struct Account {
    name: String,
    access_token: String,
    refresh_token: String,
    /// A login or a refresh is in flight. A second refresh would reuse its token.
    is_renewing: bool,
}

/// The active users of one server, which all its connections share.
pub struct Crowd {
    product: Product,
    accounts: Vec<Mutex<Account>>,
    /// Sum of the weights up to each user. The weight of the user with the rank `n` is `1/n`.
    weights: Vec<f64>,
}

impl Crowd {
    /// Creates a crowd of the users with these login names, and ranks them randomly.
    pub fn new(product: Product, mut names: Vec<String>) -> Arc<Self> {
        shuffle(&mut names);
        let add = |sum: &mut f64, rank| {
            *sum += 1.0 / rank as f64;
            Some(*sum)
        };
        let weights = (1..=names.len()).scan(0.0, add).collect();
        let account = |name| Mutex::new(Account { name, ..Account::default() });
        Arc::new(Self { product, accounts: names.into_iter().map(account).collect(), weights })
    }

    /// Returns the same users with their present tokens, for a copy of the server.
    pub fn copy(&self) -> Arc<Self> {
        let accounts = (0..self.accounts.len()).map(|user| Mutex::new(self.account(user).clone()));
        Arc::new(Self { accounts: accounts.collect(), weights: self.weights.clone(), ..*self })
    }

    /// Returns clients that send the mix without end.
    pub fn mix(self: &Arc<Self>, count: usize) -> Vec<Mix> {
        let client =
            |_| Mix { crowd: self.clone(), random: RandomState::new(), draws: 0, renewed: None };
        (0..count).map(client).collect()
    }

    /// Returns clients that together log each user in once.
    pub fn first_logins(self: &Arc<Self>, count: usize) -> Vec<FirstLogins> {
        (0..count).map(|user| FirstLogins { crowd: self.clone(), user, step: count }).collect()
    }

    /// Returns clients that refresh the sessions of all users in turn, without end.
    pub fn refreshes(self: &Arc<Self>, count: usize) -> Vec<Refreshes> {
        let client =
            |user| Refreshes { crowd: self.clone(), user, step: count, checks: Vec::new() };
        (0..count).map(client).collect()
    }

    fn account(&self, user: usize) -> MutexGuard<'_, Account> {
        self.accounts[user].lock().expect("no client has failed")
    }

    /// Stores the tokens of a response. Returns false if it has none.
    fn renew(&self, user: usize, answer: &Answer) -> bool {
        let tokens = self.product.tokens(answer);
        let account = &mut *self.account(user);
        account.is_renewing = false;
        let Some(tokens) = tokens else { return false };
        [account.access_token, account.refresh_token] = tokens;
        true
    }
}

/// A client that sends the mix.
pub struct Mix {
    crowd: Arc<Crowd>,
    random: RandomState,
    draws: u64,
    /// The user whose login or refresh is in flight.
    renewed: Option<usize>,
}

impl Mix {
    /// Returns a random number from 0 to 1, without 1.
    fn draw(&mut self) -> f64 {
        self.draws += 1;
        (self.random.hash_one(self.draws) >> 11) as f64 / (1_u64 << 53) as f64
    }

    fn draw_user(&mut self) -> usize {
        let point = self.draw() * self.crowd.weights.last().expect("a user");
        self.crowd.weights.partition_point(|sum| *sum < point)
    }
}

impl Client for Mix {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        let kind = self.draw();
        let product = self.crowd.product;
        loop {
            let user = self.draw_user();
            let mut account = self.crowd.account(user);
            if kind >= LOGINS + REFRESHES {
                return Some(product.check(&account));
            }
            if !std::mem::replace(&mut account.is_renewing, true) {
                self.renewed = Some(user);
                let send = if kind < LOGINS { Product::login } else { Product::refresh };
                return Some(send(product, &account));
            }
        }
    }

    fn answered(&mut self, answer: Answer) -> bool {
        self.renewed.take().map_or(answer.status == 200, |user| self.crowd.renew(user, &answer))
    }
}

/// A client that logs its share of the users in.
pub struct FirstLogins {
    crowd: Arc<Crowd>,
    user: usize,
    step: usize,
}

impl Client for FirstLogins {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        let crowd = &self.crowd;
        (self.user < crowd.accounts.len()).then(|| crowd.product.login(&crowd.account(self.user)))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        let has_tokens = self.crowd.renew(self.user, &answer);
        self.user += self.step;
        has_tokens
    }
}

/// A client that refreshes the sessions of its share of the users.
pub struct Refreshes {
    crowd: Arc<Crowd>,
    user: usize,
    step: usize,
    /// A check of each new access token.
    pub checks: Vec<Request<Full<Bytes>>>,
}

impl Client for Refreshes {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        if self.user >= self.crowd.accounts.len() {
            self.user %= self.step;
        }
        Some(self.crowd.product.refresh(&self.crowd.account(self.user)))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        let has_tokens = self.crowd.renew(self.user, &answer);
        self.checks.push(self.crowd.product.check(&self.crowd.account(self.user)));
        self.user += self.step;
        has_tokens
    }
}
