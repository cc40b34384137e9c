//! A tenant's own texts of hosted pages and mails.

use std::collections::BTreeMap;

use garde::Validate;
use janua_http::call::Call;
use janua_http::endpoint::{Endpoint, Limit, delete, get, put};
use janua_http::error::{Code, Error};
use janua_http::fields::{FieldValue, Locale};
use janua_http::input::{Empty, Json};
use janua_http::output::{Data, Done};
use janua_identity::tenants::{LanguageTexts, TenantTexts};
use janua_services::texts::BUILT_IN;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::current::{READ, WRITE};

const PATH: &str = "/tenant/texts/{language}";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/tenant/texts", READ, Limit::Api, list).describes("List the tenant's languages"),
        get(PATH, READ, Limit::Api, show)
            .describes("Get the texts of a language, and their defaults")
            .errors(&[Code::ValidationError]),
        put(PATH, WRITE, Limit::Api, replace)
            .describes("Replace the texts of a language")
            .errors(&[Code::QuotaExceeded]),
        delete(PATH, WRITE, Limit::Api, remove)
            .describes("Remove the texts of a language")
            .errors(&[Code::ValidationError]),
    ]
}

/// The languages of pages and mails.
#[derive(Serialize, ToSchema)]
pub struct LanguageList {
    languages: Vec<Language>,
}

/// A language.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Language {
    #[schema(example = "de")]
    language: String,
    #[schema(example = "Deutsch")]
    name: String,
    built_in: bool,
    /// True if no native speaker has reviewed the built-in texts.
    needs_review: bool,
}

/// The texts of a language, by their keys.
#[derive(Serialize, ToSchema)]
pub struct Texts {
    #[schema(example = "en")]
    language: String,
    #[schema(example = json!({ "sign_in": "Log in" }))]
    texts: BTreeMap<String, String>,
    #[schema(example = json!({ "sign_in": "Sign in" }))]
    defaults: BTreeMap<String, String>,
}

/// All own texts of a language.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct SetTextsRequest {
    #[garde(skip)]
    #[schema(example = json!({ "sign_in": "Log in" }))]
    texts: BTreeMap<String, String>,
}

async fn list(call: Call, _: Empty) -> Result<Data<LanguageList>, Error> {
    let settings = call.tenant()?.settings().await?;
    let languages = settings.texts.languages().iter().map(|texts| {
        let built_in = BUILT_IN.iter().find(|language| language.tag == texts.tag);
        Language {
            language: texts.tag.clone(),
            name: texts.language_name.clone(),
            built_in: built_in.is_some(),
            needs_review: built_in.is_some_and(|language| !language.is_reviewed),
        }
    });
    Ok(Data(LanguageList { languages: languages.collect() }))
}

async fn show(call: Call, _: Empty) -> Result<Data<Texts>, Error> {
    read(&call).await
}

async fn replace(call: Call, Json(body): Json<SetTextsRequest>) -> Result<Data<Texts>, Error> {
    TenantTexts::of(call.tenant()?)
        .set(&call.context(), &language(&call)?, Some(body.texts))
        .await?;
    read(&call).await
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    TenantTexts::of(call.tenant()?).set(&call.context(), &language(&call)?, None).await?;
    Ok(Done("Texts removed"))
}

async fn read(call: &Call) -> Result<Data<Texts>, Error> {
    let language = language(call)?;
    let LanguageTexts { texts, defaults } = TenantTexts::of(call.tenant()?).get(&language).await?;
    Ok(Data(Texts { language, texts, defaults }))
}

fn language(call: &Call) -> Result<String, Error> {
    Locale::new(call.parameters.get("language").unwrap_or_default()).checked("language")
}
