//! A tenant with its own domain.

use janua_tests::administrators::Administrator;
use janua_tests::authenticator::Authenticator;
use janua_tests::browser::{location, parameter};
use janua_tests::command::{Backup, Janua};
use janua_tests::customers::Customer;
use janua_tests::issuer::Issuer;
use janua_tests::node::{Api, answer};
use janua_tests::oauth_client::{ClientKey, OAuthClient, part};
use janua_tests::users::{PASSWORD, User};
use janua_tests::visitor::Visitor;
use janua_tests::{Browser, Node, Response, endpoints};
use reqwest::Method;
use serde_json::{Value, json};

const PAGE: &str = "https://app.example.com/callback";

async fn change(node: &Node, tenant: &str, body: Value) -> Response {
    node.operator(Method::PATCH, &format!("/admin/tenants/{tenant}"), Some(body)).await
}

async fn run(node: &Node, arguments: &str) -> Value {
    let command = Janua::command(arguments.split(' ')).and("--json");
    command.against(node).run().await.expect_success().json()
}

/// Creates the tenant `acme` with a domain. Returns a client of its host, and its secret key.
async fn acme(node: &Node) -> (Api, String) {
    let body = json!({ "id": "acme", "slug": "acme-inc", "settings": { "redirectUrls": [PAGE] } });
    let created = node.operator(Method::POST, "/admin/tenants", Some(body)).await.expect_ok(201);
    (node.give_domain("acme").await, created.text_of("secretKey"))
}

async fn issuer_at(api: &Api) -> String {
    let found = api.get("/.well-known/webfinger?resource=acct:a@example.com").await;
    found.expect_http(200).body["links"][0]["href"].as_str().expect("an issuer").into()
}

#[tokio::test]
async fn only_the_operator_sets_an_origin_whose_host_is_free() {
    let node = Node::start().await;
    acme(&node).await;
    for body in [json!({ "publicUrl": "https://a.example" }), json!({ "issuerPath": "/realms/a" })]
    {
        answer(node.server(Method::PATCH, "/tenant").json(&body))
            .await
            .expect_error(403, "insufficient_permissions");
    }
    let set = |url: &str| change(&node, "default", json!({ "publicUrl": url }));
    let invalid = "a.example http://a.example https://a.example/id https://a.example?a https://u@a.example \
                   https://10.0.0.1 https://[::1] https://*.example https://a..example";
    for url in invalid.split(' ') {
        set(url).await.expect_error(400, "validation_error");
    }
    for path in ["/tenants/a", "/realms/", "/realms/a/b", "/realms/.."] {
        change(&node, "acme", json!({ "issuerPath": path })).await.expect_http(400);
    }
    assert_eq!(set("https://A.example.:443/").await.text_of("publicUrl"), "https://a.example");
    run(&node, "tenant delete acme").await;
    for url in ["https://ACME.localhost.:8443", "https://localhost"] {
        set(url).await.expect_error(409, "identifier_taken");
    }
    run(&node, "tenant delete acme --purge").await;
    set("https://acme.localhost").await.expect_ok(200);
    let document = answer(node.server(Method::GET, "/tenant/configuration")).await.expect_http(200);
    assert!(!document.text.contains("acme.localhost"), "{}", document.text);
}

#[tokio::test]
async fn the_host_selects_its_tenant_and_serves_nothing_else() {
    let node = Node::start().await;
    let (api, key) = acme(&node).await;
    let alice = User::register(api.clone(), "alice").await;
    let bob = node.register("bob").await;
    assert_eq!(part(&alice.session.access_token, 1)["iss"], api.base());
    node.api.for_tenant("acme").login(&alice.email, PASSWORD).await.expect_ok(200);
    api.for_tenant("acme-inc").me(&alice.session.access_token).await.expect_ok(200);
    for (header, host, status) in [
        ("Host", "ACME.localhost.:1", 200),
        ("Host", "janua", 401),
        ("Host", "janua.internal", 421),
        ("X-Forwarded-Host", "acme.localhost", 421),
    ] {
        let login = node.api.request(Method::POST, "/auth/login").header(header, host);
        answer(login.json(&json!({ "email": alice.email, "password": PASSWORD })))
            .await
            .expect_http(status);
    }

    // The cache has a success from the cluster's host.
    for _ in 0..3 {
        node.api.me(&bob.session.access_token).await.expect_ok(200);
    }
    api.me(&bob.session.access_token).await.expect_error(403, "tenant_mismatch");
    api.refresh(&bob.session.refresh_token).await.expect_http(401);
    api.for_tenant("default").login(&bob.email, PASSWORD).await.expect_http(403);
    for (key, status) in [(key, 200), (node.keys().secret, 403)] {
        answer(api.request(Method::GET, "/users").header("X-API-Key", key))
            .await
            .expect_http(status);
    }
    for path in ["/ui/sign-in?tenant=default", "/tenants/default/.well-known/jwks.json"] {
        api.get(path).await.expect_http(403);
    }
    for (api, status) in [(&api, 401), (&node.api, 200)] {
        let request = api.request(Method::GET, "/users").header("X-Tenant-ID", "acme");
        answer(request.bearer_auth(node.keys().operator)).await.expect_http(status);
    }
    for path in ["/console", "/console/sign-in", "/admin/tenants", "/metrics"] {
        answer(api.request(Method::GET, path).bearer_auth(node.keys().operator))
            .await
            .expect_http(404);
    }
}

#[tokio::test]
async fn the_cookie_of_the_console_is_no_credential_at_the_host_of_a_tenant() {
    let node = Node::start().await;
    let mut administrator = Administrator::with_role(&node, "admin").await;
    let api = node.give_domain("default").await;
    administrator.get("/users").await.expect_http(200);
    administrator.switch_to(&api);
    administrator.get("/users").await.expect_error(401, "authentication_required");
}

#[tokio::test]
async fn an_absolute_target_replaces_the_host_header() {
    let node = Node::start().await;
    acme(&node).await;
    let proxy = reqwest::Proxy::http(node.api.base()).unwrap();
    let client = reqwest::Client::builder().proxy(proxy).build().unwrap();
    for (target, status) in [("acme.localhost", 404), ("localhost", 401)] {
        let request = client.get(format!("http://{target}/admin/tenants"));
        answer(request.header("Host", "localhost")).await.expect_http(status);
    }
}

#[tokio::test]
async fn a_crawl_finds_no_url_of_the_cluster_or_of_a_header() {
    let node = Node::with("http.public_url", "http://cluster.localhost/prefix")
        .with("mail.from", "no-reply@example.com")
        .with("mail.link_base_url", "http://links.cluster.localhost")
        .start()
        .await;
    let (api, key) = acme(&node).await;
    let branding = json!({ "logoUrl": api.base() + "/tenants/acme/logos/light" });
    change(&node, "acme", json!({ "settings": { "branding": branding } })).await.expect_ok(200);
    let alice = User::register(api.clone(), "alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    // These requests arrive at the host of the console.
    let send = |method: Method, path: &str| {
        let request = node.api.request(method, path).header("Host", "cluster.localhost");
        request.header("X-API-Key", &key).header("X-Forwarded-Host", "evil.cluster.localhost")
    };
    let own = format!("/organizations/{organization}");
    let mut found = Vec::new();
    for (path, body) in [
        (format!("{own}/connections"), json!({ "type": "saml", "enabled": false })),
        (format!("{own}/setup-links"), json!({})),
        (format!("{own}/scim/token"), json!({})),
        (format!("{own}/invites"), json!({ "email": "bob@example.com", "role": "member" })),
        ("/auth/password/forgot".into(), json!({ "email": alice.email })),
        ("/auth/magic-link/send".into(), json!({ "email": alice.email })),
    ] {
        let response = answer(send(Method::POST, &path).json(&body)).await;
        assert!(response.status < 300, "{path}: {}", response.text);
        found.push((path, response));
    }
    let connection = found[0].1.text_of("id");
    let mails =
        node.operator(Method::GET, "/admin/outbox?tenantId=acme", None).await.expect_ok(200);
    assert!(mails.text.contains(&format!("{}/ui/reset", api.base())), "{}", mails.text);
    found.push(("mails".into(), mails));
    found.push(("tenant".into(), answer(send(Method::GET, "/tenant")).await.expect_ok(200)));
    let mut visitor = Visitor::of(&api, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", alice.email.as_str()), ("password", PASSWORD)]).await;
    answer(visitor.request(Method::GET, "/ui/account")).await.expect_http(200);
    for endpoint in endpoints::all() {
        let path = endpoint.path.replace("{tenantId}", "acme").replace("{orgId}", &organization);
        let path = path.replace("{userId}", &alice.id).replace("{connectionId}", &connection);
        if endpoint.method == Method::GET && !path.contains('{') && !path.ends_with("stream") {
            let by_server = visitor.request(Method::GET, &path).header("X-API-Key", &key);
            found.push((path.clone(), answer(by_server).await));
            found.push((path.clone(), answer(alice.session.request(Method::GET, &path)).await));
        }
    }
    assert!(found.iter().filter(|(_, response)| response.status == 200).count() > 100);
    for (path, response) in found {
        let all = format!("{:?}{}", response.headers, response.text);
        assert!(
            !all.contains("cluster.localhost") && !all.contains("/prefix/"),
            "{path}: {all:.2000}"
        );
    }
}

#[tokio::test]
async fn earlier_tokens_stay_valid_and_new_ones_have_the_new_issuer() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let client = OAuthClient::create(&node, json!({})).await;
    let tokens = client.tokens(&mut node.signed_in(&alice).await, "openid offline_access").await;
    let api = node.give_domain("default").await;
    assert_eq!(issuer_at(&api).await, format!("{}/tenants/default", api.base()));
    api.me(&alice.session.access_token).await.expect_ok(200);
    api.refresh(&alice.session.refresh_token).await.expect_ok(200);
    run(&node, "tenant set default issuerPath=/realms/acme").await;
    client.userinfo(tokens.member("access_token")).await.expect_http(200);
    // This proof names the endpoint at the cluster's host.
    let proof = ClientKey::generate("key").proof("POST", "token", &json!({}));
    let form = [("grant_type", "refresh_token"), ("refresh_token", tokens.member("refresh_token"))];
    let refreshed = answer(client.request("token", &form).header("DPoP", proof)).await;
    assert_eq!(part(refreshed.member("access_token"), 1)["iss"], api.base() + "/realms/acme");

    let later = alice.log_in().await;
    run(&node, "tenant set default publicUrl=null issuerPath=null").await;
    run(&node, "tenant release-host default acme.localhost").await;
    assert_eq!(issuer_at(&api).await, "http://localhost:3000/tenants/default");
    later.expect_active().await;
    assert!(client.is_active(refreshed.member("access_token")).await);
}

#[tokio::test]
async fn browsers_are_redirected_to_the_host_of_their_own_tenant() {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("idp", Node::prepare()).start().await;
    let (api, _) = acme(&node).await;
    let set = Janua::command(["tenant", "set", "default", "publicUrl=https://a.example"]);
    let printed = set.against(&node).run().await.expect_success().stdout;
    assert!(printed.contains("https://a.example/auth/oauth/idp/callback"), "{printed}");
    let hosted = api.base() + "/ui/callback";
    let start = format!("/auth/oauth/idp?tenant_id=acme&redirect_uri={hosted}");
    let mut browser = Browser::new(&api);
    let at_provider = location(&browser.visit(&start).await);
    let back = issuer.approve(&at_provider, &json!({ "sub": "1", "email": "alice@example.com" }));
    for path in [
        "/ui/sign-in?tenant=acme",
        "/ui/account?tenant=acme",
        "/tenants/acme/oauth/authorize?client_id=a",
        "/tenants/acme/oauth/logout",
        &start,
        back.as_str().strip_prefix(&api.base()).unwrap(),
    ] {
        assert_eq!(location(&node.api.get(path).await).as_str(), api.base() + path);
    }
    assert_ne!(parameter(&browser.follow(back.as_str(), &hosted).await, "code"), "");
    assert_eq!(
        node.api.get("/ui/sign-in").await.header("location"),
        "https://a.example/ui/sign-in"
    );
    let page =
        answer(node.api.request(Method::GET, "/ui/sign-in").header("Host", "a.example")).await;
    assert!(page.expect_http(200).header("set-cookie").contains("Secure"));
}

#[tokio::test]
async fn a_connection_keeps_its_callback_and_holds_its_domain() {
    let issuer = Issuer::start().await;
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    node.configure(json!({ "redirectUrls": [PAGE] })).await;
    let customer = Customer::create(&node, "globex").await;
    node.verifies_domain(&customer.id, &customer.domain).await;
    let earlier = customer.connect(&issuer, json!({})).await;
    let api = node.give_domain("default").await;
    let mut browser = Browser::new(&node.api);
    let start =
        format!("{}/auth/sso/{}?redirect_uri={PAGE}", node.api.base(), earlier.text_of("id"));
    let at_provider = browser.follow(&start, issuer.base()).await;
    assert_eq!(parameter(&at_provider, "redirect_uri"), earlier.text_of("redirectUri"));
    let back = issuer.approve(&at_provider, &customer.employee("alice"));
    assert_ne!(parameter(&browser.follow(back.as_str(), PAGE).await, "code"), "");

    let later = customer.connect_saml(json!({ "enabled": false })).await;
    assert!(later.text("acsUrl").starts_with(&api.base()));
    let refused = change(&node, "default", json!({ "publicUrl": null })).await;
    let text = refused.expect_error(409, "domain_in_use").text;
    assert!(text.contains(r#"{"field":"connections","message":"1"}"#), "{text}");

    let backup = Backup::of_tenant(&node, "default").await;
    backup.restore_tenant(&node, "default").and("--as=staging").run().await.expect_success();
    let list =
        node.api.request(Method::GET, &format!("/organizations/{}/connections", customer.id));
    let list = list.bearer_auth(node.keys().operator).header("X-Tenant-ID", "staging");
    let text = answer(list).await.expect_ok(200).text;
    assert!(text.contains("/auth/saml/staging/") && !text.contains("acme.localhost"), "{text}");
}

#[tokio::test]
async fn passkeys_belong_to_the_host_and_only_force_strands_them() {
    let node = Node::start().await;
    let (api, _) = acme(&node).await;
    let alice = User::register(api.clone(), "alice").await;
    let options = alice.session.begin_passkey_registration().await;
    assert_eq!(options["rp"]["id"], "acme.localhost");
    let mut key = Authenticator::new();
    let credential = key.create_passkey_at(&api.base(), &options);
    assert!(alice.session.complete_passkey_registration(credential).await.status < 300);
    let mut body = json!({ "publicUrl": "https://id.acme.localhost" });
    change(&node, "acme", body.clone()).await.expect_error(409, "domain_in_use");
    body["settings"] = json!({ "webauthn": { "rpId": "acme.localhost" } });
    change(&node, "acme", body).await.expect_ok(200);
    let api = node.api.for_tenant("acme");
    let options = api.begin_passkey_login(json!({ "email": alice.email })).await;
    api.complete_passkey_login(key.sign_at("https://id.acme.localhost", &options))
        .await
        .expect_ok(200);
    run(&node, "tenant set acme publicUrl=null webauthn.rpId=null --force").await;
}

/// Restores `acme`, and returns the report as text.
async fn restore_text(node: &Node, backup: &Backup) -> String {
    let command = Janua::command(["tenant", "restore", "acme", "--replace", "--no-save"]);
    let command = command.and(&backup.file).with("JANUA_RECOVERY_KEY", &backup.key);
    command.against(node).run().await.expect_success().stdout
}

#[tokio::test]
async fn a_domain_stays_with_its_tenant_and_never_reaches_a_copy() {
    let node = Node::with("cluster.shards", 4).start().await;
    let (api, _) = acme(&node).await;
    run(&node, "tenant set acme webauthn.rpId=acme.localhost").await;
    let issuer = issuer_at(&api).await;
    assert_eq!(run(&node, "tenant move acme --shard 3").await["publicUrl"], api.base());
    let backup = Backup::of_tenant(&node, "acme").await;
    let restore = || backup.restore_tenant(&node, "acme");
    restore().and("--as=staging").run().await.expect_success();
    assert_eq!(run(&node, "tenant get staging").await["publicUrl"], Value::Null);
    run(&node, "tenant set acme publicUrl=https://id.acme.localhost").await;
    let printed = restore_text(&node, &backup).await;
    assert!(printed.contains("present API keys") && !printed.contains("publicUrl"), "{printed}");
    assert_eq!(run(&node, "tenant get acme").await["publicUrl"], "https://id.acme.localhost");

    run(&node, "tenant delete acme --purge").await;
    restore().run().await.expect_success();
    assert_eq!(issuer_at(&api).await, issuer);
    run(&node, "tenant delete acme --purge").await;
    node.give_domain("default").await;
    let printed = restore_text(&node, &backup).await;
    assert!(printed.contains(&format!("acme-inc publicUrl={} --force", api.base())), "{printed}");
    assert_eq!(run(&node, "tenant get acme").await["publicUrl"], Value::Null);
}

#[tokio::test]
async fn a_saml_application_keeps_its_provider_through_a_move_a_copy_and_a_restore() {
    let node = Node::with("cluster.shards", 4).start().await;
    let (api, key) = acme(&node).await;
    let create = async |path, body: Value| {
        let request = api.request(Method::POST, path).header("X-API-Key", &key);
        answer(request.json(&body)).await.expect_ok(201).text_of("id")
    };
    let email = "alice@example.com";
    create("/users", json!({ "email": email, "password": PASSWORD, "emailVerified": true })).await;
    let saml = json!({ "entityId": "wiki", "acsUrls": ["https://wiki.example/acs"] });
    let wiki =
        create("/clients", json!({ "name": "Wiki", "access": { "allow": null }, "saml": saml }))
            .await;
    // The result has the values that an application pins.
    let sign_in = async |api: &Api, tenant| {
        let mut browser = Visitor::of(api, &format!("/ui/sign-in?tenant={tenant}")).await;
        browser.submit("/ui/sign-in", &[("email", email), ("password", PASSWORD)]).await;
        let xml = browser.start_saml_login(tenant, &wiki).await;
        ["</saml:Issuer>", "</ds:X509Certificate>", "</saml:NameID>"].map(|end| {
            let (before, _) = xml.split_once(end).expect("an element");
            before.rsplit('>').next().expect("a text").to_owned()
        })
    };
    let pinned = sign_in(&api, "acme").await;
    assert_eq!(pinned[0], issuer_at(&api).await);

    run(&node, "tenant move acme --shard 3").await;
    assert_eq!(sign_in(&api, "acme").await, pinned);

    let backup = Backup::of_tenant(&node, "acme").await;
    let restore = || backup.restore_tenant(&node, "acme");
    restore().and("--as=staging").run().await.expect_success();
    let [issuer, certificate, _] = sign_in(&node.api, "staging").await;
    assert!(issuer != pinned[0] && certificate != pinned[1], "{issuer}");

    run(&node, "tenant delete acme --purge").await;
    restore().run().await.expect_success();
    assert_eq!(sign_in(&api, "acme").await, pinned);
}

#[tokio::test]
async fn a_restored_cluster_finds_a_host_that_its_registry_lacks() {
    let node = Node::with("cluster.shards", 2).start().await;
    let earlier = Backup::of(&node, node.directory()).await;
    let setup = Node::with("cluster.shards", 2);
    change(&node, "default", json!({ "publicUrl": "https://former.example" })).await.expect_ok(200);
    node.give_domain("default").await;
    let backup = Backup { file: node.directory().join("later"), key: earlier.key.clone() };
    Janua::command(["backup"]).and(&backup.file).against(&node).run().await.expect_success();
    backup.take_shards_from(&earlier, &[0]);
    backup.restore(&setup.data_dir()).run().await.expect_success();
    let restored = setup.start().await;
    let former = restored.api.request(Method::GET, "/ui/sign-in").header("Host", "former.example");
    assert!(answer(former).await.header("location").starts_with("http://acme.localhost"));
    answer(restored.api.request(Method::GET, "/metrics").header("Host", "former.example"))
        .await
        .expect_http(404);
    answer(restored.api.request(Method::GET, "/metrics").header("Host", "acme.localhost"))
        .await
        .expect_http(404);
}
