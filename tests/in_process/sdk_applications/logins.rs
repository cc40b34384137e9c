//! The hosted pages of an application, and the exchange of their codes.

use super::*;

#[tokio::test]
async fn a_login_belongs_to_the_application_of_its_callback() {
    let (server, _) = start().await;
    let shared =
        json!([{ "name": "plan", "value": "'free'" }, { "name": "region", "value": "'eu'" }]);
    configure(&server, json!({ "tokens": { "claims": shared } })).await;
    let own =
        json!([{ "name": "plan", "value": "'pro'" }, { "name": "app", "value": "client.id" }]);
    let shop = Shop::create(&server, json!({ "clientId": "shop", "claims": own })).await;
    let fields = format!("email={ALICE}&password={PASSWORD}");
    let path = format!("/ui/sign-in?redirect_uri={CALLBACK}");
    let page = Browser::new(&server).post(&path, &fields).await;
    assert!(page.header("refresh").starts_with(&format!("0;url={CALLBACK}?code=")), "{page:?}");
    let login = data(&shop.exchange(&code_of(&page)).await);
    let refreshed = json!({ "session": data(&refresh(&server, &login).await) });
    let shown =
        |login: &Value| ["client_id", "plan", "region", "app"].map(|it| claims(login)[it].take());
    for login in [&login, &refreshed] {
        assert_eq!(json!(shown(login)), json!(["shop", "pro", "eu", "shop"]));
    }
    assert_eq!(json!(shown(&server.log_in(ALICE).await)), json!([null, "free", "eu", null]));

    let listed = data(&server.get("/sessions", &token(&refreshed)).await);
    for session in listed["sessions"].as_array().unwrap() {
        assert_eq!(session["clientId"] == "shop", session["isCurrent"] == true, "{session}");
    }
}

#[tokio::test]
async fn a_callback_matches_exactly_and_only_on_hosted_pages() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({ "sdk": { "origin": "http://localhost:4000" } })).await;
    let mut browser = signed_in(&server, ALICE).await;
    for other in ["4001/auth/callback", "4000/auth/callback/", "4000/auth/callback%3Fa", "4000"] {
        let page = go_on(&mut browser, &format!("http://localhost:{other}")).await;
        assert_eq!(page.status, 400, "{other}");
    }
    shop.open(&mut browser).await;
    let link = json!({ "email": ALICE, "redirectUrl": shop.callback });
    expect_invalid(&server.post("/auth/magic-link/send", link).await, "redirectUrl");
    let path = format!("/ui/magic-link/send?redirect_uri={}", shop.callback);
    assert_eq!(browser.post(&path, &format!("email={ALICE}")).await.status, 303);
}

#[tokio::test]
async fn the_callback_wins_over_the_list_in_every_spelling_and_while_disabled() {
    let (server, _) = start().await;
    configure(&server, json!({ "redirectUrls": [CALLBACK] })).await;
    let shop = Shop::create(&server, json!({ "access": { "allow": {} } })).await;
    let mut browser = signed_in(&server, ALICE).await;
    for spelling in [CALLBACK, "HTTPS://Shop.example.com:443/auth/x/../callback"] {
        expect_denial(&go_on(&mut browser, spelling).await, "does not have access to Shop");
    }
    shop.change(json!({ "access": null, "enabled": false })).await;
    expect_denial(&go_on(&mut browser, CALLBACK).await, "Shop is not available");
    assert_eq!(denials(&server).await, ["client_disabled", "not_allowed", "not_allowed"]);
    manage(&server, &format!("DELETE /clients/{}", shop.id), Value::Null).await;
    let code = code_of(&go_on(&mut browser, CALLBACK).await);
    assert!(claims(&data(&exchange(&server, None, &code).await))["client_id"].is_null());
}

#[tokio::test]
async fn a_secret_key_exchanges_only_the_codes_of_its_own_application() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({})).await;
    let blog = Shop::create(&server, json!({ "sdk": { "origin": "https://blog.example" } })).await;
    let mut browser = signed_in(&server, ALICE).await;
    let of_shop = json!(shop.id);
    let of_none = Value::Null;
    for (callback, key, application) in [
        (CALLBACK, Some(&shop.key), Some(&of_shop)),
        (CALLBACK, Some(&server.publishable), Some(&of_shop)),
        (CALLBACK, None, Some(&of_shop)),
        (CALLBACK, Some(&blog.key), None),
        (CALLBACK, Some(&server.secret), None),
        (LISTED, Some(&server.secret), Some(&of_none)),
        (LISTED, Some(&shop.key), None),
    ] {
        let code = code_of(&go_on(&mut browser, callback).await);
        let response = exchange(&server, key.map(String::as_str), &code).await;
        match application {
            Some(id) => assert_eq!(&claims(&data(&response))["client_id"], id),
            None => response.expect_error(401, "invalid_token"),
        }
    }
}

#[tokio::test]
async fn a_denial_after_the_code_refuses_the_exchange_for_good() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({})).await;
    let mut browser = signed_in(&server, ALICE).await;
    let code = code_of(&go_on(&mut browser, CALLBACK).await);
    shop.allow(json!({})).await;
    shop.exchange(&code).await.expect_error(403, "access_denied");
    shop.allow(Value::Null).await;
    assert_eq!(shop.exchange(&code).await.json()["error"]["code"], "token_used");

    let code = code_of(&go_on(&mut browser, CALLBACK).await);
    for is_enabled in [false, true] {
        shop.change(json!({ "enabled": is_enabled })).await;
    }
    shop.exchange(&code).await.expect_error(403, "access_denied");
    assert_eq!(denials(&server).await, ["client_disabled", "not_allowed"]);
    shop.open(&mut browser).await;
}

#[tokio::test]
async fn a_browser_must_be_in_an_allowed_network() {
    let (server, _) = start().await;
    let shop =
        Shop::create(&server, json!({ "access": { "allowedIpRanges": ["10.0.0.0/8"] } })).await;
    let mut browser = signed_in(&server, ALICE).await;
    expect_denial(
        &go_on(&mut browser, CALLBACK).await,
        "Shop is available only from certain networks",
    );
    assert_eq!(denials(&server).await, ["ip_not_allowed"]);
    shop.change(json!({ "access": { "allowedIpRanges": ["192.0.2.0/24"] } })).await;
    data(&refresh(&server, &shop.open(&mut browser).await).await);
}

#[tokio::test]
async fn each_page_names_the_application_once() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({ "homeUrl": "https://shop.example.com/start" })).await;
    let mut browser = signed_in(&server, ALICE).await;
    let mut pages = vec![html(&go_on(&mut browser, CALLBACK).await).to_owned()];
    for page in ["sign-in", "sign-up", "forgot", "magic-link", "continue", "authenticator"] {
        pages.push(browser.text(&format!("/ui/{page}?redirect_uri={CALLBACK}")).await);
    }
    let account = browser.text(&format!("/ui/account?application={CALLBACK}")).await;
    assert!(
        account.contains(r#"href="https://shop.example.com/start">Continue to Shop"#),
        "{account}"
    );
    pages.push(account);
    shop.allow(json!({})).await;
    pages.push(html(&go_on(&mut browser, CALLBACK).await).to_owned());
    for page in pages {
        assert_eq!(page.matches("Shop").count(), 1, "{page}");
    }
}

#[tokio::test]
async fn an_impersonation_enters_an_application_that_accepts_it() {
    let (server, alice) = start().await;
    configure(&server, json!({ "impersonation": { "enabled": true } })).await;
    let shop = Shop::create(&server, json!({ "access": { "mfa": "required" } })).await;
    expect_denial(
        &impersonate(&server, &alice).await,
        "Shop does not accept impersonated sessions",
    );
    shop.change(json!({ "access": { "impersonation": true } })).await;
    let login = data(&shop.exchange(&code_of(&impersonate(&server, &alice).await)).await);
    assert!(claims(&login)["client_id"] == *shop.id && claims(&login)["act"].is_object());
    data(&check(&server, &login).await);
    shop.change(json!({ "access": { "impersonation": false } })).await;
    check(&server, &login).await.expect_error(401, "session_revoked");
}
