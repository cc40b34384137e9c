//! Client address of a request: the peer of the connection, or the client that a trusted proxy
//! names. A server with a secret key names the client of its own user. `X-Forwarded-Proto` and
//! `X-Forwarded-Host` never change a URL or the tenant.

use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};

use http::HeaderMap;
use http::request::Parts;
use ipnet::IpNet;
use serde::Deserialize;

use super::request_head::Listener;

/// Returns the client's address. `X-Forwarded-For` is read from its end, where trusted proxies
/// append. The first address that is not a trusted proxy is the client. Entries before it may be
/// forged.
pub fn client(peer: IpAddr, headers: &HeaderMap, trusted: &[IpNet]) -> IpAddr {
    let is_ours = |address: IpAddr| trusted.iter().any(|net| net.contains(&address));
    let mut client = peer.to_canonical();
    if trusted.is_empty() || !is_ours(client) {
        return client;
    }
    for line in headers.get_all("x-forwarded-for").iter().rev() {
        for hop in String::from_utf8_lossy(line.as_bytes()).rsplit(',') {
            let Some(address) = parse(hop.trim()) else { return client };
            client = address;
            if !is_ours(client) {
                return client;
            }
        }
    }
    client
}

/// The worth of a request's `X-Forwarded-For`, by its sender.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ForwardedFor {
    /// A trusted proxy has sent the header, or a client has connected without one.
    AsExpected,
    /// The request names another client, but its sender is not trusted.
    Untrusted,
    /// A trusted proxy has sent no header.
    Missing,
}

impl ForwardedFor {
    /// Examines a request from `peer`.
    pub fn of(peer: IpAddr, headers: &HeaderMap, trusted: &[IpNet]) -> Self {
        let peer = peer.to_canonical();
        let is_trusted = trusted.iter().any(|net| net.contains(&peer));
        match (headers.contains_key("x-forwarded-for"), is_trusted) {
            (true, false) => Self::Untrusted,
            (false, true) => Self::Missing,
            _ => Self::AsExpected,
        }
    }
}

/// The log's warnings about a proxy behind which all clients share one rate limit. Each appears once.
#[derive(Default)]
pub(crate) struct ProxyWarnings {
    has_reported_untrusted: AtomicBool,
    has_reported_missing: AtomicBool,
}

impl ProxyWarnings {
    /// Warns if a request shows a wrong setup of a proxy. `is_of_backend` recognizes a request with a secret key.
    pub fn check(
        &self,
        forwarded_for: ForwardedFor,
        peer: IpAddr,
        listener: Listener,
        head: &Parts,
        is_of_backend: fn(&HeaderMap) -> bool,
    ) {
        let is_first = |has_reported: &AtomicBool| !has_reported.swap(true, Ordering::Relaxed);
        // Only a request for a page shows that the proxy omits the header. Health checks and commands may come from the
        // proxy's IP address too, without that header.
        let is_for_page = || head.uri.path().starts_with("/ui/") && listener != Listener::Admin;
        match forwarded_for {
            // A backend may send the IP address of its own client.
            ForwardedFor::Untrusted
                if !is_of_backend(&head.headers) && is_first(&self.has_reported_untrusted) =>
            {
                tracing::warn!(
                    %peer,
                    "X-Forwarded-For is ignored, because http.trusted_proxies does not contain its \
                     sender: all clients behind this proxy share one rate limit"
                );
            }
            ForwardedFor::Missing if is_for_page() && is_first(&self.has_reported_missing) => {
                tracing::warn!(
                    %peer,
                    "a proxy in http.trusted_proxies sends no X-Forwarded-For: all clients behind it share one rate limit"
                );
            }
            _ => {}
        }
    }
}

/// Returns the address of the user for whom a server with a secret key sends a request:
/// `deviceInfo.ipAddress` of the body, else `X-Forwarded-For`, else `server`.
///
/// The header is read from its end. Trusted proxies and the server itself are skipped, and so are
/// private addresses, which belong to proxies of the server.
pub fn user(server: IpAddr, headers: &HeaderMap, body: &[u8], trusted: &[IpNet]) -> IpAddr {
    if let Some(address) = in_body(body) {
        return address;
    }
    let is_proxy = |address: &IpAddr| {
        *address == server
            || is_private(*address)
            || trusted.iter().any(|net| net.contains(address))
    };
    let lines = headers.get_all("x-forwarded-for").iter().rev();
    let hops = lines.flat_map(|line| line.to_str().unwrap_or_default().rsplit(','));
    let mut known = hops.map_while(|hop| parse(hop.trim()));
    known.find(|address| !is_proxy(address)).unwrap_or(server)
}

fn in_body(body: &[u8]) -> Option<IpAddr> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Body {
        // Optional, because most bodies lack it and an error costs more than the parsing.
        device_info: Option<Device>,
    }
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Device {
        ip_address: String,
    }
    let body: Body = serde_json::from_slice(body).ok()?;
    parse(body.device_info?.ip_address.trim())
}

fn is_private(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => {
            address.is_private() || address.is_loopback() || address.is_link_local()
        }
        IpAddr::V6(address) => {
            address.is_unique_local() || address.is_loopback() || address.is_unicast_link_local()
        }
    }
}

/// Parses an address. Some proxies add the port.
fn parse(hop: &str) -> Option<IpAddr> {
    let bare = hop.strip_prefix('[').and_then(|hop| hop.strip_suffix(']')).unwrap_or(hop);
    let with_port = || hop.parse::<SocketAddr>().ok().map(|address| address.ip());
    bare.parse::<IpAddr>().ok().or_else(with_port).map(|address| address.to_canonical())
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    fn seen(peer: &str, trusted: &[&str], forwarded: &[&str]) -> String {
        let mut headers = HeaderMap::new();
        for line in forwarded {
            headers.append("x-forwarded-for", HeaderValue::from_bytes(line.as_bytes()).unwrap());
        }
        let trusted: Vec<IpNet> = trusted.iter().map(|net| net.parse().unwrap()).collect();
        client(peer.parse().unwrap(), &headers, &trusted).to_string()
    }

    #[test]
    fn forwarded_headers_of_untrusted_peers_are_ignored() {
        assert_eq!(seen("203.0.113.7", &[], &["198.51.100.1"]), "203.0.113.7");
        assert_eq!(seen("203.0.113.7", &["10.0.0.0/8"], &["198.51.100.1"]), "203.0.113.7");
    }

    #[test]
    fn the_last_untrusted_hop_is_the_client() {
        let ours = ["10.0.0.0/8", "2001:db8::/32"];
        assert_eq!(seen("10.0.0.1", &ours, &["198.51.100.1"]), "198.51.100.1");
        assert_eq!(seen("10.0.0.1", &ours, &["1.1.1.1, 198.51.100.1, 10.0.0.2"]), "198.51.100.1");
        assert_eq!(seen("10.0.0.1", &ours, &["1.1.1.1", "198.51.100.1"]), "198.51.100.1");
        assert_eq!(seen("10.0.0.1", &ours, &["é, 198.51.100.1"]), "198.51.100.1");
        assert_eq!(seen("::ffff:10.0.0.1", &ours, &["198.51.100.1:4711"]), "198.51.100.1");
        assert_eq!(seen("2001:db8::1", &ours, &["[2606::1]:80"]), "2606::1");
    }

    #[test]
    fn an_invalid_hop_ends_the_search_at_the_proxy() {
        assert_eq!(seen("10.0.0.1", &["10.0.0.0/8"], &["1.1.1.1, unknown"]), "10.0.0.1");
        assert_eq!(seen("10.0.0.1", &["10.0.0.0/8"], &[]), "10.0.0.1");
    }

    fn user_of(forwarded: &[&str], body: &str) -> String {
        let mut headers = HeaderMap::new();
        for line in forwarded {
            headers.append("x-forwarded-for", HeaderValue::from_str(line).unwrap());
        }
        let trusted = ["203.0.113.0/24".parse().unwrap()];
        user("192.0.2.1".parse().unwrap(), &headers, body.as_bytes(), &trusted).to_string()
    }

    #[test]
    fn a_server_names_the_address_of_its_user() {
        for (forwarded, body, user) in [
            (&[][..], "", "192.0.2.1"),
            (&["198.51.100.1"], "", "198.51.100.1"),
            (&["198.51.100.1, 10.0.0.2"], "{}", "198.51.100.1"),
            (&["198.51.100.1", "192.0.2.1, 203.0.113.9"], "", "198.51.100.1"),
            (&["unknown"], "", "192.0.2.1"),
            (&["198.51.100.1"], r#"{"deviceInfo":{"ipAddress":"198.51.100.7"}}"#, "198.51.100.7"),
            (&["198.51.100.1"], r#"{"deviceInfo":{"ipAddress":"none"}}"#, "198.51.100.1"),
            (&["198.51.100.1"], r#"{"deviceInfo":null}"#, "198.51.100.1"),
            (&[], r#"{"deviceInfo":{"ipAddress":"[2001:db8::1]"}}"#, "2001:db8::1"),
        ] {
            assert_eq!(user_of(forwarded, body), user, "{forwarded:?} {body}");
        }
    }
}
