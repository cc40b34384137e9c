//! Clusters of applications in one process.

use janua::SessionError::{Invalid, Unavailable};
use janua::api::{EventKind, NewOrganization};
use janua_tests::cluster::{SECRET, free_address};
use janua_tests::node::answer;
use janua_tests::{User, wait};
use reqwest::Method;
use serde_json::Value;

use super::{Application, CLIENT};

/// Starts three applications, and waits until every shard has its voters.
async fn cluster(replicas: usize) -> Vec<Application> {
    let first = free_address();
    let mut applications = Vec::new();
    for number in 1..=3 {
        let application = Application::with(|builder| {
            builder
                .set("node.name", format!("app-{number}"))
                .set("cluster.secret", SECRET)
                .set("cluster.replicas", replicas)
                .set("cluster.quorum_timeout", "1s")
                .set("limits.authentication", 0)
                .set(if number == 1 { "cluster.listen" } else { "cluster.join" }, &first)
        });
        applications.push(application.await);
    }
    let all = |list: &Value, is_good: &dyn Fn(&Value) -> bool| {
        list.as_array().is_some_and(|list| list.iter().all(is_good))
    };
    wait::until("the replicas are placed", async || {
        let request = applications[0].api.request(Method::GET, "/admin/cluster");
        let status = answer(request.bearer_auth(applications[0].operator_token())).await;
        let has_voters = |shard: &Value| {
            let copies = shard["replicas"].as_array().into_iter().flatten();
            copies.filter(|copy| copy["role"] != "learner").count() == replicas
        };
        let is_member = |node: &Value| node["state"] == "member";
        let status = status.data();
        (all(&status["nodes"], &is_member) && all(&status["shards"], &has_voters)).then_some(())
    })
    .await;
    applications
}

/// Signs in and revokes at each application, and checks token and cookie at all of them.
async fn expect_immediate_revocations(applications: &[Application]) {
    for (number, application) in applications.iter().enumerate() {
        let user = User::register(application.api.clone(), &format!("user-{number}")).await;
        let (_, browser) = application.sign_in(&user.email, "/").await;
        let expect_everywhere = async |expected| {
            for sessions in applications.iter().map(|other| other.sessions()) {
                let by_token = sessions.check_token(&user.session.access_token, CLIENT).await;
                assert_eq!(by_token.map(|session| session.user.id), expected);
                assert_eq!(
                    sessions.check(&browser, CLIENT).await.map(|session| session.user.id),
                    expected
                );
            }
        };
        expect_everywhere(Ok(user.id.clone())).await;
        let stream = user.session.request(Method::GET, "/sessions/current/stream");
        let stream = stream.send().await.unwrap();
        user.session.delete("/sessions").await.expect_ok(200);
        user.session.log_out().await.expect_ok(200);
        expect_everywhere(Err(Invalid)).await;
        assert!(stream.text().await.unwrap().contains("logout"));
    }
}

/// The nodes of both clusters have the same numbers. In the second one, two nodes have no replica of the tenant.
#[tokio::test(flavor = "multi_thread")]
async fn every_application_of_two_clusters_sees_a_revocation_at_once() {
    let (replicated, single) = tokio::join!(cluster(3), cluster(1));
    expect_immediate_revocations(&replicated).await;
    expect_immediate_revocations(&single).await;

    let alice = User::register(replicated[0].api.clone(), "alice").await;
    let token = &alice.session.access_token;
    assert_eq!(single[2].sessions().check_token(token, CLIENT).await, Err(Invalid));
    let sessions = replicated[2].sessions();
    replicated[0].node.shutdown().await.unwrap();
    assert!(sessions.check_token(token, CLIENT).await.is_ok());
    replicated[1].node.shutdown().await.unwrap();
    let error =
        wait::until("the lease ends", async || sessions.check_token(token, CLIENT).await.err());
    assert_eq!(error.await, Unavailable);
}

/// Only one node has the tenant, so the others forward each call, check and stream.
#[tokio::test(flavor = "multi_thread")]
async fn calls_rights_and_events_work_at_a_node_without_the_tenant() {
    let applications = cluster(1).await;
    for (number, application) in applications.iter().enumerate() {
        let user = User::register(application.api.clone(), &format!("user-{number}")).await;
        let tenant = application.node.tenant("default");
        let sessions = application.sessions();
        let check =
            async || sessions.check_token(&user.session.access_token, CLIENT).await.unwrap();
        let mut events = tenant.events().types(&["organization.deleted"]).start().await.unwrap();
        let new = NewOrganization::named(&format!("Company {number}")).owner(&user.id);
        let organization_id = tenant.organizations().create(new).await.unwrap().id;
        assert!(check().await.has("organizations:delete"));
        check().await.client().organizations().delete(&organization_id).await.unwrap();
        assert_eq!(check().await.organization, None);
        let event = events.next().await.unwrap().unwrap();
        assert_eq!(event.kind, EventKind::OrganizationDeleted { organization_id });
    }
}
