//! Import of organizations, with their settings, domains and role mappings.

use std::collections::BTreeMap;

use janua_base::codec::Since;
use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::{
    ImportLoss, ImportOptions, ImportOutcome, ImportResult, ImportedRoleMapping, change_existing,
    rejection_of,
};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::organizations::{Changes, Create, Organization, Removal, SlugOwner, Update};
use crate::identity::single_sign_on::{AddDomain, Domain, RemoveDomain, UpdateDomain};

/// The id of an imported organization, by its former id. The organization may have been deleted since.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrganizationOrigin(OrganizationId);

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
    /// The domains for which the line states whether their users may join.
    #[serde(with = "Since::<4>")]
    pub joining: BTreeMap<String, bool>,
}

impl ImportedOrganization {
    pub(super) fn import(
        self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
    ) -> Result<ImportOutcome, ApplyError> {
        let Some(id) = context.view().imported_organization(&self.former_id)? else {
            return self.create(context);
        };
        if self.keeps_id && self.new.id != id && context.contains::<Organization>(self.new.id)? {
            return Err(Rejection::OrganizationIdTaken.into());
        }
        let mut is_completed = false;
        if let Some(mapping) = &self.role_mapping
            && mapping.completes(&context.view(), id)?
        {
            let mut losses = Vec::new();
            mapping.set(context, id, &mut losses)?;
            is_completed = !losses.iter().any(|loss| matches!(loss, ImportLoss::RoleMapping(_)));
        }
        let mut outcome = change_existing(context, options, |context, losses| {
            let slug = self.slug(&context.view(), id, losses)?;
            context.apply_in(id, Update { changes: Changes { slug, ..self.changes.clone() } })?;
            self.set_lists(context, id, losses)
        })?;
        if is_completed {
            outcome.result = ImportResult::Updated;
        }
        // An earlier attempt of the request has used the same random bits.
        if !self.keeps_id && id.random() == self.new.id.random() {
            outcome.result = ImportResult::Created;
        }
        Ok(outcome.of_resource(id))
    }

    fn create(&self, context: &mut ApplyContext<'_, '_>) -> Result<ImportOutcome, ApplyError> {
        let id = self.new.id;
        // The members of a deleted organization remain until the end of its removal.
        if context.contains::<Organization>(id)? || context.view().job::<Removal>(id)?.is_some() {
            return Err(Rejection::OrganizationIdTaken.into());
        }
        let mut losses = Vec::new();
        let slug = match self.slug(&context.view(), id, &mut losses)? {
            Some(slug) => slug,
            None => free_slug(&context.view(), &self.new.slug, id)?,
        };
        let organization = Organization { slug, ..self.new.clone() };
        let create =
            Create { organization: organization.clone(), has_derived_slug: false, owner: None };
        create.apply(context)?;
        // The command has replaced the time of creation.
        context.put(id, &organization)?;
        context.put(id, &FormerOrganizationId(self.former_id.clone()))?;
        context.put(self.former_id.as_str(), &OrganizationOrigin(id))?;
        self.set_lists(context, id, &mut losses)?;
        Ok(ImportOutcome::created(losses).of_resource(id))
    }

    /// The slug of the line, if it has one, or its replacement.
    fn slug(
        &self,
        view: &View<'_>,
        id: OrganizationId,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<Option<String>, StorageError> {
        let Some(offered) = &self.changes.slug else { return Ok(None) };
        let slug = free_slug(view, offered, id)?;
        losses.extend((slug != *offered).then(|| ImportLoss::Slug(slug.clone())));
        Ok(Some(slug))
    }

    fn set_lists(
        &self,
        context: &mut ApplyContext<'_, '_>,
        id: OrganizationId,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<(), ApplyError> {
        if let Some(domains) = &self.domains {
            set_domains(context, id, domains, losses)?;
        }
        for (domain, &allows_joining) in &self.joining {
            let update = UpdateDomain { domain: domain.clone(), allows_joining };
            let rejection = rejection_of(context.apply_in(id, update))?.filter(|_| allows_joining);
            losses.extend(rejection.map(|reason| ImportLoss::Joining(domain.clone(), reason)));
        }
        self.role_mapping.as_ref().map_or(Ok(()), |mapping| mapping.set(context, id, losses))
    }
}

/// Makes the list the domains of an organization.
fn set_domains(
    context: &mut ApplyContext<'_, '_>,
    id: OrganizationId,
    list: &[AddDomain],
    losses: &mut Vec<ImportLoss>,
) -> Result<(), ApplyError> {
    for Domain { domain, verified, .. } in context.list::<Domain>(id)? {
        // Only its removal ends the verification of a domain.
        if !list.iter().any(|it| it.domain == domain && (it.is_verified || verified.is_none())) {
            context.apply_in(id, RemoveDomain { domain })?;
        }
    }
    for add in list {
        // A domain that another organization has verified is added, and then rejected.
        let rejection = rejection_of(context.apply_in(id, add.clone()))?;
        losses.extend(rejection.map(|reason| ImportLoss::Domain(add.domain.clone(), reason)));
    }
    Ok(())
}

/// The slug, with a suffix if another organization has it.
fn free_slug(view: &View<'_>, slug: &str, id: OrganizationId) -> Result<String, StorageError> {
    let stem = &slug[..slug.floor_char_boundary(Organization::MAX_SLUG_STEM)];
    let is_taken = view.get::<SlugOwner>(slug)?.is_some_and(|owner| owner.0 != id);
    Ok(if is_taken { Organization::suffixed_slug(stem, id) } else { slug.into() })
}

impl View<'_> {
    /// The existing organization with a former id.
    pub(super) fn imported_organization(
        &self,
        former_id: &str,
    ) -> Result<Option<OrganizationId>, StorageError> {
        let Some(OrganizationOrigin(id)) = self.get(former_id)? else { return Ok(None) };
        Ok(self.contains::<Organization>(id)?.then_some(id))
    }
}
