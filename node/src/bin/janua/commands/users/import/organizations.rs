//! The organizations that the tenant has before an import.

use janua_base::ids::OrganizationId;
use janua_importers::product::PresentOrganizations;
use reqwest::Method;
use serde_json::json;

use super::replies::CurrentTenant;
use super::upload::Upload;
use crate::commands::users::export::Page;
use crate::failure::Failure;

/// Reads the first pages of an export, which have no users.
pub async fn present(
    upload: &Upload,
    tenant: &CurrentTenant,
) -> Result<PresentOrganizations, Failure> {
    let path = format!("/admin/tenants/{}/users/export", tenant.id);
    let mut present = PresentOrganizations::default();
    let mut cursor = None;
    loop {
        let body = json!({ "organizations": true, "cursor": cursor });
        let page: Page = upload.send(Method::POST, &path, |request| request.json(&body)).await?;
        present.extend(page.resources);
        cursor = page.next_cursor.filter(|next| next.starts_with(OrganizationId::PREFIX));
        if cursor.is_none() {
            return Ok(present);
        }
    }
}
