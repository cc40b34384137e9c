//! One configuration in several tenants, which their keys select.

use super::configuration::{DRY_RUN, PUT};
use super::*;

/// Two WebP files of one pixel, in Base64.
const IMAGES: [&str; 2] = [
    "UklGRhoAAABXRUJQVlA4TA0AAAAvAAAAEAcQERGIiP4HAA==",
    "UklGRiIAAABXRUJQVlA4IBYAAAAwAQCdASoBAAEADsD+JaQAA3AAAAAA",
];

const EXPORT: &str = "GET /tenant/configuration";

/// Creates the tenant `staging`, and returns its secret key.
async fn create_staging(product: &Product) -> String {
    let tenant = json!({ "id": "staging", "slug": "stage" });
    let created = product.send(&product.server.operator, "POST /admin/tenants", tenant).await;
    text(&data(created)["secretKey"])
}

fn with_logo(url: &str) -> Value {
    json!({ "settings": { "branding": { "logoUrl": url } } })
}

fn data_url(image: &str) -> String {
    format!("data:image/webp;base64,{image}")
}

#[tokio::test(flavor = "multi_thread")]
async fn the_key_of_an_application_selects_its_tenant() {
    let product = Product::new().await;
    let staging = create_staging(&product).await;
    let shop = json!({ "name": "Shop", "sdk": { "origin": "https://shop.example.com" } });
    let key = text(&data(product.send(&staging, "POST /clients", shop).await)["secretKey"]);
    let tenant = data(product.send(&key, "GET /auth/tenant", Value::Null).await);
    assert_eq!(tenant["id"], "staging");
    assert_eq!(product.get("/auth/tenant").await["id"], "default");
    assert_eq!(product.send(&format!("{key}x"), "GET /auth/tenant", Value::Null).await.status, 401);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_carries_the_logo_and_the_deleted_permissions_to_another_tenant() {
    let product = Product::new().await;
    let uploaded = product.must("PUT /tenant/logos/light", json!({ "image": IMAGES[0] })).await;
    let foreign = "https://other.example/tenants/default/logos/light";
    let branding = json!({ "logoUrl": uploaded["url"], "faviconUrl": uploaded["url"], "darkLogoUrl": foreign });
    product.must("PATCH /tenant", json!({ "settings": { "branding": branding } })).await;
    for id in ["billing:read", "campaigns:read"] {
        product.must(&format!("DELETE /permissions/{id}"), Value::Null).await;
    }
    product.must("POST /permissions", json!({ "id": "billing:read", "name": "Invoices" })).await;

    let mut export = product.must(EXPORT, Value::Null).await;
    let image = data_url(IMAGES[0]);
    let branding = json!({ "logoUrl": image, "faviconUrl": image, "darkLogoUrl": foreign });
    assert_eq!(export["settings"]["branding"], branding);
    export["tenant"] = json!("stage");

    let key = create_staging(&product).await;
    let staging =
        async |line: &str, body: &Value| data(product.send(&key, line, body.clone()).await);
    let logo = async || product.send(&key, "GET /tenants/staging/logos/light", Value::Null).await;
    staging(DRY_RUN, &export).await;
    assert_eq!(logo().await.status, 404);
    staging(PUT, &export).await;
    assert_eq!(logo().await.status, 200);
    assert_eq!(staging(PUT, &export).await["changes"], json!([]));
    assert_eq!(staging(EXPORT, &Value::Null).await, export);
    let url = text(&staging("GET /tenant", &Value::Null).await["settings"]["branding"]["logoUrl"]);
    assert!(url.contains("/tenants/staging/logos/light?v="), "{url}");
    let permissions = staging("GET /permissions", &Value::Null).await.to_string();
    assert!(permissions.contains("Invoices") && !permissions.contains("campaigns:read"));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_its_document_changes_a_managed_logo() {
    let product = Product::new().await;
    for image in IMAGES {
        let plan = product.must(PUT, with_logo(&data_url(image))).await;
        assert_eq!(plan["changes"][0]["fields"], json!(["branding.logoUrl"]));
    }
    let upload = json!({ "image": IMAGES[0] });
    let mut other = with_logo(&data_url(IMAGES[0]));
    other["source"] = json!("other");
    for (line, body) in [
        ("PUT /tenant/logos/light", upload.clone()),
        ("DELETE /tenant/logos/light", Value::Null),
        (PUT, other),
    ] {
        product.call(line, body).await.expect_error(409, "managed_resource");
    }
    product.must(PUT, json!({})).await;
    product.must("PUT /tenant/logos/light", upload).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_document_has_no_other_file_and_deletes_no_other_permission() {
    let product = Product::new().await;
    product.must("POST /permissions", json!({ "id": "projects:read", "name": "Read" })).await;
    for document in [
        with_logo("data:image/png;base64,PHN2Zy8+"),
        with_logo("data:image/svg+xml,<svg/>"),
        with_logo(&(data_url(IMAGES[1]) + &"eHh4".repeat(44_000))),
        json!({ "deletedPermissions": ["users:read"] }),
        json!({ "deletedPermissions": ["projects:read"] }),
        json!({ "deletedPermissions": ["billing:*"] }),
    ] {
        product.call(PUT, document).await.expect_error(400, "validation_error");
    }
}
