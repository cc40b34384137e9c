//! Static files of the console. They need neither a login nor a quorum.
//!
//! Decision: every path contains one hash of all files. Otherwise a browser could combine cached modules of
//! the old version with those of the new one during an upgrade.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, LazyLock, PoisonError, RwLock};

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use bytes::Bytes;
use http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY};
use http::{HeaderValue, StatusCode};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::document::Document;
use janua_http::response::output::Raw;
use janua_pages::page::{OPENER_POLICY, see_other};
use rust_embed::Embed;
use sha2::{Digest, Sha256};

use crate::modules;

/// The page that loads all other files.
const INDEX: &str = "index.html";

/// Placeholder in that page for the directory of the files.
const PLACEHOLDER: &str = "{{assets}}";

/// The scripts whose texts are code for applications. They need their comments and indentation.
const EXAMPLES: [&str; 2] = ["pages/applications/frameworks.js", "pages/applications/proxies.js"];

/// The directory whose scripts are sent as one.
const PAGES: &str = "pages/";

/// A release build contains the files. A debug build reads them from disk.
#[derive(Embed)]
#[folder = "assets"]
struct Directory;

static BUNDLE: LazyLock<RwLock<Arc<Bundle>>> =
    LazyLock::new(|| RwLock::new(Arc::new(Bundle::new(read_files()))));

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/console", Access::Service, Limit::Free, add_slash)
            .describes("Console: redirect to its page"),
        get("/console/", Access::Service, Limit::Free, index).describes("Console: its page"),
        get("/console/assets/{hash}/{*file}", Access::Service, Limit::Free, asset)
            .describes("Console: a file that its pages load"),
    ]
}

/// All files, ready to be sent.
pub struct Bundle {
    hash: String,
    index: Document,
    /// Content security policy of the page.
    policy: String,
    files: HashMap<String, Document>,
}

impl Bundle {
    /// Returns the files for a new page. A debug build reads them again.
    pub fn for_page() -> Arc<Self> {
        if cfg!(debug_assertions) {
            let files = read_files();
            if hash(&files) != Self::current().hash {
                *BUNDLE.write().unwrap_or_else(PoisonError::into_inner) =
                    Arc::new(Self::new(files));
            }
        }
        Self::current()
    }

    /// Returns the directory of the files, relative to `/console/`.
    pub fn directory(&self) -> String {
        directory(&self.hash)
    }

    fn current() -> Arc<Self> {
        BUNDLE.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn new(mut files: BTreeMap<String, Bytes>) -> Self {
        let hash = hash(&files);
        let index = files.remove(INDEX).unwrap_or_default();
        let index = String::from_utf8_lossy(&index).replace(PLACEHOLDER, &directory(&hash));
        let document = |(path, content): (String, Bytes)| {
            let document = Document::new(media_type(&path), content).immutable();
            (path, document)
        };
        Self {
            hash,
            policy: policy(&index),
            index: Document::new("text/html; charset=utf-8", index.into()),
            files: files.into_iter().map(document).collect(),
        }
    }
}

/// Reads the files of the console, and those that it shares with the hosted pages.
fn read_files() -> BTreeMap<String, Bytes> {
    let own = Directory::iter()
        .filter_map(|path| Some((path.to_string(), Directory::get(&path)?.data.into_owned())));
    let shared = [
        ("pages.css", janua_pages::assets::SHARED_STYLE_SHEET),
        ("pages.js", janua_pages::assets::SCRIPT_MODULE),
    ];
    let all = own.chain(shared.map(|(path, text)| (path.to_owned(), text.as_bytes().to_vec())));
    let mut files = BTreeMap::new();
    let mut pages = BTreeMap::new();
    for (path, content) in all {
        let is_code = [".js", ".mjs", ".css"].iter().any(|end| path.ends_with(end));
        if !is_code || EXAMPLES.contains(&path.as_str()) {
            files.insert(path, content.into());
        } else if let Some(page) = path.strip_prefix(PAGES) {
            pages.insert(page.into(), String::from_utf8_lossy(&compact(&content)).into());
        } else {
            files.insert(path, compact(&content).into());
        }
    }
    files.insert([PAGES, modules::ENTRY].concat(), modules::join(&pages).into());
    files
}

/// Removes indentation, empty lines, and lines that contain only a comment.
fn compact(script: &[u8]) -> Vec<u8> {
    let mut is_in_comment = false;
    let lines = script.split(|byte| *byte == b'\n').map(|line| {
        let text = line.trim_ascii();
        let may_be_comment = is_in_comment || text.starts_with(b"/*");
        let end = may_be_comment.then(|| text.windows(2).position(|pair| pair == b"*/")).flatten();
        let has_code = end.is_some_and(|end| end + 2 < text.len());
        let is_comment = is_in_comment || (text.starts_with(b"/*") && !has_code);
        is_in_comment = is_comment && end.is_none();
        if is_comment {
            end.map_or(&[][..], |end| &text[end + 2..])
        } else if text.starts_with(b"//") {
            &[][..]
        } else {
            text
        }
    });
    lines.filter(|line| !line.is_empty()).collect::<Vec<_>>().join(&b'\n')
}

fn hash(files: &BTreeMap<String, Bytes>) -> String {
    let mut all = Sha256::new();
    for (path, content) in files {
        all.update(Sha256::digest(path));
        all.update(Sha256::digest(content));
    }
    URL_SAFE_NO_PAD.encode(&all.finalize()[..9])
}

fn directory(hash: &str) -> String {
    format!("assets/{hash}")
}

/// Returns the media type of a file, by its extension.
pub fn media_type(path: &str) -> &'static str {
    match path.rsplit_once('.').map(|(_, extension)| extension) {
        Some("js" | "mjs") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("html") => "text/html; charset=utf-8",
        Some("md") => "text/markdown; charset=utf-8",
        Some("png") => "image/png",
        Some("svg") => "image/svg+xml",
        Some("json") => "application/json",
        _ => "text/plain; charset=utf-8",
    }
}

/// Returns the content security policy. The import map is the only inline script, and no script may create markup.
fn policy(index: &str) -> String {
    let start = index.split_once(r#"<script type="importmap">"#).unwrap_or_default().1;
    let import_map = start.split_once("</script>").unwrap_or_default().0;
    format!(
        "default-src 'none'; script-src 'self' 'sha256-{}'; style-src 'self'; \
         img-src 'self' data:; connect-src 'self'; frame-src 'self'; form-action 'self'; \
         base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; \
         trusted-types 'none'",
        STANDARD.encode(Sha256::digest(import_map))
    )
}

async fn add_slash(_: Call, _: Empty) -> Result<Raw, Error> {
    see_other("console/").map(Raw)
}

async fn index(call: Call, _: Empty) -> Result<Raw, Error> {
    let bundle = Bundle::for_page();
    let mut response = bundle.index.respond(&call.headers);
    let policy = HeaderValue::from_str(&bundle.policy)
        .map_err(|_| Error::internal("the policy of the console is no valid header"))?;
    let headers = response.headers_mut();
    headers.insert(CONTENT_SECURITY_POLICY, policy);
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    headers.insert(OPENER_POLICY, HeaderValue::from_static("same-origin"));
    Ok(Raw(response))
}

async fn asset(call: Call, _: Empty) -> Result<Raw, Error> {
    let bundle = Bundle::current();
    let is_current = call.parameters.get("hash") == Some(bundle.hash.as_str());
    let path = call.parameters.get("file").filter(|_| is_current).ok_or_else(Error::not_found)?;
    if let Some(file) = bundle.files.get(path) {
        return Ok(Raw(file.respond(&call.headers)));
    }
    // The sources of Preact import modules without an extension.
    let module = format!("{path}.js");
    let name = module.rsplit('/').next().filter(|_| bundle.files.contains_key(&module));
    let mut response = see_other(name.ok_or_else(Error::not_found)?)?;
    *response.status_mut() = StatusCode::PERMANENT_REDIRECT;
    let forever = HeaderValue::from_static("public, max-age=31536000, immutable");
    response.headers_mut().insert(CACHE_CONTROL, forever);
    Ok(Raw(response))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_of_comments_are_removed() {
        let script = "/** a */\n  /**\n * b\n */\n/** @type {C} */ (c);\n * d; // e\n\t// f\n";
        assert_eq!(compact(script.as_bytes()), b"/** @type {C} */ (c);\n* d; // e");
    }
}
