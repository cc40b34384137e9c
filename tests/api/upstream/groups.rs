//! The `groupMapping` of a tenant's provider.

use super::*;

#[tokio::test]
async fn each_login_updates_the_mapped_groups_and_no_others() {
    let (node, issuer) = scene().await;
    let create = async |name: &str| {
        node.manage(Method::POST, "/groups", json!({ "name": name })).await.text_of("id")
    };
    let manual = create("manual").await;
    let mapped = create("mapped").await;
    let settings = |id: &str| {
        let mapping = ["dev", "ops"].map(|group| json!({ "group": group, "groupId": id }));
        let provider =
            json!({ "enabled": true, "groupsClaim": "realm.teams", "groupMapping": mapping });
        json!({ "oauth": { "acme": provider } })
    };
    for unknown in ["mapped", "grp_01jhmz5ajs9p9tbgc0n4d5x9xq"] {
        node.try_configure(settings(unknown)).await.expect_error(400, "validation_error");
    }
    node.configure(settings(&mapped)).await;
    let user = session_of(&node, &issuer, &alice()).await.me().await.text_of("id");
    node.manage(Method::PUT, &format!("/groups/{manual}/members/{user}"), Value::Null)
        .await
        .expect_ok(200);
    let teams = |names: Value| json!({ "realm": { "teams": names } });
    let unverified = json!({ "sub": "eve", "email": "eve@example.com", "email_verified": false });
    for (claims, expected) in [
        (teams(json!(["dev"])), 1),
        (teams(json!(["mapped"])), 0),
        (teams(json!("ops")), 1),
        (json!({ "groups": ["dev"] }), 0),
        (changed(&unverified, teams(json!(["dev"]))), 0),
    ] {
        session_of(&node, &issuer, &changed(&alice(), claims.clone())).await;
        for (id, count) in [(&manual, 1), (&mapped, expected)] {
            let group = node.manage(Method::GET, &format!("/groups/{id}"), Value::Null).await;
            assert_eq!(group.data()["memberCount"], count, "{claims}");
        }
    }
    node.manage(Method::DELETE, &format!("/groups/{mapped}"), Value::Null).await.expect_ok(200);
    node.configure(settings(&mapped)).await;
    session_of(&node, &issuer, &changed(&alice(), teams(json!(["dev"])))).await;
}

#[tokio::test]
async fn a_link_by_address_does_not_end_the_demand_for_a_passkey() {
    let (node, issuer) = scene().await;
    let user = node.register_verified("ann").await;
    user.session.register_passkey().await;
    let id = node.manage(Method::POST, "/groups", json!({ "name": "IT" })).await.text_of("id");
    let membership = format!("/groups/{id}/members/{}", user.id);
    node.manage(Method::PUT, &membership, Value::Null).await.expect_ok(200);
    let mapping = json!([{ "group": "it", "groupId": id }]);
    let acme = json!({ "enabled": true, "groupsClaim": "teams", "groupMapping": mapping });
    node.configure(json!({ "login": { "mfaGroupIds": [id] }, "oauth": { "acme": acme } })).await;

    let mut claims = json!({ "sub": "ann-1", "email": user.email, "email_verified": true });
    assert_eq!(sign_in(&node, &issuer, &claims).await.expect_ok(200).data()["requiresMfa"], true);
    claims["teams"] = json!(["it"]);
    assert_eq!(sign_in(&node, &issuer, &claims).await.expect_ok(200).data()["requiresMfa"], true);
}
