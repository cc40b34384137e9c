//! Reading of export files as streams: gzip, JSON and CSV.
//!
//! Invariant: no error quotes the content of a file. It has password hashes and TOTP secrets, which would
//! then appear in terminals and CI logs.

use std::fmt;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use flate2::bufread::MultiGzDecoder;
use serde::de::{DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};

use crate::error::Error;
use crate::unreadable::{ReadableJson, decode};

/// The content of a file, without compression and byte order mark.
pub type Input = Box<dyn BufRead>;

/// The reason why a file cannot be imported. It continues a sentence that begins with the file's name.
#[derive(Debug)]
pub struct FileError(pub String);

impl FileError {
    pub fn new(reason: impl Into<String>) -> Self {
        Self(reason.into())
    }

    pub fn truncated() -> Self {
        Self::new("is truncated")
    }
}

impl From<io::Error> for FileError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::UnexpectedEof => Self::truncated(),
            _ => Self(format!("cannot be read: {error}")),
        }
    }
}

/// Opens a file, and passes its content to `read`.
pub fn read_file<T>(
    path: &Path,
    read: impl FnOnce(Input) -> Result<T, FileError>,
) -> Result<T, Error> {
    let result = open(path).and_then(read);
    result.map_err(|FileError(reason)| Error::Input(format!("{} {reason}", path.display())))
}

fn open(path: &Path) -> Result<Input, FileError> {
    let mut input: Input = Box::new(BufReader::new(File::open(path)?));
    if input.fill_buf()?.starts_with(&[0x1f, 0x8b]) {
        input = Box::new(BufReader::new(MultiGzDecoder::new(input)));
    }
    if input.fill_buf()?.starts_with(b"\xef\xbb\xbf") {
        input.consume(3);
    }
    if next_visible_byte(&mut input)?.is_none() {
        return Err(FileError::new("is empty"));
    }
    Ok(input)
}

/// Skips white space, and returns the next byte without consuming it.
pub fn next_visible_byte(input: &mut Input) -> io::Result<Option<u8>> {
    loop {
        match input.fill_buf()?.first().copied() {
            Some(byte) if byte.is_ascii_whitespace() => input.consume(1),
            other => return Ok(other),
        }
    }
}

/// Returns the first line, and the input that still begins with it.
pub fn peek_line(mut input: Input) -> io::Result<(String, Input)> {
    let mut line = String::new();
    input.read_line(&mut line)?;
    Ok((line.clone(), Box::new(io::Cursor::new(line).chain(input))))
}

/// Reads a CSV file with a header. Each row is an object of texts. `columns` must be among the header's names.
pub fn read_csv(
    input: Input,
    columns: &[&str],
    mut visit: impl FnMut(Value) -> Result<(), FileError>,
) -> Result<(), FileError> {
    let invalid = |error: csv::Error| match error.into_kind() {
        csv::ErrorKind::Io(error) => error.into(),
        csv::ErrorKind::UnequalLengths { pos: Some(at), .. } => FileError(format!(
            "is truncated or damaged: line {} has other columns than the header",
            at.line()
        )),
        _ => FileError::new("is not CSV in UTF-8"),
    };
    let mut reader = csv::ReaderBuilder::new().trim(csv::Trim::Headers).from_reader(input);
    let header = reader.headers().map_err(invalid)?.clone();
    if let Some(missing) = columns.iter().find(|name| !header.iter().any(|one| one == **name)) {
        return Err(FileError(format!(
            "is not an export of this source: it has no column {missing}"
        )));
    }
    for row in reader.byte_records() {
        let row = row.map_err(invalid)?;
        visit(header.iter().zip(row.iter().map(decode)).collect())?;
    }
    Ok(())
}

/// A part of a JSON file.
pub enum Item {
    /// An element of one of the streamed lists of an object.
    Element(Value),
    /// An object at the top or in an array at the top, after its elements. Its streamed lists are empty.
    Object(Value),
}

/// Reads a sequence of JSON objects, or of arrays of objects. Their fields with the names `lists` are streamed.
pub fn read_json(
    input: Input,
    lists: &[&str],
    mut visit: impl FnMut(Item) -> Result<(), FileError>,
) -> Result<(), FileError> {
    let mut input: Input = Box::new(BufReader::new(ReadableJson::new(input)));
    let mut result = Ok(());
    let mut items = 0;
    while result.is_ok() && next_visible_byte(&mut input)?.is_some() {
        let mut sink = |item| {
            items += 1;
            if result.is_ok() {
                result = visit(item);
            }
        };
        let mut json = serde_json::Deserializer::from_reader(&mut input);
        match (Objects { lists, sink: &mut sink }).deserialize(&mut json) {
            Ok(()) => {}
            Err(error) if error.is_eof() || error.is_io() => {
                return Err(io::Error::from(error).into());
            }
            Err(_) => {
                return Err(FileError(format!("is not the expected JSON, after {items} records")));
            }
        }
    }
    result
}

/// Reader of an object, or of an array of objects.
struct Objects<'a> {
    lists: &'a [&'a str],
    sink: &'a mut dyn FnMut(Item),
}

impl<'de> DeserializeSeed<'de> for Objects<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        json.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Objects<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object or an array")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut array: A) -> Result<(), A::Error> {
        while array.next_element_seed(Objects { lists: self.lists, sink: self.sink })?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<(), A::Error> {
        let mut object = Map::new();
        while let Some(name) = fields.next_key::<String>()? {
            let value = if self.lists.contains(&name.as_str()) {
                let mut sink = |item| match item {
                    Item::Object(value) | Item::Element(value) => (self.sink)(Item::Element(value)),
                };
                fields.next_value_seed(Objects { lists: &[], sink: &mut sink })?;
                Value::Array(Vec::new())
            } else {
                fields.next_value()?
            };
            object.insert(name, value);
        }
        (self.sink)(Item::Object(Value::Object(object)));
        Ok(())
    }
}
