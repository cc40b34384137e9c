//! Hand-made bodies for SCIM and imports, whose cost depends on their structure and on stored data.

use janua_tests::Node;
use janua_tests::node::answer;
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use super::Meter;
use super::shapes::{self, SIZE, VALUES};

/// The number of members that fit into a body.
const MEMBERS: usize = 25_000;

fn request(node: &Node, method: Method, path: &str, body: &Value) -> RequestBuilder {
    let request = node.api.request(method, &format!("/scim/v2{path}"));
    request.header("X-API-Key", node.keys().secret).json(body)
}

async fn scim(meter: &mut Meter, method: Method, path: &str, input: &str, body: Value) {
    let template = match path.rsplit_once('/') {
        Some((resources, id)) if id.contains('_') => format!("{resources}/{{id}}"),
        _ => path.to_owned(),
    };
    let endpoint = format!("{method} /scim/v2{template}");
    meter.measure(&endpoint, input, |node| request(node, method, path, &body)).await;
}

/// Creates a resource, and returns its path.
async fn create(node: &Node, path: &str, body: Value) -> String {
    let created = answer(request(node, Method::POST, path, &body)).await;
    format!("{path}/{}", created.body["id"].as_str().expect("an id"))
}

async fn import(meter: &mut Meter, input: &str, line: impl Fn(usize) -> String) {
    let mut body = String::new();
    for line in (0..).map(line) {
        if body.len() + line.len() >= SIZE {
            break;
        }
        body += &(line + "\n");
    }
    let request = |node: &Node| {
        let request = node.api.request(Method::POST, "/users/import");
        let request = request.header("X-API-Key", node.keys().secret);
        request.header("Content-Type", "application/x-ndjson").body(body)
    };
    meter.measure("POST /users/import", input, request).await;
}

fn operation(op: &str, path: &str, value: impl Into<Value>) -> Value {
    json!({ "op": op, "path": path, "value": value.into() })
}

fn operations(all: impl IntoIterator<Item = Value>) -> Value {
    json!({ "Operations": all.into_iter().collect::<Value>() })
}

fn post(number: usize, data: Value) -> Value {
    json!({ "method": "POST", "path": "/Users", "bulkId": number.to_string(), "data": data })
}

fn any(term: &str, count: usize) -> String {
    vec![term; count].join(" or ")
}

/// Measures bodies that try to cost more than their size.
pub async fn hostile(meter: &mut Meter) {
    patches(meter).await;
    bulks(meter).await;
    searches(meter).await;
    import(meter, "invalid lines", |_| "1".into()).await;
    import(meter, "lines without an address", |_| "{}".into()).await;
    let wrong = json!({
        "email": "a", "emailVerified": 1, "firstName": 1, "lastName": 1, "phoneNumber": 1, "phoneVerified": 1,
        "avatar": 1, "createdAt": 1, "passwordHash": 1, "id": true, "externalId": true,
        "metadata": { "x": shapes::nested(12_000) },
    });
    import(meter, "large lines with many invalid fields", |_| wrong.to_string()).await;
}

async fn patches(meter: &mut Meter) {
    let small = create(&meter.node, "/Users", json!({ "userName": "small@example.com" })).await;
    let body = json!({ "userName": "large@example.com", "x": vec![json!({ "a": 0 }); 7000] });
    let large = create(&meter.node, "/Users", body).await;
    let group = create(&meter.node, "/Groups", json!({ "displayName": "Group" })).await;
    let many = operation("replace", "x", vec![json!({}); 3000]);
    let add = |number: usize| operation("add", "roles", json!([{ "value": number.to_string() }]));
    let selection = format!("x[{}].b", any("a eq 1", 1000));
    let member = |number: usize| {
        operation("remove", &format!("members[VALUE eq \"{number}\"]"), Value::Null)
    };
    let cases = [
        (
            &small,
            "a long text for 3000 objects",
            vec![many, operation("replace", "x.y", "y".repeat(60_000))],
        ),
        (&small, "12000 additions", (0..12_000).map(add).collect()),
        (&small, "1000 additions", (0..1000).map(add).collect()),
        (&small, "nested objects", vec![operation("add", "x", shapes::nested(VALUES))]),
        (
            &large,
            "1000 additions to a large user",
            vec![operation("add", "x", json!([{ "a": 0 }])); 1000],
        ),
        (&large, "1000 changes of each value", vec![operation("replace", "x.a", 1); 1000]),
        (&large, "paths with 1000 terms", vec![operation("remove", &selection, Value::Null); 90]),
        (&group, "14000 paths with filters", (0..14_000).map(member).collect()),
        (&group, "nested objects", vec![operation("add", "x", shapes::nested(VALUES))]),
    ];
    for (path, input, all) in cases {
        scim(meter, Method::PATCH, path, input, operations(all)).await;
    }
    let rename = operations([operation("replace", "title", "Countess")]);
    let change = json!({ "method": "PATCH", "path": large, "data": rename });
    scim(
        meter,
        Method::POST,
        "/Bulk",
        "150 changes of a large user",
        operations(vec![change; 150]),
    )
    .await;
    let titles = operations(vec![operation("add", "a", 1); 95]);
    let change = json!({ "method": "PATCH", "path": small, "data": titles });
    scim(meter, Method::POST, "/Bulk", "14250 small operations", operations(vec![change; 150]))
        .await;
}

async fn bulks(meter: &mut Meter) {
    let user = |name: &str, number, x: Value| {
        post(number, json!({ "userName": format!("{name}{number}@example.com"), "x": x }))
    };
    let nested = (0..150).map(|number| user("nested", number, shapes::nested(350)));
    scim(meter, Method::POST, "/Bulk", "150 users with nested objects", operations(nested)).await;
    let references = (0..150).map(|number| user("refers", number, vec!["bulkId:0"; 380].into()));
    scim(meter, Method::POST, "/Bulk", "76000 references", operations(references)).await;
    let one = user("one", 0, json!(["bulkId:0", shapes::nested(VALUES)]));
    scim(meter, Method::POST, "/Bulk", "one user with nested objects", operations([one])).await;
}

async fn searches(meter: &mut Meter) {
    let search = async |meter: &mut Meter, input, body| {
        scim(meter, Method::POST, "/Users/.search", input, body).await;
    };
    search(meter, "1000 terms", json!({ "filter": any("userName co \"zz\"", 1000) })).await;
    search(meter, "100 terms", json!({ "filter": any("x co \"zz\"", 100) })).await;
    for number in 0..200 {
        let body =
            json!({ "userName": format!("wide{number}@example.com"), "x": shapes::nested(12_000) });
        create(&meter.node, "/Users", body).await;
    }
    search(meter, "a page of large users", json!({})).await;
    search(meter, "a filter over large users", json!({ "filter": "title pr" })).await;
    search(meter, "an order of large users", json!({ "sortBy": "x", "count": 1 })).await;
    let names: Vec<_> = (0..100).map(|number| format!("x.a{number}")).collect();
    search(meter, "100 attributes of large users", json!({ "attributes": names })).await;
}

/// Measures valid requests that store as much as a body can contain. They run in steps, or on the pool for hashes.
pub async fn largest_valid(meter: &mut Meter) {
    let id = |number: usize| format!("usr_01jhmz5ajs9p9tbgc0n4{number:06}");
    let line = |number| json!({ "email": format!("{number}@a.de"), "id": id(number) }).to_string();
    import(meter, "as many users as fit", line).await;
    let key = meter.node.keys().secret;
    super::super::import(&meter.node.api, &key, 0..MEMBERS, line).await;
    let members: Value = (0..MEMBERS - 1000).map(|number| json!({ "value": id(number) })).collect();
    let group = json!({ "displayName": "All", "members": members });
    scim(meter, Method::POST, "/Groups", "24000 members", group).await;
    let password = "correct-Horse-battery-staple-4711";
    let user = |number| {
        post(
            number,
            json!({ "userName": format!("new{number}@example.com"), "password": password }),
        )
    };
    scim(meter, Method::POST, "/Bulk", "150 users with passwords", operations((0..150).map(user)))
        .await;
}
