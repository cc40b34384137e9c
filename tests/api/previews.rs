//! Requests for a preview. `in_process/back_end/previews.rs` tests what the previews name.

use janua_tests::Node;
use reqwest::Method;
use serde_json::json;

#[tokio::test]
async fn a_preview_is_refused_as_its_change_would_be() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let acme = alice.session.creates_organization("Acme").await;
    let preview = async |change| node.manage(Method::POST, "/tenant/previews", change).await;

    let mut removal = json!({ "change": "remove_member", "organizationId": acme });
    preview(removal.clone()).await.expect_error(400, "validation_error");
    removal["userId"] = alice.id.as_str().into();
    preview(removal).await.expect_error(409, "last_owner");
}
