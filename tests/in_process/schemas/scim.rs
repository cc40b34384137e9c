//! Tests of the schema of a SCIM user.

use http::Request;
use serde_json::json;

use super::client;
use super::document::members;
use crate::test_server::bearing;

const MEDIA_TYPE: &str = "application/scim+json";

#[tokio::test(flavor = "multi_thread")]
async fn a_scim_user_matches_its_schema() {
    let (server, document) = client::start().await;
    let users = &document.json["paths"]["/scim/v2/Users"];
    let schema = &users["post"]["requestBody"]["content"][MEDIA_TYPE]["schema"];
    assert_eq!(schema["$ref"], "#/components/schemas/ScimUser");
    assert_eq!(users["post"]["responses"]["201"]["content"][MEDIA_TYPE]["schema"], *schema);

    let request = bearing(Request::post("/scim/v2/Users"), &server.secret);
    let created = server.send(request, &document.example(schema)).await;
    assert_eq!(created.status, 201, "{created:?}");
    let user = created.json();
    assert!(document.accepts(schema, &user), "{user}");
    for (name, _) in members(&user) {
        assert!(document.resolve(schema)["properties"][name].is_object(), "{name}");
    }

    let schema = &users["get"]["responses"]["200"]["content"][MEDIA_TYPE]["schema"];
    let mut list = server.get("/scim/v2/Users", &server.secret).await.json();
    assert!(document.accepts(schema, &list), "{list}");
    list["Resources"][0]["name"]["givenName"] = json!(true);
    assert!(!document.accepts(schema, &list));
}
