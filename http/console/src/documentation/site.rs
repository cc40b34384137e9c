//! The files of the documentation, as a browser receives them.
//!
//! Invariant: all links are relative. The site can be served below any path, such as `/console/docs/` behind
//! a proxy with a base path, where absolute links would break.

use std::collections::BTreeMap;

use askama::Template;
use serde_json::json;

use super::contents::{self, Entry, Page, Part};
use super::markdown::{self, Section};
use super::sources::{self, Assets, Docs, site_path};
use crate::modules::resolve;

/// The server of a site.
#[derive(Clone, Copy, PartialEq)]
pub enum Host {
    /// A node. The pages link to its console and to its other paths, such as `/docs`.
    Node,
    /// Any server of static files.
    Static,
}

/// The documentation. It renders each file on demand.
pub struct Site {
    host: Host,
    parts: Vec<Part>,
    files: BTreeMap<String, File>,
}

enum File {
    /// A page, by its position in the table of contents.
    Page(usize),
    /// The same page as Markdown.
    Markdown(usize),
    /// An unchanged copy of this source.
    Copy(String),
    SearchIndex,
    /// The table of contents for language models (<https://llmstxt.org>).
    MarkdownIndex,
}

#[derive(Template)]
#[template(path = "console/documentation.html")]
struct Article<'a> {
    page: &'a Page,
    parts: &'a [Part],
    /// Relative URL of the site.
    root: &'a str,
    is_on_node: bool,
    title: &'a str,
    content: &'a str,
    outline: Vec<&'a Section>,
    previous: Option<&'a Page>,
    next: Option<&'a Page>,
}

impl Site {
    /// Lists the files for a host.
    pub fn new(host: Host) -> Self {
        let mut site = Self { host, parts: contents::read(), files: BTreeMap::new() };
        let mut files = BTreeMap::new();
        for (position, page) in site.pages().enumerate() {
            files.insert(page.path.clone(), File::Page(position));
            files.insert(page.markdown_path(), File::Markdown(position));
        }
        let images = Docs::iter().filter(|path| path.ends_with(".png") || path.ends_with(".svg"));
        files.extend(images.map(|source| (site_path(&source), File::Copy(source.into()))));
        files.extend(Assets::iter().map(|path| (path.to_string(), File::Copy(path.into()))));
        files.insert("assets/icon.svg".into(), File::Copy("http/console/assets/icon.svg".into()));
        files.insert("assets/search-index.json".into(), File::SearchIndex);
        files.insert("llms.txt".into(), File::MarkdownIndex);
        site.files = files;
        site
    }

    /// Returns the relative paths of all files.
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.files.keys().map(String::as_str)
    }

    /// Returns the content of a file, or `None` if the file or its source does not exist.
    pub fn file(&self, path: &str) -> Option<Vec<u8>> {
        match self.files.get(path)? {
            File::Page(position) => self.render(*position).map(String::into_bytes),
            File::Markdown(position) => self.render_markdown(*position).map(String::into_bytes),
            File::Copy(source) => sources::read(source),
            File::SearchIndex => self.search_index(),
            File::MarkdownIndex => self.markdown_index().map(String::into_bytes),
        }
    }

    fn pages(&self) -> impl Iterator<Item = &Page> {
        self.parts.iter().flat_map(|part| &part.entries).flat_map(Entry::pages)
    }

    fn render(&self, position: usize) -> Option<String> {
        let page = self.pages().nth(position)?;
        let text = sources::read_text(&page.source)?;
        let root = page.root();
        let sections = markdown::sections(&text);
        let article = Article {
            page,
            parts: &self.parts,
            root: &root,
            is_on_node: self.host == Host::Node,
            title: &sections.first()?.heading,
            content: &markdown::to_html(&text, &sections, |link| self.locate(page, link, ".html")),
            outline: sections.iter().filter(|section| section.level == 2).collect(),
            previous: position.checked_sub(1).and_then(|previous| self.pages().nth(previous)),
            next: self.pages().nth(position + 1),
        };
        article.render().ok()
    }

    fn render_markdown(&self, position: usize) -> Option<String> {
        let page = self.pages().nth(position)?;
        let text = sources::read_text(&page.source)?;
        Some(markdown::replace_links(&text, |link| self.locate(page, link, ".md")))
    }

    /// Returns the URL for a link of a page. Source code has none, and the paths of a node have one only there.
    /// A link to another page receives the `extension`.
    fn locate(&self, page: &Page, link: &str, extension: &str) -> Option<String> {
        let root = page.root();
        let (file, anchor) = link.split_at(link.find('#').unwrap_or(link.len()));
        if file.is_empty() || file.contains(':') {
            return Some(link.into());
        }
        if file.starts_with('/') {
            return (self.host == Host::Node).then(|| format!("{root}../..{link}"));
        }
        let source = resolve(&page.source, file);
        let paths = [site_path(&source), site_path(&format!("{source}/README.md"))];
        let path = paths.iter().find(|path| self.files.contains_key(*path))?;
        Some(format!("{root}{}{anchor}", path.replace(".html", extension)))
    }

    /// Returns the first paragraph of the first page, and a list of all pages.
    fn markdown_index(&self) -> Option<String> {
        let welcome = self.render_markdown(0)?;
        let mut text = format!("# Janua\n\n> {}\n", welcome.split("\n\n").nth(1)?);
        for part in &self.parts {
            text += &format!("\n## {}\n\n", part.title);
            for entry in &part.entries {
                if let Some(page) = &entry.page {
                    text += &format!("- [{}]({})\n", page.title, page.markdown_path());
                }
                for page in &entry.children {
                    let path = page.markdown_path();
                    text += &format!("- [{}: {}]({path})\n", entry.title, page.title);
                }
            }
        }
        Some(text)
    }

    /// Returns the text of all pages. The browser builds the index from it.
    fn search_index(&self) -> Option<Vec<u8>> {
        let pages = self.pages().filter_map(|page| {
            let sections = markdown::sections(&sources::read_text(&page.source)?);
            Some(json!({ "path": page.path, "part": page.part, "label": page.title, "sections": sections }))
        });
        serde_json::to_vec(&pages.collect::<Vec<_>>()).ok()
    }
}
