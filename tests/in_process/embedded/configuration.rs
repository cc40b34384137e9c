//! The configuration document at the start of an embedded node.

use http::Method;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::wait;
use serde_json::json;

use super::{Application, builder};

#[tokio::test]
async fn a_node_does_not_start_until_it_has_applied_a_file() {
    let files = tempfile::tempdir().unwrap();
    let file = files.path().join("janua.yaml");
    let directory = tempfile::tempdir().unwrap();
    builder(directory.path()).init_cluster().unwrap();
    for (text, reason) in [
        (None, "cannot be read"),
        (Some("{settings: {registration: closed, colour: red}}"), "settings.colour"),
        (Some("{settings: {registration: closed, login: {mfaGroups: [typo]}}}"), "mfaGroups"),
        (
            Some("{settings: {registration: closed}, permissions: {'users:read': {name: A}}}"),
            "yaml",
        ),
    ] {
        if let Some(text) = text {
            std::fs::write(&file, text).unwrap();
        }
        let refused = builder(directory.path()).configuration(&file).start().await.unwrap_err();
        assert!(refused.to_string().contains(reason), "{refused}");
    }

    std::fs::write(&file, "{settings: {registration: closed}}").unwrap();
    let application = Application::in_directory(directory, |it| it.configuration(&file)).await;
    application.api.registration("stranger@example.com", PASSWORD).await.expect_http(403);
    application.node.shutdown().await.unwrap();

    // The first file of another tenant is as strict, and the tenant that it leaves behind is closed.
    let faulty = "{tenant: acme, settings: {login: {mfaGroups: [typo]}}}";
    std::fs::write(&file, faulty).unwrap();
    let directory = application.directory;
    builder(directory.path()).configuration(&file).start().await.unwrap_err();
    std::fs::write(&file, "{tenant: globex, groups: {staff: {}}}").unwrap();
    let application = Application::in_directory(directory, |it| it.configuration(&file)).await;
    let stranger = json!({ "email": "stranger@example.com", "password": PASSWORD });
    for (tenant, status) in [("acme", 403), ("globex", 201)] {
        let request = application.api.request(Method::POST, "/auth/register").json(&stranger);
        answer(request.header("X-Tenant-ID", tenant)).await.expect_http(status);
    }
}

#[tokio::test]
async fn only_a_fault_of_a_later_file_itself_keeps_a_starting_node_unready() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let mut directory = tempfile::tempdir().unwrap();
    // Each start: the file, the list of `/health/ready` that names it, and the status of a registration.
    for (number, (text, list, status)) in [
        ("{settings: {registration: closed}, groups: {staff: {}}}", None, 403),
        ("{settings: [", Some("reasons"), 403),
        ("{settings: {registration: {env: JANUA_TEST_UNSET}}}", Some("reasons"), 403),
        ("{settings: {registration: never}, groups: {staff: {}}}", Some("reasons"), 403),
        ("{source: other, settings: {registration: open}}", Some("warnings"), 403),
        ("{settings: {login: {mfaGroups: [gone]}}, groups: {staff: {}}}", Some("warnings"), 403),
        ("{settings: {registration: open}}", Some("warnings"), 201),
        ("{groups: {staff: {}}}", None, 201),
    ]
    .into_iter()
    .enumerate()
    {
        std::fs::write(&file, text).unwrap();
        let application = Application::in_directory(directory, |builder| {
            builder.configuration(file.path()).set("http.admin_listen", "127.0.0.1:0")
        })
        .await;
        let admin = application.api.at(&application.node.admin_address().unwrap().to_string());
        let health = answer(admin.request(Method::GET, "/health/ready")).await;
        let is_named =
            |name: &&str| health.body[*name].to_string().contains("bootstrap.configuration");
        assert_eq!(["reasons", "warnings"].into_iter().find(is_named), list, "{text}");
        assert_eq!(health.status == 503, list == Some("reasons"), "{text}");
        wait::until("the status names each fault", async || {
            let cluster = format!("{:?}", application.node.cluster().status().await.ok()?);
            (cluster.contains("bootstrap.configuration") == list.is_some()).then_some(())
        })
        .await;
        let email = format!("user{number}@example.com");
        application.api.registration(&email, PASSWORD).await.expect_http(status);
        application.node.shutdown().await.unwrap();
        directory = application.directory;
    }
}
