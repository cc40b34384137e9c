//! The configuration document at the start of an embedded node.

use http::Method;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::wait;

use super::Application;

#[tokio::test]
async fn only_a_fault_of_the_file_itself_keeps_a_starting_node_unready() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let mut directory = tempfile::tempdir().unwrap();
    // Each start: the file, the list of `/health/ready` that names it, and the status of a registration.
    for (number, (text, list, status)) in [
        ("{settings: {login: {mfaGroups: [typo]}}}", Some("reasons"), 201),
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
        let health = answer(application.api.request(Method::GET, "/health/ready")).await;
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
