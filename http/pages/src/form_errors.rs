//! Errors of a form, in the visitor's language and beside the fields that they concern.

use janua_http::error::{Code, Detail, Error, Problem};
use janua_identity::passwords::MAX_PASSWORD_LENGTH;
use janua_state::frame::command::Rejection;
use serde::{Deserialize, Serialize};

use super::form::{OTHER_USER, OTHER_VALUES};
use super::frame::Frame;
use super::texts::{Texts, fill};

/// The kind of a detail whose message is a text of the page already. Without a field, it concerns the whole form.
pub(crate) const TRANSLATED: Problem = Problem::Protocol("translated");

/// The kind of the first detail of a [`Question`], which has its mark and its label. The others are its sentences.
const QUESTION: Problem = Problem::Protocol("question");

/// Errors of a form; empty when the form is first displayed.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct FormErrors {
    /// Summary of the errors, which screen readers announce.
    pub summary: Option<String>,
    /// Each field with its error.
    pub(crate) fields: Vec<(String, String)>,
    /// True if the form has no fault, and waits for the visitor to send it again.
    pub is_pending: bool,
    pub question: Option<Question>,
}

/// The consequences of a change, which the visitor must confirm.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Question {
    /// The value that confirms these sentences, and no others.
    pub(crate) mark: String,
    /// Label of the button.
    pub label: String,
    pub sentences: Vec<String>,
}

impl From<Question> for Error {
    fn from(Question { mark, label, sentences }: Question) -> Self {
        let sentences = sentences.into_iter().map(|text| Detail::new("confirmed", text));
        Self::invalid(
            [Detail::new(mark, label).of_kind(QUESTION)].into_iter().chain(sentences).collect(),
        )
    }
}

/// Gives an error the text that its page shows at a field, or above the form if `field` is empty.
pub fn explained(error: Error, field: &str, text: impl Into<String>) -> Error {
    error.with_details(vec![Detail::new(field, text).of_kind(TRANSLATED)])
}

/// Shows an error above a form that lacks the field which the error usually concerns.
pub(crate) fn above_form(frame: &Frame, error: Error) -> Error {
    match text(&error, frame).filter(|_| error.code().form_field().is_some()) {
        Some(text) => explained(error, "", text),
        None => error,
    }
}

impl FormErrors {
    /// Creates an error that concerns no field.
    pub fn general(text: impl Into<String>) -> Self {
        Self { summary: Some(text.into()), ..Self::default() }
    }

    /// Creates an error of one field.
    pub fn field(t: &Texts, field: &str, text: &str) -> Self {
        Self::in_fields(t, vec![(field.into(), text.into())])
    }

    /// Creates the note for a form that has waited for a login or a factor.
    pub fn pending(t: &Texts) -> Self {
        Self { is_pending: true, ..Self::general(&t.form_pending) }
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

    /// Returns the texts for a refused form.
    pub fn explain(error: &Error, frame: &Frame) -> Self {
        let t = &frame.t;
        let details = error.details();
        match details {
            [first, sentences @ ..] if first.problem == QUESTION => {
                let question = Question {
                    mark: first.field.clone(),
                    label: first.message.clone(),
                    sentences: sentences.iter().map(|detail| detail.message.clone()).collect(),
                };
                return Self { question: Some(question), ..Self::general(&t.ends_question) };
            }
            [only] if only.problem == TRANSLATED && only.field.is_empty() => {
                return Self::general(&only.message);
            }
            [only] if only.problem == TRANSLATED => {
                return Self::field(t, &only.field, &only.message);
            }
            [only] if only.field == OTHER_USER => return Self::general(&t.form_other_user),
            [only] if only.field == OTHER_VALUES => return Self::general(&t.form_other_values),
            _ => {}
        }
        if let Some(text) = text(error, frame) {
            return match error.code().form_field() {
                Some(field) => Self::field(t, field, &text),
                None => Self::general(text),
            };
        }
        let fields = details.iter().filter_map(|detail| in_field(detail, frame));
        let fields: Vec<_> = fields.map(|(field, text)| (field.to_owned(), text)).collect();
        if !fields.is_empty() {
            return Self::in_fields(t, fields);
        }
        Self::general(match error.code() {
            Code::ResourceNotFound | Code::OrganizationNotFound => &t.form_gone,
            _ if error.is_outcome_unknown() => &t.form_outcome_unknown,
            _ if error.is_stale_form() => &t.form_expired,
            _ => cause(error, t).unwrap_or(&t.form_refused),
        })
    }

    /// Returns the errors in the language of a page, which the visitor may have changed since. A text with a value in it
    /// stays as it is, and a question is asked again when the form is sent.
    pub(crate) fn translated(mut self, frame: &Frame) -> Self {
        let t = &frame.t;
        let key_in = |t: &Texts, text: &str| t.entries().find(|it| it.1 == text).map(|it| it.0);
        if self.question.as_ref().is_some_and(|question| key_in(t, &question.label).is_none()) {
            return Self::pending(t);
        }
        let texts = self.summary.iter_mut().chain(self.fields.iter_mut().map(|(_, text)| text));
        for text in texts.filter(|text| key_in(t, text).is_none()) {
            let key = frame.catalogue.languages().iter().find_map(|other| key_in(other, text));
            if let Some(own) = key.and_then(|key| t.get(key)) {
                *text = own.into();
            }
        }
        self
    }

    /// Keeps only as much as fits into a cookie.
    pub(crate) fn shorten(&mut self) {
        let shorten = |text: &mut String| text.truncate(text.floor_char_boundary(200));
        self.fields.truncate(2);
        self.fields.iter_mut().flat_map(|(field, text)| [field, text]).for_each(shorten);
        self.summary.iter_mut().for_each(shorten);
        self.question.iter_mut().flat_map(|question| &mut question.sentences).for_each(shorten);
    }

    fn in_fields(t: &Texts, fields: Vec<(String, String)>) -> Self {
        Self { fields, ..Self::general(&t.fault_summary) }
    }
}

/// Returns the text for an error that no input can correct.
pub(crate) fn cause<'a>(error: &Error, t: &'a Texts) -> Option<&'a String> {
    match error.code() {
        Code::ServiceUnavailable => Some(&t.unavailable),
        Code::InternalError => Some(&t.broken),
        _ if error.is(&Rejection::RestrictedSession) => Some(&t.restricted_lead),
        Code::InsufficientPermissions => Some(&t.not_allowed),
        _ => None,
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
    if error.is(&Rejection::NameServerFailed) {
        return Some(frame.t.domain_lookup_failed.clone());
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
        FormErrors::explain(&error, &frame)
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
