//! The order of the lines suspends nobody.

use serde_json::{Value, json};

use super::{get, import, import_with, results, user};
use crate::test_server::TestServer;

fn line(id: usize, name: impl std::fmt::Display) -> Value {
    json!({ "id": id, "email": format!("{name}@example.com"), "username": format!("user-{name}") })
}

async fn count_suspended(server: &TestServer) -> Value {
    get(server, "/users?status=suspended").await.json()["data"]["totalCount"].take()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_takes_the_former_names_of_a_later_line() {
    let server = TestServer::new().await;
    import(&server, &Vec::from_iter((1..=130).map(|id| line(id, id)))).await;
    // Each user takes the names of the next one, across two batches. The first user is new.
    let shifted = Vec::from_iter((0..=130).map(|id| line(id, id + 1)));
    let mut expected = vec!["updated"; 131];
    expected[0] = "created";
    for query in ["overwrite=true&dryRun=true", "overwrite=true"] {
        assert_eq!(results(&server, query, &shifted).await, expected, "{query}");
    }
    assert_eq!(user(&server, "1").await["email"], "2@example.com");
    assert_eq!(count_suspended(&server).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_line_that_has_waited_does_not_replace_a_later_one_of_its_user() {
    let server = TestServer::new().await;
    import(&server, &[line(1, "a"), line(2, "b")]).await;
    let lines = [line(1, "b"), line(1, "c"), line(2, "d")];
    assert_eq!(results(&server, "overwrite=true", &lines).await, ["updated"; 3]);
    assert_eq!(user(&server, "1").await["email"], "c@example.com");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_address_follows_an_id_of_janua_but_never_into_an_account_of_this_tenant() {
    let server = TestServer::new().await;
    server.register("local@example.com").await;
    let local = get(&server, "/users").await.json()["data"]["users"][0]["id"].take();
    for (id, name) in [(json!("usr_01jhmz5ajs9p9tbgc0n4d5x9xq"), "a"), (local.clone(), "b")] {
        for (number, result) in [(1, "created"), (2, "updated")] {
            let line = json!({ "id": id, "email": format!("{name}{number}@example.com") });
            assert_eq!(results(&server, "overwrite=true", &[line]).await, [result]);
        }
    }
    assert_eq!(get(&server, "/users").await.json()["data"]["totalCount"], 3);
    let kept = get(&server, &format!("/users/{}", local.as_str().unwrap())).await.json();
    assert_eq!(kept["data"]["email"], "local@example.com");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_lines_of_a_real_conflict_fail() {
    let server = TestServer::new().await;
    import(&server, &[line(1, "a"), line(2, "b"), line(3, "c"), line(4, "d")]).await;
    let lines = [line(1, "b"), line(2, "a"), line(3, "d"), line(4, "e")];
    let summary = import_with(&server, "overwrite=true", &lines).await;
    assert_eq!([&summary["imported"], &summary["failed"]], [2, 2], "{summary}");
    assert_eq!(count_suspended(&server).await, 2);
    assert_eq!(user(&server, "3").await["status"], "active");
}
