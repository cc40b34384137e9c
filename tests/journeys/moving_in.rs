//! A product moves from Clerk to the example `node/examples/b2b`, with default limits. Its customers go on working.

use std::fs;

use janua_tests::cluster::{OPERATOR_TOKEN, free_address};
use janua_tests::source::{Source, named};
use janua_tests::visitor::Visitor;
use serde_json::{Value, json};

use crate::embedded_product::{Copy, ORIGIN};

/// Passwords with their hashes.
const OLD: [&str; 2] =
    ["lantern-ada-42", "$2b$06$jPbzZuvUychYvFxm9tQ5hOixSVweJG9/wVh5dGehNckosP43a4PT."];
const NEW: [&str; 2] =
    ["lantern-bo-42", "$2b$06$oV2/vvZzK6/Xdpo/hR2Tg.mTeiWCtDUErimOS15enQ/AzB5nLJLNG"];

/// Downloads the CSV file, in which Bo has this hash, and imports.
async fn import(clerk: &Source, application: &Copy, hash_of_bo: &str) -> Value {
    let rows = ["ada", "bo", "cy", "di", "ed", "flo"].map(|name| {
        format!("user_{name},,{},bcrypt,\n", if name == "bo" { hash_of_bo } else { OLD[1] })
    });
    let csv = tempfile::NamedTempFile::new().expect("a file");
    let header = "id,primary_email_address,password_digest,password_hasher,totp_secret\n";
    fs::write(&csv, header.to_owned() + &rows.concat()).expect("a file");
    let command = clerk
        .import()
        .await
        .and(csv.path())
        .and("--overwrite")
        .with("JANUA_OPERATOR_TOKEN", OPERATOR_TOKEN);
    command.with("JANUA_URL", application.api.base() + "/id").run().await.expect_success().json()
}

/// Signs in, and returns the browser on the page where that ends.
async fn sign_in(application: &Copy, email: &str, password: &str) -> Visitor {
    let mut browser = Visitor::of(&application.api, "/").await;
    browser.browse(ORIGIN, "/projects").await;
    browser.post_form("/id/ui/sign-in", &[("email", email), ("password", password)]).await;
    browser.follow_within(ORIGIN).await;
    browser
}

async fn can_create_project(browser: &mut Visitor) -> bool {
    browser.browse(ORIGIN, "/projects").await;
    if !browser.page.text.contains(r#"action="/projects""#) {
        return false;
    }
    browser.post_form("/projects", &[("name", "Bridge")]).await;
    browser.page.status == 303 && browser.page.header("location") == "/projects"
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Node.js"]
async fn each_person_has_the_rights_of_the_source_or_is_named_in_the_report() {
    // The source defines the permissions until the switch.
    let home = tempfile::tempdir().unwrap();
    fs::write(home.path().join("janua.yaml"), "source: trellis\n").unwrap();
    let application = Copy::start(1, &free_address(), Some(home.path())).await;
    let mut clerk = Source::start("clerk").await;
    clerk.list("/v1/organization_memberships")[0]["role"] = "org:member".into();
    import(&clerk, &application, OLD[1]).await;
    let mut di = sign_in(&application, "di@acme.example", OLD[0]).await;
    assert!(can_create_project(&mut di).await);

    // Bo is promoted and changes his password. Cy turns on text messages. Di is removed, and Ed is deleted.
    clerk.list("/v1/organization_memberships")[1]["role"] = "org:project_lead".into();
    clerk.list("/v1/users")[2]["two_factor_enabled"] = true.into();
    clerk.list("/v1/organization_memberships").drain(3..5);
    clerk.list("/v1/users").remove(4);
    clerk.list("/v1/organizations")[0]["name"] = json!("Apex");
    let report = import(&clerk, &application, NEW[1]).await;

    let mut ada = sign_in(&application, "ada@acme.example", OLD[0]).await;
    ada.expect_text("Apex");
    assert!(!can_create_project(&mut ada).await);
    assert!(can_create_project(&mut sign_in(&application, "bo@acme.example", NEW[0]).await).await);
    let mut di = sign_in(&application, "di@acme.example", OLD[0]).await;
    assert!(!can_create_project(&mut di).await);
    for (email, refusal, code, id) in [
        ("cy@acme.example", "suspended", "second_factor_lost", "user_cy"),
        ("ed@acme.example", "suspended", "deleted", "user_ed"),
        ("flo@globex.example", "single sign-on", "connection_lost", "org_globex"),
    ] {
        sign_in(&application, email, OLD[0]).await.expect_text(refusal);
        assert_eq!(named(&report, code), [id]);
    }
}
