//! Proofs and resets by directories and connections.

use janua_tests::customers::Customer;
use janua_tests::issuer::Issuer;

use super::*;
use crate::scim::ScimClient;

/// An organization with the domain `example.com`. Its unverified founder has set up a connection and a directory.
struct Company {
    node: Node,
    customer: Customer,
    issuer: Issuer,
    connection: String,
    directory: ScimClient,
}

impl Company {
    /// The issuer is also the tenant's provider `staff`.
    async fn start() -> Self {
        let issuer = Issuer::start().await;
        let setup = Node::with("outbound.allow_private_addresses", true);
        let node = issuer.known_as("staff", setup).start().await;
        node.configure(json!({ "redirectUrls": [PAGE] })).await;
        let customer = Customer::create(&node, "acme").await;
        node.verifies_domain(&customer.id, "example.com").await;
        let connection = customer.connect(&issuer, json!({})).await.text_of("id");
        let directory = issue_token(&node, &customer).await;
        Self { node, customer, issuer, connection, directory }
    }

    async fn sign_in(&self, provider: &str, subject: &str, email: &str) -> Response {
        let claims = json!({ "sub": subject, "email": email, "email_verified": true });
        let (path, body) = self.issuer.callback(&self.node.api, provider, &claims).await;
        self.node.api.post(&path, body).await
    }

    async fn is_enabled(&self, organization: &Customer, connection: &str) -> bool {
        let path = format!("/organizations/{}/connections/{connection}", organization.id);
        let shown = self.node.manage(Method::GET, &path, Value::Null).await.expect_ok(200);
        shown.data()["enabled"].as_bool().expect("a flag")
    }
}

async fn issue_token(node: &Node, customer: &Customer) -> ScimClient {
    let issued = customer.send(Method::POST, "/scim/token", json!({})).await.expect_ok(201);
    ScimClient { api: node.api.clone(), token: issued.text_of("token") }
}

fn tenant_directory(node: &Node) -> ScimClient {
    ScimClient { api: node.api.clone(), token: node.keys().secret }
}

/// Creates or adopts a user; returns the id.
async fn provision(directory: &ScimClient, email: &str) -> String {
    let created = directory.post("/Users", json!({ "userName": email })).await.expect_status(201);
    created.body["id"].as_str().expect("an id").into()
}

async fn replace(directory: &ScimClient, user: &str, path: &str, value: &str) -> Response {
    let operations = json!([{ "op": "replace", "path": path, "value": value }]);
    directory.patch(&format!("/Users/{user}"), operations).await
}

#[tokio::test]
async fn the_first_single_sign_on_of_a_founder_spares_only_its_connection() {
    let acme = Company::start().await;
    let founder = &acme.customer.owner;
    let other = acme.customer.connect(&Issuer::start().await, json!({})).await.text_of("id");
    acme.node.set_verified(founder, false).await;
    acme.sign_in(&acme.connection, "founder", &founder.email).await.expect_ok(200);

    replace(&acme.directory, &founder.id, "password", NEW_PASSWORD).await.expect_status(401);
    assert!(!acme.is_enabled(&acme.customer, &other).await);
    acme.sign_in(&acme.connection, "colleague", "colleague@example.com").await.expect_ok(200);
}

#[tokio::test]
async fn a_directory_that_resets_a_founder_spares_only_its_token() {
    let acme = Company::start().await;
    let second = issue_token(&acme.node, &acme.customer).await;
    acme.node.set_verified(&acme.customer.owner, false).await;
    acme.directory.get("/Users").await.expect_status(200);
    replace(&second, &acme.customer.owner.id, "password", NEW_PASSWORD).await.expect_status(200);

    second.get("/Users").await.expect_status(200);
    acme.directory.get("/Users").await.expect_status(401);
    assert!(!acme.is_enabled(&acme.customer, &acme.connection).await);
}

#[tokio::test]
async fn a_user_of_the_tenant_s_directory_signs_in_with_the_tenant_s_provider() {
    let acme = Company::start().await;
    let id = provision(&tenant_directory(&acme.node), "ada@staff.example").await;
    let login = acme.sign_in("staff", "ada", "ada@staff.example").await.expect_ok(200);
    assert_eq!(login.data()["user"]["id"], id);
}

#[tokio::test]
async fn a_directory_verifies_and_resets_by_a_new_address_or_password_and_not_by_a_repetition() {
    let Company { node, customer, directory, .. } = &Company::start().await;
    for (name, directory) in [("company", directory), ("tenant", &tenant_directory(node))] {
        let moved = format!("moved-{name}@example.com");
        for (path, new) in [("emails.value", moved.as_str()), ("password", NEW_PASSWORD)] {
            let user = node.register(&format!("{name}-{path}")).await;
            let (mut passkey, _) = user.session.register_passkey().await;
            node.adds_member(&customer.id, &user, "member").await;
            let same = json!({ "userName": user.email, "emails": [{ "value": user.email }], "password": PASSWORD });
            directory.put(&format!("/Users/{}", user.id), same).await.expect_status(200);
            assert_eq!(user.session.me().await.expect_ok(200).data()["emailVerified"], false);

            replace(directory, &user.id, path, new).await.expect_status(200);
            assert_eq!(account(node, &user.id).await["emailVerified"], true, "{name} {path}");
            log_in_with_passkey(node, &mut passkey).await.expect_error(401, "invalid_credentials");
        }
    }
}

#[tokio::test]
async fn a_deleted_employee_with_a_second_organization_leaves_the_account_to_her_successor() {
    let acme = Company::start().await;
    let node = &acme.node;
    let email = "sales@example.com";
    let owner = node.register_verified("private").await;
    let undo = change_address(node, &owner, email).await;
    let (mut passkey, _) = owner.session.register_passkey().await;
    let id = owner.session.creates_organization("Club").await;
    let club = Customer { id, domain: "club.example".into(), owner };
    let club_connection = club.connect(&acme.issuer, json!({})).await.text_of("id");
    let club_directory = issue_token(node, &club).await;
    let id = provision(&acme.directory, email).await;
    acme.sign_in(&acme.connection, "employee", email).await.expect_ok(200);

    acme.directory.delete(&format!("/Users/{id}")).await.expect_status(204);
    node.api.post("/auth/verify-email", undo).await.expect_error(401, "invalid_token");
    assert_eq!(provision(&acme.directory, email).await, id);
    node.api.login(email, PASSWORD).await.expect_error(401, "invalid_credentials");
    log_in_with_passkey(node, &mut passkey).await.expect_error(401, "invalid_credentials");
    club_directory.get("/Users").await.expect_status(401);
    assert!(acme.is_enabled(&club, &club_connection).await);
    let successor = async || acme.sign_in(&acme.connection, "successor", email).await;
    assert_eq!(successor().await.expect_ok(200).data()["mfaMethods"], json!(["passkey"]));
    node.manage(Method::DELETE, &format!("/users/{id}/mfa"), Value::Null).await.expect_ok(200);
    Session::of(&node.api, successor().await.data()).expect_active().await;
}

#[tokio::test]
async fn a_deletion_by_a_directory_removes_no_authenticator_app() {
    let acme = Company::start().await;
    let user = acme.node.register_verified("ada").await;
    user.session.creates_organization("Club").await;
    user.enrol_app().await;
    provision(&acme.directory, &user.email).await;
    acme.directory.delete(&format!("/Users/{}", user.id)).await.expect_status(204);

    let shown = account(&acme.node, &user.id).await;
    assert_eq!(shown["hasPassword"], false);
    assert_eq!(shown["mfaEnabled"], true);
}

#[tokio::test]
async fn a_rename_deletes_an_unclaimed_account_unless_it_is_suspended_or_in_an_organization() {
    let Company { node, customer, directory, .. } = &Company::start().await;
    let verified = node.register_verified("verified").await;
    let suspended = node.register("suspended").await;
    let path = format!("/users/{}/suspend", suspended.id);
    node.manage(Method::POST, &path, json!({})).await.expect_ok(200);
    for (name, directory) in [("company", directory), ("tenant", &tenant_directory(node))] {
        let id = provision(directory, &format!("{name}@example.com")).await;
        let path = format!("/Users/{id}");
        for holder in [&verified, &suspended, &customer.owner] {
            directory.put(&path, json!({ "userName": holder.email })).await.expect_status(409);
        }
        let stranger = node.register(&format!("new-{name}")).await;
        directory.put(&path, json!({ "userName": stranger.email })).await.expect_status(200);
        assert_eq!(account(node, &id).await["email"], stranger.email);
        stranger.session.me().await.expect_http(401);
    }
}
