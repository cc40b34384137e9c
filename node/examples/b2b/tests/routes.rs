//! Tests of Trellis's routes. Each has a node of its own, and needs no socket.

use std::time::Duration;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{Request, StatusCode};
use janua::api::{Method, NewOrganization, OrganizationChanges, Value};
use janua::{TemporaryNode, TestUser};
use tokio::time::{sleep, timeout};
use tower::ServiceExt;

type Outcome<T = ()> = Result<T, Box<dyn std::error::Error>>;

/// Trellis with the organization Acme, which Ada owns.
struct Trellis {
    janua: TemporaryNode,
    app: Router,
    projects: trellis::Projects,
    ada: TestUser,
    acme: String,
}

impl Trellis {
    async fn start() -> Outcome<Self> {
        let janua = trellis::janua().temporary().await?;
        let ada = janua.sign_in("ada@example.com").await?;
        let acme = ada.client().organizations().create(NewOrganization::named("Acme")).await?.id;
        let projects = trellis::Projects::default();
        Ok(Self { app: trellis::router(&janua, projects.clone()), projects, janua, ada, acme })
    }

    async fn member(&self, role: &str) -> Outcome<TestUser> {
        let user = self.janua.sign_in(&format!("{role}@example.com")).await?;
        self.janua.tenant("default").members(&self.acme).add(&user.id, role).await?;
        Ok(user)
    }

    async fn get(&self, user: &TestUser, path: &str) -> Outcome<(StatusCode, String)> {
        let request = Request::get(path).header("authorization", user.authorization()).body(Body::empty())?;
        let (head, body) = self.app.clone().oneshot(request).await?.into_parts();
        Ok((head.status, String::from_utf8(to_bytes(body, usize::MAX).await?.into())?))
    }

    async fn post(&self, user: &TestUser, path: &str, fields: &str) -> Outcome<StatusCode> {
        let request = Request::post(path)
            .header("authorization", user.authorization())
            .header("content-type", "application/x-www-form-urlencoded")
            .body(format!("organization={}&{fields}", self.acme))?;
        Ok(self.app.clone().oneshot(request).await?.status())
    }
}

#[tokio::test]
async fn a_viewer_sees_projects_but_creates_none() -> Outcome {
    let trellis = Trellis::start().await?;
    let viewer = trellis.member("viewer").await?;
    assert_eq!(trellis.post(&trellis.ada, "/projects", "name=Apollo").await?, 303);
    assert_eq!(trellis.post(&viewer, "/projects", "name=Gemini").await?, 403);
    let (_, page) = trellis.get(&viewer, "/projects").await?;
    assert!(page.contains("Apollo") && !page.contains("Gemini"));
    let recorded = trellis.janua.tenant("default").audit_log().event_type("app.*").all().await?;
    assert_eq!((recorded.len(), recorded[0].user_id.as_ref()), (1, Some(&trellis.ada.id)));
    Ok(())
}

#[tokio::test]
async fn another_organization_neither_sees_nor_adds_projects() -> Outcome {
    let trellis = Trellis::start().await?;
    trellis.post(&trellis.ada, "/projects", "name=Apollo").await?;
    let eve = trellis.janua.sign_in("eve@example.com").await?;
    eve.client().organizations().create(NewOrganization::named("Rival")).await?;
    let (status, page) = trellis.get(&eve, "/projects").await?;
    assert_eq!((status, page.contains("Apollo")), (StatusCode::OK, false));
    assert_eq!(trellis.post(&eve, "/projects", "name=Planted").await?, 409);
    Ok(())
}

#[tokio::test]
async fn an_invited_member_has_access_until_the_removal() -> Outcome {
    let trellis = Trellis::start().await?;
    assert_eq!(trellis.post(&trellis.ada, "/members", "email=bob@example.com&role=member").await?, 303);
    let mail = trellis.janua.wait_for_mail("bob@example.com", "Acme").await?;
    let bob = trellis.janua.sign_in("bob@example.com").await?;
    bob.client().organizations().accept_invitation(&mail.token().ok_or("no token")?).await?;
    assert!(trellis.get(&bob, "/members").await?.1.contains("ada@example.com"));
    assert_eq!(trellis.post(&trellis.ada, &format!("/members/{}/remove", bob.id), "").await?, 303);
    assert_eq!(trellis.get(&bob, "/projects").await?.0, 403);
    Ok(())
}

#[tokio::test]
async fn a_project_loses_a_lead_who_is_removed_or_suspended() -> Outcome {
    let trellis = Trellis::start().await?;
    let tenant = trellis.janua.tenant("default");
    let events = tenant.events().start().await?;
    let admin = trellis.member("admin").await?;
    let member = trellis.member("member").await?;
    for lead in [&trellis.ada, &admin, &member] {
        assert_eq!(trellis.post(lead, "/projects", "name=Apollo").await?, 303);
    }
    tenant.members(&trellis.acme).remove(&admin.id).await?;
    tenant.users().suspend(&member.id).await?;

    let two_without_lead = async {
        while trellis.get(&trellis.ada, "/projects").await?.1.matches("No lead").count() != 2 {
            sleep(Duration::from_millis(20)).await;
        }
        Outcome::Ok(())
    };
    tokio::select! {
        ended = trellis.projects.follow(events) => panic!("the events have ended: {ended:?}"),
        shown = timeout(Duration::from_secs(60), two_without_lead) => shown?,
    }
}

#[tokio::test]
async fn an_admin_appoints_no_owner() -> Outcome {
    let trellis = Trellis::start().await?;
    let admin = trellis.member("admin").await?;
    let member = trellis.member("member").await?;
    let path = format!("/members/{}/role", member.id);
    assert_eq!(trellis.post(&admin, &path, "role=owner").await?, 403);
    assert_eq!(trellis.post(&admin, &path, "role=viewer").await?, 303);
    Ok(())
}

#[tokio::test]
async fn only_staff_opens_the_staff_area() -> Outcome {
    let trellis = Trellis::start().await?;
    let sam = trellis.janua.sign_in("sam@trellis.example").await?;
    let tenant = trellis.janua.tenant("default");
    let list: Value = tenant.call(Method::GET, "/groups").send().await?;
    let staff = list["groups"][0]["id"].as_str().ok_or("no group")?;
    tenant.call(Method::PUT, &format!("/groups/{staff}/members/{}", sam.id)).send::<Value>().await?;
    assert_eq!(trellis.get(&sam, "/staff").await?.0, 200);
    assert_eq!(trellis.get(&trellis.ada, "/staff").await?.0, 403);
    Ok(())
}

#[tokio::test]
async fn reports_need_the_feature_of_a_plan() -> Outcome {
    let trellis = Trellis::start().await?;
    assert_eq!(trellis.get(&trellis.ada, "/reports").await?.0, 403);
    let plan = OrganizationChanges::default().features(&["app:reports"]);
    trellis.janua.tenant("default").organizations().update(&trellis.acme, plan).await?;
    assert_eq!(trellis.get(&trellis.ada, "/reports").await?.0, 200);
    Ok(())
}

#[tokio::test]
async fn the_api_refuses_a_removed_member() -> Outcome {
    let trellis = Trellis::start().await?;
    let admin = trellis.member("admin").await?;
    assert!(trellis.get(&admin, "/api/organization").await?.1.contains(&trellis.acme));
    trellis.janua.tenant("default").members(&trellis.acme).remove(&admin.id).await?;
    assert_eq!(trellis.get(&admin, "/api/organization").await?.0, 403);
    Ok(())
}
