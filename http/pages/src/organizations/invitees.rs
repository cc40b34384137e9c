//! The addresses in the form for invitations, and the result for each of them.

use std::collections::BTreeSet;

use http::StatusCode;
use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_http::endpoint::Limit;
use janua_http::error::{Code, Detail, Error};
use janua_http::limits::key::Network;
use janua_http::limits::visitors::CountedFor;
use janua_http::types::fields::{Email, FieldValue};
use janua_identity::organizations::{Invitations, MailState, NewInvitation};
use janua_state::frame::command::Rejection;
use janua_state::frame::permission::Permissions;
use janua_state::identity::organizations::{Invitation, InvitationId};
use janua_state::identity::roles::RoleId;

use super::Selected;
use crate::form_errors::{FormErrors, TRANSLATED};
use crate::texts::{Texts, fill};

/// Maximum number of addresses in the form.
pub(super) const MAX_ADDRESSES: usize = 50;

/// The characters that end an address with its name.
const SEPARATORS: [char; 4] = [';', '\n', '；', '、'];

/// The values that all invitations of a form share.
pub(super) struct Batch {
    pub(super) context: Context,
    pub(super) role: RoleId,
    pub(super) message: Option<String>,
    pub(super) redirect_url: Option<String>,
}

/// The results of a form with several addresses.
#[derive(Default)]
pub(super) struct Report {
    /// Each new invitation, with the state of its mail.
    pub(super) invited: Vec<(Invitation, MailState)>,
    /// Each other address, with the reason.
    pub(super) failed: Vec<(String, String)>,
}

impl Report {
    /// Returns a sentence for each text that the mails omit. All invitations of a form have the same texts.
    pub(super) fn omissions<'a>(&self, selected: &'a Selected) -> Vec<&'a str> {
        let Some((first, _)) = self.invited.first() else { return Vec::new() };
        let invitations = Invitations::of(&selected.page.owner);
        let t = &selected.page.frame.t;
        let sentence = |omitted| match omitted {
            "message" => t.invitation_omits_message.as_str(),
            _ => t.invitation_omits_name.as_str(),
        };
        let omitted = invitations.omissions(first.organization, first.message.clone());
        omitted.into_iter().map(sentence).collect()
    }

    pub(super) fn summary(&self, t: &Texts) -> String {
        let all = self.invited.len() + self.failed.len();
        let text = fill(&t.invite_results, "count", &self.invited.len().to_string());
        fill(&text, "number", &all.to_string())
    }
}

/// The state of a form after all its addresses were tried.
pub(super) struct Outcome {
    pub(super) invited: Vec<InvitationId>,
    pub(super) failed: Vec<(String, String)>,
    /// The status of the first failure if nobody was invited.
    pub(super) status: StatusCode,
}

impl Batch {
    /// Invites one address.
    pub(super) async fn invite(
        &self,
        selected: &Selected,
        context: &Context,
        address: &str,
    ) -> Result<InvitationId, Error> {
        let new = NewInvitation {
            email: Email::new(address).checked("email")?,
            role: self.role,
            permissions: Permissions::default(),
            message: self.message.clone(),
            redirect_url: self.redirect_url.clone(),
        };
        let invitations = Invitations::of(&selected.page.owner);
        match invitations.create(context, selected.organization.id, new).await {
            Err(RequestError::Rejected(Rejection::TooMany, _)) => {
                Err(invalid(selected.page.frame.t.invite_too_many.clone()))
            }
            created => Ok(created?.id),
        }
    }

    /// Invites several addresses. A failure of the server ends the attempts.
    ///
    /// Invariant: each email address counts in the rate limits and budgets like a separate request. Otherwise
    /// a form with many addresses would multiply the mails that one user can send.
    pub(super) async fn invite_all(&self, selected: &Selected, addresses: Vec<String>) -> Outcome {
        let Selected { call, page, .. } = selected;
        let subject = call.caller.rate_limit_subject(CountedFor::Server, Network::of(call.client));
        // With the id of the request, each further command would return the outcome of the first one.
        let context = self.context.for_step();
        let mut invited = Vec::new();
        let mut failed = Vec::new();
        let mut statuses = Vec::new();
        for (index, address) in addresses.into_iter().enumerate() {
            if statuses.last().is_some_and(StatusCode::is_server_error) {
                failed.push((address, page.frame.t.invite_failed.clone()));
                continue;
            }
            let attempt = async {
                // The pipeline has counted the first one.
                if index > 0 {
                    call.app.limits.take(Limit::Api, &subject).1?;
                }
                self.invite(selected, &context, &address).await
            };
            match attempt.await {
                Ok(id) => invited.push(id),
                Err(error) => {
                    statuses.push(error.code().status());
                    failed.push((address, reason(selected, error)));
                }
            }
        }
        let status = statuses.first().copied().filter(|_| invited.is_empty());
        Outcome { invited, failed, status: status.unwrap_or(StatusCode::OK) }
    }
}

/// Returns the text for an address that was not invited.
fn reason(selected: &Selected, error: Error) -> String {
    let frame = &selected.page.frame;
    let t = &selected.page.frame.t;
    match error.code() {
        Code::InsufficientPermissions => t.not_allowed.clone(),
        Code::MemberLimitReached => t.seats_full.clone(),
        code if code.status().is_server_error() => t.invite_failed.clone(),
        _ => {
            let errors = FormErrors::explain(&error, frame);
            errors.of("email").map(str::to_owned).or(errors.summary).unwrap_or_default()
        }
    }
}

fn invalid(text: String) -> Error {
    Error::invalid(vec![Detail::new("email", text).of_kind(TRANSLATED)])
}

/// Returns the different addresses in the field, also the invalid ones.
///
/// # Errors
///
/// An invalid field `email` if it has no address, or too many.
pub(super) fn parse(text: &str, t: &Texts) -> Result<Vec<String>, Error> {
    let key = |address: &str| match Email::new(address).checked("email") {
        Ok(valid) => valid.as_str().to_owned(),
        Err(_) => address.to_owned(),
    };
    let mut addresses = Vec::new();
    let mut keys = BTreeSet::new();
    for address in split(&without_quoted_names(text)) {
        if keys.insert(key(address)) {
            addresses.push(address.to_owned());
        }
        if addresses.len() > MAX_ADDRESSES {
            let number = MAX_ADDRESSES.to_string();
            return Err(invalid(fill(&t.invite_addresses_too_many, "number", &number)));
        }
    }
    if addresses.is_empty() { Err(invalid(t.email_invalid.clone())) } else { Ok(addresses) }
}

/// Removes each name in quotes before `<`, because it may contain separators.
fn without_quoted_names(mut text: &str) -> String {
    let mut kept = String::new();
    while let Some((before, rest)) = text.split_once('"')
        && let Some((quoted, after)) = rest.split_once('"')
    {
        let is_name = after.trim_start_matches(' ').starts_with('<');
        kept.extend([before, " ", if is_name { "" } else { quoted }, " "]);
        text = after;
    }
    kept + text
}

/// Splits a text into addresses, and omits the name in `Name <address>`.
fn split(text: &str) -> Vec<&str> {
    // Outlook separates by semicolons, and writes names as `Doe, Jane`.
    let has_semicolons = text.contains(';');
    let ends_entry = |one: char| SEPARATORS.contains(&one) || (one == ',' && !has_semicolons);
    let mut addresses = Vec::new();
    for mut entry in text.split(ends_entry) {
        while let Some((name, rest)) = entry.split_once('<')
            && let Some((address, after)) = rest.split_once('>')
        {
            addresses.extend(words(name).filter(|word| word.contains('@')));
            addresses.push(if address.trim().is_empty() { "<>" } else { address.trim() });
            entry = after;
        }
        // The other cells in the row of a spreadsheet are names.
        let is_row = entry.trim().contains('\t') && entry.contains('@');
        addresses.extend(words(entry).filter(|word| !is_row || word.contains('@')));
    }
    addresses
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|one: char| one == ',' || one.is_whitespace()).filter(|word| !word.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pasted_lists_are_split_into_addresses() {
        for text in [
            "a@x.example,b@x.example",
            " a@x.example ;\tb@x.example; ",
            "a@x.example\r\n\r\nb@x.example",
            "Ann\tde Vries\ta@x.example\r\nBob\tRoe\tb@x.example",
            "a@x.example Bob Roe <b@x.example>",
            "Ann <a@x.example> Bob <b@x.example>",
            "Doe, Ann <a@x.example>; Roe, Bob <b@x.example>",
            r#""Doe, Ann; c@x.example" <a@x.example>, "b@x.example""#,
        ] {
            assert_eq!(
                split(&without_quoted_names(text)),
                ["a@x.example", "b@x.example"],
                "{text}"
            );
        }
        assert_eq!(split("carol, Bob <b@x.example>, <d"), ["carol", "b@x.example", "<d"]);
    }
}
