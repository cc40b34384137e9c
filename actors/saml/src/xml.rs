//! Bounded parsing of XML, and access to elements by namespace and name.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bergshamra::c14n::escape::escape_attr;
use uppsala::{Document, NodeId, Parser};

use crate::{Failure, MAX_DOCUMENT_BYTES, Reason};

pub const ASSERTION: &str = "urn:oasis:names:tc:SAML:2.0:assertion";
pub const METADATA: &str = "urn:oasis:names:tc:SAML:2.0:metadata";
pub const PROTOCOL: &str = "urn:oasis:names:tc:SAML:2.0:protocol";

const MAX_DEPTH: u32 = 64;
/// Maximum number of elements, attributes and comments together. 512 KiB of short groups have fewer.
const MAX_NODES: usize = 30_000;
/// Maximum number of attributes of one element, with namespace declarations.
const MAX_ATTRIBUTES: usize = 32;
/// Maximum size of a namespace in canonical form.
const MAX_NAMESPACE_BYTES: usize = 256;

/// A document that is not XML or exceeds a limit.
#[derive(Debug)]
pub struct Malformed {
    pub expected: String,
    pub received: String,
}

impl From<Malformed> for Failure {
    fn from(error: Malformed) -> Self {
        Reason::Structure.failure(error.expected, error.received)
    }
}

/// Decodes UTF-8, without a byte order mark and white space at the start.
pub fn decode_text(bytes: &[u8]) -> Result<&str, Malformed> {
    limit(bytes.len(), MAX_DOCUMENT_BYTES, "bytes")?;
    let text = str::from_utf8(bytes)
        .map_err(|error| Malformed { expected: "UTF-8".into(), received: error.to_string() })?;
    Ok(text.trim_start_matches('\u{feff}').trim_ascii_start())
}

/// Decodes Base64 that may contain white space.
pub fn decode_base64(text: &str) -> Option<Vec<u8>> {
    STANDARD.decode(text.split_ascii_whitespace().collect::<String>()).ok()
}

/// True if XML 1.0 can carry all characters of `text`.
pub fn is_xml_text(text: &str) -> bool {
    text.chars()
        .all(|letter| matches!(letter, '\t' | '\n' | '\r' | ' '..='\u{fffd}' | '\u{10000}'..))
}

/// Escapes text for an element or an attribute, with all that a parser could take for a line end.
pub fn escape(text: impl AsRef<str>) -> String {
    let text = escape_attr(text.as_ref()).replace('>', "&gt;").replace('\u{85}', "&#x85;");
    text.replace('\u{2028}', "&#x2028;").replace('\u{2029}', "&#x2029;")
}

/// Parses the result of [`decode_text`].
pub fn parse(text: &str) -> Result<Document<'_>, Malformed> {
    parse_at_most(text, MAX_NODES)
}

/// Does the same with a lower limit for the number of nodes.
pub fn parse_at_most(text: &str, max_nodes: usize) -> Result<Document<'_>, Malformed> {
    check_cost(text, max_nodes)?;
    let parser = Parser::new().with_forbid_dtd(true).with_max_depth(MAX_DEPTH);
    parser.parse(text).map_err(|error| Malformed {
        expected: format!("well-formed XML with at most {MAX_DEPTH} levels and no DTD"),
        received: error.to_string(),
    })
}

/// Rejects text that is expensive to parse or to canonicalize. The parser compares all attributes
/// of an element with each other, and canonicalization repeats a namespace in each element.
///
/// Invariant: this scan may count too much, but never too little, or an expensive document would reach the
/// parser. Splitting at `<` is safe, because XML allows no `<` inside a tag, even in a quoted value.
fn check_cost(text: &str, max_nodes: usize) -> Result<(), Malformed> {
    let mut nodes = text.matches("<!").count();
    for tag in text.split('<').skip(1).filter(|tag| !tag.starts_with(['/', '!'])) {
        let mut attributes = 0;
        let mut rest = tag;
        while let Some((name, value, after)) = next_attribute(rest) {
            if name.contains("xmlns") {
                limit(escape_attr(value).len(), MAX_NAMESPACE_BYTES, "bytes in a namespace")?;
            }
            attributes += 1;
            rest = after;
        }
        limit(attributes, MAX_ATTRIBUTES, "attributes in an element")?;
        nodes += 1 + attributes;
    }
    limit(nodes, max_nodes, "elements and attributes")
}

/// Splits the rest of a tag at its next quoted value.
fn next_attribute(tag: &str) -> Option<(&str, &str, &str)> {
    let (name, rest) = tag.split_at(tag.find(['"', '\'', '>'])?);
    let quote = rest.chars().next().filter(|&letter| letter != '>')?;
    let (value, after) = rest[1..].split_once(quote)?;
    Some((name, value, after))
}

/// Rejects a `count` above `maximum`.
pub fn limit(count: usize, maximum: usize, unit: &str) -> Result<(), Malformed> {
    if count > maximum {
        let expected = format!("at most {maximum} {unit}");
        return Err(Malformed { expected, received: count.to_string() });
    }
    Ok(())
}

/// An element of a parsed document.
#[derive(Clone, Copy)]
pub struct Element<'a> {
    pub document: &'a Document<'a>,
    pub id: NodeId,
    pub data: &'a uppsala::Element<'a>,
}

impl<'a> Element<'a> {
    pub fn root(document: &'a Document<'a>) -> Result<Self, Malformed> {
        let root = document.document_element().and_then(|id| Self::at(document, id));
        root.ok_or_else(|| Malformed { expected: "an element".into(), received: String::new() })
    }

    fn at(document: &'a Document<'a>, id: NodeId) -> Option<Self> {
        Some(Self { document, id, data: document.element(id)? })
    }

    /// The name without its namespace.
    pub fn name(self) -> &'a str {
        &self.data.name.local_name
    }

    pub fn is(self, namespace: &str, name: &str) -> bool {
        self.data.name.matches(Some(namespace), name)
    }

    /// An attribute without a namespace. The parser's own `get_attribute` matches every namespace.
    pub fn attribute(self, name: &str) -> Option<&'a str> {
        let found = self.data.attributes.iter().find(|one| one.name.matches(None, name));
        found.map(|attribute| &*attribute.value)
    }

    /// True if a boolean attribute is present and true.
    pub fn has_flag(self, name: &str) -> bool {
        matches!(self.attribute(name).map(str::trim), Some("true" | "1"))
    }

    /// All text below the element, without ASCII white space at its ends. Other white space
    /// distinguishes two names.
    pub fn text(self) -> String {
        self.document.text_content_deep(self.id).trim_ascii().to_owned()
    }

    pub fn parent(self) -> Option<Self> {
        Self::at(self.document, self.document.parent(self.id)?)
    }

    /// The elements one level below.
    pub fn elements(self) -> impl Iterator<Item = Self> {
        self.document.children_iter(self.id).filter_map(move |id| Self::at(self.document, id))
    }

    /// This element and all elements below it, in document order.
    pub fn tree(self) -> impl Iterator<Item = Self> {
        let below = self.document.descendants(self.id).into_iter();
        [self].into_iter().chain(below.filter_map(move |id| Self::at(self.document, id)))
    }

    pub fn children(self, namespace: &'a str, name: &'a str) -> impl Iterator<Item = Self> {
        self.elements().filter(move |child| child.is(namespace, name))
    }

    /// The only child with a name. A second one makes the document ambiguous.
    pub fn child(self, namespace: &'a str, name: &'a str) -> Result<Option<Self>, Malformed> {
        limit(self.children(namespace, name).count(), 1, &format!("{name} in {}", self.name()))?;
        Ok(self.children(namespace, name).next())
    }
}
