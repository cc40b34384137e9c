//! Repeated imports. From data version 2, a new second factor in the source also suspends a user who has signed in.

use janua_tests::Node;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::{Value, json};

/// A hash of [`PASSWORD`].
const HASH: &str = "$2y$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC";

pub struct Imports {
    count: usize,
}

impl Imports {
    pub async fn create(node: &Node) -> Self {
        import(node, &line("mia")).await;
        import(node, &line("noah")).await;
        node.api.login("noah@example.com", PASSWORD).await.expect_ok(200);
        Self { count: 0 }
    }

    pub async fn check(&mut self, node: &Node, is_upgraded: bool) {
        // An account without a login follows its source.
        self.count += 1;
        let mut renamed = line("mia");
        renamed["lastName"] = format!("Import {}", self.count).into();
        assert_eq!(import(node, &renamed).await["lastName"], renamed["lastName"]);

        let mut protected = line("noah");
        protected["totpSecret"] = "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP".into();
        import(node, &protected).await;
        let login = node.api.login("noah@example.com", PASSWORD).await;
        if is_upgraded {
            login.expect_error(403, "account_suspended");
            node.api.login("mia@example.com", PASSWORD).await.expect_ok(200);
        } else {
            login.expect_ok(200);
        }
    }
}

fn line(name: &str) -> Value {
    json!({ "formerId": name, "email": format!("{name}@example.com"), "passwordHash": HASH })
}

/// Imports a line, and returns its user.
async fn import(node: &Node, line: &Value) -> Value {
    let request = node.api.request(Method::POST, "/users/import?report=true");
    let request = request.bearer_auth(node.keys().operator).header("X-Tenant-ID", "default");
    let request = request.header("Content-Type", "application/x-ndjson").body(line.to_string());
    let report = answer(request).await.expect_ok(200);
    let id =
        report.data()["results"][0]["id"].as_str().unwrap_or_else(|| panic!("{}", report.text));
    node.manage(Method::GET, &format!("/users/{id}"), Value::Null)
        .await
        .expect_ok(200)
        .data()
        .clone()
}
