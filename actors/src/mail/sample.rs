//! A sample mail, for the preview of a tenant's branding.

use std::time::Duration;

use super::message::{MailContent, MailKind};
use super::render::render;
use crate::error::RequestError;
use crate::outbox::millis;
use crate::settings::Settings;
use crate::tenant::TenantRef;

impl TenantRef {
    /// Renders the HTML of a verification mail with these settings. Its link contains no token.
    pub fn sample_mail(&self, settings: &Settings, ttl: Duration) -> Result<String, RequestError> {
        let content = MailContent {
            kind: MailKind::Verification,
            to: "alice@example.com".into(),
            name: Some("Alice".into()),
            link: self.link("/ui/verify", &[]),
            valid_ms: Some(millis(ttl)),
            invitation: None,
        };
        Ok(render(content, settings)?.html)
    }
}
