//! Organizations of Keycloak. Their `formerId` identifies them in a later import.

use std::collections::HashMap;

use janua_importers::export::ExportedOrganization;
use janua_importers::lines::{self, LineType};
use janua_importers::product::valid_name;
use janua_importers::user::{Code, Problem};
use serde::Serialize;
use serde_json::{Value, json};

use super::batches::{BATCH_LINES, TENANT_IMPORT, send};
use super::summary::{Outcome, Summary};
use super::upload::{Target, Upload};
use crate::failure::Failure;

/// A line of `POST /tenant/import`.
#[derive(Serialize)]
#[serde(tag = "type", rename = "organization", rename_all = "camelCase")]
struct Line<'a> {
    former_id: &'a str,
    name: String,
    slug: &'a str,
    /// Absent for the default, the former id.
    #[serde(skip_serializing_if = "Option::is_none")]
    external_id: Option<Value>,
}

/// Finds or creates each organization in the tenant. The summary receives only their problems.
pub async fn import<'a>(
    organizations: &'a [ExportedOrganization],
    upload: &Upload,
    summary: &mut Summary,
) -> Result<HashMap<&'a str, Target>, Failure> {
    let mut targets = HashMap::new();
    for batch in organizations.chunks(BATCH_LINES) {
        let lines = Vec::from_iter(batch.iter().map(line));
        let body = String::from_iter(lines.iter().map(|(line, _)| format!("{}\n", json!(line))));
        let results = send(upload, TENANT_IMPORT, body.into()).await?;
        for ((organization, (mut line, mut problems)), mut result) in
            batch.iter().zip(lines).zip(results)
        {
            let ExportedOrganization { id, slug, .. } = organization;
            if result.errors.iter().any(|error| error.code == "external_id_taken") {
                line.external_id = Some(Value::Null);
                problems.push(Problem::new(
                    Code::FieldLost,
                    "externalId: belongs to another organization",
                ));
                result = send(upload, TENANT_IMPORT, json!(line).to_string().into())
                    .await?
                    .pop()
                    .unwrap_or(result);
            }
            problems.extend(result.problems());
            summary.add_remarks(lines::Resource {
                line_type: LineType::Organization,
                id: id.clone(),
                organization: None,
                problems,
            });
            let target = match (result.id, result.result) {
                (Some(id), _) => Target::Existing(id),
                (None, Outcome::Created) => Target::Planned,
                (None, _) => Target::Impossible(format!("The organization {slug} is not imported")),
            };
            targets.insert(id.as_str(), target);
        }
    }
    Ok(targets)
}

fn line(
    ExportedOrganization { id, name, slug }: &ExportedOrganization,
) -> (Line<'_>, Vec<Problem>) {
    let mut problems = Vec::new();
    let name = valid_name(Some(name), id, &mut problems);
    (Line { former_id: id, name, slug, external_id: None }, problems)
}
