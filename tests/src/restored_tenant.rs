//! The checks of a tenant that was restored.

use reqwest::Method;
use serde_json::json;

use crate::Node;
use crate::authenticator::Authenticator;
use crate::node::{Api, answer};
use crate::second_factors::App;
use crate::users::User;

/// A user with a password, an authenticator app and a passkey.
pub struct Customer {
    pub user: User,
    app: App,
    passkey: Authenticator,
}

impl Customer {
    /// Registers the user.
    pub async fn of(api: &Api) -> Self {
        let user = User::register(api.clone(), "customer").await;
        let (passkey, _) = user.session.register_passkey().await;
        let app = user.enrol_app().await;
        Self { user, app, passkey }
    }

    /// Signs in with the password and the app, and then with the passkey.
    pub async fn expect_logins(&mut self, api: &Api) {
        let session =
            User { api: api.clone(), ..self.user.clone() }.log_in_with(&mut self.app).await;
        assert_eq!(session.me().await.data()["id"], self.user.id);
        let signed = self.passkey.sign(&api.begin_passkey_login(json!({})).await);
        let login = api.complete_passkey_login(signed).await.expect_ok(200);
        assert_eq!(login.text_of("user.id"), self.user.id);
    }
}

/// Verifies the audit chain of a tenant.
pub async fn expect_valid_audit_log(node: &Node, tenant: &str) {
    let request = node.api.for_tenant(tenant).request(Method::GET, "/audit/verify");
    let verified = answer(request.bearer_auth(node.keys().operator)).await;
    assert_eq!(verified.expect_ok(200).data()["valid"], true);
}
