//! The provider's certificates: trust, roll-over and expiry.

use std::time::Duration;

use janua_tests::saml::{Provider, SigningKey};
use janua_tests::wait;
use serde_json::json;

use super::{ALICE, Scene, each, expect_error, prepare};

const HOUR: Duration = Duration::from_secs(3600);

/// Restarts the node at a later time. A running node would not accept the jump of its clock.
async fn restart_after(scene: &Scene, time: Duration) {
    scene.node.kill_9();
    scene.node.faults().set_clock_ahead(time);
    scene.node.restart().await;
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn only_signing_certificates_of_the_provider_are_trusted_even_if_expired() {
    let scene = Scene::start().await;
    let provider = &scene.provider;
    let expired = SigningKey::expiring_in(-1);
    let encrypting = SigningKey::generate();
    let foreign = SigningKey::generate();
    let xml = provider.metadata_with(&[
        expired.descriptor(Some("signing")),
        provider.key.descriptor(None),
        encrypting.descriptor(Some("encryption")),
    ]);
    let role = format!("<RoleDescriptor>{}</RoleDescriptor>", foreign.descriptor(Some("signing")));
    let xml = xml.replace("<IDPSSODescriptor", &format!("{role}<IDPSSODescriptor"));
    let shown = scene.change(json!({ "metadataXml": xml })).await;
    assert_eq!(each(&shown["certificates"], "fingerprint").len(), 2);
    assert_eq!(shown["warnings"], json!([]), "the latest certificate counts");
    for (key, is_trusted) in
        [(&expired, true), (&provider.key, true), (&encrypting, false), (&foreign, false)]
    {
        assert_eq!(scene.sign_in_with(key, scene.assertion(ALICE)).await.is_ok(), is_trusted);
    }
    assert_eq!(provider.metadata_reads(), 1, "the pasted metadata has replaced the URL");
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn an_unknown_key_causes_at_most_four_reads_of_the_metadata_in_a_minute() {
    let scene = Scene::start().await;
    let provider = &scene.provider;
    let next = SigningKey::generate();
    scene.sign_in(scene.assertion(ALICE)).await.unwrap();
    assert_eq!(provider.metadata_reads(), 1);
    provider.publish(Some(provider.metadata_with(&[next.descriptor(None)])));
    scene.sign_in_with(&next, scene.assertion(ALICE)).await.unwrap();
    assert_eq!(each(&scene.shown().await["certificates"], "fingerprint"), [next.fingerprint()]);
    for _ in 0..6 {
        expect_error(scene.sign_in(scene.assertion(ALICE)).await, "invalid_credentials");
    }
    assert_eq!(provider.metadata_reads(), 1 + 4);
    scene.sign_in_with(&next, scene.assertion(ALICE)).await.unwrap();
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn the_stored_values_remain_while_the_metadata_is_unavailable_or_foreign() {
    let scene = Scene::start().await;
    let provider = &scene.provider;
    let next = SigningKey::generate();
    let rolled_over = provider.metadata_with(&[next.descriptor(None)]);
    let foreign = rolled_over.replace(&provider.entity_id(), "https://other.example");
    for published in [None, Some(foreign)] {
        provider.publish(published);
        let rejected = scene.sign_in_with(&next, scene.assertion(ALICE)).await;
        expect_error(rejected, "invalid_credentials");
        let shown = scene.shown().await;
        assert_eq!(each(&shown["warnings"], "code"), ["metadata_unavailable"]);
        assert_ne!(each(&shown["warnings"], "message"), [""]);
        for stored in ["idpEntityId", "ssoUrl", "certificates"] {
            assert_eq!(shown[stored], scene.connection.0[stored]);
        }
        scene.sign_in(scene.assertion(ALICE)).await.unwrap();
    }
    provider.publish(Some(rolled_over));
    scene.sign_in_with(&next, scene.assertion(ALICE)).await.unwrap();
    assert_eq!(scene.shown().await["warnings"], json!([]));
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn the_metadata_is_read_again_after_six_hours() {
    let scene = Scene::with(prepare().with_fault_injection(), Provider::start().await).await;
    let provider = &scene.provider;
    let next = SigningKey::generate();
    provider.publish(Some(provider.metadata_with(&[next.descriptor(None)])));
    restart_after(&scene, 6 * HOUR).await;
    wait::until("the connection has the new certificate", async || {
        let shown = scene.shown().await;
        (each(&shown["certificates"], "fingerprint") == [next.fingerprint()]).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn the_owners_are_warned_30_and_7_days_before_the_last_certificate_ends() {
    let provider = Provider::with_key(SigningKey::expiring_in(40)).await;
    let scene = Scene::with(prepare().with_fault_injection(), provider).await;
    scene.change(json!({ "metadataXml": scene.provider.metadata() })).await;
    assert_eq!(scene.shown().await["warnings"], json!([]));
    let notices = async || {
        let listed = scene.read("/events?types=organization.connection_expiring").await;
        each(&listed["events"], "type").len()
    };
    for (days, warning, expected) in [
        (11, "certificate_expiring", 1),
        (12, "certificate_expiring", 1),
        (34, "certificate_expiring", 2),
        (41, "certificate_expired", 2),
    ] {
        let before = notices().await;
        restart_after(&scene, days * 24 * HOUR).await;
        assert_eq!(each(&scene.shown().await["warnings"], "code"), [warning]);
        wait::until("the event exists", async || (notices().await >= expected).then_some(())).await;
        assert_eq!(notices().await, expected, "after {days} days");
        if expected > before {
            let mail = scene.node.mail_to(&scene.acme.owner.email).await;
            assert!(mail.text.contains("certificate") && mail.text.contains("acme"), "{mail:?}");
        }
    }
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn one_of_many_parallel_responses_to_a_flow_is_validated() {
    let scene = Scene::start().await;
    let login = scene.start_login().await;
    let xml = login.answered_by(scene.assertion(ALICE)).signed_by(&SigningKey::generate());
    let responses = futures::future::join_all((0..20).map(|_| login.post(&xml))).await;
    assert_eq!(responses.iter().filter(|response| response.status == 401).count(), 19);
    assert_eq!(scene.provider.metadata_reads(), 1 + 1, "each validation looks for the unknown key");
}
