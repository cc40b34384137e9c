//! Mixed-up settings, volumes and addresses. Each is reported, and does no harm to the cluster.

use std::fs;

use futures::future::join_all;
use janua_tests::cluster::Cluster;
use janua_tests::process::Lines;

use super::{has_members, refusal};

/// Exchanges the data directories of two stopped nodes.
fn exchange_volumes(cluster: &Cluster) {
    let second = cluster.node(2).data_dir();
    let third = cluster.node(3).data_dir();
    let aside = second.with_extension("aside");
    for (from, to) in [(&second, &aside), (&third, &second), (&aside, &third)] {
        fs::rename(from, to).expect("the directory is moved");
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn mixed_up_settings_are_reported_and_can_be_corrected() {
    let mut cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    let third = cluster.node(3);
    assert_eq!(third.stop().await, Some(0));

    // Another secret.
    let other = ["--set", "cluster.secret=the-secret-of-the-staging-environment"];
    let process = third.setup().run_with(&other, Lines::default());
    process.log.wait_for("another cluster.secret").await;
    drop(process);

    // A wrong path of the data directory, which is empty.
    let directory = third.data_dir();
    let aside = third.directory().join("aside");
    fs::rename(&directory, &aside).unwrap();
    let log = refusal(third.setup(), &[]).await;
    assert!(log.contains("has a node node-3, which does not respond"), "{log}");
    fs::remove_dir_all(&directory).unwrap();
    fs::rename(&aside, &directory).unwrap();

    // The log is on a volume of its own, which was not mounted.
    fs::remove_dir_all(directory.join("log")).unwrap();
    let log = refusal(third.setup(), &[]).await;
    assert!(log.contains("joins the cluster again"), "{log}");
    third.restart().await;
    alice.session.at(third).wait_until_accepted().await;
    has_members(&cluster, 1, &[1, 2, 4]).await;

    // Two nodes with each other's volume, while the first one runs.
    for number in [2, 3] {
        cluster.node(number).kill_9();
    }
    exchange_volumes(&cluster);
    for number in [2, 3] {
        let log = refusal(cluster.node(number).setup(), &[]).await;
        assert!(log.contains(&format!("is already named node-{number}")), "{log}");
    }
    exchange_volumes(&cluster);

    // Two nodes with each other's address.
    let addresses = cluster.addresses().to_vec();
    let exchanged = [(2, 3), (3, 2)].map(async |(number, other)| {
        let listen = format!("cluster.listen={}", addresses[other - 1]);
        cluster.node(number).restart_with(&["--set", &listen]).await;
    });
    join_all(exchanged).await;
    has_members(&cluster, 1, &[1, 2, 4]).await;
    for number in 1..=3 {
        alice.session.at(cluster.node(number)).wait_until_accepted().await;
    }

    // Two new nodes with one name.
    let fourth = cluster.next_node();
    let namesake = cluster.next_node();
    let mut fourth = fourth.start_process();
    let mut namesake = namesake.start_process();
    let refused = tokio::select! {
        _ = fourth.wait_for_exit() => fourth.log.text(),
        _ = namesake.wait_for_exit() => namesake.log.text(),
    };
    assert!(refused.contains("node-4"), "{refused}");
    has_members(&cluster, 1, &[1, 2, 4, 5]).await;
}
