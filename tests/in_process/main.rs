//! Tests of the HTTP layer. They cover the pipeline without sockets, the server with sockets, and
//! the endpoints with real actors and storage.
#![expect(clippy::unwrap_used, reason = "helpers of tests fail as tests do")]

mod activity;
mod administrators;
mod applications;
mod authorization_times;
mod back_end;
mod bounds;
mod browser_sessions;
mod clock;
mod cluster;
mod console;
mod cors;
mod disclosure;
mod documents;
mod doors;
mod embedded;
mod ended_sessions;
mod endpoints;
mod events;
mod expressions;
mod forwarding;
mod head;
mod imports;
mod lists;
mod logout;
mod pages;
mod pictures;
mod pipeline;
mod proof_of_work;
mod protocols;
mod restores;
mod round_trips;
mod saml_clients;
mod schemas;
mod scim_syntax;
mod scopes;
mod sdk_applications;
mod server;
mod sessions;
mod support;
mod tenant_hosts;
mod test_server;
mod token_checks;
mod tolerance;
