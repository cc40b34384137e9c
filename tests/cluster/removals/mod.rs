//! The matrix of `docs/behaviour/removals.md`: each kind of credential after each cause, at the other three of four nodes.

mod credentials;
mod load;
mod services;

use janua_base::secret::Purpose;
use janua_tests::Node;
use janua_tests::cluster::Cluster;
use janua_tests::issuer::{Issuer, PAGE};
use janua_tests::ldap::{self, ScriptedDirectory, user_dn};
use janua_tests::program::workspace;
use reqwest::Method;
use serde_json::{Value, json};

use self::credentials::Holder;

/// The first proof needs an account whose address is not verified.
const FIRST_PROOF: &str = "first proof of the address";

/// The row of a kind of secret. A new kind does not compile without an entry here.
fn row(purpose: Purpose) -> &'static str {
    match purpose {
        Purpose::RefreshToken => "refresh token",
        Purpose::TempToken => "token of an unfinished login",
        Purpose::DeviceToken => "device token",
        Purpose::EmailToken => "link that undoes a change of the address",
        Purpose::ResetToken => "reset link",
        Purpose::MagicLink => "magic link",
        Purpose::ImpersonationLink => "impersonation link",
        Purpose::EmailChallenge => "code by email",
        Purpose::Invitation => "invitation by the user",
        Purpose::State => "callback of the provider",
        Purpose::AccessKey => "personal access key",
        Purpose::ScimToken => "SCIM token by the user",
        Purpose::Code => "one-time code of a login",
        Purpose::SetupLink => "setup link by the user",
        Purpose::ClientSecret => "client secret",
        Purpose::ClientRefreshToken => "OpenID refresh token",
        Purpose::ForwardCookie => "cookie of forward authentication",
        Purpose::ClientCode => "authorization code",
        Purpose::DeviceCode => "approved device code",
        Purpose::PushedRequest => "pushed authorization request",
        // These belong to the tenant or the cluster. A secret key stands for them.
        Purpose::SecretKey
        | Purpose::PublishableKey
        | Purpose::OperatorToken
        | Purpose::AdministratorLink => "API key",
    }
}

async fn cause(name: &str, node: &Node, holder: &Holder) {
    let Holder { user, group, organization, connection, client, .. } = holder;
    let id = &user.id;
    let off = json!({ "enabled": false });
    let (method, path, body) = match name {
        "nothing" => return,
        "user suspended" => (Method::POST, format!("/users/{id}/suspend"), Value::Null),
        "user deleted" => (Method::DELETE, format!("/users/{id}"), Value::Null),
        "removed from the group" => {
            (Method::DELETE, format!("/groups/{group}/members/{id}"), Value::Null)
        }
        "removed from the organization" => {
            (Method::DELETE, format!("{organization}/members/{id}"), Value::Null)
        }
        "removed from the LDAP directory" => return remove_entry(node, &user.email).await,
        "password reset" => {
            let body = credentials::reset_link(node, &user.email).await;
            return drop(node.api.post("/auth/password/reset", body).await.expect_ok(200));
        }
        FIRST_PROOF => {
            let body = node.magic_link(&user.email).await;
            return drop(node.api.post("/auth/magic-link/verify", body).await.expect_ok(200));
        }
        "client disabled" => {
            let workload = format!("/clients/{}", holder.workload_id());
            let shop = format!("/clients/{}", holder.shop["id"].as_str().expect("an id"));
            for path in [workload, shop] {
                node.manage(Method::PATCH, &path, off.clone()).await.expect_ok(200);
            }
            (Method::PATCH, format!("/clients/{}", client.id), off)
        }
        "connection disabled" => {
            (Method::PATCH, format!("{organization}/connections/{connection}"), off)
        }
        "LDAP connection disabled" => {
            let directory = ScriptedDirectory::start().await;
            directory.add_user("holder");
            directory.set(&ldap::user_dn("holder"), "mail", &[&user.email]);
            let mut body = directory.connection();
            body["trustEmail"] = true.into();
            (Method::PATCH, format!("/ldap-connections/{}", ldap::connect(node, body).await), off)
        }
        "provider disabled" => return node.configure(json!({ "oauth": { "acme": off } })).await,
        _ => panic!("{name} is no cause"),
    };
    node.manage(method, &path, body).await.expect_ok(200);
}

/// Lets a directory take an account, and removes its entry.
async fn remove_entry(node: &Node, email: &str) {
    let directory = ScriptedDirectory::start().await;
    directory.add_user("holder");
    directory.set(&user_dn("holder"), "mail", &[email]);
    directory.set(&user_dn("holder"), "userPassword", &[janua_tests::users::PASSWORD]);
    let mut body = directory.connection();
    body["trustEmail"] = true.into();
    let id = ldap::connect(node, body).await;
    directory.remove(&user_dn("holder"));
    assert_eq!(ldap::synchronize(node, &id).await["suspended"], 1);
    // Later logins of the test search the directory.
    std::mem::forget(directory);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn one_removal_ends_everything_that_the_published_matrix_says() {
    let page =
        std::fs::read_to_string(workspace().join("docs/behaviour/removals.md")).expect("the page");
    let lines = page.lines().filter(|line| line.starts_with("| "));
    let table: Vec<Vec<_>> =
        lines.map(|line| line.trim_matches('|').split('|').map(str::trim).collect()).collect();
    let (header, rows) = table.split_first().expect("a table");

    let issuer = Issuer::start().await;
    let base = issuer.base().to_owned();
    let setup = move || {
        Issuer::known_at(&base, "acme", Node::with("outbound.allow_private_addresses", true))
    };
    let cluster = Cluster::with_setup(4, 2, Box::new(setup)).await;
    let founder = cluster.node(1).register("founder").await;
    let mut differences = Vec::new();
    // The run without a cause shows that each credential works.
    for (column, name) in ["nothing"].iter().chain(&header[1..]).enumerate() {
        let mut nodes: Vec<_> = cluster.nodes().iter().collect();
        let node = nodes.remove(column % 4);
        node.configure(json!({ "redirectUrls": [PAGE], "oauth": null })).await;
        let holder = Holder::create(node, &issuer, &founder, column, *name != FIRST_PROOF).await;
        let credentials = holder.credentials(node, &issuer).await;
        assert_eq!(credentials.len(), rows.len());
        let removal = cause(name, node, &holder);
        let checked = load::check_during(removal, cluster.nodes(), &holder, &credentials).await;
        for ((kind, usage), node) in credentials.into_iter().zip(nodes.iter().cycle()) {
            let row = rows
                .iter()
                .find(|row| row[0] == kind)
                .unwrap_or_else(|| panic!("{kind} has no row"));
            let reason = row[column].strip_prefix("continues: ");
            assert!(
                reason.is_none_or(|reason| page.contains(&format!("- **{reason}**"))),
                "{reason:?}"
            );
            let (is_accepted, response) = usage.attempt(node, &holder).await;
            assert!(response.status < 500 && response.status != 429, "{kind}: {}", response.text);
            let continues = column == 0 || reason.is_some();
            if checked.contains(&(kind, !continues)) {
                differences.push(format!("{kind} after {name}, under a load of checks"));
            }
            if is_accepted != continues {
                differences.push(format!(
                    "{kind} after {name}: {} {:.120}",
                    response.status, response.text
                ));
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}
