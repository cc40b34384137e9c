//! Use cases of users, login methods, sessions, organizations, roles, single sign-on, tenants, API keys and audit.
//! Each capability has a handle, such as [`sessions::Sessions`].

pub mod api_keys;
pub mod audit;
pub mod email_codes;
pub mod email_verification;
pub mod failures;
pub mod magic_links;
pub mod mfa;
pub mod organizations;
pub mod passkeys;
pub mod password_reset;
pub mod passwords;
pub mod phones;
pub mod pictures;
pub mod previews;
mod reauthentication;
pub mod role_mapping;
pub mod roles;
pub mod sessions;
pub mod single_sign_on;
pub mod statistics;
pub mod tenants;
pub mod upstream;
pub mod users;
