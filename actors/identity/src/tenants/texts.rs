//! A tenant's own texts of hosted pages and mails. A language is a tag in its usual spelling.

use std::collections::BTreeMap;

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_services::texts::{Catalogue, Entries, placeholders};
use janua_state::frame::event_type::is_product_name;
use janua_state::identity::tenants::{OwnLanguages, OwnTexts, SetTexts};

use super::TenantConfiguration;

/// Maximum length of a text, in characters.
const MAX_TEXT_LENGTH: usize = 2000;

/// Maximum number of placeholders in a text. Each may repeat a long value.
const MAX_PLACEHOLDERS: usize = 8;

/// Maximum size of the texts of one language, in bytes.
const MAX_LANGUAGE_BYTES: usize = 128 * 1024;

/// The texts of a tenant in one language.
pub struct LanguageTexts {
    /// The tenant's own texts.
    pub texts: Entries,
    /// The texts that apply without them.
    pub defaults: Entries,
}

impl TenantConfiguration<'_> {
    /// Reads the texts of a language, which the tenant need not have yet.
    pub async fn texts(self, language: &str) -> Result<LanguageTexts, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let mut layers = BTreeMap::new();
        for tag in view.get::<OwnLanguages>(())?.unwrap_or_default().tags {
            if tag == "en" || language.starts_with(&tag) {
                let OwnTexts(texts) = view.get::<OwnTexts>(tag.as_str())?.unwrap_or_default();
                layers.insert(tag, texts);
            }
        }
        let texts = layers.insert(language.to_owned(), Entries::new()).unwrap_or_default();
        Ok(LanguageTexts { texts, defaults: editable(&Catalogue::new(&layers), language) })
    }

    /// Replaces the tenant's own texts of a language, unless [`Self::check_texts`] rejects them.
    pub async fn set_texts(
        self,
        context: &Context,
        language: String,
        texts: Entries,
    ) -> Result<(), RequestError> {
        Self::check_texts(&texts)?;
        self.tenant.propose(context, SetTexts { language, texts: OwnTexts(texts) }).await
    }

    /// Rejects unknown keys, unknown placeholders, and texts beyond the limits.
    pub fn check_texts(texts: &Entries) -> Result<(), RequestError> {
        if texts.iter().map(|(key, text)| key.len() + text.len()).sum::<usize>()
            > MAX_LANGUAGE_BYTES
        {
            let rule = format!("must have at most {MAX_LANGUAGE_BYTES} bytes");
            return Err(RequestError::field("texts", rule));
        }
        let english = editable(&Catalogue::default(), "en");
        for (key, text) in texts {
            let checked = match english.get(key) {
                Some(original) => check_text(text, original),
                // The sentence for an event of the product may name any of its details.
                None if key.strip_prefix("audit.").is_some_and(is_product_name) => {
                    check_text(text, text)
                }
                None => Err("is not known".into()),
            };
            checked.map_err(|rule| RequestError::field(&format!("texts.{key}"), rule))?;
        }
        Ok(())
    }
}

fn check_text(text: &str, original: &str) -> Result<(), String> {
    if text.trim().is_empty() || text.chars().count() > MAX_TEXT_LENGTH {
        return Err(format!("must have 1 to {MAX_TEXT_LENGTH} characters"));
    }
    if text.matches('{').count() > MAX_PLACEHOLDERS {
        return Err(format!("must have at most {MAX_PLACEHOLDERS} placeholders"));
    }
    match placeholders(text).difference(&placeholders(original)).next() {
        Some(name) => Err(format!("cannot have the placeholder {{{name}}}")),
        None => Ok(()),
    }
}

/// Returns the texts that a tenant can override. The console belongs to no tenant.
fn editable(catalogue: &Catalogue, language: &str) -> Entries {
    let texts = catalogue.select([language]);
    let entries = texts.entries().filter(|(key, _)| {
        !["console.", "mail.administrator_link.", "mail.backup_warning.", "mail.ldap_run_held."]
            .iter()
            .any(|start| key.starts_with(start))
    });
    entries.map(|(key, text)| (key.into(), text.into())).collect()
}
