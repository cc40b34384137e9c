//! The three endpoints that tell why an application refuses a user, and their agreement with the login.

use janua_tests::random::SeededRandom;
use janua_tests::second_factors::App;

use super::*;

fn codes(blockers: &Value) -> Vec<String> {
    blockers.as_array().unwrap().iter().map(|blocker| text(&blocker["code"])).collect()
}

/// Returns the blockers of an application for an active user, after it has compared the three endpoints.
async fn diagnose(server: &TestServer, user: &str, client: &str) -> Vec<String> {
    let line = format!("GET /users/{user}/login-check?clientId={client}");
    let blockers = manage(server, &line, Value::Null).await["blockers"].take();
    let listed = manage(server, &format!("GET /users/{user}/applications"), Value::Null).await;
    let mut applications = listed["applications"].as_array().unwrap().iter();
    assert_eq!(applications.find(|one| one["id"] == client).unwrap()["blockers"], blockers);
    let line = format!("POST /clients/{client}/access/check");
    let checked = manage(server, &line, json!({ "userId": user })).await;
    assert_eq!(checked["granted"], blockers == json!([]), "{checked} {blockers}");
    codes(&blockers)
}

#[tokio::test]
async fn the_diagnosis_lists_each_blocker_and_writes_nothing() {
    let (server, _) = start().await;
    let bob = text(&server.register("bob@example.com").await["user"]["id"]);
    let group = text(&manage(&server, "POST /groups", json!({ "name": "staff" })).await["id"]);
    manage(&server, &format!("PUT /groups/{group}/members/{bob}"), json!({})).await;
    let shop = Shop::create(&server, json!({ "clientId": "shop" })).await;
    let all = ["client_disabled", "access_denied", "email_not_verified", "mfa_required"];
    for (change, expected) in [
        (json!({}), &all[..0]),
        (json!({ "access": { "allow": { "groupIds": [group] } } }), &all[2..3]),
        (json!({ "access": { "allow": {} } }), &all[1..2]),
        (json!({ "requireVerifiedEmail": true, "access": { "mfa": "passkey" } }), &all[1..]),
        (json!({ "enabled": false }), &all[..]),
    ] {
        shop.change(change).await;
        assert_eq!(diagnose(&server, &bob, &shop.id).await, expected);
    }
    assert!(denials(&server).await.is_empty());

    manage(&server, &format!("POST /users/{bob}/suspend"), json!({})).await;
    let line = format!("GET /users/{bob}/login-check");
    assert_eq!(
        codes(&manage(&server, &line, Value::Null).await["blockers"]),
        ["account_suspended"]
    );
    let both = manage(&server, &format!("{line}?clientId=shop"), Value::Null).await;
    assert_eq!(codes(&both["blockers"]), [&["account_suspended"][..], &all].concat());
    let unknown_user = "GET /users/usr_01jhmz5ajs9p9tbgc0n4d5x9xq/applications";
    for line in [&format!("{line}?clientId=unknown"), unknown_user] {
        attempt(&server, line, Value::Null).await.expect_error(404, "resource_not_found");
    }
}

/// A tenant with random users and rules.
struct Scene<'a> {
    server: &'a TestServer,
    random: SeededRandom,
    groups: Vec<String>,
    organizations: Vec<String>,
    users: Vec<String>,
}

impl<'a> Scene<'a> {
    async fn new(server: &'a TestServer, owner: &str, seed: u64) -> Self {
        let mut groups = Vec::new();
        let mut organizations = Vec::new();
        for name in ["north", "south"] {
            groups.push(text(&manage(server, "POST /groups", json!({ "name": name })).await["id"]));
            let body = json!({ "name": name, "slug": name, "ownerId": owner });
            organizations.push(text(&manage(server, "POST /organizations", body).await["id"]));
        }
        let random = SeededRandom::from_seed(seed);
        Self { server, random, groups, organizations, users: Vec::new() }
    }

    fn one_in(&mut self, number: u64) -> bool {
        self.random.below(number) == 0
    }

    fn some_of(&mut self, ids: Vec<String>, one_in: u64) -> Vec<String> {
        ids.into_iter().filter(|_| self.one_in(one_in)).collect()
    }

    /// Creates a user, and returns a browser in which they have signed in with all their factors.
    async fn add_user(&mut self) -> Browser<'a> {
        let server = self.server;
        let email = format!("user{}@example.com", self.users.len());
        let id = if self.one_in(3) {
            create_user(server, &email).await
        } else {
            text(&server.register(&email).await["user"]["id"])
        };
        let is_verified = json!({ "emailVerified": self.one_in(2) });
        manage(server, &format!("PATCH /users/{id}"), is_verified).await;
        for group in self.some_of(self.groups.clone(), 2) {
            manage(server, &format!("PUT /groups/{group}/members/{id}"), json!({})).await;
        }
        // With several organizations, the login would ask for one.
        if let Some(organization) = self.some_of(self.organizations.clone(), 3).pop() {
            let member = json!({ "userId": id, "role": "member" });
            manage(server, &format!("POST /organizations/{organization}/members"), member).await;
        }
        self.users.push(id);
        if self.one_in(2) {
            return signed_in(server, &email).await;
        }
        let session = token(&server.log_in(&email).await);
        let post = async |step: &str, body: Value| {
            let request = Request::post(format!("/users/me/mfa/totp/{step}"));
            data(&server.send(bearing(request, &session), &body).await)
        };
        let secret = text(&post("enroll", json!({ "password": PASSWORD })).await["secret"]);
        let enrolled =
            post("verify", json!({ "code": App::with_secret(&secret).code().await })).await;
        let mut browser = Browser::new(server);
        browser.post("/ui/sign-in", &format!("email={email}&password={PASSWORD}")).await;
        let code = format!("method=backup_code&code={}", text(&enrolled["backupCodes"][0]));
        assert_eq!(browser.submit("/ui/mfa", &code).await.header("location"), "/ui/account");
        browser
    }

    fn rule(&mut self) -> Value {
        let allow = json!({
            "groupIds": self.some_of(self.groups.clone(), 2),
            "organizationIds": self.some_of(self.organizations.clone(), 3),
            "userIds": self.some_of(self.users.clone(), 5),
        });
        let mfa = ["optional", "optional", "required", "passkey"][self.random.below(4) as usize];
        json!({
            "access": { "allow": (!self.one_in(4)).then_some(allow), "mfa": mfa },
            "requireVerifiedEmail": self.one_in(3),
            "enabled": !self.one_in(8),
        })
    }
}

/// Returns the blocker that the last page of a login shows; `None` if the application receives a code.
fn outcome(page: &TestResponse) -> Option<&'static str> {
    if [page.header("refresh"), page.header("location")].concat().contains("code=") {
        return None;
    }
    let known = [
        ("is not available at the moment", "client_disabled"),
        ("unknown or disabled", "client_disabled"),
        ("does not have access to", "access_denied"),
        ("Verify your email", "email_not_verified"),
        ("Two-step verification required", "mfa_required"),
        ("Passkey required", "mfa_required"),
    ];
    let found = known.into_iter().find(|(words, _)| html(page).contains(words));
    Some(found.unwrap_or_else(|| panic!("an unknown page: {page:?}")).1)
}

#[tokio::test]
async fn for_random_users_rules_and_applications_the_diagnosis_equals_the_login() {
    let seed = std::env::var("SEED").map_or(1, |seed| seed.parse().unwrap());
    let server =
        TestServer::with(|settings| settings.rates.api = "100000/min".parse().unwrap()).await;
    let mut scene = Scene::new(&server, &create_user(&server, ALICE).await, seed).await;
    let mut browsers = Vec::new();
    for _ in 0..12 {
        browsers.push(scene.add_user().await);
    }
    let shop = Shop::create(&server, json!({})).await;
    let notes = json!({ "name": "Notes", "redirectUris": [LISTED], "firstParty": true });
    let notes = text(&manage(&server, "POST /clients", notes).await["id"]);
    let authorize = format!(
        "/tenants/default/oauth/authorize?client_id={notes}&response_type=code&scope=openid&redirect_uri={LISTED}"
    );
    let mut met = std::collections::BTreeSet::new();
    for _ in 0..50 {
        let has_sdk = scene.one_in(2);
        let rule = scene.rule();
        let client = if has_sdk { &shop.id } else { &notes };
        manage(&server, &format!("PATCH /clients/{client}"), rule.clone()).await;
        for (user, browser) in scene.users.iter().zip(&mut browsers) {
            let blockers = diagnose(&server, user, client).await;
            let page = if has_sdk {
                go_on(browser, CALLBACK).await
            } else {
                let first = browser.send(Request::get(&authorize), "").await;
                follow(browser, first).await
            };
            let shown = outcome(&page);
            let is_step = |code: &str| ["email_not_verified", "mfa_required"].contains(&code);
            let agrees = match (blockers.first(), shown) {
                // The pages may ask for the two steps in either order.
                (Some(first), Some(shown)) if is_step(first) => {
                    blockers.iter().any(|it| it == shown)
                }
                (first, shown) => first.map(String::as_str) == shown,
            };
            assert!(agrees, "SEED={seed}: {blockers:?} but {shown:?}, for {user} and {rule}");
            if has_sdk && shown.is_none() {
                data(&check(&server, &data(&shop.exchange(&code_of(&page)).await)).await);
            }
            met.insert((has_sdk, shown));
        }
    }
    assert!(seed != 1 || met.len() == 10, "some outcomes have not occurred: {met:?}");
}
