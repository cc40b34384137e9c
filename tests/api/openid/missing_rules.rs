//! An application behind a proxy or with SAML needs an access rule.

use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

fn applications() -> [Value; 2] {
    let saml = json!({ "entityId": "urn:payroll", "acsUrls": ["https://payroll.example/acs"] });
    [
        json!({ "name": "Wiki", "clientId": "wiki", "forwardAuth": { "origin": "https://wiki.example" } }),
        json!({ "name": "Payroll", "clientId": "payroll", "saml": saml }),
    ]
}

fn with_access(application: &Value, access: Value) -> Value {
    let mut body = application.clone();
    body["access"] = access;
    body
}

#[track_caller]
fn expect_missing(response: Response) {
    assert!(response.text.contains("access.allow"), "{}", response.text);
    response.expect_error(400, "validation_error");
}

async fn listed(node: &Node) -> Vec<Value> {
    let found = node.manage(Method::GET, "/tenant/failures", Value::Null).await.expect_ok(200);
    let all = found.data()["failures"].as_array().expect("a list").iter();
    all.filter(|one| one["type"] == "application").map(|one| one["name"].clone()).collect()
}

#[tokio::test]
async fn a_request_opens_such_an_application_to_everybody_only_if_it_says_so() {
    let node = Node::start().await;
    let create = async |body| node.manage(Method::POST, "/clients", body).await;
    for application in applications() {
        expect_missing(create(application.clone()).await);
        for access in [Value::Null, json!({ "mfa": "required" })] {
            expect_missing(create(with_access(&application, access)).await);
        }
        let created = create(with_access(&application, json!({ "allow": {} }))).await;
        let path = format!("/clients/{}", created.expect_ok(201).text_of("id"));
        let change = async |body| node.manage(Method::PATCH, &path, body).await;
        expect_missing(change(json!({ "access": null })).await);
        change(json!({ "access": { "allow": null } })).await.expect_ok(200);
        change(json!({ "logoUrl": null, "access": { "mfa": "required" } })).await.expect_ok(200);
    }
    assert_eq!(listed(&node).await, [""; 0]);

    let plain = json!({ "name": "Notes", "redirectUris": ["https://notes.example/back"] });
    let path = format!("/clients/{}", create(plain).await.expect_ok(201).text_of("id"));
    let proxy = json!({ "forwardAuth": { "origin": "https://notes.example" } });
    expect_missing(node.manage(Method::PATCH, &path, proxy).await);
}

#[tokio::test]
async fn a_document_needs_the_rule_and_the_list_of_problems_names_an_application_without_one() {
    let node = Node::start().await;
    let apply = async |clients: [Value; 2]| {
        let [wiki, payroll] = clients;
        let document = json!({ "clients": { "wiki": wiki, "payroll": payroll } });
        node.manage(Method::PUT, "/tenant/configuration", document).await
    };
    let allowing =
        |allow: Value| applications().map(|it| with_access(&it, json!({ "allow": allow })));
    expect_missing(apply(applications()).await);
    apply(allowing(json!({ "groups": [] }))).await.expect_ok(200);
    expect_missing(apply(applications()).await);

    apply(allowing(Value::Null)).await.expect_ok(200);
    let export = node.manage(Method::GET, "/tenant/configuration", Value::Null).await;
    assert_eq!(export.data()["clients"]["wiki"]["access"].get("allow"), Some(&Value::Null));
    assert_eq!(listed(&node).await, [""; 0]);

    // The document of an application that is open already still applies.
    apply(applications()).await.expect_ok(200);
    let mut names = listed(&node).await;
    names.sort_by_key(Value::to_string);
    assert_eq!(names, ["Payroll", "Wiki"]);
    apply(allowing(Value::Null)).await.expect_ok(200);
    assert_eq!(listed(&node).await, [""; 0]);
}

#[tokio::test]
async fn a_cluster_of_data_version_3_accepts_the_rule_for_everybody() {
    let node = Node::with("cluster.max_data_version", 3).start().await;
    for application in applications() {
        let body = with_access(&application, json!({ "allow": null }));
        node.manage(Method::POST, "/clients", body).await.expect_ok(201);
    }
}
