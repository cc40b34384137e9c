//! Readiness during changes of the leader.

use super::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_regular_stop_never_makes_another_node_unready() {
    let [first, second, third] = three().await;
    all_vote(first.shards.shard(ShardId(0))).await;
    second.shards.link().expect("links").peer(3);
    let others = [&second.shards, &third.shards];
    let replicas = || others.iter().flat_map(|shards| shards.iter());
    until("all have caught up", || replicas().all(|shard| shard.has_caught_up())).await;
    let stop = async {
        first.shards.transfer_leadership().await;
        first.shards.close().await;
        until("the others serve", || replicas().filter(|shard| shard.serves()).count() == 2).await;
    };
    let mut stop = std::pin::pin!(stop);
    while stop.as_mut().now_or_never().is_none() {
        for health in others.map(Shards::health) {
            assert!(health.is_ready(), "{health:?}");
        }
        tokio::task::yield_now().await;
    }
}
