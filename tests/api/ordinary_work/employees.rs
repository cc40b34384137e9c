//! Employees who join, leave, return, and change their name, password or role.

use janua_tests::users::PASSWORD;

use super::*;
use crate::scim::ENTERPRISE;

fn ada() -> Person {
    Person::new("Ada", "ada@acme.example")
}

/// Registers an account by oneself, and verifies its address if `confirms`. Returns its id and its session.
async fn register(node: &Node, email: &str, confirms: bool) -> (String, Session) {
    let registered = node.api.registration(email, PASSWORD).await.expect_ok(201);
    let session = Session::of(&node.api, registered.data());
    if confirms {
        confirm(node, &session, email).await;
    }
    (registered.text_of("user.id"), session)
}

async fn confirm(node: &Node, session: &Session, email: &str) {
    let link = json!({ "token": node.mail_to(email).await.token() });
    session.post("/auth/verify-email", link).await.expect_ok(200);
}

#[tokio::test]
async fn okta_rehires_an_employee_who_finds_her_account_and_her_role() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let ada = ada();
    let id = acme.okta().assign(&ada).await;
    acme.map_roles(json!({ "IT": "admin" })).await;
    acme.okta().push_group("IT", &id).await;
    let session = acme.sign_in(&ada, &id).await;

    acme.okta().patch(&id, json!({ "active": false })).await;
    acme.try_sign_in(&ada).await.expect_error(403, "account_suspended");
    assert_eq!(acme.okta().assign(&ada).await, id);
    session.expect_revoked().await;
    assert_eq!(acme.role_in(&acme.sign_in(&ada, &id).await).await, "admin");
    assert_eq!(accounts(&node).await, ["ada@acme.example"]);
}

#[tokio::test]
async fn entra_restores_an_employee_from_the_recycle_bin() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let ada = ada();
    let id = acme.entra().assign(&ada).await;
    let session = acme.sign_in(&ada, &id).await;

    acme.entra().delete_softly(&id, &ada).await;
    session.expect_revoked().await;
    acme.try_sign_in(&ada).await.expect_error(403, "account_suspended");
    acme.entra().restore(&id, &ada).await;
    acme.sign_in(&ada, &id).await;
    assert_eq!(accounts(&node).await, ["ada@acme.example"]);
}

#[tokio::test]
async fn an_employee_marries_and_keeps_her_account_whether_okta_or_her_login_is_first() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    for (name, is_login_first) in [("ada", false), ("grace", true)] {
        let single = Person::new(name, &format!("{name}@acme.example"));
        let id = acme.okta().assign(&single).await;
        let session = acme.sign_in(&single, &id).await;

        let email = format!("{name}.king@acme.example");
        let married = Person { last_name: "King".into(), email, ..single };
        if is_login_first {
            acme.sign_in(&married, &id).await;
        }
        acme.okta().update(&id, &married).await.expect_status(200);
        let me = session.me().await.expect_ok(200);
        assert_eq!([me.text_of("email"), me.text_of("lastName")], [&married.email, "King"]);
        acme.sign_in(&married, &id).await;
    }
    assert_eq!(accounts(&node).await, ["ada.king@acme.example", "grace.king@acme.example"]);
}

#[tokio::test]
async fn two_employees_swap_their_addresses_and_each_keeps_their_own_account() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let ada = ada();
    let bob = Person::new("Bob", "bob@acme.example");
    let ada_id = acme.okta().assign(&ada).await;
    let bob_id = acme.okta().assign(&bob).await;
    acme.sign_in(&ada, &ada_id).await;
    acme.sign_in(&bob, &bob_id).await;

    let (ada, bob) = (ada.at(&bob.email), bob.at(&ada.email));
    acme.okta().update(&ada_id, &ada).await.expect_scim_error(409, "uniqueness");
    for (id, person) in [(&ada_id, &ada.at("spare@acme.example")), (&bob_id, &bob), (&ada_id, &ada)]
    {
        acme.okta().update(id, person).await.expect_status(200);
    }
    acme.sign_in(&ada, &ada_id).await;
    acme.sign_in(&bob, &bob_id).await;
    assert_eq!(accounts(&node).await, ["ada@acme.example", "bob@acme.example"]);
}

#[tokio::test]
async fn a_new_employee_receives_the_address_that_okta_has_taken_from_a_former_one() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let former = ada();
    let former_id = acme.okta().assign(&former).await;
    acme.sign_in(&former, &former_id).await;
    acme.okta().patch(&former_id, json!({ "active": false })).await;
    let new = Person::new("Adam", &former.email);
    let former = former.at("ada.left@acme.example");
    acme.okta().update(&former_id, &former).await.expect_status(200);

    let id = acme.okta().assign(&new).await;
    assert_ne!(id, former_id);
    acme.sign_in(&new, &id).await;
    acme.try_sign_in(&former).await.expect_error(403, "account_suspended");
    assert_eq!(accounts(&node).await, ["ada.left@acme.example", "ada@acme.example"]);
}

#[tokio::test]
async fn a_new_employee_receives_the_address_of_a_former_one_when_entra_has_deleted_her() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let former = ada();
    let former_id = acme.entra().assign(&former).await;
    acme.sign_in(&former, &former_id).await;
    acme.entra().delete_softly(&former_id, &former).await;

    // The account in the recycle bin keeps its address, and is not given away.
    let new = Person::new("Adam", &former.email);
    acme.entra().create(&new).await.expect_scim_error(409, "uniqueness");
    acme.entra().delete(&former_id).await;
    let id = acme.entra().assign(&new).await;
    assert_ne!(id, former_id);
    acme.sign_in(&new, &id).await;
    assert_eq!(accounts(&node).await, ["ada@acme.example"]);
}

#[tokio::test]
async fn a_contractor_becomes_an_employee_and_keeps_her_account() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let contractor = Person::new("Ada", "ada@freelance.example");
    let (id, session) = register(&node, &contractor.email, true).await;
    let invitation =
        json!({ "token": node.invites(&acme.customer.id, &contractor.email, "viewer").await });
    session.post("/organizations/invites/accept", invitation).await.expect_ok(200);
    assert_eq!(acme.entra().assign(&contractor).await, id);

    // Only she can move her account into the domain.
    let employee = contractor.at("ada@acme.example");
    acme.entra().rename(&id, &employee).await;
    assert_eq!(accounts(&node).await, ["ada@freelance.example"]);
    session.put("/users/me", json!({ "email": employee.email })).await.expect_ok(200);
    confirm(&node, &session, &employee.email).await;

    assert_eq!(acme.role_in(&acme.sign_in(&employee, &id).await).await, "viewer");
    assert_eq!(accounts(&node).await, ["ada@acme.example"]);
    acme.entra().disable(&id).await;
    session.expect_revoked().await;
}

#[tokio::test]
async fn an_employee_who_had_registered_before_okta_came_keeps_her_password_and_her_session() {
    let node = start_node().await;
    let ada = ada();
    let (id, session) = register(&node, &ada.email, true).await;
    let own = format!("/organizations/{}", session.creates_organization("Side project").await);

    let acme = Company::create(&node, "acme").await;
    assert_eq!(acme.okta().assign(&ada).await, id);
    assert_eq!(acme.role_in(&session).await, "member");
    node.api.login(&ada.email, PASSWORD).await.expect_ok(200);
    acme.sign_in(&ada, &id).await.get(&own).await.expect_ok(200);
    assert_eq!(accounts(&node).await, ["ada@acme.example"]);
}

#[tokio::test]
async fn an_employee_receives_her_account_although_a_stranger_had_registered_her_address() {
    let node = start_node().await;
    let ada = ada();
    let (id, stranger) = register(&node, &ada.email, false).await;

    let acme = Company::create(&node, "acme").await;
    assert_eq!(acme.entra().assign(&ada).await, id);
    stranger.expect_revoked().await;
    node.api.login(&ada.email, PASSWORD).await.expect_error(401, "invalid_credentials");
    acme.sign_in(&ada, &id).await;
    assert_eq!(accounts(&node).await, ["ada@acme.example"]);
}

#[tokio::test]
async fn okta_synchronizes_a_password_that_later_updates_leave_alone() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let ada = ada();
    let id = acme.okta().assign(&ada).await;
    acme.okta().patch(&id, json!({ "password": PASSWORD })).await;
    let login = node.api.login(&ada.email, PASSWORD).await.expect_ok(200);
    let session = Session::of(&node.api, login.data());

    let ada = Person { last_name: "King".into(), ..ada };
    acme.okta().update(&id, &ada).await.expect_status(200);
    session.me().await.expect_ok(200);
    node.api.login(&ada.email, PASSWORD).await.expect_ok(200);

    acme.okta().patch(&id, json!({ "password": "A-second-river-41!" })).await;
    session.expect_revoked().await;
    node.api.login(&ada.email, PASSWORD).await.expect_error(401, "invalid_credentials");
    node.api.login(&ada.email, "A-second-river-41!").await.expect_ok(200);
}

#[tokio::test]
async fn entra_moves_an_employee_to_another_department_and_her_role_follows_her_groups() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let ada = ada();
    acme.map_roles(json!({ "IT": "admin", "Sales": "member" })).await;
    let entra = acme.entra();
    let id = entra.assign(&ada).await;
    let manager = entra.assign(&Person::new("Bob", "bob@acme.example")).await;
    let sales = entra.create_group("Sales", "1").await;
    let it = entra.create_group("IT", "2").await;
    entra.change_members(&sales, "Add", &id).await;
    let session = acme.sign_in(&ada, &id).await;
    assert_eq!(acme.role_in(&session).await, "member");

    entra.patch(&id, "Replace", &[(&format!("{ENTERPRISE}:department"), "IT")]).await;
    let shown = entra.patch(&id, "Add", &[(&format!("{ENTERPRISE}:manager"), &manager)]).await;
    let expected =
        json!({ "department": "IT", "employeeNumber": "0042", "manager": { "value": manager } });
    assert_eq!(shown[ENTERPRISE], expected);
    entra.change_members(&it, "Add", &id).await;
    entra.change_members(&sales, "Remove", &id).await;
    assert_eq!(acme.role_in(&session).await, "admin");
    assert_eq!(acme.role_in(&acme.sign_in(&ada, &id).await).await, "admin");
    entra.change_members(&it, "Remove", &id).await;
    assert_eq!(acme.role_in(&session).await, "viewer");
}

#[tokio::test]
async fn a_group_that_is_mapped_by_its_object_id_keeps_its_role_when_entra_renames_it() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let ada = ada();
    let object_id = "8aa1a0c0-c4c3-4bc0-b4a5-2ef676900159";
    acme.map_roles(json!({ object_id: "admin" })).await;
    let id = acme.entra().assign(&ada).await;
    let group = acme.entra().create_group("IT", object_id).await;
    acme.entra().change_members(&group, "Add", &id).await;
    acme.entra().rename_group(&group, "Platform").await;
    assert_eq!(acme.role_in(&acme.sign_in(&ada, &id).await).await, "admin");
}

#[tokio::test]
async fn a_group_that_okta_renames_keeps_its_members_and_gives_the_role_of_its_new_name() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let ada = ada();
    acme.map_roles(json!({ "Interns": "member", "Leads": "admin" })).await;
    let id = acme.okta().assign(&ada).await;
    let group = acme.okta().push_group("Interns", &id).await;
    let session = acme.sign_in(&ada, &id).await;
    assert_eq!(acme.role_in(&session).await, "member");

    acme.okta().rename_group(&group, "Leads").await;
    // The next update of her profile sends her groups back.
    acme.okta().update(&id, &ada).await.expect_status(200);
    assert_eq!(acme.role_in(&session).await, "admin");
    acme.okta().remove_member(&group, &id).await;
    assert_eq!(acme.role_in(&session).await, "viewer");
}
