//! Writers that record acknowledged writes, and checks of these records.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::future::join_all;
use reqwest::Method;
use serde_json::json;
use tokio::task::JoinSet;

use crate::node::{Api, answer, send};
use crate::response::Response;
use crate::users::{PASSWORD, Session};
use crate::wait;

/// Acknowledged writes of one account.
#[derive(Debug, Clone)]
pub struct AccountRecord {
    /// The account's address.
    pub email: String,
    /// Id and first access token; `None` if the registration was not acknowledged.
    pub registered: Option<(String, String)>,
    /// Progress of the logout.
    pub logout: Logout,
}

/// Progress of a logout.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Logout {
    NotRequested,
    /// Requested, but not acknowledged.
    Requested,
    Acknowledged,
}

/// Writers that use one node until it stops.
pub struct Writers {
    tasks: JoinSet<Vec<AccountRecord>>,
    /// Addresses of the accounts whose registration was acknowledged.
    accounts: Arc<Mutex<Vec<String>>>,
}

impl Writers {
    /// Starts `count` writers, whose accounts have addresses with the prefix `name`.
    pub fn start(api: &Api, name: &str, count: usize) -> Self {
        let mut tasks = JoinSet::new();
        let accounts = Arc::new(Mutex::new(Vec::new()));
        for number in 0..count {
            let api = api.over_new_connections();
            let name = format!("{name}-{number}");
            let accounts = accounts.clone();
            tasks.spawn(async move { write_until_gone(&api, &name, &accounts).await });
        }
        Self { tasks, accounts }
    }

    /// Returns the addresses of the accounts that are acknowledged so far.
    pub fn acknowledged(&self) -> Vec<String> {
        self.accounts.lock().expect("no writer has panicked").clone()
    }

    /// Waits until `count` accounts are acknowledged, and then for `pause`, while the writers continue.
    ///
    /// A pause alone would leave a busy machine with too few writes to check.
    pub async fn write_beyond(&self, count: usize, pause: Duration) {
        wait::until(&format!("{count} accounts are acknowledged"), async || {
            (self.acknowledged().len() >= count).then_some(())
        })
        .await;
        // The pause waits for no condition. It is part of the load: the writers continue, so that the
        // caller's kill or backup meets them at an arbitrary point of a write.
        tokio::time::sleep(pause).await;
    }

    /// Waits until all writers have noticed the end of the node; returns their records.
    pub async fn records(self) -> Vec<AccountRecord> {
        self.tasks.join_all().await.into_iter().flatten().collect()
    }
}

async fn write_until_gone(
    api: &Api,
    name: &str,
    accounts: &Mutex<Vec<String>>,
) -> Vec<AccountRecord> {
    let mut records = Vec::new();
    for number in 0.. {
        let email = format!("{name}-{number}@example.com");
        let (record, gone) = write_record(api, email, number % 3 == 0).await;
        if record.registered.is_some() {
            accounts.lock().expect("no writer has panicked").push(record.email.clone());
        }
        records.push(record);
        if gone {
            break;
        }
    }
    records
}

/// Registers an account, refreshes its session, and may log out. Returns true if the node is gone.
async fn write_record(api: &Api, email: String, logs_out: bool) -> (AccountRecord, bool) {
    let mut record = AccountRecord { email, registered: None, logout: Logout::NotRequested };
    let registration = json!({ "email": record.email, "password": PASSWORD, "firstName": "Whole" });
    let Ok(registered) = api.try_post("/auth/register", registration).await else {
        return (record, true);
    };
    if registered.status != 201 {
        return (record, false);
    }
    let session = Session::of(api, registered.data());
    record.registered = Some((registered.text_of("user.id"), session.access_token.clone()));
    let refresh = json!({ "refreshToken": session.refresh_token });
    let Ok(refreshed) = api.try_post("/auth/refresh", refresh).await else {
        return (record, true);
    };
    if !logs_out || refreshed.status != 200 {
        return (record, false);
    }
    record.logout = Logout::Requested;
    let logout = json!({ "refreshToken": refreshed.text_of("refreshToken") });
    let logout = session.request(Method::POST, "/auth/logout").json(&logout);
    match send(logout).await {
        Ok(answer) if answer.status == 200 => record.logout = Logout::Acknowledged,
        Ok(_) => {}
        Err(_) => return (record, true),
    }
    (record, false)
}

/// Checks every record: acknowledged writes exist, and others exist completely or not at all.
pub async fn verify(api: &Api, records: &[AccountRecord]) {
    let share = records.len().div_ceil(16).max(1);
    let readers = records.chunks(share).map(async |records| {
        for record in records {
            verify_record(api, record).await;
        }
    });
    join_all(readers).await;
}

async fn verify_record(api: &Api, record: &AccountRecord) {
    let Some((id, token)) = &record.registered else {
        return verify_unacknowledged(api, &record.email).await;
    };
    let me = api.me(token).await;
    match record.logout {
        Logout::Acknowledged => {
            assert_eq!(me.status, 401, "{}: its end is forgotten", record.email)
        }
        Logout::Requested if me.status == 401 => {}
        _ => {
            assert_eq!(me.status, 200, "{} is lost: {}", record.email, me.text);
            assert_eq!(me.text_of("id"), *id);
            assert_eq!(me.text_of("firstName"), "Whole");
        }
    }
}

/// Checks an unacknowledged registration: it exists with password, name and session, or not at all.
async fn verify_unacknowledged(api: &Api, email: &str) {
    let login = retry_while_busy(async || api.login(email, PASSWORD).await).await;
    if login.status == 401 {
        retry_while_busy(async || api.registration(email, PASSWORD).await).await.expect_ok(201);
        return;
    }
    let login = login.expect_ok(200);
    assert_eq!(login.text_of("user.firstName"), "Whole");
    let session = Session::of(api, login.data());
    let sessions = answer(session.request(Method::GET, "/sessions")).await.expect_ok(200);
    let count = sessions.data()["sessions"].as_array().map(Vec::len);
    assert_eq!(count, Some(2), "{email}: the session of its registration is missing");
}

/// Repeats a request while password hashing is overloaded.
async fn retry_while_busy(try_once: impl AsyncFn() -> Response) -> Response {
    wait::until("the node has time to hash", async || {
        let answer = try_once().await;
        (answer.status != 503).then_some(answer)
    })
    .await
}
