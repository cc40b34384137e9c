//! The server whose instructions `tests/long/guard-cost` counts. It prints its addresses and the credentials of a member.

use std::net::SocketAddr;

use axum::{Router, routing::get};
use janua::api::{NewOrganization, json};
use janua::{Node, Session};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    // The reference is the node's own listener, without axum.
    let builder = Node::builder().public_url("http://localhost").set("limits.api", 0).listen(true);
    // Valgrind makes each request much slower.
    let builder = builder.set("http.request_timeout", "2m").set("http.idle_timeout", "10m");
    let janua = builder.http_address("127.0.0.1:0".parse()?).temporary().await?;
    let ada = janua.sign_in("ada@example.com").await?;
    ada.client().organizations().create(NewOrganization::named("Acme")).await?;
    let guard = janua.require("billing:read").allow_tokens_without_client();
    let app = Router::new()
        .route("/plain", get(async || "ok"))
        .route("/guard", get(async || "ok").layer(guard.clone()))
        .route("/extractor", get(async |_: Session| "ok").layer(guard));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let node = janua.http_address();
    let application = listener.local_addr()?;
    let token = &ada.access_token;
    let email = &ada.email;
    let password = &ada.password;
    println!(
        "{}",
        json!({ "node": node, "application": application, "token": token, "email": email, "password": password })
    );
    Ok(axum::serve(listener, app.into_make_service_with_connect_info::<SocketAddr>()).await?)
}
