//! Checks of the rendered documentation and of its sources.

use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

use super::markdown::{replace_links, sections, to_html};
use super::sources::{Docs, read, read_text, site_path};
use super::{Host, Site};
use crate::modules::resolve;

/// Returns the values of an attribute in the tags of a page.
fn attributes<'a>(page: &'a str, name: &str) -> Vec<&'a str> {
    let start = format!(" {name}=\"");
    let tags = page.split('<').filter_map(|rest| rest.split('>').next());
    tags.filter_map(|tag| tag.split_once(&start)?.1.split('"').next()).collect()
}

#[test]
fn every_page_is_in_the_table_of_contents() {
    let site = Site::new(Host::Static);
    let pages = Docs::iter().filter(|path| path.ends_with(".md") && path != "docs/SUMMARY.md");
    let missing: Vec<_> =
        pages.filter(|source| site.paths().all(|path| path != site_path(source))).collect();
    assert!(missing.is_empty(), "docs/SUMMARY.md lacks {missing:#?}");
}

#[test]
fn every_link_anchor_and_image_resolves() {
    let site = Site::new(Host::Static);
    let render = |path| site.file(path).unwrap_or_else(|| panic!("sources.rs lacks {path}"));
    let is_markdown = |path: &str| path.ends_with(".md") || path == "llms.txt";
    let mut files = BTreeMap::new();
    for path in site.paths() {
        let mut text = String::from_utf8(render(path)).unwrap_or_default();
        if is_markdown(path) {
            text = to_html(&text, &sections(&text), |link| Some(link.into()));
        }
        files.insert(path, text);
    }
    let anchors: BTreeMap<_, _> =
        files.iter().map(|(path, text)| (*path, attributes(text, "id"))).collect();
    let mut broken = Vec::new();
    for (path, page) in
        files.iter().filter(|(path, _)| path.ends_with(".html") || is_markdown(path))
    {
        let links = [attributes(page, "href"), attributes(page, "src")].concat();
        for link in links.into_iter().filter(|link| !link.contains(':')) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if link.starts_with('#') { (*path).into() } else { resolve(path, file) };
            let ids = anchors.get(target.as_str());
            if !ids.is_some_and(|ids| anchor.is_empty() || ids.contains(&anchor)) {
                broken.push(format!("{path}: {link:?}"));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn every_diagram_is_drawn_from_its_current_source() {
    for source in Docs::iter().filter(|path| path.ends_with(".mmd")) {
        let hash = Sha256::digest(read(&source).unwrap());
        let hash: String = hash.iter().map(|byte| format!("{byte:02x}")).collect();
        let image = read_text(&source.replace(".mmd", ".svg")).unwrap_or_default();
        assert!(image.contains(&hash), "{source} has changed: run docs/diagrams/render");
    }
}

#[test]
fn the_help_of_each_console_page_exists() {
    let navigation = include_str!("../../assets/pages/index.js");
    let pages = navigation.split("help: '").skip(1).filter_map(|rest| rest.split('\'').next());
    let pages = pages.collect::<Vec<_>>();
    let site = Site::new(Host::Node);
    assert!(!pages.is_empty());
    for page in pages {
        assert!(site.file(&format!("{page}.html")).is_some(), "{page}");
    }
}

#[test]
fn each_heading_has_its_own_anchor() {
    let text = "## Logs, `traces`\n## Logs, traces\n";
    let page = to_html(text, &sections(text), |_| None);
    assert_eq!(attributes(&page, "id"), ["logs-traces", "logs-traces-1"]);
}

#[test]
fn a_link_without_a_target_in_the_site_becomes_text() {
    let page =
        to_html("[a](a.rs) [b](b.md)", &[], |link| (link == "b.md").then(|| "b.html".into()));
    assert_eq!(page, "<p>a <a href=\"b.html\">b</a></p>\n");
}

#[test]
fn markdown_keeps_everything_but_the_targets_of_links() {
    let text = "[`a`](a.rs) [![b](b.png)](b.md) `[c](c.md)` <img src=\"d.png\">\n";
    let page = replace_links(text, |link| (link != "a.rs").then(|| format!("../{link}")));
    assert_eq!(page, "`a` [![b](../b.png)](../b.md) `[c](c.md)` <img src=\"../d.png\">\n");
}

#[test]
fn llms_txt_lists_every_page_as_markdown() {
    let site = Site::new(Host::Static);
    let index = String::from_utf8(site.file("llms.txt").unwrap()).unwrap();
    for page in site.paths().filter_map(|path| path.strip_suffix(".html")) {
        assert!(index.contains(&format!("]({page}.md)\n")), "{page}");
    }
}
