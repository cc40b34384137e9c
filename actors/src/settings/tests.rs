//! Tests of the tenant settings.

use janua_state::frame::command::Rejection;
use serde_json::json;

use super::secrets::replace_secrets;
use super::*;

#[test]
fn a_patch_changes_what_it_names() {
    let changed = Settings::default()
        .merged(&json!({ "tokens": { "accessTtl": 60 }, "allowedOrigins": ["https://a.example"] }))
        .expect("a good patch");
    assert_eq!((changed.tokens.access_ttl, changed.tokens.session_ttl), (60, 604_800));
    assert_eq!(changed.allowed_origins, ["https://a.example"]);
}

#[test]
fn secrets_are_encrypted_and_never_serialized() {
    let mut patch = json!({
        "oauth": { "google": { "clientId": "a", "clientSecret": "hush" } },
        "sms": { "secret": "hush" },
    });
    replace_secrets(&mut patch, |text| Ok(format!("encrypted {}", text.len()))).expect("encrypted");
    let settings = Settings::default().merged(&patch).expect("a good patch");
    assert_eq!(settings.oauth["google"].client_secret.as_deref(), Some("encrypted 4"));
    assert_eq!(settings.sms.secret.as_deref(), Some("encrypted 4"));
    let shown = serde_json::to_string(&settings).expect("JSON");
    assert!(!shown.contains("ecret") && !shown.contains("hush"), "{shown}");
}

#[test]
fn an_error_names_the_invalid_setting_without_its_value() {
    for (patch, field, message) in [
        (json!({ "colour": "red" }), "settings.colour", "is not known"),
        (json!({ "sms": { "colour": 5150 } }), "settings.sms.colour", "is not known"),
        (json!({ "sms": { "secret": 5150 } }), "settings.sms.secret", "expected a string"),
        (
            json!({ "tokens": { "accessTtl": "5150" } }),
            "settings.tokens.accessTtl",
            "expected a whole number",
        ),
        (
            json!({ "oauth": { "google": { "enabled": 5150 } } }),
            "settings.oauth.google.enabled",
            "expected true or false",
        ),
        (
            json!({ "registration": "5150" }),
            "settings.registration",
            "expected one of `open`, `approval`, `invite`, `closed`",
        ),
    ] {
        let refused = Settings::default().merged(&patch);
        assert_eq!(refused, Err(RequestError::field(field, message)), "{patch}");
    }
}

#[test]
fn unknown_keys_and_invalid_values_are_rejected() {
    for patch in [
        json!({ "colour": "red" }),
        json!({ "tokens": { "accessTtl": 1 } }),
        json!({ "tokens": { "signingAlgorithm": "none" } }),
        json!({ "registration": "maybe" }),
        json!({ "allowedOrigins": ["https://a.example/"] }),
        json!({ "redirectUrls": ["http://a.example/back"] }),
        json!({ "redirectUrls": ["javascript:alert(1)"] }),
        json!({ "branding": { "logoUrl": "http://a.example/logo.svg" } }),
        json!({ "branding": { "logoUrl": "javascript:alert(1)" } }),
        json!({ "branding": { "darkLogoUrl": "http://a.example/logo.svg" } }),
        json!({ "branding": { "faviconUrl": "data:image/png,x" } }),
        json!({ "branding": { "termsUrl": "javascript://a.example/%0aalert(1)" } }),
        json!({ "branding": { "privacyUrl": "/privacy" } }),
        json!({ "branding": { "stylesheetUrl": "http://a.example/look.css" } }),
        json!({ "branding": { "stylesheetUrl": "https://my_cdn.example/look.css" } }),
        json!({ "branding": { "stylesheetUrl": "data:text/css,a{}" } }),
        json!({ "branding": { "stylesheetUrl": "https://*.example/look.css" } }),
        json!({ "branding": { "stylesheetUrl": "https://a.example;script-src/look.css" } }),
        json!({ "branding": { "stylesheetUrl": "https://ann:secret@a.example/look.css" } }),
        json!({ "branding": { "upgradeUrl": "javascript:alert(1)" } }),
        json!({ "organizations": { "maxMembers": 0 } }),
        json!({ "applicationUrl": "app.example.com" }),
        json!({ "oauth": { "acme": { "clientId": "a", "issuer": "javascript://a.example" } } }),
        json!({ "branding": { "primaryColor": "red" } }),
        json!({ "branding": { "primaryColor": "#12345é" } }),
        json!([]),
    ] {
        let refused = Settings::default().merged(&patch);
        assert!(
            matches!(refused, Err(RequestError::Rejected(Rejection::InvalidInput, _))),
            "{patch} gave {refused:?}"
        );
    }
}

#[test]
fn each_bound_applies_to_a_setting() {
    for (section, name, min, max) in Settings::bounds() {
        let refused = Settings::default().merged(&json!({ section: { name: max + 1 } }));
        let rule = format!("must be from {min} to {max}");
        assert_eq!(refused, Err(RequestError::field(&format!("settings.{section}.{name}"), rule)));
    }
}

#[test]
fn no_tenant_can_disable_the_lockout_of_codes() {
    let of = |attempts: u32, window: u64, duration: u64| {
        let mut settings = Settings::default();
        (settings.lockout.attempts, settings.lockout.window) = (attempts, window);
        settings.lockout.duration = duration;
        settings.second_factor_policy()
    };
    let shipped = Settings::default();
    assert_eq!(shipped.second_factor_policy(), shipped.lockout_policy());
    for policy in [of(0, 900, 900), of(1000, 1, 1), of(5, 1, 1), of(100, 1, 86_400)] {
        let day = 24 * 3600;
        let closed = policy.duration.as_secs();
        let within = policy.window.as_secs();
        assert!((1..=500).contains(&policy.attempts), "{policy:?}");
        assert!(u64::from(policy.attempts) * day <= 500 * closed.min(within), "{policy:?}");
    }
}
