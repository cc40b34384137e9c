//! A short chaos test with a fixed seed; `tests/long/chaos` runs longer ones.

use janua_tests::chaos::{Fault, run_faults, run_random_faults};

#[tokio::test]
#[ignore = "needs root"]
async fn responses_are_linearizable_during_faults() {
    run_random_faults(1).await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn disk_clock_and_membership_faults_violate_no_guarantee() {
    run_faults(9, async |_, cluster, step| {
        let leader = cluster.leader_of_the_default_tenant().await;
        match step {
            0 => Some(Fault::Slow(leader, 100)),
            1 => Some(Fault::Full(leader)),
            2 => Some(Fault::Ahead(leader, 24 * 24 * 3_600_000)),
            3 => Some(Fault::Grown(leader)),
            4 => Some(Fault::TenantMoved(leader)),
            _ => None,
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn mistakes_of_operators_and_damage_violate_no_guarantee() {
    run_faults(10, async |_, cluster, step| {
        let leader = cluster.leader_of_the_default_tenant().await;
        match step {
            0 => Some(Fault::OldImage(leader)),
            1 => Some(Fault::Copied(leader)),
            2 => Some(Fault::Moved),
            3 => Some(Fault::Replaced(1)),
            4 => Some(Fault::Differs(leader)),
            5 => Some(Fault::DamagedLog(leader)),
            _ => None,
        }
    })
    .await;
}
