//! Lists of users by prefix and in both orders.

use http::Request;
use serde_json::{Value, json};

use super::{Product, text};
use crate::support::send;

/// More users than the first attempt of a search reads.
const IMPORTED: usize = 1500;

impl Product {
    /// Imports `user-0000` and so on. Their ids ascend, and are older than those of Alice and Bob.
    async fn import_users(&self) {
        let line = |number| {
            let id = format!("usr_01jhmz5ajs{number:016}");
            let email = address(number);
            let last_name = if number < 1200 { "Early" } else { "Late" };
            json!({ "id": id, "email": email, "lastName": last_name, "emailVerified": number == 7 })
        };
        let lines: Vec<_> = (0..IMPORTED).map(|number| line(number).to_string()).collect();
        let request = Request::post("/users/import").header("x-api-key", &self.server.secret);
        let request = request.header("content-type", "application/x-ndjson");
        assert_eq!(send(&self.server.app, request, &lines.join("\n")).await.status, 200);
    }

    /// Reads all pages of a list. Returns the addresses, and the total of the last page.
    async fn addresses(&self, query: &str) -> (Vec<String>, Value) {
        let mut found = Vec::new();
        let mut cursor = String::new();
        loop {
            let page = self.get(&format!("/users?limit=100&{query}{cursor}")).await;
            found.extend(page["users"].as_array().unwrap().iter().map(|user| text(&user["email"])));
            match page["nextCursor"].as_str() {
                Some(next) => cursor = format!("&cursor={next}"),
                None => return (found, page["totalCount"].clone()),
            }
        }
    }
}

fn address(number: usize) -> String {
    format!("user-{number:04}@example.com")
}

#[tokio::test(flavor = "multi_thread")]
async fn rare_and_frequent_prefixes_find_each_user_once_in_order() {
    let product = Product::new().await;
    product.import_users().await;
    for (filter, numbers) in [
        ("prefix=user-001", 10..20),
        ("prefix=USER", 0..IMPORTED),
        ("prefix=earl", 0..1200),
        ("prefix=late", 1200..IMPORTED),
        ("prefix=arly", 0..0),
        ("prefix=user&emailVerified=true", 7..8),
        ("emailVerified=true", 7..8),
    ] {
        let mut expected: Vec<_> = numbers.map(address).collect();
        let total = json!(expected.len());
        assert_eq!(product.addresses(filter).await, (expected.clone(), total.clone()), "{filter}");
        expected.reverse();
        let newest = product.addresses(&format!("{filter}&order=newest")).await;
        assert_eq!(newest, (expected, total), "{filter}");
    }
    let first = product.get("/users?order=newest&limit=1&offset=2").await;
    assert_eq!(first["users"][0]["email"], address(IMPORTED - 1));
    assert_eq!(first["totalCount"], IMPORTED + 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_prefix_finds_the_present_address_names_or_id() {
    let product = Product::new().await;
    let path = format!("/users/{}", product.bob.id);
    let changes = json!({ "email": "robert@example.com", "firstName": "Rob", "lastName": "Roy" });
    product.must(&format!("PATCH {path}"), changes).await;
    let find = async |prefix: &str| product.addresses(&format!("prefix={prefix}")).await.0;
    for prefix in ["ro", "rob%20r", "Roy", product.bob.id.as_str()] {
        assert_eq!(find(prefix).await, ["robert@example.com"], "{prefix}");
    }
    assert_eq!(find("john").await, ["alice@example.com"]);
    assert!(find("bob").await.is_empty());
    product.must(&format!("DELETE {path}"), Value::Null).await;
    assert_eq!(product.addresses("prefix=ro").await, (vec![], json!(0)));
    assert_eq!(
        product.addresses("order=newest").await,
        (vec!["alice@example.com".into()], json!(1))
    );
    product.call("GET /users?order=name", Value::Null).await.expect_error(400, "validation_error");
}
