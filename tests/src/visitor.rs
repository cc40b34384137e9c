//! A browser without scripts: it loads pages, keeps cookies, and posts forms with their hidden
//! fields.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use janua_base::ids::UserId;
use reqwest::Method;
use reqwest::header::{ACCEPT, ACCEPT_LANGUAGE, COOKIE, SET_COOKIE};

use crate::node::{Api, Node, answer};
use crate::response::Response;

/// The token in the forms of a browser without a session, whose cookie `janua-form` is `f`.
pub const FORM_TOKEN: &str = "acTYRvh7HBUwbgVQ53F3Mg";

/// Returns the token in the forms of a browser with this `Cookie` header, which has the cookies of one tenant.
pub fn form_token(cookies: &str) -> String {
    let value = |prefix: &str| {
        let mut pairs = cookies.split("; ").filter_map(|pair| pair.split_once('='));
        pairs.find(|(name, _)| name.starts_with(prefix)).map(|(_, value)| value)
    };
    let user = value("janua-session").and_then(|cookie| {
        let bytes = URL_SAFE_NO_PAD.decode(cookie.splitn(3, '_').nth(2)?).ok()?;
        Some(UserId::from_bytes(*bytes.first_chunk()?).to_string())
    });
    janua_pages::form::token(value("janua-form").unwrap_or_default(), &user.unwrap_or_default())
}

/// A form of a page that is posted.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Form {
    pub address: String,
    /// The hidden fields.
    pub fields: BTreeMap<String, String>,
    /// The name and the value of each button that has them.
    pub buttons: Vec<(String, String)>,
}

impl Form {
    /// Returns the path that receives the form.
    pub fn path(&self) -> &str {
        self.address.split('?').next().unwrap_or_default()
    }
}

/// A browser without scripts; a clone is another tab.
#[derive(Clone)]
pub struct Visitor {
    api: Api,
    cookies: BTreeMap<String, String>,
    language: String,
    /// Address of the last page that it has opened or was redirected to.
    pub address: String,
    /// The current page.
    pub page: Response,
}

impl Visitor {
    /// Opens a page of a node.
    pub async fn open(node: &Node, path: &str) -> Self {
        Self::speaking("en", node, path).await
    }

    /// Opens a page in another language.
    pub async fn speaking(language: &str, node: &Node, path: &str) -> Self {
        Self::start(language, &node.api, path).await
    }

    /// Opens a page of a listener.
    pub async fn of(api: &Api, path: &str) -> Self {
        Self::start("en", api, path).await
    }

    async fn start(language: &str, api: &Api, path: &str) -> Self {
        let page = api.get("/health/live").await;
        let api = api.clone();
        let language = language.to_owned();
        let mut visitor =
            Self { api, cookies: BTreeMap::new(), language, address: String::new(), page };
        visitor.go_to(path).await;
        visitor
    }

    /// Sends further requests to another node.
    pub fn switch_to(&mut self, node: &Node) {
        self.api = node.api.clone();
    }

    /// Sends further requests to another listener.
    pub fn switch_to_listener(&mut self, api: &Api) {
        self.api = api.clone();
    }

    /// Opens a page of an application that embeds a node, and follows all redirects within its origin.
    pub async fn browse(&mut self, origin: &str, path: &str) -> String {
        self.receive(self.request(Method::GET, path)).await;
        self.follow_within(origin).await.unwrap_or_else(|| path.into())
    }

    /// Follows redirects within an origin, and returns the last target.
    pub async fn follow_within(&mut self, origin: &str) -> Option<String> {
        let mut path = None;
        for _ in 0..20 {
            if self.page.status != 303 {
                return path;
            }
            let location = self.page.header("location");
            let next = location.strip_prefix(origin).unwrap_or(location).to_owned();
            assert!(next.starts_with('/'), "it leads to another origin: {next}");
            let sent = next.split('#').next().unwrap_or_default();
            self.receive(self.request(Method::GET, sent)).await;
            path = Some(next);
        }
        panic!("the redirects do not end: {path:?}");
    }

    /// Opens a page, and follows redirects to other hosted pages.
    pub async fn go_to(&mut self, path: &str) {
        self.address = path.into();
        let request = self.request(Method::GET, path);
        self.receive(request).await;
        self.follow().await;
    }

    /// Opens the current page again.
    pub async fn reload(&mut self) {
        self.go_to(&self.address.clone()).await;
    }

    /// Takes the cookies of another tab, as the tabs of a real browser share them.
    pub fn share_cookies(&mut self, tab: &Self) {
        self.cookies = tab.cookies.clone();
    }

    /// Posts the form with this action, with its hidden fields and these values.
    pub async fn post_form(&mut self, action: &str, fields: &[(&str, &str)]) {
        let mut forms = self.forms().into_iter();
        let form = forms.find(|form| form.path() == action);
        let form = form.unwrap_or_else(|| panic!("no form for {action}: {}", self.page.text));
        self.post(&form, fields).await;
    }

    /// Posts any form, with its hidden fields and these values.
    pub async fn post(&mut self, form: &Form, fields: &[(&str, &str)]) {
        let mut body = form.fields.clone();
        body.extend(fields.iter().map(|(name, value)| ((*name).into(), (*value).into())));
        let request =
            self.request(Method::POST, &form.address).header("Sec-Fetch-Site", "same-origin");
        self.receive(request.header("Content-Type", FORM).body(encoded(&body))).await;
    }

    /// Presses the button below the consequences of a change.
    pub async fn confirm(&mut self) {
        self.expect_text("Nothing has been changed yet.");
        let (_, question) = self.page.text.split_once("role=\"alert\"").expect("a question");
        let form = forms_in(question).swap_remove(0);
        self.post(&form, &[]).await;
        self.follow().await;
    }

    /// Posts a form, and follows redirects to other hosted pages.
    pub async fn submit(&mut self, action: &str, fields: &[(&str, &str)]) {
        self.post_form(action, fields).await;
        self.follow().await;
    }

    /// Creates a request with the headers of a browser.
    pub fn request(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        let cookies = self.cookie_header();
        let request = self.api.request(method, path);
        let request = request.header(ACCEPT, "text/html,*/*;q=0.8");
        let request = request.header(ACCEPT_LANGUAGE, &self.language);
        if cookies.is_empty() { request } else { request.header(COOKIE, cookies) }
    }

    /// Returns the `Cookie` header of its requests.
    pub fn cookie_header(&self) -> String {
        Vec::from_iter(self.cookies.iter().map(|(name, value)| format!("{name}={value}")))
            .join("; ")
    }

    /// Sends a request, and stores its page and cookies.
    pub async fn receive(&mut self, request: reqwest::RequestBuilder) {
        self.page = answer(request).await;
        // The buffer of nginx. Only the reserved characters of a client's `state` may exceed it.
        let target = [self.page.header("location"), self.page.header("refresh")].concat();
        let state = target
            .split(['?', '&'])
            .find(|pair| pair.starts_with("state=") && target.contains("iss="));
        let escapes = state.unwrap_or_default().replace("%7E", "").matches('%').count();
        assert!(self.page.head_bytes() - 2 * escapes <= 4096, "{:?}", self.page.headers);
        for line in self.page.headers.get_all(SET_COOKIE) {
            let line = line.to_str().expect("plain text");
            let is_strict =
                line.starts_with("janua-console=") || line.starts_with("janua-console-device=");
            let same_site = if is_strict { "SameSite=Strict" } else { "SameSite=Lax" };
            assert!(line.contains("HttpOnly") && line.contains(same_site), "{line}");
            let pair = line.split(';').next().expect("a pair");
            let (name, value) = pair.split_once('=').expect("a pair");
            if value.is_empty() {
                self.cookies.remove(name);
            } else {
                self.cookies.insert(name.into(), value.into());
            }
        }
    }

    /// Follows redirects to other hosted pages, and to the forms of the console.
    pub async fn follow(&mut self) {
        while self.page.status == 303 {
            let path = absolute(self.page.header("location"));
            let is_form = ["/ui/", "/tenants/", "/console/s", "/console/p"]
                .iter()
                .any(|it| path.starts_with(it));
            if !is_form && path.starts_with("/console/") {
                return;
            }
            assert!(is_form, "it leads out of the house: {path}");
            self.receive(self.request(Method::GET, &path)).await;
            self.address = path;
        }
    }

    /// Returns the random id of the refusal that the page shows.
    #[track_caller]
    pub fn refusal(&self) -> &str {
        self.address.split_once("refused=").expect("a refusal").1
    }

    /// Returns a cookie.
    pub fn cookie(&self, name: &str) -> Option<&str> {
        self.cookies.get(name).map(String::as_str)
    }

    /// Returns the token of the present page's forms.
    #[track_caller]
    pub fn form_token(&self) -> &str {
        let field = self.page.text.split_once("name=\"formToken\"");
        let token = field.and_then(|(_, rest)| attribute(rest, "value"));
        token.unwrap_or_else(|| panic!("no form in {}", self.page.text))
    }

    /// Deletes all cookies.
    pub fn forget(&mut self) {
        self.cookies.clear();
    }

    /// Asserts the heading of the page.
    #[track_caller]
    pub fn expect_heading(&self, heading: &str) {
        let found = self.page.text.split_once("<h1").and_then(|(_, rest)| rest.split_once('>'));
        let found = found.and_then(|(_, rest)| rest.split_once("</h1>")).map(|(text, _)| text);
        assert_eq!(found, Some(heading), "{} {}", self.page.status, self.page.text);
    }

    /// Asserts that another tab opens the account page without a login.
    pub async fn expect_signed_in(&self) {
        let mut tab = self.clone();
        tab.go_to("/ui/account?lang=en").await;
        tab.expect_heading("Your account");
    }

    /// Opens the `startUrl` of a SAML application, and returns the XML of the successful response.
    pub async fn start_saml_login(&mut self, tenant: &str, client: &str) -> String {
        self.go_to(&format!("/tenants/{tenant}/saml/start/{client}")).await;
        let field = self.page.text.split_once("name=\"SAMLResponse\"");
        let encoded = field.and_then(|(_, rest)| attribute(rest, "value"));
        let encoded = encoded.unwrap_or_else(|| panic!("no response in {}", self.page.text));
        let xml = String::from_utf8(STANDARD.decode(encoded).expect("base64")).expect("text");
        assert!(xml.contains("status:Success"), "{xml}");
        xml
    }

    /// Asserts that the page contains `text`.
    #[track_caller]
    pub fn expect_text(&self, text: &str) {
        let page: Vec<_> = self.page.text.split_whitespace().collect();
        assert!(page.join(" ").contains(text), "{text:?} is not in {}", self.page.text);
    }

    /// Returns the external URL that the page leads to.
    #[track_caller]
    pub fn redirect_target(&self) -> String {
        let refresh = self.page.header("refresh").strip_prefix("0;url=");
        refresh.unwrap_or_else(|| panic!("it leads nowhere: {}", self.page.text)).to_owned()
    }

    /// Returns the URL of the first link to this page.
    #[track_caller]
    pub fn link(&self, path: &str) -> String {
        let links = self.page.text.split("href=\"").skip(1);
        let links = links.filter_map(|link| link.split('"').next()).map(unescaped);
        let found = links.into_iter().find(|link| link.split('?').next() == Some(path));
        found.unwrap_or_else(|| panic!("no link to {path}: {}", self.page.text))
    }

    /// Returns the forms of the page that are posted.
    pub fn forms(&self) -> Vec<Form> {
        forms_in(&self.page.text)
    }
}

fn forms_in(html: &str) -> Vec<Form> {
    let forms =
        html.split("<form ").skip(1).filter(|form| attribute(form, "method") == Some("post"));
    let forms = forms.filter_map(|form| {
        let form = form.split("</form>").next()?;
        let named = |tag: &str| {
            let value = attribute(tag, "value").unwrap_or_default();
            Some((attribute(tag, "name")?.to_owned(), unescaped(value)))
        };
        let hidden = |input: &&str| attribute(input, "type") == Some("hidden");
        Some(Form {
            address: absolute(&unescaped(attribute(form, "action")?)),
            fields: form.split("<input ").skip(1).filter(hidden).filter_map(named).collect(),
            buttons: form.split("<button").skip(1).filter_map(named).collect(),
        })
    });
    forms.collect()
}

/// Only the console has relative addresses.
fn absolute(address: &str) -> String {
    address.strip_prefix("./").map_or(address.into(), |page| format!("/console/{page}"))
}

const FORM: &str = "application/x-www-form-urlencoded";

/// Encodes fields like a browser.
fn encoded(fields: &BTreeMap<String, String>) -> String {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._*".contains(&byte);
    let encode = |text: &str| -> String {
        text.bytes()
            .map(|byte| if plain(byte) { char::from(byte).into() } else { format!("%{byte:02X}") })
            .collect()
    };
    let pairs: Vec<_> =
        fields.iter().map(|(name, value)| format!("{}={}", encode(name), encode(value))).collect();
    pairs.join("&")
}

fn attribute<'a>(tag: &'a str, name: &str) -> Option<&'a str> {
    let tag = tag.split('>').next()?;
    let (_, rest) = tag.split_once(&format!("{name}=\""))?;
    rest.split('"').next()
}

fn unescaped(text: &str) -> String {
    text.replace("&#38;", "&").replace("&#34;", "\"").replace("&#39;", "'").replace("&#60;", "<")
}
