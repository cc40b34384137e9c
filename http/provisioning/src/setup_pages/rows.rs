//! Entries of the lists on the setup page.

use janua_pages::frame::Frame;
use janua_pages::texts::{SetupTexts, fill};
use janua_pages::time::Time;
use janua_provisioning_state::scim::ScimClientRequest;
use janua_state::identity::single_sign_on::saml::ReceivedAttributes;
use janua_state::identity::single_sign_on::{Connection, TestLogin, TestResult};

use crate::group_roles::Groups;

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
    pub(super) attributes: ReceivedAttributes,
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

/// A field of the form that maps SAML attributes.
pub(super) struct MappingRow<'a> {
    pub(super) name: &'static str,
    pub(super) label: &'a str,
    pub(super) value: &'a str,
}

impl<'a> MappingRow<'a> {
    /// Returns the fields of a SAML connection.
    pub(super) fn all(frame: &'a Frame, connection: Option<&'a Connection>) -> Vec<Self> {
        let Some(saml) = connection.and_then(Connection::saml) else { return Vec::new() };
        let t = &frame.t;
        let names = &saml.attribute_mapping;
        let rows = [
            ("firstName", &t.first_name, &names.first_name),
            ("lastName", &t.last_name, &names.last_name),
            ("email", &t.email, &names.email),
            ("groups", &t.setup.mapping_groups, &names.groups),
        ];
        rows.map(|(name, label, value)| Self {
            name,
            label,
            value: value.as_deref().unwrap_or_default(),
        })
        .into()
    }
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
    pub(super) fn of(test: &TestLogin, t: &SetupTexts, groups: &Groups<'_>) -> Self {
        let email = test.email.as_deref().unwrap_or("–");
        let (text, reason) = match &test.result {
            TestResult::Accepted(roles) => {
                (fill(&t.test_accepted, "role", &groups.titles(roles)), String::new())
            }
            TestResult::AddressRejected => (t.test_address.clone(), String::new()),
            TestResult::Refused(reason) => (t.test_refused.clone(), reason.clone()),
            TestResult::Failed(reason) => (t.test_failed.clone(), reason.clone()),
        };
        Self {
            text: fill(&text, "email", email),
            reason,
            attributes: test.attributes.clone(),
            time: Time(test.time),
            has_succeeded: matches!(test.result, TestResult::Accepted(_)),
        }
    }
}
