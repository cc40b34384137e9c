//! Grants: one for each client that a user has authorized.

use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::{EventType, PendingEvent};
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::snapshot::Snapshot;
use janua_state::frame::view::View;
use janua_state::identity::sessions::EndReason;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

use crate::claims::ProfileUpdate;
use crate::events::{CLIENT_AUTHORIZED, GRANT_CREATED, GRANT_REVOKED, GRANT_UPDATED};
use crate::{
    Access, Client, ClientId, Family, GrantId, ResourceServer, ResourceServerId, Source, scopes,
};

/// The number of families that the erasure of a user reads at a time.
const FAMILIES_AT_ONCE: usize = 1000;

/// Maximum number of consents of a grant. Above it, the oldest one is needed again.
const MAX_CONSENTS: usize = 100;

/// A user's authorization of a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    pub id: GrantId,
    pub user: UserId,
    pub client: ClientId,
    /// The client of a metadata document, as of the last authorization.
    document: Option<Box<Client>>,
    /// The consent pages that have named an organization, oldest first.
    consents: Vec<Consent>,
    resources: Vec<ResourceServerId>,
    /// Each scope with the resource server that defines it.
    scopes: Vec<(Option<ResourceServerId>, String)>,
    pub created: Timestamp,
    /// Time of the last authorization or token request.
    pub last_used: Timestamp,
}

impl Record for Grant {
    const KIND: u16 = 206;
    const BOUND: Bound = Bound::Setting("sessions.per_user");
    type Key<'a> = (UserId, ClientId);
}

/// The part of a grant that the user has allowed in one organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Consent {
    organization: OrganizationId,
    resource: Option<ResourceServerId>,
    /// Positions in the scopes of the grant, which only grow.
    scopes: Vec<u32>,
}

/// Index of grants by client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClientUser(pub UserId);

impl Record for ClientUser {
    const KIND: u16 = 207;
    const BOUND: Bound = Bound::Per("Grant");
    type Key<'a> = (ClientId, UserId);
}

/// A grant with its client.
#[derive(Debug, Clone)]
pub struct GrantInfo {
    pub grant: Grant,
    pub client: Client,
    /// The address of the user, in the list of a client's grants.
    pub email: Option<String>,
    /// The description of each scope, else its name, in the list of a user's grants.
    pub descriptions: Vec<String>,
}

/// The scopes of a request, each with the resource server that defines it.
fn qualified(access: &Access) -> impl Iterator<Item = (Option<ResourceServerId>, String)> {
    access.scopes.iter().map(|name| {
        (access.resource.filter(|_| !scopes::STANDARD.contains(&name.as_str())), name.clone())
    })
}

impl Grant {
    /// True if the user has granted the resource and all scopes, in this organization.
    pub fn covers(&self, access: &Access, organization: Option<OrganizationId>) -> bool {
        organization.is_none_or(|id| self.has_consent(access, id))
            && access.resource.is_none_or(|resource| self.resources.contains(&resource))
            && qualified(access).all(|scope| self.scopes.contains(&scope))
    }

    fn has_consent(&self, access: &Access, organization: OrganizationId) -> bool {
        let consents = || self.consents.iter().filter(|one| one.organization == organization);
        let is_allowed = |position: &u32| consents().any(|one| one.scopes.contains(position));
        consents().any(|one| access.resource.is_none() || one.resource == access.resource)
            && self.positions(access).iter().all(is_allowed)
    }

    /// The positions of the granted scopes that a request contains.
    fn positions(&self, access: &Access) -> Vec<u32> {
        let requested: Vec<_> = qualified(access).collect();
        let found = (0..).zip(&self.scopes).filter(|(_, scope)| requested.contains(scope));
        found.map(|(position, _)| position).collect()
    }

    /// The names of the granted scopes.
    pub fn scopes(&self) -> Vec<String> {
        let mut names = Vec::new();
        for (_, name) in &self.scopes {
            if !names.contains(name) {
                names.push(name.clone());
            }
        }
        names
    }

    fn descriptions(&self, view: &View<'_>) -> Result<Vec<String>, StorageError> {
        let mut servers = Vec::new();
        for id in &self.resources {
            servers.extend(view.get::<ResourceServer>(*id)?);
        }
        let describe = |(id, name): &(Option<ResourceServerId>, String)| {
            let server = servers.iter().find(|server| Some(server.id) == *id);
            server.and_then(|server| server.description_of(name)).unwrap_or(name).to_owned()
        };
        Ok(self.scopes.iter().map(describe).collect())
    }

    /// Reads the client, which may be disabled. Returns `None` if it was deleted.
    pub(crate) fn read_client(&self, view: &View<'_>) -> Result<Option<Client>, StorageError> {
        match &self.document {
            Some(client) => Ok(Some(Client::clone(client))),
            None => view.get::<Client>(self.client),
        }
    }

    /// One page of a user's grants, oldest first.
    pub fn of_user(
        view: &View<'_>,
        user: UserId,
        request: &PageRequest,
    ) -> Result<Page<GrantInfo>, StorageError> {
        let mut all = view.list::<Self>(user)?;
        all.sort_by_key(|grant| grant.id);
        Page::of(all, request, |grant| grant.id).try_filter_map(|grant| {
            let client = grant.read_client(view)?;
            let descriptions = grant.descriptions(view)?;
            Ok(client.map(|client| GrantInfo { grant, client, email: None, descriptions }))
        })
    }

    /// One page of a client's grants, in the order of their users.
    pub fn of_client(
        view: &View<'_>,
        client: &Client,
        request: &PageRequest,
    ) -> Result<Page<GrantInfo>, StorageError> {
        let users = view.page(client.id, request, |_: &ClientUser| ControlFlow::Continue(true))?;
        users.try_filter_map(|ClientUser(user)| {
            let grant = view.get::<Self>((user, client.id))?;
            let email = view.get::<User>(user)?.and_then(|user| user.profile.email);
            Ok(grant.map(|grant| GrantInfo {
                grant,
                client: client.clone(),
                email,
                descriptions: Vec::new(),
            }))
        })
    }

    /// Adds scopes, a resource and an organization to a user's grant, or creates it as `id`. Above `max` grants, the least
    /// recently used one ends.
    pub(crate) fn extend(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
        client: &Client,
        access: &Access,
        organization: Option<OrganizationId>,
        id: GrantId,
        max: u32,
    ) -> Result<Self, StorageError> {
        let (mut grant, event) = match context.get::<Self>((user, client.id))? {
            Some(grant) if grant.covers(access, organization) => (grant, None),
            Some(grant) => (grant, Some(GRANT_UPDATED)),
            None => (Self::create(context, id, user, client.id, max)?, Some(GRANT_CREATED)),
        };
        grant.resources.extend(access.resource.filter(|new| !grant.resources.contains(new)));
        let added: Vec<_> = qualified(access).filter(|new| !grant.scopes.contains(new)).collect();
        grant.scopes.extend(added);
        if let Some(organization) = organization.filter(|id| !grant.has_consent(access, *id)) {
            let scopes = grant.positions(access);
            grant.consents.push(Consent { organization, resource: access.resource, scopes });
        }
        if grant.consents.len() > MAX_CONSENTS {
            grant.consents.remove(0);
        }
        if let Source::Document(_) = client.source {
            grant.document = Some(Box::new(client.clone()));
        }
        grant.record_use(context)?;
        if let Some(event) = event {
            context.record(grant.event(event, client));
        }
        Ok(grant)
    }

    fn create(
        context: &mut ApplyContext<'_, '_>,
        id: GrantId,
        user: UserId,
        client: ClientId,
        max: u32,
    ) -> Result<Self, StorageError> {
        let others = context.list::<Self>(user)?;
        if others.len() >= max as usize
            && let Some(oldest) = others.iter().min_by_key(|other| other.last_used)
        {
            oldest.revoke(context)?;
        }
        context.put::<ClientUser>((client, user), &ClientUser(user))?;
        update_expiry(context, client)?;
        let created = context.now;
        let last_used = context.now;
        let (consents, resources, scopes) = Default::default();
        Ok(Self {
            id,
            user,
            client,
            document: None,
            consents,
            resources,
            scopes,
            created,
            last_used,
        })
    }

    pub(crate) fn record_use(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), StorageError> {
        self.last_used = context.now;
        context.put::<Self>((self.user, self.client), self)
    }

    fn revoke(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        Family::end_all(context, self.user, self.client)?;
        self.remove_consent(context)
    }

    /// Revokes the grant without reading its families, which may not fit into the entry.
    fn remove_consent(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        if let Some(client) = self.read_client(&context.view())? {
            context.record(self.event(GRANT_REVOKED, &client));
        }
        Self::forget(context, self.user, self.client)
    }

    /// Removes a grant. Its remaining families are no longer alive, and expire.
    pub(crate) fn forget(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
        client: ClientId,
    ) -> Result<(), StorageError> {
        context.delete::<Self>((user, client));
        context.delete::<ClientUser>((client, user));
        update_expiry(context, client)
    }

    pub(crate) fn event(&self, event_type: EventType, client: &Client) -> PendingEvent {
        let snapshot = Snapshot::default()
            .with("clientId", client.client_id())
            .with("clientName", &client.settings.name)
            .with("scopes", self.scopes())
            .with("createdAt", self.created.to_string())
            .with("lastUsedAt", self.last_used.to_string());
        let is_about_client = event_type == CLIENT_AUTHORIZED;
        let client_id = if is_about_client { client.event_id() } else { client.client_id() };
        PendingEvent::new(event_type, self.user)
            .with("grantId", self.id.to_string().as_str())
            .with("clientId", client_id.as_str())
            .with_snapshot(snapshot)
    }
}

impl Client {
    /// Reads a stored client, or the metadata document in a user's grant.
    pub fn of_user(
        view: &View<'_>,
        user: UserId,
        id: ClientId,
    ) -> Result<Option<Self>, StorageError> {
        match view.get::<Grant>((user, id))? {
            Some(grant) => grant.read_client(view),
            None => view.get::<Self>(id),
        }
    }
}

/// Lets a registration expire while it has no grant.
fn update_expiry(context: &mut ApplyContext<'_, '_>, id: ClientId) -> Result<(), StorageError> {
    let Some(mut client) = context.get::<Client>(id)? else { return Ok(()) };
    let is_unused =
        client.is_self_registered() && context.view().first::<ClientUser>(id, 1)?.is_empty();
    if client.set_unused(context, is_unused)? {
        context.put::<Client>(id, &client)?;
    }
    Ok(())
}

/// Revokes a grant with its tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeGrant {
    pub user: UserId,
    pub id: GrantId,
}

impl Command for RevokeGrant {
    const NAME: &'static str = "openid.revoke_grant";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let is_foreign = context.user_session().is_ok_and(|(current, _)| current != self.user);
        let grants = context.list::<Grant>(self.user)?;
        let grant = grants.iter().find(|grant| grant.id == self.id && !is_foreign);
        Ok(grant.ok_or(Rejection::NotFound)?.revoke(context)?)
    }
}

/// Revokes the grants that a stranger may have given. The sessions of the account have ended before.
pub(crate) fn revoke_all(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
) -> Result<(), ApplyError> {
    for grant in context.list::<Grant>(user.profile.id)? {
        grant.remove_consent(context)?;
    }
    Ok(())
}

/// Revokes the grants of self-registered clients after a new password. A thief may have allowed their own client.
pub(crate) fn end_all_sessions(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
    reason: EndReason,
) -> Result<(), StorageError> {
    if !matches!(reason, EndReason::PasswordChanged | EndReason::PasswordReset) {
        return Ok(());
    }
    for grant in context.list::<Grant>(user)? {
        if grant.read_client(&context.view())?.is_some_and(|client| client.is_self_registered()) {
            grant.remove_consent(context)?;
        }
    }
    Ok(())
}

/// Removes the records of a user. Families that do not fit into the entry expire by themselves.
pub(crate) fn erase_user(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
) -> Result<(), ApplyError> {
    let user = user.profile.id;
    context.delete::<ProfileUpdate>(user);
    for grant in context.list::<Grant>(user)? {
        Grant::forget(context, user, grant.client)?;
    }
    for (key, _) in context.view().first::<Family>(user, FAMILIES_AT_ONCE)? {
        if context.has_room() {
            context.delete_key(key);
        }
    }
    Ok(())
}
