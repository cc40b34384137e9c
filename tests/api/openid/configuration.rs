//! Clients, resource servers and trusted issuers in the configuration document.

use janua_state::frame::merge_patch::merge;
use janua_tests::oauth_client::{ClientKey, OAuthClient, PLATFORM};
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

use super::{API, CLIENT_CREDENTIALS, create_api, create_service};

const PATH: &str = "/tenant/configuration";
const SECRET: &str = "a-secret-that-the-application-already-has";

async fn apply(node: &Node, query: &str, document: &Value) -> Response {
    node.manage(Method::PUT, &format!("{PATH}{query}"), document.clone()).await
}

async fn get(node: &Node, path: &str) -> Value {
    node.manage(Method::GET, path, Value::Null).await.expect_ok(200).data().clone()
}

fn service() -> Value {
    let resources = json!([{ "identifier": API, "scopes": ["read"] }]);
    json!({ "name": "Job", "grantTypes": ["client_credentials"], "resources": resources })
}

fn client(node: &Node, id: &str, secret: &str) -> OAuthClient {
    OAuthClient { api: node.api.clone(), id: id.into(), secret: secret.into() }
}

#[tokio::test]
async fn a_configured_client_refers_to_resources_of_the_same_document() {
    let node = Node::start().await;
    let key = ClientKey::generate("ci");
    let mut document = json!({
        "source": "git",
        "groups": { "admins": {} },
        "resourceServers": { "api": { "identifier": API, "scopes": [{ "name": "read" }] } },
        "trustedIssuers": { "ci": { "issuer": PLATFORM, "jwks": { "keys": [key.jwk] } } },
        "clients": { "job": service() },
    });
    let federation = json!([{ "issuer": "ci", "subject": "job", "claims": { "project": 7 } }]);
    let access = json!({ "allow": { "groups": ["admins"] } });
    let fields =
        json!({ "authMethod": "federated_jwt", "federation": federation, "access": access });
    merge(&mut document["clients"]["job"], &fields);
    assert!(apply(&node, "", &document).await.expect_ok(200).data()["secrets"].is_null());
    let token = key.workload_token(&json!({}));
    client(&node, "job", "").post_as_workload(&token, &[CLIENT_CREDENTIALS]).await.expect_http(200);

    let mut exported = get(&node, PATH).await;
    assert_eq!(exported["clients"]["job"]["federation"], federation);
    assert_eq!(exported["clients"]["job"]["access"]["allow"]["groups"], json!(["admins"]));
    merge(&mut exported, &json!({ "source": "git", "settings": null }));
    for same in [&document, &exported] {
        assert_eq!(apply(&node, "", same).await.expect_ok(200).data()["changes"], json!([]));
    }

    for (path, value) in [
        ("clients.job.secret", json!(SECRET)),
        ("clients.job.clientId", json!("other")),
        ("clients.job.accessTtl", json!(0)),
        ("clients.job.redirectUris", json!(["http://app.example/"])),
        ("clients.job.organizationId", json!("org_01jhmz5ajs9p9tbgc0n4d5x9xq")),
        ("clients.job.access.allow.groups", json!(["nobody"])),
        ("clients.job.access.allow.groupIds", json!([])),
        ("clients.job.access.allow.userIds", json!(["nobody"])),
        ("clients.job.federation", json!([{ "issuer": "other", "subject": "job" }])),
        ("clients.job.resources", json!([{ "identifier": API, "scopes": ["write"] }])),
        ("resourceServers.api.identifier", json!("https://other.example")),
        ("trustedIssuers.ci.issuer", json!("https://other.example")),
    ] {
        let mut invalid = document.clone();
        *path.split('.').fold(&mut invalid, |part, name| &mut part[name]) = value;
        let refused = apply(&node, "", &invalid).await.expect_error(400, "validation_error");
        assert!(
            refused.fields_at_fault().iter().any(|it| it.starts_with(path)),
            "{}",
            refused.text
        );
    }

    for (list, section, key, field) in [
        ("/clients", "clients", "job", "accessTtl"),
        ("/resource-servers", "resourceServers", "api", "accessTtl"),
        ("/trusted-issuers", "trustedIssuers", "ci", "maxTtl"),
    ] {
        let listed = get(&node, list).await[section][0].take();
        assert_eq!(listed["managedBy"], "git");
        let path = format!("{list}/{}", listed["id"].as_str().unwrap());
        for (method, body) in [(Method::PATCH, json!({ field: 60 })), (Method::DELETE, Value::Null)]
        {
            node.manage(method, &path, body).await.expect_error(409, "managed_resource");
        }
        let mut changed = document.clone();
        changed[section][key][field] = 60.into();
        apply(&node, "", &changed).await.expect_ok(200);
        assert_eq!(get(&node, &path).await[field], 60);
        apply(&node, "", &document).await.expect_ok(200);
        assert_eq!(get(&node, &path).await, listed, "an absent field has its default");
    }

    document["resourceServers"] = json!({ "renamed": document["resourceServers"]["api"] });
    for (claims, status) in
        [(json!({ "project": 7 }), 200), (json!({ "project": 7, "tag": null }), 401)]
    {
        document["clients"]["job"]["federation"][0]["claims"] = claims;
        apply(&node, "?allowDelete=true", &document).await.expect_ok(200);
        client(&node, "job", "")
            .post_as_workload(&token, &[CLIENT_CREDENTIALS])
            .await
            .expect_http(status);
    }
    apply(&node, "?allowDelete=true", &json!({ "source": "git" })).await.expect_ok(200);
    assert!(!get(&node, PATH).await.to_string().contains(".example"));
}

#[tokio::test]
async fn a_configured_client_keeps_its_secret_and_can_be_rotated_and_disabled() {
    let node = Node::start().await;
    create_api(&node).await;
    let group = node.manage(Method::POST, "/groups", json!({ "name": "old" })).await.text_of("id");
    let mut document = json!({ "clients": { "job": service() } });
    document["clients"]["job"]["access"] = json!({ "allow": { "groups": ["old"] } });
    let works = async |secret: &str| {
        client(&node, "job", secret).post("token", &[CLIENT_CREDENTIALS]).await.status == 200
    };

    let created = apply(&node, "", &document).await.expect_ok(200);
    let first = created.data()["secrets"]["clients.job"].as_str().unwrap();
    let second = node
        .manage(Method::POST, "/clients/job/rotate-secret", Value::Null)
        .await
        .text_of("secret");
    document["clients"]["job"]["name"] = "Other".into();
    assert!(apply(&node, "", &document).await.expect_ok(200).data()["secrets"].is_null());
    assert!(works(first).await && works(&second).await);
    document["clients"]["job"]["secret"] = SECRET.into();
    for fields in [json!(["secret"]), Value::Null] {
        let applied = apply(&node, "", &document).await.expect_ok(200);
        assert_eq!(applied.data()["changes"][0]["fields"], fields);
        assert!(!applied.text.contains(SECRET));
    }
    assert!(works(SECRET).await && !works(first).await && !works(&second).await);

    node.manage(Method::DELETE, &format!("/groups/{group}"), Value::Null).await.expect_ok(200);
    for (body, status) in [
        (json!({ "enabled": false, "name": "Mine" }), 409),
        (json!({ "enabled": false }), 200),
        (json!({ "enabled": false }), 200),
        (json!({ "enabled": true }), 409),
    ] {
        node.manage(Method::PATCH, "/clients/job", body).await.expect_http(status);
    }
    assert!(get(&node, PATH).await["clients"]["job"]["access"]["allow"].is_object());
    document["clients"]["job"]["access"] = json!({ "allow": {} });
    for (query, is_enabled) in [("", false), ("?force=true", true)] {
        apply(&node, query, &document).await.expect_ok(200);
        assert_eq!(works(SECRET).await, is_enabled);
    }
}

#[tokio::test]
async fn a_configured_client_takes_a_generated_id_but_inherits_nothing() {
    let node = Node::start().await;
    create_api(&node).await;
    let job = create_service(&node, json!({ "secret": SECRET })).await;
    let old = job.post("token", &[CLIENT_CREDENTIALS]).await;
    let mut document = json!({ "clients": { job.id.clone(): service() } });
    let adoption = document.clone();
    let job = client(&node, &job.id, &format!("{SECRET}-2"));
    document["clients"][&job.id]["secret"] = job.secret.clone().into();
    for (document, action) in [(&adoption, "update"), (&json!({}), "delete"), (&document, "create")]
    {
        let applied = apply(&node, "?allowDelete=true", document).await.expect_ok(200);
        assert_eq!(applied.data()["changes"][0]["action"], action);
    }
    let new = job.post("token", &[CLIENT_CREDENTIALS]).await;
    assert!(job.is_active(new.member("access_token")).await);
    assert!(!job.is_active(old.member("access_token")).await);
    assert_eq!(get(&node, &format!("/clients/{}", job.id)).await["clientId"], job.id);

    document["settings"] = json!({ "openidProvider": { "dynamicRegistration": true } });
    apply(&node, "", &document).await.expect_ok(200);
    let metadata = json!({ "client_name": "Stranger", "redirect_uris": ["https://app.example/"] });
    let stranger = node.api.post("/tenants/default/oauth/register", metadata).await;
    assert!(get(&node, PATH).await["clients"][stranger.member("client_id")].is_null());
    document["clients"][stranger.member("client_id")] = service();
    apply(&node, "", &document).await.expect_error(409, "identifier_taken");
}

#[tokio::test]
async fn disabling_a_configured_issuer_ends_its_tokens_for_ever() {
    let node = Node::start().await;
    let key = ClientKey::generate("ci");
    create_api(&node).await;
    let mut document = json!({
        "trustedIssuers": { "ci": { "issuer": PLATFORM, "jwks": { "keys": [key.jwk] } } },
        "clients": { "job": service() },
    });
    let federation = json!([{ "issuer": "ci", "subject": "job" }]);
    let fields = json!({ "authMethod": "federated_jwt", "federation": federation });
    merge(&mut document["clients"]["job"], &fields);
    apply(&node, "", &document).await.expect_ok(200);
    let job = client(&node, "job", "");
    let token = key.workload_token(&json!({}));
    let server = OAuthClient::create(&node, json!({ "introspects": [API] })).await;
    let old = job.post_as_workload(&token, &[CLIENT_CREDENTIALS]).await;
    assert!(server.is_active(old.member("access_token")).await);

    let listed = get(&node, "/trusted-issuers").await;
    let path = format!("/trusted-issuers/{}", listed["trustedIssuers"][0]["id"].as_str().unwrap());
    for (is_enabled, status) in [(false, 200), (false, 200), (true, 409)] {
        node.manage(Method::PATCH, &path, json!({ "enabled": is_enabled }))
            .await
            .expect_http(status);
    }
    for (query, status) in [("", 401), ("?force=true", 200)] {
        apply(&node, query, &document).await.expect_ok(200);
        job.post_as_workload(&token, &[CLIENT_CREDENTIALS]).await.expect_http(status);
        assert!(!server.is_active(old.member("access_token")).await);
    }
    let new = job.post_as_workload(&token, &[CLIENT_CREDENTIALS]).await;
    assert!(server.is_active(new.member("access_token")).await);
}

#[tokio::test]
async fn an_id_that_is_gone_refuses_no_document() {
    let node = Node::start().await;
    create_api(&node).await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let mapping = json!([{ "group": "dev", "groupId": "grp_01jhmz5ajs9p9tbgc0n4d5x9xq" }]);
    let mut document = json!({
        "clients": { "job": service() },
        "settings": { "oauth": { "google": { "clientId": "id", "groupMapping": mapping } } },
    });
    document["clients"]["job"]["access"] = json!({ "allow": { "userIds": [alice.id, bob.id] } });
    apply(&node, "", &document).await.expect_ok(200);
    for (gone, rest) in [(&alice, json!([bob.id])), (&bob, json!([]))] {
        node.manage(Method::DELETE, &format!("/users/{}", gone.id), Value::Null)
            .await
            .expect_http(200);
        apply(&node, "", &document).await.expect_ok(200);
        assert_eq!(get(&node, "/clients/job").await["access"]["allow"]["userIds"], rest);
    }
}

#[tokio::test]
async fn a_client_secret_stays_ended_however_it_has_ended() {
    let node = Node::start().await;
    create_api(&node).await;
    let with = |secret: &str| {
        let mut job = service();
        job["secret"] = secret.into();
        job
    };
    let document = |job: Value| json!({ "clients": { "job": job } });
    let public =
        json!({ "name": "Job", "authMethod": "none", "redirectUris": ["https://app.example/"] });
    for (name, end, status) in [
        ("replaced", document(with(SECRET)), 200),
        ("dropped", document(public), 400),
        ("deleted", json!({}), 400),
    ] {
        let job = client(&node, "job", &format!("{SECRET}-{name}"));
        let older = document(with(&job.secret));
        apply(&node, "", &older).await.expect_ok(200);
        job.post("token", &[CLIENT_CREDENTIALS]).await.expect_http(200);
        apply(&node, "?allowDelete=true", &end).await.expect_ok(200);
        apply(&node, "?force=true", &older).await.expect_http(status);
        assert_ne!(job.post("token", &[CLIENT_CREDENTIALS]).await.status, 200, "{name}");
    }
}

#[tokio::test]
async fn only_a_full_tenant_lets_its_backend_delete_a_managed_client() {
    let node = Node::start().await;
    create_api(&node).await;
    let document = json!({ "clients": { "job": service() }, "groups": { "it": { "name": "IT" } } });
    apply(&node, "", &document).await.expect_ok(200);
    let key = json!({ "name": "Limited", "type": "secret", "scopes": ["groups:write"] });
    let key = node.manage(Method::POST, "/api-keys", key).await.text_of("key");
    let groups = node.manage(Method::GET, "/groups", Value::Null).await;
    let group = format!("/groups/{}", groups.data()["groups"][0]["id"].as_str().unwrap());
    let delete =
        async || node.server(Method::DELETE, "/clients/job").send().await.unwrap().status();
    assert_eq!(delete().await, 409);
    node.set_quota(1).await;
    assert_eq!(delete().await, 200);
    let by_limited_key = node.api.request(Method::DELETE, &group).header("X-API-Key", key);
    assert_eq!(by_limited_key.send().await.unwrap().status(), 409);
    node.set_quota(1 << 30).await;
    apply(&node, "?force=true", &document).await.expect_ok(200);
    assert_eq!(delete().await, 409);
}
