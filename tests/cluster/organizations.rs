//! Organizations at nodes that do not lead their tenant.

use janua_tests::cluster::Cluster;
use janua_tests::node::answer;
use janua_tests::reference::{self, Section, differences};
use reqwest::Method;
use serde_json::json;

const EVERY: [usize; 3] = [1, 2, 3];

/// Returns the sections of the API reference about organizations, roles and permissions.
fn sections() -> Vec<Section> {
    let parts = ["/organizations", "/roles", "/permissions"];
    let is_included = |section: &Section| parts.iter().any(|part| section.path.contains(part));
    reference::sections().into_iter().filter(is_included).collect()
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_examples_of_the_reference_hold_at_a_node_that_does_not_lead_the_tenant() {
    let cluster = Cluster::of(3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let node = cluster.other_than(&[leader]);
    let sections = sections();
    let mut wrong = Vec::new();
    assert!(sections.len() >= 12, "only {} examples", sections.len());
    for (number, section) in sections.into_iter().enumerate() {
        let title = format!("{} {}", section.method, section.path);
        let owner = node.register(&format!("owner-{number}")).await;
        let member = node.register(&format!("member-{number}")).await;
        let organization = owner.session.creates_organization("Acme Corp").await;
        // Only the first node has printed the secret key.
        cluster.node(1).adds_member(&organization, &member, "member").await;
        // The example of a check is granted, and the owner has every permission.
        let user = if section.path.ends_with("/check") { &owner.id } else { &member.id };
        let path = section.path.replace("{orgId}", &organization).replace("{userId}", user);
        let method = Method::from_bytes(section.method.as_bytes()).expect("a method");
        let mut request = owner.session.request(method, &path);
        if let Some(mut body) = section.request {
            if let Some(context) = body.get_mut("context") {
                context["organizationId"] = organization.as_str().into();
            }
            request = request.json(&body);
        }
        let response = answer(request).await;
        assert_eq!(response.header("x-janua-node"), format!("node-{leader}"), "{title}");
        let status = section.response.as_ref().map_or(200, |(status, _)| *status);
        let response = response.expect_ok(status);
        if let Some((_, example)) = section.response {
            let found = differences(&example, &response.body);
            wrong.extend(found.iter().map(|what| format!("{title}: {what}")));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_changed_rule_of_an_organization_applies_to_the_next_request_at_every_node() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let path = format!("/organizations/{organization}");
    for changing in EVERY {
        for is_required in [true, false] {
            let change = cluster.node(changing).api.request(Method::PUT, &path);
            let change = change.header("X-API-Key", cluster.node(1).keys().secret);
            let body = json!({ "settings": { "mfaRequired": is_required } });
            answer(change.json(&body)).await.expect_ok(200);
            for reading in EVERY {
                let read = alice.session.at(cluster.node(reading)).get(&path).await;
                if is_required {
                    read.expect_error(403, "mfa_required");
                } else {
                    read.expect_ok(200);
                }
            }
        }
    }
}
