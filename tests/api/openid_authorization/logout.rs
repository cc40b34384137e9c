//! Logout at the request of a client.

use serde_json::json;

use super::{Application, Fields, OAUTH, SIGNED_OUT, Tab, encode, scene};

pub(super) const RETURN: (&str, &str) = ("post_logout_redirect_uri", SIGNED_OUT);

pub(super) fn address(fields: Fields<'_>) -> String {
    format!("{OAUTH}/logout?{}", encode(fields))
}

#[tokio::test]
async fn two_applications_and_the_account_page_need_one_login_and_one_logout() {
    let (node, notes, alice, _) = scene(json!({})).await;
    let wiki = Application::create(&node, json!({})).await;
    let mut tab = Tab::new(&node).await;
    for is_on_account_page in [false, true] {
        tab.open(&notes.address(&[])).await;
        tab.sign_in(&alice).await;
        let first = notes.redeem(&tab).await;
        let second = wiki.tokens(&mut tab, &[]).await;
        tab.open("/ui/applications").await;
        tab.0.expect_heading("Applications");
        assert!(notes.is_active(&first).await && wiki.is_active(&second).await);

        let mut with_old_cookie = tab.clone();
        if is_on_account_page {
            tab.submit("/ui/account", &[("action", "sign-out")]).await;
        } else {
            tab.open(&address(&[
                ("id_token_hint", first.get("id_token")),
                RETURN,
                ("state", "a b"),
            ]))
            .await;
            assert_eq!(tab.page().header("location"), format!("{SIGNED_OUT}?state=a+b"));
        }
        assert_eq!(tab.0.cookie("janua-session"), None);
        assert!(!notes.is_active(&first).await && !wiki.is_active(&second).await);
        with_old_cookie.open("/ui/account").await;
        assert!(with_old_cookie.has_form("/ui/sign-in"));
    }
}

#[tokio::test]
async fn without_a_hint_of_the_session_a_page_asks() {
    let (node, notes, alice, mut elsewhere) = scene(json!({})).await;
    let of_other_session = notes.tokens(&mut elsewhere, &[]).await;
    for naming in
        [("client_id", notes.id.as_str()), ("id_token_hint", of_other_session.get("id_token"))]
    {
        let mut tab = Tab::signed_in(&node, &alice).await;
        let tokens = notes.tokens(&mut tab, &[]).await;
        tab.open(&address(&[naming, RETURN])).await;
        tab.expect_form("/ui/logout");
        let mut undecided = tab.clone();
        undecided.submit("/ui/logout", &[("decision", "deny")]).await;
        undecided.0.expect_heading("You are still signed in");
        assert!(notes.is_active(&tokens).await);
        tab.submit("/ui/logout", &[("decision", "allow")]).await;
        assert_eq!(tab.0.redirect_target(), SIGNED_OUT);
        assert!(!notes.is_active(&tokens).await);
        tab.open(&address(&[naming, RETURN])).await;
        assert_eq!(tab.page().header("location"), SIGNED_OUT);
    }
    assert!(notes.is_active(&of_other_session).await);
}

#[tokio::test]
async fn an_invalid_hint_or_address_causes_no_redirect() {
    let (node, notes, alice, mut tab) = scene(json!({})).await;
    let other = Application::create(&node, json!({})).await;
    for case in 0..5 {
        let tokens = notes.tokens(&mut tab, &[]).await;
        let hint = ("id_token_hint", tokens.get("id_token"));
        let (fields, asks): (Fields<'_>, _) = match case {
            0 => (&[RETURN], true),
            1 => (
                &[RETURN, ("id_token_hint", tokens.get("access_token")), ("client_id", &notes.id)],
                true,
            ),
            2 => (&[RETURN, hint, ("client_id", &other.id)], true),
            3 => (&[hint, ("post_logout_redirect_uri", super::BACK)], true),
            _ => (&[hint], false),
        };
        tab.open(&address(fields)).await;
        if asks {
            tab.0.expect_text(match case {
                0 => "neither an ID token (id_token_hint) nor its client_id",
                1 | 2 => "invalid ID token (id_token_hint)",
                _ => "invalid return URL",
            });
            tab.submit("/ui/logout", &[("decision", "allow")]).await;
        }
        assert_eq!((tab.page().status, tab.page().header("refresh")), (200, ""), "{case}");
        assert!(!notes.is_active(&tokens).await, "{case}");
        tab.follow_link("/ui/sign-in").await;
        tab.sign_in(&alice).await;
    }
}

#[tokio::test]
async fn a_logout_form_of_another_site_finds_the_session() {
    let (node, notes, _, mut tab) = scene(json!({})).await;
    let tokens = notes.tokens(&mut tab, &[]).await;
    let fields = encode(&[("id_token_hint", tokens.get("id_token")), RETURN]);
    tab.post_from_elsewhere(&node, &format!("{OAUTH}/logout"), fields).await;
    assert_eq!(tab.page().header("location"), SIGNED_OUT);
    assert!(!notes.is_active(&tokens).await);
}
