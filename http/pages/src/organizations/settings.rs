//! Hosted page with the settings of an organization.

use askama::Template;
use http::StatusCode;
use janua_base::secret::Secret;
use janua_http::error::{Detail, Error};
use janua_http::response::output::{Raw, Response};
use janua_http::types::fields::{
    self, Confirmation, Domains, FieldValue, Image, IpRanges, RequiredName,
};
use janua_identity::organizations::{Lockout, Members, Organizations};
use janua_identity::pictures::Pictures;
use janua_identity::single_sign_on::{self, Connections};
use janua_state::frame::feature_set::{Feature, Features};
use janua_state::frame::pagination::PageRequest;
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations::{Changes, DirectoryStatus, Settings, SettingsChanges};
use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::{DELETE, OrganizationForm, Selected, Tab};
use crate::connection::ConnectionRow;
use crate::form::kept::{KeptSecrets, SHOWN_FOR};
use crate::form_errors::TRANSLATED;
use crate::frame::Frame;
use crate::hosted_flow::parameter;
use crate::texts::fill;

/// Path of the page.
pub const PATH: &str = "/ui/organization/settings";

/// Path of the page with the directory and the roles of groups. The extension with the setup links serves it.
pub const GROUPS_PATH: &str = "/ui/organization/groups";

/// Maximum time without activity, in minutes: one year.
const MAX_TIMEOUT: u32 = 525_600;

pub(super) const WRITE: &Permission = &Permission::new("organizations:write");

/// Permission to change connections and setup links, which also need an owner.
pub const CONNECT: &Permission = &Permission::new("settings:write");

#[derive(Template)]
#[template(path = "organization_settings.html")]
struct OrganizationSettings<'a> {
    page: &'a Frame,
    tabs: Vec<Tab>,
    name: &'a str,
    logo: &'a Option<String>,
    organization: String,
    done: Option<&'a str>,
    changes_settings: bool,
    is_owner: bool,
    /// True if the organization has a feature that a setup link sets up.
    creates_links: bool,
    /// True if the section for setup links concerns only the directory.
    is_directory_only: bool,
    connections: Vec<ConnectionRow>,
    directory: DirectoryStatus,
    /// Address of the page with the directory and the roles of groups.
    groups: String,
    /// Address of the page with the domains, if the organization has any or may add one.
    domains: Option<String>,
    deletes: bool,
    /// URL of a new setup link, while the browser keeps it.
    setup_link: Option<Secret>,
    fields: &'a SettingsForm,
    /// The stored settings, for the disabled fields.
    present: SettingsForm,
}

/// Fields of the forms on the page.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct SettingsForm {
    form_token: String,
    /// Id of the organization.
    organization: String,
    /// Action: `save`, `upload`, `remove-picture`, `connect` or `delete`.
    action: String,
    name: String,
    /// The logo that the script has shrunk.
    image: Image,
    /// Domains, separated by spaces or commas.
    allowed_domains: String,
    /// Address ranges, separated by spaces or commas.
    allowed_ip_ranges: String,
    /// Minutes; empty for no limit.
    session_timeout: String,
    /// Not empty if it is chosen.
    mfa_required: String,
    /// Not empty if it is chosen.
    forbids_impersonation: String,
    /// Not empty if it is chosen.
    sso_required: String,
    /// The word `DELETE`, from the checkbox that confirms a deletion.
    confirmation: Confirmation,
}

impl OrganizationForm for SettingsForm {
    const PATH: &'static str = PATH;

    fn origin(&self) -> (&str, &str) {
        (&self.form_token, &self.organization)
    }

    async fn initial(selected: &Selected) -> Result<Self, Error> {
        Ok(Self::of(selected))
    }

    async fn stored_values(&self, selected: &Selected) -> Result<Value, Error> {
        let form = Self::of(selected);
        let texts = [form.name, form.allowed_domains, form.allowed_ip_ranges, form.session_timeout];
        Ok(json!([texts, [form.mfa_required, form.forbids_impersonation, form.sso_required]]))
    }

    async fn apply(&self, selected: &Selected) -> Result<Response, Error> {
        match self.action.as_str() {
            "connect" => {
                let create = selected.call.app.setup_links.ok_or_else(Error::not_found)?;
                let url = create(&selected.page.owner, selected.context(CONNECT)).await?;
                let kept = KeptSecrets::of(&selected.call);
                let kept = kept.with(&kept_name(selected)?, url.expose(), SHOWN_FOR);
                kept.send(selected.go_to(PATH, "&link=1")?).map(|Raw(response)| response)
            }
            action @ ("upload" | "remove-picture") => {
                let image =
                    (action == "upload").then(|| self.image.checked("image")).transpose()?;
                Pictures::of(&selected.page.owner)
                    .set_logo(&selected.context(WRITE), image)
                    .await?;
                selected.go_to(PATH, "&done=logo")
            }
            "delete" => {
                self.confirmation.checked("confirmation")?;
                Organizations::of(&selected.page.owner).delete(&selected.context(DELETE)).await?;
                selected.page.go_to_with(super::PATH, "done=deleted")
            }
            _ => {
                save(selected, self).await?;
                selected.go_to(PATH, "&done=saved")
            }
        }
    }

    async fn render(&self, selected: &Selected) -> Result<Raw, Error> {
        let present = Self::of(selected);
        // The other forms on the page do not contain the settings.
        let fields = if matches!(&*self.action, "connect" | "delete" | "upload" | "remove-picture")
        {
            &present
        } else {
            self
        };
        selected.page.show(StatusCode::OK, &OrganizationSettings::of(selected, fields).await?)
    }
}

fn kept_name(selected: &Selected) -> Result<String, Error> {
    Ok(format!(
        "setup link of {} for {}",
        selected.organization.id,
        selected.call.session()?.user()
    ))
}

async fn save(selected: &Selected, form: &SettingsForm) -> Result<(), Error> {
    let name = RequiredName::new(form.name.trim());
    let domains = Domains::new(super::entries(&form.allowed_domains));
    let ranges = IpRanges::new(super::entries(&form.allowed_ip_ranges));
    fields::check([
        name.detail("name"),
        domains.detail("allowedDomains"),
        ranges.detail("allowedIpRanges"),
    ])?;
    // The form has a lower resolution than the setting.
    let is_timeout_changed =
        form.session_timeout.trim() != SettingsForm::of(selected).session_timeout;
    let session_timeout = is_timeout_changed.then(|| timeout(&form.session_timeout)).transpose()?;
    // Browsers do not send the fields that are disabled for members other than owners.
    let is_sent = |value: &str| selected.is_owner || !value.is_empty();
    let changes = Changes {
        name: Some(name.value()?),
        settings: SettingsChanges {
            allowed_domains: Some(domains.value()?),
            sso_required: is_sent(&form.sso_required).then_some(!form.sso_required.is_empty()),
            mfa_required: Some(!form.mfa_required.is_empty()),
            forbids_sso_fallback: None,
            forbids_impersonation: Some(!form.forbids_impersonation.is_empty()),
            session_timeout,
            allowed_ip_ranges: is_sent(&form.allowed_ip_ranges).then_some(ranges.value()?),
        },
        ..Changes::default()
    };
    require_no_lockout(selected, changes.settings.clone()).await?;
    Organizations::of(&selected.page.owner).update(&selected.context(WRITE), changes).await?;
    Ok(())
}

/// Rejects a rule that the visitor does not meet, and names the step that comes first.
async fn require_no_lockout(selected: &Selected, changes: SettingsChanges) -> Result<(), Error> {
    let Selected { call, page, organization, .. } = selected;
    let lockout = Organizations::of(&page.owner)
        .find_lockout(call.session()?, call.client, organization.clone(), changes)
        .await?;
    let t = &page.frame.t;
    let (field, text) = match lockout {
        None => return Ok(()),
        Some(Lockout::AllowedIpAddress) => ("allowedIpRanges", &t.settings_lockout_address),
        Some(Lockout::Connection) => ("ssoRequired", &t.settings_lockout_connection),
        Some(Lockout::SingleSignOn) => ("ssoRequired", &t.settings_lockout_sso),
        Some(Lockout::SecondFactor) => ("mfaRequired", &t.settings_lockout_mfa),
    };
    let text = fill(text, "address", &call.client.to_canonical().to_string());
    Err(Error::invalid(vec![Detail::new(field, text).of_kind(TRANSLATED)]))
}

/// Converts minutes into seconds; `None` for no limit.
fn timeout(minutes: &str) -> Result<Option<u32>, Error> {
    let minutes = minutes.trim();
    if minutes.is_empty() {
        return Ok(None);
    }
    match minutes.parse() {
        Ok(minutes @ 1..=MAX_TIMEOUT) => Ok(Some(minutes * 60)),
        _ => {
            let rule = "must be a number of minutes, at most 525600";
            Err(Error::invalid(vec![Detail::new("sessionTimeout", rule)]))
        }
    }
}

impl<'a> OrganizationSettings<'a> {
    async fn of(selected: &'a Selected, fields: &'a SettingsForm) -> Result<Self, Error> {
        let Selected { page, organization, .. } = selected;
        let t = &page.frame.t;
        let connections =
            Connections::of(&page.owner).list(organization.id, &PageRequest::all()).await?.items;
        let features = Organizations::of(&page.owner).features(&selected.context(CONNECT)).await?;
        let domains = single_sign_on::Domains::of(&page.owner);
        let shows_domains = features.allows(Features::WITH_DOMAINS)
            || !domains.list(organization.id, &PageRequest::all()).await?.items.is_empty();
        Ok(Self {
            page: &selected.page.frame,
            tabs: selected.tabs(PATH),
            name: &selected.organization.name,
            logo: &selected.organization.logo,
            organization: selected.organization.id.to_string(),
            done: selected
                .done()
                .map(|done| if done == "logo" { &*t.logo_saved } else { &*t.settings_saved }),
            changes_settings: selected.allows(WRITE),
            is_owner: selected.is_owner,
            creates_links: features.allows(Features::WITH_SETUP_LINKS),
            is_directory_only: !features.allows(Feature::Sso) && connections.is_empty(),
            connections: connections.iter().map(|one| ConnectionRow::of(page, one)).collect(),
            directory: Members::of(&page.owner).directory_status(organization.id).await?,
            groups: selected.address(GROUPS_PATH, ""),
            domains: shows_domains.then(|| selected.address(super::domains::PATH, "")),
            deletes: selected.allows(DELETE),
            setup_link: KeptSecrets::of(&selected.call)
                .get(&kept_name(selected)?)
                .filter(|_| parameter(&selected.call.query, "link").is_some()),
            fields,
            present: SettingsForm::of(selected),
        })
    }
}

impl SettingsForm {
    /// Returns the form with the present settings.
    fn of(selected: &Selected) -> Self {
        let Settings {
            allowed_domains,
            sso_required,
            mfa_required,
            forbids_impersonation,
            session_timeout,
            allowed_ip_ranges,
            ..
        } = &selected.organization.settings;
        let chosen = |is_chosen: &bool| if *is_chosen { "1".to_owned() } else { String::new() };
        let minutes = session_timeout.map(|seconds| seconds.div_ceil(60).to_string());
        Self {
            name: selected.organization.name.clone(),
            allowed_domains: allowed_domains.join(" "),
            allowed_ip_ranges: allowed_ip_ranges.join(" "),
            session_timeout: minutes.unwrap_or_default(),
            mfa_required: chosen(mfa_required),
            forbids_impersonation: chosen(forbids_impersonation),
            sso_required: chosen(sso_required),
            ..Self::default()
        }
    }
}
