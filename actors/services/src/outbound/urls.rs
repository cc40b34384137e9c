//! Classification of URLs by their text.

use url::{Host, Url};

/// True if a text is an `https` or `http` URL. A browser that opens another scheme may run a script or a program.
pub fn is_web_url(text: &str) -> bool {
    // Parsers tolerate other characters in different ways.
    let is_plain = !text.contains(|letter: char| letter.is_control() || letter.is_whitespace());
    is_plain && Url::parse(text).is_ok_and(|url| matches!(url.scheme(), "https" | "http"))
}

/// True if the URL refers to the loopback interface.
pub fn is_loopback(url: &Url) -> bool {
    match url.host() {
        Some(Host::Domain(name)) => name == "localhost",
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        None => false,
    }
}

/// True for a loopback address, and for a name below `localhost` (RFC 6761 §6.3).
pub fn is_local(url: &Url) -> bool {
    is_loopback(url) || url.domain().is_some_and(|name| name.ends_with(".localhost"))
}
