//! Rendering of the mails that the state machine writes: lists of things that have ended.

use janua_state::frame::notice::{Item, Notice, NoticeKind};

use super::message::{MailContent, MailKind};
use super::render::{Rendered, is_harmless, render_with_list};
use super::texts::Language;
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
        render_with_list(
            message,
            &lines(notice, Language::of(&settings.mail.locale)),
            settings,
            &[],
        )
    }
}

/// Returns one line for each item. A stranger may have named the organization, so its id replaces a suspicious name.
fn lines(notice: &Notice, language: Language) -> Vec<String> {
    let mut lines = Vec::new();
    for section in &notice.sections {
        let is_shown = is_harmless(&section.name) && !section.name.contains('\n');
        let name = if is_shown { section.name.clone() } else { section.organization.to_string() };
        lines.extend(section.items.iter().map(|item| format!("{name}: {}", text(item, language))));
    }
    if notice.has_more {
        lines.push(match language {
            Language::English => {
                "Further entries are in the audit log of each organization.".into()
            }
            Language::Spanish => "Hay más entradas en el registro de cada organización.".into(),
        });
    }
    lines
}

fn text(item: &Item, language: Language) -> String {
    match (language, item) {
        (Language::English, Item::Invitation(email)) => format!("invitation of {email} revoked"),
        (Language::Spanish, Item::Invitation(email)) => format!("invitación de {email} revocada"),
        (Language::English, Item::SetupLink) => "setup link revoked".into(),
        (Language::Spanish, Item::SetupLink) => "enlace de configuración revocado".into(),
        (Language::English, Item::ScimToken) => "SCIM token revoked".into(),
        (Language::Spanish, Item::ScimToken) => "token de SCIM revocado".into(),
        (Language::English, Item::Text { english, .. }) => english.clone(),
        (Language::Spanish, Item::Text { spanish, .. }) => spanish.clone(),
        (Language::English, Item::Connection(id)) => format!("connection {id} disabled"),
        (Language::Spanish, Item::Connection(id)) => format!("conexión {id} desactivada"),
        (Language::English, Item::Certificate { connection, expires }) => {
            format!("the certificate of connection {connection} expires at {expires}")
        }
        (Language::Spanish, Item::Certificate { connection, expires }) => {
            format!("el certificado de la conexión {connection} caduca el {expires}")
        }
    }
}
