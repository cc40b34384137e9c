//! The test harness: real processes in their own directories, and users of their API. Tests are meant
//! to read like prose:
//!
//! ```ignore
//! let node = Node::start().await;
//! let alice = node.register("alice").await;
//! let session = alice.logs_in().await;
//! alice.changes_password("A-second-river-41").await;
//! session.expect_revoked().await;
//! ```
//!
//! No test waits for a fixed time. Every wait is for a condition, and has a deadline that fails the
//! test.

pub mod administrators;
pub mod audit;
pub mod authenticator;
pub mod breach_service;
pub mod browser;
pub mod chaos;
pub mod chromium;
pub mod clients;
pub mod cluster;
pub mod command;
pub mod concurrently;
pub mod customers;
pub mod damage;
pub mod directories;
pub mod dns_server;
pub mod endpoints;
pub mod fault_injection;
pub mod flood;
pub mod forward_proxy;
pub mod geoip_database;
pub mod history;
pub mod impersonation;
pub mod issuer;
pub mod ldap;
pub mod mails;
mod mixed_backup;
pub mod network;
pub mod node;
pub mod oauth_client;
pub mod oidc_provider;
pub mod operations;
pub mod organizations;
pub mod partial_request;
pub mod peak_memory;
pub mod pebble;
pub mod ports;
pub mod process;
pub mod program;
pub mod proxied_site;
pub mod random;
pub mod reference;
pub mod relay;
pub mod requirements;
pub mod response;
pub mod restored_tenant;
pub mod saml;
pub mod script;
pub mod seaweedfs;
pub mod second_factors;
pub mod server;
pub mod setup;
pub mod shell;
pub mod size;
pub mod slow_links;
pub mod small_disk;
pub mod smtp;
pub mod soak;
pub mod source;
pub mod tls_proxy;
pub mod traefik;
pub mod users;
pub mod visitor;
pub mod wait;
pub mod webhook_receiver;
pub mod webhook_verifier;
pub mod workload;
pub mod write_budget;
pub mod write_records;

pub use authenticator::Authenticator;
pub use browser::Browser;
pub use concurrently::concurrently;
pub use node::{Node, Setup};
pub use partial_request::PartialRequest;
pub use random::SeededRandom;
pub use response::Response;
pub use second_factors::App;
pub use users::{Session, User};
pub use webhook_receiver::WebhookReceiver;
