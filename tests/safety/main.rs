//! Guarantees under failures and attacks, one file each.

mod backup;
mod bucket_credentials;
mod damage;
mod descriptors;
mod disk;
mod durability;
mod enumeration;
mod fixtures;
mod idempotency;
mod lost_machine;
mod memory;
mod migration;
mod offline;
mod one_file;
mod operators;
mod panics;
mod purge;
mod revocation;
mod secrets;
mod startup;
mod stopped_node;
mod systemd;
mod unwritable_outputs;
