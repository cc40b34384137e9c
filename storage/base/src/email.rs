//! Email addresses, validated when a request is parsed.

use std::fmt;
use std::str::FromStr;

use unicode_normalization::UnicodeNormalization;

use crate::text::has_only_letters_or;

/// An email address in its canonical form for storage, comparison and responses: lower case, NFC,
/// domain in Unicode (RFC 5321 §2.3.11, RFC 5890, RFC 6530 §10.1).
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct EmailAddress(String);

/// The text is not an email address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("Invalid email format")]
pub struct InvalidEmail;

/// Maximum length: RFC 5321 §4.5.3.1.3, without the angle brackets.
const MAX_LENGTH: usize = 254;

impl EmailAddress {
    /// The normalised text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Parses an address that an identity provider asserts. Only its case and the encoding of its domain may differ
    /// from the normalised text.
    ///
    /// Invariant: normalization merges no addresses that a provider keeps apart. Otherwise the holder of
    /// `\u{212a}ate@example.com`, with a Kelvin sign, would sign in as `kate@example.com`.
    pub fn asserted(text: &str) -> Option<Self> {
        let text = text.trim_ascii();
        let address: Self = text.parse().ok()?;
        let is_text = |form: &str| {
            form.is_ascii() == text.is_ascii() && form.to_uppercase() == text.to_uppercase()
        };
        (is_text(&address.0) || is_text(&with_ascii_domain(&address.0))).then_some(address)
    }
}

impl FromStr for EmailAddress {
    type Err = InvalidEmail;

    fn from_str(text: &str) -> Result<Self, InvalidEmail> {
        // Keyboards of phones add a space after an address. Copied text can have invisible characters around it.
        let text = text.trim_matches(is_invisible);
        // Normalization is expensive, and shortens no usual text by as much.
        if text.len() > 8 * MAX_LENGTH {
            return Err(InvalidEmail);
        }
        let (local, domain) = text.rsplit_once('@').ok_or(InvalidEmail)?;
        let domain = idna::domain_to_ascii_strict(domain).map_err(|_| InvalidEmail)?;
        if domain.parse::<std::net::Ipv4Addr>().is_ok() {
            return Err(InvalidEmail);
        }
        let lower: String = local.to_lowercase().nfc().collect();
        let address = format!("{lower}@{domain}");
        let options = email_address::Options::default()
            .without_display_text()
            .without_domain_literal()
            .with_required_tld();
        let quoted = local.starts_with('"');
        // Mail servers deliver `a%b.example@c.example` and `b.example!a@c.example` to `a@b.example`. Some also decode
        // an encoded word (RFC 2047), which can hide any address.
        let is_routed = lower.contains(['%', '!']) || lower.contains("=?");
        if address.len() > MAX_LENGTH
            || quoted
            || is_routed
            || !is_local_part(&lower)
            || email_address::EmailAddress::parse_with_options(&address, options).is_err()
        {
            return Err(InvalidEmail);
        }
        Ok(Self(format!("{lower}@{}", readable(&domain))))
    }
}

/// Beyond ASCII, a local part has only letters and digits. Invisible characters would let two email addresses look alike.
fn is_local_part(text: &str) -> bool {
    has_only_letters_or(text, |other| other.is_ascii_graphic() || other.is_numeric())
}

/// True for white space, and for marks without width such as those of the text direction.
pub(crate) fn is_invisible(character: char) -> bool {
    character.is_whitespace()
        || matches!(character, '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}')
}

/// Domain of email addresses, in the form that it has in an [`EmailAddress`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EmailDomain(String);

/// The text is not the domain of email addresses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be a domain such as example.com")]
pub struct InvalidDomain;

impl FromStr for EmailDomain {
    type Err = InvalidDomain;

    fn from_str(text: &str) -> Result<Self, InvalidDomain> {
        let address = format!("a@{text}").parse::<EmailAddress>().map_err(|_| InvalidDomain)?;
        match address.0.strip_prefix("a@") {
            Some(domain) if !text.contains('@') => Ok(Self(domain.to_owned())),
            _ => Err(InvalidDomain),
        }
    }
}

impl From<EmailDomain> for String {
    fn from(domain: EmailDomain) -> Self {
        domain.0
    }
}

/// Converts a domain for DNS and mail servers, which know only ASCII.
pub fn ascii_domain(domain: &str) -> String {
    idna::domain_to_ascii(domain).unwrap_or_else(|_| domain.to_owned())
}

/// Converts an address for mail servers.
pub fn with_ascii_domain(address: &str) -> String {
    match address.rsplit_once('@') {
        Some((local, domain)) => format!("{local}@{}", ascii_domain(domain)),
        None => address.to_owned(),
    }
}

fn readable(domain: &str) -> String {
    let (readable, checked) = idna::domain_to_unicode(domain);
    if checked.is_ok() { readable } else { domain.to_owned() }
}

impl fmt::Display for EmailAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_provider_cannot_assert_an_address_that_only_becomes_another() {
        let asserted = |text| EmailAddress::asserted(text).map(|address| address.0);
        for text in [" Émile@Bücher.example\n", "émile@xn--bcher-kva.example"] {
            assert_eq!(asserted(text).as_deref(), Some("émile@bücher.example"));
        }
        for text in ["\u{212a}ate@a.example", "kate@a.example\u{a0}", "kate@\u{ff41}.example"] {
            assert!(text.parse::<EmailAddress>().is_ok_and(|one| one.0 == "kate@a.example"));
            assert_eq!(asserted(text), None);
        }
    }

    #[test]
    fn a_domain_has_the_form_that_it_has_in_addresses() {
        let domain = "BÜCHER.example".parse::<EmailDomain>().map(String::from);
        assert_eq!(domain, Ok("b\u{fc}cher.example".into()));
        for text in ["", "example", "@example.com", "b@example.com", "127.0.0.1", "*.example.com"] {
            assert_eq!(text.parse::<EmailDomain>(), Err(InvalidDomain), "{text}");
        }
    }

    #[test]
    fn an_address_is_normalized() {
        let address: EmailAddress = "User.Name+Tag@BÜCHER.example".parse().expect("an address");
        assert_eq!(address.as_str(), "user.name+tag@b\u{fc}cher.example");
        let composed: EmailAddress = "j\u{f6}rg@example.com".parse().expect("an address");
        assert_eq!("Jo\u{308}rg@example.com".parse(), Ok(composed));
        let ascii: EmailAddress = "a@xn--bcher-kva.example".parse().expect("an address");
        assert_eq!(" A@b\u{fc}cher.example \n".parse(), Ok(ascii.clone()));
        assert_eq!("\u{202a}a@b\u{fc}cher.example\u{202c}\u{a0}".parse(), Ok(ascii.clone()));
        assert_eq!(with_ascii_domain(ascii.as_str()), "a@xn--bcher-kva.example");
    }

    #[test]
    fn a_local_part_has_no_symbols_or_invisible_characters() {
        for character in ['\u{a0}', '\u{200b}', '\u{202e}', '\u{2028}', '\u{ff20}', '€'] {
            let text = format!("a{character}b@corp.example");
            assert_eq!(text.parse::<EmailAddress>(), Err(InvalidEmail), "{text:?}");
        }
        assert_eq!("a\u{200c}b@corp.example".parse::<EmailAddress>(), Err(InvalidEmail));
    }

    #[test]
    fn a_local_part_may_be_in_any_script() {
        for local in ["用户", "प्रिया", "தமிழ்", "น้ำ.۱۲", "علی\u{200c}رضا"]
        {
            let text = format!("{local}@corp.example");
            assert_eq!(EmailAddress::asserted(&text).map(|address| address.0), Some(text));
        }
    }

    #[test]
    fn a_local_part_cannot_route_mail_to_another_domain() {
        for local in ["eve%evil.example", "evil.example!eve", "=?utf-8?q?eve=40evil.example=3e?="] {
            let text = format!("{local}@corp.example");
            assert_eq!(text.parse::<EmailAddress>(), Err(InvalidEmail), "{text}");
            assert_eq!(EmailAddress::asserted(&text), None, "{text}");
        }
        for local in ["o'neill+tag", "srs0=ab=cd", "who?", "ada_example.com#ext#"] {
            assert!(format!("{local}@corp.example").parse::<EmailAddress>().is_ok(), "{local}");
        }
    }

    #[test]
    fn invalid_addresses_are_rejected() {
        let long = format!("{}@example.com", "a".repeat(250));
        let foreign = [
            "",
            "a",
            "@",
            "a@",
            "@b.c",
            "a b@c.d",
            "a@b",
            "a@b..c",
            "a@[127.0.0.1]",
            "a@127.0.0.1",
            "A <a@b.cd>",
            "a@b.c\r\nBcc: x@y.z",
            "\"a b\"@c.de",
            "a\0@b.cd",
            &long,
        ];
        for text in foreign {
            assert_eq!(text.parse::<EmailAddress>(), Err(InvalidEmail), "{text:?}");
        }
    }
}
