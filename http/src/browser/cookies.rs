//! Cookies (RFC 6265bis). They bind redirect flows to the browser that started them, and store the state
//! of the hosted pages. Only that of the console authenticates API requests.

use http::header::COOKIE;
use http::{HeaderMap, HeaderValue};

/// Returns the full name of a cookie. Under HTTPS it has the prefix `__Host-`. Then no other host
/// can set the cookie, and no path of this host can override it.
pub fn name(name: &str, https: bool) -> String {
    [if https { "__Host-" } else { "" }, name].concat()
}

/// Returns the names and values of the cookies of a request.
///
/// Invariant: only space and tab are trimmed. Browsers do not protect a `__Host-` name that begins with other
/// white space, such as U+2000. If we trimmed that, a sibling subdomain could plant a session cookie.
pub fn all(headers: &HeaderMap) -> impl Iterator<Item = (&str, &str)> {
    const BLANKS: [char; 2] = [' ', '\t'];
    let lines = headers.get_all(COOKIE).iter();
    // The cookies of other applications on the host may contain any bytes.
    let pairs = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
    let pairs = pairs.filter_map(|pair| str::from_utf8(pair).ok()?.split_once('='));
    pairs.map(|(name, value)| (name.trim_matches(BLANKS), value.trim_matches(BLANKS)))
}

/// Returns the value of the cookie with this name.
pub fn get<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    all(headers).find_map(|(known, value)| (known == name).then_some(value))
}

/// Creates a `Set-Cookie` header for the given number of seconds; `0` removes the cookie. Scripts
/// cannot read it. The browser sends it when another site redirects here (`SameSite=Lax`).
pub fn set(name: &str, value: &str, seconds: u64, https: bool) -> Option<HeaderValue> {
    header(name, value, seconds, "Lax", https)
}

/// Creates a `Set-Cookie` header as [`set`] does, for a cookie that no navigation from another site contains.
pub fn set_strict(name: &str, value: &str, seconds: u64, https: bool) -> Option<HeaderValue> {
    header(name, value, seconds, "Strict", https)
}

fn header(name: &str, value: &str, seconds: u64, site: &str, https: bool) -> Option<HeaderValue> {
    let secure = if https { "; Secure" } else { "" };
    let text =
        format!("{name}={value}; Path=/; Max-Age={seconds}; HttpOnly; SameSite={site}{secure}");
    HeaderValue::from_str(&text).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cookie_is_read_as_it_was_set() {
        let set = set("__Host-a", "x-1", 600, true).unwrap();
        let expected = "__Host-a=x-1; Path=/; Max-Age=600; HttpOnly; SameSite=Lax; Secure";
        assert_eq!(set, expected);
        let mut headers = HeaderMap::new();
        headers.append(COOKIE, HeaderValue::from_static("b=2;  __Host-a=x-1"));
        headers.append(COOKIE, HeaderValue::from_static("c=3"));
        assert_eq!(get(&headers, "__Host-a"), Some("x-1"));
        assert_eq!((get(&headers, "c"), get(&headers, "a")), (Some("3"), None));
    }

    #[test]
    fn other_white_space_does_not_imitate_the_host_prefix() {
        for space in ['\u{2000}', '\u{a0}', '\u{85}', '\u{3000}'] {
            let line = format!("{space}__Host-a=planted; \t__Host-a=own");
            let line = HeaderValue::from_bytes(line.as_bytes()).unwrap();
            let headers = HeaderMap::from_iter([(COOKIE, line)]);
            assert_eq!(get(&headers, "__Host-a"), Some("own"), "{space:?}");
        }
    }
}
