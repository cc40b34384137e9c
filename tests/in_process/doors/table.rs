//! The table of doors: each rule of registration with each login method.

use janua_tests::Response;
use janua_tests::authenticator::Authenticator;
use janua_tests::mails::Mail;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::{Value, json};

use super::{INVITATION, PROVIDER, SIGN_IN, SIGN_UP, Scene, claims};

#[derive(Debug, Clone, Copy, PartialEq)]
enum Door {
    Password,
    /// A password, with the link in the invitation.
    Invitation,
    MagicLink,
    Code,
    Passkey,
    Provider,
    Connection,
}

const DOORS: [Door; 7] = [
    Door::Password,
    Door::Invitation,
    Door::MagicLink,
    Door::Code,
    Door::Passkey,
    Door::Provider,
    Door::Connection,
];

/// `registration`, an invitation by the backend, and the result at each door: an active account (`A`), a pending one
/// (`P`), or none (`-`). [`Company::result`] has the effects of the organization.
const TABLE: [(&str, bool, &str); 8] = [
    ("open", false, "A-AA-AA"),
    ("open", true, "AAAA-AA"),
    ("approval", false, "P-PP-PA"),
    ("approval", true, "PAPP-PA"),
    ("invite", false, "------A"),
    ("invite", true, "-AAA-AA"),
    ("closed", false, "-------"),
    ("closed", true, "-------"),
];

/// The organization that has verified the domain of the email address.
struct Company {
    name: &'static str,
    path: String,
    has_connection: bool,
    requires_sso: bool,
}

impl Company {
    fn result(&self, door: Door, usual: char) -> char {
        let is_shut = match door {
            Door::Connection => !self.has_connection,
            // A provider of the tenant counts as single sign-on while the organization has no connection.
            Door::Provider => self.requires_sso && self.has_connection,
            _ => self.requires_sso,
        };
        if is_shut { '-' } else { usual }
    }
}

/// A person without an account.
struct Newcomer<'a> {
    scene: &'a Scene,
    email: String,
    invitation: Option<Mail>,
}

impl<'a> Newcomer<'a> {
    async fn new(scene: &'a Scene, company: &Company, name: &str, is_invited: bool) -> Self {
        let email = format!("{name}@{}.example", company.name);
        let mut invitation = None;
        if is_invited {
            scene.invite(&company.path, &email).await;
            invitation = Some(scene.last_mail(&email).await.unwrap());
        }
        Self { scene, email, invitation }
    }

    async fn login_mail(&self) -> Option<Mail> {
        self.scene.last_mail(&self.email).await.filter(|mail| !mail.link.contains(INVITATION))
    }

    /// Returns the last response; `None` if the person lacks a mail or a connection to continue with.
    async fn enter_by_api(&self, door: Door) -> Option<Response> {
        let scene = self.scene;
        let api = &self.scene.api;
        let email = self.email.as_str();
        let named = json!({ "email": email });
        Some(match door {
            Door::Password => api.registration(email, PASSWORD).await,
            Door::Invitation => {
                let token = self.invitation.as_ref()?.token();
                let body = json!({ "token": token, "password": PASSWORD });
                api.post("/organizations/invites/accept", body).await
            }
            Door::MagicLink => {
                api.post("/auth/magic-link/send", named).await.expect_ok(200);
                let token = self.login_mail().await?.token();
                api.post("/auth/magic-link/verify", json!({ "token": token })).await
            }
            Door::Code => {
                let sent = api.post("/auth/email-code/send", named).await.expect_ok(200);
                let mail = self.login_mail().await?;
                let body = json!({ "challenge": sent.text_of("challenge"), "code": mail.code() });
                api.post("/auth/email-code/verify", body).await
            }
            Door::Passkey => api.complete_passkey_login(self.unknown_passkey().await).await,
            Door::Provider => scene.log_in_at(PROVIDER, &claims(email)).await,
            Door::Connection => {
                let found = api.post("/auth/sso/discover", named).await.expect_ok(200);
                scene.log_in_at(found.data()["connectionId"].as_str()?, &claims(email)).await
            }
        })
    }

    /// Continues in a browser that has opened the sign-in page, as far as the pages offer a next step.
    async fn enter_by_page(&self, door: Door, mut tab: Visitor) -> Option<Visitor> {
        let email = ("email", self.email.as_str());
        let password = ("password", PASSWORD);
        match door {
            Door::Password => {
                tab.go_to(SIGN_UP).await;
                if tab.page.text.contains("new-password") {
                    tab.post_form(SIGN_UP, &[email, password]).await;
                }
            }
            Door::Invitation => {
                tab.go_to(self.invitation.as_ref()?.page()).await;
                if tab.page.text.contains("new-password") {
                    tab.post_form(INVITATION, &[("action", "register"), password]).await;
                }
            }
            Door::MagicLink | Door::Code => {
                tab.go_to("/ui/magic-link").await;
                tab.submit("/ui/magic-link/send", &[email]).await;
                let mail = self.login_mail().await?;
                if door == Door::Code {
                    tab.post_form("/ui/email-code", &[("code", mail.code())]).await;
                } else {
                    tab.go_to(mail.page()).await;
                    tab.post_form("/ui/magic-link", &[]).await;
                }
            }
            Door::Passkey => {
                let credential = self.unknown_passkey().await.to_string();
                tab.post_form("/ui/sign-in/passkey", &[("credential", &credential)]).await;
            }
            Door::Provider => self.scene.issuer.sign_in(&mut tab, &claims(&self.email)).await,
            Door::Connection => {
                tab.post_form(SIGN_IN, &[email, ("action", "sso")]).await;
                if tab.page.status == 200 {
                    self.scene.return_from_issuer(&mut tab, &self.email).await;
                }
            }
        }
        Some(tab)
    }

    /// Signs a challenge with a passkey that no account has.
    async fn unknown_passkey(&self) -> Value {
        let options = self.scene.api.begin_passkey_login(json!({})).await;
        let mut authenticator = Authenticator::new();
        authenticator.create_passkey(&json!({
            "challenge": options["challenge"], "rp": { "id": options["rpId"] }, "user": { "id": "AAAA" },
        }));
        authenticator.sign(&options)
    }

    /// Returns the state of the account, as the table writes it.
    async fn account(&self) -> char {
        let path = format!("/users?email={}", self.email);
        let found = self.scene.manage(Method::GET, &path, Value::Null).await;
        match found.data()["users"][0]["status"].as_str() {
            Some("active") => 'A',
            Some("pending") => 'P',
            Some(other) => panic!("{} is {other}", self.email),
            None => '-',
        }
    }
}

#[tokio::test]
async fn page_and_api_admit_the_same_people_at_every_door() {
    let scene = Scene::start().await;
    let mut companies = Vec::new();
    for (name, has_connection, requires_sso) in [
        ("plain", false, false),
        ("unconnected", false, true),
        ("optional", true, false),
        ("required", true, true),
    ] {
        let path = scene.organization(name, requires_sso).await;
        scene.connect(&path, has_connection).await;
        companies.push(Company { name, path, has_connection, requires_sso });
    }
    for (registration, is_invited, results) in TABLE {
        scene.configure(json!({ "registration": registration, "magicLinkSignup": true })).await;
        let sign_in_page = scene.open(SIGN_IN).await;
        for company in &companies {
            for (door, usual) in DOORS.into_iter().zip(results.chars()) {
                let cell = format!("{registration}-{is_invited}-{door:?}").to_lowercase();
                let account = company.result(door, usual);
                let expected = (account, account == 'A');

                let person =
                    Newcomer::new(&scene, company, &format!("{cell}-api"), is_invited).await;
                let response = person.enter_by_api(door).await;
                let has_session =
                    response.as_ref().is_some_and(|it| it.data()["session"].is_object());
                assert_eq!((person.account().await, has_session), expected, "{}", person.email);
                if account != usual && door != Door::Connection {
                    response.unwrap().expect_error(403, "sso_required");
                }

                let person =
                    Newcomer::new(&scene, company, &format!("{cell}-page"), is_invited).await;
                let tab = person.enter_by_page(door, sign_in_page.clone()).await;
                let has_session = tab.is_some_and(|tab| tab.cookie("janua-session").is_some());
                assert_eq!((person.account().await, has_session), expected, "{}", person.email);
            }
        }
    }
}
