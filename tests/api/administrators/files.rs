//! The static files of the console.

use super::*;

#[tokio::test]
async fn the_page_allows_only_its_own_files() {
    let node = Node::start().await;
    assert_eq!(node.api.get("/console").await.header("location"), "console/");
    let page = node.api.get("/console/").await.expect_http(200);
    let policy = page.header("content-security-policy");
    for part in ["default-src 'none'", "script-src 'self' 'sha256-", "require-trusted-types-for"] {
        assert!(policy.contains(part), "{policy}");
    }
    assert!(!policy.contains("unsafe"), "{policy}");
    let login = node.api.get("/console/sign-in").await.expect_http(200);
    for text in [&page.text, &login.text] {
        assert!(!text.contains("=\"/") && !text.contains("{{"), "a fixed address: {text}");
    }
}

#[tokio::test]
async fn files_are_compressed_and_have_one_hash_in_their_path() {
    let node = Node::start().await;
    let page = node.api.get("/console/").await.text;
    let hash = page.split("assets/").nth(1).and_then(|rest| rest.split('/').next());
    let directory = format!("/console/assets/{}", hash.expect("a hash"));
    let request = node.api.request(Method::GET, &format!("{directory}/pages.css"));
    let style = request.header("Accept-Encoding", "gzip").send().await.expect("a response");
    assert_eq!(style.headers()["content-encoding"], "gzip");
    assert!(style.headers()["cache-control"].to_str().is_ok_and(|it| it.contains("immutable")));

    let import = node.api.get(&format!("{directory}/pages")).await.expect_http(308);
    assert_eq!(import.header("location"), "pages.js");
    for path in ["/console/assets/other/pages.css", &format!("{directory}/..%2FCargo.toml")] {
        node.api.get(path).await.expect_http(404);
    }
}
