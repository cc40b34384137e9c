//! A changed rule of the new data version: the sign-out of a tenant ends its remembered devices.

use janua_tests::node::answer;
use janua_tests::second_factors::RememberedDevice;
use janua_tests::{Node, User};
use reqwest::Method;
use serde_json::json;

use super::nodes::Nodes;

/// A tenant without other clients, whose sessions would end.
const TENANT: &str = "features";

/// A device that the old program has remembered.
pub struct Features {
    device: RememberedDevice,
    operator: String,
}

impl Features {
    pub async fn of(node: &Node) -> Self {
        node.create_tenant(TENANT).await;
        let (api, operator) = (node.api.for_tenant(TENANT), node.keys().operator);
        let change = json!({ "settings": { "login": { "rememberMfaDays": 30 } } });
        let request = node.api.request(Method::PATCH, &format!("/admin/tenants/{TENANT}"));
        answer(request.bearer_auth(&operator).json(&change)).await.expect_ok(200);
        let user = User::register(api, "early-adopter").await;
        let device = RememberedDevice::of(&user, &mut user.enrol_app().await).await;
        Self { device, operator }
    }

    /// Checks at every node that the rule applies from the agreement on, and not before.
    pub async fn check(&self, nodes: &Nodes) {
        let path = format!("/admin/tenants/{TENANT}/sign-out");
        for node in nodes.cluster.nodes() {
            let sign_out = node.api.request(Method::POST, &path).bearer_auth(&self.operator);
            answer(sign_out).await.expect_ok(200);
            let skips_factor = self.device.skips_factor(&node.api.for_tenant(TENANT)).await;
            assert_eq!(skips_factor, !nodes.is_upgraded());
        }
    }
}
