//! Replacement of values that would stop the parser of a whole file, or that it would round.
//!
//! Decision: the replacement is a text with NUL, which no field accepts. The user then loses this value or fails. A
//! repaired value could be the email address or the id of another user.

use std::collections::VecDeque;
use std::io::{self, BufRead, Read};

use janua_state::frame::json::has_rounded_integer;
use serde_json::Value;

use crate::input::Input;

const REPLACEMENT: &[u8] = br#""\u0000""#;

/// Maximum depth of a JSON file: more than the API accepts, and less than the parser's limit.
const MAX_DEPTH: usize = 100;

/// Decodes UTF-8, with NUL in place of invalid bytes.
pub fn decode(bytes: &[u8]) -> String {
    let parts = bytes
        .utf8_chunks()
        .map(|chunk| [chunk.valid(), if chunk.invalid().is_empty() { "" } else { "\0" }]);
    parts.flatten().collect()
}

/// Reads a line with its line ending. Returns `None` at the end of the file.
pub fn read_line(input: &mut impl BufRead) -> io::Result<Option<String>> {
    let mut line = Vec::new();
    Ok((input.read_until(b'\n', &mut line)? > 0).then(|| decode(&line)))
}

/// JSON without invalid UTF-8, lone surrogates, numbers beyond `f64`, integers beyond 64 bits and deep nesting.
pub struct ReadableJson {
    input: Input,
    output: VecDeque<u8>,
    depth: usize,
}

impl ReadableJson {
    pub fn new(input: Input) -> Self {
        Self { input, output: VecDeque::new(), depth: 0 }
    }

    fn next_if(&mut self, is_wanted: impl Fn(&u8) -> bool) -> io::Result<Option<u8>> {
        let byte = self.input.fill_buf()?.first().copied().filter(is_wanted);
        self.input.consume(usize::from(byte.is_some()));
        Ok(byte)
    }

    fn next_byte(&mut self) -> io::Result<u8> {
        self.next_if(|_| true)?.ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
    }

    /// Copies or replaces the token that begins with a byte.
    fn copy_token(&mut self, first: u8) -> io::Result<()> {
        match first {
            b'"' | b'-' | b'0'..=b'9' => {
                let token = if first == b'"' { self.string()? } else { self.number(first)? };
                self.write(if is_readable(&token) { &token } else { REPLACEMENT });
            }
            b'[' | b'{' => {
                let bracket = [first];
                self.write(if self.depth < MAX_DEPTH { &bracket } else { REPLACEMENT });
                self.depth += 1;
            }
            b']' | b'}' => {
                self.write(&[first]);
                self.depth = self.depth.saturating_sub(1);
            }
            _ => self.write(&[first]),
        }
        Ok(())
    }

    fn string(&mut self) -> io::Result<Vec<u8>> {
        let mut token = vec![b'"'];
        loop {
            let byte = self.next_byte()?;
            token.push(byte);
            match byte {
                b'"' => return Ok(token),
                b'\\' => token.push(self.next_byte()?),
                _ => {}
            }
        }
    }

    fn number(&mut self, first: u8) -> io::Result<Vec<u8>> {
        let mut token = vec![first];
        while let Some(byte) = self.next_if(|byte| b"0123456789+-.eE".contains(byte))? {
            token.push(byte);
        }
        Ok(token)
    }

    fn write(&mut self, bytes: &[u8]) {
        if self.depth <= MAX_DEPTH {
            self.output.extend(bytes);
        }
    }
}

fn is_readable(token: &[u8]) -> bool {
    !has_rounded_integer(token)
        && serde_json::from_slice::<Value>(token).is_ok_and(|value| {
            !value.as_str().is_some_and(janua_http::request::json::is_reserved_key)
        })
}

impl Read for ReadableJson {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.output.len() < buffer.len()
            && let Some(first) = self.next_if(|_| true)?
        {
            self.copy_token(first)?;
        }
        self.output.read(buffer)
    }
}
