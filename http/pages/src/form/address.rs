//! The address of the page that shows a form. A refused form returns to it, and so does a login that it needs.

use http::Method;
use janua_http::browser::same_origin::is_same_origin;
use janua_http::request::request_head::RequestHead;
use url::form_urlencoded::{Serializer, parse};

use crate::hosted_flow::{is_flow_parameter, is_local, parameter};

/// The parameter of a form's target that names its page.
const FORM_PAGE: &str = "form_page";

/// The parameter of a page that names the refusal which it shows.
pub(crate) const REFUSED: &str = "refused";

/// The parameter of a form's target that answers the question of a refusal.
pub(crate) const CONFIRMED: &str = "confirmed";

/// Parameters that concern one view of a page. Another view would report an old result as new.
const TRANSIENT: [&str; 4] = ["done", FORM_PAGE, REFUSED, CONFIRMED];

/// Maximum length of a page's own parameters. Each of its forms repeats them.
pub(crate) const MAX_OWN_LENGTH: usize = 2048;

/// Appends a query, which may be empty, to an address, which may have one.
pub fn with_query(address: &str, query: &str) -> String {
    match (query.is_empty(), address.contains('?')) {
        (true, _) => address.into(),
        (false, true) => format!("{address}&{query}"),
        (false, false) => format!("{address}?{query}"),
    }
}

/// Returns the parameters that select the content of a page, such as its organization or its search.
pub(crate) fn own_parameters(query: &str) -> String {
    let own =
        filtered(query, |name, _| !TRANSIENT.contains(&name) && !is_flow_parameter(name, query));
    if own.len() <= MAX_OWN_LENGTH { own } else { String::new() }
}

/// Returns the target of a form on the page at `page`, from which [`page_of`] reads that address again.
///
/// The parameter has only the differences between both queries, because they share a pending request of up to 10 KB.
pub fn target(action: &str, page: &str) -> String {
    let (_, shared) = split(action);
    let (path, query) = split(page);
    let has = |query: &str, name: &str, value: &str| {
        parse(query.as_bytes()).any(|pair| pair.0 == name && pair.1 == value)
    };
    let mut differences = Serializer::new(filtered(query, |name, value| !has(shared, name, value)));
    for (name, _) in parse(shared.as_bytes()).filter(|(name, _)| parameter(query, name).is_none()) {
        differences.append_pair(&name, "");
    }
    let differences = differences.finish();
    // An empty path is that of the target, but an empty parameter would count as absent.
    let page =
        if path.is_empty() { format!("?{differences}") } else { with_query(path, &differences) };
    with_query(action, &Serializer::new(String::new()).append_pair(FORM_PAGE, &page).finish())
}

/// Returns the address of the page whose form has this target; `None` for the request of a script or a protocol.
pub fn page_of(target_path: &str, target_query: &str) -> Option<String> {
    let page = parameter(target_query, FORM_PAGE)?;
    let (path, differences) = split(&page);
    let path = if path.is_empty() { target_path } else { path };
    let is_replaced = |name: &str| parse(differences.as_bytes()).any(|pair| pair.0 == name);
    let shared = filtered(target_query, |name, _| !TRANSIENT.contains(&name) && !is_replaced(name));
    let own = filtered(differences, |name, value| !TRANSIENT.contains(&name) && !value.is_empty());
    // The pages of the console have relative addresses.
    is_local(path.strip_prefix('.').unwrap_or(path))
        .then(|| with_query(&with_query(path, &shared), &own))
}

/// Returns the address of the page on this server that has submitted a request as its form.
pub fn page_of_request(request: &RequestHead) -> Option<String> {
    let is_form = request.method == Method::POST && is_same_origin(&request.headers);
    page_of(request.uri.path(), request.uri.query()?).filter(|_| is_form)
}

/// Returns the address of a login page that continues at `page`, with the refusal that this shows.
///
/// `None` for the page of a mailed link, whose token must not travel through the login.
pub(crate) fn login_for(login: &str, page: &str) -> Option<String> {
    let (path, query) = split(page);
    let refusal = filtered(query, |name, _| name == REFUSED);
    let return_page = with_query(&with_query(path, &own_parameters(query)), &refusal);
    let flow = filtered(query, |name, _| name != "return_page" && is_flow_parameter(name, query));
    let query_of_login = Serializer::new(flow).append_pair("return_page", &return_page).finish();
    parameter(query, "token").is_none().then(|| with_query(login, &query_of_login))
}

fn split(address: &str) -> (&str, &str) {
    address.split_once('?').unwrap_or((address, ""))
}

fn filtered(query: &str, keeps: impl Fn(&str, &str) -> bool) -> String {
    let pairs = parse(query.as_bytes()).filter(|(name, value)| keeps(name, value));
    Serializer::new(String::new()).extend_pairs(pairs).finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_target_of_a_form_leads_back_to_its_page() {
        for (action, page) in [
            ("/ui/sign-in", "/ui/sign-in"),
            ("/ui/continue?lang=de&pending=abc", "/ui/sign-in?lang=de&pending=abc&edit=1"),
            ("/ui/provider?lang=de&provider=github", "/ui/sign-in?lang=de"),
            ("/ui/provider?provider=github", "/ui/sign-in?provider=google"),
            ("/ui/organizations", "/ui/organization/members?organization=1&search=a%26b+c"),
            ("./sign-in-code?lang=es", "./sign-in?lang=es"),
        ] {
            let target = target(action, page);
            let (path, query) = split(&target);
            assert_eq!(page_of(path, query).as_deref(), Some(page), "{target}");
            assert!(target.matches("abc").count() <= 1, "{target}");
        }
    }

    #[test]
    fn a_form_returns_to_no_other_site() {
        for page in ["https://a.example/", "//a.example", ".//a.example", "/%5Ca.example", "ui"] {
            assert_eq!(page_of("/ui/sign-in", &format!("form_page={page}")), None, "{page}");
        }
    }
}
