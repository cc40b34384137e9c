//! Rules for browsers: cookies, origins, languages and redirects.

pub mod cookies;
pub mod cors;
pub mod flow_cookie;
pub mod language;
pub(crate) mod long_redirect;
pub mod posting_page;
pub mod same_origin;
