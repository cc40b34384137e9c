//! The rows in the plain format of `pg_dump`, from `COPY` and `INSERT` statements.
//!
//! Decision: this module reads the rows as a stream, without an SQL parser. Those hold a whole statement in
//! memory, and one `INSERT` may contain all users.

use std::collections::BTreeSet;
use std::io::BufRead;

use serde_json::Value;

use crate::input::{FileError, Input, next_visible_byte};
use crate::unreadable::{decode, read_line};

/// The comment with which `pg_dump` ends its output.
const LAST_COMMENT: &str = "PostgreSQL database dump complete";

/// The facts about a whole file.
pub struct Dump<'t> {
    /// The requested tables that it has.
    pub tables: BTreeSet<&'t str>,
    /// True if it has the last comment. Otherwise it may be cut between two `INSERT` statements.
    pub is_complete: bool,
}

/// Passes each row of the `tables` to `visit`, as an object of texts and nulls.
pub fn read<'t>(
    input: Input,
    tables: &[&'t str],
    mut visit: impl FnMut(&str, Value),
) -> Result<Dump<'t>, FileError> {
    let mut sql = Lexer { input, headings: BTreeSet::new(), is_complete: false };
    let mut found = BTreeSet::new();
    while let Some(first) = sql.next()? {
        let is_copy = first.is_word("copy");
        if !(is_copy || first.is_word("insert") && sql.expect()?.is_word("into")) {
            sql.skip_statement(first)?;
            continue;
        }
        let (name, columns, next) = sql.target()?;
        let table = tables.iter().copied().find(|table| *table == name);
        if table.is_some() && columns.is_empty() {
            return Err(FileError::new(
                "has rows without column names; dump with --column-inserts or with COPY",
            ));
        }
        found.extend(table);
        let mut add_row = |values: Vec<Value>| match table {
            Some(_) if values.len() != columns.len() => Err(FileError(format!(
                "is truncated or damaged: a row of {name} has other columns than its table"
            ))),
            Some(table) => {
                visit(table, columns.iter().cloned().zip(values).collect());
                Ok(())
            }
            None => Ok(()),
        };
        if is_copy {
            sql.skip_statement(next)?;
            sql.copy_rows(&mut add_row)?;
        } else if table.is_some() {
            sql.insert_rows(next, &mut add_row)?;
        } else {
            sql.skip_statement(next)?;
        }
    }
    found.extend(tables.iter().copied().filter(|table| sql.headings.contains(*table)));
    Ok(Dump { tables: found, is_complete: sql.is_complete })
}

/// Reads the table in `-- Data for Name: users; Type: TABLE DATA; Schema: auth; Owner: …`.
fn table_of_heading(comment: &str) -> Option<String> {
    let (_, heading) = comment.split_once("Data for Name: ")?;
    let (name, rest) = heading.split_once("; Type: TABLE DATA; Schema: ")?;
    Some(format!("{}.{name}", rest.split(';').next()?))
}

type AddRow<'a> = dyn FnMut(Vec<Value>) -> Result<(), FileError> + 'a;

#[derive(PartialEq)]
enum Token {
    /// A keyword, a name or a number.
    Word(String),
    /// A string constant.
    Text(String),
    Symbol(u8),
}

impl Token {
    fn is_word(&self, word: &str) -> bool {
        matches!(self, Self::Word(own) if own.eq_ignore_ascii_case(word))
    }
}

/// The lexical structure of PostgreSQL (manual, §4.1), with `standard_conforming_strings`.
struct Lexer {
    input: Input,
    /// The tables that comments have announced. With `INSERT`, an empty table has only this comment.
    headings: BTreeSet<String>,
    is_complete: bool,
}

impl Lexer {
    /// Reads `schema.table (column, …)`, and the token after it.
    fn target(&mut self) -> Result<(String, Vec<String>, Token), FileError> {
        let mut parts = Vec::new();
        let mut columns = Vec::new();
        let mut next = Token::Symbol(b'.');
        while next == Token::Symbol(b'.') {
            if let Token::Word(part) = self.expect()? {
                parts.push(part);
            }
            next = self.expect()?;
        }
        if next == Token::Symbol(b'(') {
            columns =
                self.list()?.iter().map(|name| name.as_str().unwrap_or_default().into()).collect();
            next = self.expect()?;
        }
        Ok((parts.join("."), columns, next))
    }

    /// Reads values up to the closing parenthesis. The first token of each counts, so casts are ignored.
    fn list(&mut self) -> Result<Vec<Value>, FileError> {
        let mut values = Vec::new();
        let mut value = None;
        let mut depth = 0;
        loop {
            match self.expect()? {
                Token::Symbol(end @ (b',' | b')')) if depth == 0 => {
                    values.push(value.take().unwrap_or(Value::Null));
                    if end == b')' {
                        return Ok(values);
                    }
                }
                Token::Symbol(b'(' | b'[') => depth += 1,
                Token::Symbol(b')' | b']') => depth -= 1,
                null if null.is_word("null") => value = value.or(Some(Value::Null)),
                Token::Word(text) | Token::Text(text) => value = value.or(Some(text.into())),
                Token::Symbol(_) => {}
            }
        }
    }

    fn insert_rows(&mut self, mut next: Token, add_row: &mut AddRow<'_>) -> Result<(), FileError> {
        while !next.is_word("values") {
            next = self.expect()?;
        }
        while next.is_word("values") || next == Token::Symbol(b',') {
            self.expect()?;
            add_row(self.list()?)?;
            next = self.expect()?;
        }
        self.skip_statement(next)
    }

    /// Reads the text format of `COPY`, which begins on the next line and ends with `\.`.
    fn copy_rows(&mut self, add_row: &mut AddRow<'_>) -> Result<(), FileError> {
        self.input.skip_until(b'\n')?;
        while let Some(line) = read_line(&mut self.input)? {
            let line = line.trim_end_matches(['\r', '\n']);
            if line == "\\." {
                return Ok(());
            }
            let value =
                |cell: &str| if cell == "\\N" { Value::Null } else { unescape(cell).into() };
            add_row(line.split('\t').map(value).collect())?;
        }
        Err(FileError::truncated())
    }

    fn skip_statement(&mut self, mut token: Token) -> Result<(), FileError> {
        while token != Token::Symbol(b';') {
            token = self.expect()?;
        }
        Ok(())
    }

    fn expect(&mut self) -> Result<Token, FileError> {
        self.next()?.ok_or_else(incomplete)
    }

    fn next(&mut self) -> Result<Option<Token>, FileError> {
        let is_of_word =
            |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_' || !byte.is_ascii();
        while let Some(first) = next_visible_byte(&mut self.input)? {
            self.input.consume(1);
            let token = match (first, self.peek()?) {
                // A comment, or a command of psql such as `\restrict`.
                (b'-', Some(b'-')) | (b'\\', _) => {
                    let comment = read_line(&mut self.input)?.unwrap_or_default();
                    self.headings.extend(table_of_heading(&comment));
                    self.is_complete |= comment.trim_end().ends_with(LAST_COMMENT);
                    continue;
                }
                (b'/', Some(b'*')) => {
                    self.until(b"*/")?;
                    continue;
                }
                (b'E' | b'e', Some(b'\'')) => {
                    self.input.consume(1);
                    Token::Text(unescape(&self.quoted(b'\'', true)?))
                }
                (b'\'', _) => Token::Text(self.quoted(first, false)?),
                (b'"', _) => Token::Word(self.quoted(first, false)?),
                (b'$', Some(next)) if !next.is_ascii_digit() => {
                    let tag = format!("${}$", self.until(b"$")?);
                    Token::Text(self.until(tag.as_bytes())?)
                }
                _ if is_of_word(first) => {
                    let mut word = vec![first];
                    while self.peek()?.is_some_and(is_of_word) {
                        word.push(self.byte()?);
                    }
                    Token::Word(decode(&word))
                }
                _ => Token::Symbol(first),
            };
            return Ok(Some(token));
        }
        Ok(None)
    }

    /// Reads up to the closing quote. A doubled quote stands for one.
    fn quoted(&mut self, quote: u8, has_escapes: bool) -> Result<String, FileError> {
        let mut text = Vec::new();
        loop {
            match self.byte()? {
                b'\\' if has_escapes => text.extend([b'\\', self.byte()?]),
                byte if byte != quote => text.push(byte),
                _ if self.peek()? == Some(quote) => text.push(self.byte()?),
                _ => return Ok(decode(&text)),
            }
        }
    }

    fn until(&mut self, end: &[u8]) -> Result<String, FileError> {
        let mut text = Vec::new();
        while !text.ends_with(end) {
            text.push(self.byte()?);
        }
        text.truncate(text.len() - end.len());
        Ok(decode(&text))
    }

    fn peek(&mut self) -> Result<Option<u8>, FileError> {
        Ok(self.input.fill_buf()?.first().copied())
    }

    fn byte(&mut self) -> Result<u8, FileError> {
        let byte = self.peek()?.ok_or_else(incomplete)?;
        self.input.consume(1);
        Ok(byte)
    }
}

fn incomplete() -> FileError {
    FileError::new("is truncated, or not a plain dump of PostgreSQL")
}

/// Replaces the backslash sequences that `pg_dump` writes.
fn unescape(text: &str) -> String {
    let mut result = String::with_capacity(text.len());
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        result.push(match (letter == '\\').then(|| letters.next()).flatten() {
            None => letter,
            Some('b') => '\u{8}',
            Some('f') => '\u{c}',
            Some('n') => '\n',
            Some('r') => '\r',
            Some('t') => '\t',
            Some('v') => '\u{b}',
            Some(other) => other,
        });
    }
    result
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn rows(sql: &str) -> Result<Vec<Value>, FileError> {
        let input = Box::new(std::io::Cursor::new(sql.to_owned()));
        let mut rows = Vec::new();
        read(input, &["auth.users"], |_, row| rows.push(row)).map(|_| rows)
    }

    const DUMP: &str = "\\restrict key\n-- it's a comment\n\
        CREATE FUNCTION f() AS $f$ ; INSERT INTO auth.users (id, name) VALUES (0, 'no'); $f$;\n\
        COPY public.notes (text) FROM stdin;\nit's\n\\.\n\
        INSERT INTO \"auth\".\"users\" (\"id\", \"name\") VALUES\n('1', 'O''Neil;\n(x)'::text), (2, NULL), (3, E'a\\'\\n')\n\
        ON CONFLICT DO NOTHING;\n\
        COPY auth.users (id, name) FROM stdin;\r\n4\ta\\tb\\\\N\r\n5\t\\N\r\n\\.\r\n";

    #[test]
    fn rows_are_read_from_both_statements() {
        let names =
            [json!("O'Neil;\n(x)"), Value::Null, json!("a'\n"), json!("a\tb\\N"), Value::Null];
        let expected =
            (1..).zip(names).map(|(id, name)| json!({ "id": format!("{id}"), "name": name }));
        assert_eq!(rows(DUMP).expect("rows"), expected.collect::<Vec<_>>());
    }

    #[test]
    fn a_dump_that_ends_within_a_statement_is_rejected() {
        for end in ["Neil", "(2, NULL)", "4\t", "5\t\\N\r\n"] {
            let length = DUMP.find(end).expect("a part") + end.len();
            assert!(rows(&DUMP[..length]).is_err(), "{end}");
        }
    }
}
