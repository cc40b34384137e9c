//! A load of token checks at every node, from before a removal until after it.

use std::cell::Cell;

use futures::future::{join, join_all};
use janua_tests::Node;

use super::credentials::{Holder, Usage};

/// Copies a usage, if it is a check that a node caches.
fn copy_check(usage: &Usage) -> Option<Usage> {
    Some(match usage {
        Usage::Bearer(path, token) if !path.starts_with("/scim/") => {
            Usage::Bearer(path.clone(), token.clone())
        }
        Usage::Introspection(token) => Usage::Introspection(token.clone()),
        Usage::IntrospectionBy(client, token) => {
            Usage::IntrospectionBy(client.clone(), token.clone())
        }
        Usage::ProxyCookie(cookie) => Usage::ProxyCookie(cookie.clone()),
        Usage::AccessKey(key) => Usage::AccessKey(key.clone()),
        _ => return None,
    })
}

/// Runs a removal under load. For each check and node, it returns if the first request after the removal's response
/// was accepted.
pub async fn check_during<'a>(
    removal: impl Future<Output = ()>,
    nodes: &[Node],
    holder: &Holder,
    credentials: &[(&'a str, Usage)],
) -> Vec<(&'a str, bool)> {
    let checks = credentials.iter().filter(|(_, usage)| copy_check(usage).is_some());
    let checks: Vec<_> = checks.collect();
    let is_accepted = async |usage: &Usage, node: &Node| {
        copy_check(usage).expect("a check").attempt(node, holder).await.0
    };
    for (kind, usage) in &checks {
        let accepted = join_all(nodes.iter().map(|node| is_accepted(usage, node))).await;
        assert!(!accepted.contains(&false), "{kind} before the removal");
    }
    let is_answered = Cell::new(false);
    let load = nodes.iter().map(async |node| {
        for (_, usage) in checks.iter().cycle().take_while(|_| !is_answered.get()) {
            is_accepted(usage, node).await;
        }
    });
    let afterwards = async {
        removal.await;
        is_answered.set(true);
        let all = nodes.iter().flat_map(|node| checks.iter().map(move |check| (node, *check)));
        join_all(all.map(async |(node, (kind, usage))| (*kind, is_accepted(usage, node).await)))
            .await
    };
    join(join_all(load), afterwards).await.1
}
