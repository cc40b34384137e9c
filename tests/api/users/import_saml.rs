//! The SAML applications of a moved realm keep their certificate, NameIDs and attributes.

use std::fs;

use janua_tests::Node;
use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::program::workspace;
use reqwest::Method;
use serde_json::{Value, json};

use super::import_realm_rules::{MovedRealm, user, with};

const WIKI: &str = "https://wiki.example.com/sp";
const ACS: &str = "https://wiki.example.com/acs";
const CERTIFICATES: &str = "/tenant/saml/certificates";

/// The content of a block of PEM on one line, as Keycloak stores it.
fn block(pem: &str, index: usize) -> String {
    pem.split("-----").nth(2 + 4 * index).expect("a block").replace('\n', "")
}

fn key_provider(name: &str, fields: Value) -> Value {
    let path = workspace().join(format!("actors/saml/tests/saml/keys/{name}.pem"));
    let pem = fs::read_to_string(path).expect("a key");
    let config = json!({ "privateKey": [block(&pem, 0)], "certificate": [block(&pem, 1)] });
    json!({ "providerId": "rsa-generated", "config": with(config, fields) })
}

fn certificate(name: &str) -> Value {
    key_provider(name, Value::Null)["config"]["certificate"][0].take()
}

fn client(id: &str, attributes: Value, mappers: &[(&str, Value)]) -> Value {
    let mappers = mappers.iter().map(|(kind, config)| {
        json!({ "name": kind, "protocolMapper": format!("saml-{kind}-mapper"), "config": config })
    });
    json!({
        "clientId": id, "protocol": "saml", "redirectUris": ["https://wiki.example.com/*", ACS],
        "attributes": attributes, "protocolMappers": Vec::from_iter(mappers),
    })
}

fn realm_with_keys() -> Value {
    let keys = [
        key_provider("version1", json!({ "priority": ["100"] })),
        key_provider("idp", json!({ "priority": ["99"] })),
        key_provider("idp", json!({ "priority": ["200"], "active": ["false"] })),
        key_provider("idp", json!({ "priority": ["200"], "keyUse": ["ENC"] })),
    ];
    json!({
        "realm": "r", "users": [], "clients": [client(WIKI, Value::Null, &[])],
        "components": { "org.keycloak.keys.KeyProvider": keys },
    })
}

/// For each certificate of the tenant: true if it is the realm's, and true if it is active.
async fn certificates(node: &Node) -> Vec<(bool, bool)> {
    let list = node.manage(Method::GET, CERTIFICATES, Value::Null).await.expect_ok(200);
    let describe = |it: &Value| {
        let content = block(it["certificate"].as_str().expect("PEM"), 0);
        (certificate("version1") == content, it["active"] == true)
    };
    list.data()["certificates"].as_array().expect("a list").iter().map(describe).collect()
}

async fn assertion(moved: &MovedRealm, entity_id: &str, name: &str) -> String {
    let mut clients = moved.document["clients"].as_object().into_iter().flatten();
    let (id, _) = clients.find(|(_, it)| it["saml"]["entityId"] == entity_id).expect("the client");
    let path = format!("/users?email={name}@example.com");
    let users = moved.node.manage(Method::GET, &path, Value::Null).await;
    let body = json!({ "clientId": id, "userId": users.data()["users"][0]["id"] });
    let preview = moved.node.manage(Method::POST, "/claims/preview", body).await.expect_ok(200);
    preview.data()["assertion"].as_str().unwrap_or_default().to_owned()
}

/// The sorted texts of the elements with a name.
fn texts(xml: &str, element: &str) -> String {
    let end = format!("</saml:{element}");
    let mut all = Vec::from_iter(xml.split('>').filter_map(|it| it.strip_suffix(end.as_str())));
    all.sort_unstable();
    all.join(" ")
}

#[tokio::test]
async fn each_user_keeps_the_name_id() {
    let own = format!("saml.persistent.name.id.for.{WIKI}");
    let shared = "saml.persistent.name.id.for.*";
    let mapper = json!({
        "mapper.nameid.format": "urn:oasis:names:tc:SAML:1.1:nameid-format:unspecified", "user.attribute": "badge",
    });
    let moved = MovedRealm::of(json!({
        "users": [
            user("ada", json!({ "emailVerified": true, "attributes": { own: ["G-1"], shared: ["G-2"], "badge": ["7"] } })),
            user("bob", json!({ "username": "bob@former.example", "attributes": { shared: ["G-3"] } })),
            user("eve", json!({ "id": "5a1e" })),
        ],
        "clients": [
            client(WIKI, json!({ "saml_name_id_format": "persistent", "saml_force_name_id_format": "true" }), &[]),
            client("mail", json!({ "saml_name_id_format": "email" }), &[]),
            client("chat", json!({ "saml.assertion.lifespan": "30" }), &[]),
            client("door", Value::Null, &[("user-attribute-nameid", mapper)]),
        ],
    })).await;
    for (id, expected) in [
        (WIKI, ["G-1", "G-3", "5a1e"]),
        ("mail", ["ada@example.com", "", ""]),
        ("chat", ["ada", "bob@former.example", "eve"]),
        ("door", ["7", "", ""]),
    ] {
        for (name, expected) in ["ada", "bob", "eve"].into_iter().zip(expected) {
            assert_eq!(texts(&assertion(&moved, id, name).await, "NameID"), expected, "{id}");
        }
        assert_eq!(moved.report.contains(&format!("{id}: it does not force")), id != WIKI);
    }
    assert_eq!(moved.document["clients"]["mail"]["saml"]["strictNameIdFormat"], true);
    moved.expect_note("chat: ACS URL https://wiki.example.com/* stays refused: has a wildcard");
    assert_eq!(moved.document["clients"]["mail"]["requireVerifiedEmail"], true);
    moved.expect_note("no usable RSA key");
    moved.expect_note("lifespan of assertions");
    for (name, reason) in [("ada", "everyone"), ("eve", "name_id_missing")] {
        let check = Janua::command(["client", "check", "door", name, "--json"]);
        assert_eq!(check.against(&moved.node).run().await.json()["reason"], reason);
    }

    let eve = moved.node.manage(Method::GET, "/users?email=eve@example.com", Value::Null).await;
    let path = format!("/users/{}", eve.data()["users"][0]["id"].as_str().expect("an id"));
    moved.node.manage(Method::PATCH, &path, json!({ "username": "eva" })).await.expect_ok(200);
    assert_eq!(texts(&assertion(&moved, "chat", "eve").await, "NameID"), "eva");
}

#[tokio::test]
async fn the_normalization_of_a_username_does_not_change_its_name_id() {
    let users = [user("eve", json!({ "username": "ｒoot" }))];
    let realm = json!({ "users": users, "clients": [client(WIKI, Value::Null, &[])] });
    let moved = MovedRealm::of(realm).await;
    assert_eq!(texts(&assertion(&moved, WIKI, "eve").await, "NameID"), "ｒoot");
}

#[tokio::test]
async fn an_address_as_username_is_a_name_id_only_if_it_was_one_or_is_verified() {
    let mapper = json!({ "attribute.name": "uid", "user.attribute": "username" });
    let moved = MovedRealm::of(json!({
        "registrationEmailAsUsername": true,
        "users": [user("ada", json!({ "username": "ada@example.com" })), user("kim", json!({ "username": "ｒoot" }))],
        "clients": [client(WIKI, Value::Null, &[("user-property", mapper)])],
    }))
    .await;
    assert_eq!(texts(&assertion(&moved, WIKI, "kim").await, "AttributeValue"), "ｒoot");
    for (email, is_verified) in [("bob@example.com", true), ("eve@example.com", false)] {
        let body = json!({ "email": email, "emailVerified": is_verified });
        moved.node.manage(Method::POST, "/users", body).await.expect_ok(201);
    }
    for (name, expected) in
        [("ada", "ada@example.com"), ("bob", "bob@example.com"), ("eve", ""), ("kim", "ｒoot")]
    {
        assert_eq!(texts(&assertion(&moved, WIKI, name).await, "NameID"), expected);
    }
}

#[tokio::test]
async fn mappers_and_the_default_role_list_become_attributes() {
    let mappers = [
        (
            "user-property",
            json!({ "attribute.name": "urn:mail", "attribute.nameformat": "URI Reference", "user.attribute": "email" }),
        ),
        ("user-attribute", json!({ "attribute.name": "urn:mail", "user.attribute": "aliases" })),
        (
            "group-membership",
            json!({ "attribute.name": "member", "friendly.name": "Teams", "full.path": "true" }),
        ),
        ("hardcode-attribute", json!({ "attribute.name": "plan", "attribute.value": "gold" })),
        ("hardcode-role", json!({ "role": "guest" })),
        ("role-name", json!({ "role": "admin", "new.role.name": "root" })),
        ("javascript", json!({ "attribute.name": "script" })),
    ];
    let moved = MovedRealm::of(json!({
        "users": [user("ada", json!({
            "groups": ["/staff"], "realmRoles": ["admin", "reader"], "clientRoles": { WIKI: ["edit"] },
            "attributes": { "aliases": ["a1", "a2"] },
        }))],
        "clients": [
            client(WIKI, Value::Null, &mappers),
            client("plain", Value::Null, &[]),
            with(client("limited", Value::Null, &mappers[5..]), json!({ "fullScopeAllowed": false })),
            with(client("bare", Value::Null, &[]), json!({ "defaultClientScopes": [] })),
        ],
        "scopeMappings": [{ "client": "limited", "roles": ["reader"] }],
    })).await;
    for (id, expected) in [
        (WIKI, "/staff a1 a2 ada@example.com edit gold guest reader root"),
        ("plain", "admin edit reader"),
        ("limited", "reader"),
        ("bare", ""),
    ] {
        assert_eq!(texts(&assertion(&moved, id, "ada").await, "AttributeValue"), expected);
    }
    let xml = assertion(&moved, WIKI, "ada").await;
    for part in ["Name=\"Role\"", "attrname-format:uri", "FriendlyName=\"Teams\""] {
        assert!(xml.contains(part), "{part}: {xml}");
    }
    moved.expect_note("mapper javascript: its type has no translation");
}

#[tokio::test]
async fn aws_keeps_its_link_and_receives_each_role_also_a_later_one() {
    const AWS: &str = "urn:amazon:webservices";
    let arn = |n| {
        format!(
            "arn:aws:iam::123456789012:role/team-{n:02},arn:aws:iam::123456789012:saml-provider/keycloak"
        )
    };
    let roles = Vec::from_iter((0..22).map(arn));
    let aws = client(AWS, json!({ "saml_idp_initiated_sso_url_name": "aws" }), &[]);
    let moved = MovedRealm::of(json!({
        "roles": { "client": { AWS: Vec::from_iter(roles.iter().map(|name| json!({ "name": name }))) } },
        "users": [user("ada", json!({ "realmRoles": ["staff"], "clientRoles": { AWS: roles } }))],
        "clients": [with(aws, json!({ "fullScopeAllowed": false }))],
    })).await;
    assert_eq!(texts(&assertion(&moved, AWS, "ada").await, "AttributeValue"), roles.join(" "));
    let later = format!("role:client:urn%3Aamazon%3Awebservices:{}", arn(22));
    for line in [&["group", "create", &later][..], &["group", "add", &later, "ada"]] {
        Janua::command(line.iter().copied()).against(&moved.node).run().await.expect_success();
    }
    let values = texts(&assertion(&moved, AWS, "ada").await, "AttributeValue");
    assert_eq!(values, format!("{} {}", roles.join(" "), arn(22)));

    let issuer =
        json!({ "publicUrl": "http://sso.localhost", "issuerPath": "/realms/r", "force": true });
    moved.node.operator(Method::PATCH, "/admin/tenants/default", Some(issuer)).await.expect_ok(200);
    for (name, status) in [("aws", 303), ("other", 400)] {
        let request =
            moved.node.api.request(Method::GET, &format!("/realms/r/protocol/saml/clients/{name}"));
        answer(request.header("Host", "sso.localhost")).await.expect_http(status);
    }
}

#[tokio::test]
async fn a_client_with_only_a_wildcard_keeps_its_mappers_and_has_no_url() {
    let mapper = json!({ "attribute.name": "plan", "attribute.value": "gold" });
    let chat = client("chat", Value::Null, &[("hardcode-attribute", mapper)]);
    let chat = with(chat, json!({ "redirectUris": ["https://wiki.example.com/*"] }));
    let moved =
        MovedRealm::at(Node::start().await, json!({ "clients": [chat] }), &["--keep-wildcards"])
            .await;
    moved.expect_note("open the application, then run `janua client get chat`");
    assert!(assertion(&moved, "chat", "ada").await.contains("gold"));
    let entry = &moved.document["clients"]["chat"];
    assert!(entry["saml"]["acsUrls"] == json!([]) && entry["redirectOrigins"].is_null(), "{entry}");
}

#[tokio::test]
async fn a_client_whose_protection_cannot_move_admits_nobody() {
    let protected = json!({
        "saml.client.signature": "true", "saml.signing.certificate": certificate("sp"),
        "saml.encrypt": "true", "saml.encryption.certificate": certificate("sp"),
    });
    let broken = |id: &str, fields: Value| client(id, with(protected.clone(), fields), &[]);
    let mapper = json!({ "mapper.nameid.format": "unspecified", "user.attribute": "lastName" });
    let moved = MovedRealm::of(json!({ "clients": [
        client("intact", protected.clone(), &[]),
        broken("signed", json!({ "saml.signing.certificate": "AAAA" })),
        broken("encrypted", json!({ "saml.encryption.certificate": certificate("weak") })),
        broken("format", json!({ "saml_name_id_format": "${FORMAT}" })),
        broken("level", json!({ "minimum.acr.value": "gold" })),
        with(broken("flow", Value::Null), json!({ "standardFlowEnabled": false })),
        client("chosen", Value::Null, &[("user-attribute-nameid", mapper.clone())]),
        client("custom", Value::Null, &[("custom-nameid", mapper)]),
    ] }))
    .await;
    let clients = &moved.document["clients"];
    for id in ["signed", "encrypted", "format", "level", "flow", "chosen", "custom"] {
        assert_eq!(clients[id]["access"]["allow"], json!({ "groups": [] }), "{id}");
    }
    assert_eq!(clients["intact"]["access"], json!({ "allow": null }));
    assert_eq!(clients["intact"]["saml"]["requireSignedRequests"], true);
    assert!(clients["intact"]["saml"]["encryptionCertificate"].is_string());
}

#[tokio::test]
async fn the_key_of_the_realm_is_added_once_and_not_in_a_dry_run() {
    let node = Node::start().await;
    node.manage(Method::POST, CERTIFICATES, json!({})).await.expect_ok(201);
    let file = node.directory().join("realm.json");
    fs::write(&file, realm_with_keys().to_string()).unwrap();
    let import = Janua::command(["users", "import", "--from", "keycloak", "--dry-run"]);
    import.and(&file).against(&node).run().await.expect_success();
    assert_eq!(certificates(&node).await, [(false, true)]);
    let first = MovedRealm::at(node, realm_with_keys(), &[]).await;
    let second = MovedRealm::at(first.node, realm_with_keys(), &[]).await;
    assert_eq!(certificates(&second.node).await, [(false, false), (true, true)]);
    assert_eq!((first.report, first.document), (second.report, second.document));
}

#[tokio::test]
async fn the_saml_clients_of_a_tenant_keep_their_certificate() {
    let mut node = Node::start().await;
    let body = json!({ "name": "Chat", "access": { "allow": null }, "saml": { "entityId": "urn:chat", "acsUrls": [ACS] } });
    node.manage(Method::POST, "/clients", body).await.expect_ok(201);
    for _ in 0..2 {
        let moved = MovedRealm::at(node, realm_with_keys(), &[]).await;
        moved.expect_note("SAML certificate is not active");
        node = moved.node;
    }
    assert_eq!(certificates(&node).await, [(false, true), (true, false)]);
}
