//! A receiver that only applies the payloads of webhooks ends with the data of the API.

mod changes;
mod receiver;

use std::time::{Duration, Instant};

use janua_tests::cluster::Cluster;
use janua_tests::size::size;
use janua_tests::{WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};

use self::changes::{Changes, KINDS};
use self::receiver::{Data, MEMBER, ORGANIZATION, ROLE, USER, select};

/// Reads all pages of a list.
async fn list(client: &Changes, organization: &str, path: &str) -> Vec<Value> {
    let mut items = Vec::new();
    let name = path.rsplit('/').next().unwrap_or_default();
    loop {
        let page = format!("{path}?limit=100&offset={}", items.len());
        let page =
            client.send(organization, Method::GET, &page, Value::Null).await.expect("a page");
        items.extend(page[name].as_array().expect("a list").iter().cloned());
        if page["hasMore"] != true {
            return items;
        }
    }
}

/// Reads the users, organizations, members and custom roles from the API.
async fn read(client: &Changes) -> Data {
    let mut data = Data::default();
    for user in list(client, "", "/users").await {
        data.users.insert(id(&user), select(&user, USER));
    }
    for listed in list(client, "", "/organizations").await {
        let organization = id(&listed);
        let path = format!("/organizations/{}", id(&listed));
        let whole =
            client.send("", Method::GET, &path, Value::Null).await.expect("an organization");
        data.organizations.insert(organization.clone(), select(&whole, ORGANIZATION));
        for member in list(client, "", &format!("{path}/members")).await {
            data.members.insert((organization.clone(), id(&member)), select(&member, MEMBER));
        }
        let roles = list(client, &organization, "/roles").await;
        for role in roles.iter().filter(|role| role["isSystem"] == false) {
            data.roles.insert((organization.clone(), id(role)), select(role, ROLE));
        }
    }
    data
}

fn id(resource: &Value) -> String {
    resource["id"].as_str().expect("an id").to_owned()
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_receiver_keeps_a_copy_across_random_changes_and_a_failover() {
    let settings = [("outbound.allow_private_addresses", "true"), ("limits.webhook_delivery", "0")];
    let cluster = Cluster::with(3, &settings).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let receiver = WebhookReceiver::start().await;
    let mut client =
        Changes::new(&cluster.other_than(&[leader]).api, cluster.node(1).keys().secret).await;
    let webhook = |name| json!({ "url": receiver.url_of(name), "events": ["*"] });
    client.send("", Method::POST, "/webhooks", webhook("tenant")).await.expect("a webhook");
    let acme = client.add_customer("acme").await;
    client.send(&acme, Method::POST, "/webhooks", webhook("acme")).await.expect("a webhook");
    client.add_customer("globex").await;

    let mut accepted = [0; KINDS.len()];
    let changes = size(400, 1000);
    for number in 0..changes {
        if number == changes / 2 {
            cluster.node(leader).kill_9();
        }
        accepted[client.make_one().await] += 1;
    }
    let untested: Vec<_> = KINDS.iter().zip(accepted).filter(|(_, count)| *count == 0).collect();
    assert!(untested.is_empty(), "never accepted: {untested:?}");

    let deadline = Instant::now() + wait::TIMEOUT;
    loop {
        let expected = read(&client).await;
        let received = receiver.received();
        let mut differences = Data::copy(&received, "/tenant").differences(&expected);
        // An organization reads less about its guests, and can still keep its list of members.
        let own = Data { members: Data::copy(&received, "/acme").members, ..Data::default() };
        let members = expected.members.into_iter().filter(|((id, _), _)| *id == acme).collect();
        differences.extend(own.differences(&Data { members, ..Data::default() }));
        if differences.is_empty() {
            break;
        }
        assert!(Instant::now() < deadline, "{}", differences.join("\n"));
        // The condition is polled: no response reports the last delivery.
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}
