//! A sample mail, for the preview of a tenant's branding.

use std::time::Duration;

use janua_state::frame::command::Rejection;

use super::message::{MailContent, MailKind};
use super::render::render;
use crate::error::RequestError;
use crate::outbox::millis;
use crate::settings::Settings;
use crate::tenant::TenantRef;

impl TenantRef {
    /// Renders the HTML of the mail of a type with these settings. Its link contains no token.
    /// The mail says when the link expires only if `ttl` is given.
    pub fn sample_mail(
        &self,
        settings: &Settings,
        kind: &str,
        ttl: Option<Duration>,
    ) -> Result<String, RequestError> {
        settings
            .texts
            .select([])
            .get(&format!("mail.{kind}.subject"))
            .ok_or(Rejection::NotFound)?;
        let mut content = MailContent {
            kind: MailKind::Extension(kind.into()),
            to: "alice@example.com".into(),
            name: Some("Alice".into()),
            link: self.link("/ui/verify", &[]),
            valid_ms: ttl.map(millis),
            invitation: None,
            code: None,
        };
        if kind == MailKind::EmailCode.name() {
            content.link.clear();
            content.code = Some("40719263".into());
        }
        Ok(render(content, settings)?.html)
    }
}
