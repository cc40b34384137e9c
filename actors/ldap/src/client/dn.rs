//! Distinguished names (RFC 4514).

use janua_base::secret::SecretHash;

use super::filter::{hex_pair, is_attribute};

/// Maximum length of a name.
const MAX_BYTES: usize = 2048;

/// A name for comparisons: the digest of its parsed form. Case, escapes, spaces beside separators, and the order within
/// a part make no difference.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Dn([u8; 16]);

impl Dn {
    /// Returns `None` if the text is not the name of an entry.
    pub fn parse(text: &[u8]) -> Option<Self> {
        if text.len() > MAX_BYTES {
            return None;
        }
        let mut normalized = String::new();
        let mut part = Vec::new();
        let mut bytes = text.iter().copied().chain(*b",").peekable();
        while bytes.peek().is_some() {
            let name: String =
                bytes.by_ref().take_while(|byte| *byte != b'=').map(char::from).collect();
            let name = Some(name.trim_ascii()).filter(|name| is_attribute(name))?;
            let (value, separator) = value(&mut bytes)?;
            part.push(format!("{}={}:{value}+", name.to_ascii_lowercase(), value.len()));
            if separator != b'+' {
                part.sort();
                normalized.extend(part.drain(..));
                normalized.push(',');
            }
        }
        SecretHash::of(&normalized).0.first_chunk().copied().map(Self)
    }

    /// The name for a value of `memberUid`, whose case matters. It differs from every DN.
    pub fn of_uid(uid: &[u8]) -> Self {
        let digest = SecretHash::of_bytes(&[b"\0", uid].concat()).0;
        Self(std::array::from_fn(|index| digest[index]))
    }
}

/// Reads a value in lower case, and the separator behind it.
fn value(bytes: &mut impl Iterator<Item = u8>) -> Option<(String, u8)> {
    let mut value = Vec::new();
    let mut end = 0;
    let separator = loop {
        let byte = bytes.next()?;
        value.push(match byte {
            b',' | b';' | b'+' => break byte,
            b' ' if value.is_empty() => continue,
            b'\\' => match bytes.next()? {
                high if high.is_ascii_hexdigit() => hex_pair(high, bytes.next()?)?,
                special => special,
            },
            _ => byte,
        });
        if byte != b' ' {
            end = value.len();
        }
    };
    Some((str::from_utf8(&value[..end]).ok()?.chars().map(fold_case).collect(), separator))
}

/// Converts the basic Latin, Greek and Cyrillic letters to lower case.
///
/// Invariant: two different entries never fold to the same name, or one would receive the groups of the
/// other. Full Unicode folding would allow that, because directories use old tables: slapd treats `ẞ` and `ß`
/// as different letters.
fn fold_case(letter: char) -> char {
    match u32::from(letter) {
        0..=0x12f | 0x132..=0x17e | 0x386..=0x3ab | 0x400..=0x42f => {
            letter.to_lowercase().next().unwrap_or(letter)
        }
        _ => letter,
    }
}

/// Checks the text of a name.
pub fn check_dn(text: &str) -> Result<(), &'static str> {
    Dn::parse(text.as_bytes()).map(drop).ok_or("must be a DN such as dc=corp,dc=example")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_compared_after_parsing() {
        let parse = |text: &str| Dn::parse(text.as_bytes()).expect(text);
        assert_eq!(parse(r"CN=Öz\, A+uid=a,DC=b"), parse(r"uid = A + cn=\c3\b6z\2C a , dc=b"));
        for other in [r"cn=a\,dc=b", "cn=a+dc=b", "dc=b,cn=a", r"cn=a\ ,dc=b"] {
            assert_ne!(parse("cn=a,dc=b"), parse(other), "{other}");
        }
        for (one, other) in [("cn=ß", "cn=ẞ"), ("cn=k", "cn=\u{212a}"), ("cn=i", "cn=İ")] {
            assert_ne!(parse(one), parse(other), "{other}");
        }
        for text in ["", "a", "cn=a,", "cn=a+", "=a", r"cn=a\", r"cn=\ff", "a,cn=b"] {
            assert!(check_dn(text).is_err(), "{text}");
        }
    }
}
