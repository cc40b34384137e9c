//! A tenant's own texts of hosted pages and mails.

use std::collections::BTreeMap;

use garde::Validate;
use janua_actors::error::RequestError;
use janua_http::call::Call;
use janua_http::configuration::{Outline, Plan, Resource, Section};
use janua_http::endpoint::{Endpoint, Limit, delete, get, put};
use janua_http::error::{Code, Error};
use janua_http::preconditions::entity_tag;
use janua_http::request::input::{Empty, Json};
use janua_http::response::output::{Data, Done, Tagged};
use janua_http::types::fields::{FieldValue, Locale};
use janua_identity::tenants::{LanguageTexts, TenantConfiguration};
use janua_services::texts::BUILT_IN;
use janua_state::identity::tenants::{OwnLanguages, OwnTexts, RemoveTexts, SetTexts};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::current::{READ, WRITE};

const PATH: &str = "/tenant/texts/{language}";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/tenant/texts", READ, Limit::Api, list).describes("List the tenant's languages"),
        get(PATH, READ, Limit::Api, show)
            .describes("Get the tenant's texts in a language, and their defaults"),
        put(PATH, WRITE, Limit::Api, replace)
            .describes("Replace the tenant's texts in a language")
            .errors(&[Code::QuotaExceeded, Code::ManagedResource, Code::PreconditionFailed]),
        delete(PATH, WRITE, Limit::Api, remove)
            .describes("Remove the tenant's texts in a language")
            .errors(&[Code::ManagedResource]),
    ]
}

/// The languages of pages and mails.
#[derive(Serialize, ToSchema)]
pub struct LanguageList {
    /// Built-in languages, and those that the tenant has added.
    languages: Vec<Language>,
}

/// A language.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Language {
    /// Language tag (BCP 47), such as `pt-BR`.
    #[schema(example = "de")]
    language: String,
    /// Label of the language in the language menu.
    #[schema(example = "Deutsch")]
    name: String,
    /// True if Janua includes texts in this language.
    built_in: bool,
    /// True if no native speaker has reviewed the built-in texts.
    needs_review: bool,
    /// The `source` of the configuration document that manages the texts. Absent if none does.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "git")]
    managed_by: Option<String>,
}

/// The texts of a language, by their keys.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Texts {
    /// Language tag (BCP 47), such as `pt-BR`.
    #[schema(example = "en")]
    language: String,
    /// The tenant's own texts by key. They replace the defaults.
    #[schema(example = json!({ "sign_in": "Log in" }))]
    texts: BTreeMap<String, String>,
    /// Default text of every key. It applies where the tenant has no text of its own.
    #[schema(example = json!({ "sign_in": "Sign in" }))]
    defaults: BTreeMap<String, String>,
    /// The `source` of the configuration document that manages the texts. Absent if none does.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "git")]
    managed_by: Option<String>,
}

/// All own texts of a language.
#[derive(Default, Serialize, Deserialize, Validate, ToSchema)]
pub struct SetTextsRequest {
    /// Plain texts by key, which replace all of the tenant's texts in this language. Omitted keys
    /// have their defaults.
    #[garde(skip)]
    #[schema(example = json!({ "sign_in": "Log in" }))]
    texts: BTreeMap<String, String>,
}

async fn list(call: Call, _: Empty) -> Result<Data<LanguageList>, Error> {
    let tenant = call.tenant()?;
    let settings = tenant.settings().await?;
    let records = tenant.read().await?;
    let mut languages = Vec::new();
    for texts in settings.texts.languages() {
        let built_in = BUILT_IN.iter().find(|language| language.tag == texts.tag);
        languages.push(Language {
            language: texts.tag.clone(),
            name: texts.language_name.clone(),
            built_in: built_in.is_some(),
            needs_review: built_in.is_some_and(|language| !language.is_reviewed),
            managed_by: tenant.view(&records).managed_by(OwnTexts::SECTION, &texts.tag)?,
        });
    }
    Ok(Data(LanguageList { languages }))
}

async fn show(call: Call, _: Empty) -> Result<Tagged<Texts>, Error> {
    read(&call).await
}

async fn replace(call: Call, Json(body): Json<SetTextsRequest>) -> Result<Tagged<Texts>, Error> {
    let language = language(&call)?;
    let tenant = call.tenant()?;
    let current = async { Ok(read(&call).await?.0) };
    let _permit = call.require_version(tenant, format!("texts {language}"), current).await?;
    let configuration = TenantConfiguration::of(tenant);
    configuration.set_texts(&call.context(), language, body.texts).await?;
    read(&call).await
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    call.propose(RemoveTexts { language: language(&call)? }).await?;
    Ok(Done("Texts removed"))
}

async fn read(call: &Call) -> Result<Tagged<Texts>, Error> {
    let language = language(call)?;
    let LanguageTexts { texts, defaults } =
        TenantConfiguration::of(call.tenant()?).texts(&language).await?;
    let managed_by = call.managed_by(OwnTexts::SECTION, &language).await?;
    Ok(Tagged(entity_tag(&texts), Texts { language, texts, defaults, managed_by }))
}

fn language(call: &Call) -> Result<String, Error> {
    Locale::new(call.parameters.get("language").unwrap_or_default()).checked("language")
}

/// The tenant's own texts in the configuration document, by language.
pub(super) struct TextSection;

impl Section for TextSection {
    const OUTLINE: Outline = Outline {
        key_field: None,
        // Before the settings, because `mail.locale` may name one of these languages.
        ..Outline::new(OwnTexts::SECTION, 45)
    };
    type Fields = SetTextsRequest;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        for tag in plan.view().get::<OwnLanguages>(())?.unwrap_or_default().tags {
            let stored = plan.view().get::<OwnTexts>(tag.as_str())?.unwrap_or_default();
            let shown = SetTextsRequest { texts: stored.0.clone() };
            found.extend(plan.resource::<OwnTexts>(tag.as_str(), &stored, &tag, &shown)?);
        }
        Ok(found)
    }

    async fn save(
        plan: &mut Plan<'_>,
        key: &str,
        _: Option<&str>,
        fields: SetTextsRequest,
    ) -> Result<String, Error> {
        let language = Locale::new(key).checked("language")?;
        // Otherwise two keys could name the same language.
        if language != key {
            return Err(
                RequestError::field("language", format!("must be spelled {language}")).into()
            );
        }
        TenantConfiguration::check_texts(&fields.texts)?;
        plan.run(SetTexts { language, texts: OwnTexts(fields.texts) })?;
        Ok(key.into())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        Ok(plan.run(RemoveTexts { language: id.into() })?)
    }
}
