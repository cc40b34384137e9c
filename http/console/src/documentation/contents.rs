//! The table of contents, from `docs/SUMMARY.md`.

use super::sources::{read_text, site_path};
use crate::modules::resolve;

const SUMMARY: &str = "docs/SUMMARY.md";

/// A heading of the side bar with its entries.
pub struct Part {
    pub title: String,
    pub entries: Vec<Entry>,
}

/// A page, a group of pages, or both.
pub struct Entry {
    pub title: String,
    pub page: Option<Page>,
    pub children: Vec<Page>,
}

/// A Markdown file of the documentation.
pub struct Page {
    pub title: String,
    /// Title of its part.
    pub part: String,
    /// Path in the repository.
    pub source: String,
    /// Path in the site.
    pub path: String,
}

impl Page {
    /// Returns the path of the page's Markdown form in the site.
    pub fn markdown_path(&self) -> String {
        self.path.replace(".html", ".md")
    }

    /// Returns the URL of the site, relative to the page.
    pub fn root(&self) -> String {
        "../".repeat(self.path.matches('/').count())
    }
}

impl Entry {
    pub fn pages(&self) -> impl Iterator<Item = &Page> {
        self.page.iter().chain(&self.children)
    }

    pub fn contains(&self, page: &Page) -> bool {
        self.pages().any(|own| own.path == page.path)
    }
}

/// Reads the parts. Each is a heading with a list of links on two levels.
pub fn read() -> Vec<Part> {
    let summary = read_text(SUMMARY).unwrap_or_default();
    let parts = summary.split("\n# ").skip(1).filter_map(|text| text.split_once('\n'));
    parts.map(|(title, list)| Part { title: title.into(), entries: entries(title, list) }).collect()
}

fn entries(part: &str, list: &str) -> Vec<Entry> {
    let mut entries: Vec<Entry> = Vec::new();
    for line in list.lines() {
        let Some((indent, item)) = line.split_once("- [") else { continue };
        let Some((title, link)) = item.trim_end_matches(')').split_once("](") else { continue };
        let source = resolve(SUMMARY, link);
        let page =
            Page { title: title.into(), part: part.into(), path: site_path(&source), source };
        let page = (!link.is_empty()).then_some(page);
        match entries.last_mut() {
            Some(parent) if !indent.is_empty() => parent.children.extend(page),
            _ => entries.push(Entry { title: title.into(), page, children: Vec::new() }),
        }
    }
    entries
}
