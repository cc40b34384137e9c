//! The built-in browser flow, whose steps an administrator can change.

use serde_json::Value;

use crate::user::elements;

const PASSWORD: &str = "auth-username-password-form";

/// The condition that limits a flow to the users who have set up its second factor.
const IF_CONFIGURED: &str = "conditional-user-configured";

const SECOND_FACTORS: [&str; 3] =
    ["auth-otp-form", "webauthn-authenticator", "auth-recovery-authn-code-form"];

/// The other steps that the flow has by default.
const USUAL: [&str; 7] = [
    PASSWORD,
    IF_CONFIGURED,
    "auth-cookie",
    "auth-spnego",
    "conditional-credential",
    "identity-provider-redirector",
    "organization",
];

/// The steps of a flow that are not disabled.
fn steps(flow: &Value) -> impl Iterator<Item = &Value> {
    elements(&flow["authenticationExecutions"]).iter().filter(|it| it["requirement"] != "DISABLED")
}

/// True if the flow accepts no password, or may deny a user who has the right one.
pub fn is_changed(realm: &Value) -> bool {
    let mut unread = Vec::from_iter(elements(&realm["authenticationFlows"]));
    let (mut open, mut flows) = (vec!["browser"], Vec::new());
    while let Some(alias) = open.pop() {
        for flow in unread.extract_if(.., |flow| flow["alias"] == alias) {
            open.extend(steps(flow).filter_map(|step| step["flowAlias"].as_str()));
            flows.push(flow);
        }
    }
    let Some(first) = flows.first() else { return false };
    let has = |flow: &Value, name: &str| steps(flow).any(|step| step["authenticator"] == name);
    let is_usual = |flow: &&Value| {
        steps(flow).filter_map(|step| step["authenticator"].as_str()).all(|name| {
            USUAL.contains(&name)
                || (SECOND_FACTORS.contains(&name)
                    && (has(flow, IF_CONFIGURED) || has(flow, PASSWORD)))
        })
    };
    !(steps(first).all(|step| step["requirement"] == "ALTERNATIVE")
        && flows.iter().all(is_usual)
        && flows.iter().any(|flow| has(flow, PASSWORD)))
}

/// True if the flow requires another step beside the password.
pub fn has_second_factor(realm: &Value) -> bool {
    let forms = elements(&realm["authenticationFlows"]).iter().filter(|it| it["alias"] == "forms");
    forms
        .flat_map(steps)
        .any(|it| it["authenticator"] != PASSWORD && it["requirement"] == "REQUIRED")
}
