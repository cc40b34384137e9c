//! Logout at the request of an application.

use flate2::read::DeflateDecoder;
use janua_tests::browser::parameter;

use super::*;

const SLO: &str = "https://wiki.example/slo?site=1";

/// Signs in at the application, and returns the logout request for that session.
async fn logout_request(tab: &mut Tab, url: &str) -> String {
    tab.request_login("").await;
    let index = attribute(&tab.assertion(), "SessionIndex").to_owned();
    addressed(&message("LogoutRequest", "", &format!("<SessionIndex>{index}</SessionIndex>")), url)
}

#[track_caller]
fn expect_success(tab: &Tab) -> Url {
    let url: Url = tab.destination().parse().expect("a URL");
    assert!(url.as_str().starts_with(SLO) && !parameter(&url, "Signature").is_empty(), "{url}");
    let bytes = STANDARD.decode(parameter(&url, "SAMLResponse")).expect("Base64");
    let xml = std::io::read_to_string(DeflateDecoder::new(&bytes[..])).expect("XML");
    assert!(xml.contains("LogoutResponse") && xml.contains("status:Success"), "{xml}");
    assert_eq!(attribute(&xml, "InResponseTo"), "_request");
    url
}

async fn is_signed_in(mut tab: Tab) -> bool {
    tab.request_login("").await;
    tab.has_form(ACS)
}

#[tokio::test]
async fn a_signed_request_ends_its_session_only_in_the_browser_that_brings_it() {
    let key = Key::generate();
    let wiki = Wiki::start(json!({ "sloUrl": SLO, "certificates": [key.certificate] })).await;
    let url = wiki.url("idpSsoUrl");
    for is_posted in [false, true] {
        let mut tab = Tab::signed_in(&wiki.node, &wiki.alice).await;
        let xml = logout_request(&mut tab, &url).await;
        let mut stranger = Tab::new(&wiki.node).await;
        stranger.send_saml(&key.signed_query(&xml)).await;
        assert_eq!(parameter(&expect_success(&stranger), "RelayState"), "state");
        assert!(is_signed_in(tab.clone()).await);

        let with_old_cookie = tab.clone();
        if is_posted {
            tab.post_from_elsewhere(&wiki.node, SAML, form(&key.signed_xml(&xml))).await;
        } else {
            tab.send_saml(&key.signed_query(&xml)).await;
        }
        expect_success(&tab);
        assert!(!is_signed_in(with_old_cookie).await);
    }
    assert!(is_signed_in(wiki.tab.clone()).await);
}

#[tokio::test]
async fn without_a_signature_and_the_session_index_a_page_asks() {
    let key = Key::generate();
    let mut wiki = Wiki::start(json!({ "sloUrl": SLO, "certificates": [key.certificate] })).await;
    let url = wiki.url("idpSsoUrl");
    let mut tab = Tab::signed_in(&wiki.node, &wiki.alice).await;
    let own = logout_request(&mut tab, &url).await;
    let other = logout_request(&mut wiki.tab, &url).await;
    for sent in [
        query(&own, ""),
        key.signed_query(&own).replace("=state", "=other"),
        key.signed_query(&other),
        key.signed_query(&addressed(&message("LogoutRequest", "", ""), &url)),
    ] {
        tab.send_saml(&sent).await;
        tab.0.expect_text("sign out of some applications separately");
        tab.clone().submit("/ui/logout", &[("decision", "deny")]).await;
        assert!(is_signed_in(tab.clone()).await);
    }
    let with_old_cookie = tab.clone();
    tab.submit("/ui/logout", &[("decision", "allow")]).await;
    expect_success(&tab);
    assert!(!is_signed_in(with_old_cookie).await);

    wiki.change(json!({ "saml": { "sloUrl": null } })).await;
    wiki.tab.send_saml(&key.signed_query(&other)).await;
    wiki.tab.0.expect_text("signed out");
}
