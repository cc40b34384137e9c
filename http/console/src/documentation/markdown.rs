//! Conversion of Markdown to HTML, to Markdown with the links of the site, and to plain text for the search.

use std::ops::Range;

use pulldown_cmark::{Alignment, CowStr, Event, LinkType, Options, Parser, Tag, TagEnd, html};
use serde::Serialize;

/// A heading with the text up to the next heading.
#[derive(Serialize)]
pub struct Section {
    pub anchor: String,
    pub heading: String,
    pub text: String,
    #[serde(skip)]
    pub level: usize,
}

/// Replacements in the output of `pulldown-cmark`. The keyboard must reach all that scrolls, a
/// header must have a text, and the content security policy forbids inline styles.
const REPLACEMENTS: [(&str, &str); 5] = [
    ("<pre>", r#"<pre tabindex="0">"#),
    ("<table>", r#"<div class="table" tabindex="0"><table>"#),
    ("</table>", "</table></div>"),
    (r#" style="text-align: right""#, r#" class="number""#),
    ("<th></th>", "<td></td>"),
];

fn parse(text: &str) -> Parser<'_> {
    Parser::new_ext(text, Options::ENABLE_TABLES | Options::ENABLE_TASKLISTS)
}

/// Splits a page at its headings. The first section has the title.
pub fn sections(text: &str) -> Vec<Section> {
    let mut sections: Vec<Section> = Vec::new();
    let mut is_heading = false;
    for event in parse(text) {
        if let Event::Start(Tag::Heading { level, .. }) = event {
            let (anchor, heading, text) = Default::default();
            sections.push(Section { anchor, heading, text, level: level as usize });
            is_heading = true;
        }
        let Some((section, earlier)) = sections.split_last_mut() else { continue };
        let target = if is_heading { &mut section.heading } else { &mut section.text };
        match event {
            Event::Text(text) | Event::Code(text) => target.push_str(&text),
            Event::SoftBreak => target.push(' '),
            Event::End(TagEnd::TableCell) => target.push('\t'),
            Event::End(TagEnd::Paragraph | TagEnd::Item | TagEnd::TableHead | TagEnd::TableRow) => {
                target.push('\n');
            }
            Event::End(TagEnd::Heading(_)) => {
                section.anchor = anchor(&section.heading, earlier);
                is_heading = false;
            }
            _ => {}
        }
    }
    sections
}

/// Returns the anchor that GitHub gives to a heading. A repeated heading receives a number.
fn anchor(heading: &str, earlier: &[Section]) -> String {
    let words = heading.to_lowercase().replace(' ', "-");
    let name =
        words.replace(|letter: char| !letter.is_alphanumeric() && !"-_".contains(letter), "");
    let mut anchor = name.clone();
    let mut count = 0;
    while earlier.iter().any(|section| section.anchor == anchor) {
        count += 1;
        anchor = format!("{name}-{count}");
    }
    anchor
}

/// Renders a page. `locate` returns the URL for the target of a link. A link without one becomes text.
pub fn to_html(
    text: &str,
    sections: &[Section],
    locate: impl Fn(&str) -> Option<String>,
) -> String {
    let mut anchors = sections.iter().map(|section| section.anchor.as_str());
    let mut is_link = false;
    let mut events = Vec::new();
    for mut event in parse(text) {
        match &mut event {
            Event::Start(Tag::Heading { id, .. }) => *id = anchors.next().map(CowStr::from),
            Event::Start(Tag::Link { dest_url, .. }) => {
                let Some(url) = locate(dest_url) else { continue };
                *dest_url = url.into();
                is_link = true;
            }
            Event::End(TagEnd::Link) if !is_link => continue,
            Event::End(TagEnd::Link) => is_link = false,
            Event::Start(Tag::Image { dest_url, .. }) => {
                *dest_url = locate(dest_url).unwrap_or_default().into();
            }
            Event::Start(Tag::Table(columns)) => {
                let others = columns.iter_mut().filter(|column| **column != Alignment::Right);
                others.for_each(|column| *column = Alignment::None);
            }
            Event::Html(markup) | Event::InlineHtml(markup) => {
                *markup = locate_image(markup, &locate).map_or(markup.clone(), CowStr::from);
            }
            Event::TaskListMarker(_) => {
                event = Event::InlineHtml(r#"<input type="checkbox" aria-label="Done"> "#.into());
            }
            _ => {}
        }
        events.push(event);
    }
    let mut page = String::new();
    html::push_html(&mut page, events.into_iter());
    REPLACEMENTS.iter().fold(page, |page, (old, new)| page.replace(old, new))
}

/// Returns a page as Markdown. Only its links change, as in [`to_html`].
pub fn replace_links(text: &str, locate: impl Fn(&str) -> Option<String>) -> String {
    let mut edits: Vec<(Range<usize>, String)> = Vec::new();
    for (event, range) in parse(text).into_offset_iter() {
        let source = &text[range.clone()];
        match event {
            Event::Start(
                Tag::Link { link_type: LinkType::Inline, dest_url, .. }
                | Tag::Image { link_type: LinkType::Inline, dest_url, .. },
            ) => {
                let Some((open, close)) = source.find('[').zip(source.rfind("](")) else {
                    continue;
                };
                let before = range.start..range.start + open + 1;
                let after = range.start + close..range.end;
                match locate(&dest_url) {
                    Some(url) => edits.push((after, format!("]({url})"))),
                    None => edits.extend([(before, String::new()), (after, String::new())]),
                }
            }
            Event::Html(_) | Event::InlineHtml(_) => {
                edits.extend(locate_image(source, &locate).map(|markup| (range, markup)));
            }
            _ => {}
        }
    }
    // The edits run from the end, so that the earlier positions stay valid.
    edits.sort_by_key(|(range, _)| range.start);
    let mut page = text.to_owned();
    for (range, replacement) in edits.into_iter().rev() {
        page.replace_range(range, &replacement);
    }
    page
}

/// Replaces the address in a line of HTML with an image.
fn locate_image(markup: &str, locate: impl Fn(&str) -> Option<String>) -> Option<String> {
    let (before, rest) = markup.split_once(r#"src=""#)?;
    let (link, after) = rest.split_once('"')?;
    Some(format!(r#"{before}src="{}"{after}"#, locate(link)?))
}
