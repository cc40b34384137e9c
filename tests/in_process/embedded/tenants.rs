//! Guards of other tenants than the default one, and the routes that belong to them.

use axum::Router;
use axum::routing::get;
use janua::api::{Method, NewUser, Value, json};
use janua::{Node, Session};
use janua_tests::users::PASSWORD;

use super::product::{ORIGIN, Product, outcome};

const EMAIL: &str = "ada@example.com";

/// Starts an application with the page `/TENANT` for each of these tenants. Ada has an account in `default` and `shop`.
async fn with_guards_in(tenants: &[&str]) -> Product {
    let janua = Node::builder().public_url(&format!("{ORIGIN}/id")).temporary().await.unwrap();
    let create = janua
        .cluster()
        .call(Method::POST, "/admin/tenants")
        .json(&json!({ "id": "shop", "slug": "store" }));
    create.send::<Value>().await.unwrap();
    for name in ["default", "shop"] {
        let user = NewUser::with_email(EMAIL).email_verified(true).password(PASSWORD);
        janua.tenant(name).users().create(user).await.unwrap();
    }
    let mut app: Router = janua.router();
    for name in tenants {
        let guard = janua.sessions().in_tenant(name).unwrap().require_login();
        app = app.route(&format!("/{name}"), get(async |_: Session| "admitted").layer(guard));
    }
    Product { backend: janua.tenant("default"), app, janua }
}

#[tokio::test]
async fn the_routes_serve_the_tenant_of_the_guards() {
    let product = with_guards_in(&["shop"]).await;
    let login = product.send(Method::GET, "/auth/login", &[]).await;
    assert!(login.header("location").contains("tenant=shop"), "{}", login.header("location"));
    let cookie = product.cookie("shop", EMAIL, PASSWORD).await;
    let send = async |method, path| product.send(method, path, &[("cookie", &cookie)]).await;
    assert_eq!(outcome(&send(Method::GET, "/shop").await), "admitted");
    assert_eq!(send(Method::GET, "/auth/session").await.body["user"]["email"], EMAIL);
    let logout = send(Method::POST, "/auth/logout").await.expect_http(303);
    assert!(logout.header("set-cookie").starts_with("janua-session-shop=;"));
    assert_eq!(outcome(&send(Method::GET, "/shop").await), "authentication_required");
}

#[tokio::test]
async fn a_logout_ends_the_session_in_each_tenant_with_a_guard() {
    let product = with_guards_in(&["shop", "deleted", "default"]).await;
    let of_shop = product.cookie("shop", EMAIL, PASSWORD).await;
    let cookies = format!("{of_shop}; {}", product.cookie("default", EMAIL, PASSWORD).await);
    let send = async |method, path| product.send(method, path, &[("cookie", &cookies)]).await;
    for path in ["/shop", "/default"] {
        assert_eq!(outcome(&send(Method::GET, path).await), "admitted");
    }
    let logout = send(Method::POST, "/auth/logout").await.expect_http(303);
    assert_eq!(logout.headers.get_all("set-cookie").iter().count(), 2);
    for path in ["/shop", "/default"] {
        assert_eq!(outcome(&send(Method::GET, path).await), "authentication_required");
    }
}
