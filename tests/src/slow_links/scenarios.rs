//! The scenarios. Each one starts its own cluster, prints its figures, and returns true if it has passed.

use std::time::{Duration, Instant};

use futures::{StreamExt, stream};
use serde_json::json;
use tokio::time::sleep;

use super::{Options, RelayedCluster, Traffic};
use crate::node::Api;
use crate::random::SeededRandom;
use crate::relay::LinkQuality;
use crate::traefik::Traefik;
use crate::users::{PASSWORD, User};
use crate::wait;

/// Variation in the duration of a login that the network does not cause.
const NOISE: Duration = Duration::from_millis(30);

/// Time after which Traefik has noticed that a node is ready.
const HEALTH_CHECK: Duration = Duration::from_millis(1500);

pub(super) async fn distance(options: &Options, link: LinkQuality) -> bool {
    println!("distance: round trip of {:?}, {}% loss", link.round_trip, options.loss);
    let phase = Duration::from_secs(options.seconds);
    let mut nodes = RelayedCluster::start(options.shards, LinkQuality::default()).await;
    let work = nodes.time_distant_logins(9).await[4];
    let refresh_work = nodes.time_distant_refreshes(9).await;
    let at_start = nodes.terms().await;
    nodes.relay.set_all(link);
    let is_served = Traffic::during(&nodes.users, sleep(phase)).await.report("load");
    println!("  round trips in the status: {:.0?} ms", nodes.reported_round_trips().await);

    // The sudden delay may have caused elections, and leadership returns afterwards.
    nodes.cluster.wait_until_balanced().await;
    let before_rest = nodes.terms().await;
    sleep(phase).await;
    let at_rest = nodes.terms().await - before_rest;
    println!("  elections: {} from the change on, then {at_rest} at rest", before_rest - at_start);

    let first = nodes.time_distant_logins(1).await[0];
    let median = nodes.time_distant_logins(9).await[4];
    let round_trips = median.saturating_sub(work).div_duration_f64(link.round_trip);
    println!("  login at a distant node: {median:.2?} = {work:.1?} + {round_trips:.2} round trips");
    let refresh = nodes.time_distant_refreshes(9).await;
    println!(
        "  refresh at a distant node: {refresh:.2?}, and {refresh_work:.1?} without the delay"
    );
    println!("  first login after the rest: {first:.2?}");
    nodes.conclude(is_served && at_rest == 0 && median < link.round_trip * 5 / 2 + work + NOISE)
}

pub(super) async fn join(options: &Options, link: LinkQuality) -> bool {
    println!("join: round trip of {:?}, {}% loss", link.round_trip, options.loss);
    let started = Instant::now();
    let nodes = RelayedCluster::start(options.shards, link).await;
    println!("  balanced after {:.1?}", started.elapsed());
    let leader = nodes.cluster.leader_of_the_default_tenant().await;
    let mut users = nodes.users.clone();
    users.remove(leader - 1);
    let failure = async {
        nodes.cluster.node(leader).kill_9();
        sleep(Duration::from_secs(options.seconds)).await;
        let started = Instant::now();
        nodes.cluster.node(leader).restart().await;
        println!("  the killed leader is ready {:.1?} after its start", started.elapsed());
    };
    nodes.conclude(Traffic::during(&users, failure).await.report("failover"))
}

pub(super) async fn slow_leader(options: &Options) -> bool {
    let slow = LinkQuality { round_trip: Duration::from_millis(200), ..LinkQuality::default() };
    println!("slow leader: round trip of {:?} to the others", slow.round_trip);
    let mut nodes = RelayedCluster::start(options.shards, LinkQuality::default()).await;
    let leader = nodes.cluster.leader_of_the_default_tenant().await;
    nodes.relay.set_links_of(leader, slow);
    let started = Instant::now();
    let gives_way = wait::until("the slow node leads no shard", async || {
        let status = nodes.cluster.status().await?;
        let are_led = (0..options.shards).all(|shard| status.leader_of(shard).is_some());
        (are_led && status.led_by(leader) == 0).then_some(())
    });
    let mut is_served = Traffic::during(&nodes.users, gives_way).await.report("transfer");
    println!("  the slow node leads no shard after {:.1?}", started.elapsed());

    let before = nodes.terms().await;
    let phase = sleep(Duration::from_secs(options.seconds));
    is_served &= Traffic::during(&nodes.users, phase).await.report("afterwards");
    println!("  further elections: {}", nodes.terms().await - before);
    let stays_away = nodes.cluster.status().await.is_some_and(|status| status.led_by(leader) == 0);
    nodes.conclude(is_served && stays_away)
}

pub(super) async fn restart(options: &Options) -> bool {
    println!("restart: behind Traefik, links of 1 MB/s, {} missed entries", options.backlog);
    let link = LinkQuality { bytes_per_second: Some(1e6), ..LinkQuality::default() };
    let nodes = RelayedCluster::start(options.shards, link).await;
    let traefik = Traefik::before(&nodes.cluster).await;
    let behind_traefik = |user: &User| User { api: traefik.api.clone(), ..user.clone() };
    let users: Vec<User> = nodes.users.iter().map(behind_traefik).collect();
    let restarts = async {
        for (node, number) in nodes.cluster.nodes().iter().zip(1..) {
            let listen = format!("http.listen={}", node.api.address());
            assert_eq!(node.stop().await, Some(0));
            let missed = stream::iter(number * options.backlog..(number + 1) * options.backlog);
            missed.for_each_concurrent(8, |user| register_large_user(&traefik.api, user)).await;
            let started = Instant::now();
            node.restart_with(&["--set", &listen]).await;
            println!("  node-{number} is ready {:.1?} after its start", started.elapsed());
        }
        sleep(HEALTH_CHECK).await;
    };
    nodes.conclude(Traffic::during(&users, restarts).await.report("restarts"))
}

async fn register_large_user(api: &Api, number: usize) {
    let mut random = SeededRandom::from_seed(number as u64);
    let text: String = (0..4000).map(|_| char::from(b'a' + random.below(26) as u8)).collect();
    let email = format!("large-{number}@example.com");
    let user = json!({ "email": email, "password": PASSWORD, "metadata": { "text": text } });
    api.post("/auth/register", user).await.expect_ok(201);
}
