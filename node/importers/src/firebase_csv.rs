//! The CSV file of Firebase.
//!
//! Decision: no CSV library reads these files. Firebase quotes a name only if it has a comma, and escapes no quote. It
//! quotes neither picture URLs nor the JSON of custom attributes. A user can therefore add cells, or hide some in quotes.
//! A library would trust the result, so a crafted name could set the columns after it, such as `disabled`.
//!
//! Invariant: the end of a row is found without regard to quotes. Otherwise a user with one `"` in their name
//! would swallow the rows of the users after them.

use std::fs::File;
use std::io::{self, BufReader, Seek};

use serde::de::IgnoredAny;
use serde_json::{Value, json};

use crate::input::{FileError, Input};
use crate::unreadable::read_line;
use crate::user::flag;

/// Names of the CSV columns in the JSON form, by their index.
const COLUMNS: [(usize, &str); 11] = [
    (0, "localId"),
    (1, "email"),
    (2, "emailVerified"),
    (3, "passwordHash"),
    (4, "salt"),
    (5, "displayName"),
    (6, "photoUrl"),
    (23, "createdAt"),
    (25, "phoneNumber"),
    (26, "disabled"),
    (ATTRIBUTES_COLUMN, "customAttributes"),
];

const ATTRIBUTES_COLUMN: usize = 27;

/// The CSV columns with the subjects of providers.
const PROVIDER_COLUMNS: [(usize, &str); 6] = [
    (7, "google.com"),
    (11, "facebook.com"),
    (15, "twitter.com"),
    (19, "github.com"),
    (28, "apple.com"),
    (32, "microsoft.com"),
];

/// Numbers of cells in a row: of the oldest exports, until May 2026, and since then.
const MIN_CELLS: usize = 26;
const USUAL_CELLS: usize = 28;
const MAX_CELLS: usize = 52;

/// Passes each row to `visit` in the JSON form, with true if its cells are unambiguous. Other rows have only id and
/// email address.
pub fn read(
    mut input: Input,
    mut visit: impl FnMut(Value, bool) -> Result<(), FileError>,
) -> Result<(), FileError> {
    let mut copy = tempfile::tempfile()?;
    io::copy(&mut input, &mut copy)?;
    let mut shortest = None;
    for_each_row(&copy, |row| {
        let width = cells(row).map(|cells| cells.len());
        if !row.ends_with('\n') && width.is_none_or(|width| Some(width) < shortest) {
            return Err(FileError::truncated());
        }
        shortest = shortest.into_iter().chain(width).min();
        Ok(())
    })?;
    for_each_row(&copy, |row| match cells(row).filter(|cells| Some(cells.len()) == shortest) {
        Some(cells) => visit(record_of(&cells), true),
        None => visit(record_of(&row.split(',').take(2).collect::<Vec<_>>()), false),
    })
}

/// Passes each row to `visit`, with its line ending. A name or URL may continue on further lines.
fn for_each_row(
    mut file: &File,
    mut visit: impl FnMut(&str) -> Result<(), FileError>,
) -> Result<(), FileError> {
    file.rewind()?;
    let mut input = BufReader::new(file);
    let first = read_line(&mut input)?.filter(|line| starts_row(line));
    let mut row =
        first.ok_or_else(|| FileError::new("is truncated, or not an export of Firebase"))?;
    while let Some(line) = read_line(&mut input)? {
        // The true end of a row is a comma, so no row can include the next one.
        let may_end = || row.trim_end().ends_with(',') || row.matches(',').count() >= MIN_CELLS - 1;
        if starts_row(&line) && may_end() {
            visit(&std::mem::take(&mut row))?;
        }
        row += &line;
    }
    visit(&row)
}

/// True if a line begins with an id, an email address and its verification. A quoted email address may have commas.
fn starts_row(line: &str) -> bool {
    let [id, email, verified, _] = line.splitn(4, ',').collect::<Vec<_>>()[..] else {
        return false;
    };
    let verified = flag(&unquote(verified).into());
    let has_email = email.contains('@') && verified.is_null() || email.starts_with('"');
    !unquote(id).trim().is_empty() && (verified.is_boolean() || has_email)
}

/// Splits a row. Returns `None` if a user may have moved its cells.
fn cells(row: &str) -> Option<Vec<&str>> {
    let mut rest = row.trim_end();
    let mut cells = Vec::new();
    let mut has_quoted_comma = false;
    while !rest.is_empty() && cells.len() <= MAX_CELLS {
        let is_attributes = cells.len() == ATTRIBUTES_COLUMN;
        if is_attributes && has_account_state(rest) {
            return None;
        }
        let length = if is_attributes && rest.starts_with('{') {
            Some(json_length(rest)?)
        } else {
            quoted_length(rest)
        };
        let length = length.filter(|end| matches!(rest.as_bytes().get(*end), None | Some(b',')));
        let (cell, after) = rest.split_at(length.or_else(|| rest.find(',')).unwrap_or(rest.len()));
        if !is_attributes && hides_provider(cell) {
            return None;
        }
        has_quoted_comma |= cell.contains(',');
        cells.push(cell);
        rest = after.strip_prefix(',').unwrap_or_default();
    }
    // Quotes around a name and its picture URL make a row look like one of an old export.
    let is_old = (MIN_CELLS..USUAL_CELLS).contains(&cells.len()) && !has_quoted_comma;
    (is_old || [USUAL_CELLS, MAX_CELLS].contains(&cells.len())).then_some(cells)
}

/// True if a quoted text may reach from one name to another. It then includes the email cell of a provider.
fn hides_provider(cell: &str) -> bool {
    let inner = cell.rsplit_once(',').unwrap_or_default().0;
    inner.split(',').skip(2).any(|part| part.is_empty() || part.contains('@'))
}

/// True if a text includes the cells from `createdAt` to `disabled`.
fn has_account_state(text: &str) -> bool {
    let is_time = |cell: &str| cell.len() == 13 && cell.bytes().all(|byte| byte.is_ascii_digit());
    text.split(',').collect::<Vec<_>>().windows(4).any(|cells| {
        is_time(cells[0])
            && (cells[1].is_empty() || is_time(cells[1]))
            && (cells[2].is_empty() || cells[2].starts_with('+'))
            && ["", "true", "false"].contains(&cells[3])
    })
}

/// The length of the JSON value at the start.
fn json_length(text: &str) -> Option<usize> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    values.next()?.ok().map(|_| values.byte_offset())
}

/// The length of the quoted text at the start, with its quotes (RFC 4180 §2).
fn quoted_length(text: &str) -> Option<usize> {
    let mut end = 0;
    while text[end..].starts_with('"') {
        end += text[end + 1..].find('"')? + 2;
    }
    Some(end)
}

fn unquote(cell: &str) -> String {
    let quoted = cell.strip_prefix('"').and_then(|cell| cell.strip_suffix('"'));
    quoted.map_or_else(|| cell.to_owned(), |inner| inner.replace("\"\"", "\""))
}

/// Converts a row to the JSON form.
fn record_of(cells: &[&str]) -> Value {
    let cell = |index: usize| unquote(cells.get(index).unwrap_or(&""));
    let mut record: Value = COLUMNS.iter().map(|(index, name)| (*name, cell(*index))).collect();
    let accounts = PROVIDER_COLUMNS.iter().filter(|(index, _)| !cell(*index).is_empty());
    let accounts =
        accounts.map(|(index, name)| json!({ "providerId": name, "rawId": cell(*index) }));
    record["providerUserInfo"] = accounts.collect();
    record
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The row of a disabled user, with some cells as Firebase has written them.
    fn row(id: &str, width: usize, values: &[(usize, &str)]) -> String {
        let mut cells = vec![""; width];
        let usual =
            [(0, id), (1, "a@example.com"), (2, "true"), (23, "1709547630000"), (26, "true")];
        for (index, value) in usual.iter().chain(values) {
            cells[*index] = value;
        }
        cells.join(",") + ",\n"
    }

    fn accepted(file: String) -> Result<Vec<Value>, FileError> {
        let mut records = Vec::new();
        read(Box::new(io::Cursor::new(file)), |record, is_unambiguous| {
            records.extend(is_unambiguous.then_some(record));
            Ok(())
        })?;
        Ok(records)
    }

    #[test]
    fn custom_attributes_are_read_with_and_without_quoting() {
        let json = r#"{"a":"b,c","d":["x","y"]}"#;
        for attributes in [json.to_owned(), format!("\"{}\"", json.replace('"', "\"\""))] {
            let file = row("id", 28, &[(5, "\"Quill, Ada\""), (27, &attributes)]);
            let record = &accepted(file).expect("rows")[0];
            assert_eq!([&record["displayName"], &record["customAttributes"]], ["Quill, Ada", json]);
        }
    }

    #[test]
    fn a_name_may_have_a_quote_or_a_line_break() {
        for name in ["\"Al\" Quill", "\"Al", "Al\nQuill"] {
            let file = row("al", 28, &[(5, name)]) + &row("bo", 28, &[(5, "Bo\"")]);
            let records = accepted(file).expect("rows");
            assert_eq!([&records[0]["displayName"], &records[1]["displayName"]], [name, "Bo\""]);
        }
    }

    #[test]
    fn a_row_with_moved_cells_is_rejected_alone() {
        let enabled = format!("{}false", ",".repeat(20));
        let attacks: [(usize, &[(usize, &str)]); 8] = [
            (28, &[(5, &format!(r#""x",{enabled},{{"admin":true}},""#))]),
            (28, &[(6, &format!("{enabled},,,,"))]),
            (28, &[(6, &format!("{enabled},,\nrest"))]),
            (28, &[(6, &format!("x\n{}", row("forged", 28, &[])))]),
            (28, &[(5, "\"x"), (6, "y\"")]),
            (28, &[(6, "x,victim,,\""), (7, "own"), (9, "y\"")]),
            (52, &[(6, &format!(r#"{enabled},{{"admin":true,"x":""#)), (31, "\"},,,,")]),
            (52, &[(5, "\"x"), (6, "y\"")]),
        ];
        for (width, values) in attacks {
            let file = row("first", width, &[])
                + &row("mallory", width, values)
                + &row("last", width, &[]);
            let records = accepted(file).expect("rows");
            let ids: Vec<_> = records.iter().map(|record| &record["localId"]).collect();
            assert_eq!(ids, ["first", "last"], "{values:?}");
            assert!(
                accepted(row("mallory", width, values)).expect("rows").is_empty(),
                "{values:?}"
            );
        }
    }

    #[test]
    fn a_file_that_ends_within_a_row_is_rejected() {
        let row = row("id", 28, &[]);
        for length in 1..row.len() - 1 {
            assert!(accepted(format!("{row}{}", &row[..length])).is_err(), "{length}");
        }
    }
}
