//! Entries of the lists on the setup page.

use janua_pages::texts::{SetupTexts, fill};
use janua_pages::time::Time;
use janua_provisioning_state::scim::ScimClientRequest;
use janua_state::identity::single_sign_on::{TestLogin, TestResult};

/// A domain, with the record that verifies it.
pub(super) struct DomainRow {
    pub(super) domain: String,
    pub(super) txt_name: String,
    pub(super) txt_value: String,
    pub(super) is_verified: bool,
    pub(super) has_error: bool,
}

/// A test login.
pub(super) struct TestRow {
    pub(super) text: String,
    pub(super) reason: String,
    /// The names of the received SAML attributes.
    pub(super) attributes: String,
    pub(super) time: Time,
    pub(super) has_succeeded: bool,
}

/// A request of the directory.
pub(super) struct RequestRow {
    pub(super) text: String,
    pub(super) reason: String,
    pub(super) time: Time,
    pub(super) has_succeeded: bool,
}

impl RequestRow {
    pub(super) fn of(request: &ScimClientRequest) -> Self {
        Self {
            text: format!("{} → {}", request.request, request.status),
            reason: request.reason.clone().unwrap_or_default(),
            time: Time(request.time),
            has_succeeded: request.reason.is_none(),
        }
    }
}

impl TestRow {
    pub(super) fn of(test: &TestLogin, t: &SetupTexts) -> Self {
        let email = test.email.as_deref().unwrap_or("–");
        let (text, reason) = match &test.result {
            TestResult::Accepted(role) => {
                (fill(&t.test_accepted, "role", &role.name()), String::new())
            }
            TestResult::AddressRejected => (t.test_address.clone(), String::new()),
            TestResult::Failed(reason) => (t.test_failed.clone(), reason.clone()),
        };
        Self {
            text: fill(&text, "email", email),
            reason,
            attributes: test.attributes.join(", "),
            time: Time(test.time),
            has_succeeded: matches!(test.result, TestResult::Accepted(_)),
        }
    }
}
