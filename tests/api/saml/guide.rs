//! The commands of `docs/guides/saml.md`.

use janua_tests::customers::Customer;
use janua_tests::saml::{APPLICATION, Connection, Login, Provider};
use janua_tests::shell::run_commands;
use serde_json::json;

use super::{ALICE, prepare};

#[tokio::test]
#[ignore = "needs curl and xmlsec1"]
async fn the_commands_of_the_guide_lead_to_a_login() {
    let node = prepare().start().await;
    let provider = Provider::start().await;
    node.configure(json!({ "redirectUrls": [APPLICATION] })).await;
    let acme = Customer::create(&node, "acme").await;
    let mut result = json!({});
    for block in include_str!("../../../docs/guides/saml.md").split("```sh").skip(1) {
        let command = block
            .split("```")
            .next()
            .unwrap()
            .replace("$ORGANIZATION", &acme.id)
            .replace("$JANUA_SECRET_KEY", &node.keys().secret)
            .replace("$CONNECTION", result["id"].as_str().unwrap_or_default())
            .replace("https://idp.acme.example/metadata", &provider.metadata_url());
        let response = run_commands(&command, &node.api.address()).await;
        assert_eq!(response.body["success"], true, "{command}: {response:?}");
        result = response.body["data"].clone();
    }
    let connection = Connection(result);
    let mut login = Login::start(&node.api, &connection).await;
    let assertion = login.answered_by(provider.assertion(&connection, ALICE));
    login.finish(&assertion.signed_by(&provider.key)).await.unwrap();
}
