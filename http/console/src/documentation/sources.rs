//! The files from which the documentation is made, by their paths in the repository.
//!
//! A release build contains the files. A debug build reads them from disk.

use rust_embed::Embed;

#[derive(Embed)]
#[folder = "../../docs"]
#[prefix = "docs/"]
pub struct Docs;

/// Scripts, styles and data of the pages.
#[derive(Embed)]
#[folder = "documentation"]
#[prefix = "assets/"]
pub struct Assets;

/// Defines `read_outside` for a list of files. `Embed` takes only whole directories.
macro_rules! outside_docs {
    ($($path:literal),* $(,)?) => {
        fn read_outside(path: &str) -> Option<Vec<u8>> {
            match path {
                #[cfg(debug_assertions)]
                $($path)|* => std::fs::read(format!("{}/../../{path}", env!("CARGO_MANIFEST_DIR"))).ok(),
                $(
                    #[cfg(not(debug_assertions))]
                    $path => Some(include_bytes!(concat!("../../../../", $path)).to_vec()),
                )*
                _ => None,
            }
        }
    };
}

outside_docs![
    "ARCHITECTURE.md",
    "BENCHMARKS.md",
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "README.md",
    "RELIABILITY.md",
    "SECURITY.md",
    "http/console/assets/icon.svg",
    "sdk/python/README.md",
    "sdk/typescript/README.md",
];

/// Returns the content of a file. The paths of `Assets` begin with `assets/`.
pub fn read(path: &str) -> Option<Vec<u8>> {
    let file = Docs::get(path).or_else(|| Assets::get(path));
    file.map(|file| file.data.into_owned()).or_else(|| read_outside(path))
}

pub fn read_text(path: &str) -> Option<String> {
    String::from_utf8(read(path)?).ok()
}

/// Returns the path in the site for a page or an image. Files from outside `docs` are in `project`.
pub fn site_path(source: &str) -> String {
    let path = source.strip_prefix("docs/").map_or_else(|| format!("project/{source}"), Into::into);
    path.replace("README.md", "index.md").replace(".md", ".html")
}
