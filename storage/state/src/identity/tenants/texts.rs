//! The texts of hosted pages and mails that a tenant has written itself.

use serde::{Deserialize, Serialize};

use super::{OwnLanguages, OwnTexts, Tenant};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;

/// Maximum number of languages in which a tenant has its own texts.
const MAX_LANGUAGES: usize = 30;

/// Replaces the tenant's own texts in a language.
///
/// Decision: the proposer validates keys and placeholders, and `apply` does not. They differ between versions
/// of the program, so one replica could otherwise accept a text that another rejects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetTexts {
    /// BCP 47 tag.
    pub language: String,
    pub texts: OwnTexts,
}

impl Command for SetTexts {
    const NAME: &'static str = "tenants.set_texts";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        replace(context, &self.language, Some(&self.texts))
    }
}

/// Removes the tenant's own texts in one language.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveTexts {
    /// BCP 47 tag.
    pub language: String,
}

impl Command for RemoveTexts {
    const NAME: &'static str = "tenants.remove_texts";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        replace(context, &self.language, None)
    }
}

fn replace(
    context: &mut ApplyContext<'_, '_>,
    tag: &str,
    texts: Option<&OwnTexts>,
) -> Result<(), ApplyError> {
    let tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
    if context.get::<OwnTexts>(tag)?.as_ref() == texts {
        return Ok(());
    }
    let mut languages = context.get::<OwnLanguages>(())?.unwrap_or_default();
    if let Some(texts) = texts {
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
