//! Domains, ranges of IP addresses and URLs.

use std::marker::PhantomData;
use std::net::IpAddr;

use ipnet::IpNet;
use janua_base::email::EmailDomain;
use janua_services::outbound::is_local;
use janua_state::identity::pictures::PictureId;
use url::Url;
use utoipa::openapi::{ArrayBuilder, RefOr, Schema};

use super::{Field, Rule, Violation, string};

const MAX_ENTRIES: usize = 100;
const MAX_URL_LENGTH: usize = 2048;

/// A domain of email addresses. Its value has the form that it has in addresses.
pub type Domain = Field<DomainRule>;

/// A list of [`Domain`]s.
pub type Domains = Field<SetRule<DomainRule>>;

/// Rule of [`Domain`].
pub struct DomainRule;

impl Rule for DomainRule {
    type Sent = String;
    type Value = String;

    fn parse(text: &String) -> Result<String, Violation> {
        text.parse::<EmailDomain>().map(String::from).map_err(Violation::new)
    }

    /// Labels may be in Unicode, and three other characters count as dots (RFC 3490 §3.1).
    fn schema() -> impl Into<Schema> {
        string("example.com").pattern(Some(r"^[^@/:]+[.\u3002\uff0e\uff61][^@/:]+$"))
    }
}

/// A range of IP addresses (RFC 4632), or one address. Its value lacks the bits that the range ignores.
pub type IpRange = Field<IpRangeRule>;

/// A list of [`IpRange`]s.
pub type IpRanges = Field<SetRule<IpRangeRule>>;

/// Rule of [`IpRange`].
pub struct IpRangeRule;

impl Rule for IpRangeRule {
    type Sent = String;
    type Value = String;

    fn parse(text: &String) -> Result<String, Violation> {
        let message = "must be an address range such as 192.168.1.0/24 or 2001:db8::/32";
        let range = text.parse::<IpNet>().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
        range.map(|range| range.trunc().to_string()).map_err(|_| Violation::new(message))
    }

    fn schema() -> impl Into<Schema> {
        string("203.0.113.0/24").pattern(Some("^[0-9A-Fa-f:.]+(/[0-9]{1,3})?$"))
    }
}

/// Rule of a list whose entries have the rule `R`. Its value has no duplicates.
pub struct SetRule<R>(PhantomData<R>);

impl<R: Rule<Value: PartialEq>> Rule for SetRule<R> {
    type Sent = Vec<R::Sent>;
    type Value = Vec<R::Value>;

    fn parse(entries: &Self::Sent) -> Result<Self::Value, Violation> {
        if entries.len() > MAX_ENTRIES {
            return Err(Violation::new("must have at most 100 entries"));
        }
        let mut values = Vec::new();
        for entry in entries {
            let value = R::parse(entry)?;
            if !values.contains(&value) {
                values.push(value);
            }
        }
        Ok(values)
    }

    fn schema() -> impl Into<Schema> {
        let entry: RefOr<Schema> = RefOr::T(R::schema().into());
        ArrayBuilder::new().items(entry).max_items(Some(MAX_ENTRIES))
    }
}

/// The HTTPS URL of an avatar or logo.
pub type PictureUrl = Field<PictureUrlRule>;

/// Rule of [`PictureUrl`].
pub struct PictureUrlRule;

impl Rule for PictureUrlRule {
    type Sent = String;
    type Value = String;

    fn parse(text: &String) -> Result<String, Violation> {
        let is_https = |uri: http::Uri| uri.scheme_str() == Some("https") && uri.host().is_some();
        if text.len() > MAX_URL_LENGTH
            || !(text.parse().is_ok_and(is_https) || is_local_upload(text))
        {
            return Err(Violation::new("must be an https URL of at most 2048 characters"));
        }
        Ok(text.clone())
    }

    fn schema() -> impl Into<Schema> {
        string("https://example.com/picture.png")
            .max_length(Some(MAX_URL_LENGTH))
            .pattern(Some("^[Hh][Tt][Tt][Pp][Ss]://"))
    }
}

/// True for the URL of an upload at a node in development, which has no TLS. A client may send it back.
fn is_local_upload(text: &str) -> bool {
    text.starts_with("http://")
        && text.chars().all(|one| one.is_ascii_alphanumeric() || "/_-.:[]".contains(one))
        && PictureId::of_url(text).is_some()
        && Url::parse(text).is_ok_and(|url| is_local(&url))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::fields::FieldValue;

    #[test]
    fn a_range_loses_the_bits_that_it_ignores() {
        for (text, range) in [
            ("192.168.1.7/24", Some("192.168.1.0/24")),
            ("10.0.0.1", Some("10.0.0.1/32")),
            ("2001:DB8::1/32", Some("2001:db8::/32")),
            ("10.0.0.0/33", None),
            ("example.com", None),
        ] {
            assert_eq!(IpRange::new(text).checked("range").ok().as_deref(), range, "{text}");
        }
    }

    #[test]
    fn a_list_has_no_duplicates_and_a_maximum_length() {
        let domains = Domains::new(["acme.de", "ACME.de", "my-company.com"].map(String::from));
        assert_eq!(domains.value().unwrap(), ["acme.de", "my-company.com"]);
        let many = Domains::new(vec!["acme.de".to_owned(); MAX_ENTRIES + 1]);
        assert!(many.detail("domains").is_some());
    }

    #[test]
    fn only_https_urls_are_accepted() {
        assert!(PictureUrl::new("https://example.com/avatar.jpg").detail("url").is_none());
        let upload = PictureId::from_bytes([1; 16]).path();
        for (start, is_valid) in [
            ("http://localhost:3000/tenants/default", true),
            ("http://example.com/tenants/default", false),
            ("http://localhost:6379/flush?x=", false),
            ("http://localhost/#<x>", false),
            ("http://a:b@localhost", false),
            ("http://localhost/\"><x>", false),
            ("http://localhost\\@evil.example", false),
        ] {
            let url = PictureUrl::new(format!("{start}{upload}"));
            assert_eq!(url.detail("url").is_none(), is_valid, "{start}");
        }
        let long = format!("https://a.example/{}", "x".repeat(2048));
        for bad in ["http://example.com/a.jpg", "javascript:alert(1)", "/a.jpg", "https://", &long]
        {
            assert!(PictureUrl::new(bad).detail("url").is_some(), "{bad}");
        }
    }
}
