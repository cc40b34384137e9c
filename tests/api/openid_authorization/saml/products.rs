//! The presets of the guide, with requests in the shape of each product's public documents. No product runs here.

use std::fs;

use janua_tests::program::workspace;

use super::*;

const FORMAT: &str = "urn:oasis:names:tc:SAML:2.0:nameid-format";
const POST: &str = "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST";
const CLAIMS: &str = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims";
const EMAIL: &str = "alice@example.com";

/// The client of a product, and the browser of a user who is signed in.
struct Product {
    wiki: Wiki,
    entity_id: &'static str,
    acs_url: &'static str,
}

impl Product {
    /// Applies the JSON below a heading of the guide.
    async fn start(heading: &str, entity_id: &'static str, acs_url: &'static str) -> Self {
        let guide = fs::read_to_string(workspace().join("docs/guides/saml-applications.md"));
        let guide = guide.expect("the guide");
        let (_, section) = guide.split_once(&format!("### {heading}\n")).expect("the heading");
        let block = section.split("```").nth(1).and_then(|block| block.strip_prefix("json"));
        let mut preset: Value = serde_json::from_str(block.expect("a block")).expect("JSON");
        (preset["saml"]["entityId"], preset["saml"]["acsUrls"]) =
            (json!(entity_id), json!([acs_url]));
        let wiki = Wiki::start(json!({})).await;
        wiki.change(preset).await;
        let person = json!({
            "firstName": "Alice", "lastName": "Doe",
            "appMetadata": { "immutableId": "b0ZxQ1Rr" },
        });
        wiki.change_user(person).await;
        Self { wiki, entity_id, acs_url }
    }

    /// Returns a request with prefixes, as products write it.
    fn request(&self, id: &str, attributes: &str, content: &str) -> String {
        format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\
             <samlp:AuthnRequest xmlns:samlp=\"urn:oasis:names:tc:SAML:2.0:protocol\" \
             xmlns:saml=\"urn:oasis:names:tc:SAML:2.0:assertion\" ID=\"{id}\" Version=\"2.0\" \
             IssueInstant=\"2027-01-01T00:00:00.000Z\" {attributes}>\
             <saml:Issuer>{}</saml:Issuer>{content}</samlp:AuthnRequest>",
            self.entity_id
        )
    }

    /// The attributes with which most products name their endpoints.
    fn endpoints(&self) -> String {
        let acs = self.acs_url;
        let own = self.wiki.url("idpSsoUrl");
        format!(
            "AssertionConsumerServiceURL=\"{acs}\" Destination=\"{own}\" ProtocolBinding=\"{POST}\""
        )
    }

    async fn redirect(&mut self, id: &str, attributes: &str, content: &str) -> String {
        let xml = self.request(id, &format!("{} {attributes}", self.endpoints()), content);
        self.wiki.tab.send_saml(&query(&xml, "state")).await;
        self.response(id)
    }

    async fn post(&mut self, xml: &str) {
        self.wiki.tab.post_from_elsewhere(&self.wiki.node, SAML, form(xml)).await;
    }

    #[track_caller]
    fn response(&self, id: &str) -> String {
        let xml = self.wiki.tab.assertion();
        assert_eq!(texts(&xml, "saml:Audience"), [self.entity_id]);
        assert_eq!(
            [attribute(&xml, "Recipient"), attribute(&xml, "InResponseTo")],
            [self.acs_url, id]
        );
        xml
    }
}

#[track_caller]
fn expect_user(xml: &str, name_id: &str, attributes: &[(&str, &str)]) {
    assert_eq!(texts(xml, "saml:NameID"), [name_id]);
    for (name, value) in attributes {
        assert_eq!(values_of(xml, name), Some(vec![*value]), "{name}: {xml}");
    }
}

fn policy(format: &str) -> String {
    format!("<samlp:NameIDPolicy AllowCreate=\"true\" Format=\"{format}\"/>")
}

fn contexts(class: &str) -> String {
    format!(
        "<samlp:RequestedAuthnContext Comparison=\"exact\">\
         <saml:AuthnContextClassRef>{class}</saml:AuthnContextClassRef></samlp:RequestedAuthnContext>"
    )
}

/// AWS sends no request. Its links name a page of its console as `RelayState`.
#[tokio::test]
async fn aws_receives_roles_and_a_page_of_its_console() {
    const NAMES: &str = "https://aws.amazon.com/SAML/Attributes";
    let mut aws =
        Product::start("AWS", "urn:amazon:webservices", "https://signin.aws.amazon.com/saml").await;
    aws.wiki.join("aws-Admin").await;
    let page = "https://console.aws.amazon.com/s3/";
    let url = format!("{}?{}", aws.wiki.url("startUrl"), encode(&[("RelayState", page)]));
    aws.wiki.tab.open(&url).await;
    let role = "arn:aws:iam::ACCOUNT:role/Admin,arn:aws:iam::ACCOUNT:saml-provider/Janua";
    let attributes =
        [(&*format!("{NAMES}/Role"), role), (&format!("{NAMES}/RoleSessionName"), EMAIL)];
    expect_user(&aws.wiki.tab.assertion(), &aws.wiki.alice.id, &attributes);
    assert_eq!(aws.wiki.tab.posted("RelayState"), page);
}

#[tokio::test]
async fn google_workspace_receives_the_email_address() {
    let entity_id = "https://accounts.google.com/samlrp/metadata?rpid=03vsmsh1";
    let acs_url = "https://accounts.google.com/samlrp/acs?rpid=03vsmsh1";
    let mut google = Product::start("Google Workspace", entity_id, acs_url).await;
    let unspecified = policy("urn:oasis:names:tc:SAML:1.1:nameid-format:unspecified");
    let attributes = r#"ProviderName="google.com" IsPassive="false""#;
    expect_user(&google.redirect("_0fb9e3", attributes, &unspecified).await, EMAIL, &[]);
}

#[tokio::test]
async fn microsoft_365_posts_an_index_and_asks_for_a_second_factor() {
    const MFA: &str = "http://schemas.microsoft.com/claims/multipleauthn";
    let acs_url = "https://login.microsoftonline.com/login.srf";
    let mut office =
        Product::start("Microsoft 365", "urn:federation:MicrosoftOnline", acs_url).await;
    let index = r#"AssertionConsumerServiceIndex="0""#;
    let policy = policy(&format!("{FORMAT}:persistent"));
    let usual = office.request("_7171b0b2", index, &policy);
    office.post(&usual).await;
    let xml = office.response("_7171b0b2");
    expect_user(&xml, "b0ZxQ1Rr", &[("IDPEmail", EMAIL)]);
    assert!(!xml.contains(MFA));

    office.post(&office.request("_5c1d", index, &format!("{policy}{}", contexts(MFA)))).await;
    office.wiki.tab.add_app().await;
    assert_eq!(texts(&office.response("_5c1d"), "saml:AuthnContextClassRef"), [MFA]);
    office.post(&usual).await;
    assert_eq!(texts(&office.response("_7171b0b2"), "saml:AuthnContextClassRef"), [MFA]);
}

#[tokio::test]
async fn salesforce_posts_an_id_of_296_characters() {
    let acs_url = "https://acme.my.salesforce.com?so=00D5g000004Ab1C";
    let mut sales = Product::start("Salesforce", "https://acme.my.salesforce.com", acs_url).await;
    let id = format!("_2CAAAA{}", unreserved(289).replace('~', "_"));
    sales.post(&sales.request(&id, &sales.endpoints(), "")).await;
    expect_user(&sales.response(&id), EMAIL, &[("User.Email", EMAIL), ("User.LastName", "Doe")]);
}

#[tokio::test]
async fn slack_receives_the_class_that_it_requests() {
    const CLASS: &str = "urn:oasis:names:tc:SAML:2.0:ac:classes:PasswordProtectedTransport";
    let mut slack =
        Product::start("Slack", "https://slack.com", "https://acme.slack.com/sso/saml").await;
    let content = policy(&format!("{FORMAT}:persistent")) + &*contexts(CLASS);
    let xml = slack.redirect("ONELOGIN_4fee3b04", r#"ProviderName="Slack""#, &content).await;
    expect_user(&xml, &slack.wiki.alice.id, &[("User.Email", EMAIL), ("first_name", "Alice")]);
    assert_eq!(texts(&xml, "saml:AuthnContextClassRef"), [CLASS]);
}

#[tokio::test]
async fn github_receives_the_name_and_the_email_address() {
    let acs_url = "https://github.com/orgs/acme/saml/consume";
    let mut github = Product::start("GitHub", "https://github.com/orgs/acme", acs_url).await;
    let xml = github.redirect("_a1f3c9", "", &policy(&format!("{FORMAT}:persistent"))).await;
    expect_user(&xml, &github.wiki.alice.id, &[("full_name", "Alice Doe"), ("emails", EMAIL)]);
}

#[tokio::test]
async fn gitlab_learns_that_a_user_has_left_the_last_group() {
    let acs_url = "https://gitlab.example.com/users/auth/saml/callback";
    let mut gitlab = Product::start("GitLab", "https://gitlab.example.com", acs_url).await;
    let membership = gitlab.wiki.join("developers").await;
    let policy = policy(&format!("{FORMAT}:persistent"));
    let xml = gitlab.redirect("_6f2b", "", &policy).await;
    expect_user(&xml, &gitlab.wiki.alice.id, &[("email", EMAIL), ("groups", "developers")]);
    gitlab.wiki.node.manage(Method::DELETE, &membership, Value::Null).await.expect_ok(200);
    assert_eq!(values_of(&gitlab.redirect("_6f2c", "", &policy).await, "groups"), Some(Vec::new()));
}

#[tokio::test]
async fn atlassian_receives_an_id_that_outlasts_the_email_address() {
    let acs_url = "https://auth.atlassian.com/login/callback?connection=saml-8c1f";
    let mut atlassian =
        Product::start("Atlassian", "https://auth.atlassian.com/saml/8c1f", acs_url).await;
    let xml = atlassian.redirect("_b3d07c", "", "").await;
    let id = format!("{CLAIMS}/name");
    let name = format!("{CLAIMS}/givenname");
    expect_user(&xml, EMAIL, &[(&id, &atlassian.wiki.alice.id), (&name, "Alice")]);
}
