//! The layer of identity: users, sessions, organizations, connections, API keys, and the rules of trust between them.
//! These modules use the frame, the quotas and each other. Their `records` import only other `records` of this layer.

pub mod api_keys;
pub mod applications;
pub mod audit;
mod authorization;
pub mod authorship;
pub mod callbacks;
pub mod configuration;
pub mod decisions;
pub mod device_tokens;
pub mod email_verification;
pub mod failures;
pub mod groups;
pub mod linked_accounts;
pub mod login_policy;
mod notices;
pub mod organizations;
pub mod passwords;
pub mod pictures;
pub mod previews;
pub mod proofs;
pub mod reset;
pub mod role_mapping;
pub mod roles;
pub mod sessions;
pub mod single_sign_on;
pub mod statistics;
pub mod tenants;
pub mod users;
