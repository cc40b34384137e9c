//! The scopes of the configuration document, and its secrets.

use super::configuration::{DRY_RUN, PUT};
use super::*;

const FORCE: &str = "PUT /tenant/configuration?force=true&allowDelete=true";

/// The places of the secrets in [`document`].
const SECRETS: [&str; 10] = [
    "/settings/oauth/google/clientSecret",
    "/settings/mail/smtpUrl",
    "/settings/mail/secret",
    "/settings/sms/secret",
    "/clients/app/secret",
    "/webhooks/crm/secret",
    "/hooks/password/secret",
    "/apiKeys/ci/key",
    "/webhooks/crm/headers/Authorization",
    "/ldapConnections/corp/bindPassword",
];

/// A document with every section and every kind of secret. Each secret contains `word`.
fn document(word: &str) -> Value {
    let secret = format!("jsk_{word}-0123456789-0123456789-0123456789");
    let ldap = json!({
        "preset": "openLdap", "urls": ["ldaps://dc.invalid"], "users": { "baseDn": "o=c" },
        "bindDn": "cn=janua", "bindPassword": secret, "enabled": false,
    });
    let webhook = json!({
        "url": "https://crm.invalid/", "events": ["user.deleted"],
        "secret": secret, "headers": { "Authorization": secret },
    });
    json!({
        "source": "git",
        "groups": { "staff": {} },
        "permissions": { "projects:read": { "name": "Read" } },
        "roles": { "clerk": { "name": "Clerk" } },
        "resourceServers": { "api": { "identifier": "https://api.example" } },
        "trustedIssuers": { "ci": { "issuer": "https://8.8.8.8" } },
        "texts": { "de": { "texts": { "sign_in": "Herein" } } },
        "settings": {
            "oauth": { "google": { "clientId": "id", "clientSecret": secret } },
            "mail": { "smtpUrl": format!("smtps://janua:{secret}@mail.invalid"), "secret": secret },
            "sms": { "webhookUrl": "https://sms.invalid/", "secret": secret },
        },
        "clients": { "app": { "name": "App", "redirectUris": ["https://app.example/"], "secret": secret } },
        "ldapConnections": { "corp": ldap },
        "webhooks": { "crm": webhook },
        "hooks": { "password": { "url": "https://hooks.invalid/", "enabled": false, "secret": secret } },
        "apiKeys": { "ci": { "type": "secret", "scopes": ["tenant:write"], "key": secret } },
    })
}

impl Product {
    /// Returns the id of the only entry of a list that the document manages.
    async fn managed_id(&self, path: &str, list: &str) -> String {
        let all = self.get(path).await;
        text(
            &all[list].as_array().unwrap().iter().find(|one| one["managedBy"] == "git").unwrap()["id"],
        )
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn tenant_write_applies_every_section_but_creates_no_key_with_more_scopes() {
    let product = Product::new().await;
    let key = product.key_with(&["tenant:write"]).await;
    let plan = data(product.send(&key, PUT, document("first")).await)["changes"].to_string();
    for section in &product.server.app.sections {
        assert!(plan.contains(&format!("\"{}.", section.outline.name)), "{}", section.outline.name);
    }
    let stronger = json!({ "type": "secret", "scopes": ["users:write"] });
    let with_key = |name: &str, fields: &Value| {
        let mut document = document("first");
        document["apiKeys"][name] = fields.clone();
        document
    };
    product.must(PUT, with_key("other", &stronger)).await;
    data(product.send(&key, PUT, with_key("other", &stronger)).await);

    let mut chosen = stronger.clone();
    chosen["key"] = document("chosen")["apiKeys"]["ci"]["key"].take();
    for (name, fields) in [("new", &stronger), ("ci", &stronger), ("other", &chosen)] {
        let refused = product.send(&key, FORCE, with_key(name, fields)).await;
        refused.expect_error(403, "insufficient_permissions");
    }
    data(product.send(&key, FORCE, json!({ "source": "git" })).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn tenant_read_exports_and_plans_but_compares_no_secret() {
    let product = Product::new().await;
    product.must(PUT, document("right")).await;
    let reader = product.key_with(&["tenant:read"]).await;
    let writer = product.key_with(&["tenant:write"]).await;
    let export = data(product.send(&reader, "GET /tenant/configuration", Value::Null).await);
    assert_eq!(export, product.get("/tenant/configuration").await);
    assert!(export["hooks"].is_object() && !export.to_string().contains("jsk_"), "{export}");

    let right = data(product.send(&reader, DRY_RUN, document("right")).await);
    for place in SECRETS {
        let mut guess = document("right");
        *guess.pointer_mut(place).unwrap() = document("wrong").pointer(place).unwrap().clone();
        assert_eq!(data(product.send(&reader, DRY_RUN, guess.clone()).await), right, "{place}");
        assert_ne!(data(product.send(&writer, DRY_RUN, guess).await), right, "{place}");
    }
    let other = product.key_with(&["users:*", "groups:*"]).await;
    for (key, line) in [(&reader, PUT), (&other, DRY_RUN)] {
        let refused = product.send(key, line, document("right")).await;
        refused.expect_error(403, "insufficient_permissions");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn force_restores_no_rotated_secret() {
    let product = Product::new().await;
    product.must(PUT, document("leaked")).await;
    let mut rotated = document("leaked");
    let webhook = product.managed_id("/webhooks", "webhooks").await;
    let key = product.managed_id("/api-keys", "apiKeys").await;
    for (path, place) in [
        ("/clients/app/rotate-secret", "/clients/app/secret"),
        ("/hooks/password/rotate-secret", "/hooks/password/secret"),
        (&format!("/webhooks/{webhook}/rotate-secret"), "/webhooks/crm/secret"),
        (&format!("/api-keys/{key}/rotate"), "/apiKeys/ci/key"),
    ] {
        let response = product.must(&format!("POST {path}"), json!({})).await;
        *rotated.pointer_mut(place).unwrap() = response[place.rsplit('/').next().unwrap()].clone();
    }
    let plan = product.must(FORCE, document("leaked")).await;
    let changes = plan["changes"].as_array().unwrap();
    assert!(changes.len() == 4 && changes.iter().all(|one| one["skipped"] == true), "{plan}");
    assert_eq!(product.must(DRY_RUN, rotated).await["changes"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_was_revoked_before_any_document_cannot_be_given_again() {
    let product = Product::new().await;
    let fields = json!({ "name": "ci", "type": "secret", "scopes": ["users:read"] });
    let created = product.must("POST /api-keys", fields.clone()).await;
    product.must(&format!("DELETE /api-keys/{}", text(&created["id"])), Value::Null).await;
    let mut document = json!({ "apiKeys": { "ci": fields } });
    document["apiKeys"]["ci"]["key"] = created["key"].clone();
    let refused = product.call(FORCE, document).await;
    refused.expect_error(400, "validation_error");
    assert!(refused.json().to_string().contains("was revoked"), "{refused:?}");
    let request = product.send(created["key"].as_str().unwrap(), "GET /users", Value::Null);
    request.await.expect_error(401, "invalid_token");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_older_document_restores_no_replaced_secret() {
    let product = Product::new().await;
    for section in ["apiKeys", "clients", "webhooks", "hooks"] {
        let version = |word: &str, revision: u64| {
            let mut all = document(&format!("{section}-{word}"));
            // Headers belong to another server, and would return.
            all["webhooks"]["crm"]["headers"] = json!({});
            json!({ "source": section, "revision": revision, section: all[section] })
        };
        product.must(PUT, version("old", 1)).await;
        product.must(PUT, version("new", 2)).await;
        let plan = product.must(FORCE, version("old", 3)).await;
        assert_eq!(plan["changes"][0]["skipped"], true, "{plan}");
        assert_eq!(product.must(DRY_RUN, version("new", 3)).await["changes"], json!([]));

        product.must(FORCE, json!({ "source": section, "revision": 3 })).await;
        product.call(FORCE, version("old", 4)).await.expect_error(400, "validation_error");
        product.must(PUT, version("next", 4)).await;
    }
    for (word, status) in [("old", 401), ("new", 401), ("next", 200)] {
        let key = text(&document(&format!("apiKeys-{word}"))["apiKeys"]["ci"]["key"]);
        assert_eq!(product.send(&key, DRY_RUN, json!({})).await.status, status, "{word}");
    }
}
