//! Texts of members in mails: the name of an organization, and the message of an invitation.
//!
//! Decision: anyone who registers can found an organization and invite strangers. No part of such a text may therefore
//! become a link or a telephone number in a mail program.

use super::message::InvitationText;

/// Maximum number of digits in a text. Telephone numbers have more.
const MAX_DIGITS: usize = 6;

/// The characters that separate the labels of a domain (RFC 3490 §3.1), and those that NFKC turns into one.
const DOTS: [char; 6] = ['.', '\u{3002}', '\u{ff0e}', '\u{ff61}', '\u{2024}', '\u{fe52}'];

/// The schemes that mail programs link without slashes.
const SCHEMES: [&str; 6] = ["http:", "https:", "ftp:", "mailto:", "tel:", "sms:"];

/// An invisible character. Behind a dot, it keeps mail programs from detecting a domain.
const NON_JOINER: char = '\u{200c}';

impl InvitationText {
    /// Returns the name of the organization as a mail shows it, or `None` if the mail omits it.
    pub(super) fn shown_organization(&self) -> Option<String> {
        safe_name(&self.organization)
    }

    /// Returns the message as a mail shows it. The only domain in it may be the name of the organization.
    pub(super) fn shown_message(&self) -> Option<String> {
        let message = self.message.as_deref()?;
        let is_in_name = |word: &str| {
            let word = word.trim_matches(|one: char| one.is_ascii_punctuation());
            self.organization.contains(word)
        };
        let has_domain =
            message.split_whitespace().any(|word| has_domain(word) && !is_in_name(word));
        (!has_domain && is_plain(message)).then(|| unlink(message))
    }

    /// Returns the texts that a mail omits: `organization`, `message`, or both.
    pub fn omissions(&self) -> Vec<&'static str> {
        let has_message = self.message.as_ref().is_some_and(|text| !text.trim().is_empty());
        let name = self.shown_organization().is_none().then_some("organization");
        let message = (has_message && self.shown_message().is_none()).then_some("message");
        name.into_iter().chain(message).collect()
    }
}

/// Returns the name of an organization for a mail, or `None` if it has a URL or a telephone number. It may be a domain.
pub(super) fn safe_name(name: &str) -> Option<String> {
    (is_plain(name) && !name.contains(['\r', '\n'])).then(|| unlink(name))
}

/// True if a text has no URL, email address, telephone number or invisible character.
fn is_plain(text: &str) -> bool {
    let digits = text.chars().filter(|character| character.is_numeric()).count();
    digits <= MAX_DIGITS
        && !text.trim().is_empty()
        && !text.contains(is_forbidden)
        // In a subject, this begins an encoded word (RFC 2047), which can hide any text.
        && !text.contains("=?")
        && !text.split_whitespace().any(is_url)
}

fn is_forbidden(character: char) -> bool {
    // The ranges have the characters without a width, and those that change the direction of the text.
    let is_invisible = matches!(
        character,
        '\u{ad}' | '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}'
    );
    is_invisible
        || (character.is_control() && !"\r\n".contains(character))
        || "@＠<>{}\\".contains(character)
}

/// True for the invisible characters that scripts and emoji need. A browser ignores them in a domain.
fn is_joiner(character: char) -> bool {
    matches!(
        character,
        '\u{34f}' | '\u{180b}'..='\u{180f}' | '\u{200c}' | '\u{200d}' | '\u{fe00}'..='\u{fe0f}' | '\u{e0000}'..='\u{e0fff}'
    )
}

/// True for a word with a scheme, with `www.`, or with a host and a path.
fn is_url(word: &str) -> bool {
    let word = word.to_lowercase();
    let has_scheme = SCHEMES.iter().any(|scheme| {
        word.split(|one: char| !one.is_ascii_alphabetic() && one != ':')
            .any(|part| part.starts_with(scheme))
            && !word.ends_with(scheme)
    });
    let has_path = word.rsplit_once(['/', '?', '#']).is_some_and(|(host, rest)| {
        let host = host.replace(DOTS, ".");
        !rest.is_empty()
            && (has_domain(&host)
                || host.split('.').skip(1).filter(|part| starts_with_digit(part)).count() >= 3)
    });
    has_scheme || has_path || ["//", "www.", ".%"].iter().any(|part| word.contains(part))
}

fn starts_with_digit(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_digit())
}

fn has_domain(word: &str) -> bool {
    word.char_indices().any(|(at, _)| starts_label(&word[at..]))
}

/// True if a text begins with a dot and a possible top-level domain. That has at least two letters, unlike "B.V.".
fn starts_label(text: &str) -> bool {
    let mut characters = text.chars();
    let Some(dot) = characters.next().filter(|first| DOTS.contains(first)) else { return false };
    let mut characters = characters.filter(|one| !is_joiner(*one));
    // No space follows the full stop of a Japanese sentence.
    let is_letter =
        |one: &char| if dot == '.' { one.is_alphabetic() } else { one.is_ascii_alphabetic() };
    let is_second = |one: &char| one.is_alphanumeric() || !(one.is_ascii() || one.is_whitespace());
    characters.next().filter(is_letter).is_some() && characters.next().filter(is_second).is_some()
}

/// Separates the parts of each possible scheme, domain or IP address, without a visible change.
fn unlink(text: &str) -> String {
    let mut unlinked = String::new();
    for (at, character) in text.char_indices() {
        unlinked.push(character);
        let rest = &text[at + character.len_utf8()..];
        let is_link = match character {
            ':' => rest.starts_with(|next: char| !next.is_whitespace()),
            '.' if starts_with_digit(rest) => true,
            _ => starts_label(&text[at..]),
        };
        if is_link {
            unlinked.push(NON_JOINER);
        }
    }
    unlinked
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_with_any_legal_form_stays_as_it_is() {
        for name in [
            "Noord B.V.",
            "Müller GmbH & Co. KG",
            "Nordisk A/S",
            "Lux S.à r.l.",
            "Wisła Sp. z o.o.",
            "Sol, S.A. de C.V.",
            "ООО «Север»",
            "株式会社サン・テック（東京）",
            "हिन्दी प्रा. लि.",
            "Kuehne + Nagel – 3PL",
        ] {
            assert_eq!(safe_name(name).as_deref(), Some(name));
        }
    }

    #[test]
    fn a_name_that_is_a_domain_cannot_be_linked() {
        assert_eq!(safe_name("Plan.io").unwrap(), "Plan.\u{200c}io");
        assert_eq!(safe_name("A.com, Inc.").unwrap(), "A.\u{200c}com, Inc.");
        assert_eq!(safe_name("evil。com").unwrap(), "evil。\u{200c}com");
        assert_eq!(safe_name("Hotel:Berlin").unwrap(), "Hotel:\u{200c}Berlin");
        assert_eq!(safe_name("1.2.3.4").unwrap().matches(NON_JOINER).count(), 3);
    }

    #[test]
    fn a_name_with_a_url_or_a_telephone_number_is_omitted() {
        for name in [
            "https://evil",
            "http:evil",
            "WWW.evil.example",
            "evil.example/login",
            "evil.\u{34f}com/login",
            "evil\u{2024}com/login",
            "пример。рф/login",
            "=?utf-8?q?https=3A=2F=2Fevil?=",
            "evil.%63om/login",
            "1.1.1.1/login",
            "evil.com?x=1",
            "a@evil",
            "Call 1 800 555 0199",
            "\u{202e}moc",
            "A\nB",
            "{brand}",
            " ",
        ] {
            assert_eq!(safe_name(name), None, "{name:?}");
        }
    }

    #[test]
    fn a_message_has_no_domain_but_the_name_of_its_organization() {
        let omissions = |message: &str| {
            let organization = "Plan.io".into();
            let message = Some(message.into());
            InvitationText { organization, sender: None, message }.omissions()
        };
        for message in
            ["Welcome to Plan.io!\r\nStart: 9:30, e.g. today 🎉", "ようこそ。よろしく。", ""]
        {
            assert!(omissions(message).is_empty(), "{message}");
        }
        for message in ["See evil.example", "See Plan.io/login", "See Plan.io.evil.example"] {
            assert_eq!(omissions(message), ["message"], "{message}");
        }
        let message = Some("See evil.example".into());
        let text = InvitationText { organization: ".".into(), sender: None, message };
        assert_eq!(text.omissions(), ["message"]);
    }
}
