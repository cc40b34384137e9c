//! An operator loses a disk to a thief, and follows `docs/guides/stolen-disk.md` to a new cluster.

use std::path::Path;
use std::process::Command;

use janua_base::encryption::Key;
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_state::features::mfa::{Factors, Totp};
use janua_state::frame::view::View;
use janua_state::identity::audit::{AuditKey, SignedHead};
use janua_state::identity::tenants::{SigningKey, Tenant};
use janua_storage::cluster_key;
use janua_storage::secret_file::WrappingKeys;
use janua_tests::administrators::Administrator;
use janua_tests::command::{Backup, Janua};
use janua_tests::oauth_client::part;
use janua_tests::restored_tenant::{Customer, expect_valid_audit_log};
use janua_tests::{Node, audit, program};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use reqwest::Method;
use serde_json::json;

/// The keys and secrets of the tenant `default` in the data directory of a stopped node.
struct Disk {
    cluster_key: Key,
    tenant: Tenant,
    key: Key,
    signing_key: SigningKey,
    factors: Vec<Factors>,
    head: SignedHead,
}

impl Disk {
    async fn read(node: &Node) -> Self {
        let shards = audit::open(&node.data_dir()).await;
        let records = shards.of(TenantNumber::DEFAULT).read().await.expect("the records");
        let cluster_key =
            cluster_key::open(&node.data_dir(), &WrappingKeys::default()).expect("a key");
        let view = View::new(&records, TenantNumber::DEFAULT);
        let tenant = view.tenant().expect("no fault").expect("a tenant");
        let key = Tenant::decrypt_key(&cluster_key, &tenant.key).expect("a key");
        let signing_key =
            view.get::<SigningKey>(tenant.signing_key).expect("no fault").expect("a signing key");
        let factors = view.list(()).expect("no fault");
        let head = view.audit_head().expect("no fault");
        let head = AuditKey::derive(&key).expect("a key").sign(
            &view,
            &tenant.id,
            head,
            Timestamp::default(),
        );
        drop(records);
        shards.close().await;
        Self { cluster_key, tenant, key, signing_key, factors, head: head.expect("a head") }
    }

    /// Signs the claims of a token again.
    fn forge(&self, token: &str, kid: &str) -> String {
        let private = self.key.decrypt(b"signing key", &self.signing_key.private).expect("a key");
        let mut header = Header::new(Algorithm::ES256);
        header.kid = Some(kid.into());
        jsonwebtoken::encode(&header, &part(token, 1), &EncodingKey::from_ec_der(&private))
            .expect("a token")
    }

    /// The number of authenticator seeds that a key decrypts.
    fn seeds_readable_with(&self, key: &Key) -> usize {
        let apps = self.factors.iter().filter_map(|factors| factors.totp.as_ref());
        apps.filter(|app| key.decrypt(Totp::SEED_CONTEXT, &app.seed).is_ok()).count()
    }
}

/// Runs the block of the guide that contains `words` beside the backup. Returns its output if it succeeds.
fn follow(words: &str, node: &Node, backup: &Backup) -> Result<String, String> {
    let guide = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/guides/stolen-disk.md");
    let guide = std::fs::read_to_string(guide).expect("the guide");
    let mut blocks = guide.split("```").filter_map(|block| block.strip_prefix("sh\n"));
    let block = blocks.find(|block| block.contains(words)).expect(words);
    let output = Command::new("sh")
        .args(["-ec", &format!("janua() {{ \"$PROGRAM\" \"$@\"; }}\n{block}")])
        .current_dir(backup.file.parent().expect("a directory"))
        .env("PROGRAM", program::janua())
        .env("JANUA_URL", node.api.base())
        .env("JANUA_OPERATOR_TOKEN", node.keys().operator)
        .env("JANUA_RECOVERY_KEY", &backup.key)
        .output()
        .expect("a shell");
    let text = String::from_utf8([output.stdout, output.stderr].concat()).expect("text");
    if output.status.success() { Ok(text) } else { Err(text) }
}

async fn audit_key(node: &Node) -> String {
    let keys = node.api.get("/.well-known/audit-keys.json").await.body["keys"].take();
    assert_eq!(keys.as_array().map(Vec::len), Some(1));
    keys[0]["x"].as_str().expect("a key").into()
}

#[tokio::test]
async fn a_stolen_disk_opens_nothing_in_the_new_cluster() {
    let start = || Node::with("cluster.shards", 1).start();
    let (old, new) = tokio::join!(start(), start());
    old.create_tenant("acme").await;
    let mut customer = Customer::of(&old.api).await;
    let mut of_acme = Customer::of(&old.api.for_tenant("acme")).await;
    let mut administrator = Administrator::with_role(&old, "admin").await;
    let backup = Backup::of(&old, old.directory()).await;
    let old_key = audit_key(&old).await;
    follow("> backup.sha256", &old, &backup).unwrap();

    // The thief reads everything, and signs tokens, audit heads and backups.
    old.stop().await;
    let stolen = Disk::read(&old).await;
    old.restart().await;
    let forged = stolen.forge(&customer.user.session.access_token, &stolen.signing_key.kid);
    old.api.me(&forged).await.expect_ok(200);
    assert!(stolen.head.is_signed_by(&old_key) && stolen.seeds_readable_with(&stolen.key) == 1);
    let genuine = old.directory().join("genuine");
    std::fs::rename(&backup.file, &genuine).unwrap();
    Janua::command(["backup"]).and(&backup.file).against(&old).run().await.expect_success();
    follow("sha256sum --check", &new, &backup).unwrap_err();
    std::fs::rename(genuine, &backup.file).unwrap();

    follow("tenant sign-out", &old, &backup).unwrap();
    old.api.me(&forged).await.expect_http(401);
    follow("sha256sum --check", &new, &backup).unwrap();
    let report = follow("--new-key", &new, &backup).unwrap();
    assert!(report.contains("authenticator seeds: 1"), "{report}");
    follow("janua admin", &new, &backup).unwrap();
    follow("tenant resume", &new, &backup).unwrap();

    customer.expect_logins(&new.api).await;
    of_acme.expect_logins(&new.api.for_tenant("acme")).await;
    expect_valid_audit_log(&new, "default").await;
    expect_valid_audit_log(&new, "acme").await;
    let new_key = audit_key(&new).await;
    let query = json!({ "eventType": "tenant.restored" });
    let event = new.manage(Method::POST, "/audit/events", query).await.expect_ok(200).text;
    assert!(event.contains(&old_key) && event.contains(&new_key), "{event}");
    assert!(!stolen.head.is_signed_by(&new_key));
    administrator.switch_to(&new.api);
    administrator.me().await.expect_http(401);

    let newcomer = new.register("newcomer").await;
    let token = &newcomer.session.access_token;
    let header = part(token, 0);
    for kid in [stolen.signing_key.kid.as_str(), header["kid"].as_str().unwrap()] {
        new.api.me(&stolen.forge(token, kid)).await.expect_http(401);
    }
    newcomer.enrol_app().await;
    new.stop().await;
    let clean = Disk::read(&new).await;
    assert!(Tenant::decrypt_key(&stolen.cluster_key, &clean.tenant.key).is_err());
    assert_eq!([&stolen.key, &clean.key].map(|key| clean.seeds_readable_with(key)), [0, 2]);
}
