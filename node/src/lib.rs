//! Janua, an identity server, as a library. It gives a Rust application login pages, organizations, roles, single sign-on
//! and an audit log, without a database or a second program. Several copies of the application form a cluster.
//!
//! ```no_run
#![doc = include_str!("../examples/axum_login.rs")]
//! ```
//!
//! Run it, and open <http://localhost:3000>. You create an account on the hosted pages, and return signed in.
//! The application needs this line in `Cargo.toml`, beside `axum` 0.8 and `tokio`:
//!
//! ```toml
//! janua = { path = "../janua/node", default-features = false, features = ["axum"] }
//! ```
//!
//! # Next steps
//!
//! | task | start at |
//! |---|---|
//! | define your permissions, such as `projects:write` | [`Builder::configuration`], [`api::Roles`] |
//! | protect a page or an API by a login, a permission, a group or a feature | [`Guard`], [`Session`], [`Caller`] |
//! | add the user button and the organization switcher | [`Node::router`] |
//! | manage users, organizations and members; follow events | [`api`] |
//! | test your routes | [`TemporaryNode`] |
//! | configure mail, a proxy or a cluster | [`Builder`] |
//! | show the status; back up and restore | [`api::Cluster`], [`Builder::restore`] |
//! | open the admin console | [`Node::setup_link`] |
//! | stop gracefully | [`Node::run_until`] |
//! | use another server than axum | [`Service`], [`Sessions`], [`Caller::of`] |
//!
//! A debug build needs seconds to hash a password. These optional lines in your `Cargo.toml` make logins quick:
//!
//! ```toml
//! [profile.dev.package]
//! argon2.opt-level = 3
//! blake2.opt-level = 3
//! zxcvbn.opt-level = 2
//! ```
//!
//! # The process belongs to the application
//!
//! The library installs no signal handler, allocator, subscriber, panic hook or metrics recorder. It prints nothing,
//! never exits, and changes no limit of the process. It writes its log to the `tracing` subscriber and its metrics to
//! the `metrics` recorder of the application, if there are any. Without a subscriber, you miss its warnings.
//! The filter `warn,janua=info,openraft=error` hides the details of Raft.
//!
//! It makes one exception: [`Builder::start`] selects AWS-LC as the default crypto provider of `rustls` and
//! `jsonwebtoken`, which panic if they find two. To use another provider, or to use these crates earlier, call their
//! `install_default` first.
//!
//! Several nodes can run in one process, and a node can start again after its shutdown. Both kinds of tokio runtime
//! work, with timers and I/O enabled. A node starts threads of its own for Raft, storage and password hashing.
//! Keep `panic = "unwind"`, the default: Janua restarts an actor that has panicked.
//!
//! # Features
//!
//! | feature | content |
//! |---|---|
//! | `axum` | [`Node::router`], and the extractors [`Session`] and [`Caller`] |
//! | `cli` | the program `janua`. It is a default feature, which an application does not need |

pub mod api;
mod backup;
mod builder;
mod capabilities;
mod error;
mod node;
mod service;
mod sessions;
mod temporary;
mod web;

// The hidden items serve the program and the tests. They may change in any version.
#[doc(hidden)]
pub mod config;
#[doc(hidden)]
pub mod document;
#[doc(hidden)]
pub mod migration;
#[doc(hidden)]
pub mod restore;
#[doc(hidden)]
pub mod serve;

/// The types of [`Builder::hook`].
pub mod hooks {
    pub use janua_hooks_actors::{Failure, FormerUser, Point, Request, Response, User};
}

#[doc(no_inline)]
pub use api::ApiError;
#[doc(hidden)]
pub use backup::BackupFile;
pub use backup::RecoveryKey;
pub use builder::Builder;
#[doc(hidden)]
pub use capabilities::{ExtensionOptions, actors, endpoints, register_extensions};
#[doc(inline)]
pub use config::Problem;
pub use error::Error;
pub use node::{Keys, Node};
#[doc(inline)]
pub use restore::Restored;
pub use service::Service;
pub use sessions::{
    AccessKey, Caller, Session, SessionError, SessionOrganization, SessionUser, Sessions,
};
pub use temporary::{Mail, TemporaryNode, TestUser};
pub use web::{Guard, Guarded, Rejection};
