//! Rendering of the mails that the state machine writes: lists of things that have ended.

use janua_services::texts::{Texts, fill};
use janua_state::frame::notice::{Item, Notice, NoticeKind};

use super::message::{MailContent, MailKind};
use super::safe_text::safe_name;
use crate::tenant::TenantRef;

impl TenantRef {
    /// Returns the content of a notice. Its link leads to the page on which the recipient can react.
    pub(super) fn notice_content(&self, notice: &Notice) -> MailContent {
        let page = match notice.kind {
            NoticeKind::AttachmentsEnded
            | NoticeKind::ScimTokenEnded
            | NoticeKind::AuthorLeft
            | NoticeKind::CredentialIssued
            | NoticeKind::CertificateExpiring => "/ui/organizations",
            NoticeKind::AccountApproved | NoticeKind::AccountReset => "/ui/sign-in",
            NoticeKind::PasskeysEnded => "/ui/passkeys",
            _ => "/ui/account",
        };
        let link = self.link(page, &[("tenant", self.id().as_str())]);
        MailContent::new(MailKind::Notice(notice.kind), &notice.to, link)
    }
}

/// Returns one line for each item. A stranger may have named the organization, so its id replaces a suspicious name.
pub(super) fn lines(notice: &Notice, t: &Texts) -> Vec<String> {
    let mut lines = Vec::new();
    for section in &notice.sections {
        let name = safe_name(&section.name).unwrap_or_else(|| section.organization.to_string());
        lines.extend(section.items.iter().map(|item| format!("{name}: {}", text(item, t))));
    }
    if notice.has_more {
        lines.push(t.mail.item_more.clone());
    }
    lines
}

fn text(item: &Item, t: &Texts) -> String {
    match item {
        Item::Invitation(email) => fill(&t.mail.item_invitation, "email", email),
        Item::SetupLink => t.mail.item_setup_link.clone(),
        Item::ScimToken => t.mail.item_scim_token.clone(),
        Item::Text { key, id, user } => {
            let user = user.map(|user| user.to_string()).unwrap_or_default();
            fill(&fill(t.get(key).unwrap_or("{id}"), "id", id), "user", &user)
        }
        Item::Connection(id) => fill(&t.mail.item_connection, "id", &id.to_string()),
        Item::Certificate { connection, expires } => {
            let text = fill(&t.mail.item_certificate, "id", &connection.to_string());
            fill(&text, "time", &expires.to_string())
        }
    }
}
