//! The organizations that may read an event, and the form in which they receive it.
//!
//! Invariant: `of` decides this once, when the event is written. An organization that verifies a domain later
//! therefore cannot read the earlier logins of its users. The audit log, event lists, streams and webhooks
//! all read through `Event::shown_to`.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};

use crate::frame::authorization::Principal;
use crate::frame::context::{ApplyContext, Relations};
use crate::frame::event::{ACTOR, Detail, Event, PendingEvent, Visibility};
use crate::frame::event_type::EventType;
use crate::frame::snapshot::{LISTED_FIELDS, PersonalData, Restriction};
use crate::identity::organizations::{Admission, Member};
use crate::identity::sessions::impersonation;
use crate::identity::users;
use crate::identity::users::User;

/// The events about an account that every organization of the user receives.
const FOR_HOSTS: [EventType; 4] =
    [users::UPDATED, users::SUSPENDED, users::REACTIVATED, users::DELETED];

impl Relations {
    /// Reads the relations of a user. The command may be about to end them.
    pub(crate) fn of(context: &ApplyContext<'_, '_>, user: UserId) -> Result<Self, StorageError> {
        let manager = manager_of(context, user)?;
        let mut memberships = context.view().rules_of(user)?;
        memberships.retain(|(organization, member)| {
            member.admission != Admission::Hidden && Some(organization.id) != manager
        });
        let hosts = memberships.into_iter().map(|(organization, _)| organization.id).collect();
        Ok(Self { manager, hosts })
    }
}

/// The organization of a managed member. That in which the request acts may just have ended the membership.
fn manager_of(
    context: &ApplyContext<'_, '_>,
    user: UserId,
) -> Result<Option<OrganizationId>, StorageError> {
    let mut candidates = context.view().organization_ids(user)?;
    candidates.extend(context.organization_id());
    if candidates.is_empty() {
        return Ok(None);
    }
    let Some(user) = context.get::<User>(user)? else { return Ok(None) };
    let owner = context.view().organization_by_address(user.profile.email())?;
    Ok(owner.filter(|owner| candidates.contains(owner)))
}

/// The organizations that may read an event. The first one that is no host of a guest is the organization of the event.
///
/// Invariant: no organization reads the IP address or the user agent of the tenant's backend or staff. Otherwise each
/// customer would learn where the product's servers are, and from where its support works.
pub(super) fn of(
    context: &ApplyContext<'_, '_>,
    event: &PendingEvent,
) -> Result<Vec<(OrganizationId, Visibility)>, StorageError> {
    // The origin of a product's event is that of its user, and not that of the request.
    if let (Some(_), Some(organization)) = (&event.of_product, event.organization) {
        let visibility = match event.user {
            _ if context.impersonator.is_some() => Visibility::WithoutOrigin,
            Some(user) => visibility_of_member(context, organization, user)?,
            None => Visibility::Full,
        };
        return Ok(vec![(organization, visibility)]);
    }
    let mut audience = by_relation(context, event)?;
    for (_, visibility) in &mut audience {
        if *visibility == Visibility::Full && is_from_backend_or_staff(context) {
            *visibility = Visibility::WithoutOrigin;
        }
    }
    Ok(audience)
}

/// True if the request comes from the backend, an administrator or the operator, also in the name of a user.
fn is_from_backend_or_staff(context: &ApplyContext<'_, '_>) -> bool {
    let is_principal = matches!(
        context.principal,
        Principal::ApiKey { .. } | Principal::Administrator { .. } | Principal::Operator
    );
    is_principal || context.impersonator.is_some() || context.has_backend_address
}

/// The readers of an event by their relation to its organization or its user.
fn by_relation(
    context: &ApplyContext<'_, '_>,
    event: &PendingEvent,
) -> Result<Vec<(OrganizationId, Visibility)>, StorageError> {
    let (None, Some(user)) = (event.organization, event.user) else {
        let organization = event.organization.or(context.organization_id());
        let Some(organization) = organization else { return Ok(Vec::new()) };
        return Ok(vec![(organization, visibility_of_action(context, organization)?)]);
    };
    if event.event_type == impersonation::STARTED {
        return of_impersonation(context, user);
    }
    let deleted = context.deleted_users.iter().find(|(id, _)| *id == user);
    let is_for_hosts = FOR_HOSTS.contains(&event.event_type);
    let Relations { manager, hosts } = match deleted {
        Some((_, relations)) => relations.clone(),
        None if is_for_hosts => Relations::of(context, user)?,
        None => Relations { manager: manager_of(context, user)?, hosts: Vec::new() },
    };
    let mut audience: Vec<_> = manager.map(|id| (id, Visibility::Full)).into_iter().collect();
    // A server that acts in an organization provisions any account for it.
    let is_server = context.principal.is_server();
    let provisioned = context.organization_id().filter(|id| is_server && Some(*id) != manager);
    audience.extend(provisioned.map(|id| (id, Visibility::Full)));
    if is_for_hosts {
        let hosts = hosts.into_iter().filter(|id| Some(*id) != provisioned);
        audience.extend(hosts.map(|id| (id, Visibility::Guest)));
    }
    Ok(audience)
}

/// Each organization in which an impersonated session can act receives its start.
fn of_impersonation(
    context: &ApplyContext<'_, '_>,
    user: UserId,
) -> Result<Vec<(OrganizationId, Visibility)>, StorageError> {
    let view = context.view();
    let manager = manager_of(context, user)?;
    let mut audience = Vec::new();
    for (organization, member) in view.rules_of(user)? {
        if !organization.settings.forbids_impersonation && !view.is_hidden(&member)? {
            let is_manager = manager == Some(organization.id);
            audience.push((
                organization.id,
                if is_manager { Visibility::Full } else { Visibility::Guest },
            ));
        }
    }
    Ok(audience)
}

/// An organization sees the actions in it, but not the device of a hidden member.
fn visibility_of_action(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
) -> Result<Visibility, StorageError> {
    let Principal::User { user, .. } = context.principal else { return Ok(Visibility::Full) };
    visibility_of_member(context, organization, user)
}

fn visibility_of_member(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
    user: UserId,
) -> Result<Visibility, StorageError> {
    if let Some(member) = context.get::<Member>((organization, user))?
        && context.view().is_hidden(&member)?
    {
        return Ok(Visibility::WithoutOrigin);
    }
    Ok(Visibility::Full)
}

/// The readers that may not see the whole account in the snapshot of an event.
///
/// Invariant: an organization reads the whole account only if it manages the user, or if the account was
/// created for it. Otherwise its directory could change a guest just to read more in the event than the list
/// of members shows.
pub(super) fn restrictions(
    context: &ApplyContext<'_, '_>,
    event: &PendingEvent,
    audience: &[(OrganizationId, Visibility)],
) -> Result<Vec<(OrganizationId, Restriction)>, StorageError> {
    let is_change = event.event_type.personal_data() == Some(PersonalData::Account)
        && event.event_type != users::CREATED;
    let Some(user) = event.user.filter(|_| is_change) else { return Ok(Vec::new()) };
    let manager = manager_of(context, user)?;
    let mut restrictions = Vec::new();
    for (id, _) in audience.iter().filter(|(id, _)| Some(*id) != manager) {
        let restriction = match context.get::<Member>((*id, user))? {
            None => Restriction::Hidden,
            Some(member) if context.view().is_hidden(&member)? => Restriction::Hidden,
            Some(member) if member.is_suspended => Restriction::SuspendedGuest,
            Some(_) => Restriction::Guest,
        };
        restrictions.push((*id, restriction));
    }
    Ok(restrictions)
}

/// The changed fields that the list of members has, separated by commas; `None` if there are none.
fn listed_fields(details: &[(String, Detail)]) -> Option<String> {
    let (_, Detail::Text(fields)) = details.iter().find(|(name, _)| name == "fields")? else {
        return None;
    };
    let listed: Vec<_> = fields.split(',').filter(|field| LISTED_FIELDS.contains(field)).collect();
    (!listed.is_empty()).then(|| listed.join(","))
}

impl Event {
    /// The organizations that may read the event.
    pub fn readers(&self) -> impl Iterator<Item = OrganizationId> {
        self.audience.iter().map(|(organization, _)| *organization)
    }

    /// True if an organization may read the event. `None` is the tenant, which reads all events.
    pub fn is_visible_to(&self, reader: Option<OrganizationId>) -> bool {
        reader.is_none_or(|reader| self.readers().any(|organization| organization == reader))
    }

    /// The event as an organization may read it; `None` if it may not. The tenant reads it unchanged.
    pub fn shown_to(mut self, reader: Option<OrganizationId>) -> Option<Self> {
        let Some(reader) = reader else { return Some(self) };
        let (_, visibility) = *self.audience.iter().find(|(id, _)| *id == reader)?;
        self.organization = Some(reader);
        if visibility != Visibility::Full {
            (self.ip_address, self.user_agent) = (None, None);
        }
        if visibility == Visibility::Guest && self.name == impersonation::STARTED.name {
            // The reason may concern another organization.
            self.details.retain(|(name, _)| name == ACTOR);
        } else if visibility == Visibility::Guest {
            let fields = listed_fields(&self.details).map(Detail::Text);
            self.details = fields.map(|fields| ("fields".into(), fields)).into_iter().collect();
        }
        if let Some(snapshot) = &mut self.snapshot {
            snapshot.restrict_to(reader, visibility == Visibility::Guest);
        }
        Some(self)
    }
}
