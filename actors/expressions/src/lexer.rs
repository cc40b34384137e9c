//! The symbols, names and literals of an expression.

use crate::{CompileError, Value};

/// A position in an expression. It never stands before white space or a comment.
pub(crate) struct Lexer<'a> {
    source: &'a str,
    rest: &'a str,
}

impl<'a> Lexer<'a> {
    pub fn new(source: &'a str) -> Self {
        let mut lexer = Self { source, rest: source };
        lexer.advance(0);
        lexer
    }

    pub fn is_at_end(&self) -> bool {
        self.rest.is_empty()
    }

    pub fn error(&self, expected: &'static str) -> CompileError {
        let position = self.source[..self.source.len() - self.rest.len()].chars().count() + 1;
        CompileError::Syntax { position, expected }
    }

    fn advance(&mut self, bytes: usize) {
        self.rest = self.rest[bytes..].trim_ascii_start();
        while self.rest.starts_with("//") {
            self.rest = self.rest.split_once('\n').unwrap_or_default().1.trim_ascii_start();
        }
    }

    fn word(&self) -> &'a str {
        let is_part = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
        &self.rest[..self.rest.bytes().take_while(is_part).count()]
    }

    /// Consumes a symbol if it is next.
    pub fn accept(&mut self, symbol: &str) -> bool {
        let is_next = self.rest.starts_with(symbol) && (symbol != "in" || self.word() == symbol);
        if is_next {
            self.advance(symbol.len());
        }
        is_next
    }

    pub fn require(&mut self, symbol: &'static str) -> Result<(), CompileError> {
        if self.accept(symbol) { Ok(()) } else { Err(self.error(symbol)) }
    }

    pub fn name(&mut self, expected: &'static str) -> Result<&'a str, CompileError> {
        let name = self.word();
        let is_keyword = matches!(name, "in" | "null" | "true" | "false");
        if is_keyword || name.bytes().next().is_none_or(|first| first.is_ascii_digit()) {
            return Err(self.error(expected));
        }
        self.advance(name.len());
        Ok(name)
    }

    /// Consumes a literal if one is next.
    pub fn literal(&mut self) -> Result<Option<Value>, CompileError> {
        let (value, bytes) = match (self.word(), self.rest.as_bytes()) {
            ("null", _) => (Value::Null, 4),
            ("true", _) => (Value::Bool(true), 4),
            ("false", _) => (Value::Bool(false), 5),
            (_, [b'0'..=b'9', ..] | [b'.' | b'-', b'0'..=b'9', ..]) => {
                number(self.rest).ok_or_else(|| self.error("a number of 64 bits"))?
            }
            (_, [b'\'' | b'"', ..] | [b'r' | b'R', b'\'' | b'"', ..]) => {
                text(self.rest).ok_or_else(|| self.error("a closed text with valid escapes"))?
            }
            _ => return Ok(None),
        };
        self.advance(bytes);
        Ok(Some(value))
    }
}

/// Reads a number, and returns it with its length.
fn number(source: &str) -> Option<(Value, usize)> {
    let digits_end = |start: usize, radix| {
        start + source[start..].chars().take_while(|digit| digit.is_digit(radix)).count()
    };
    let sign = usize::from(source.starts_with('-'));
    if source[sign..].starts_with("0x") {
        let end = digits_end(sign + 2, 16);
        let number = i64::from_str_radix(&source[..end].replace("0x", ""), 16).ok()?;
        return Some((Value::Int(number), end));
    }
    let whole = digits_end(sign, 10);
    let mut end = whole;
    if let [b'.', b'0'..=b'9', ..] = source.as_bytes()[end..] {
        end = digits_end(end + 1, 10);
    }
    if let [b'e' | b'E', b'+' | b'-' | b'0'..=b'9', ..] = source.as_bytes()[end..] {
        end = digits_end(end + 2, 10);
    }
    if end == whole {
        return Some((Value::Int(source[..end].parse().ok()?), end));
    }
    let number: f64 = source[..end].parse().ok()?;
    number.is_finite().then_some((Value::Double(number), end))
}

/// Reads a quoted text, and returns it with its length in the source.
fn text(source: &str) -> Option<(Value, usize)> {
    let is_raw = source.starts_with(['r', 'R']);
    let quoted = &source[usize::from(is_raw)..];
    let quote = ["'''", "\"\"\"", "'", "\""].into_iter().find(|one| quoted.starts_with(one))?;
    let mut rest = quoted[quote.len()..].chars();
    let mut text = String::new();
    while !rest.as_str().starts_with(quote) {
        text.push(match rest.next()? {
            '\n' | '\r' if quote.len() == 1 => return None,
            '\\' if !is_raw => escape(&mut rest)?,
            character => character,
        });
    }
    Some((text.as_str().into(), source.len() - rest.as_str().len() + quote.len()))
}

fn escape(rest: &mut std::str::Chars<'_>) -> Option<char> {
    let (mut code, digits, radix) = match rest.next()? {
        'x' | 'X' => (0, 2, 16),
        'u' => (0, 4, 16),
        'U' => (0, 8, 16),
        first @ '0'..='3' => (first.to_digit(8)?, 2, 8),
        same @ ('\\' | '\'' | '"' | '`' | '?') => return Some(same),
        letter => return "\x07\x08\x0c\n\r\t\x0b".chars().nth("abfnrtv".find(letter)?),
    };
    for _ in 0..digits {
        code = code * radix + rest.next()?.to_digit(radix)?;
    }
    char::from_u32(code)
}
