//! The OpenID provider in a browser: authorization requests, device codes, logout and self-registered clients.

mod access_rules;
mod consent;
mod devices;
mod guests;
mod keycloak_parameters;
mod limits;
mod login_matrix;
mod login_methods;
mod login_policy;
mod logins;
mod logout;
mod long_heads;
mod organizations;
mod pushed;
mod redirect_origins;
mod requests;
mod resources;
mod saml;
mod sdk_steps;
mod self_registration;
mod unverified_clients;

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::secret::SecretHash;
use janua_tests::node::{Api, answer};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Response, User};
use reqwest::{Method, RequestBuilder, Url};
use serde_json::{Value, json};

/// The public URL of a node, independent of its real address.
const HERE: &str = "http://localhost:3000";
const ISSUER: &str = "http://localhost:3000/tenants/default";
const OAUTH: &str = "/tenants/default/oauth";
const BACK: &str = "https://app.example/back";
const SIGNED_OUT: &str = "https://app.example/bye";
const PAGE: &str = "/ui/authorize";

// RFC 7636, appendix B.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

type Fields<'a> = &'a [(&'a str, &'a str)];

/// Parameters of an authorization response.
type Answer = BTreeMap<String, String>;

fn encode(fields: Fields<'_>) -> String {
    url::form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish()
}

/// Returns unreserved characters without a pattern.
fn unreserved(length: usize) -> String {
    let alphabet: Vec<_> = ('a'..='z').chain('A'..='Z').chain("0123456789-._~".chars()).collect();
    let byte = |index| SecretHash::of(&format!("{length} {index}")).0[0];
    (0..length).map(|index| alphabet[usize::from(byte(index)) % alphabet.len()]).collect()
}

fn with_form(request: RequestBuilder, text: String) -> RequestBuilder {
    request.header("Content-Type", "application/x-www-form-urlencoded").body(text)
}

/// A client of the provider.
struct Application {
    api: Api,
    id: String,
    /// Empty for a public client.
    secret: String,
}

impl Application {
    /// Creates a client. Unless the settings differ, it needs neither consent nor a verified address.
    async fn create(node: &Node, settings: Value) -> Self {
        let mut body = json!({
            "name": "Notes", "redirectUris": [BACK], "postLogoutRedirectUris": [SIGNED_OUT],
            "firstParty": true, "requireVerifiedEmail": false,
        });
        body.as_object_mut()
            .expect("an object")
            .extend(settings.as_object().expect("an object").clone());
        let created =
            answer(node.server(Method::POST, "/clients").json(&body)).await.expect_ok(201);
        let secret = created.data()["secret"].as_str().unwrap_or_default().into();
        Self { api: node.api.clone(), id: created.text_of("id"), secret }
    }

    /// Lets a public client register itself.
    async fn register(node: &Node) -> Self {
        node.configure(json!({ "openidProvider": { "dynamicRegistration": true } })).await;
        let metadata = json!({
            "redirect_uris": [BACK], "post_logout_redirect_uris": [SIGNED_OUT], "token_endpoint_auth_method": "none",
        });
        let registered = node.api.post(&format!("{OAUTH}/register"), metadata).await;
        Self {
            api: node.api.clone(),
            id: registered.member("client_id").into(),
            secret: String::new(),
        }
    }

    /// Returns the parameters of a valid request, with changes. An empty value counts as absent.
    fn query(&self, changes: Fields<'_>) -> String {
        // With the longest values, `Visitor` checks the size of the response heads in every flow.
        let state = unreserved(2048);
        let nonce = unreserved(512);
        let mut fields = BTreeMap::from([
            ("client_id", self.id.as_str()),
            ("response_type", "code"),
            ("redirect_uri", BACK),
            ("scope", "openid"),
            ("state", &state),
            ("nonce", &nonce),
            ("code_challenge", CHALLENGE),
            ("code_challenge_method", "S256"),
        ]);
        fields.extend(changes.iter().copied());
        encode(&fields.into_iter().collect::<Vec<_>>())
    }

    fn address(&self, changes: Fields<'_>) -> String {
        format!("{OAUTH}/authorize?{}", self.query(changes))
    }

    /// Creates a request with the credentials of the client.
    fn request(&self, endpoint: &str, text: &str) -> RequestBuilder {
        let request = self.api.request(Method::POST, &format!("{OAUTH}/{endpoint}"));
        let mut text = text.to_owned();
        if !text.contains("client_id=") {
            text = format!("{text}&{}", encode(&[("client_id", &self.id)]));
        }
        with_form(request, format!("{text}&client_secret={}", self.secret))
    }

    async fn post(&self, endpoint: &str, fields: Fields<'_>) -> Response {
        answer(self.request(endpoint, &encode(fields))).await
    }

    /// Exchanges the code with which the browser returns.
    async fn redeem(&self, tab: &Tab) -> Tokens {
        let code = tab.code();
        let grant = "authorization_code";
        let fields = [
            ("grant_type", grant),
            ("code", &code),
            ("redirect_uri", BACK),
            ("code_verifier", VERIFIER),
        ];
        Tokens::of(self.post("token", &fields).await)
    }

    /// Sends a request that needs no page, and exchanges its code.
    async fn tokens(&self, tab: &mut Tab, changes: Fields<'_>) -> Tokens {
        tab.open(&self.address(changes)).await;
        self.redeem(tab).await
    }

    async fn is_active(&self, tokens: &Tokens) -> bool {
        let request = self.api.request(Method::GET, &format!("{OAUTH}/userinfo"));
        answer(request.bearer_auth(tokens.get("access_token"))).await.status == 200
    }
}

/// A token response.
struct Tokens(Value);

impl Tokens {
    #[track_caller]
    fn of(response: Response) -> Self {
        assert_eq!(response.status, 200, "{}", response.text);
        Self(response.body)
    }

    fn get(&self, name: &str) -> &str {
        self.0[name].as_str().unwrap_or_default()
    }

    /// Returns a claim of the ID token.
    fn claim(&self, name: &str) -> Value {
        self.claim_of("id_token", name)
    }

    fn claim_of(&self, token: &str, name: &str) -> Value {
        let payload = self.get(token).split('.').nth(1).expect("a token");
        let payload = URL_SAFE_NO_PAD.decode(payload).expect("base64url");
        serde_json::from_slice::<Value>(&payload).expect("JSON")[name].clone()
    }
}

/// A visitor who stops at the redirect to a client. A clone is another tab.
#[derive(Clone)]
struct Tab(Visitor);

impl Tab {
    async fn new(node: &Node) -> Self {
        Self(Visitor::open(node, "/ui/sign-in").await)
    }

    async fn signed_in(node: &Node, user: &User) -> Self {
        let mut tab = Self::new(node).await;
        tab.sign_in(user).await;
        tab
    }

    async fn open(&mut self, address: &str) {
        let request = self.0.request(Method::GET, address.strip_prefix(HERE).unwrap_or(address));
        self.0.receive(request).await;
        self.follow().await;
    }

    async fn submit(&mut self, action: &str, fields: Fields<'_>) {
        self.0.post_form(action, fields).await;
        self.follow().await;
    }

    /// Sends the form of another site, which has no cookies, and follows its redirects with them.
    async fn post_from_elsewhere(&mut self, node: &Node, path: &str, text: String) {
        let request = node.api.request(Method::POST, path).header("Sec-Fetch-Site", "cross-site");
        self.0.receive(with_form(request, text)).await;
        assert_eq!(self.page().header("set-cookie"), "", "it would replace a cookie");
        self.follow().await;
    }

    async fn follow(&mut self) {
        loop {
            // A redirect with a long address is a page that refreshes at once.
            let text = &self.page().text;
            let refresh = text.split("content=\"0;url=").nth(1).and_then(|it| it.split('"').next());
            let location = refresh.unwrap_or(self.page().header("location"));
            let path = location.strip_prefix(HERE).unwrap_or(location).replace("&#38;", "&");
            if !path.starts_with('/') {
                return;
            }
            let request = self.0.request(Method::GET, &path);
            self.0.receive(request).await;
        }
    }

    async fn follow_link(&mut self, path: &str) {
        self.open(&self.0.link(path)).await;
    }

    async fn sign_in(&mut self, user: &User) {
        self.submit("/ui/sign-in", &[("email", &user.email), ("password", PASSWORD)]).await;
    }

    async fn decide(&mut self, decision: &str) {
        self.submit(PAGE, &[("decision", decision)]).await;
    }

    /// Answers the page that asks before a redirect.
    async fn leave(&mut self, decision: &str) {
        self.expect_form("/ui/leave");
        assert_eq!((self.page().status, self.page().header("refresh")), (200, ""));
        self.submit("/ui/leave", &[("decision", decision)]).await;
    }

    fn page(&self) -> &Response {
        &self.0.page
    }

    fn has_form(&self, action: &str) -> bool {
        self.page().text.contains(&format!("action=\"{action}"))
    }

    /// Asserts a page of a request with this form. It may be in a popup, but not in a frame.
    #[track_caller]
    fn expect_form(&self, action: &str) {
        let page = self.page();
        assert!(self.has_form(action), "no form for {action}: {:?} {}", page.headers, page.text);
        assert_eq!(page.header("cross-origin-opener-policy"), "");
        assert!(page.header("content-security-policy").contains("frame-ancestors 'none'"));
    }

    #[track_caller]
    fn expect_consent(&self) {
        self.expect_form(PAGE);
        self.0.expect_text("name=\"decision\" value=\"allow\"");
    }

    /// Asserts the error page, which leads nowhere.
    #[track_caller]
    fn expect_problem(&self, text: &str) {
        let page = self.page();
        assert_eq!(
            (page.status, page.header("location"), page.header("refresh")),
            (400, "", ""),
            "{}",
            page.text
        );
        assert_eq!(page.header("cross-origin-opener-policy"), "");
        self.0.expect_text(text);
    }

    /// Returns the address of another site to which the response leads.
    #[track_caller]
    fn destination(&self) -> String {
        assert_eq!(self.page().header("cross-origin-opener-policy"), "");
        match self.page().header("location") {
            "" => self.0.redirect_target(),
            location => location.to_owned(),
        }
    }

    #[track_caller]
    fn answer(&self) -> Answer {
        let url: Url = self.destination().parse().expect("a URL");
        let answer: Answer = url.query_pairs().into_owned().collect();
        assert_eq!(answer["iss"], ISSUER);
        answer
    }

    #[track_caller]
    fn code(&self) -> String {
        let answer = self.answer();
        answer.get("code").unwrap_or_else(|| panic!("no code: {answer:?}")).clone()
    }

    #[track_caller]
    fn expect_error(&self, code: &str) {
        let answer = self.answer();
        assert_eq!(answer.get("error").map(String::as_str), Some(code), "{answer:?}");
        assert!(answer.contains_key("state") && !answer.contains_key("code"), "{answer:?}");
        let is_allowed = |byte| matches!(byte, b' '..=b'~') && byte != b'"' && byte != b'\\';
        assert!(answer["error_description"].bytes().all(is_allowed), "{answer:?}");
    }
}

/// Starts a node with a client, and signs a user in.
async fn scene(settings: Value) -> (Node, Application, User, Tab) {
    let node = Node::start().await;
    let application = Application::create(&node, settings).await;
    let alice = node.register("alice").await;
    let tab = Tab::signed_in(&node, &alice).await;
    (node, application, alice, tab)
}
