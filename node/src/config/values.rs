//! Types of configuration values. Each type parses TOML values and the text of variables and flags,
//! and describes its allowed values.

use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use ipnet::IpNet;
use janua_base::rate::Rate;
use janua_state::frame::feature_set::Feature;
use janua_state::identity::tenants::Algorithm;
use serde::{Deserialize, Serialize, Serializer};
use toml::Value;

/// A type that a configuration value can have.
pub trait Setting: Sized {
    /// True if messages must not contain the value.
    const SECRET: bool = false;
    /// True if the value names a file or a directory.
    const PATH: bool = false;

    /// Describes the allowed values, to complete "it must be …".
    fn allowed() -> String;

    /// Parses the value; `None` if it is invalid.
    fn read(value: &Value) -> Option<Self>;
}

/// Plain text, not empty, without control characters.
impl Setting for String {
    fn allowed() -> String {
        "text on one line".into()
    }

    fn read(value: &Value) -> Option<Self> {
        let text = value.as_str()?;
        (!text.trim().is_empty() && !text.chars().any(char::is_control)).then(|| text.into())
    }
}

/// A key is easily given in place of its path. One in PEM is refused here, and `files::read` quotes no other.
impl Setting for PathBuf {
    const PATH: bool = true;
    const SECRET: bool = true;

    fn allowed() -> String {
        "a path, not the content of a file".into()
    }

    fn read(value: &Value) -> Option<Self> {
        String::read(value).filter(|text| !text.contains("-----BEGIN")).map(Self::from)
    }
}

impl Setting for bool {
    fn allowed() -> String {
        "true or false".into()
    }

    fn read(value: &Value) -> Option<Self> {
        match value {
            Value::Boolean(value) => Some(*value),
            value => value.as_str()?.parse().ok(),
        }
    }
}

impl Setting for SocketAddr {
    fn allowed() -> String {
        "an IP address and a port, such as 127.0.0.1:3000 or [::]:3000".into()
    }

    fn read(value: &Value) -> Option<Self> {
        value.as_str()?.parse().ok()
    }
}

impl Setting for IpNet {
    fn allowed() -> String {
        "a CIDR, such as 10.0.0.0/8 or fd00::/8".into()
    }

    fn read(value: &Value) -> Option<Self> {
        value.as_str()?.parse().ok()
    }
}

/// Empty text means `None`.
impl<T: Setting> Setting for Option<T> {
    const PATH: bool = T::PATH;
    const SECRET: bool = T::SECRET;

    fn allowed() -> String {
        format!("{}, or empty", T::allowed())
    }

    fn read(value: &Value) -> Option<Self> {
        if value.as_str() == Some("") { Some(None) } else { T::read(value).map(Some) }
    }
}

/// A TOML array, or text with commas.
impl<T: Setting> Setting for Vec<T> {
    const SECRET: bool = T::SECRET;

    fn allowed() -> String {
        format!("a list, each {}", T::allowed())
    }

    fn read(value: &Value) -> Option<Self> {
        match value {
            Value::Array(items) => items.iter().map(T::read).collect(),
            Value::String(text) => {
                let items = text.split(',').map(str::trim).filter(|item| !item.is_empty());
                items.map(|item| T::read(&Value::String(item.into()))).collect()
            }
            _ => None,
        }
    }
}

impl Setting for Feature {
    fn allowed() -> String {
        format!("one of {}", Self::ALL.map(Self::name).join(", "))
    }

    fn read(value: &Value) -> Option<Self> {
        Self::ALL.into_iter().find(|feature| value.as_str() == Some(feature.name()))
    }
}

/// A whole number within bounds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Number<const MIN: u64, const MAX: u64>(pub u64);

impl<const MIN: u64, const MAX: u64> Setting for Number<MIN, MAX> {
    fn allowed() -> String {
        if MIN == MAX {
            format!("the number {MIN}")
        } else {
            format!("a whole number from {MIN} to {MAX}")
        }
    }

    fn read(value: &Value) -> Option<Self> {
        let number = match value {
            Value::Integer(number) => u64::try_from(*number).ok()?,
            value => value.as_str()?.parse().ok()?,
        };
        (MIN..=MAX).contains(&number).then_some(Self(number))
    }
}

/// A duration above zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd)]
pub struct Span(pub Duration);

impl Setting for Span {
    fn allowed() -> String {
        "a duration, such as 30s, 15min, 1h or 7d, and for this setting longer than zero".into()
    }

    fn read(value: &Value) -> Option<Self> {
        let span = humantime::parse_duration(value.as_str()?).ok()?;
        (!span.is_zero()).then_some(Self(span))
    }
}

impl Serialize for Span {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&humantime::format_duration(self.0))
    }
}

/// A duration that may be zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SpanOrZero(pub Duration);

impl Setting for SpanOrZero {
    fn allowed() -> String {
        "a duration, such as 0s, 30s, 15min, 1h or 7d".into()
    }

    fn read(value: &Value) -> Option<Self> {
        if value.as_integer() == Some(0) || value.as_str() == Some("0") {
            return Some(Self(Duration::ZERO));
        }
        humantime::parse_duration(value.as_str()?).ok().map(Self)
    }
}

impl Serialize for SpanOrZero {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Span(self.0).serialize(serializer)
    }
}

impl Setting for Rate {
    fn allowed() -> String {
        "N/second, N/min, N/hour or N/day, or 0 for off".into()
    }

    fn read(value: &Value) -> Option<Self> {
        match value {
            Value::Integer(0) => Some(Self::OFF),
            Value::String(text) if text == "0" => Some(Self::OFF),
            // "0/hour" reads like a ban, and would switch the limit off.
            value => value.as_str()?.parse().ok().filter(|rate| *rate != Self::OFF),
        }
    }
}

/// An `http` or `https` URL with a host and an optional path, without a trailing slash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct WebUrl(String);

impl WebUrl {
    /// Returns the URL without a trailing slash.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns true if the host is a loopback name or address.
    pub fn is_loopback(&self) -> bool {
        match url::Url::parse(&self.0).ok().as_ref().and_then(url::Url::host) {
            Some(url::Host::Domain(name)) => name == "localhost" || name.ends_with(".localhost"),
            Some(url::Host::Ipv4(address)) => address.is_loopback(),
            Some(url::Host::Ipv6(address)) => address.is_loopback(),
            None => false,
        }
    }

    /// Returns the origin with another host: scheme, `host` and port (RFC 6454 §6.2).
    pub fn origin_at(&self, host: &str) -> String {
        let url = url::Url::parse(&self.0).ok();
        let port = url.as_ref().and_then(url::Url::port).map(|port| format!(":{port}"));
        let scheme = url.as_ref().map_or("https", url::Url::scheme);
        format!("{scheme}://{host}{}", port.unwrap_or_default())
    }

    /// Parses an `http` or `https` URL without user, query and fragment.
    pub fn parse(text: &str) -> Option<Self> {
        let url = url::Url::parse(text).ok()?;
        let plain = url.query().is_none() && url.fragment().is_none() && url.username().is_empty();
        let web = matches!(url.scheme(), "http" | "https") && url.has_host();
        (plain && web).then(|| Self(text.trim_end_matches('/').into()))
    }

    /// Returns the domain; `localhost` if the host is an IP address.
    pub fn domain(&self) -> String {
        let url = url::Url::parse(&self.0).ok();
        url.as_ref().and_then(url::Url::domain).unwrap_or("localhost").into()
    }

    /// Returns the host name or address.
    pub fn host(&self) -> String {
        let url = url::Url::parse(&self.0).ok();
        url.and_then(|url| url.host_str().map(str::to_owned)).unwrap_or_default()
    }
}

impl Setting for WebUrl {
    fn allowed() -> String {
        "an http:// or https:// address without query or fragment".into()
    }

    fn read(value: &Value) -> Option<Self> {
        Self::parse(value.as_str()?)
    }
}

/// A secret text, redacted in messages, logs and `Debug`.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    /// Returns the secret text.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(secret)")
    }
}

impl Serialize for Secret {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str("(secret)")
    }
}

impl Setting for Secret {
    const SECRET: bool = true;

    fn allowed() -> String {
        String::allowed()
    }

    fn read(value: &Value) -> Option<Self> {
        String::read(value).map(Self)
    }
}

/// A secret of several lines.
pub(super) struct Pem(pub(super) Secret);

impl Setting for Pem {
    const SECRET: bool = true;

    fn allowed() -> String {
        "a key as PEM".into()
    }

    fn read(value: &Value) -> Option<Self> {
        Some(Self(Secret(value.as_str()?.into())))
    }
}

impl Setting for Algorithm {
    fn allowed() -> String {
        "one of ES256, EdDSA, RS256, HS256".into()
    }

    fn read(value: &Value) -> Option<Self> {
        serde_json::from_value(value.as_str()?.into()).ok()
    }
}

/// Log format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    Text,
    Json,
}

impl Setting for LogFormat {
    fn allowed() -> String {
        "one of text, json".into()
    }

    fn read(value: &Value) -> Option<Self> {
        serde_json::from_value(value.as_str()?.into()).ok()
    }
}
