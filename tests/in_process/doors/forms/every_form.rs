//! The rules for all forms. The endpoints come from their declarations, and the forms from the pages.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use janua_pages::form::address::target;
use janua_tests::endpoints;
use janua_tests::program::workspace;
use janua_tests::visitor::{Form, Visitor, form_token};
use reqwest::Method;
use serde_json::json;

use super::{ACCOUNT, Acme, OTHER_USER, OWNER, sign_in_beside};

fn hosted_paths(method: &Method) -> Vec<&'static str> {
    let all = endpoints::all().into_iter().filter(|endpoint| endpoint.method == method);
    all.map(|endpoint| endpoint.path).filter(|path| path.starts_with("/ui/")).collect()
}

/// Returns the forms of each page that has an address of its own, or to which a link leads. An endpoint whose page needs
/// a further state, such as a mailed link, receives a form of the account page.
async fn find_forms(visitor: &Visitor, link: String) -> BTreeSet<Form> {
    let paths = hosted_paths(&Method::GET).into_iter().filter(|path| !path.contains('{'));
    let mut open: Vec<_> = paths.map(str::to_owned).chain([link]).collect();
    let mut seen = BTreeSet::new();
    let mut forms = BTreeSet::new();
    let mut tab = visitor.clone();
    while let Some(address) = open.pop() {
        if address.contains("lang=") || !seen.insert(address.clone()) {
            continue;
        }
        tab.go_to(&address).await;
        forms.extend(tab.forms());
        let whole = tab.page.text.replace("&#38;", "&");
        let links = whole.split("href=\"").filter_map(|it| it.split(['"', '#']).next());
        open.extend(links.filter(|it| it.starts_with("/ui/organization")).map(str::to_owned));
    }
    let fields = BTreeMap::from([("formToken".to_owned(), form_token(&visitor.cookie_header()))]);
    for path in hosted_paths(&Method::POST) {
        if forms.iter().all(|form| form.path() != path) {
            let address = target(path, ACCOUNT);
            forms.insert(Form { address, fields: fields.clone(), buttons: Vec::new() });
        }
    }
    forms
}

/// Returns each form once for each of its buttons.
fn presses(forms: &BTreeSet<Form>) -> Vec<(&Form, Vec<(&str, &str)>)> {
    let mut presses = Vec::new();
    for form in forms {
        presses.extend(form.buttons.iter().map(|(name, value)| (form, vec![(&**name, &**value)])));
        presses.extend(form.buttons.is_empty().then_some((form, Vec::new())));
    }
    presses
}

#[tokio::test]
async fn each_form_answers_with_a_redirect_and_is_refused_for_another_user() {
    let acme = Acme::start().await;
    let scene = &acme.scene;
    let bob = scene.user("bob@example.com").await;
    acme.send(Method::POST, "/members", json!({ "userId": bob, "role": "owner" })).await;
    acme.save_role(Method::POST, "/roles", json!({ "name": "Sales", "permissions": [] })).await;
    scene.invite(&acme.path, "carol@example.com").await;
    let forms = find_forms(&acme.owner, scene.setup_link(&acme.path).await).await;
    let of_pages = forms.iter().filter(|form| !form.buttons.is_empty()).count();
    assert!(of_pages >= 30, "only {of_pages} forms were found");

    let mut browser = acme.owner.clone();
    sign_in_beside(&mut browser, "bob@example.com").await;
    let events =
        async || scene.manage(Method::POST, "/audit/events", json!({ "limit": 1 })).await.text;
    let before = events().await;
    for (form, button) in presses(&forms) {
        let mut tab = browser.clone();
        tab.post(form, &button).await;
        assert_eq!(tab.page.status, 303, "{form:?}: {}", tab.page.text);
        tab.follow().await;
        assert!(tab.page.text.contains(OTHER_USER), "{form:?}: {}", tab.page.text);
    }
    assert_eq!(events().await, before);

    sign_in_beside(&mut browser, OWNER).await;
    for (form, button) in presses(&forms) {
        browser.post(form, &button).await;
        let page = &browser.page;
        let leaves = page.header("refresh").starts_with("0;url=");
        let is_page = page.header("content-type").starts_with("text/html");
        assert!(
            page.status == 303 || (page.status == 200 && (leaves || !is_page)),
            "{form:?}: {page:?}"
        );
        browser.follow().await;
        assert!(!browser.page.text.contains(OTHER_USER), "{form:?}");
        if browser.cookie("janua-session").is_none() {
            sign_in_beside(&mut browser, OWNER).await;
        }
    }
}

/// The pages that the walk cannot open have the same kind of target, and a place for the refusal.
#[test]
fn each_template_with_a_form_names_its_page_and_shows_its_refusal() {
    let crates = fs::read_dir(workspace().join("http")).unwrap().flatten();
    let directories =
        crates.flat_map(|one| ["templates", "templates/console"].map(|it| one.path().join(it)));
    let files = directories.filter_map(|one| fs::read_dir(one).ok()).flatten().flatten();
    for file in files.filter(|file| file.path().is_file()) {
        let template = fs::read_to_string(file.path()).unwrap();
        let forms: Vec<_> =
            template.split("<form ").filter_map(|it| it.split_once("method=\"post\"")).collect();
        for (_, form) in &forms {
            assert!(!form.starts_with(" action=\"{{ page.flow"), "use page.action in {file:?}");
            assert!(!form.starts_with(" action=\"{{ page.to"), "use page.action in {file:?}");
            assert!(!form.starts_with(" action=\"/"), "use page.action in {file:?}");
        }
        let is_page =
            template.contains("{% block content %}\n") && template.contains("parts::token");
        assert!(!is_page || template.contains("parts::problem"), "use parts::problem in {file:?}");
    }
}
