//! A preview names what a change would end, and changes nothing.

use super::*;

impl Product {
    async fn preview(&self, mut change: Value) -> Value {
        change["organizationId"] = self.acme.as_str().into();
        self.must("POST /tenant/previews", change).await
    }

    /// Makes Bob an administrator who has invited Carol and created a key.
    async fn with_author() -> Self {
        let product = Self::new().await;
        let settings = json!({ "settings": { "accessKeys": { "enabled": true } } });
        product.must("PATCH /tenant", settings).await;
        let bob = &product.bob;
        product.must(&format!("POST ~/members/{}/role", bob.id), json!({ "role": "admin" })).await;
        let invitation = json!({ "email": "carol@example.com", "role": "member" });
        data(product.send(&bob.token, "POST ~/invites", invitation).await);
        let key = json!({ "name": "Deployment", "role": "viewer" });
        data(product.send(&bob.token, "POST ~/access-keys", key).await);
        product
    }

    async fn create_role(&self, name: &str) -> TestResponse {
        let request = Request::post("/roles").header("x-api-key", &self.server.secret);
        let role = json!({ "name": name, "permissions": ["content:write"] });
        self.server.send(request.header("x-organization-id", &self.acme), &role).await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_removal_and_the_demotion_of_a_member_name_their_invitations_and_keys() {
    let product = Product::with_author().await;
    let bob = &product.bob.id;
    let removal = product.preview(json!({ "change": "remove_member", "userId": bob })).await;
    let demotion = json!({ "change": "set_member_role", "userId": bob, "role": "viewer" });
    let demotion = product.preview(demotion).await;
    let suspension = product.get(&format!("/users/{bob}/preview?change=suspend")).await;
    for preview in [&removal, &demotion, &suspension] {
        assert_eq!(preview["invitations"], json!(["carol@example.com"]));
        assert_eq!(preview["accessKeys"], json!(["Deployment"]));
    }
    let lost =
        json!([{ "name": "bob@example.com", "before": ["Administrator"], "after": ["Viewer"] }]);
    assert_eq!(demotion["demotions"], lost);
    assert_eq!(product.column("~/invites", "invites", "email").await, json!(["carol@example.com"]));
    assert_eq!(product.column("~/members", "members", "role").await, json!(["owner", "admin"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_deletion_of_a_role_names_its_keys_and_members() {
    let product = Product::with_author().await;
    let own = text(&data(product.create_role("Editor").await)["id"]);
    let shared = json!({ "key": "clerk", "name": "Clerk", "permissions": ["content:write"] });
    product.must("POST /tenant/roles", shared).await;
    for (role, name) in [(own.as_str(), "Editor"), ("clerk", "Clerk")] {
        let bob = &product.bob.id;
        product.must(&format!("POST ~/members/{bob}/role"), json!({ "role": role })).await;
        product.must("POST ~/access-keys", json!({ "name": name, "role": role })).await;
        let preview = product.preview(json!({ "change": "delete_role", "role": role })).await;
        assert_eq!(preview["accessKeys"], json!([name]));
        let lost = json!([{ "name": "bob@example.com", "before": [name], "after": ["Viewer"] }]);
        assert_eq!(preview["demotions"], lost);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_first_mapping_names_the_provisioned_members_who_lose_rights() {
    let product = Product::with_author().await;
    user_support::provision_bob(&product, true).await;
    let mapping = json!({ "change": "set_role_mapping", "groups": { "IT": "admin" } });
    let preview = product.preview(mapping).await;
    let lost =
        json!([{ "name": "bob@example.com", "before": ["Administrator"], "after": ["Member"] }]);
    assert_eq!(preview["demotions"], lost);
    assert_eq!(preview["invitations"], json!(["carol@example.com"]));
    assert_eq!(product.get("~/role-mapping").await["groups"], json!({}));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_deletion_of_an_account_names_its_organization_or_the_rule_that_refuses_it() {
    let product = Product::new().await;
    let preview = format!("GET /users/{}/preview?change=delete", product.alice.id);
    product.call(&preview, Value::Null).await.expect_error(409, "last_owner");
    product.must(&format!("DELETE ~/members/{}", product.bob.id), json!({})).await;
    assert_eq!(product.must(&preview, Value::Null).await["organizations"], json!(["Acme"]));
    assert_eq!(product.get("~").await["name"], "Acme");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reset_names_a_pending_change_of_the_address() {
    let product = Product::new().await;
    let preview = format!("/users/{}/preview?change=reset", product.bob.id);
    assert_eq!(product.get(&preview).await["endsEmailChange"], false);
    let change = json!({ "email": "robert@example.com", "password": crate::test_server::PASSWORD });
    data(product.send(&product.bob.token, "PUT /users/me", change).await);
    assert_eq!(product.get(&preview).await["endsEmailChange"], true);
}

#[tokio::test(flavor = "multi_thread")]
async fn two_roles_of_an_organization_cannot_have_one_name() {
    let product = Product::new().await;
    data(product.create_role("Editor").await);
    product.create_role(" editor").await.expect_error(409, "role_name_reserved");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_cannot_transfer_the_organization_to_themselves() {
    let product = Product::new().await;
    let alice = &product.alice;
    let transfer = product.send(&alice.token, "POST ~/transfer", json!({ "userId": alice.id }));
    transfer.await.expect_error(400, "validation_error");
}
