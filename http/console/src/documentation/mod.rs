//! The documentation, to which the console links. It needs neither a login nor a quorum.
//!
//! Decision: the pages are compiled into the program. They therefore describe the running version, and also
//! work on a network without internet access.

mod contents;
mod markdown;
mod site;
mod sources;
#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::sync::{LazyLock, OnceLock};

use http::HeaderValue;
use http::header::CONTENT_SECURITY_POLICY;
use janua_base::task;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::document::Document;
use janua_http::response::output::Raw;
use janua_pages::page::see_other;

pub use self::site::{Host, Site};
use crate::assets::media_type;

/// The pages share their origin with the console, so they run only our own script files.
const PAGE_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
    img-src 'self'; connect-src 'self'; form-action 'none'; base-uri 'none'; \
    frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

/// An SVG image has its styles inline, and runs no script.
const IMAGE_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";

static SITE: LazyLock<Site> = LazyLock::new(|| Site::new(Host::Node));

/// The response for each path. The first request creates it.
///
/// Invariant: the cache has one entry for each known path, and a request never adds one. These endpoints have
/// no login and no rate limit, so invented paths could otherwise fill the memory.
static DOCUMENTS: LazyLock<HashMap<String, OnceLock<Option<Document>>>> =
    LazyLock::new(|| SITE.paths().map(|path| (path.to_owned(), OnceLock::new())).collect());

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/console/docs", Access::Service, Limit::Free, add_slash)
            .describes("Console: redirect to the documentation"),
        get("/console/docs/", Access::Service, Limit::Free, file)
            .describes("Console: the first page of the documentation"),
        get("/console/docs/{*file}", Access::Service, Limit::Free, file)
            .describes("Console: a file of the documentation"),
    ]
}

async fn add_slash(_: Call, _: Empty) -> Result<Raw, Error> {
    see_other("docs/").map(Raw)
}

async fn file(call: Call, _: Empty) -> Result<Raw, Error> {
    let path = call.parameters.get("file").unwrap_or("index.html");
    let (path, slot) = DOCUMENTS.get_key_value(path).ok_or_else(Error::not_found)?;
    if slot.get().is_none() {
        let load = || Some(Document::new(media_type(path), SITE.file(path)?.into()));
        task::named("documentation")
            .spawn_blocking(move || slot.get_or_init(load))
            .await
            .map_err(|error| Error::internal(format!("{path} could not be rendered: {error}")))?;
    }
    let document = slot.get().and_then(Option::as_ref).ok_or_else(Error::not_found)?;
    let mut response = document.respond(&call.headers);
    let policy = if path.ends_with(".svg") { IMAGE_POLICY } else { PAGE_POLICY };
    response.headers_mut().insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(policy));
    Ok(Raw(response))
}
