//! First checks of a request: the size of its head, the framing of its body and its `Host`.

use http::header::{HOST, TRANSFER_ENCODING};
use http::uri::{Authority, Scheme};
use http::{HeaderName, HeaderValue, Method, Version};
use janua_services::outbound::is_loopback;
use url::Url;

use super::{Incoming, Sender};
use crate::app::App;
use crate::error::{Code, Detail, Error};
use crate::request::request_head::RequestHead;

/// Methods that exist on any path.
pub(crate) const METHODS: &str = "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS";

/// Rejects a head that is too large, has unsupported body framing or has an invalid `Host`.
/// The first node has already checked the `Host` of a forwarded request.
pub(super) fn check(request: &Incoming<'_>) -> Result<(), Error> {
    let Incoming { app, head, sender } = request;
    check_size(app, head)?;
    check_framing(head)?;
    if let Sender::Client { version, .. } = sender {
        check_host(head, *version)?;
    }
    if app.settings.dev_server_token.is_some() && request.host().is_none() {
        check_host_of_dev_server(app, head)
    } else {
        Ok(())
    }
}

/// Checks the size of the head. The HTTP library has higher limits of its own, without the JSON
/// envelope.
///
/// Decision: the number of headers has no limit, because an HTTP/2 browser sends each cookie as a header of its own
/// (RFC 9113 §8.2.3).
fn check_size(app: &App, request: &RequestHead) -> Result<(), Error> {
    let max = app.settings.sizes.head;
    let line = request.uri.path().len() + request.uri.query().map_or(0, str::len);
    let size = |(name, value): (&HeaderName, &HeaderValue)| name.as_str().len() + value.len();
    let total = line + request.headers.iter().map(size).sum::<usize>();
    if total > max {
        let message = format!("Send at most {max} bytes of headers, with the path");
        return Err(Error::new(Code::HeadersTooLarge, message).closing());
    }
    Ok(())
}

/// Checks the framing of the body. `CONNECT` requests a tunnel (RFC 9110 §9.3.6). With an unknown
/// transfer coding, the end of the body is unreliable (RFC 9112 §6.1).
fn check_framing(request: &RequestHead) -> Result<(), Error> {
    if request.method == Method::CONNECT {
        return Err(Error::method_not_allowed(HeaderValue::from_static(METHODS)).closing());
    }
    let mut codings = request.headers.get_all(TRANSFER_ENCODING).iter();
    let is_plain = match (codings.next(), codings.next()) {
        (None, _) => true,
        (Some(only), None) => only.as_bytes().eq_ignore_ascii_case(b"chunked"),
        // A proxy that uses the other header would find another end of the body (request
        // smuggling).
        (Some(_), Some(_)) => false,
    };
    if is_plain {
        return Ok(());
    }
    let message = "Send the body as it is, or chunked once, and in no other transfer coding";
    Err(Error::new(Code::UnsupportedMediaType, message).closing())
}

/// Checks the `Host` header (RFC 9112 §3.2, RFC 9113 §8.3.1).
/// A proxy that reads another host than this server could accept a request that it should
/// reject.
fn check_host(request: &RequestHead, version: Version) -> Result<(), Error> {
    let mut hosts = request.headers.get_all(HOST).iter();
    let host = hosts.next();
    let second = hosts.next();
    let target = request.uri.authority();
    let is_good = match (host, version) {
        (None, Version::HTTP_11) => false,
        (None, _) => true,
        (Some(host), Version::HTTP_2) => {
            let scheme = request.uri.scheme();
            let is_target = |host| target.is_none_or(|target| is_same(scheme, target, &host));
            authority(host).is_some_and(is_target)
        }
        (Some(host), _) => host.is_empty() || authority(host).is_some(),
    };
    if is_good && second.is_none() {
        return Ok(());
    }
    let message = "must name one host, with or without a port, and the one of the target";
    Err(Error::invalid(vec![Detail::new("Host", message)]).closing())
}

/// Accepts only loopback hosts, and those of the configured URLs.
///
/// Invariant: a development server rejects every other `Host`. Otherwise a web page that the developer visits
/// could resolve its own name to 127.0.0.1, and call the server as its own origin (DNS rebinding).
fn check_host_of_dev_server(app: &App, request: &RequestHead) -> Result<(), Error> {
    let configured = [app.settings.public_url.as_str(), app.settings.console_url()];
    let is_own = |url: Url| {
        is_loopback(&url)
            || url.domain().is_some_and(|name| name.ends_with(".localhost"))
            || configured.into_iter().flat_map(Url::parse).any(|own| own.host() == url.host())
    };
    let header = request.headers.get(HOST).and_then(authority);
    let mut hosts = header.iter().chain(request.uri.authority());
    if hosts.all(|host| Url::parse(&format!("http://{host}")).is_ok_and(is_own)) {
        return Ok(());
    }
    let message = "must be localhost, a loopback address or the host of http.public_url on a development server";
    Err(Error::invalid(vec![Detail::new("Host", message)]).closing())
}

/// True if two authorities are equal after normalization (RFC 3986 §6.2.3).
fn is_same(scheme: Option<&Scheme>, one: &Authority, other: &Authority) -> bool {
    let usual = scheme.map(|scheme| if *scheme == Scheme::HTTPS { 443 } else { 80 });
    let port = |authority: &Authority| authority.port_u16().or(usual);
    one.host().eq_ignore_ascii_case(other.host()) && port(one) == port(other)
}

/// Parses `host[:port]`, without user information.
fn authority(host: &HeaderValue) -> Option<Authority> {
    let authority = Authority::try_from(host.as_bytes()).ok()?;
    (!authority.as_str().contains('@')).then_some(authority)
}
