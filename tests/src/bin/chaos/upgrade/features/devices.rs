//! From data version 2, the sign-out of a tenant ends its remembered devices.

use janua_tests::node::answer;
use janua_tests::second_factors::RememberedDevice;
use janua_tests::{Node, User};
use reqwest::Method;
use serde_json::json;

/// A tenant without other clients, whose sessions would end.
const TENANT: &str = "devices";

/// A device that the old program has remembered.
pub struct Devices {
    device: RememberedDevice,
    operator: String,
}

impl Devices {
    pub async fn create(node: &Node) -> Self {
        node.create_tenant(TENANT).await;
        let (api, operator) = (node.api.for_tenant(TENANT), node.keys().operator);
        let change = json!({ "settings": { "login": { "rememberMfaDays": 30 } } });
        let request = node.api.request(Method::PATCH, &format!("/admin/tenants/{TENANT}"));
        answer(request.bearer_auth(&operator).json(&change)).await.expect_ok(200);
        let user = User::register(api, "early-adopter").await;
        let device = RememberedDevice::of(&user, &mut user.enrol_app().await).await;
        Self { device, operator }
    }

    pub async fn check(&self, node: &Node, is_upgraded: bool) {
        let sign_out = node.api.request(Method::POST, &format!("/admin/tenants/{TENANT}/sign-out"));
        answer(sign_out.bearer_auth(&self.operator)).await.expect_ok(200);
        assert_eq!(self.device.skips_factor(&node.api.for_tenant(TENANT)).await, !is_upgraded);
    }
}
