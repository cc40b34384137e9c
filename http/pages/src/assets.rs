//! Static files of the hosted pages: a style sheet, a script and the tenant's colour. Their names
//! contain a hash of the content, so browsers cache them permanently. The logos of providers have fixed names.

use std::sync::LazyLock;

use bytes::Bytes;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::document::Document;
use janua_http::response::output::Raw;
use janua_services::theme::Colour;

use crate::icons::Icon;

const CSS: &str = "text/css";
const JAVASCRIPT: &str = "text/javascript";

/// The part of the style sheet that the console also serves.
pub const SHARED_STYLE_SHEET: &str = include_str!("../assets/pages.css");

pub(crate) const STYLE_SHEET: &str =
    concat!(include_str!("../assets/pages.css"), include_str!("../assets/hosted.css"));

/// The script, which the console also serves.
pub const SCRIPT_MODULE: &str = include_str!("../assets/pages.js");

static STYLE: LazyLock<Asset> = LazyLock::new(|| Asset::new("css", CSS, STYLE_SHEET));

static SCRIPT: LazyLock<Asset> = LazyLock::new(|| Asset::new("js", JAVASCRIPT, SCRIPT_MODULE));

/// The endpoint of the static files.
pub fn endpoints() -> Vec<Endpoint> {
    vec![get("/ui/assets/{file}", Access::Service, Limit::Free, asset)]
}

/// Returns the path of the style sheet.
pub fn style() -> &'static str {
    &STYLE.path
}

/// Returns the path of the script.
pub fn script() -> &'static str {
    &SCRIPT.path
}

/// Returns the path of the style sheet for a colour.
pub(crate) fn theme(colour: Colour) -> String {
    format!("/ui/assets/theme-{}.css", colour.to_string().trim_start_matches('#'))
}

struct Asset {
    path: String,
    immutable: Document,
    /// Same content without permanent caching. It serves requests with the file name of another
    /// version during a rolling upgrade.
    fallback: Document,
}

impl Asset {
    fn new(extension: &str, content_type: &'static str, source: &str) -> Self {
        // Visitors need not load the lines that have only a comment.
        let is_comment =
            |line: &str| line.starts_with("//") || (line.starts_with("/*") && line.ends_with("*/"));
        let text: String =
            source.split_inclusive('\n').filter(|line| !is_comment(line.trim())).collect();
        let text = Bytes::from(text);
        let document = || Document::new(content_type, text.clone());
        let path = format!("/ui/assets/pages-{}.{extension}", document().tag());
        Self { path, immutable: document().immutable(), fallback: document() }
    }

    fn named(&self, file: &str) -> &Document {
        if self.path.ends_with(&format!("/{file}")) { &self.immutable } else { &self.fallback }
    }
}

async fn asset(call: Call, _: Empty) -> Result<Raw, Error> {
    let file = call.parameters.get("file").unwrap_or_default();
    let (name, extension) = file.rsplit_once('.').ok_or_else(Error::not_found)?;
    let document = match (name.split_once('-'), extension) {
        (Some(("pages", _)), "css") => STYLE.named(file).respond(&call.headers),
        (Some(("pages", _)), "js") => SCRIPT.named(file).respond(&call.headers),
        (Some(("theme", digits)), "css") => {
            let colour = Colour::of_digits(digits).ok_or_else(Error::not_found)?;
            let sheet = Document::new(CSS, colour.style_sheet().into());
            sheet.immutable().respond(&call.headers)
        }
        (None, "svg") => {
            let logo = Icon::logo_file(name).ok_or_else(Error::not_found)?;
            Document::new("image/svg+xml", logo.into()).respond(&call.headers)
        }
        _ => return Err(Error::not_found()),
    };
    Ok(Raw(document))
}
