//! Typed calls, and their authority.

use std::time::{Duration, SystemTime};

use janua::ApiError;
use janua::api::{
    EventCursor, EventKind, Method, NewInvitation, NewOrganization, NewPermission, NewRole,
    NewUser, OrganizationChanges, RoleChanges, Status, UserChanges, Value, json,
};
use janua_tests::users::PASSWORD;

use super::CLIENT;
use super::product::{Product, outcome};

#[track_caller]
fn code<T: std::fmt::Debug>(result: Result<T, ApiError>) -> String {
    result.unwrap_err().code().to_owned()
}

#[tokio::test]
async fn users_and_their_sessions_are_managed_without_a_key() {
    let product = Product::start().await;
    let users = product.backend.users();
    let new = NewUser::with_email("Ada@example.com")
        .password(PASSWORD)
        .first_name("Ada")
        .external_id("7");
    assert!(!format!("{new:?}").contains(PASSWORD));
    let ada = users.create(new.clone().app_metadata(json!({ "plan": "pro" }))).await.unwrap();
    assert_eq!(
        (ada.email.as_deref(), &ada.app_metadata["plan"]),
        (Some("ada@example.com"), &json!("pro"))
    );
    assert_eq!(code(users.create(new).await), "email_already_exists");
    let invalid = users.create(NewUser::with_email("nobody")).await.unwrap_err();
    assert_eq!((invalid.status().as_u16(), &*invalid.details()[0].field), (400, "email"));
    assert_eq!(
        code(users.create(NewUser::with_email("b@example.com").password("password")).await),
        "weak_password"
    );
    let changed =
        users.update(&ada.id, UserChanges::default().last_name("Lovelace")).await.unwrap();
    assert_eq!(
        (changed.first_name.as_deref(), changed.last_name.as_deref()),
        (Some("Ada"), Some("Lovelace"))
    );
    for found in [
        users.list().external_id("7"),
        users.list().email("ada@example.com"),
        users.list().search("lovel"),
    ] {
        assert_eq!(found.all().await.unwrap(), std::slice::from_ref(&changed));
    }

    let first = product.user("ada").await;
    let second = product.user("ada").await;
    let sessions = product.backend.sessions(&ada.id);
    sessions.revoke(&sessions.list().next().await.unwrap().unwrap().id).await.unwrap();
    assert_eq!(product.get(&first, "/profile").await.status, 401);
    assert_eq!(product.get(&second, "/profile").await.status, 200);
    assert_eq!(sessions.revoke_all().await, Ok(1));
    assert_eq!(users.suspend(&ada.id).await.unwrap().status, Status::Suspended);
    assert_eq!(users.reactivate(&ada.id).await.unwrap().status, Status::Active);
    users.delete(&ada.id).await.unwrap();
    assert_eq!(code(users.get(&ada.id).await), "resource_not_found");
}

#[tokio::test]
async fn organizations_are_managed_with_members_invitations_and_setup_links() {
    let product = Product::start().await;
    let tenant = &product.backend;
    let ada = product.user("ada").await;
    let bob = product.user("bob").await;
    let organizations = tenant.organizations();
    let new = NewOrganization::named("Acme").slug("acme").owner(&ada.id).max_members(Some(5));
    let acme = organizations.create(new.clone()).await.unwrap();
    assert_eq!(code(organizations.create(new).await), "slug_taken");
    assert_eq!(organizations.get(&acme.id).await.as_ref(), Ok(&acme));
    assert_eq!(
        organizations.list().search("acm").all().await.unwrap(),
        std::slice::from_ref(&acme)
    );
    let changes = OrganizationChanges::default()
        .features(&["sso"])
        .max_members(None)
        .session_timeout(Some(3600));
    assert_eq!(organizations.update(&acme.id, changes).await.unwrap().max_members, None);
    assert_eq!(organizations.settings(&acme.id).await.unwrap().session_timeout, Some(3600));
    let link = tenant.setup_links(&acme.id).create().await.unwrap();
    assert!(!format!("{link:?}").contains(&link.url));
    tenant.setup_links(&acme.id).send("it@example.com").await.unwrap();
    product.janua.wait_for_mail("it@example.com", "single sign-on").await.unwrap();
    tenant.setup_links(&acme.id).revoke_all().await.unwrap();
    let mapping = organizations.set_role_mapping(&acme.id, "viewer", &[("IT", "admin")]).await;
    assert_eq!(mapping.as_ref().unwrap().groups["IT"], "admin");
    assert_eq!(organizations.role_mapping(&acme.id).await, mapping);

    let members = tenant.members(&acme.id);
    let invitations = tenant.invitations(&acme.id);
    let invitation = invitations.create(NewInvitation::to(&bob.email).role("admin")).await.unwrap();
    assert_eq!(invitations.list().all().await.unwrap(), std::slice::from_ref(&invitation));
    invitations.resend(&invitation.id).await.unwrap();
    invitations.revoke(&invitation.id).await.unwrap();
    assert_eq!(code(invitations.revoke(&invitation.id).await), "resource_not_found");
    assert_eq!(code(members.get(&bob.id).await), "resource_not_found");
    members.add(&bob.id, "viewer").await.unwrap();
    assert_eq!(code(members.add(&bob.id, "viewer").await), "member_already_exists");
    assert_eq!(code(members.remove(&ada.id).await), "last_owner");
    assert_eq!(code(members.set_role(&ada.id, "admin").await), "last_owner");
    assert_eq!(code(tenant.users().delete(&ada.id).await), "last_owner");
    organizations.transfer(&acme.id, &bob.id).await.unwrap();
    assert_eq!(
        members.list().role("owner").all().await.unwrap(),
        [members.get(&bob.id).await.unwrap()]
    );
    let membership = tenant.users().memberships(&bob.id).next().await.unwrap().unwrap();
    assert_eq!(
        (membership.organization.id, membership.roles),
        (acme.id.clone(), vec!["owner".into()])
    );
    organizations.delete(&acme.id).await.unwrap();
    assert_eq!(code(organizations.get(&acme.id).await), "organization_not_found");
}

#[tokio::test]
async fn the_key_of_a_role_works_in_every_call() {
    let product = Product::start().await;
    let tenant = &product.backend;
    let ada = product.user("ada").await;
    let acme = product.organization("Acme", &ada, "viewer").await;
    let again =
        tenant.roles().define_permission(NewPermission::new("projects:write", "Again")).await;
    assert_eq!(code(again), "permission_already_exists");
    assert_eq!(code(tenant.members(&acme).add_role(&ada.id, "owner").await), "validation_error");
    let with_key = NewRole::named("Auditor").key("auditor");
    assert_eq!(code(tenant.roles_of(&acme).create(with_key).await), "validation_error");
    for (roles, new) in [
        (tenant.roles(), NewRole::named("Editor").key("editor")),
        (tenant.roles_of(&acme), NewRole::named("Writer")),
    ] {
        let role = roles.create(new).await.unwrap();
        let changes = RoleChanges::default().permissions(&["projects:write"]);
        assert_eq!(
            roles.update(role.key(), changes).await.unwrap().permissions,
            ["projects:write"]
        );
        let members = tenant.members(&acme);
        assert_eq!(
            members.add_role(&ada.id, role.key()).await.unwrap().roles,
            ["viewer", role.key()]
        );
        members.remove_role(&ada.id, role.key()).await.unwrap();
        assert_eq!(members.set_role(&ada.id, role.key()).await.unwrap().role, role.key());
        assert_eq!(outcome(&product.get(&ada, "/projects").await), "Acme");
        members.set_role(&ada.id, "viewer").await.unwrap();
        roles.delete(role.key()).await.unwrap();
        assert!(roles.list().await.unwrap().iter().all(|other| other.id != role.id));
    }
}

#[tokio::test]
async fn lists_continue_over_pages_and_the_backend_has_no_rate_limit() {
    let product = Product::with(|builder| builder.set("limits.api", "5/hour")).await;
    let tenant = product.backend.for_visitor([203, 0, 113, 7].into());
    let create = |number| {
        let users = tenant.users();
        async move { users.create(NewUser::with_email(&format!("u{number}@example.com"))).await }
    };
    futures::future::try_join_all((0..120).map(create)).await.unwrap();
    assert_eq!(tenant.users().list().all().await.unwrap().len(), 120);
    let created = || tenant.audit_log().event_type("user.created");
    let events = created().all().await.unwrap();
    assert_eq!((events.len(), events[0].ip_address.as_deref()), (120, Some("203.0.113.7")));
    assert!(events[0].sequence > events[119].sequence);
    assert_eq!(events[0].details["actor"], "operator");
    assert_eq!(
        created().since(events[0].timestamp + Duration::from_secs(2)).next().await,
        Ok(None)
    );
    assert_eq!(created().until(SystemTime::UNIX_EPOCH).next().await, Ok(None));

    let user = product.user("ada").await.client();
    let mut results = Vec::new();
    for _ in 0..6 {
        results.push(user.organizations().list().all().await);
    }
    assert_eq!(code(results.pop().unwrap()), "rate_limit_exceeded");
}

#[tokio::test]
async fn a_call_as_a_user_has_only_that_users_rights() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let bob = product.user("bob").await;
    let acme = product.organization("Acme", &ada, "admin").await;
    product.backend.members(&acme).add(&bob.id, "member").await.unwrap();
    assert_eq!(
        code(ada.client().members(&acme).set_role(&bob.id, "owner").await),
        "insufficient_permissions"
    );
    assert_eq!(code(ada.client().users().delete(&bob.id).await), "insufficient_permissions");
    let call = ada.client().call(Method::GET, "/admin/cluster").header("x-janua-session", "");
    assert_eq!(code(call.send::<Value>().await), "authentication_required");
    for user in [&ada, &bob, &ada] {
        let own: Value = user.client().call(Method::GET, "/users/me").send().await.unwrap();
        assert_eq!(own["id"], *user.id);
    }
    product.backend.sessions(&ada.id).revoke_all().await.unwrap();
    assert_eq!(code(ada.client().members(&acme).list().all().await), "session_revoked");
}

#[tokio::test]
async fn no_request_claims_the_authority_of_the_application() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let session = product.janua.sessions().check_token(&ada.access_token, CLIENT).await.unwrap();
    let named = format!("{} {}", ada.id, session.id);
    for path in ["/id/users", "/id/users/me", "/id/admin/cluster"] {
        let headers = [("x-tenant-id", "default"), ("x-janua-session", &*named)];
        for headers in [&headers[..1], &headers] {
            assert_eq!(product.send(Method::GET, path, headers).await.status, 401, "{path}");
        }
    }
    let users = product.backend.users();
    for id in [&*format!("{}/suspend", ada.id), "../admin/cluster", "?", "", "me"] {
        assert_eq!(code(users.get(id).await), "resource_not_found", "{id}");
    }
}

#[tokio::test]
async fn a_handle_stays_in_its_tenant_and_stops_at_a_suspension() {
    let product = Product::start().await;
    product.user("ada").await;
    let cluster = product.janua.cluster();
    let other = product.janua.tenant("other");
    assert_eq!(code(other.users().list().all().await), "resource_not_found");
    assert!(product.janua.tenant("").users().list().all().await.is_err());
    let call = cluster
        .call(Method::POST, "/admin/tenants")
        .json(&json!({ "name": "Other", "slug": "other" }));
    call.send::<Value>().await.unwrap();
    let listed: Value =
        other.call(Method::GET, "/users").header("x-tenant-id", "default").send().await.unwrap();
    assert_eq!(listed["users"], json!([]));
    cluster.call(Method::POST, "/admin/tenants/other/suspend").send::<Value>().await.unwrap();
    assert_eq!(code(other.users().list().all().await), "tenant_suspended");
}

#[tokio::test]
async fn events_resume_from_a_cursor_and_end_with_the_node() {
    let product = Product::start().await;
    let tenant = &product.backend;
    let ada = product.user("ada").await;
    let subscription = tenant.events().types(&["organization.*"]);
    let mut events = subscription.clone().start().await.unwrap();
    let organization_id = product.organization("Acme", &ada, "member").await;
    let created = events.next().await.unwrap().unwrap();
    assert_eq!(
        created.kind,
        EventKind::OrganizationCreated { organization_id: organization_id.clone() }
    );
    drop(events);

    tenant.members(&organization_id).set_role(&ada.id, "admin").await.unwrap();
    tenant.members(&organization_id).remove(&ada.id).await.unwrap();
    let cursor = created.cursor.to_string().parse().unwrap();
    let mut events = subscription.after(cursor).start().await.unwrap();
    let ids = || (organization_id.clone(), ada.id.clone());
    for expected in [
        |(organization_id, user_id)| EventKind::MemberAdded { organization_id, user_id },
        |(organization_id, user_id)| EventKind::MemberRoleChanged { organization_id, user_id },
        |(organization_id, user_id)| EventKind::MemberRemoved { organization_id, user_id },
    ] {
        assert_eq!(events.next().await.unwrap().unwrap().kind, expected(ids()));
    }
    let mut all =
        tenant.events().types(&["user.created"]).after(EventCursor::START).start().await.unwrap();
    assert_eq!(all.next().await.unwrap().unwrap().kind, EventKind::UserCreated { user_id: ada.id });
    assert_eq!(code(tenant.events().types(&["typo"]).start().await), "validation_error");
    product.janua.shutdown().await.unwrap();
    assert_eq!(events.next().await, Ok(None));
}
