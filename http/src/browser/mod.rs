//! Rules for browsers: cookies, origins, languages and redirects.

pub mod cookies;
pub mod cors;
pub(crate) mod fetch_destination;
pub mod flow_cookie;
pub(crate) mod host_redirect;
pub mod language;
pub(crate) mod long_redirect;
pub mod loopback;
pub mod posting_page;
pub mod same_origin;
