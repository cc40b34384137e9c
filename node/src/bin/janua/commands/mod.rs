//! One module for each subcommand. The helpers that several of them use are beside `main.rs`.

pub mod access_key;
pub mod administrators;
pub mod apply;
pub mod audit_verify;
pub mod backup;
pub mod client;
pub mod cluster;
pub mod config_check;
pub mod demo;
pub mod docs;
pub mod export;
pub mod group;
pub mod health;
pub mod hook;
pub mod key;
pub mod ldap;
pub mod manual;
pub mod member;
pub mod operator_token;
pub mod organization;
pub mod restore;
pub mod serve;
pub mod tenant;
pub mod trusted_issuer;
pub mod users;
pub mod webhook;
