//! Tests of several nodes as one cluster: joining, failing, leaving.

mod administrators;
mod backups;
mod chaos;
mod copies;
mod demo;
mod events;
mod failover;
mod flows;
mod health;
mod joining;
mod mistakes;
mod openid;
mod organizations;
mod partitions;
mod replica_reads;
mod replicas;
mod routing;
mod saml;
mod scaling;
mod scheduled_backups;
mod signing_keys;
mod slow_links;
mod watchers;
mod webhooks;
mod zones;
