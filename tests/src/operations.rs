//! Operations whose second run would fail or repeat an effect, as their users perform them. They test that a request
//! runs once, and that its answer is true.
//!
//! A false answer panics. A 503 is true, because it says that the outcome is unknown.

use reqwest::Method;
use serde_json::{Value, json};

use crate::browser::{location, parameter};
use crate::cluster::OPERATOR_TOKEN;
use crate::issuer::{Issuer, PAGE};
use crate::mails::Mail;
use crate::node::{Api, Node, answer};
use crate::users::PASSWORD;
use crate::visitor::Visitor;
use crate::{App, Browser, Response, Session};

/// Name of the provider in the configuration of the nodes.
pub const PROVIDER: &str = "acme";

const SECOND_PASSWORD: &str = "Another-long-river-28!";
const THIRD_PASSWORD: &str = "A-third-quiet-lantern-71";
const MEMBERS: &str = "/ui/organization/members";
const AUTHENTICATOR: &str = "/ui/authenticator";

/// A request has received 503. It has the step, and the text of the response.
#[derive(Debug)]
pub struct Unavailable(pub String);

impl Unavailable {
    fn at(self, path: &str) -> Self {
        Self(format!("{path}, {}", self.0))
    }
}

type Result<T = ()> = std::result::Result<T, Unavailable>;

#[track_caller]
fn available(response: Response) -> Result<Response> {
    if response.status != 503 {
        return Ok(response);
    }
    let text = response.text.rsplit("<h1").next().unwrap_or_default().replace('\n', " ");
    Err(Unavailable(format!("{}: {text}", std::panic::Location::caller())))
}

async fn open(visitor: &mut Visitor, path: &str) -> Result {
    visitor.go_to(path).await;
    available(visitor.page.clone()).map(drop).map_err(|error| error.at(path))
}

async fn submit(visitor: &mut Visitor, action: &str, fields: &[(&str, &str)]) -> Result {
    visitor.submit(action, fields).await;
    available(visitor.page.clone()).map(drop).map_err(|error| error.at(action))
}

/// Returns the texts of the `code` elements of a page.
fn codes(visitor: &Visitor) -> Vec<String> {
    let parts = visitor.page.text.split("<code>").skip(1);
    parts.filter_map(|part| Some(part.split_once('<')?.0.to_owned())).collect()
}

/// Configures the default tenant for the operations.
pub async fn prepare(node: &Node) {
    node.configure(json!({ "terms": { "version": "v1" }, "redirectUrls": [PAGE] })).await;
}

/// A customer who uses one node. Each needs a name of their own.
pub struct Customer {
    pub api: Api,
    pub name: String,
}

impl Customer {
    /// Signs in with a temporary password, secures the account, invites two people, and gives the organization away.
    pub async fn found_organization(&self) -> Result {
        let email = self.email("owner");
        let owner = json!({
            "email": email, "emailVerified": true, "password": PASSWORD, "requiredActions": ["set_password"],
        });
        let owner = self.manage(Method::POST, "/users", owner).await?.expect_ok(201).text_of("id");
        let mut visitor = self.sign_in(&email, PASSWORD).await?;
        submit(&mut visitor, "/ui/new-password", &[("password", SECOND_PASSWORD)]).await?;
        submit(&mut visitor, "/ui/terms", &[]).await?;
        visitor.expect_heading("Your account");

        open(&mut visitor, "/ui/password").await?;
        let change = [("currentPassword", SECOND_PASSWORD), ("password", THIRD_PASSWORD)];
        submit(&mut visitor, "/ui/password", &change).await?;
        visitor.expect_text("Password changed.");

        let mut app = enable_app(&mut visitor).await?;
        let mut visitor = self.sign_in(&email, THIRD_PASSWORD).await?;
        submit(&mut visitor, "/ui/mfa", &[("code", &app.code().await)]).await?;
        visitor.expect_heading("Your account");

        let organization = json!({ "name": self.name, "ownerId": owner });
        let organization = self.manage(Method::POST, "/organizations", organization).await?;
        let organization = organization.expect_ok(201).text_of("id");
        let successor = self.invite_two(&mut visitor).await?;

        // The backup code shows that the page had the valid ones.
        let login = available(self.api.login(&email, THIRD_PASSWORD).await)?.expect_ok(200);
        let token = login.text_of("tempToken");
        let login = available(self.api.send_backup_code(&token, &app.backup_codes[0]).await)?;
        let session = Session::of(&self.api, login.expect_ok(200).data());
        let transfer = format!("/organizations/{organization}/transfer");
        available(session.post(&transfer, json!({ "userId": successor })).await)?.expect_ok(200);
        self.expect_events_once(&organization).await
    }

    /// Signs up at a provider, which accepts its code once.
    pub async fn sign_in_at(&self, issuer: &Issuer) -> Result {
        let claims =
            json!({ "sub": self.name, "email": self.email("guest"), "email_verified": true });
        let mut browser = Browser::new(&self.api);
        let start = browser.visit(&format!("/auth/oauth/{PROVIDER}?redirect_uri={PAGE}")).await;
        let back = issuer.approve(&location(&available(start)?), &claims);
        let landed = location(&available(browser.asks(back.as_str()).await)?);
        let code = json!({ "code": parameter(&landed, "code") });
        available(self.api.post("/auth/oauth/exchange", code).await)?.expect_ok(200);
        Ok(())
    }

    fn email(&self, role: &str) -> String {
        format!("{role}.{}@example.com", self.name)
    }

    async fn manage(&self, method: Method, path: &str, body: Value) -> Result<Response> {
        let request = self.api.request(method, path).bearer_auth(OPERATOR_TOKEN);
        let request = request.header("X-Tenant-ID", "default");
        available(answer(if body.is_null() { request } else { request.json(&body) }).await)
    }

    async fn sign_in(&self, email: &str, password: &str) -> Result<Visitor> {
        let mut visitor = Visitor::of(&self.api, "/ui/sign-in").await;
        available(visitor.page.clone())?;
        submit(&mut visitor, "/ui/sign-in", &[("email", email), ("password", password)]).await?;
        Ok(visitor)
    }

    /// Invites two people, of whom one registers. Returns the id of that user.
    async fn invite_two(&self, owner: &mut Visitor) -> Result<String> {
        let invited = [self.email("first"), self.email("second")];
        open(owner, MEMBERS).await?;
        let fields = [("action", "invite"), ("email", &invited.join(", ")), ("role", "admin")];
        submit(owner, MEMBERS, &fields).await?;
        owner.expect_text(&invited[1]);

        let outbox = self.manage(Method::GET, "/admin/outbox?limit=100", Value::Null).await?;
        let mails = outbox.data()["mails"].as_array().expect("mails");
        let [token, _] = invited.each_ref().map(|address| {
            let own = Vec::from_iter(mails.iter().filter(|mail| mail["to"] == *address));
            assert_eq!(own.len(), 1, "the mails to {address}");
            Mail::of(own[0]).token()
        });
        let mut visitor = Visitor::of(&self.api, &format!("/ui/invitation?token={token}")).await;
        available(visitor.page.clone())?;
        let fields = [("action", "register"), ("password", PASSWORD)];
        submit(&mut visitor, "/ui/invitation", &fields).await?;
        submit(&mut visitor, "/ui/terms", &[]).await?;
        open(&mut visitor, "/ui/account").await?;
        visitor.expect_heading("Your account");
        let path = format!("/users?email={}", invited[0]);
        let found = self.manage(Method::GET, &path, Value::Null).await?;
        Ok(found.data()["users"][0]["id"].as_str().expect("a user").into())
    }

    async fn expect_events_once(&self, organization: &str) -> Result {
        let query = json!({ "organizationId": organization });
        let log = self.manage(Method::POST, "/audit/events", query).await?.expect_ok(200);
        let events = log.data()["events"].as_array().expect("events");
        for (name, expected) in [("invite_created", 2), ("invite_accepted", 1), ("created", 1)] {
            let is_named = |event: &&Value| event["eventType"] == format!("organization.{name}");
            assert_eq!(events.iter().filter(is_named).count(), expected, "{name}: {}", log.text);
        }
        Ok(())
    }
}

/// Enables an authenticator app, and renews its backup codes.
async fn enable_app(visitor: &mut Visitor) -> Result<App> {
    let password = ("currentPassword", THIRD_PASSWORD);
    open(visitor, AUTHENTICATOR).await?;
    submit(visitor, AUTHENTICATOR, &[("action", "enroll"), password]).await?;
    let mut app = App::with_secret(&codes(visitor)[0]);
    submit(visitor, AUTHENTICATOR, &[("action", "enable"), ("code", &app.code().await)]).await?;
    let first = codes(visitor);
    assert!(first.len() > 1, "no backup codes: {}", visitor.page.text);
    open(visitor, AUTHENTICATOR).await?;
    submit(visitor, AUTHENTICATOR, &[("action", "renew"), password, ("code", &first[0])]).await?;
    app.backup_codes = codes(visitor);
    assert_eq!(app.backup_codes.len(), first.len(), "{}", visitor.page.text);
    Ok(app)
}
