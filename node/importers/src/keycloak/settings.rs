//! The settings of a realm, as the section `settings`. An absent value has the default of Keycloak.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::FACTOR_ACTIONS;
use super::flows::{CREATE_USER, Flow, PASSKEY};
use super::profile::Profile;
use super::realm::{Realm, is_off, is_true, names};
use super::roles::Role;
use crate::export::Notes;
use crate::user::{elements, text};

const DAY: u64 = 24 * 3600;
const YEAR: u64 = 365 * DAY;

/// Maximum length of `defaultGroups`.
const MAX_DEFAULT_GROUPS: usize = 20;

/// The required actions that every user can complete.
pub const OPEN_ACTIONS: [&str; 6] = [
    "CONFIGURE_RECOVERY_AUTHN_CODES",
    "TERMS_AND_CONDITIONS",
    "UPDATE_PASSWORD",
    "UPDATE_PROFILE",
    "VERIFY_PROFILE",
    "update_user_locale",
];

/// Translates the settings, and describes the differences.
pub fn translate(realm: &Realm, providers: &BTreeMap<String, String>, notes: &mut Notes) -> Value {
    let mut settings = plain_values(realm, notes);
    settings["login"] = login(realm, notes);
    add_self_service(&mut settings, realm, notes);
    add_providers(&mut settings, &realm.fields, providers, notes);
    let defaults = realm.nesting.targets(realm, realm.hierarchy.default_groups.clone());
    let lost = defaults.iter().skip(MAX_DEFAULT_GROUPS).map(String::as_str);
    notes.decisions.extend(names("default groups beyond the limit of 20", lost));
    settings["defaultGroups"] = defaults.into_iter().take(MAX_DEFAULT_GROUPS).collect();
    settings
}

/// The required action of a realm with this name, if it is enabled; else null.
pub fn required_action<'a>(realm: &'a Value, alias: &str) -> &'a Value {
    let mut actions = elements(&realm["requiredActions"]).iter();
    actions.find(|it| it["alias"] == alias && it["enabled"] != false).unwrap_or(&Value::Null)
}

/// The section `login`. It has the second factors too, so that a new `access` of a client cannot remove them.
fn login(realm: &Realm, notes: &mut Notes) -> Value {
    let fields = &realm.fields;
    let flow = Flow::of_login(fields, &Value::Null);
    let providers = elements(&fields["identityProviders"]);
    let mut flows = elements(&fields["clients"])
        .iter()
        .chain([&Value::Null])
        .map(|it| Flow::of_login(fields, it));
    let mut methods = vec!["password"];
    if is_true(&fields["webAuthnPolicyPasswordlessPasskeysEnabled"])
        || flows.any(|it| it.needs_passkey || it.steps.contains(PASSKEY))
    {
        methods.push("passkey");
    }
    if !providers.is_empty() {
        methods.push("provider");
    }
    let mut login = json!({ "methods": methods });
    let follows_provider = providers
        .iter()
        .any(|it| Flow::bound(fields, &it["postBrokerLoginFlowAlias"], "").has_factor_rule());
    let groups = realm.groups_of(&flow.factor_roles);
    if flow.needs_factor || follows_provider || groups.len() < flow.factor_roles.len() {
        login["mfa"] = json!("required");
        notes.push(
            "a flow requires a second factor; `login.mfa` now requires it of every login".into(),
        );
    } else if !groups.is_empty() {
        login["mfaGroups"] = json!(groups);
    }
    login
}

/// Adds registration, the reset of passwords, and the changes that users make themselves.
fn add_self_service(
    settings: &mut Value,
    Realm { fields: realm, hierarchy, .. }: &Realm,
    notes: &mut Notes,
) {
    let profile = Profile::of(realm);
    let mut allows = |switch: &str, rules: Vec<&str>, description: &str| {
        let is_on = is_true(&realm[switch]) && !is_off(&realm["enabled"]);
        notes.decisions.extend(names(description, rules.iter().copied()).filter(|_| is_on));
        is_on && rules.is_empty()
    };
    let rules = Vec::from_iter(
        Flow::bound(realm, &realm["resetCredentialsFlow"], "reset credentials").unknown,
    );
    settings["passwords"]["reset"] = json!(allows(
        "resetPasswordAllowed",
        rules,
        "`passwords.reset` is off, because Janua lacks these steps"
    ));
    let common = rules_for_new_users(realm);
    let mut rules = Vec::from_iter(common.iter().map(String::as_str));
    rules.extend(Flow::bound(realm, &realm["registrationFlow"], "registration").unknown);
    let description = "registration is closed until you replace its rules, for example by `registrationDomains`; \
        they are in these attributes of the user profile, default actions, or steps";
    let is_open = allows("registrationAllowed", rules, description);
    settings["registration"] = json!(if is_open { "open" } else { "closed" });
    notes.push(
        "default roles: a user who registers has them only with a verified email address".into(),
    );
    notes.extend(names(
        "user profile: users cannot change attributes with validators",
        profile.restricted(),
    ));
    let may_delete = !required_action(realm, "delete_account").is_null();
    let is_for_all = hierarchy.defaults.contains(&Role::new(Some("account"), "delete-account"));
    if may_delete && !is_for_all {
        notes.push("`account.deletion` is off, because delete-account is no default role".into());
    }
    settings["account"] =
        json!({ "editable": profile.editable(realm), "deletion": may_delete && is_for_all });
}

/// Adds the registration through providers. In Keycloak it does not depend on that of the realm.
fn add_providers(
    settings: &mut Value,
    realm: &Value,
    providers: &BTreeMap<String, String>,
    notes: &mut Notes,
) {
    for provider in elements(&realm["identityProviders"]) {
        let alias = provider["alias"].as_str().unwrap_or_default();
        let config = &provider["config"];
        let first = Flow::bound(
            realm,
            &provider["firstBrokerLoginFlowAlias"],
            realm["firstBrokerLoginFlow"].as_str().unwrap_or("first broker login"),
        );
        // Keycloak applies these at each login, also to users who exist.
        let limits_logins =
            !Flow::bound(realm, &provider["postBrokerLoginFlowAlias"], "").unknown.is_empty()
                || text(&config["hostedDomain"]).is_some()
                || is_true(&config["filteredByClaim"]);
        let has_rules =
            limits_logins || !first.unknown.is_empty() || !rules_for_new_users(realm).is_empty();
        let is_unused = is_true(&provider["linkOnly"])
            || is_off(&provider["enabled"])
            || is_off(&realm["enabled"]);
        let is_open = !has_rules && !is_unused && first.steps.contains(CREATE_USER);
        let mut decide = |note: &str| notes.decide(format!("identity providers: {alias}: {note}"));
        if limits_logins {
            decide("Janua lacks its rules, so it is disabled, and its registration is closed");
        } else if has_rules {
            decide("Janua lacks its rules, so its registration is closed");
        }
        if let Some(name) = providers.get(alias) {
            if name != alias {
                notes.push(format!("identity providers: {alias}: kc_idp_hint must now be {name}"));
            }
            let registration = if is_open { "open" } else { "closed" };
            settings["oauth"][name] =
                json!({ "enabled": !is_unused && !limits_logins, "registration": registration });
        } else if !is_unused {
            decide(&format!("configure it, and import again with --provider {alias}=NEW"));
        }
    }
}

/// The attributes of the user profile, and the default actions, that may stop a new user. Janua lacks their rules.
fn rules_for_new_users(realm: &Value) -> Vec<String> {
    let is_known = |name: &str| {
        FACTOR_ACTIONS.iter().chain(&OPEN_ACTIONS).any(|known| known.eq_ignore_ascii_case(name))
            || (name == "VERIFY_EMAIL" && is_true(&realm["verifyEmail"]))
    };
    let profile = Profile::of(realm);
    let mut rules = profile.restricted();
    for name in elements(&realm["requiredActions"]).iter().filter_map(|it| it["alias"].as_str()) {
        if is_true(&required_action(realm, name)["defaultAction"]) && !is_known(name) {
            rules.push(name);
        }
    }
    rules.into_iter().map(String::from).collect()
}

/// The settings that follow from single values of the realm.
fn plain_values(Realm { fields: realm, users, .. }: &Realm, notes: &mut Notes) -> Value {
    let number = |name: &str, default: u64| {
        text(&realm[name]).and_then(|it| it.parse().ok()).filter(|it| *it > 0).unwrap_or(default)
    };
    let lifespan = number("ssoSessionMaxLifespan", 36_000);
    let idle = number("ssoSessionIdleTimeout", 1800);
    let mut settings = json!({
        "requireVerifiedEmail": is_true(&realm["verifyEmail"]),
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
        settings["tokens"]["idleTtl"] = json!(idle.clamp(10, YEAR));
    }
    if is_true(&realm["offlineSessionMaxLifespanEnabled"]) {
        notes.push("maximum lifespan of offline sessions".into());
    }
    settings
}

/// Reads `length(12)` in a policy such as `length(12) and digits(1)`.
fn min_password_length(realm: &Value) -> Option<u32> {
    let mut rules = realm["passwordPolicy"].as_str()?.split(" and ");
    rules.find_map(|rule| rule.trim().strip_prefix("length(")?.strip_suffix(')')?.parse().ok())
}
