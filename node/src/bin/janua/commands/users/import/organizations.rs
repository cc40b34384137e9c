//! Organizations of an export. Their `externalId` identifies them in a later import.
//!
//! Invariant: members join only an organization with this id, which only a server sets. Any user may have created one
//! with the same slug.

use janua_http::types::fields::{FieldValue, RequiredName, Slug};
use janua_importers::export::ExportedOrganization;
use janua_importers::user::{elements, text};
use reqwest::Method;
use serde_json::{Value, json};

use super::upload::{Target, Upload};
use crate::failure::Failure;

/// Finds or creates the organization in the tenant.
pub async fn import(
    organization: &ExportedOrganization,
    upload: &Upload,
) -> Result<Target, Failure> {
    let ExportedOrganization { id, name, slug } = organization;
    if let Some(id) = text(&find(upload, "externalId", id).await?[0]["id"]) {
        return Ok(Target::Existing(id));
    }
    if let Some(invalid) =
        Slug::new(slug).detail("alias").or(RequiredName::new(name).detail("name"))
    {
        let reason =
            format!("The {} of the organization {slug} {}", invalid.field, invalid.message);
        return Ok(Target::Impossible(reason));
    }
    if elements(&find(upload, "search", slug).await?).iter().any(|one| one["slug"] == *slug) {
        return Ok(Target::Impossible(format!("Another organization has the slug {slug}")));
    }
    if upload.is_dry_run {
        return Ok(Target::Planned);
    }
    let body = json!({ "name": name, "slug": slug, "externalId": id });
    let created =
        upload.send(Method::POST, "/organizations", |request| request.json(&body)).await?;
    Ok(Target::Existing(text(&created["id"]).unwrap_or_default()))
}

async fn find(upload: &Upload, filter: &str, value: &str) -> Result<Value, Failure> {
    let mut query = url::form_urlencoded::Serializer::new(String::new());
    let path = format!("/organizations?limit=100&{}", query.append_pair(filter, value).finish());
    Ok(upload.send(Method::GET, &path, |request| request).await?["organizations"].take())
}
