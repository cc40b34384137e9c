//! The texts of hosted pages and mails that a tenant has written itself.

use serde::{Deserialize, Serialize};

use super::{OwnLanguages, OwnTexts, Tenant};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;

/// Maximum number of languages in which a tenant has its own texts.
const MAX_LANGUAGES: usize = 30;

/// Replaces the tenant's own texts in a language.
///
/// Decision: the proposer checks keys and placeholders, because they differ between versions of the program.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetTexts {
    /// BCP 47 tag.
    pub language: String,
    /// The texts; `None` removes the language.
    pub texts: Option<OwnTexts>,
}

impl Command for SetTexts {
    const NAME: &'static str = "tenants.set_texts";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
        let tag = self.language.as_str();
        if context.get::<OwnTexts>(tag)? == self.texts {
            return Ok(());
        }
        let mut languages = context.get::<OwnLanguages>(())?.unwrap_or_default();
        if let Some(texts) = &self.texts {
            languages.tags.insert(tag.into());
            context.put::<OwnTexts>(tag, texts)?;
        } else {
            languages.tags.remove(tag);
            context.delete::<OwnTexts>(tag);
        }
        if languages.tags.len() > MAX_LANGUAGES {
            return Err(Rejection::QuotaExceeded.into());
        }
        languages.revision += 1;
        context.put::<OwnLanguages>((), &languages)?;
        Ok(tenant.updated(context, &format!("texts.{tag}"))?)
    }
}
