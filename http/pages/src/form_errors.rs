//! Errors of a form, in the visitor's language and beside the fields that they concern.

use janua_http::error::{Code, Detail, Error, Problem};
use janua_identity::passwords::MAX_PASSWORD_LENGTH;
use janua_state::frame::command::Rejection;

use super::frame::Frame;
use super::texts::{Texts, fill};

/// The kind of a detail whose message is a text of the page already.
pub(crate) const TRANSLATED: Problem = Problem::Protocol("translated");

/// Errors of a form; empty when the form is first displayed.
#[derive(Debug, Default)]
pub struct FormErrors {
    /// Summary of the errors, which screen readers announce.
    pub summary: Option<String>,
    fields: Vec<(&'static str, String)>,
}

impl FormErrors {
    /// Creates an error that concerns no field.
    pub fn general(text: impl Into<String>) -> Self {
        Self { summary: Some(text.into()), fields: Vec::new() }
    }

    /// Creates an error of one field.
    pub fn field(t: &Texts, field: &'static str, text: &str) -> Self {
        Self::in_fields(t, vec![(field, text.into())])
    }

    /// True if the error concerns no field.
    pub fn is_general(&self) -> bool {
        self.fields.is_empty()
    }

    /// Returns the error of a field.
    pub fn of(&self, field: &str) -> Option<&str> {
        self.fields.iter().find(|(known, _)| *known == field).map(|(_, text)| text.as_str())
    }

    /// True for the first field with an error, which receives the focus.
    pub fn is_first(&self, field: &str) -> bool {
        self.fields.first().is_some_and(|(known, _)| *known == field)
    }

    /// Returns the texts for a rejected form. Returns the error itself if the visitor cannot
    /// correct it.
    pub fn explain(error: Error, frame: &Frame) -> Result<Self, Error> {
        if let Some(text) = text(&error, frame) {
            return Ok(match error.code().form_field() {
                Some(field) => Self::in_fields(&frame.t, vec![(field, text)]),
                None => Self::general(text),
            });
        }
        let fields: Vec<_> =
            error.details().iter().filter_map(|detail| in_field(detail, frame)).collect();
        if fields.is_empty() { Err(error) } else { Ok(Self::in_fields(&frame.t, fields)) }
    }

    fn in_fields(t: &Texts, fields: Vec<(&'static str, String)>) -> Self {
        Self { summary: Some(t.fault_summary.clone()), fields }
    }
}

/// Returns the catalogue's text for an error, with its values filled in.
pub fn text(error: &Error, frame: &Frame) -> Option<String> {
    if let Some(message) = error.hook_message() {
        return Some(message.into());
    }
    if error.code() == Code::InvalidCredentials
        && frame.hides_accounts
        && !frame.offers.lacks_delivery
    {
        // Every visitor sees this text, so it reveals nothing about a single address.
        return Some(frame.t.credentials_hidden.clone());
    }
    if error.code() == Code::EmailNotVerified && frame.offers.lacks_delivery {
        return Some(frame.t.verify_no_mail.clone());
    }
    if error.code() == Code::RegistrationDomainNotAllowed {
        return Some(frame.t.error.registration_domain.clone());
    }
    if error.is(&Rejection::RolesManagedByGroups) {
        return Some(frame.t.member_source_groups_lead.clone());
    }
    let text = frame.branded(error.code().form_text(&frame.t)?);
    Some(fill(&text, "number", &minutes(error)))
}

/// Returns the number of minutes until the next attempt is accepted.
pub fn minutes(error: &Error) -> String {
    error.retry_after().map_or(1, |wait| wait.as_secs().div_ceil(60).max(1)).to_string()
}

/// Returns the form field that a detail concerns, and its text.
fn in_field(detail: &Detail, frame: &Frame) -> Option<(&'static str, String)> {
    let t = &frame.t;
    let (field, text) = match (detail.field.as_str(), detail.problem) {
        ("email", TRANSLATED) => ("email", &*detail.message),
        ("email", Problem::Missing) => ("email", t.email_missing.as_str()),
        ("email", _) => ("email", t.email_invalid.as_str()),
        ("username", _) if frame.asks_for_username => ("username", t.username_invalid.as_str()),
        ("password", Problem::Missing) => ("password", t.password_missing.as_str()),
        ("password", Problem::TooShort) => {
            let min_length = frame.min_password_length.to_string();
            return Some(("password", fill(&t.password_short, "number", &min_length)));
        }
        ("password", Problem::TooLong) => {
            return Some((
                "password",
                fill(&t.password_long, "number", &MAX_PASSWORD_LENGTH.to_string()),
            ));
        }
        ("password", Problem::Invalid) => ("password", t.password_guessable.as_str()),
        ("password", Problem::Conflict) => ("password", t.password_unchanged.as_str()),
        ("currentPassword", _) => ("currentPassword", t.password_missing.as_str()),
        ("confirmation", _) => ("confirmation", t.delete_unconfirmed.as_str()),
        ("phoneNumber", _) => ("phoneNumber", t.phone_invalid.as_str()),
        ("image", _) => ("image", t.picture_invalid.as_str()),
        ("firstName", _) => ("firstName", t.name_invalid.as_str()),
        ("lastName", _) => ("lastName", t.name_invalid.as_str()),
        ("name", Problem::Missing) => ("name", t.setup_required.as_str()),
        ("name", _) => ("name", t.name_invalid.as_str()),
        ("permissions", _) => ("permissions", t.role_permissions_invalid.as_str()),
        ("allowedDomains", _) => ("allowedDomains", t.setup_domain_invalid.as_str()),
        ("ssoRequired", TRANSLATED) => ("ssoRequired", &*detail.message),
        ("mfaRequired", TRANSLATED) => ("mfaRequired", &*detail.message),
        ("allowedIpRanges", TRANSLATED) => ("allowedIpRanges", &*detail.message),
        ("allowedIpRanges", _) => ("allowedIpRanges", t.settings_range_invalid.as_str()),
        ("sessionTimeout", _) => ("sessionTimeout", t.settings_timeout_invalid.as_str()),
        ("domain", _) => ("domain", t.setup_domain_invalid.as_str()),
        ("issuer", Problem::Missing) => ("issuer", t.setup_required.as_str()),
        ("issuer", _) => ("issuer", t.setup_issuer_invalid.as_str()),
        ("metadataUrl", Problem::Missing) => ("metadataUrl", t.setup_required.as_str()),
        (name @ ("metadataUrl" | "metadataXml"), _) => {
            let field = if name == "metadataUrl" { "metadataUrl" } else { "metadataXml" };
            return Some((field, fill(&t.setup_metadata_invalid, "rule", &detail.message)));
        }
        ("groupsClaim", _) => ("groupsClaim", t.setup_groups_claim_invalid.as_str()),
        ("group", Problem::Missing) => ("group", t.setup_required.as_str()),
        ("group", _) => ("group", t.setup_groups_claim_invalid.as_str()),
        ("groups", Problem::Conflict) => ("group", t.setup_groups_full.as_str()),
        (entry, Problem::Conflict) if entry.starts_with("groups.") => {
            ("role", t.setup_role_below_default.as_str())
        }
        ("mappedRole", _) => ("role", t.setup_role_invalid.as_str()),
        ("clientId", _) => ("clientId", t.setup_required.as_str()),
        ("code", Problem::Missing) => ("code", t.code_missing.as_str()),
        ("code", _) => ("code", t.error.invalid_mfa_code.as_str()),
        _ => return None,
    };
    Some((field, text.into()))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::texts::Catalogue;

    fn explain(error: Error) -> FormErrors {
        let frame =
            Frame { min_password_length: 8, ..Frame::plain(Catalogue::default().select(["en"])) };
        FormErrors::explain(error, &frame).expect("a form can show it")
    }

    #[test]
    fn the_text_beside_a_password_depends_on_the_kind_of_problem() {
        for (problem, text) in [
            (Problem::Missing, "Enter a password."),
            (Problem::TooShort, "Use at least 8 characters."),
            (Problem::TooLong, "Use at most 256 characters."),
            (Problem::Invalid, "This password is too easy to guess."),
        ] {
            let detail = Detail::new("password", "any message").of_kind(problem);
            let form_errors = explain(Error::from(Code::WeakPassword).with_details(vec![detail]));
            assert!(
                form_errors.of("password").is_some_and(|shown| shown.starts_with(text)),
                "{form_errors:?}"
            );
        }
    }

    #[test]
    fn an_error_is_shown_at_its_field_or_above_the_form() {
        let form_errors = explain(Code::EmailAlreadyExists.into());
        assert!(form_errors.is_first("email"), "{form_errors:?}");
        let form_errors = explain(Error::from(Code::AccountLocked).after(Duration::from_secs(61)));
        assert!(form_errors.is_general(), "{form_errors:?}");
        assert!(form_errors.summary.is_some_and(|text| text.contains("in 2 min")));
    }
}
