//! Import of organizations. Each setting, each domain, the role mapping, and the other fields together are parts of their own.

use std::collections::BTreeMap;

use janua_base::codec::SkippedText;
use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::digests::{Comparison, PartDigests, ShortDigest};
use super::lines::rejection_of;
use super::{ImportLoss, ImportOutcome, ImportResult, ImportedRoleMapping};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::organizations::{
    Changes, Create, Organization, Removal, Settings, SettingsChanges, SlugOwner, Update,
};
use crate::identity::single_sign_on::{AddDomain, Domain, RemoveDomain};

const SSO_REQUIRED: &str = "ssoRequired";
const SSO_FALLBACK: &str = "ssoFallback";

/// An imported organization, by its former id. The record outlasts it, so that no import undoes its deletion.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrganizationOrigin {
    id: OrganizationId,
    /// Absent if the organization was made in Janua.
    fields: Option<PartDigests>,
    /// The stored value of each setting. It is also that of the source.
    settings: BTreeMap<String, ShortDigest>,
    domains: BTreeMap<String, PartDigests>,
    role_mapping: Option<PartDigests>,
}

impl Record for OrganizationOrigin {
    const KIND: u16 = 288;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = &'a str;
}

/// The id of an organization in the system from which it was imported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormerOrganizationId(pub String);

impl Record for FormerOrganizationId {
    const KIND: u16 = 289;
    const BOUND: Bound = Bound::Per("Organization");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;
}

/// An organization of another system.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedOrganization {
    /// Id in the other system. It identifies the organization in a later import.
    pub former_id: String,
    /// The organization with all defaults, if it is new.
    pub new: Organization,
    /// True if the line has the id of `new`.
    pub keeps_id: bool,
    /// The values that the line has.
    pub changes: Changes,
    /// All domains that the source has, each once.
    pub domains: Option<Vec<AddDomain>>,
    pub role_mapping: Option<ImportedRoleMapping>,
}

impl ImportedOrganization {
    pub(super) fn import(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        outcome: &mut ImportOutcome,
    ) -> Result<(), ApplyError> {
        let settings = std::mem::take(&mut self.changes.settings);
        let mut origin = match context.get::<OrganizationOrigin>(&self.former_id)? {
            Some(origin) => origin,
            None => self.create(context, outcome)?,
        };
        if self.keeps_id
            && self.new.id != origin.id
            && context.view().has_organization(self.new.id)?
        {
            return Err(Rejection::OrganizationIdTaken.into());
        }
        let Some(present) = context.get::<Organization>(origin.id)? else {
            outcome.kept.insert("organization".into());
            return Ok(());
        };
        let settings = origin.follow_settings(settings, &present.settings, outcome)?;
        let fields = origin.follow_fields(&context.view(), self.changes, present, outcome)?;
        if outcome.result == ImportResult::Updated {
            context.apply_in(origin.id, Update { changes: Changes { settings, ..fields } })?;
        }
        if let Some(domains) = self.domains {
            origin.follow_domains(context, domains, outcome)?;
        }
        if let Some(mapping) = self.role_mapping {
            let applied = mapping.follow(context, origin.id, origin.role_mapping, outcome)?;
            origin.role_mapping = applied.or(origin.role_mapping);
        }
        // An earlier attempt of the request has used the same random bits.
        if !self.keeps_id && origin.id.random() == self.new.id.random() {
            outcome.result = ImportResult::Created;
        }
        outcome.resource = Some(origin.id.to_string());
        Ok(context.put(self.former_id.as_str(), &origin)?)
    }

    /// Creates the organization. One that has the id of the line, and its former id as external id, is used instead.
    ///
    /// Invariant: an external id alone identifies no organization, because a limited key can choose it.
    fn create(
        &self,
        context: &mut ApplyContext<'_, '_>,
        outcome: &mut ImportOutcome,
    ) -> Result<OrganizationOrigin, ApplyError> {
        let id = self.new.id;
        let (settings, domains) = Default::default();
        let mut origin =
            OrganizationOrigin { id, fields: None, settings, domains, role_mapping: None };
        if context.contains::<FormerOrganizationId>(id)? {
            return Err(Rejection::OrganizationIdTaken.into());
        }
        context.put(id, &FormerOrganizationId(self.former_id.clone()))?;
        let holder = context.get::<Organization>(id)?;
        if holder
            .as_ref()
            .is_some_and(|holder| holder.external_id.as_ref() == Some(&self.former_id))
        {
            return Ok(origin);
        }
        // The members of a deleted organization remain until the end of its removal.
        if holder.is_some() || context.view().job::<Removal>(id)?.is_some() {
            return Err(Rejection::OrganizationIdTaken.into());
        }
        let slug = free_slug(&context.view(), &self.new.slug, id)?;
        let organization = Organization { slug, ..self.new.clone() };
        let create =
            Create { organization: organization.clone(), has_derived_slug: false, owner: None };
        create.apply(context)?;
        // The command has replaced the time of creation.
        context.put(id, &organization)?;
        let stored = digest_of_fields(&organization)?;
        origin.fields = Some(PartDigests { stored, source: stored });
        for (name, digest, _) in setting_digests(&organization.settings)? {
            origin.settings.insert(name.into(), digest);
        }
        outcome.result = ImportResult::Created;
        Ok(origin)
    }
}

impl OrganizationOrigin {
    /// Returns the changes of the fields, unless they have changed in Janua.
    fn follow_fields(
        &mut self,
        view: &View<'_>,
        mut changes: Changes,
        present: Organization,
        outcome: &mut ImportOutcome,
    ) -> Result<Changes, StorageError> {
        let source = ShortDigest::of(&changes)?;
        let before = digest_of_fields(&present)?;
        let offered = changes.slug.take();
        changes.slug = offered.as_deref().map(|slug| free_slug(view, slug, self.id)).transpose()?;
        let wanted = digest_of_fields(&changes.clone().merge_into(present))?;
        let part = Comparison {
            imported: self.fields,
            present: Some(before),
            source,
            differs: wanted != before,
        };
        if !part.admits("organization", outcome) {
            return Ok(Changes::default());
        }
        if changes.slug != offered {
            outcome.losses.extend(changes.slug.clone().map(ImportLoss::Slug));
        }
        self.fields = Some(part.applied(wanted, outcome));
        Ok(changes)
    }

    /// Returns the changes of the settings that have not changed in Janua.
    fn follow_settings(
        &mut self,
        mut changes: SettingsChanges,
        present: &Settings,
        outcome: &mut ImportOutcome,
    ) -> Result<SettingsChanges, StorageError> {
        let wanted = setting_digests(&changes.clone().merge_into(present.clone()))?;
        for ((name, present, omit), (_, source, _)) in
            setting_digests(present)?.into_iter().zip(wanted)
        {
            let imported =
                self.settings.get(name).map(|&stored| PartDigests { stored, source: stored });
            let part =
                Comparison { imported, present: Some(present), source, differs: source != present };
            if part.admits(&format!("settings.{name}"), outcome) {
                self.settings.insert(name.into(), part.applied(source, outcome).stored);
            } else {
                omit(&mut changes);
            }
        }
        Ok(changes)
    }

    fn follow_domains(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        listed: Vec<AddDomain>,
        outcome: &mut ImportOutcome,
    ) -> Result<(), ApplyError> {
        let id = self.id;
        let is_verified = |context: &ApplyContext<'_, '_>, name: &str| {
            context.get::<Domain>((id, name)).map(|found| found.map(|it| it.verified.is_some()))
        };
        let ended =
            self.domains.extract_if(.., |name, _| listed.iter().all(|it| it.domain != *name));
        for (domain, _) in Vec::from_iter(ended) {
            if rejection_of(context.apply_in(id, RemoveDomain { domain }))?.is_none() {
                outcome.mark_updated();
            }
        }
        for add in listed {
            let name = add.domain.clone();
            let present = is_verified(context, &add.domain)?;
            let part = Comparison {
                imported: self.domains.get(&name).copied(),
                present: present.as_ref().map(ShortDigest::of).transpose()?,
                source: ShortDigest::of(&add.is_verified)?,
                differs: present != Some(add.is_verified),
            };
            if !part.admits(&format!("domains.{name}"), outcome) {
                continue;
            }
            if part.differs && present == Some(true) {
                context.apply_in(id, RemoveDomain { domain: name.clone() })?;
            }
            // A domain that another organization has verified is added, and then rejected.
            if part.differs
                && let Some(rejection) = rejection_of(context.apply_in(id, add))?
            {
                outcome.losses.push(ImportLoss::Domain(name.clone(), rejection));
            }
            if let Some(stored) = is_verified(context, &name)? {
                self.domains.insert(name, part.applied(ShortDigest::of(&stored)?, outcome));
            }
        }
        Ok(())
    }
}

/// The slug, with a suffix if another organization has it.
fn free_slug(view: &View<'_>, slug: &str, id: OrganizationId) -> Result<String, StorageError> {
    let stem = &slug[..slug.floor_char_boundary(Organization::MAX_SLUG_STEM)];
    let is_taken = view.get::<SlugOwner>(slug)?.is_some_and(|owner| owner.0 != id);
    Ok(if is_taken { Organization::suffixed_slug(stem, id) } else { slug.into() })
}

fn digest_of_fields(organization: &Organization) -> Result<ShortDigest, StorageError> {
    ShortDigest::of(&Organization { settings: Settings::default(), ..organization.clone() })
}

/// The name of a setting, the digest of its value, and the function that removes it from changes.
type SettingDigest = (&'static str, ShortDigest, fn(&mut SettingsChanges));

fn setting_digests(all: &Settings) -> Result<[SettingDigest; 7], StorageError> {
    Ok([
        ("allowedDomains", ShortDigest::of(&all.allowed_domains)?, |it| it.allowed_domains = None),
        (SSO_REQUIRED, ShortDigest::of(&all.sso_required)?, |it| it.sso_required = None),
        (SSO_FALLBACK, ShortDigest::of(&all.forbids_sso_fallback)?, |it| {
            it.forbids_sso_fallback = None
        }),
        ("mfaRequired", ShortDigest::of(&all.mfa_required)?, |it| it.mfa_required = None),
        ("allowImpersonation", ShortDigest::of(&all.forbids_impersonation)?, |it| {
            it.forbids_impersonation = None
        }),
        ("sessionTimeout", ShortDigest::of(&all.session_timeout)?, |it| it.session_timeout = None),
        ("allowedIpRanges", ShortDigest::of(&all.allowed_ip_ranges)?, |it| {
            it.allowed_ip_ranges = None
        }),
    ])
}

impl View<'_> {
    /// The organization with a former id. It may have been deleted since.
    pub(super) fn imported_organization(
        &self,
        former_id: &str,
    ) -> Result<Option<OrganizationId>, StorageError> {
        Ok(self.get::<OrganizationOrigin>(former_id)?.map(|origin| origin.id))
    }

    pub(super) fn has_organization(&self, id: OrganizationId) -> Result<bool, StorageError> {
        self.contains::<Organization>(id)
    }

    /// True if an organization is closed, or was imported so.
    pub(super) fn is_or_arrived_closed(&self, id: OrganizationId) -> Result<bool, StorageError> {
        let Some(organization) = self.get::<Organization<SkippedText>>(id)? else {
            return Ok(false);
        };
        if organization.settings.is_closed() {
            return Ok(true);
        }
        let Some(FormerOrganizationId(former_id)) = self.get(id)? else { return Ok(false) };
        let origin = self.get::<OrganizationOrigin>(&former_id)?;
        let set = ShortDigest::of(&true)?;
        Ok(origin.is_some_and(|it| {
            [SSO_REQUIRED, SSO_FALLBACK].iter().all(|name| it.settings.get(*name) == Some(&set))
        }))
    }
}
