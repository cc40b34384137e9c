//! Validation rules for fields. They check only the syntax. The actors decide if a well-formed
//! value is acceptable.

use std::net::IpAddr;
use std::str::FromStr;

use ipnet::IpNet;
use janua_actors::error::REQUIRED;
use janua_actors::phone::PhoneNumber;
use janua_storage::capability::roles::RoleId;
use janua_storage::email::{EmailAddress, EmailDomain, InvalidEmail};
use janua_storage::permission::{Permission, Permissions};
use janua_storage::timestamp::Timestamp;
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

use crate::error::{Detail, Error, Problem};

const LONGEST_NAME: usize = 100;
const MOST_TEXTS: usize = 100;
const LONGEST_PASSWORD: usize = 4096;
const LONGEST_CODE: usize = 64;
const LONGEST_URL: usize = 2048;
const LARGEST_METADATA: usize = 16 * 1024;

/// Error for a secret that is too long. The exact limit does not help a user.
const TOO_LONG: &str = "is too long";

const NO_TIMESTAMP: &str = "must be a time as in RFC 3339";

type Verdict = garde::Result;

/// Creates the detail for a field that violates a rule. A garde error has only a text, so this
/// function derives the kind of problem from it.
pub fn detail(field: impl Into<String>, error: &garde::Error) -> Detail {
    let problem = match error.message() {
        REQUIRED => Problem::Missing,
        TOO_LONG => Problem::TooLong,
        _ => Problem::Invalid,
    };
    Detail::new(field, as_rule(error.message())).of_kind(problem)
}

/// Converts garde's text for a violated limit into the rule, as in all other messages.
fn as_rule(message: &str) -> String {
    let rules = [
        ("length is lower than ", "must have a length of at least "),
        ("length is greater than ", "must have a length of at most "),
        ("lower than ", "must be at least "),
        ("greater than ", "must be at most "),
    ];
    let limit = rules.iter().find_map(|(start, rule)| Some((rule, message.strip_prefix(start)?)));
    limit.map_or_else(|| message.to_owned(), |(rule, limit)| format!("{rule}{limit}"))
}

fn violation(message: &str) -> Verdict {
    Err(garde::Error::new(message))
}

/// Collects the errors of fields that are validated one by one.
pub fn check<const N: usize>(verdicts: [(&'static str, Verdict); N]) -> Result<(), Error> {
    let faults = verdicts
        .into_iter()
        .filter_map(|(field, verdict)| verdict.err().map(|error| detail(field, &error)));
    let faults: Vec<_> = faults.collect();
    if faults.is_empty() { Ok(()) } else { Err(Error::invalid(faults)) }
}

/// Requires a non-empty text.
pub fn not_empty(text: &str, _: &()) -> Verdict {
    if text.is_empty() { violation(REQUIRED) } else { Ok(()) }
}

/// Requires a value.
pub fn required<T>(field: &Option<T>, _: &()) -> Verdict {
    if field.is_some() { Ok(()) } else { violation(REQUIRED) }
}

/// Validates an e-mail address (RFC 5321, RFC 6531).
pub fn email(text: &str, _: &()) -> Verdict {
    not_empty(text, &())?;
    match text.parse::<EmailAddress>() {
        Ok(_) => Ok(()),
        Err(error) => Err(garde::Error::new(error)),
    }
}

/// Parses a validated address for the actors.
pub fn address(field: &str, text: &str) -> Result<EmailAddress, Error> {
    text.parse()
        .map_err(|error: InvalidEmail| Error::invalid(vec![Detail::new(field, error.to_string())]))
}

/// Validates the length of a password. The password policy is checked later and has its own status.
pub fn password(text: &str, _: &()) -> Verdict {
    not_empty(text, &())?;
    if text.chars().count() <= LONGEST_PASSWORD { Ok(()) } else { violation(TOO_LONG) }
}

/// Validates the length of a second-factor code, in any notation.
pub fn code(text: &str, _: &()) -> Verdict {
    not_empty(text, &())?;
    if text.len() <= LONGEST_CODE { Ok(()) } else { violation(TOO_LONG) }
}

/// Validates a person's name or a part of it.
pub fn name(text: &str, _: &()) -> Verdict {
    if text.chars().count() > LONGEST_NAME {
        return violation("must have at most 100 characters");
    }
    if text.contains(char::is_control) { violation("must be plain text") } else { Ok(()) }
}

/// Validates a name that must not be empty.
pub fn required_name(text: &str) -> Verdict {
    not_empty(text, &())?;
    name(text, &())
}

/// Validates a slug: a host name label (RFC 1035 §2.3.1) that may also begin with a digit.
pub fn slug(text: &str, _: &()) -> Verdict {
    let formed = (1..=63).contains(&text.len())
        && text
            .bytes()
            .all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
        && !text.starts_with('-')
        && !text.ends_with('-');
    if formed {
        Ok(())
    } else {
        violation("must be at most 63 lower-case letters, digits and dashes")
    }
}

/// True if the text is a valid provider name, which is used in URLs.
pub fn is_provider_name(name: &str) -> bool {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
    (1..=64).contains(&name.len()) && name.bytes().all(plain)
}

/// Validates a phone number (ITU-T E.164) with an existing country code.
pub fn phone_number(text: &str, _: &()) -> Verdict {
    text.parse::<PhoneNumber>().map(drop).map_err(garde::Error::new)
}

/// Validates an RFC 3339 time.
pub fn timestamp(text: &str, _: &()) -> Verdict {
    not_empty(text, &())?;
    text.parse::<Timestamp>().map(drop).map_err(|_| garde::Error::new(NO_TIMESTAMP))
}

/// Parses an RFC 3339 time.
pub fn as_timestamp(field: &str, text: &str) -> Result<Timestamp, Error> {
    text.parse().map_err(|_| Error::invalid(vec![Detail::new(field, NO_TIMESTAMP)]))
}

/// Validates the HTTPS URL of an image.
pub fn https_url(text: &str, _: &()) -> Verdict {
    let parsed = text.parse::<http::Uri>().ok();
    let is_https =
        parsed.is_some_and(|uri| uri.scheme_str() == Some("https") && uri.host().is_some());
    if is_https && text.len() <= LONGEST_URL {
        Ok(())
    } else {
        violation("must be an https URL of at most 2048 characters")
    }
}

/// Validates the domain of e-mail addresses.
pub fn domain(text: &str, _: &()) -> Verdict {
    text.parse::<EmailDomain>().map(drop).map_err(garde::Error::new)
}

/// Returns a validated domain in the form that it has in addresses.
pub fn as_domain(text: &str) -> Option<String> {
    text.parse::<EmailDomain>().ok().map(String::from)
}

/// Validates a range of IP addresses (RFC 4632), or one address.
pub fn ip_range(text: &str, _: &()) -> Verdict {
    match as_ip_range(text) {
        Some(_) => Ok(()),
        None => violation("must be an address range such as 192.168.1.0/24 or 2001:db8::/32"),
    }
}

/// Returns a validated range without the bits that it ignores.
pub fn as_ip_range(text: &str) -> Option<String> {
    let range = text.parse::<IpNet>().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
    range.ok().map(|range| range.trunc().to_string())
}

/// Validates the number of entries of a list.
pub fn entry_count(count: usize) -> Verdict {
    if count > MOST_TEXTS { violation("must have at most 100 entries") } else { Ok(()) }
}

/// Validates each text of a list. The list has at most 100.
pub fn each(texts: &[String], rule: impl Fn(&str) -> Verdict) -> Verdict {
    entry_count(texts.len())?;
    let wrong = texts.iter().find_map(|text| rule(text).err());
    wrong.map_or(Ok(()), Err)
}

/// Validates the name of a system role, or the id of a role.
pub fn role(text: &str, _: &()) -> Verdict {
    let is_role = text.parse::<RoleId>().is_ok();
    if is_role {
        Ok(())
    } else {
        violation("must be owner, admin, member, viewer or the id of a role")
    }
}

/// Validates a permission that is no wildcard.
pub fn single_permission(text: &str, _: &()) -> Verdict {
    match Permission::parse_any(text) {
        Ok(permission) if !permission.is_wildcard() => Ok(()),
        _ => violation("must be resource:action in lower case"),
    }
}

/// Parses a permission or a wildcard. It may be unknown.
pub fn as_permission(field: &str, text: &str) -> Result<Permission, Error> {
    let parsed = Permission::parse_any(text);
    parsed.map_err(|error| Error::invalid(vec![Detail::new(field, error.to_string())]))
}

/// Parses the field `permissions`.
pub fn as_permissions(texts: &[String]) -> Result<Permissions, Error> {
    let texts = texts.iter().enumerate();
    texts.map(|(at, text)| as_permission(&format!("permissions[{at}]"), text)).collect()
}

/// Parses an id in a body or a query.
pub fn id<T: FromStr>(field: &str, text: &str) -> Result<T, Error> {
    text.parse().map_err(|_| Error::invalid(vec![Detail::new(field, "is not a valid id")]))
}

/// Validates the size of a client-defined JSON object.
pub fn metadata(map: &Map<String, Value>, _: &()) -> Verdict {
    let size = serde_json::to_vec(map).map_or(usize::MAX, |text| text.len());
    if size <= LARGEST_METADATA { Ok(()) } else { violation("must have at most 16 KiB as JSON") }
}

/// Distinguishes a field that is `null` (clear it) from an absent one (leave it unchanged).
pub fn nullable<'de, D, T>(json: D) -> Result<Option<Option<T>>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de>,
{
    Option::deserialize(json).map(Some)
}

/// Reads a field whose `null` is its default value. An absent field is `None`.
pub fn clearable<'de, D, T>(json: D) -> Result<Option<T>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Default,
{
    Option::<T>::deserialize(json).map(|value| Some(value.unwrap_or_default()))
}

/// Applies a rule to a field that may be absent or `null`.
pub fn if_set<T: ?Sized, B: std::borrow::Borrow<T>>(
    rule: impl Fn(&T, &()) -> Verdict,
) -> impl Fn(&Option<Option<B>>, &()) -> Verdict {
    move |field, context| match field {
        Some(Some(value)) => rule(value.borrow(), context),
        _ => Ok(()),
    }
}

/// Applies a rule to a field that may be absent.
pub fn if_present<T: ?Sized, B: std::borrow::Borrow<T>>(
    rule: impl Fn(&T, &()) -> Verdict,
) -> impl Fn(&Option<B>, &()) -> Verdict {
    move |field, context| match field {
        Some(value) => rule(value.borrow(), context),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_violated_rule_has_its_kind_of_problem() {
        let long = "x".repeat(LONGEST_PASSWORD + 1);
        for (text, problem) in [("", Problem::Missing), (long.as_str(), Problem::TooLong)] {
            let error = password(text, &()).expect_err("a bad password");
            assert_eq!(detail("password", &error).problem, problem);
        }
    }

    #[test]
    fn a_violated_limit_is_described_as_a_rule() {
        for (message, rule) in [
            ("lower than 1", "must be at least 1"),
            ("greater than 100", "must be at most 100"),
            ("length is lower than 1", "must have a length of at least 1"),
            ("must be plain text", "must be plain text"),
        ] {
            assert_eq!(as_rule(message), rule);
        }
    }

    #[test]
    fn addresses() {
        for good in ["user@example.com", "a+b@sub.example.co", "jürgen@müller.example"] {
            assert!(email(good, &()).is_ok(), "{good}");
        }
        let long = format!("{}@example.com", "x".repeat(250));
        for bad in ["user", "user@", "@example.com", "a b@example.com", "a@b@c.example", &long] {
            assert!(email(bad, &()).is_err(), "{bad}");
        }
    }

    #[test]
    fn ranges_of_addresses() {
        for (text, range) in [
            ("192.168.1.7/24", Some("192.168.1.0/24")),
            ("10.0.0.1", Some("10.0.0.1/32")),
            ("2001:DB8::1/32", Some("2001:db8::/32")),
            ("10.0.0.0/33", None),
            ("example.com", None),
        ] {
            assert_eq!(as_ip_range(text).as_deref(), range, "{text}");
        }
    }

    #[test]
    fn phone_numbers() {
        for good in ["+1234567890", "+9876543210", "+4915112345678"] {
            assert!(phone_number(good, &()).is_ok(), "{good}");
        }
        for bad in ["", "1234567890", "+0123456789", "+12", "+1234567890123456", "+9991234567"] {
            assert!(phone_number(bad, &()).is_err(), "{bad}");
        }
    }

    #[test]
    fn pictures() {
        assert!(https_url("https://example.com/avatar.jpg", &()).is_ok());
        for bad in ["http://example.com/a.jpg", "javascript:alert(1)", "/a.jpg", "https://"] {
            assert!(https_url(bad, &()).is_err(), "{bad}");
        }
        assert!(https_url(&format!("https://a.example/{}", "x".repeat(2048)), &()).is_err());
    }

    #[test]
    fn metadata_has_a_size_limit() {
        let of =
            |length: usize| Map::from_iter([("k".to_owned(), Value::from("x".repeat(length)))]);
        assert!(metadata(&of(16 * 1024 - 8), &()).is_ok());
        assert!(metadata(&of(16 * 1024 - 7), &()).is_err());
    }
}
