//! Logins and runs against OpenLDAP's slapd. `tests/long/directories` does the same with Samba.

use janua_tests::Session;
use janua_tests::ldap::{self, BIND_DN, BIND_PASSWORD, PASSWORD, Slapd, group_dn, user_dn};
use reqwest::Method;
use serde_json::{Value, json};

use super::runs::{groups, summary};

#[tokio::test]
#[ignore = "needs slapd"]
async fn slapd_is_followed_through_changes_and_failures() {
    let node = ldap::start_node().await;
    let slapd = Slapd::start().await;
    ["ada", "bob", "eve"].into_iter().for_each(|name| slapd.add_user(name));
    slapd.add_group("inner", &[user_dn("ada"), group_dn("outer")]);
    slapd.add_group("outer", &[user_dn("bob"), group_dn("inner")]);
    slapd.add_group("all", &[user_dn("eve"), group_dn("outer")]);
    let mut body = slapd.connection();
    body["users"]["filter"] = json!("(&(mail=*@c*example)(ou:dn:=people)(!(title=has left)))");
    let id = ldap::connect(&node, body).await;
    let run = async || summary(&ldap::synchronize(&node, &id).await);
    let nested = json!({ "inner": 2, "outer": 2, "all": 3 });
    assert_eq!(groups(&node).await, nested);
    let ada = ldap::log_in(&node, "ada").await.expect_ok(200).text_of("user.id");
    assert_eq!(groups(&node).await, nested, "a login finds the same groups");

    slapd.remove(&group_dn("outer"));
    slapd.modify(&format!(
        "dn: {}\nchangetype: modify\nadd: title\ntitle: has left",
        user_dn("bob")
    ));
    assert_eq!(run().await, "succeeded 0 0 1");
    assert_eq!(groups(&node).await, json!({ "inner": 1, "outer": 0, "all": 1 }));
    slapd.modify(&format!(
        "dn: {}\nchangetype: modrdn\nnewrdn: uid=king\ndeleteoldrdn: 1",
        user_dn("ada")
    ));
    slapd.add_user("joe");
    assert_eq!(run().await, "succeeded 1 1 0");
    assert_eq!(ldap::log_in(&node, "king").await.expect_ok(200).text_of("user.id"), ada);

    slapd.process.signal("STOP");
    assert_eq!(run().await, "failed 0 0 0");
    slapd.process.signal("CONT");

    // The unspecified address reaches this machine, and is no loopback address. It therefore needs StartTLS.
    let start_tls = format!("ldap://0.0.0.0:{}", slapd.port);
    let tls = format!("ldaps://localhost:{}", slapd.tls_port);
    let trusted = Some(&slapd.certificate);
    let service = (BIND_DN, BIND_PASSWORD);
    let eve = user_dn("eve");
    for (url, authority, (dn, password), error) in [
        (&start_tls, trusted, service, "null"),
        (&tls, trusted, service, "null"),
        (&start_tls, None, service, "caCertificate"),
        (&tls, trusted, (eve.as_str(), PASSWORD), "code 4 "),
    ] {
        let change = json!({ "urls": ["ldap://127.0.0.1:1", url], "caCertificate": authority, "bindDn": dn, "bindPassword": password });
        node.manage(Method::PATCH, &format!("/ldap-connections/{id}"), change).await.expect_ok(200);
        let run = ldap::synchronize(&node, &id).await;
        assert!(run["error"].to_string().contains(error) && run["suspended"] == 0, "{url}: {run}");
    }
    assert_eq!(node.manage(Method::GET, "/users", Value::Null).await.data()["totalCount"], 4);
}

#[tokio::test]
#[ignore = "needs slapd"]
async fn a_run_and_a_login_read_each_kind_of_member_and_groups_outside_the_base() {
    let node = ldap::start_node().await;
    let slapd = Slapd::start().await;
    ["ada", "bob"].into_iter().for_each(|name| slapd.add_user(name));
    let ada = user_dn("ada");
    let outside = "cn=team,dc=corp,dc=example";
    for (dn, fields) in [
        (group_dn("unique"), format!("groupOfUniqueNames\nuniqueMember: {ada}")),
        (group_dn("posix"), "posixGroup\ngidNumber: 7\nmemberUid: ada".into()),
        (outside.into(), format!("groupOfNames\nmember: {}", group_dn("posix"))),
        (group_dn("outer"), format!("groupOfNames\nmember: {outside}")),
    ] {
        slapd.modify(&format!("dn: {dn}\nobjectClass: {fields}"));
    }
    // A user who adds a value to his own entry joins no group.
    slapd.modify(&format!("dn: {}\nchangetype: modify\nadd: uid\nuid: ada", user_dn("bob")));
    let mut body = slapd.connection();
    body["attributes"] = json!({ "username": "cn", "appMetadata": { "names": "givenName" } });
    ldap::connect(&node, body).await;
    let expected = json!({ "unique": 1, "posix": 1, "outer": 1 });
    assert_eq!(groups(&node).await, expected);
    for name in ["ada", "bob"] {
        let id = ldap::log_in(&node, name).await.expect_ok(200).text_of("user.id");
        let user = node.manage(Method::GET, &format!("/users/{id}"), Value::Null).await;
        assert_eq!(user.data()["appMetadata"], json!({ "names": [name] }));
    }
    assert_eq!(groups(&node).await, expected, "a login finds the same groups");
}

#[tokio::test]
#[ignore = "needs slapd"]
async fn a_run_and_a_login_find_the_same_dynamic_groups() {
    let node = ldap::start_node().await;
    let slapd = Slapd::start().await;
    ["ada", "bob"].into_iter().for_each(|name| slapd.add_user(name));
    let set_title = |name: &str, title: &str| {
        let dn = user_dn(name);
        slapd.modify(&format!("dn: {dn}\nchangetype: modify\nreplace: title\ntitle: {title}"));
    };
    set_title("ada", "pilot");
    let outside = "cn=crew,dc=corp,dc=example";
    let url = "ldap:///dc=corp,dc=example??sub?(title=pilot)";
    for dn in [group_dn("pilots"), outside.into()] {
        slapd.modify(&format!("dn: {dn}\nobjectClass: groupOfURLs\nmemberURL: {url}"));
    }
    slapd.add_group("staff", &[outside]);
    let mut body = slapd.connection();
    body["groups"]["filter"] = json!("(|(objectClass=groupOfNames)(objectClass=groupOfURLs))");
    ldap::connect(&node, body).await;
    assert_eq!(groups(&node).await, json!({ "pilots": 1, "staff": 1 }));
    for (name, title, count) in
        [("ada", "pilot", 1), ("bob", "cook", 1), ("bob", "pilot", 2), ("ada", "cook", 1)]
    {
        set_title(name, title);
        ldap::log_in(&node, name).await.expect_ok(200);
        assert_eq!(groups(&node).await, json!({ "pilots": count, "staff": count }), "{name}");
    }
}

#[tokio::test]
#[ignore = "needs slapd"]
async fn the_uid_of_a_colleague_joins_no_group_and_costs_the_colleague_none() {
    let node = ldap::start_node().await;
    let slapd = Slapd::start().await;
    let dn = |name: &str| user_dn(name).replace("uid=", "cn=");
    for (name, uids) in [("ada", "ada"), ("eve", "eve"), ("joe", "joe"), ("kim", "k\nuid: kim")] {
        slapd.modify(&format!(
            "dn: {}\nobjectClass: inetOrgPerson\nsn: Example\nuid: {uids}\n\
             mail: {name}@corp.example\nuserPassword: {PASSWORD}",
            dn(name)
        ));
    }
    slapd.add_user("bob");
    let members = ["ada", "bob", "joe", "kim", "king"].join("\nmemberUid: ");
    let posix = group_dn("posix");
    slapd.modify(&format!(
        "dn: {posix}\nobjectClass: posixGroup\ngidNumber: 7\nmemberUid: {members}"
    ));
    slapd.add_group("outer", &[posix]);
    slapd.add_group("own", &[dn("eve")]);
    let id = ldap::connect(&node, slapd.connection()).await;
    slapd.remove(&dn("joe"));
    ldap::synchronize(&node, &id).await;

    let set_uid = |name: &str, uid: &str| {
        slapd.modify(&format!("dn: {}\nchangetype: modify\nreplace: uid\nuid: {uid}", dn(name)));
    };
    let count_after_login = async |name: &str| {
        let login = node.api.login(&format!("{name}@corp.example"), PASSWORD).await;
        let path = format!("/users/{}/groups", login.expect_ok(200).text_of("user.id"));
        node.manage(Method::GET, &path, Value::Null).await.data()["groups"]
            .as_array()
            .unwrap()
            .len()
    };
    let before = groups(&node).await;
    for (uid, honest) in [("ada", "ada"), ("bob", "bob"), ("joe", "ada"), ("kim", "ada")] {
        set_uid("eve", uid);
        assert_eq!(
            (count_after_login("eve").await, count_after_login(honest).await),
            (1, 2),
            "{uid}"
        );
        let run = ldap::synchronize(&node, &id).await;
        assert!(run["problems"].to_string().contains("uid_taken"), "{run}");
        assert_eq!(groups(&node).await, before, "{uid}");
    }
    set_uid("eve", "king");
    assert_eq!(count_after_login("eve").await, 3, "a renamed user joins the groups of a free uid");
}

#[tokio::test]
#[ignore = "needs slapd"]
async fn ppolicy_ends_the_sessions_of_a_locked_or_expired_entry_and_of_a_replaced_password() {
    let node = ldap::start_node().await;
    let slapd = Slapd::start().await;
    let changes = [
        ("ada", "pwdAccountLockedTime", "000001010000Z", "succeeded 0 0 1"),
        ("bob", "pwdEndTime", "20200101000000Z", "succeeded 0 0 1"),
        ("eve", "userPassword", "Another-river-59!", "succeeded 0 1 0"),
        // A stranger can cause this lock with wrong passwords.
        ("joe", "pwdAccountLockedTime", "20200101000000Z", "succeeded 0 0 0"),
    ];
    for (name, ..) in changes {
        slapd.add_user(name);
    }
    let id = ldap::connect(&node, slapd.connection()).await;
    for (name, attribute, value, expected) in changes {
        let session = Session::of(&node.api, ldap::log_in(&node, name).await.expect_ok(200).data());
        let dn = user_dn(name);
        slapd.modify(&format!(
            "dn: {dn}\nchangetype: modify\nreplace: {attribute}\n{attribute}: {value}"
        ));
        assert_eq!(summary(&ldap::synchronize(&node, &id).await), expected, "{name}");
        assert_eq!(session.get("/users/me").await.status == 200, name == "joe", "{name}");
    }
}
