//! Uploaded images in the section `settings`. A document has each as a data URL (RFC 2397), which suits every cluster.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_actors::error::RequestError;
use janua_http::configuration::Plan;
use janua_http::error::Error;
use janua_identity::tenants::{image_media_type, parse_logo};
use janua_state::identity::configuration::{DocumentStep, Mark};
use janua_state::identity::tenants::{Logo, SetLogo, Tenant};
use serde_json::Value;

use super::planner::Planner;
use crate::tenants::logos::{self, SCHEMES};

/// Returns a PNG, JPEG or WebP file as a data URL; `None` for any other file.
pub fn data_url(file: &[u8]) -> Option<String> {
    Some(format!("data:{};base64,{}", image_media_type(file)?, STANDARD.encode(file)))
}

/// Replaces the URLs of the tenant's uploads in exported settings by the images.
pub(super) fn embed(plan: &Plan<'_>, tenant: &Tenant, settings: &mut Value) -> Result<(), Error> {
    for (_, field) in SCHEMES {
        let url = settings["branding"][field].as_str().unwrap_or_default();
        if let Some(image) = find_upload(plan, tenant, url)?.and_then(|logo| data_url(&logo.0)) {
            settings["branding"][field] = image.into();
        }
    }
    Ok(())
}

fn find_upload(plan: &Plan<'_>, tenant: &Tenant, url: &str) -> Result<Option<Logo>, Error> {
    let (location, query) = url.split_once('?').unwrap_or((url, ""));
    let Some((base, path)) = location.rsplit_once("/tenants/") else { return Ok(None) };
    let Some((name, scheme)) = path.split_once("/logos/") else { return Ok(None) };
    let is_own = (name == tenant.id.as_str() || name == tenant.slug)
        && plan.tenant.urls().accepted_bases.iter().any(|own| own == base);
    // The query still identifies the image after the node has moved, for example to another port.
    Ok(plan.view().get::<Logo>(scheme)?.filter(|logo| is_own || query == logos::query(logo)))
}

impl Planner<'_> {
    /// Uploads the images in a patch of the settings, and replaces them by their URLs. Returns the changed settings.
    pub(super) fn save_images(&mut self, patch: &mut Value) -> Result<BTreeSet<String>, Error> {
        let mut changed = BTreeSet::new();
        for (scheme, field) in SCHEMES {
            let setting = format!("branding.{field}");
            let path = Mark::path(logos::SECTION, scheme);
            let source = self.command.source.clone();
            let is_managed =
                self.plan.view().managed_by(logos::SECTION, scheme)?.as_ref() == Some(&source);
            let Some(logo) = decode(&format!("settings.{setting}"), &patch["branding"][field])?
            else {
                if is_managed {
                    self.command.steps.push(DocumentStep {
                        marks: vec![(path, None)],
                        ..DocumentStep::default()
                    });
                }
                continue;
            };
            patch["branding"][field] = logos::url(self.plan.tenant, scheme, &logo).into();
            if is_managed && self.plan.view().get::<Logo>(scheme)?.as_ref() == Some(&logo) {
                continue;
            }
            self.plan.run(SetLogo { scheme: scheme.into(), logo })?;
            let id = scheme.to_owned();
            let key = field.to_owned();
            let mark =
                Mark { id, source, key, is_disabled: false, directory_groups: BTreeMap::new() };
            let commands = self.plan.take_commands();
            let marks = vec![(path, Some(mark))];
            self.command.steps.push(DocumentStep { expected: None, commands, marks });
            changed.insert(setting);
        }
        Ok(changed)
    }
}

/// Returns the image in a data URL; `None` for any other value except markup, such as an SVG file.
fn decode(field: &str, value: &Value) -> Result<Option<Logo>, RequestError> {
    if value.as_str().is_some_and(|text| text.trim_start().starts_with('<')) {
        return Err(RequestError::field(
            field,
            "must be an https URL, or a PNG, JPEG or WebP file",
        ));
    }
    let Some(url) = value.as_str().filter(|url| url.starts_with("data:")) else { return Ok(None) };
    let image = url.split_once(";base64,").and_then(|(_, content)| STANDARD.decode(content).ok());
    let image = image.ok_or_else(|| RequestError::field(field, "must be a data URL in Base64"))?;
    parse_logo(field, image).map(Some)
}
