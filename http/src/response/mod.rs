//! Writing of a response: its envelope, its headers and its content.

pub mod body;
pub mod document;
pub mod output;
pub(crate) mod response_headers;
pub mod serialize;
pub mod yaml;
