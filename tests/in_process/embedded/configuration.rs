//! The configuration document at the start of an embedded node.

use janua_tests::users::PASSWORD;

use super::Application;

#[tokio::test]
async fn each_start_applies_the_file_unless_it_is_refused() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let mut directory = tempfile::tempdir().unwrap();
    for (text, status) in [
        ("{settings: {registration: closed}, groups: {staff: {}}}", 403),
        ("{settings: {registration: open}}", 403),
        ("{settings: [", 403),
        ("{groups: {staff: {}}}", 201),
    ] {
        std::fs::write(&file, text).unwrap();
        let application = Application::in_directory(directory, |builder| {
            builder.configuration(file.path()).set("http.admin_listen", "127.0.0.1:0")
        })
        .await;
        application.api.registration("ada@example.com", PASSWORD).await.expect_http(status);
        application.node.shutdown().await.unwrap();
        directory = application.directory;
    }
}
