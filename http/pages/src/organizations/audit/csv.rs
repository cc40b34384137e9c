//! Events as CSV (RFC 4180) that is safe to open in a spreadsheet.

use super::entry::Entry;
use crate::texts::Texts;

/// Excel reads a file as UTF-8 only if it begins with this mark.
const BYTE_ORDER_MARK: char = '\u{feff}';

/// The characters with which a formula begins. Japanese spreadsheets also accept the wide forms.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// Maximum number of characters of a value. The details of a group can list thousands of members.
/// Those of a product's event always fit.
const MAX_CELL_LENGTH: usize = 5000;

/// The columns that follow those of the page, by their names in the API.
const FIELDS: [&str; 4] = ["userAgent", "eventType", "userId", "id"];

/// Returns the beginning of a file.
pub(super) fn header(t: &Texts) -> String {
    let t = &t.audit;
    let titles = [&t.time, &t.event, &t.actor, &t.ip_address].map(String::as_str);
    let titles = titles.into_iter().chain(FIELDS).chain(["verified", "details"]);
    format!("{BYTE_ORDER_MARK}{}", line(titles))
}

/// Returns the line of an event.
pub(super) fn row(entry: &Entry) -> String {
    let sentence: String = entry.sentence.iter().map(|part| part.text.as_str()).collect();
    let verified = entry.is_verified.to_string();
    let details = entry.details();
    let shown = [entry.time.as_str(), &sentence, &entry.actor, entry.field("ipAddress")];
    let fields = FIELDS.map(|name| entry.field(name));
    line(shown.into_iter().chain(fields).chain([verified.as_str(), &details]))
}

/// Returns a line that has only a text, in the column of the sentences.
pub(super) fn notice(text: &str) -> String {
    line(["", text, "", ""].into_iter().chain(FIELDS.map(|_| "")).chain(["", ""]))
}

fn line<'a>(values: impl Iterator<Item = &'a str>) -> String {
    values.map(cell).collect::<Vec<_>>().join(",") + "\r\n"
}

/// Quotes a value, and puts an apostrophe before each possible formula.
///
/// Decision: a semicolon counts as the start of a cell, and control characters become spaces. In many countries
/// Excel splits lines at semicolons, and then ignores the quotes.
fn cell(value: &str) -> String {
    let mut cell = String::from('"');
    let mut is_at_start = true;
    for (position, character) in value.chars().enumerate() {
        if position == MAX_CELL_LENGTH {
            cell.push('…');
            break;
        }
        let character = if character.is_control() { ' ' } else { character };
        if is_at_start && FORMULA_STARTS.contains(&character) {
            cell.push('\'');
        }
        if character == '"' {
            cell.push('"');
        }
        cell.push(character);
        let is_ignored = character.is_whitespace() || character == '"';
        is_at_start = character == ';' || (is_at_start && is_ignored);
    }
    cell + "\""
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_cell_begins_with_a_formula() {
        for (value, expected) in [
            ("a-b, \"c\"", r#""a-b, ""c""""#),
            ("=1+1", r#""'=1+1""#),
            ("\t\r\n@SUM(A1)", r#""   '@SUM(A1)""#),
            ("＋1", r#""'＋1""#),
            ("a;-1; \"=2", r#""a;'-1; ""'=2""#),
        ] {
            assert_eq!(cell(value), expected);
        }
    }

    #[test]
    fn a_long_value_is_shortened() {
        let kept = "é".repeat(MAX_CELL_LENGTH);
        assert_eq!(cell(&kept), format!("\"{kept}\""));
        assert_eq!(cell(&kept.repeat(2)), format!("\"{kept}…\""));
    }
}
