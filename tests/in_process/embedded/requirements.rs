//! Guards that require a group or a feature, and the page for status 403.

use std::panic::{AssertUnwindSafe, catch_unwind};

use axum::Router;
use axum::routing::get;
use janua::api::{Method, NewUser, UserChanges, json};
use janua::{Caller, Session};
use janua_tests::users::PASSWORD;

use super::CLIENT;
use super::product::{ORIGIN, Product, outcome, send, submit, text};

const REFUSED: &str = "insufficient_permissions";

/// Creates a personal access key, and returns the value of `Authorization`.
async fn access_key(product: &Product, user: &str, organization: Option<&str>) -> String {
    product.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let key = match organization {
        Some(id) => json!({ "name": "CI", "organizationId": id, "permissions": ["billing:read"] }),
        None => json!({ "name": "Script" }),
    };
    let created = product.call(Method::POST, &format!("/users/{user}/access-keys"), key).await;
    format!("Bearer {}", text(&created["key"]))
}

#[tokio::test]
async fn a_staff_page_follows_each_change_of_its_group_at_once() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let expect = async |path, expected: &str| {
        // The second response comes from the cache.
        for _ in 0..2 {
            assert_eq!(outcome(&product.get(&ada, path).await), expected);
        }
    };
    expect("/staff", REFUSED).await;
    let staff = product.group(json!({ "name": "Staff" }), &[&ada.id]).await;
    expect("/staff", "none").await;
    expect("/staff-typo", REFUSED).await;
    let staff_path = format!("/groups/{staff}");
    product.call(Method::DELETE, &format!("{staff_path}/members/{}", ada.id), json!({})).await;
    expect("/staff", REFUSED).await;

    let support =
        product.group(json!({ "name": "support", "memberOf": [staff] }), &[&ada.id]).await;
    expect("/staff", "none").await;
    product.call(Method::PATCH, &staff_path, json!({ "name": "former staff" })).await;
    expect("/staff", REFUSED).await;
    product.call(Method::PATCH, &staff_path, json!({ "name": "staff" })).await;
    expect("/staff", "none").await;
    product.call(Method::PATCH, &format!("/groups/{support}"), json!({ "memberOf": [] })).await;
    expect("/staff", REFUSED).await;
}

#[tokio::test]
async fn a_group_counts_only_for_a_verified_email_address() {
    let product = Product::start().await;
    let email = "ada@example.com";
    let users = product.backend.users();
    let ada = users.create(NewUser::with_email(email).password(PASSWORD)).await.unwrap();
    product.group(json!({ "name": "staff" }), &[&ada.id]).await;
    let cookie = product.cookie("default", email, PASSWORD).await;
    let open = async || product.send(Method::GET, "/staff", &[("cookie", &cookie)]).await;
    assert_eq!(outcome(&open().await), REFUSED);
    users.update(&ada.id, UserChanges::default().email_verified(true)).await.unwrap();
    assert_eq!(outcome(&open().await), "none");
}

#[tokio::test]
async fn no_access_key_passes_a_group_whatever_the_options() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let acme = product.organization("Acme", &ada, "owner").await;
    product.group(json!({ "name": "staff" }), &[&ada.id]).await;
    let janua = &product.janua;
    let admitted = || get(async |_: Caller| "admitted");
    let staff = || janua.require_group("staff").allow_access_keys();
    let app = Router::new()
        .route("/alone", admitted().layer(staff()))
        .route("/combined", admitted().layer(staff().and("billing:read")))
        .merge(
            Router::new()
                .route("/stacked", admitted().layer(staff()))
                .layer(janua.require("billing:read")),
        );
    let personal = access_key(&product, &ada.id, None).await;
    let of_acme = access_key(&product, &ada.id, Some(&acme)).await;
    for path in ["/alone", "/combined", "/stacked"] {
        for (credential, expected) in
            [(&ada.authorization(), "admitted"), (&personal, REFUSED), (&of_acme, REFUSED)]
        {
            let response = send(&app, Method::GET, path, &[("authorization", credential)]).await;
            assert_eq!(outcome(&response), expected, "{path}");
        }
    }
}

#[tokio::test]
async fn an_outer_guard_does_not_satisfy_the_group_of_an_inner_one() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    product.group(json!({ "name": "staff" }), &[&ada.id]).await;
    let admins = product.group(json!({ "name": "admins" }), &[]).await;
    let page = get(async |_: Session| "admitted").layer(product.janua.require_group("admins"));
    let app = Router::new().route("/", page).layer(product.janua.require_group("staff"));
    let open =
        async || send(&app, Method::GET, "/", &[("authorization", &ada.authorization())]).await;
    assert_eq!(outcome(&open().await), REFUSED);
    product.call(Method::PUT, &format!("/groups/{admins}/members/{}", ada.id), json!({})).await;
    let response = open().await;
    assert_eq!(outcome(&response), "admitted");
    assert_eq!(response.headers.get_all("vary").iter().count(), 1);
}

#[tokio::test]
async fn a_paid_route_follows_each_change_of_the_plan_at_once() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let bob = product.user("bob").await;
    let acme = product.organization("Acme", &ada, "owner").await;
    product.backend.members(&acme).add(&bob.id, "viewer").await.unwrap();
    let key = access_key(&product, &ada.id, Some(&acme)).await;
    let expect = async |credential: &str, path, expected: &str| {
        // The second response comes from the cache.
        for _ in 0..2 {
            let response = product.send(Method::GET, path, &[("authorization", credential)]).await;
            assert_eq!(outcome(&response), expected, "{path}");
        }
    };
    for (features, expected) in [
        (["app:export"], "feature_not_enabled"),
        (["app:reports"], acme.as_str()),
        (["sso"], "feature_not_enabled"),
    ] {
        product.grant(&acme, &features).await;
        expect(&ada.authorization(), "/paid", expected).await;
        expect(&ada.authorization(), "/paid-billing", expected).await;
        expect(&key, "/paid-billing", expected).await;
        // A feature gives no permission, and a key passes only a guard that names one.
        expect(&bob.authorization(), "/paid-billing", REFUSED).await;
        expect(&bob.authorization(), "/statement", REFUSED).await;
        expect(&key, "/paid", REFUSED).await;
        let session =
            product.janua.sessions().check_token(&ada.access_token, CLIENT).await.unwrap();
        assert_eq!(session.features(), features);
        assert!(session.has_feature(features[0]) && !session.has_feature("app:other"));
    }
}

#[tokio::test]
async fn a_paid_page_leads_to_a_first_organization_and_a_staff_page_does_not() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    assert_eq!(outcome(&product.get(&ada, "/paid").await), "feature_not_enabled");
    let mut browser = product.signed_in(&ada, "/paid").await;
    browser.expect_heading("Create your organization");
    browser.browse(ORIGIN, "/staff").await;
    assert_eq!(browser.page.status, 403);
    browser.expect_text("This page is for members of staff.");
}

#[tokio::test]
async fn the_page_for_403_has_the_look_of_the_product_and_its_ways_out() {
    let product = Product::start().await;
    let branding = json!({
        "logoUrl": "https://cdn.example/logo.svg",
        "primaryColor": "#0f766e",
        "upgradeUrl": "https://shop.example/plans?from=app&step=1",
    });
    product.configure(json!({ "mail": { "brand": "Trellis & Co" }, "branding": branding })).await;
    let ada = product.user("ada").await;
    product.organization("<b>Acme</b>", &ada, "owner").await;
    let mut browser = product.signed_in(&ada, "/paid").await;
    assert_eq!(browser.page.status, 403);
    for expected in [
        r#"src="https://cdn.example/logo.svg" alt="Trellis &amp; Co""#,
        "--accent: #0f766e",
        "Your plan does not include this feature.",
        r#"href="https://shop.example/plans?from=app&amp;step=1""#,
        "Signed in as ada@example.com in &lt;b&gt;Acme&lt;/b&gt;",
    ] {
        browser.expect_text(expected);
    }
    assert!(!browser.page.text.contains("<script") && !browser.page.text.contains("<b>"));
    assert!(
        browser.link(&format!("{ORIGIN}/id/ui/continue")).contains("prompt=select_organization")
    );
    let page = submit(&mut browser, "/auth/logout", &[]).await;
    assert!(page.starts_with("/id/ui/sign-in") && page.contains("paid"), "{page}");
}

#[tokio::test]
async fn a_name_that_cannot_exist_creates_no_guard() {
    let product = Product::start().await;
    let guard = || product.janua.require_login();
    for feature in ["", "reports", "app:", "app:*"] {
        assert!(
            catch_unwind(AssertUnwindSafe(|| guard().and_feature(feature))).is_err(),
            "{feature}"
        );
    }
    assert!(catch_unwind(AssertUnwindSafe(|| guard().and_group(" "))).is_err());
    assert!(catch_unwind(AssertUnwindSafe(|| guard().accept_clients([""]))).is_err());
}
