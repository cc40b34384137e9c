//! Usernames, validated when a request is parsed.

use std::str::FromStr;

use unicode_normalization::UnicodeNormalization;

use crate::email::{EmailAddress, is_invisible};

/// Maximum length of a username, in bytes.
const MAX_LENGTH: usize = 255;

/// Maximum length of a username that its user chooses.
const MAX_CHOSEN_LENGTH: usize = 64;

/// A username in its canonical form: NFKC, lower case, and single spaces between words.
///
/// Invariant: it contains no `@`. A login accepts a username or an email address, so a user could otherwise
/// choose another person's address as their name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Username(String);

/// The text is not a username.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must have 1 to 255 bytes, without @ and invisible characters")]
pub struct InvalidUsername;

impl Username {
    /// The normalized text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// True if a normalized name matches `[a-z0-9][a-z0-9._-]{0,63}`, so that a user may choose it.
    pub fn is_choosable(name: &str) -> bool {
        let is_plain = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit();
        name.len() <= MAX_CHOSEN_LENGTH
            && name.starts_with(is_plain)
            && name.chars().all(|letter| is_plain(letter) || "._-".contains(letter))
    }
}

impl FromStr for Username {
    type Err = InvalidUsername;

    fn from_str(text: &str) -> Result<Self, InvalidUsername> {
        if text.len() > 4 * MAX_LENGTH {
            return Err(InvalidUsername);
        }
        // Each step can undo the other: NFKC makes `ℌ` a capital, and lower case leaves letters that compose.
        let lower = text.trim_matches(is_invisible).nfkc().collect::<String>().to_lowercase();
        let normal: String = lower.nfkc().collect();
        let name = normal.split(' ').filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
        let is_forbidden =
            |one: char| one == '@' || one.is_control() || (one != ' ' && is_invisible(one));
        if name.is_empty() || name.len() > MAX_LENGTH || name.contains(is_forbidden) {
            return Err(InvalidUsername);
        }
        Ok(Self(name))
    }
}

impl From<Username> for String {
    fn from(name: Username) -> Self {
        name.0
    }
}

/// The name with which a person signs in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LoginName {
    Email(EmailAddress),
    Username(Username),
}

impl LoginName {
    /// The normalized text.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Email(address) => address.as_str(),
            Self::Username(name) => name.as_str(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_username_is_normalized_before_it_is_checked() {
        for (text, name) in [(" ＡDA\n", "ada"), ("ℌal", "hal"), ("Jo\u{308}rg  M", "jörg m")] {
            assert_eq!(text.parse(), Ok(Username(name.into())));
        }
        for text in ["", " ", "a@b", "a＠b.example", "a\nb", "a\0", "a\u{202e}b", &"a".repeat(256)]
        {
            assert_eq!(text.parse::<Username>(), Err(InvalidUsername), "{text:?}");
        }
    }
}
