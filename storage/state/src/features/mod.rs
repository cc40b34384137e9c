//! The layer of features: capabilities that build on identity.

pub mod accounts;
pub mod audit;
pub mod email_codes;
pub mod last_mail;
pub mod login_check;
pub mod magic_links;
pub mod mfa;
pub mod passkeys;
pub mod password_login;
pub mod password_reset;
pub mod personal_data;
pub mod phones;
pub mod upstream;
