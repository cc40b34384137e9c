//! Throughput of three nodes. Durable refreshes are compared with etcd, `GET /users/me` through
//! another node with the leader of the tenant, and logins with bare Argon2id.

use super::super::clients::{Login, Me};
use super::super::login::{USERS, bare_argon2, cores, reference_text};
use super::super::refresh::beside;
use super::super::{CONNECTIONS, sessions, users};
use super::{everywhere, only, three};
use crate::Effort;
use crate::etcd::Etcd;
use crate::load::{Measured, Pace, Target, run_on};
use crate::table::{Table, median, spread};

/// Measures refreshes.
pub async fn refresh(effort: Effort, table: &mut Table) {
    let Some(etcd) = Etcd::of(3).await else {
        eprintln!("etcd is not available: the row is skipped");
        return;
    };
    let cluster = three().await;
    let sessions = sessions(cluster.node(1), CONNECTIONS).await;
    let [ours, theirs, ratio] = beside(&etcd, &everywhere(&cluster), sessions, effort).await;
    let work = "three nodes: `POST /auth/refresh`, 64 connections";
    table.add(work, ours, theirs, ratio, "–");
}

/// Measures `GET /users/me`.
pub async fn me(effort: Effort, table: &mut Table) {
    let cluster = three().await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let other = if leader == 1 { 2 } else { 1 };
    let sessions = sessions(cluster.node(leader), CONNECTIONS).await;
    let clients =
        || sessions.iter().map(|session| Me::with(vec![session.access_token.clone()])).collect();
    let mut ratios = vec![];
    let mut ours = String::new();
    let mut theirs = String::new();
    let mut for_other = vec![];
    let mut for_own = vec![];
    for _ in 0..effort.rounds {
        let measure =
            async |target: Target| run_on(&target, clients(), effort.time, Pace::Flat).await;
        let (at_leader, _) = measure(only(&cluster, leader)).await;
        let (at_other, _) = measure(only(&cluster, other)).await;
        assert_eq!((at_leader.bad, at_other.bad), (0, 0), "every request is accepted");
        ratios.push(at_other.rate() / at_leader.rate());
        for_other.push(at_other.cpu_each_of(leader - 1));
        for_own.push(at_leader.cpu_each_of(leader - 1));
        (ours, theirs) = (at_other.summary(), at_leader.summary());
    }
    let work = "three nodes: `GET /users/me` at a node that does not lead the tenant";
    table.add(work, ours, format!("at the leader: {theirs}"), spread(&ratios), "at least 0.7");
    let ratios: Vec<f64> = for_other.iter().zip(&for_own).map(|(other, own)| other / own).collect();
    table.add(
        "three nodes: the leader's CPU for such a request",
        format!("{:.1} µs", median(for_other)),
        format!("for a request at the leader: {:.1} µs", median(for_own)),
        spread(&ratios),
        "at most 0.2",
    );
}

/// Measures logins, with clients at every node, and with all clients at a node that does not lead
/// the tenant.
pub async fn login(effort: Effort, table: &mut Table) {
    let cluster = three().await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let other = if leader == 1 { 2 } else { 1 };
    let users = users(cluster.node(leader), USERS).await;
    let users: Vec<_> = users.into_iter().map(|user| (user.email, user.password)).collect();
    let places = [
        ("every node", everywhere(&cluster)),
        ("a node that does not lead the tenant", only(&cluster, other)),
    ];
    for (place, target) in places {
        let clients = |turn: usize| {
            (0..cores() * 4).map(|number| Login::new(users.clone(), number + turn)).collect()
        };
        let mut ratios = vec![];
        let mut ours = String::new();
        let mut theirs = String::new();
        for round in 0..effort.rounds {
            let reference = tokio::task::block_in_place(|| bare_argon2(effort.time));
            let measured: Measured =
                run_on(&target, clients(round * 13), effort.time, Pace::Flat).await.0;
            assert_eq!(measured.bad, 0, "every login fits");
            ratios.push(measured.rate() / reference);
            ours = measured.summary();
            theirs = reference_text(reference);
        }
        let work = format!("three nodes: `POST /auth/login`, clients at {place}");
        table.add(&work, ours, theirs, spread(&ratios), "0.93");
    }
}
