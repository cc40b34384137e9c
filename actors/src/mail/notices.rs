//! Rendering of the mails that the state machine writes: lists of things that have ended.

use janua_services::texts::{Texts, fill};
use janua_state::frame::notice::{Item, Notice, NoticeKind};

use super::message::{MailContent, MailKind};
use super::render::{Rendered, is_harmless, render_with_list};
use crate::error::RequestError;
use crate::settings::Settings;
use crate::tenant::TenantRef;

impl TenantRef {
    /// Renders a notice. Its link leads to the page on which the recipient can react.
    pub(super) fn render_notice(
        &self,
        notice: &Notice,
        settings: &Settings,
    ) -> Result<Rendered, RequestError> {
        let (kind, page) = match notice.kind {
            NoticeKind::AttachmentsEnded => (MailKind::AttachmentsEnded, "/ui/organizations"),
            NoticeKind::ScimTokenEnded => (MailKind::ScimTokenEnded, "/ui/organizations"),
            NoticeKind::AuthorLeft => (MailKind::AuthorLeft, "/ui/organizations"),
            NoticeKind::CertificateExpiring => (MailKind::CertificateExpiring, "/ui/organizations"),
            NoticeKind::MfaReset => (MailKind::MfaReset, "/ui/account"),
        };
        let link = self.link(page, &[("tenant", self.id().as_str())]);
        let to = notice.to.clone();
        let message = MailContent { kind, to, name: None, link, valid_ms: None, invitation: None };
        let t = settings.texts.select([settings.mail.locale.as_str()]);
        render_with_list(message, &lines(notice, &t), settings)
    }
}

/// Returns one line for each item. A stranger may have named the organization, so its id replaces a suspicious name.
fn lines(notice: &Notice, t: &Texts) -> Vec<String> {
    let mut lines = Vec::new();
    for section in &notice.sections {
        let is_shown = is_harmless(&section.name) && !section.name.contains('\n');
        let name = if is_shown { section.name.clone() } else { section.organization.to_string() };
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
