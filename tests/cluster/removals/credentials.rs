//! A user with one credential of each kind, and the requests that use them.

use janua_base::secret::Purpose;
use janua_tests::browser::parameter;
use janua_tests::issuer::{CLIENT, Issuer, PAGE, SECRET};
use janua_tests::mails::token_in;
use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, DEVICE_GRANT, EXCHANGE_GRANT, OAuthClient, path};
use janua_tests::proxied_site::{ORIGIN, ProxiedSite};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Authenticator, Node, Response, Session, User, impersonation};
use reqwest::Method;
use serde_json::{Value, json};

use super::row;

/// An owner of an organization, who is in the group that a client admits.
pub struct Holder {
    pub user: User,
    pub group: String,
    /// Path of the organization.
    pub organization: String,
    pub connection: String,
    pub client: OAuthClient,
    /// The client with `sdk`, as its creation has returned it. It has the same rule.
    pub shop: Value,
    undo_link: Value,
    is_verified: bool,
}

/// The request that uses a credential.
pub enum Usage {
    Post(String, Value),
    Bearer(String, String),
    /// A page, and a text that it has only with a valid credential.
    Page(Box<Visitor>, String, &'static str),
    /// A grant type, with the name and value of its parameter.
    Grant(&'static str, &'static str, String),
    Introspection(String),
    /// An introspection by a client that no cause disables.
    IntrospectionBy(Box<OAuthClient>, String),
    Workload(Box<OAuthClient>, String),
    ClientSecret,
    ProxyCookie(String),
    Passkey(Box<Authenticator>),
    DeviceToken(String),
    ApiKey(String),
    ApplicationKey(String),
    AccessKey(String),
}

impl Usage {
    /// Returns true if the node accepts the credential, and the response.
    pub async fn attempt(self, node: &Node, holder: &Holder) -> (bool, Response) {
        let api = &node.api;
        let client = holder.client.at(node);
        let email = &holder.user.email;
        let response = match self {
            Self::Post(path, body) => api.post(&path, body).await,
            Self::Bearer(path, token) => {
                answer(api.request(Method::GET, &path).bearer_auth(token)).await
            }
            Self::ApiKey(key) => {
                answer(api.request(Method::GET, "/users").header("X-API-Key", key)).await
            }
            Self::ApplicationKey(key) => {
                let request = api.request(Method::POST, "/access-keys/verify");
                answer(request.header("X-API-Key", key).json(&json!({ "key": "jak_" }))).await
            }
            Self::AccessKey(key) => {
                let response =
                    node.manage(Method::POST, "/access-keys/verify", json!({ "key": key })).await;
                return (response.data()["valid"] == true, response);
            }
            Self::Page(mut visitor, path, text) => {
                visitor.switch_to(node);
                visitor.go_to(&path).await;
                return (visitor.page.text.contains(text), visitor.page);
            }
            Self::Grant(grant, name, value) => {
                client
                    .post(
                        "token",
                        &[("grant_type", grant), (name, &value), ("redirect_uri", CALLBACK)],
                    )
                    .await
            }
            Self::Introspection(token) => {
                let response = client.post("introspect", &[("token", &token)]).await;
                return (response.body["active"] == true, response);
            }
            Self::IntrospectionBy(server, token) => {
                let response = server.at(node).post("introspect", &[("token", &token)]).await;
                return (response.body["active"] == true, response);
            }
            Self::Workload(job, token) => {
                job.at(node).post_as_workload(&token, &[("grant_type", "client_credentials")]).await
            }
            Self::ClientSecret => client.post("device_authorization", &[]).await,
            Self::ProxyCookie(cookie) => {
                ProxiedSite::of(node, &client.id).check("/", &cookie, &[]).await
            }
            Self::Passkey(mut key) => {
                let signed = key.sign(&api.begin_passkey_login(json!({})).await);
                api.complete_passkey_login(signed).await
            }
            // A valid token has its own lockout counter.
            Self::DeviceToken(token) => {
                while api.login(email, "wrong").await.status == 401 {}
                let body = json!({ "email": email, "password": "wrong", "deviceToken": token });
                let response = api.post("/auth/login", body).await;
                return (response.status == 401, response);
            }
        };
        (response.status < 300 && response.body["data"]["isNewUser"] != true, response)
    }
}

/// Requests a reset link, and returns the body that uses it.
pub async fn reset_link(node: &Node, email: &str) -> Value {
    node.api.post("/auth/password/forgot", json!({ "email": email })).await.expect_ok(200);
    json!({ "token": node.mail_to(email).await.token(), "newPassword": "A-second-river-41!" })
}

fn post(path: &str, body: Value) -> Usage {
    Usage::Post(path.into(), body)
}

impl Holder {
    pub async fn create(
        node: &Node,
        issuer: &Issuer,
        founder: &User,
        number: usize,
        is_verified: bool,
    ) -> Self {
        let name = format!("holder{number}");
        let mut user = node.register_verified(&format!("former-{name}")).await;
        let former = std::mem::replace(&mut user.email, format!("{name}@example.com"));
        let change = json!({ "email": user.email });
        user.session.put("/users/me", change).await.expect_ok(200);
        let confirmation = json!({ "token": node.mail_to(&user.email).await.token() });
        user.session.post("/auth/verify-email", confirmation).await.expect_ok(200);
        let undo_link = json!({ "token": node.mail_to(&former).await.token() });
        let verified = json!({ "emailVerified": is_verified });
        node.manage(Method::PATCH, &format!("/users/{}", user.id), verified).await.expect_ok(200);

        let create = async |path: &str, body: Value| {
            node.manage(Method::POST, path, body).await.expect_ok(201)
        };
        let group = create("/groups", json!({ "name": name })).await.text_of("id");
        node.manage(Method::PUT, &format!("/groups/{group}/members/{}", user.id), Value::Null)
            .await;
        let organization =
            format!("/organizations/{}", founder.session.creates_organization(&name).await);
        create(&format!("{organization}/members"), json!({ "userId": user.id, "role": "owner" }))
            .await;
        let oidc = json!({ "type": "oidc", "issuer": issuer.base(), "clientId": CLIENT, "clientSecret": SECRET });
        let connection = create(&format!("{organization}/connections"), oidc).await.text_of("id");
        // The groups of an unverified account do not count.
        let allow = if is_verified {
            json!({ "groupIds": [group] })
        } else {
            json!({ "userIds": [user.id] })
        };
        let grants = ["authorization_code", "refresh_token", DEVICE_GRANT, EXCHANGE_GRANT];
        let client = OAuthClient::create(
            node,
            json!({ "grantTypes": grants, "access": { "allow": allow } }),
        )
        .await;
        let sdk = json!({ "origin": format!("https://{name}.example") });
        let shop = json!({ "name": "Shop", "sdk": sdk, "access": { "allow": allow } });
        let shop = create("/clients", shop).await.data().clone();
        Self { user, group, organization, connection, client, shop, undo_link, is_verified }
    }

    /// Issues the credentials. Those whose use ends others come last.
    pub async fn credentials(&self, node: &Node, issuer: &Issuer) -> Vec<(&'static str, Usage)> {
        let Self { user, connection, .. } = self;
        let api = &node.api;
        let claims = json!({ "sub": user.id, "email": format!("upstream-{}", user.email) });
        for provider in ["acme", connection] {
            issuer.link(&user.session, provider, &claims).await;
        }
        let (passkey, _) = user.session.register_passkey().await;
        let codes = user.enrol_app().await.backup_codes;
        let first_factor = async |provider: &str| {
            let (path, body) = issuer.callback(api, provider, &claims).await;
            api.post(&path, body).await.expect_ok(200).text_of("tempToken")
        };
        let finish = async |token: String, code: usize| {
            api.send_backup_code(&token, &codes[code]).await.expect_ok(200)
        };
        let by_password = finish(user.enter_password().await, 0).await;
        let by_provider = finish(first_factor("acme").await, 1).await;
        let by_connection = finish(first_factor(connection).await, 2).await;
        let mut browser = Visitor::open(node, "/ui/sign-in").await;
        issuer.sign_in(&mut browser, &claims).await;
        browser.go_to("/ui/mfa?method=backup_code").await;
        browser.submit("/ui/mfa", &[("code", &codes[3])]).await;
        browser.expect_signed_in().await;

        let me = |login: &Response| {
            Usage::Bearer("/users/me".into(), login.text_of("session.accessToken"))
        };
        let refresh = json!({ "refreshToken": by_provider.text_of("session.refreshToken") });
        let second = json!({ "tempToken": first_factor("acme").await, "method": "backup_code", "code": codes[4] });
        let code = json!({ "code": issuer.login_code(api, "acme", &claims).await });
        let (callback, parameters) = issuer.callback(api, "acme", &claims).await;
        let link = node
            .manage(Method::POST, &format!("/users/{}/password-link", user.id), json!({}))
            .await;
        let reset = format!("/ui/reset?token={}", token_in(&link.text_of("url")));
        // Its form shows that it works. A new password would end the mailed link.
        let by_link =
            Usage::Page(Box::new(Visitor::open(node, &reset).await), reset, "new-password");
        node.configure(json!({ "impersonation": { "enabled": true } })).await;
        // Only the first node has printed a secret key.
        let new_link = || {
            impersonation::link(
                api.request(Method::POST, &impersonation::links_of(user))
                    .bearer_auth(node.keys().operator),
            )
        };
        let (support, impersonated) = node.impersonate(&new_link().await).await;
        let link = new_link().await;
        let mut all = vec![
            ("impersonated session", Usage::Bearer("/users/me".into(), impersonated.access_token)),
            (
                row(Purpose::ImpersonationLink),
                Usage::Page(Box::new(support), link, "Start impersonation"),
            ),
            ("access token", me(&by_provider)),
            ("password link of your backend", by_link),
            (row(Purpose::RefreshToken), post("/auth/refresh", refresh)),
            ("session by the password", me(&by_password)),
            ("session by the connection", me(&by_connection)),
        ];
        all.extend(self.of_services(node, &mut browser).await);
        all.extend(self.of_shop(node, &mut browser).await);
        all.extend(self.of_browser(node, browser).await);
        let sessions = [&by_password, &by_provider].map(|login| Session::of(api, login.data()));
        all.extend(self.of_servers(node, &sessions).await);
        all.extend([
            (row(Purpose::TempToken), post("/auth/login/mfa", second)),
            (row(Purpose::Code), post("/auth/oauth/exchange", code)),
            (row(Purpose::State), post(&callback, parameters)),
            ("password", post("/auth/login", json!({ "email": user.email, "password": PASSWORD }))),
            ("passkey", Usage::Passkey(Box::new(passkey))),
            (row(Purpose::DeviceToken), Usage::DeviceToken(by_password.text_of("deviceToken"))),
            (
                row(Purpose::MagicLink),
                post("/auth/magic-link/verify", node.magic_link(&user.email).await),
            ),
            (
                row(Purpose::EmailChallenge),
                post("/auth/email-code/verify", node.email_code(&user.email).await),
            ),
            (
                row(Purpose::ResetToken),
                post("/auth/password/reset", reset_link(node, &user.email).await),
            ),
            (row(Purpose::EmailToken), post("/auth/verify-email", self.undo_link.clone())),
        ]);
        all
    }

    /// The credentials of the application with an SDK.
    async fn of_shop(&self, node: &Node, browser: &mut Visitor) -> Vec<(&'static str, Usage)> {
        let text = |value: &Value| value.as_str().expect("a text").to_owned();
        let start =
            format!("/ui/sign-in?redirect_uri={}/auth/callback", text(&self.shop["homeUrl"]));
        let mut code = async || {
            browser.go_to(&start).await;
            browser.submit("/ui/continue", &[]).await;
            json!({ "code": parameter(&browser.redirect_target().parse().expect("a URL"), "code") })
        };
        let login = node.api.post("/auth/oauth/exchange", code().await).await.expect_ok(200);
        let refresh = json!({ "refreshToken": login.text_of("session.refreshToken") });
        vec![
            (
                "access token of an application with an SDK",
                Usage::Bearer("/users/me".into(), login.text_of("session.accessToken")),
            ),
            ("refresh token of an application with an SDK", post("/auth/refresh", refresh)),
            (
                "one-time code of an application with an SDK",
                post("/auth/oauth/exchange", code().await),
            ),
            (
                "secret key of an application with an SDK",
                Usage::ApplicationKey(text(&self.shop["secretKey"])),
            ),
        ]
    }

    /// The credentials that a browser holds, or has obtained for applications.
    async fn of_browser(&self, node: &Node, mut browser: Visitor) -> Vec<(&'static str, Usage)> {
        let client = &self.client;
        let online = client.tokens(&mut browser, "openid").await;
        let offline = client.tokens(&mut browser, "openid offline_access").await;
        let in_organization = client.tokens(&mut browser, "openid organization").await;
        let code = client.code(&mut browser, &[("scope", "openid")]).await;
        let site = json!({ "forwardAuth": { "origin": ORIGIN } });
        node.manage(Method::PATCH, &format!("/clients/{}", client.id), site).await.expect_ok(200);
        let cookie = ProxiedSite::of(node, &client.id).log_in(&mut browser).await;
        let device = client.post("device_authorization", &[("scope", "openid")]).await;
        browser.go_to(&path("device")).await;
        browser.submit(&path("device"), &[("user_code", device.member("user_code"))]).await;
        browser.submit("/ui/authorize", &[("decision", "allow")]).await;
        let pushed =
            client.post("par", &[("response_type", "code"), ("redirect_uri", CALLBACK)]).await;
        let pushed = format!(
            "{}?client_id={}&request_uri={}",
            path("authorize"),
            client.id,
            pushed.member("request_uri")
        );
        let stranger = Box::new(Visitor::open(node, "/ui/sign-in").await);
        browser.go_to(&format!("/ui/sign-in?redirect_uri={PAGE}")).await;
        browser.submit("/ui/continue", &[]).await;
        let transfer = json!({ "code": parameter(&browser.redirect_target().parse().expect("a URL"), "code") });
        let application = node.api.post("/auth/oauth/exchange", transfer).await.expect_ok(200);

        let refresh = |tokens: &Response| {
            Usage::Grant("refresh_token", "refresh_token", tokens.member("refresh_token").into())
        };
        let access = || online.member("access_token").to_owned();
        vec![
            (
                "session through one of `redirectUrls`",
                Usage::Bearer("/users/me".into(), application.text_of("session.accessToken")),
            ),
            (
                "cookie of the browser",
                Usage::Page(Box::new(browser), "/ui/account".into(), "You are signed in as"),
            ),
            (row(Purpose::ForwardCookie), Usage::ProxyCookie(cookie)),
            ("OpenID access token at `/userinfo`", Usage::Bearer(path("userinfo"), access())),
            ("OpenID access token at `/introspect`", Usage::Introspection(access())),
            (row(Purpose::ClientRefreshToken), refresh(&online)),
            ("OpenID refresh token with `offline_access`", refresh(&offline)),
            (row(Purpose::ClientCode), Usage::Grant("authorization_code", "code", code)),
            (
                row(Purpose::DeviceCode),
                Usage::Grant(DEVICE_GRANT, "device_code", device.member("device_code").into()),
            ),
            ("OpenID refresh token for the organization", refresh(&in_organization)),
            (row(Purpose::PushedRequest), Usage::Page(stranger, pushed, "type=\"password\"")),
            (row(Purpose::ClientSecret), Usage::ClientSecret),
        ]
    }

    /// The credentials that others hold.
    async fn of_servers(
        &self,
        node: &Node,
        [session, by_provider]: &[Session; 2],
    ) -> Vec<(&'static str, Usage)> {
        let issue = async |path: &str, body: Value| {
            session.post(&format!("{}/{path}", self.organization), body).await.expect_ok(201)
        };
        let invitee = format!("invited-by-{}", self.user.email);
        issue("invites", json!({ "email": invitee, "role": "member" })).await;
        let invitation =
            json!({ "token": node.mail_to(&invitee).await.token(), "password": PASSWORD });
        node.set_verified(&self.user, true).await;
        let scim = issue("scim/token", json!({})).await.text_of("token");
        let link = issue("setup-links", json!({})).await.text_of("url");
        node.set_verified(&self.user, self.is_verified).await;
        let link = link[link.find("/ui/").expect("a page")..].to_owned();
        let stranger = Box::new(Visitor::open(node, "/ui/sign-in").await);
        let key = json!({ "name": "Backend", "type": "secret", "scopes": ["users:read"] });
        let key = node.manage(Method::POST, "/api-keys", key).await.text_of("key");
        node.configure(json!({ "accessKeys": { "enabled": true } })).await;
        let personal = async |session: &Session, organization: Option<&str>| {
            let body = json!({ "name": "Laptop", "organizationId": organization });
            Usage::AccessKey(session.post("/users/me/access-keys", body).await.text_of("key"))
        };
        let shared = issue("access-keys", json!({ "name": "CI", "role": "member" })).await;
        vec![
            (row(Purpose::AccessKey), personal(by_provider, None).await),
            ("personal access key by the password", personal(session, None).await),
            (
                "personal access key for the organization",
                personal(by_provider, self.organization.rsplit('/').next()).await,
            ),
            ("access key of the organization by the user", Usage::AccessKey(shared.text_of("key"))),
            (row(Purpose::Invitation), post("/organizations/invites/accept", invitation)),
            (row(Purpose::ScimToken), Usage::Bearer("/scim/v2/Users".into(), scim)),
            (row(Purpose::SetupLink), Usage::Page(stranger, link, "issue-scim-token")),
            (row(Purpose::SecretKey), Usage::ApiKey(key)),
        ]
    }
}
