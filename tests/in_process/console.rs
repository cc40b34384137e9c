//! The working day of an administrator, with the default settings and a simulated clock.

use http::{Method, Request};
use janua_tests::Authenticator;
use janua_tests::mails::token_in;
use janua_tests::visitor::FORM_TOKEN;
use serde_json::{Value, json};
use url::form_urlencoded::Serializer;

use crate::clock::Machine;
use crate::support::{TestResponse, send};
use crate::test_server::{TestServer, bearing};

const MINUTE: u64 = 60_000;

/// The browser of an administrator with a passkey.
struct Browser {
    server: TestServer,
    authenticator: Authenticator,
    cookie: String,
}

impl Browser {
    async fn sign_in(server: TestServer) -> Self {
        let email = "ada@example.com";
        let grants = json!([{ "role": "admin", "tenantId": "default" }]);
        let invite = bearing(Request::post("/admin/administrators"), &server.operator);
        let invited = server.send(invite, &json!({ "email": email, "grants": grants })).await;
        let token = token_in(invited.json()["data"]["link"]["url"].as_str().unwrap());
        let submit = async |path: &str, credential: &str| {
            let fields = Serializer::new(String::new())
                .extend_pairs([("formToken", FORM_TOKEN), ("token", &token), ("name", "Ada")])
                .extend_pairs([("email", email), ("credential", credential)])
                .finish();
            let request = Request::post(path).header("cookie", "janua-console-form=f");
            let request = request.header("content-type", "application/x-www-form-urlencoded");
            send(&server.app, request, &fields).await
        };
        let options = submit("/console/setup-challenge", "").await.json();
        let mut authenticator = Authenticator::new();
        let credential = authenticator.create_passkey(&options["data"]).to_string();
        let cookie = cookie_of(&submit("/console/setup", &credential).await);
        Self { server, authenticator, cookie }
    }

    async fn send(&self, method: Method, path: &str, body: Value) -> TestResponse {
        let request = Request::builder().method(method).uri(path).header("x-janua-console", "1");
        self.server.send(request.header("cookie", &self.cookie), &body).await
    }

    async fn set_colour(&self, colour: &str) -> TestResponse {
        let settings = json!({ "settings": { "branding": { "primaryColor": colour } } });
        self.send(Method::PATCH, "/tenant", settings).await
    }

    async fn confirm(&mut self) {
        let options = self.send(Method::POST, "/admin/me/confirmation/challenge", json!({})).await;
        let body = json!({ "credential": self.authenticator.sign(&options.json()["data"]) });
        self.cookie = cookie_of(&self.send(Method::POST, "/admin/me/confirmation", body).await);
    }
}

fn cookie_of(response: &TestResponse) -> String {
    let cookie = response.header("set-cookie").split(';').next().unwrap();
    assert!(cookie.starts_with("janua-console="), "{response:?}");
    cookie.to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_administrator_changes_a_colour_after_15_minutes_and_confirms_every_two_hours() {
    let machine = Machine::default();
    let mut browser = Browser::sign_in(machine.server().await).await;
    for _ in 0..2 {
        for minutes in [16, 50, 50] {
            machine.pass(minutes * MINUTE);
            let changed = browser.set_colour("#123456").await;
            assert_eq!(changed.status, 200, "{changed:?}");
        }
        machine.pass(5 * MINUTE);
        browser.set_colour("#654321").await.expect_error(403, "reauthentication_required");
        browser.confirm().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_administrator_confirms_before_removing_a_passkey_after_15_minutes() {
    let machine = Machine::default();
    let mut browser = Browser::sign_in(machine.server().await).await;
    let listed = browser.send(Method::GET, "/admin/me/passkeys", json!({})).await.json();
    let id = listed["data"]["passkeys"][0]["id"].as_str().unwrap();
    let path = format!("/admin/me/passkeys/{id}");
    machine.pass(16 * MINUTE);
    let refused = browser.send(Method::DELETE, &path, json!({})).await;
    refused.expect_error(403, "reauthentication_required");
    browser.confirm().await;
    browser.send(Method::DELETE, &path, json!({})).await.expect_error(409, "last_login_method");
}
