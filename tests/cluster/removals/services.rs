//! The credentials of services: exchanged tokens, and those of workloads.

use janua_tests::Node;
use janua_tests::node::answer;
use janua_tests::oauth_client::{ClientKey, EXCHANGE_GRANT, OAuthClient, PLATFORM};
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::{Value, json};

use super::credentials::{Holder, Usage};

impl Holder {
    /// The `client_id` of the workload, which is disabled with the user's client.
    pub fn workload_id(&self) -> String {
        format!("job-{}", self.user.id)
    }

    pub async fn of_services(
        &self,
        node: &Node,
        browser: &mut Visitor,
    ) -> Vec<(&'static str, Usage)> {
        let create = async |path: &str, body: Value| {
            node.manage(Method::POST, path, body).await.expect_ok(201).text_of("id")
        };
        let api = format!("urn:{}", self.user.id);
        create("/resource-servers", json!({ "name": "API", "identifier": api })).await;
        let mut rights = json!({ "resources": [{ "identifier": api }], "introspects": [api] });
        rights["exchanges"] = json!([{ "from": api, "to": api }]);
        let path = format!("/clients/{}", self.client.id);
        node.manage(Method::PATCH, &path, rights.clone()).await.expect_ok(200);
        rights["grantTypes"] = json!(["authorization_code", EXCHANGE_GRANT]);
        let other = OAuthClient::create(node, rights.clone()).await;
        let introspected =
            |token: &str| Usage::IntrospectionBy(Box::new(other.clone()), token.into());

        let mut all = Vec::new();
        for (row, first, acting) in [
            ("token exchanged from a token of the client", &self.client, &other),
            ("token exchanged by the client", &other, &self.client),
        ] {
            let code = first.code(browser, &[("resource", &api)]).await;
            let subject = answer(first.redemption(&code)).await;
            let exchanged = acting.exchange(subject.member("access_token"), &api).await;
            all.push((row, introspected(exchanged.member("access_token"))));
        }

        let key = ClientKey::generate("a");
        let issuer = json!({ "issuer": PLATFORM, "jwks": { "keys": [key.jwk] } });
        let issuer = create("/trusted-issuers", issuer).await;
        let job = json!({
            "clientId": self.workload_id(),
            "authMethod": "federated_jwt",
            "federation": [{ "issuerId": issuer, "subject": "job" }],
            "grantTypes": ["client_credentials"],
            "resources": rights["resources"],
        });
        let job = OAuthClient::create(node, job).await;
        let token = key.workload_token(&json!({}));
        let issued = job.post_as_workload(&token, &[("grant_type", "client_credentials")]).await;
        all.push(("access token of a workload", introspected(issued.member("access_token"))));
        all.push(("assertion of a workload", Usage::Workload(Box::new(job), token)));
        all
    }
}
