//! Storage of a node. It connects the state machine (`janua_state`) to the engine that replicates it
//! (`janua_engine`), and manages the cluster's members, its secrets, and the restore of a backup.

pub mod cluster_key;
pub mod membership;
pub mod replication;
pub mod restore;
pub mod secret_file;
