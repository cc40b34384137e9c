//! Tests of ID tokens with the deviations of real providers.

use janua_base::ids::{ConnectionId, OrganizationId};
use serde_json::json;

use super::*;
use crate::upstream::{ConnectionOptions, ConnectionSettings, DeploymentProvider, TokenPolicy};

const NOW: Timestamp = Timestamp::from_unix_ms(1_736_937_000_000);
const ISSUER: &str = "https://issuer.example";

fn provider(policy: TokenPolicy) -> Provider {
    let configured = DeploymentProvider {
        client_id: "janua".into(),
        issuer: Some(ISSUER.into()),
        policy,
        ..DeploymentProvider::default()
    };
    Provider::find("acme", Some(&configured), None).expect("a provider")
}

fn built_in(name: &str, policy: TokenPolicy) -> Provider {
    let client_id = "janua".into();
    let configured = DeploymentProvider { client_id, policy, ..DeploymentProvider::default() };
    Provider::find(name, Some(&configured), None).expect("a built-in provider")
}

/// Returns valid claims with these changes; `null` removes a claim.
fn claims(changes: Value) -> Claims {
    let now = NOW.unix_seconds();
    let mut claims = json!({
        "iss": ISSUER, "aud": "janua", "sub": "1", "exp": now + 300, "iat": now, "nonce": "n",
        "email": "ann@example.com",
    });
    for (name, value) in changes.as_object().expect("an object") {
        claims[name] = value.clone();
    }
    Claims::new("acme", claims.as_object().expect("an object").clone())
}

fn check(provider: &Provider, changes: Value) -> Result<(), String> {
    let expected = ExpectedToken {
        issuer: ISSUER.into(),
        nonce: "n",
        access_token: None,
        algorithm: Algorithm::ES256,
        now: NOW,
    };
    expected.check(provider, &claims(changes))
}

fn account(provider: &Provider, changes: Value) -> Account {
    let user = Claims::default();
    person(provider, ISSUER.into(), &claims(changes), &user).expect("an account")
}

#[test]
fn unused_claims_may_have_any_form() {
    let strict = provider(TokenPolicy::default());
    for changes in [
        json!({}),
        json!({ "updated_at": "2025-01-15T10:30:00.000Z" }),
        json!({ "address": 7, "locale": { "country": "US" }, "birthdate": [], "amr": "pwd" }),
        json!({ "exp": (NOW.unix_seconds() + 300).to_string(), "iat": 1_736_937_000.25 }),
        json!({ "aud": ["janua"], "iat": null, "iss": format!("{ISSUER}/") }),
    ] {
        assert_eq!(check(&strict, changes.clone()), Ok(()), "{changes}");
    }
}

#[test]
fn an_error_names_the_claim() {
    let strict = provider(TokenPolicy::default());
    let past = NOW.unix_seconds() - 120;
    for (changes, name) in [
        (json!({ "iss": "https://evil.example" }), "iss"),
        (json!({ "aud": "other" }), "aud"),
        (json!({ "aud": null }), "aud"),
        (json!({ "exp": past }), "exp"),
        (json!({ "exp": {} }), "exp"),
        (json!({ "iat": past - 3600 }), "iat"),
        (json!({ "nonce": "other" }), "nonce"),
        (json!({ "nonce": null }), "nonce"),
    ] {
        let error = check(&strict, changes.clone()).expect_err(name);
        assert!(error.contains(name), "{changes}: {error}");
    }
}

#[test]
fn further_audiences_must_be_trusted() {
    let of_zitadel = || json!({ "aud": ["janua", "other-client", "project"], "azp": "janua" });
    let trusting = |audiences: &[&str]| {
        let trusted_audiences = audiences.iter().map(|one| (*one).into()).collect();
        provider(TokenPolicy { trusted_audiences, ..TokenPolicy::default() })
    };
    assert!(check(&trusting(&[]), of_zitadel()).is_err());
    assert!(check(&trusting(&["project"]), of_zitadel()).is_err());
    assert_eq!(check(&trusting(&["project", "other-client"]), of_zitadel()), Ok(()));
    assert_eq!(check(&trusting(&["*"]), of_zitadel()), Ok(()));
    assert!(check(&trusting(&["*"]), json!({ "aud": ["project"] })).is_err());
}

#[test]
fn a_nonce_may_be_absent_only_where_this_is_accepted() {
    let lenient = provider(TokenPolicy { require_nonce: false, ..TokenPolicy::default() });
    assert_eq!(check(&lenient, json!({ "nonce": null })), Ok(()));
    assert!(check(&lenient, json!({ "nonce": "other" })).is_err());
    let linkedin = built_in("linkedin", TokenPolicy::default());
    assert_eq!(check(&linkedin, json!({ "nonce": null })), Ok(()));
}

#[test]
fn an_address_is_verified_by_its_provider_or_by_the_settings() {
    let strict = provider(TokenPolicy::default());
    let trusting = TokenPolicy { trust_email: true, ..TokenPolicy::default() };
    let lenient = provider(trusting.clone());
    for (changes, by_provider, by_settings) in [
        (json!({ "email_verified": true }), true, true),
        (json!({ "email_verified": "true" }), true, true),
        (json!({ "email_verified": false }), false, false),
        (json!({}), false, true),
        (json!({ "email": "no address" }), false, false),
    ] {
        assert_eq!(account(&strict, changes.clone()).email_verified, by_provider, "{changes}");
        assert_eq!(account(&lenient, changes.clone()).email_verified, by_settings, "{changes}");
    }
    let microsoft = |policy| built_in("microsoft", policy);
    let untrusted = account(&microsoft(TokenPolicy::default()), json!({ "email_verified": true }));
    assert!(!untrusted.email_verified, "only xms_edov counts at Microsoft");
    assert!(account(&microsoft(trusting), json!({})).email_verified);
}

#[test]
fn google_confirms_no_foreign_address_under_another_name_or_with_trust() {
    let trusting = provider(TokenPolicy { trust_email: true, ..TokenPolicy::default() });
    for (changes, is_verified) in [
        (json!({ "email_verified": true }), false),
        (json!({}), false),
        (json!({ "email_verified": true, "hd": "example.com" }), true),
    ] {
        let found = person(&trusting, GOOGLE.into(), &claims(changes), &Claims::default());
        assert_eq!(found.expect("an account").email_verified, is_verified);
    }
}

#[test]
fn userinfo_confirms_only_its_own_address() {
    let strict = provider(TokenPolicy::default());
    for (email, is_verified) in [("Ann@example.com", true), ("eve@example.com", false)] {
        let user = claims(json!({ "email": email, "email_verified": true }));
        let found = person(&strict, ISSUER.into(), &claims(json!({})), &user).expect("an account");
        assert_eq!(found.email.as_deref(), Some("ann@example.com"));
        assert_eq!(found.email_verified, is_verified, "{email}");
    }
}

#[test]
fn a_connection_trusts_the_addresses_of_one_directory_only() {
    let connected = |issuer: &str| {
        let id = ConnectionId::new(1, 1);
        let organization = OrganizationId::new(1, 1);
        let options = ConnectionOptions {
            url_source: janua_base::url_source::UrlSource::Stranger,
            organization,
            is_enabled: true,
            is_test: false,
        };
        let connection = ConnectionSettings {
            id,
            issuer: issuer.into(),
            client_id: "janua".into(),
            client_secret: None,
            trusted_audiences: Vec::new(),
            groups: Default::default(),
            options,
        };
        Provider::of_connection(connection).expect("a provider")
    };
    for (issuer, is_trusted) in [
        ("https://issuer.example", true),
        ("https://login.microsoftonline.com/72f988bf-86f1-41af-91ab-2d7cd011db47/v2.0", true),
        ("https://login.microsoftonline.com/acme.example/v2.0", true),
        ("https://login.microsoftonline.com/common/v2.0", false),
        ("https://login.microsoftonline.com/organizations/v2.0", false),
    ] {
        let provider = connected(issuer);
        assert_eq!(account(&provider, json!({})).email_verified, is_trusted, "{issuer}");
        let confirmed = json!({ "email_verified": true, "xms_edov": true });
        assert!(account(&provider, confirmed).email_verified, "{issuer}");
    }
}

#[test]
fn a_trusted_directory_may_send_only_a_login_name() {
    let login_name = || json!({ "email": null, "preferred_username": "Ann@Example.com" });
    assert_eq!(account(&provider(TokenPolicy::default()), login_name()).email, None);
    let trusting = provider(TokenPolicy { trust_email: true, ..TokenPolicy::default() });
    assert_eq!(account(&trusting, login_name()).email.as_deref(), Some("ann@example.com"));
    let of_b2c = json!({ "email": null, "emails": ["ann@example.com"] });
    let strict = provider(TokenPolicy::default());
    assert_eq!(account(&strict, of_b2c).email.as_deref(), Some("ann@example.com"));
}

#[test]
fn an_access_token_belongs_to_its_hash() {
    // OpenID Connect Core, appendix A.3.
    let token = Secret::given("jHkWEdUXMU1BwAsC4vtUsZwnNvTIxEl0z9K3vx5KF0Y");
    let expected = |algorithm| ExpectedToken {
        issuer: ISSUER.into(),
        nonce: "n",
        access_token: Some(&token),
        algorithm,
        now: NOW,
    };
    let strict = provider(TokenPolicy::default());
    let claims = claims(json!({ "at_hash": "77QmUPtjPfzWtF2AnpK9RQ" }));
    assert_eq!(expected(Algorithm::RS256).check(&strict, &claims), Ok(()));
    assert!(expected(Algorithm::RS512).check(&strict, &claims).is_err());
}

#[test]
fn an_issuer_may_have_two_names() {
    for (named, expected, is_same) in [
        ("accounts.google.com", "https://accounts.google.com", true),
        ("https://account.apple.com", "https://appleid.apple.com", true),
        ("https://appleid.apple.com", "https://account.apple.com/", true),
        ("https://accounts.google.com", "https://appleid.apple.com", false),
        ("issuer.example", ISSUER, false),
    ] {
        assert_eq!(is_same_issuer(named, expected), is_same, "{named} {expected}");
    }
}

#[test]
fn a_request_has_a_challenge_unless_the_provider_rejects_it() {
    for (name, has_challenge) in [("google", true), ("linkedin", false), ("slack", false)] {
        let request = AuthorizationRequest {
            redirect_uri: "https://id.example/callback",
            state: &Secret::given("state"),
            nonce: "n",
            verifier: &"v".repeat(43),
            scopes: None,
            login_hint: None,
            reauthenticate: false,
        };
        let provider = built_in(name, TokenPolicy::default());
        let url = authorization_url(&provider, ISSUER, None, request).expect("a URL");
        assert_eq!(url.as_str().contains("code_challenge="), has_challenge, "{url}");
        assert!(url.as_str().contains("nonce=n"), "{url}");
    }
}

#[test]
fn google_is_asked_for_a_new_login_without_prompt() {
    let request = AuthorizationRequest {
        redirect_uri: "https://id.example/callback",
        state: &Secret::given("state"),
        nonce: "n",
        verifier: &"v".repeat(43),
        scopes: None,
        login_hint: None,
        reauthenticate: true,
    };
    let provider = built_in("google", TokenPolicy::default());
    let endpoint = "https://accounts.google.com/o/oauth2/v2/auth";
    let url = authorization_url(&provider, endpoint, None, request).expect("a URL");
    assert!(url.as_str().contains("max_age=0") && !url.as_str().contains("prompt="), "{url}");
}

#[test]
fn a_picture_that_needs_a_token_is_ignored() {
    let provider = provider(TokenPolicy::default());
    let avatar = |url: &str| account(&provider, json!({ "picture": url })).avatar;
    assert_eq!(avatar("https://graph.microsoft.com/v1.0/me/photo/$value"), None);
    assert!(avatar("https://cdn.example/ann.png").is_some());
}
