//! Creation, changes and deletion of organizations.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::ip_ranges::IpRanges;
use super::membership_summary::{Rules, SummaryUpdate};
use super::{
    CREATED, DELETED, ExternalIdOwner, Member, MemberCounts, Organization, Removal, Settings,
    SlugOwner, UPDATED, event, seats,
};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::feature_set::GrantedFeatures;
use crate::identity::pictures::{self, OrganizationLogo, is_present_upload};
use crate::identity::roles::{RoleId, SystemRole};
use crate::identity::users::User;
use crate::space;

/// The shortest `sessionTimeout` that needs no owner, in seconds. It leaves an owner the time to change it.
const MIN_TIMEOUT_OF_ADMINISTRATORS: u32 = 60;

/// Maximum number of organizations of which one user is a member.
pub const MAX_PER_USER: usize = 100;

/// Maximum number of members that the event of a deletion lists. The removal of each member has an event of its own.
const MAX_LISTED_MEMBERS: usize = 1000;

/// Creates an organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Create {
    pub organization: Organization,
    /// True if the slug was derived from the name. It then gets a suffix if it is taken.
    pub has_derived_slug: bool,
    /// The first owner, if a server creates the organization. It may have none yet. A user who creates an organization
    /// owns it.
    pub owner: Option<UserId>,
}

/// Changes of an organization. `None` leaves a value, `Some(None)` clears it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changes {
    /// Display name of the organization.
    pub name: Option<String>,
    /// Name of the organization in URLs.
    pub slug: Option<String>,
    /// Main domain of the organization.
    pub domain: Option<Option<String>>,
    /// URL of its logo.
    pub logo: Option<Option<String>>,
    /// Name of its subscription plan. Only a server can change it.
    pub plan: Option<String>,
    /// Status of its subscription. Only a server can change it.
    pub subscription_status: Option<String>,
    /// Maximum size of its records. Only a server can change it.
    pub storage_quota: Option<Option<u64>>,
    /// Id in the tenant's application. Only a server can change it, and the following fields except the settings.
    pub external_id: Option<Option<String>>,
    /// A JSON object in text form, which replaces the old one.
    pub metadata: Option<String>,
    pub features: Option<GrantedFeatures>,
    pub max_members: Option<Option<u32>>,
    /// Settings of the organization.
    pub settings: SettingsChanges,
}

/// Changes of the settings. `None` leaves a value.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsChanges {
    /// The domains whose addresses may join.
    pub allowed_domains: Option<Vec<String>>,
    /// True if members sign in by single sign-on only.
    pub sso_required: Option<bool>,
    /// True if members need a second factor.
    pub mfa_required: Option<bool>,
    /// True if impersonated sessions cannot act in the organization.
    pub forbids_impersonation: Option<bool>,
    /// Seconds without activity after which sessions end; `Some(None)` for no limit.
    pub session_timeout: Option<Option<u32>>,
    /// The address ranges from which members may act.
    pub allowed_ip_ranges: Option<Vec<String>>,
    /// True if the providers of the tenant never count as single sign-on.
    pub forbids_sso_fallback: Option<bool>,
}

/// Changes the organization of the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    pub changes: Changes,
}

/// Deletes the organization of the request with everything that belongs to it. Its members keep their accounts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delete;

impl Command for Create {
    const NAME: &'static str = "organizations.create";
    type Reply = Organization;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Organization, ApplyError> {
        let Self { mut organization, has_derived_slug, owner } = self;
        let owner = context.user_session().map_or(owner, |(user, _)| Some(user));
        let id = organization.id;
        if context.contains::<Organization>(id)? {
            return Err(Rejection::AlreadyExists.into());
        }
        if context.contains::<SlugOwner>(&organization.slug)? {
            if !has_derived_slug {
                return Err(Rejection::SlugTaken.into());
            }
            organization.slug = Organization::suffixed_slug(&organization.slug, id);
            if context.contains::<SlugOwner>(&organization.slug)? {
                return Err(Rejection::SlugTaken.into());
            }
        }
        if organization.storage_quota.is_some() && !context.principal.is_server() {
            return Err(Rejection::ServerFields.into());
        }
        space::organizations::set_quota(context, id, organization.storage_quota)?;
        organization.created = context.now;
        let no_features = GrantedFeatures::default();
        let defaults = (None, "{}", &no_features, seats::initial_max(context)?);
        organization.set_server_fields(context, defaults)?;
        context.put::<SlugOwner>(&organization.slug, &SlugOwner(id))?;
        context.put::<Organization>(id, &organization)?;
        IpRanges::update(context, &organization, &[])?;
        context.put::<MemberCounts>(id, &MemberCounts::default())?;
        context.record(event(CREATED, owner, id));
        if let Some(owner) = owner {
            let user = context.get::<User>(owner)?.ok_or(Rejection::NotFound)?;
            Member::new(id, owner, RoleId::System(SystemRole::Owner), context.now)
                .add(context, &user.profile)?;
        }
        Ok(organization)
    }
}

impl Command for Update {
    const NAME: &'static str = "organizations.update";
    type Reply = Organization;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Organization, ApplyError> {
        let before = context.organization()?;
        let mut changes = self.changes;
        if context.user_session().is_ok() {
            (changes.plan, changes.subscription_status) = (None, None);
        }
        // A member may send back the quota that the organization shows.
        if let Some(sent) = changes.storage_quota.take_if(|_| !context.principal.is_server())
            && sent != before.storage_quota
            && sent != Some(context.view().quota_or_default(before.storage_quota)?)
        {
            return Err(Rejection::ServerFields.into());
        }
        let mut organization = changes.merge_into(before.clone());
        if organization.settings.session_timeout != before.settings.session_timeout {
            organization.settings.session_timeout_changed = Some(context.now);
            organization.settings.idle_cutoff = before.settings.idle_cutoff_at(context.now);
        }
        // These rules can lock out an owner, who then cannot change them back.
        let old = &before.settings;
        let new = &organization.settings;
        let is_too_short = new.session_timeout != old.session_timeout
            && new.session_timeout.is_some_and(|seconds| seconds < MIN_TIMEOUT_OF_ADMINISTRATORS);
        if is_too_short
            || old.sso_required != new.sso_required
            || old.forbids_sso_fallback != new.forbids_sso_fallback
            || old.allowed_ip_ranges != new.allowed_ip_ranges
        {
            context.require_owner()?;
        }
        organization.set_server_fields(context, before.server_fields())?;
        if organization.slug != before.slug {
            if context.contains::<SlugOwner>(&organization.slug)? {
                return Err(Rejection::SlugTaken.into());
            }
            context.delete::<SlugOwner>(&before.slug);
            context.put::<SlugOwner>(&organization.slug, &SlugOwner(organization.id))?;
        }
        if organization.storage_quota != before.storage_quota {
            space::organizations::set_quota(context, organization.id, organization.storage_quota)?;
        }
        if organization != before {
            let updated = event(UPDATED, None, organization.id);
            context
                .record(updated.with("fields", changed(&before, &organization).join(",").as_str()));
            context.put::<Organization>(organization.id, &organization)?;
            let logo = organization.logo.as_deref();
            pictures::release::<OrganizationLogo>(context, before.logo.as_deref(), logo);
            IpRanges::update(context, &organization, &before.settings.allowed_ip_ranges)?;
        }
        let summarized = |settings: &Settings| (settings.session_timeout, Rules::of(settings));
        if summarized(&organization.settings) != summarized(&before.settings) {
            context.run_job(SummaryUpdate::new(organization.id))?;
        }
        Ok(organization)
    }
}

/// Turns `ssoFallback` off for an organization that requires single sign-on, and has just lost an enabled connection.
///
/// Invariant: disabling a connection admits nobody. The tenant's providers would otherwise count as single sign-on, and a
/// leaver whom only the company's provider blocks could enter with one that still confirms his address.
pub(crate) fn end_sso_fallback(
    context: &mut ApplyContext<'_, '_>,
    id: OrganizationId,
) -> Result<(), StorageError> {
    if context.version()? >= 4
        && let Some(mut organization) = context.get::<Organization>(id)?
        && organization.settings.sso_required
        && !organization.settings.forbids_sso_fallback
    {
        organization.settings.forbids_sso_fallback = true;
        context.put::<Organization>(id, &organization)?;
        let updated = event(UPDATED, None, id).without_origin();
        context.record(updated.with("fields", "settings.ssoFallback"));
        context.queue_job(&SummaryUpdate::new(id))?;
    }
    Ok(())
}

/// The fields that only a server sets: external id, metadata, features and the maximum number of members.
type ServerFields<'a> = (Option<&'a str>, &'a str, &'a GrantedFeatures, Option<u32>);

impl Organization {
    /// The plan of an organization that was created without one.
    pub const DEFAULT_PLAN: &str = "free";

    /// The status of its subscription until a server sets another one.
    pub const DEFAULT_SUBSCRIPTION_STATUS: &str = "active";

    /// Maximum length of a slug to which a suffix can be added.
    pub const MAX_SLUG_STEM: usize = 56;

    /// The replacement for a slug that is taken.
    pub(crate) fn suffixed_slug(slug: &str, id: OrganizationId) -> String {
        let id = id.to_string();
        // The end of an id is random.
        format!("{slug}-{}", &id[id.len() - 6..])
    }

    fn server_fields(&self) -> ServerFields<'_> {
        (self.external_id.as_deref(), &self.metadata, &self.features, self.max_members)
    }

    /// Rejects a user who changes these fields, and updates the index of external ids.
    fn set_server_fields(
        &self,
        context: &mut ApplyContext<'_, '_>,
        before: ServerFields<'_>,
    ) -> Result<(), ApplyError> {
        if self.server_fields() == before {
            return Ok(());
        }
        if !context.principal.is_server() {
            return Err(Rejection::ServerFields.into());
        }
        let (former_id, _, former_features, _) = before;
        if self.features != *former_features {
            context.require_privilege()?;
        }
        if let Some(former) = former_id {
            context.delete::<ExternalIdOwner>(former);
        }
        if let Some(id) = &self.external_id {
            if context.contains::<ExternalIdOwner>(id)? {
                return Err(Rejection::ExternalIdTaken.into());
            }
            context.put::<ExternalIdOwner>(id, &ExternalIdOwner(self.id))?;
        }
        Ok(())
    }
}

impl Changes {
    pub(crate) fn merge_into(self, organization: Organization) -> Organization {
        let present = organization.logo.as_deref();
        let logo = self.logo.filter(|new| !is_present_upload(present, new.as_deref()));
        Organization {
            name: self.name.unwrap_or(organization.name),
            slug: self.slug.unwrap_or(organization.slug),
            domain: self.domain.unwrap_or(organization.domain),
            logo: logo.unwrap_or(organization.logo),
            plan: self.plan.unwrap_or(organization.plan),
            subscription_status: self
                .subscription_status
                .unwrap_or(organization.subscription_status),
            storage_quota: self.storage_quota.unwrap_or(organization.storage_quota),
            external_id: self.external_id.unwrap_or(organization.external_id),
            metadata: self.metadata.unwrap_or(organization.metadata),
            features: self.features.unwrap_or(organization.features),
            max_members: self.max_members.unwrap_or(organization.max_members),
            settings: self.settings.merge_into(organization.settings),
            ..organization
        }
    }
}

impl SettingsChanges {
    /// Applies the changes to settings.
    pub fn merge_into(self, settings: Settings) -> Settings {
        Settings {
            allowed_domains: self.allowed_domains.unwrap_or(settings.allowed_domains),
            sso_required: self.sso_required.unwrap_or(settings.sso_required),
            mfa_required: self.mfa_required.unwrap_or(settings.mfa_required),
            forbids_impersonation: self
                .forbids_impersonation
                .unwrap_or(settings.forbids_impersonation),
            session_timeout: self.session_timeout.unwrap_or(settings.session_timeout),
            allowed_ip_ranges: self.allowed_ip_ranges.unwrap_or(settings.allowed_ip_ranges),
            forbids_sso_fallback: self
                .forbids_sso_fallback
                .unwrap_or(settings.forbids_sso_fallback),
            ..settings
        }
    }
}

/// The names of the fields that differ.
fn changed(before: &Organization, after: &Organization) -> Vec<&'static str> {
    let old = &before.settings;
    let new = &after.settings;
    let fields = [
        ("name", before.name != after.name),
        ("slug", before.slug != after.slug),
        ("domain", before.domain != after.domain),
        ("logo", before.logo != after.logo),
        ("plan", before.plan != after.plan),
        ("subscriptionStatus", before.subscription_status != after.subscription_status),
        ("storageQuota", before.storage_quota != after.storage_quota),
        ("externalId", before.external_id != after.external_id),
        ("metadata", before.metadata != after.metadata),
        ("features", before.features != after.features),
        ("maxMembers", before.max_members != after.max_members),
        ("settings.allowedDomains", old.allowed_domains != new.allowed_domains),
        ("settings.ssoRequired", old.sso_required != new.sso_required),
        ("settings.ssoFallback", old.forbids_sso_fallback != new.forbids_sso_fallback),
        ("settings.mfaRequired", old.mfa_required != new.mfa_required),
        ("settings.allowImpersonation", old.forbids_impersonation != new.forbids_impersonation),
        ("settings.sessionTimeout", old.session_timeout != new.session_timeout),
        ("settings.allowedIpRanges", old.allowed_ip_ranges != new.allowed_ip_ranges),
    ];
    fields.into_iter().filter(|(_, is_changed)| *is_changed).map(|(name, _)| name).collect()
}

impl Command for Delete {
    const NAME: &'static str = "organizations.delete";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let organization = context.organization()?;
        delete(context, &organization, None)
    }
}

/// Deletes an organization. Nobody can act in it afterwards; the records that belong to it follow in steps.
///
/// `departed` is the only member, if the organization ends with that account.
pub(super) fn delete(
    context: &mut ApplyContext<'_, '_>,
    organization: &Organization,
    departed: Option<UserId>,
) -> Result<(), ApplyError> {
    context.delete::<SlugOwner>(&organization.slug);
    if let Some(id) = &organization.external_id {
        context.delete::<ExternalIdOwner>(id);
    }
    pictures::release::<OrganizationLogo>(context, organization.logo.as_deref(), None);
    context.delete::<Organization>(organization.id);
    space::organizations::end(context, organization.id);
    context.erase_organization(organization.id)?;
    let members = context.view().first::<Member>(organization.id, MAX_LISTED_MEMBERS)?;
    let members: Vec<_> =
        members.into_iter().map(|(_, member)| member.user).chain(departed).collect();
    let count =
        context.view().member_counts(organization.id)?.total + u32::from(departed.is_some());
    let deleted = event(DELETED, None, organization.id);
    context.record(deleted.with("memberIds", &*members).with("memberCount", count));
    context.run_job(SummaryUpdate::new(organization.id))?;
    Ok(context.queue_job(&Removal { organization: organization.id })?)
}
