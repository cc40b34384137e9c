//! The guide "A customer changes its domain", in each order of its steps.

use super::*;

/// A step for one employee. The new domain is verified.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Step {
    SendUserName,
    SendEmail,
    SignIn,
}

const ORDERS: [[Step; 3]; 6] = {
    use Step::{SendEmail, SendUserName, SignIn};
    [
        [SendUserName, SendEmail, SignIn],
        [SendUserName, SignIn, SendEmail],
        [SendEmail, SendUserName, SignIn],
        [SendEmail, SignIn, SendUserName],
        [SignIn, SendUserName, SendEmail],
        [SignIn, SendEmail, SendUserName],
    ]
};

impl Company<'_> {
    /// Takes the steps for an employee whose account is `id`. `moved` is the employee at the new domain.
    async fn move_employee(&self, id: &str, moved: &Person, order: &[Step]) {
        for step in order {
            let attribute = match step {
                Step::SendUserName => "userName",
                Step::SendEmail => r#"emails[type eq "work"].value"#,
                Step::SignIn => {
                    let login = self.try_sign_in(moved).await.expect_ok(200);
                    assert_eq!(login.text_of("user.id"), id, "{order:?}");
                    continue;
                }
            };
            self.entra().patch(id, "Replace", &[(attribute, &moved.email)]).await;
        }
    }
}

/// Checks that each employee has one account, which the directory deactivates after the old domain is gone.
async fn finish(acme: &Company<'_>, employees: &[(String, Person)]) {
    acme.remove_domain("acme.example", false).await.expect_ok(200);
    let mut expected = Vec::from_iter(employees.iter().map(|(_, moved)| moved.email.clone()));
    expected.sort();
    assert_eq!(accounts(acme.node).await, expected);
    for (id, moved) in employees {
        let session = acme.sign_in(moved, id).await;
        acme.entra().disable(id).await;
        session.expect_revoked().await;
    }
}

#[tokio::test]
async fn with_a_permanent_subject_every_order_keeps_one_account() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    node.verifies_domain(&acme.customer.id, "apex.example").await;
    let mut employees = Vec::new();
    for (number, order) in ORDERS.iter().enumerate() {
        for has_signed_in in [false, true] {
            let name = format!("e{number}{has_signed_in}");
            let mut person = Person::new(&name, &format!("{name}@acme.example"));
            person.id = format!("00u1a2b3c4d5{name}");
            let id = acme.entra().assign(&person).await;
            if has_signed_in {
                acme.sign_in(&person, &id).await;
            }
            let moved = person.at(&format!("new.{name}@apex.example"));
            acme.move_employee(&id, &moved, order).await;
            employees.push((id, moved));
        }
    }
    finish(&acme, &employees).await;
}

#[tokio::test]
async fn with_the_address_as_the_subject_a_login_waits_for_the_directory() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    node.verifies_domain(&acme.customer.id, "apex.example").await;
    let connection = format!("/connections/{}", acme.connection);
    let only_members = json!({ "jitProvisioning": false });
    acme.customer.send(Method::PATCH, &connection, only_members).await.expect_ok(200);
    let at = |email: String| Person { id: email.clone(), ..Person::new("Ada", &email) };
    let mut employees = Vec::new();
    for (number, order) in ORDERS.iter().enumerate() {
        let person = at(format!("e{number}@acme.example"));
        let id = acme.entra().assign(&person).await;
        acme.sign_in(&person, &id).await;
        let moved = at(format!("e{number}@apex.example"));
        let mut order = order.to_vec();
        if order[0] == Step::SignIn {
            acme.try_sign_in(&moved).await.expect_error(403, "insufficient_permissions");
            order.swap(0, 1);
        }
        acme.move_employee(&id, &moved, &order).await;
        employees.push((id, moved));
    }
    finish(&acme, &employees).await;
}

#[tokio::test]
async fn the_new_domain_comes_first_and_the_old_one_goes_last() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let ada = Person::new("Ada", "ada@acme.example");
    let id = acme.entra().assign(&ada).await;
    let moved = ada.at("ada@apex.example");
    acme.try_sign_in(&moved).await.expect_error(422, "email_domain_not_allowed");
    node.verifies_domain(&acme.customer.id, "apex.example").await;
    let refused = acme.remove_domain("acme.example", false).await;
    let text = refused.expect_error(409, "domain_in_use").text;
    assert!(text.contains(r#"{"field":"members","message":"1"}"#), "{text}");

    acme.move_employee(&id, &moved, &ORDERS[5]).await;
    finish(&acme, &[(id, moved)]).await;
}

#[tokio::test]
async fn the_directory_leads_a_login_neither_to_a_guest_nor_by_a_short_id_to_a_colleague() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let guest = node.register_verified("guest").await;
    node.adds_member(&acme.customer.id, &guest, "member").await;
    acme.entra().patch(&guest.id, "Replace", &[("userName", "mallory@acme.example")]).await;
    let ada = Person { id: "1042".into(), ..Person::new("Ada", "ada@acme.example") };
    let ada_id = acme.entra().assign(&ada).await;

    let login = acme.try_sign_in(&ada.at("mallory@acme.example")).await.expect_ok(200);
    assert!(![guest.id, ada_id].contains(&login.text_of("user.id")));
}

#[tokio::test]
async fn with_a_second_connection_no_subject_leads_to_an_employee_of_the_directory() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let ada = Person { id: "christopher.miller".into(), ..Person::new("Ada", "ada@acme.example") };
    let id = acme.entra().assign(&ada).await;
    let second = json!({ "type": "oidc", "enabled": false });
    acme.customer.send(Method::POST, "/connections", second).await.expect_ok(201);
    let other = acme.try_sign_in(&ada.at("chris@acme.example")).await.expect_ok(200);
    assert_ne!(other.text_of("user.id"), id);
}

#[tokio::test]
async fn a_directory_creates_a_member_whose_user_name_is_her_address() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let ada = Person::new("Ada", "ada@acme.example");
    let id = acme.try_sign_in(&ada).await.expect_ok(200).text_of("user.id");
    assert_eq!(acme.okta().create(&ada).await.expect_status(201).member("id"), id);
    acme.okta().create(&ada).await.expect_scim_error(409, "uniqueness");
}
