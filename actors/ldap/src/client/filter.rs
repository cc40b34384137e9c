//! Search filters (RFC 4511 §4.5.1), and their text form (RFC 4515).
//!
//! Invariant: only the filters in a connection's settings are parsed. A login name or a DN is added to the
//! parsed filter as a value, so input such as `*)(uid=*` cannot change the search (LDAP injection).
//!
//! Decision: the parser of `ldap3_proto` is not used. It rejects escapes, and values with `=` or a space, such as DNs.

use std::str::FromStr;

use super::ber::{SEQUENCE, STRING, element};

const AND: u8 = 0xa0;
const OR: u8 = 0xa1;
const NOT: u8 = 0xa2;
const EQUAL: u8 = 0xa3;
const SUBSTRINGS: u8 = 0xa4;
const PRESENT: u8 = 0x87;
const EXTENSIBLE: u8 = 0xa9;

/// The characters before `=` that select another comparison, with its tag.
const COMPARISONS: [(char, u8); 3] = [('>', 0xa5), ('<', 0xa6), ('~', 0xa8)];

/// Maximum nesting of a filter.
const MAX_DEPTH: usize = 16;

/// A filter, as an encoded tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Filter(pub(super) Vec<u8>);

impl Filter {
    /// Matches the entries that have this value.
    pub fn equal(attribute: &str, value: impl AsRef<[u8]>) -> Self {
        Self::compare(EQUAL, attribute, value.as_ref())
    }

    /// Matches the entries that both filters match.
    pub fn and(&self, other: Self) -> Self {
        Self::join(AND, [self.clone(), other])
    }

    /// Matches the entries that one of the filters matches.
    pub fn any(filters: impl IntoIterator<Item = Self>) -> Self {
        Self::join(OR, filters)
    }

    fn join(tag: u8, filters: impl IntoIterator<Item = Self>) -> Self {
        Self(element(tag, filters.into_iter().flat_map(|one| one.0).collect::<Vec<_>>()))
    }

    fn compare(tag: u8, attribute: &str, value: &[u8]) -> Self {
        Self(element(tag, [element(STRING, attribute), element(STRING, value)].concat()))
    }
}

impl FromStr for Filter {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match parse(text.trim_start(), MAX_DEPTH) {
            Some((filter, "")) => Ok(filter),
            _ => Err("must be an LDAP filter in parentheses, such as (objectClass=person)"),
        }
    }
}

/// Checks the text of a filter.
pub fn check_filter(text: &str) -> Result<(), &'static str> {
    text.parse::<Filter>().map(drop)
}

/// True for the name or the OID of an attribute, with its options.
pub fn is_attribute(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-.;_".contains(&byte);
    (1..=128).contains(&name.len()) && name.bytes().all(is_allowed)
}

/// Returns the first filter of a text, and the rest.
fn parse(text: &str, depth: usize) -> Option<(Filter, &str)> {
    let text = text.strip_prefix('(')?;
    let tag = match text.chars().next()? {
        '&' => AND,
        '|' => OR,
        '!' => NOT,
        _ => {
            let (content, rest) = text.split_once(')')?;
            return Some((item(content)?, rest.trim_start()));
        }
    };
    let mut filters = Vec::new();
    let mut rest = text[1..].trim_start();
    while filters.is_empty() || (tag != NOT && rest.starts_with('(')) {
        let (filter, after) = parse(rest, depth.checked_sub(1)?)?;
        filters.push(filter);
        rest = after;
    }
    Some((Filter::join(tag, filters), rest.strip_prefix(')')?.trim_start()))
}

fn item(text: &str) -> Option<Filter> {
    let (left, value) = text.split_once('=')?;
    if let Some(left) = left.strip_suffix(':') {
        return extensible(left, &unescape(value)?);
    }
    let found = COMPARISONS.iter().find_map(|(sign, tag)| Some((left.strip_suffix(*sign)?, *tag)));
    let (attribute, tag) = found.unwrap_or((left, EQUAL));
    if !is_attribute(attribute) || value.contains("**") {
        return None;
    }
    if tag != EQUAL || !value.contains('*') {
        return Some(Filter::compare(tag, attribute, &unescape(value)?));
    }
    if value == "*" {
        return Some(Filter(element(PRESENT, attribute)));
    }
    let mut parts = Vec::new();
    let last = value.matches('*').count();
    for (index, part) in value.split('*').enumerate().filter(|(_, part)| !part.is_empty()) {
        // The tags of `initial`, `any` and `final`.
        let tag = 0x80 + u8::from(index > 0) + u8::from(index == last);
        parts.extend(element(tag, unescape(part)?));
    }
    Some(Filter(element(
        SUBSTRINGS,
        [element(STRING, attribute), element(SEQUENCE, parts)].concat(),
    )))
}

/// Parses `attribute:dn:rule`, of which an attribute or a rule is required.
fn extensible(left: &str, value: &[u8]) -> Option<Filter> {
    let mut parts = left.split(':').peekable();
    let attribute = parts.next().filter(|name| !name.is_empty());
    let dn = parts.next_if(|part| part.eq_ignore_ascii_case("dn"));
    let rule = parts.next();
    attribute.or(rule)?;
    if parts.next().is_some() || !attribute.into_iter().chain(rule).all(is_attribute) {
        return None;
    }
    let fields = [
        rule.map(|rule| element(0x81, rule)),
        attribute.map(|attribute| element(0x82, attribute)),
        Some(element(0x83, value)),
        dn.map(|_| element(0x84, [0xff])),
    ];
    Some(Filter(element(EXTENSIBLE, fields.map(Option::unwrap_or_default).concat())))
}

fn unescape(text: &str) -> Option<Vec<u8>> {
    let mut value = Vec::new();
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        value.push(match byte {
            b'\\' => hex_pair(bytes.next()?, bytes.next()?)?,
            b'(' | b'*' | 0 => return None,
            _ => byte,
        });
    }
    Some(value)
}

pub(super) fn hex_pair(high: u8, low: u8) -> Option<u8> {
    u8::try_from(char::from(high).to_digit(16)? * 16 + char::from(low).to_digit(16)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_has_the_syntax_of_rfc_4515() {
        let tree = Filter::equal("memberOf", "cn=A b,o=c").and(Filter::equal("id", b"\xff*"));
        assert_eq!(r" (& (memberOf=cn=A b,o=c) (id=\Ff\2a)) ".parse(), Ok(tree));
        for text in ["(!(a:1.2.840.113556.1.4.803:=2))", "(|(ou:dn:=a)(b>=1)(c=*)(d=a*b*))"] {
            assert_eq!(check_filter(text), Ok(()), "{text}");
        }
        let deep = format!("{}(a=b){}", "(!".repeat(99), ")".repeat(99));
        let others = r"a=b (a=b (a=b)(c=d) (&) (!(a=b)(c=d)) (=b) (a=\2) (a=() (:=a) (a>=*) (é) ";
        for text in others.split(' ').chain([deep.as_str()]) {
            assert!(check_filter(text).is_err(), "{text}");
        }
    }
}
