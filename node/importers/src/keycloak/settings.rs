//! The settings of a realm, as the section `settings`. An absent value has the default of Keycloak.

use serde_json::{Value, json};

use super::realm::{Notes, Realm, is_true};
use crate::user::{elements, text};

const DAY: u64 = 24 * 3600;
const YEAR: u64 = 365 * DAY;

/// Translates the settings, and describes the differences.
pub fn translate(Realm { fields: realm, users, .. }: &Realm, notes: &mut Notes) -> Value {
    let number = |name: &str, default: u64| {
        text(&realm[name]).and_then(|it| it.parse().ok()).filter(|it| *it > 0).unwrap_or(default)
    };
    let mut methods = vec!["password"];
    if is_true(&realm["webAuthnPolicyPasswordlessPasskeysEnabled"]) {
        methods.push("passkey");
    }
    if !elements(&realm["identityProviders"]).is_empty() {
        methods.push("provider");
    }
    let is_open = is_true(&realm["registrationAllowed"]) && realm["enabled"] != false;
    let (lifespan, idle) =
        (number("ssoSessionMaxLifespan", 36_000), number("ssoSessionIdleTimeout", 1800));
    let mut settings = json!({
        "registration": if is_open { "open" } else { "closed" },
        "requireVerifiedEmail": is_true(&realm["verifyEmail"]),
        "login": { "methods": methods },
        "tokens": {
            "accessTtl": number("accessTokenLifespan", 300).clamp(10, DAY),
            "sessionTtl": lifespan.clamp(10, YEAR),
            "slidingSession": false,
        },
        "openidProvider": { "offlineTtl": number("offlineSessionIdleTimeout", 30 * DAY).min(YEAR) },
    });
    if users.has_missing_email {
        settings["usernames"]["emailOptional"] = json!(true);
    }
    if is_true(&realm["bruteForceProtected"]) {
        let is_permanent = is_true(&realm["permanentLockout"]);
        settings["lockout"] = json!({
            "attempts": number("failureFactor", 30).min(1000),
            "window": number("maxDeltaTimeSeconds", DAY / 2).min(YEAR),
            "duration": if is_permanent { YEAR } else { number("maxFailureWaitSeconds", 900).min(YEAR) },
        });
    }
    if let Some(length) = min_password_length(realm) {
        settings["passwords"]["minLength"] = json!(length.clamp(8, 256));
    }
    if idle < lifespan {
        notes.push(format!("idle timeout of sessions: a session lasts {lifespan} seconds, also if it is idle for {idle}"));
    }
    if is_true(&realm["offlineSessionMaxLifespanEnabled"]) {
        notes.push("maximum lifespan of offline sessions".into());
    }
    if !is_true(&realm["resetPasswordAllowed"]) {
        notes.push(
            "\"Forgot password\" is off; in Janua, users can always reset a password by email"
                .into(),
        );
    }
    settings
}

/// Reads `length(12)` in a policy such as `length(12) and digits(1)`.
fn min_password_length(realm: &Value) -> Option<u32> {
    let mut rules = realm["passwordPolicy"].as_str()?.split(" and ");
    rules.find_map(|rule| rule.trim().strip_prefix("length(")?.strip_suffix(')')?.parse().ok())
}
