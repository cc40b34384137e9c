//! The admin console: its static files, the pages on which an administrator signs in, and the endpoints for
//! administrators. The console itself is a client of the REST API.
//!
//! Invariant: all URLs are relative, and the console's own pages are directly below `/console/`. A proxy may
//! serve Janua below a base path, such as `/auth`, where absolute paths would break.

pub mod administrators;
mod assets;
pub mod dev_server;
pub mod documentation;
mod health;
mod modules;
mod page;
mod passkeys;
mod preview;
mod protocol;
mod setup;
mod sign_in;

use janua_http::capability::Capability;

pub use self::protocol::ConsoleProtocol;

/// Returns the endpoints of the console. They are for browsers, so the API documents omit them.
pub fn capability() -> Capability {
    let all = [
        assets::endpoints(),
        documentation::endpoints(),
        health::endpoints(),
        sign_in::endpoints(),
        setup::endpoints(),
        passkeys::endpoints(),
        preview::endpoints(),
    ];
    let all = all.into_iter().flatten().map(|endpoint| endpoint.with_protocol(&ConsoleProtocol));
    Capability::new(all.collect()).undocumented()
}
