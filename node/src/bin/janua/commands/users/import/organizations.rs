//! The organizations of the tenant, and the lines for those of Keycloak.

use janua_base::ids::OrganizationId;
use janua_importers::export::ExportedOrganization;
use janua_importers::lines::ExportedLine;
use janua_importers::product::{PresentOrganizations, valid_name};
use janua_importers::user::{Code, Problem};
use reqwest::Method;
use serde_json::{Value, json};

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

/// Returns the line of an organization. A limited key can choose any external id, so a taken one must not fail the line.
pub fn line(organization: &ExportedOrganization, present: &PresentOrganizations) -> ExportedLine {
    let ExportedOrganization { id, name, slug } = organization;
    let mut problems = Vec::new();
    let name = valid_name(Some(name), id, &mut problems);
    let mut line = json!({ "type": "organization", "formerId": id, "name": name, "slug": slug });
    if present.is_external_id_taken(id) {
        line["externalId"] = Value::Null;
        problems.push(Problem::new(Code::FieldLost, "externalId: belongs to another organization"));
    }
    ExportedLine::new(&line, problems)
}
