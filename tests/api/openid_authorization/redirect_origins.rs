//! A client with `redirectOrigins`. The hostile URLs follow Keycloak's advisories about its wildcards.

use super::*;

const ORIGIN: &str = "https://app.example";

fn settings() -> Value {
    json!({ "redirectUris": [], "postLogoutRedirectUris": [], "redirectOrigins": [ORIGIN] })
}

#[tokio::test]
async fn each_url_of_the_origin_receives_a_code_that_is_bound_to_it() {
    let (node, notes, _, mut tab) = scene(settings()).await;
    for (sent, target) in [
        ("https://app.example/orders/7?tab=2", "https://app.example/orders/7?tab=2&code="),
        ("HTTPS://APP.example:443", "https://app.example/?code="),
        (
            "https://app.example/a/../ä b?barcode=1",
            "https://app.example/%C3%A4%20b?barcode=1&code=",
        ),
        ("https://app.example\\@evil.example/", "https://app.example/@evil.example/?code="),
        ("https://@app.example/\t/evil.example", "https://app.example//evil.example?code="),
    ] {
        tab.open(&notes.address(&[("redirect_uri", sent)])).await;
        assert!(tab.destination().starts_with(target), "{sent}: {}", tab.destination());
        for (uri, status) in [("https://app.example/other", 400), (sent, 200)] {
            let code = tab.code();
            let fields = [
                ("grant_type", "authorization_code"),
                ("code", &code),
                ("redirect_uri", uri),
                ("code_verifier", VERIFIER),
            ];
            assert_eq!(notes.post("token", &fields).await.status, status, "{sent}");
        }
    }

    let request = notes.request("token", "").header("Origin", ORIGIN);
    assert_eq!(answer(request).await.header("access-control-allow-credentials"), "true");
    let tokens = notes.tokens(&mut tab, &[]).await;
    let fields =
        [("id_token_hint", tokens.get("id_token")), ("post_logout_redirect_uri", SIGNED_OUT)];
    tab.open(&format!("{OAUTH}/logout?{}", encode(&fields))).await;
    assert_eq!(tab.destination(), SIGNED_OUT);

    let path = format!("/clients/{}", notes.id);
    let exact = json!({ "redirectOrigins": [], "redirectUris": [BACK] });
    node.manage(Method::PATCH, &path, exact).await.expect_ok(200);
    tab.open(&notes.address(&[("redirect_uri", "https://app.example/orders/7")])).await;
    tab.expect_problem("not registered");
}

#[tokio::test]
async fn no_other_url_receives_a_response() {
    let (_node, notes, _, mut tab) = scene(settings()).await;
    for uri in [
        "http://app.example/",
        "https://app.example:8443/",
        "https://app.example./",
        "https://sub.app.example/",
        "https://app.example.evil.example/",
        "https://app.example@evil.example/",
        "https://app.example%2F@evil.example/",
        "https://evil.example\\@app.example/",
        "https://evil.example#@app.example/",
        "https://user@app.example/",
        "https://:secret@app.example/",
        "https://app.example/#",
        "//app.example/",
        "blob:https://app.example/1",
        "javascript://app.example/%0Aalert(1)",
    ] {
        tab.open(&notes.address(&[("redirect_uri", uri)])).await;
        tab.expect_problem("not registered");
    }
}

#[tokio::test]
async fn a_link_plants_no_parameter_in_the_part_that_carries_the_response() {
    let (_node, notes, _, mut tab) = scene(settings()).await;
    for query in [
        "code=planted",
        "state=planted",
        "error=access_denied",
        "iss=https://evil.example",
        "kc_action_status=success",
        "a=1&%73tate",
        "a=1;Code=planted",
        "code[]=planted",
        "%5Bcode%5D=planted",
        "error.description=planted",
        "sta\tte=planted",
    ] {
        let uri = format!("{ORIGIN}/?{query}");
        tab.open(&notes.address(&[("redirect_uri", &uri)])).await;
        tab.expect_problem("has a parameter of the response");
    }

    // keycloak-js receives the response in the fragment, so the query belongs to its page.
    let page = "https://app.example/orders?state=open";
    tab.open(&notes.address(&[("redirect_uri", page), ("response_mode", "fragment")])).await;
    assert!(tab.destination().starts_with(&format!("{page}#code=")), "{}", tab.destination());

    let tokens = notes.tokens(&mut tab, &[]).await;
    let fields = [("id_token_hint", tokens.get("id_token")), ("post_logout_redirect_uri", page)];
    tab.open(&format!("{OAUTH}/logout?{}", encode(&fields))).await;
    tab.expect_form("/ui/logout");
}

#[tokio::test]
async fn only_an_exact_redirect_uri_receives_a_form() {
    let settings = json!({ "redirectUris": [BACK], "redirectOrigins": [ORIGIN] });
    let (_node, notes, _, mut tab) = scene(settings).await;
    let mode = ("response_mode", "form_post");
    let other = ("redirect_uri", "https://app.example/account/delete");
    // An error would be posted too, and needs no session.
    for scope in ["openid", "unknown"] {
        tab.open(&notes.address(&[mode, other, ("scope", scope)])).await;
        tab.expect_problem("form_post needs an exact URI");
    }
    tab.open(&notes.address(&[mode])).await;
    tab.expect_form(BACK);
}

#[tokio::test]
async fn only_the_backend_sets_an_exact_origin_that_is_no_host_of_janua() {
    let (node, notes, _, mut tab) = scene(settings()).await;
    let set = async |id: &str, origin: &str| {
        let body = json!({ "redirectOrigins": [origin] });
        node.manage(Method::PATCH, &format!("/clients/{id}"), body).await
    };
    node.create_tenant("other").await;
    let domain = json!({ "publicUrl": ORIGIN });
    node.operator(Method::PATCH, "/admin/tenants/other", Some(domain)).await.expect_ok(200);
    for origin in [
        "https://*.example",
        "https://shop.example/",
        "https://shop.example/*",
        "http://shop.example",
        "app.example:/callback",
        "null",
        HERE,
        "http://127.0.0.1:3000",
        "https://app.example:8443",
    ] {
        set(&notes.id, origin).await.expect_error(400, "validation_error");
    }
    tab.open(&notes.address(&[])).await;
    tab.expect_problem("not registered");
    set(&notes.id, "http://localhost:5173").await.expect_ok(200);

    let agent = Application::register(&node).await;
    set(&agent.id, "https://shop.example").await.expect_error(400, "validation_error");
}
