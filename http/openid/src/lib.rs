//! Endpoints and pages of the OpenID provider.

mod authorization_parameters;
mod browser;
mod discovery;
mod forward_auth;
mod management;
mod par;
mod parameters;
mod protocol;
mod realm;
mod register;
mod token;
mod userinfo;

use janua_http::capability::Capability;

pub use self::browser::IssuerPages;
pub use self::forward_auth::ForwardAuthProtocol;
pub use self::protocol::{BUCKET, OAuthProtocol};

/// The endpoints of the OpenID provider. The metadata of each issuer describes those of the protocol, not OpenAPI.
pub fn capabilities() -> Vec<Capability> {
    let for_clients = [
        discovery::endpoints(),
        token::endpoints(),
        userinfo::endpoints(),
        par::endpoints(),
        register::endpoints(),
        realm::endpoints(),
    ];
    let for_clients =
        for_clients.into_iter().flatten().map(|one| one.with_protocol(&OAuthProtocol));
    vec![
        management::capability(),
        Capability::new(for_clients.collect()).undocumented(),
        Capability::new(forward_auth::endpoints()).undocumented(),
        browser::capability(),
    ]
}
