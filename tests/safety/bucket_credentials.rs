//! Temporary credentials of a bucket.

use std::collections::BTreeMap;
use std::fs;

use janua::config::{self, Input};
use janua::serve::wiring::backup_store;
use janua_tests::command::Janua;
use janua_tests::server::Server;
use serde_json::json;

/// Starts a token service that issues the identity token as session token, and a bucket that rejects each request with
/// the session token as error code.
async fn service() -> Server {
    Server::start(|_, request| {
        let text = request.query + &request.body;
        let fields: BTreeMap<_, _> =
            url::form_urlencoded::parse(text.as_bytes()).into_owned().collect();
        let Some(token) = fields.get("WebIdentityToken") else {
            let token = fields.get("X-Amz-Security-Token").map_or("none", String::as_str);
            return (403, json!(format!("<Code>{token}</Code>")));
        };
        assert_eq!(
            [&fields["Action"], &fields["RoleArn"]],
            ["AssumeRoleWithWebIdentity", "arn:role"]
        );
        let year = match token.as_str() {
            "forged" => return (400, json!("<Code>InvalidIdentityToken</Code>")),
            "brief" => 2000,
            _ => 2200,
        };
        let credentials = format!(
            "<AccessKeyId>id</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>\
             <SessionToken>{token}</SessionToken><Expiration>{year}-01-01T00:00:00Z</Expiration>"
        );
        (200, json!(credentials))
    })
    .await
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_restore_sends_the_session_token_of_its_access_key() {
    let service = service().await;
    let list = || {
        Janua::command(["restore", "--list"])
            .with("JANUA_BACKUP__BUCKET", "backups")
            .with("JANUA_BACKUP__ENDPOINT", &service.base)
            .with("AWS_ACCESS_KEY_ID", "id")
            .with("AWS_SECRET_ACCESS_KEY", "secret")
            .with("AWS_SESSION_TOKEN", "a+b/c=")
    };
    list().run().await.expect_failure(1, "(a+b/c=)");
    let own = || {
        list().with("JANUA_BACKUP__ACCESS_KEY_ID", "a").with("JANUA_BACKUP__SECRET_ACCESS_KEY", "b")
    };
    own().run().await.expect_failure(1, "(none)");
    own().with("JANUA_BACKUP__SESSION_TOKEN", "own").run().await.expect_failure(1, "(own)");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_web_identity_is_renewed_with_the_current_token() {
    let service = service().await;
    let file = tempfile::NamedTempFile::new().unwrap();
    let variables = [
        ("JANUA_BACKUP__BUCKET", "backups"),
        ("AWS_ENDPOINT_URL", service.base.as_str()),
        ("AWS_ROLE_ARN", "arn:role"),
        ("AWS_WEB_IDENTITY_TOKEN_FILE", file.path().to_str().unwrap()),
    ];
    let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let config = config::load(&[Input::Variables(variables.into())]).unwrap();
    let store = backup_store(&config).unwrap().unwrap();
    for (token, expected) in [
        ("brief", "(brief)"),
        ("forged", "backup.role_arn cannot be assumed: 400 Bad Request (InvalidIdentityToken)"),
        ("first\n", "(first)"),
        // Valid credentials outlast a failed renewal.
        ("forged", "(first)"),
        ("second", "(second)"),
    ] {
        fs::write(file.path(), token).unwrap();
        let error = store.list().await.unwrap_err().to_string();
        assert!(error.contains(expected), "{token}: {error}");
    }
}
