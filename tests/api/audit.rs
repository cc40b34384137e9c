//! The audit log: verification, proofs, and exports that verify offline.

use std::path::Path;
use std::process::{Command, Output};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ct_merkle::{ConsistencyProof, InclusionProof, RootHash};
use janua_state::identity::audit::SignedHead;
use janua_tests::node::answer;
use janua_tests::program::janua;
use janua_tests::response::has_exactly;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};
use sha2::Sha256;

async fn get(node: &Node, path: &str) -> Response {
    answer(node.server(Method::GET, path)).await
}

fn verify(file: &Path, more: &[&str]) -> Output {
    let mut command = Command::new(janua());
    command.args(["audit", "verify"]).arg(file).args(more);
    command.output().expect("the program runs")
}

#[tokio::test]
async fn an_export_verifies_offline_until_it_is_changed() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    alice.guess("Wrong-river-11!").await.expect_error(401, "invalid_credentials");
    let verified = get(&node, "/audit/verify").await.expect_ok(200);
    has_exactly(verified.data(), &["valid", "checked", "firstInvalid", "head"]);
    assert_eq!(
        (&verified.data()["valid"], &verified.data()["firstInvalid"]),
        (&json!(true), &Value::Null)
    );
    let export = get(&node, "/audit/export").await;
    assert_eq!(export.header("content-type"), "application/x-ndjson");
    let lines: Vec<_> = export.text.lines().collect();
    assert_eq!(lines.len() as u64, verified.data()["checked"].as_u64().expect("a number") + 2);

    let file = node.directory().join("export");
    let keys = node.directory().join("keys");
    std::fs::write(&file, &export.text).expect("a file");
    std::fs::write(&keys, node.api.get("/.well-known/audit-keys.json").await.text).expect("a file");
    let report = verify(&file, &["--json", "--keys", keys.to_str().expect("a path")]);
    assert!(report.status.success(), "{report:?}");
    let report: Value = serde_json::from_slice(&report.stdout).expect("JSON");
    assert_eq!((&report["valid"], &report["checked"]), (&json!(true), &verified.data()["checked"]));
    assert_eq!(report["head"]["hash"], verified.data()["head"]["hash"]);

    let changed = export.text.replacen("user.created", "user.deleted", 1);
    let cut = lines[..lines.len() - 1].join("\n") + "\n";
    let other_key = export.text.clone();
    for (text, problem) in
        [(changed, "does not match its hash"), (cut, "the end of the export is missing")]
    {
        std::fs::write(&file, text).expect("a file");
        let report = verify(&file, &["--keys", keys.to_str().expect("a path")]);
        assert_eq!(report.status.code(), Some(1));
        let errors = String::from_utf8_lossy(&report.stderr).into_owned();
        assert!(errors.contains(problem), "{errors}");
    }
    std::fs::write(&file, other_key).expect("a file");
    let unauthenticated = verify(&file, &[]);
    assert!(!unauthenticated.status.success() && unauthenticated.stdout.is_empty());
    std::fs::write(&keys, r#"{"keys":[{"x":"another"}]}"#).expect("a file");
    let report = verify(&file, &["--keys", keys.to_str().expect("a path")]);
    assert_eq!(report.status.code(), Some(1), "{report:?}");
    let mistaken = verify(&file, &["--keys", file.to_str().expect("a path")]);
    assert!(String::from_utf8_lossy(&mistaken.stderr).contains("--keys"), "{mistaken:?}");
}

fn bytes(value: &Value) -> [u8; 32] {
    let text = value.as_str().expect("text");
    let bytes =
        URL_SAFE_NO_PAD.decode(text.strip_prefix("h1:").unwrap_or(text)).expect("base64url");
    bytes.try_into().expect("a hash")
}

fn hashes(value: &Value) -> Vec<u8> {
    value.as_array().expect("hashes").iter().flat_map(bytes).collect()
}

fn root(hash: &Value, size: &Value) -> RootHash<Sha256> {
    RootHash::new(bytes(hash).into(), size.as_u64().expect("a size"))
}

#[tokio::test]
async fn heads_are_signed_and_proofs_follow_rfc_9162() {
    let node = Node::start().await;
    node.register("alice").await;
    let earlier = get(&node, "/audit/head").await.expect_ok(200).data().clone();
    let keys = node.api.get("/.well-known/audit-keys.json").await.body;
    let head: SignedHead = serde_json::from_value(earlier.clone()).expect("a head");
    let key = keys["keys"][0]["x"].as_str().expect("a key");
    assert!(head.is_signed_by(key));
    assert!(!SignedHead { sequence: head.sequence + 1, ..head }.is_signed_by(key));

    node.register("bob").await;
    let events =
        answer(node.server(Method::POST, "/audit/events").json(&json!({ "limit": 3 }))).await;
    for event in events.data()["events"].as_array().expect("events") {
        let path = format!("/audit/proof?event={}", event["id"].as_str().expect("an id"));
        let proof = get(&node, &path).await.expect_ok(200).data().clone();
        assert_eq!(proof["hashChain"], event["hashChain"]);
        let root = root(&proof["head"]["rootHash"], &proof["treeSize"]);
        let path = InclusionProof::from_bytes(hashes(&proof["hashes"]));
        let index = proof["leafIndex"].as_u64().expect("an index");
        root.verify_inclusion(&bytes(&event["hashChain"]), index, &path).expect("a valid proof");
    }
    let proof = get(&node, &format!("/audit/consistency?from={}", earlier["sequence"])).await;
    let proof = proof.expect_ok(200).data().clone();
    assert_eq!(proof["fromRootHash"], earlier["rootHash"]);
    let old = root(&earlier["rootHash"], &proof["from"]);
    let new = root(&proof["toRootHash"], &proof["to"]);
    let path = ConsistencyProof::try_from_bytes(hashes(&proof["hashes"])).expect("hashes");
    new.verify_consistency(&old, &path).expect("a valid proof");
    get(&node, "/audit/consistency?from=0").await.expect_error(400, "validation_error");
    get(&node, "/audit/proof?event=evt_1").await.expect_error(404, "resource_not_found");
}
