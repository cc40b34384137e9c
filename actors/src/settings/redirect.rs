//! Validation of redirect URLs. The requested URL is only compared: the redirect uses the tenant's
//! own entry. Thus no spelling (`//evil`, `/\evil`, a tab, a user before the host) can redirect to
//! another site.

use std::sync::Arc;

use janua_services::outbound::is_loopback;
use janua_services::unlisted;
use janua_state::identity::applications::Application;
use url::Url;

use crate::error::RequestError;
use crate::settings::Settings;

/// A permitted redirect URL.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReturnUrl {
    url: Url,
    application: Option<Arc<Application>>,
}

impl ReturnUrl {
    /// Finds the entry of `listed` that matches `given`: the same scheme, host, port and path, and
    /// no other components (RFC 9700 §4.1.3). On loopback, any port matches, because an application
    /// on a device listens on a free one (RFC 8252 §7.3).
    pub fn find<'a>(listed: impl IntoIterator<Item = &'a str>, given: &str) -> Option<Self> {
        let given = parse_given(given)?;
        let mut listed = listed.into_iter().filter(|entry| is_listable(entry));
        listed.find_map(|entry| {
            let mut entry = Url::parse(entry).ok()?;
            if entry.scheme() == "http" {
                entry.set_port(given.port()).ok()?;
            }
            (entry == given).then_some(Self { url: entry, application: None })
        })
    }

    /// Finds `given` among Janua's own `pages`. They have the scheme of the public URL, so `http` needs no loopback.
    pub fn find_hosted(pages: &[String], given: &str) -> Option<Self> {
        let page = pages.iter().find(|page| page.as_str() == given)?;
        Some(Self { url: Url::parse(page).ok()?, application: None })
    }

    /// The application whose callback this is. Only [`checked_for_page`] finds one.
    pub fn application(&self) -> Option<&Application> {
        self.application.as_deref()
    }

    /// The text of the URL. It is checked against the list again when it is read from storage.
    pub fn as_str(&self) -> &str {
        self.url.as_str()
    }

    /// Returns the URL with these query parameters.
    pub fn with_parameters<'a>(
        &self,
        parameters: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> String {
        let mut url = self.url.clone();
        let own = self.url.query().filter(|own| !own.is_empty()).map(|own| format!("{own}&"));
        url.set_query(Some(&(own.unwrap_or_default() + &query(parameters))));
        url.into()
    }
}

fn parse_given(given: &str) -> Option<Url> {
    // Parsers tolerate these characters in different ways.
    let plain = |byte: u8| byte.is_ascii_graphic() && byte != b'\\';
    Url::parse(given).ok().filter(|_| given.bytes().all(plain) && is_listable(given))
}

/// Encodes the parameters of a redirect. Unlike in a form, `~` stays as it is, like every unreserved character.
pub fn query<'a>(parameters: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    let mut form = url::form_urlencoded::Serializer::new(String::new());
    form.extend_pairs(parameters).finish().replace("%7E", "~")
}

/// Parses the URL in `field` and checks that the tenant has listed it.
pub fn checked(settings: &Settings, field: &str, given: &str) -> Result<ReturnUrl, RequestError> {
    let listed = settings.redirect_urls.iter().map(String::as_str);
    ReturnUrl::find(listed, given).ok_or_else(|| not_listed(field, given))
}

/// As [`checked`], for a hosted page. It also accepts the callback of an application.
///
/// Invariant: the callback wins over `redirectUrls`, in every spelling that the list would accept. Otherwise a login
/// would escape the access rule of the application.
pub fn checked_for_page(
    settings: &Settings,
    field: &str,
    given: &str,
) -> Result<ReturnUrl, RequestError> {
    if let Some(url) = parse_given(given)
        && let Some(application) = settings.applications.with_callback(url.as_str())
    {
        return Ok(ReturnUrl { url, application: Some(application.clone()) });
    }
    checked(settings, field, given)
}

/// Logs a URL that is not in the tenant's list, and returns its error.
pub fn not_listed(field: &str, given: &str) -> RequestError {
    unlisted::report("redirectUrls", given);
    RequestError::field(field, NOT_LISTED)
}

/// Rule that a URL outside the tenant's list breaks.
pub const NOT_LISTED: &str = "must be one of the tenant's redirectUrls, spelled as it is there";

/// Rule of `is_listable`, for error messages.
pub const RULE: &str = "must be https URLs without user, query and fragment, http only for loopback, \
                        or URLs of applications such as com.example.app:/callback";

/// True if a URL is permitted as a redirect target (RFC 9700 §2.1, RFC 8252 §7).
pub fn is_listable(text: &str) -> bool {
    let Ok(url) = Url::parse(text) else { return false };
    let plain = url.username().is_empty()
        && url.password().is_none()
        && url.query().is_none()
        && url.fragment().is_none();
    plain
        && match url.scheme() {
            "https" => true,
            "http" => is_loopback(&url),
            scheme => is_reverse_domain(scheme) && !url.cannot_be_a_base(),
        }
}

/// True if the scheme of an application is a reversed domain name, which only the owner of the
/// domain may use (RFC 8252 §7.1).
fn is_reverse_domain(scheme: &str) -> bool {
    scheme.contains('.') && scheme.split('.').all(|label| !label.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    const LISTED: [&str; 6] = [
        "https://app.example.com/auth/callback",
        "https://app.example.com",
        "http://localhost:5173/back",
        "http://127.0.0.1/back",
        "com.example.app:/cb",
        "com.example.app://callback/path",
    ];

    fn leads_to(given: &str) -> Option<String> {
        ReturnUrl::find(LISTED, given).map(|url| url.as_str().to_owned())
    }

    #[test]
    fn listed_urls_are_accepted() {
        for listed in LISTED {
            assert!(leads_to(listed).is_some(), "{listed}");
        }
        let spelled = leads_to("HTTPS://APP.example.com:443/auth/callback");
        assert_eq!(spelled.as_deref(), Some(LISTED[0]));
    }

    #[test]
    fn similar_urls_are_rejected() {
        for given in [
            "",
            "/",
            "//evil.example",
            "/\\evil.example",
            "\\\\evil.example",
            "https:evil.example",
            "https://evil.example/auth/callback",
            "https://app.example.com.evil.example/auth/callback",
            "https://app.example.com@evil.example/auth/callback",
            "https://evil.example@app.example.com/auth/callback",
            "https://app.example.com\\@evil.example/auth/callback",
            "https://app.example.com\t/auth/callback",
            "https://app.example.com/auth/call\tback",
            "https://app.example.com/auth/callback\n",
            " https://app.example.com/auth/callback",
            "https:\\\\app.example.com/auth/callback",
            "https://app.example.com:444/auth/callback",
            "http://app.example.com/auth/callback",
            "javascript:alert(1)//https://app.example.com/auth/callback",
            "data:text/html,x",
            "https://app.example.com/auth/callback/",
            "https://app.example.com/auth/callback/../../x",
            "https://app.example.com/auth/callback?next=//evil.example",
            "https://app.example.com/auth/callback#x",
            "https://app.example.com/auth",
            "https://app.example.com/auth/callback%2f",
            "http://localhost:5173/other",
            "http://[::1]:5173/back",
            "http://localhost.evil.example:5173/back",
            "com.example.app:/cb/",
            "com.example.app:cb",
            "com.example.app://cb",
            "com.example.other:/cb",
            "https://\u{ff41}pp.example.com/auth/callback",
        ] {
            assert_eq!(leads_to(given), None, "{given:?}");
        }
    }

    #[test]
    fn parameters_are_escaped_in_the_query() {
        let url = ReturnUrl::find(LISTED, LISTED[0]).expect("it is listed");
        let extended = url.with_parameters([("state", "a&b=#\r\nc"), ("code", "x")]);
        assert_eq!(extended, format!("{}?state=a%26b%3D%23%0D%0Ac&code=x", LISTED[0]));
    }

    #[test]
    fn an_application_on_loopback_chooses_its_port() {
        for given in ["http://localhost:50123/back", "http://127.0.0.1:50123/back"] {
            assert_eq!(leads_to(given).as_deref(), Some(given));
        }
        let url = ReturnUrl::find(LISTED, "com.example.app:/cb").expect("a listed URL");
        assert_eq!(url.with_parameters([("code", "x")]), "com.example.app:/cb?code=x");
    }

    #[test]
    fn schemes_of_applications_are_reversed_domain_names() {
        for listable in ["com.example.app:/cb", "com.example.app://cb", "io.a:/x"] {
            assert!(is_listable(listable), "{listable}");
        }
        for other in ["myapp://cb", "javascript:alert(1)", "data:text/html,x", "a.:/x", "com.a:x"] {
            assert!(!is_listable(other), "{other}");
        }
    }
}
