//! Authentication flows. A binding selects a flow, and its steps decide the translation.
//!
//! Invariant: if a flow has a step that Janua does not know, whatever the flow protects is imported as
//! closed. The step may be a custom access check, and ignoring it would admit the users that Keycloak denied.

use std::collections::BTreeSet;

use serde_json::Value;

use super::realm::is_true;
use super::roles::{self, Role, RoleSet};
use crate::user::elements;

const PASSWORDS: [&str; 2] = ["auth-username-password-form", "auth-password-form"];

/// The condition that limits a flow to the users who have set up its second factor.
const IF_CONFIGURED: &str = "conditional-user-configured";
const IF_ROLE: &str = "conditional-user-role";
pub const PASSKEY: &str = "webauthn-authenticator-passwordless";
pub const CREATE_USER: &str = "idp-create-user-if-unique";

/// Parts of the names of second factors, also of those of extensions.
const FACTOR_WORDS: [&str; 7] = ["otp", "webauthn", "recovery-authn", "2fa", "mfa", "sms", "duo"];

/// The steps that deny nobody as long as they are alternatives.
const SHORTCUTS: [&str; 5] =
    ["auth-cookie", "auth-spnego", "identity-provider-redirector", "organization", PASSKEY];

/// The other steps whose effect Janua has.
const KNOWN: &str = "auth-username-form auth-username-password-form auth-password-form auth-otp-form \
    webauthn-authenticator webauthn-authenticator-passwordless auth-recovery-authn-code-form \
    conditional-user-configured conditional-user-role conditional-credential registration-page-form \
    registration-user-creation registration-profile-action registration-password-action \
    reset-credentials-choose-user reset-credential-email reset-password reset-otp idp-review-profile \
    idp-create-user-if-unique idp-confirm-link idp-email-verification idp-username-password-form \
    idp-auto-link idp-add-organization-member";

/// The users who pass through a part of a flow.
#[derive(Clone)]
enum Users {
    All,
    WithRole(Role),
    WithFactor,
}

/// The effect of a flow with all its subflows.
#[derive(Default)]
pub struct Flow<'a> {
    /// The steps that run for all users, or are their alternatives.
    pub steps: BTreeSet<&'a str>,
    /// The steps without a translation, and the flows that the export lacks.
    pub unknown: BTreeSet<&'a str>,
    pub needs_factor: bool,
    pub needs_passkey: bool,
    /// True if a user who has set up a passkey needs it beside the password.
    pub has_optional_passkey_factor: bool,
    /// The roles whose holders need a second factor.
    pub factor_roles: RoleSet,
    /// The flows that are being read.
    path: Vec<&'a str>,
}

impl<'a> Flow<'a> {
    /// Reads the flow that a binding names by its alias or id, or else the built-in flow `usual`.
    pub fn bound(realm: &'a Value, binding: &'a Value, usual: &'a str) -> Self {
        let mut flow = Self::default();
        flow.read(
            realm,
            binding.as_str().filter(|it| !it.is_empty()).unwrap_or(usual),
            &Users::All,
        );
        flow
    }

    /// Reads the flow of the logins to a client; null stands for the realm.
    pub fn of_login(realm: &'a Value, client: &'a Value) -> Self {
        let own = &client["authenticationFlowBindingOverrides"]["browser"];
        let has_own = own.as_str().is_some_and(|id| !id.is_empty());
        let mut flow =
            Self::bound(realm, if has_own { own } else { &realm["browserFlow"] }, "browser");
        if flow.unknown.is_empty() && !PASSWORDS.iter().any(|name| flow.steps.contains(name)) {
            flow.unknown.insert("no password");
        }
        flow
    }

    /// True if some or all users must have a second factor.
    pub fn has_factor_rule(&self) -> bool {
        self.needs_factor || !self.factor_roles.is_empty()
    }

    fn read(&mut self, realm: &'a Value, name: &'a str, users: &Users) {
        let Some(steps) = steps_of(realm, name).filter(|_| !self.path.contains(&name)) else {
            return self.read_built_in(realm, name, users);
        };
        self.path.push(name);
        for step in steps {
            let requirement = step["requirement"].as_str().unwrap_or_default();
            let subflow = step["flowAlias"].as_str();
            let users = match (requirement, subflow) {
                ("OPTIONAL", _) => Users::WithFactor,
                ("CONDITIONAL", Some(subflow)) => narrow(users, realm, subflow),
                _ => users.clone(),
            };
            match subflow {
                Some(subflow) => self.read(realm, subflow, &users),
                None => {
                    let name = step["authenticator"].as_str().unwrap_or("a step without a name");
                    self.add_step(name, requirement == "REQUIRED", users);
                }
            }
        }
        self.path.pop();
    }

    /// Reads a flow that Keycloak adds to a realm that was written by hand.
    fn read_built_in(&mut self, realm: &'a Value, name: &'a str, users: &Users) {
        match name {
            "" | "registration" | "reset credentials" => {}
            "browser" => {
                self.steps.extend(PASSWORDS);
                self.read(realm, "forms", users);
            }
            "forms" => self.steps.extend(PASSWORDS),
            "first broker login" => self.steps.extend([CREATE_USER]),
            "Browser - Conditional OTP" | "Browser - Conditional 2FA" => {
                self.add_step("auth-otp-form", true, users.clone());
            }
            _ => self.unknown.extend([name]),
        }
    }

    fn add_step(&mut self, name: &'a str, is_required: bool, users: Users) {
        let is_shortcut = !is_required && SHORTCUTS.contains(&name);
        if !is_shortcut && !KNOWN.split(' ').any(|known| known == name) {
            self.unknown.insert(name);
        }
        let is_factor = !is_shortcut && FACTOR_WORDS.iter().any(|word| name.contains(word));
        match users {
            Users::All => {
                self.steps.insert(name);
                self.needs_factor |= is_factor;
                self.needs_passkey |= is_required && name == "webauthn-authenticator";
            }
            Users::WithRole(role) => self.factor_roles.extend(is_factor.then_some(role)),
            Users::WithFactor => self.has_optional_passkey_factor |= name == PASSKEY,
        }
    }
}

/// The steps of a flow that run. Keycloak ignores the alternatives beside a required step.
fn steps_of<'a>(realm: &'a Value, name: &str) -> Option<Vec<&'a Value>> {
    let mut flows = elements(&realm["authenticationFlows"]).iter();
    let flow = flows.find(|flow| flow["alias"] == name || flow["id"] == name)?;
    let mut steps = Vec::from_iter(elements(&flow["authenticationExecutions"]));
    let has_required = steps.iter().any(|step| {
        let name = step["authenticator"].as_str().unwrap_or_default();
        step["requirement"] == "REQUIRED" && !name.starts_with("conditional-")
    });
    steps.retain(|step| {
        step["requirement"] != "DISABLED" && !(has_required && step["requirement"] == "ALTERNATIVE")
    });
    Some(steps)
}

/// Applies the conditions of a subflow. A condition without a translation excludes nobody.
fn narrow(users: &Users, realm: &Value, subflow: &str) -> Users {
    let Some(steps) = steps_of(realm, subflow) else { return Users::WithFactor };
    let find = |name: &str| steps.iter().find(|step| step["authenticator"] == name);
    if matches!(users, Users::WithFactor) || find(IF_CONFIGURED).is_some() {
        return Users::WithFactor;
    }
    let role = find(IF_ROLE).and_then(|step| {
        let mut configs = elements(&realm["authenticatorConfig"]).iter();
        let config = &configs.find(|it| it["alias"] == step["authenticatorConfig"])?["config"];
        config["condUserRole"].as_str().filter(|_| !is_true(&config["negate"]))
    });
    role.map_or(users.clone(), |name| Users::WithRole(roles::named(realm, name)))
}
