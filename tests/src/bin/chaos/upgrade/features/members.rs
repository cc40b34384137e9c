//! Members from an organization's directory: their mapped roles, their demotions and their seats.

use janua_tests::customers::Customer;
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

/// The permissions that tell the roles apart: that of `admin`, and that of the custom role.
const ADMIN: &str = "members:write";
const CUSTOM: &str = "billing:write";

pub struct Members {
    directory: Directory,
    /// Members of both mapped groups. The old program has demoted the second, and each mix demotes the third.
    users: [String; 3],
    groups: Vec<String>,
    deactivated: String,
    newcomer: String,
}

struct Directory {
    organization: String,
    token: String,
}

impl Members {
    pub async fn create(node: &Node) -> Self {
        let (customer, issuer) = (Customer::create(node, "globex").await, Issuer::start().await);
        node.verifies_domain(&customer.id, &customer.domain).await;
        let role = json!({ "name": "Accountant", "permissions": [CUSTOM] });
        let role = node.server_within(&customer.id, Method::POST, "/roles", role).await;
        let mapping = json!({ "IT": "admin", "Finance": role.expect_ok(201).text_of("id") });
        customer.connect(&issuer, json!({ "roleMapping": mapping })).await;
        let token = customer.send(Method::POST, "/scim/token", json!({})).await.text_of("token");
        let directory = Directory { organization: customer.id, token };
        let add = async |name: &str| {
            directory
                .add(node, "/Users", json!({ "userName": format!("{name}@globex.example") }))
                .await
        };
        let users = [add("hank").await, add("iris").await, add("jack").await];
        let deactivated = add("kate").await;
        directory.set_active(node, &deactivated, false).await.expect_http(200);
        let mut groups = Vec::new();
        for name in ["IT", "Finance"] {
            let group = json!({ "displayName": name, "members": references(&users) });
            groups.push(directory.add(node, "/Groups", group).await);
        }
        directory.set_role(node, &users[1], "viewer").await;
        // The owner and these four users have all seats.
        directory.manage(node, Method::PATCH, "", json!({ "maxMembers": 5 })).await.expect_ok(200);
        Self { directory, users, groups, deactivated, newcomer: node.register("liam").await.id }
    }

    pub async fn check(&self, node: &Node, is_upgraded: bool) {
        self.check_roles(node, is_upgraded).await;
        self.check_seats(node, is_upgraded).await;
    }

    /// From data version 2, a demotion also overrules the custom role of a group. An earlier demotion stays as it is.
    async fn check_roles(&self, node: &Node, is_upgraded: bool) {
        let Self { directory, users: [mapped, demoted, demoted_again], .. } = self;
        for role in ["member", "viewer"] {
            directory.set_role(node, demoted_again, role).await;
        }
        // A directory repeats its groups at each synchronization.
        for group in &self.groups {
            let path = format!("/Groups/{group}");
            directory
                .replace(node, &path, "members", references(&self.users))
                .await
                .expect_http(200);
        }
        assert_eq!(directory.rights(node, mapped).await, [true, true]);
        assert_eq!(directory.rights(node, demoted).await, [false, true]);
        assert_eq!(directory.rights(node, demoted_again).await, [false, !is_upgraded]);
    }

    /// From data version 2, a deactivated member has no seat, and needs a free one to return.
    async fn check_seats(&self, node: &Node, is_upgraded: bool) {
        let directory = &self.directory;
        let member = json!({ "userId": self.newcomer, "role": "member" });
        let added = directory.manage(node, Method::POST, "/members", member).await;
        if is_upgraded {
            added.expect_ok(201);
            let organization = directory.manage(node, Method::GET, "", Value::Null).await;
            assert_eq!(organization.data()["seatsUsed"], 5);
            directory.set_active(node, &self.deactivated, true).await.expect_http(409);
        } else {
            added.expect_error(409, "member_limit_reached");
        }
    }
}

impl Directory {
    async fn send(&self, node: &Node, method: Method, path: &str, body: Value) -> Response {
        let request = node.api.request(method, &format!("/scim/v2{path}"));
        answer(request.bearer_auth(&self.token).json(&body)).await
    }

    async fn add(&self, node: &Node, path: &str, resource: Value) -> String {
        self.send(node, Method::POST, path, resource).await.expect_http(201).member("id").into()
    }

    async fn replace(&self, node: &Node, path: &str, attribute: &str, value: Value) -> Response {
        let patch = json!({
            "schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
            "Operations": [{ "op": "replace", "path": attribute, "value": value }],
        });
        self.send(node, Method::PATCH, path, patch).await
    }

    async fn set_active(&self, node: &Node, user: &str, is_active: bool) -> Response {
        self.replace(node, &format!("/Users/{user}"), "active", is_active.into()).await
    }

    async fn manage(&self, node: &Node, method: Method, path: &str, body: Value) -> Response {
        node.manage(method, &format!("/organizations/{}{path}", self.organization), body).await
    }

    async fn set_role(&self, node: &Node, user: &str, role: &str) {
        let path = format!("/members/{user}/role");
        self.manage(node, Method::POST, &path, json!({ "role": role })).await.expect_ok(200);
    }

    /// Checks [`ADMIN`] and [`CUSTOM`].
    async fn rights(&self, node: &Node, user: &str) -> [bool; 2] {
        let context = json!({ "organizationId": self.organization });
        let body = json!({ "permissions": [ADMIN, CUSTOM], "context": context });
        let checked =
            node.manage(Method::POST, &format!("/users/{user}/permissions/check"), body).await;
        let results = &checked.expect_ok(200).body["data"]["results"];
        [0, 1].map(|index| results[index]["granted"].as_bool().expect("a result"))
    }
}

fn references(users: &[String]) -> Value {
    users.iter().map(|id| json!({ "value": id })).collect()
}
