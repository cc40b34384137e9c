//! Tests of the parameters of a flow.

use super::*;

fn settings() -> Settings {
    Settings { redirect_urls: vec!["https://app.example/back".into()], ..Settings::default() }
}

fn flow(query: &str) -> Result<HostedFlow, Error> {
    HostedFlow::of(query, &settings(), "https://own.example/auth")
}

#[test]
fn flow_parameters_are_kept_from_page_to_page() {
    let query = "tenant=ten_1&redirect_uri=https%3A%2F%2Fapp.example%2Fback&state=a%26b&lang=es";
    assert_eq!(flow(query).unwrap().to("/ui/sign-up"), format!("/ui/sign-up?{query}"));
    assert_eq!(flow("token=x").unwrap().to("/ui/mfa"), "/ui/mfa");
}

#[test]
fn a_flow_redirects_only_to_listed_urls() {
    let code = Secret::given("code_1_x");
    let query = "redirect_uri=https://app.example/back&state=s%20t";
    let end = flow(query).unwrap().end(&code).unwrap();
    assert_eq!(end, "https://app.example/back?code=code_1_x&state=s+t");
    for elsewhere in [
        "https://evil.example/back",
        "//evil.example",
        "/\\evil.example",
        "https://app.example@evil.example/back",
        "https://app.example/back/../evil",
        "javascript:alert(1)",
    ] {
        let query: String = form_urlencoded::Serializer::new(String::new())
            .append_pair("redirect_uri", elsewhere)
            .finish();
        assert!(flow(&query).is_err(), "{elsewhere}");
    }
}

#[test]
fn a_login_returns_only_to_hosted_pages() {
    let page = "return_page=%2Fui%2Fprofile";
    assert_eq!(flow(page).unwrap().to("/ui/mfa"), format!("/ui/mfa?{page}"));
    for elsewhere in
        ["//evil.example", "https://evil.example/ui/", "/ui/\\evil", "/ui/../x", "/ui/"]
    {
        let query: String = form_urlencoded::Serializer::new(String::new())
            .append_pair("return_page", elsewhere)
            .finish();
        assert_eq!(flow(&query).unwrap().return_page, None, "{elsewhere}");
    }
}

#[test]
fn a_flow_ends_only_at_an_address_of_this_server() {
    assert_eq!(flow("return_to=/console/&lang=es").unwrap().next_page(), "/console/");
    let query = "lang=es&return_to=%2Fui%2Fauthorize&pending=x";
    assert_eq!(flow(query).unwrap().next_page(), format!("/ui/authorize?{query}"));
    assert_eq!(flow(query).unwrap().for_other_browser().next_page(), "/ui/account?lang=es");
    for elsewhere in ["//evil.example", "https://evil.example", "/%5Cevil", "/%09/evil", "/../x"] {
        assert_eq!(flow(&format!("return_to={elsewhere}")).unwrap().return_to, None);
    }
}

#[test]
fn a_flow_may_end_at_the_origin_of_the_public_url() {
    let own = "https://own.example/orders?page=2";
    assert_eq!(flow(&format!("return_to={own}")).unwrap().next_page(), own);
    for rest in [".evil.example/", "@evil.example/", ":8443/", "//evil.example", ""] {
        let query = format!("return_to=https://own.example{rest}");
        assert_eq!(flow(&query).unwrap().return_to, None, "{rest}");
    }
}

#[test]
fn a_code_challenge_is_kept_or_rejected_but_never_dropped() {
    let text = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
    let query = format!("state=s&code_challenge={text}&code_challenge_method=S256");
    let flow_with = flow(&query).unwrap();
    assert_eq!(flow_with.to("/ui/mfa"), format!("/ui/mfa?{query}"));
    assert_eq!(flow_with.post_login_redirect().challenge, flow_with.challenge);
    for wrong in [
        format!("code_challenge={text}"),
        format!("code_challenge={text}&code_challenge_method=plain"),
        "code_challenge_method=S256".into(),
        "code_challenge=&code_challenge_method=S256".into(),
        format!("{query}&code_challenge={text}"),
        format!("{query}&code_challenge_method=S256"),
    ] {
        assert!(flow(&wrong).is_err(), "{wrong}");
    }
}

#[test]
fn a_flow_in_another_browser_does_not_redirect_to_the_application() {
    let challenge = "code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
    for waits in ["state=s", &format!("{challenge}&code_challenge_method=S256")] {
        let query = format!("redirect_uri=https://app.example/back&{waits}&lang=es");
        let for_other_browser = flow(&query).unwrap().for_other_browser();
        let application = "application=https%3A%2F%2Fapp.example%2Fback";
        assert_eq!(for_other_browser.to("/ui/mfa"), format!("/ui/mfa?{application}&lang=es"));
        let begins = ("https://app.example/".into(), "app.example".into());
        assert_eq!(for_other_browser.application(), Some(begins));
    }
    let plain = "redirect_uri=https%3A%2F%2Fapp.example%2Fback&lang=es";
    assert_eq!(flow(plain).unwrap().for_other_browser().to("/"), format!("/?{plain}"));
    assert!(flow("application=https://evil.example/").is_err());
}

#[test]
fn duplicate_parameters_are_ignored() {
    assert_eq!(parameter("token=a&token=b", "token"), None);
    assert_eq!(parameter("token=a", "token").as_deref(), Some("a"));
}
