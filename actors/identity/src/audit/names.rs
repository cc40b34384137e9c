//! Names of the users, actors, organizations and objects of events.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::try_join_all;
use janua_actors::error::RequestError;
use janua_base::error::StorageError;
use janua_base::ids::{ApiKeyId, ConnectionId, OrganizationId, TenantNumber, UserId};
use janua_state::frame::administrator::AdministratorId;
use janua_state::frame::event::{ACTOR, Event};
use janua_state::frame::view::View;
use janua_state::identity::groups::{Group, GroupId, Scope};
use janua_state::identity::organizations::{Member, Organization};
use janua_state::identity::roles::{CustomRoleId, Role, RoleId};
use janua_state::identity::single_sign_on::Connection;
use janua_state::identity::users::{Profile, User};
use tokio::time::timeout;

use super::{Audit, recorded_names};

/// Maximum time to read the names of administrators from shard 0.
const ADMINISTRATORS_TIMEOUT: Duration = Duration::from_secs(2);

/// The details whose values are ids of objects with a name.
const OBJECTS: [&str; 9] = [
    "apiKeyId",
    "clientId",
    "groupId",
    "previousRole",
    "issuerId",
    "resourceServerId",
    "role",
    "roleId",
    "webhookId",
];

impl Audit<'_> {
    /// Returns the names for the ids in some events. Deleted users, API keys and organizations have none.
    ///
    /// Invariant: if `reader` is an organization, it receives the present names only of itself, of its members and
    /// objects, and of the applications that its members use. Every other name comes from an event that it can read.
    /// Otherwise its audit log would reveal the present name and email address of a former member, or of the tenant's
    /// administrators.
    pub async fn names_in(
        self,
        events: &[(Event, bool)],
        reader: Option<OrganizationId>,
    ) -> Result<BTreeMap<String, String>, RequestError> {
        let mut ids = BTreeSet::new();
        for (event, _) in events {
            ids.extend(event.user.map(|id| id.to_string()));
            ids.extend(event.organization.map(|id| id.to_string()));
            ids.extend(event.text(ACTOR).map(str::to_owned));
        }
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let mut names = BTreeMap::new();
        for id in &ids {
            names.extend(name_of(&view, id, reader)?.map(|name| (id.clone(), name)));
        }
        if let Some(organization) = reader {
            let mut unnamed = BTreeSet::new();
            let objects = events.iter().flat_map(|(event, _)| objects_in(event));
            for (kind, id) in objects.collect::<BTreeSet<_>>() {
                if let Some(name) = present_name(&view, kind, id, organization)? {
                    names.insert(id.to_owned(), name);
                } else {
                    unnamed.insert((kind, id));
                }
            }
            for id in ids.iter().filter(|id| !names.contains_key(*id)) {
                // The events of a deleted user keep the name until the erasure reaches them.
                if let Ok(user) = id.parse::<UserId>()
                    && view.get::<User>(user)?.is_some()
                {
                    unnamed.insert((recorded_names::USER, id.as_str()));
                }
            }
            names.extend(self.recorded_names(events, organization, unnamed).await?);
        } else {
            for (event, _) in events {
                for id in OBJECTS.iter().filter_map(|detail| event.text(detail)) {
                    if !names.contains_key(id)
                        && let Some(name) = object_name(&view, id, event.organization)?
                    {
                        names.insert(id.to_owned(), name);
                    }
                }
            }
            // The log of a tenant stays readable while shard 0 is unavailable.
            let within = self.tenant.node().extend_limit(ADMINISTRATORS_TIMEOUT);
            let found = timeout(within, self.administrator_names(ids)).await;
            names.extend(found.ok().and_then(Result::ok).unwrap_or_default());
        }
        Ok(names)
    }

    /// Finds a present or former member by the email address or username that the organization knows.
    pub async fn find_member(
        self,
        organization: OrganizationId,
        login_name: &str,
    ) -> Result<Option<UserId>, RequestError> {
        let records = self.tenant.read().await?;
        let login_name = login_name.to_lowercase();
        let view = self.tenant.view(&records);
        let Some(user) = view.user_by_login_name(&login_name)? else { return Ok(None) };
        let id = user.profile.id;
        let shown = match account(&view, id, Some(organization))? {
            None if view.is_known_as_former_member(organization, id)? => Some(user),
            shown => shown,
        };
        let shown = shown.filter(|user| user.profile.login_name().to_lowercase() == login_name);
        Ok(shown.map(|user| user.profile.id))
    }

    async fn administrator_names(
        self,
        ids: BTreeSet<String>,
    ) -> Result<Vec<(String, String)>, RequestError> {
        let mut reads = Vec::new();
        for text in ids {
            let Ok(id) = text.parse::<AdministratorId>() else { continue };
            reads.push(async move {
                let user = self
                    .tenant
                    .node()
                    .get_anywhere::<User>(TenantNumber::CLUSTER, id.user())
                    .await?;
                Ok::<_, RequestError>(user.map(|user| (text, person(&user.profile))))
            });
        }
        Ok(try_join_all(reads).await?.into_iter().flatten().collect())
    }
}

fn name_of(
    view: &View<'_>,
    id: &str,
    reader: Option<OrganizationId>,
) -> Result<Option<String>, StorageError> {
    if let Ok(user) = id.parse::<UserId>() {
        return Ok(account(view, user, reader)?.map(|user| person(&user.profile)));
    }
    if let Ok(organization) = id.parse::<OrganizationId>() {
        return Ok(view.get::<Organization>(organization)?.map(|found| found.name));
    }
    match id.parse::<ApiKeyId>() {
        Ok(key) if reader.is_none() => Ok(view.api_key_by_id(key)?.map(|found| found.name)),
        _ => Ok(None),
    }
}

fn object_name(
    view: &View<'_>,
    id: &str,
    organization: Option<OrganizationId>,
) -> Result<Option<String>, StorageError> {
    if let Ok(key) = id.parse::<ApiKeyId>() {
        return Ok(view.api_key_by_id(key)?.map(|key| key.name));
    }
    if let Ok(group) = id.parse::<GroupId>() {
        let scope = organization.map_or(Scope::Tenant, Scope::Organization);
        return Ok(view.get::<Group>((scope, group))?.map(|group| group.name));
    }
    if let (Ok(role), Some(organization)) = (id.parse::<CustomRoleId>(), organization) {
        return Ok(view.get::<Role>((organization, role))?.map(|role| role.name));
    }
    if id.starts_with(CustomRoleId::PREFIX)
        && let Ok(RoleId::Tenant(key, _)) = id.parse()
    {
        return Ok(view.tenant_role(key)?.map(|role| role.name));
    }
    view.object_name(id)
}

/// Returns the ids of the objects in an event of an organization, each after its kind.
fn objects_in(event: &Event) -> Vec<(&'static str, &str)> {
    let mut objects = Vec::from_iter(recorded_names::object_of(event));
    for detail in ["granted", "previousRole", "revoked", "role"] {
        // `granted` and `revoked` also list permissions.
        let ids = event.text(detail).unwrap_or_default().split(',');
        let roles = ids.filter(|id| id.parse::<RoleId>().is_ok_and(|role| !role.is_system()));
        objects.extend(roles.map(|id| ("roleId", id)));
    }
    objects
}

/// Returns the name that an object in the events of an organization has now.
fn present_name(
    view: &View<'_>,
    kind: &str,
    id: &str,
    organization: OrganizationId,
) -> Result<Option<String>, StorageError> {
    if kind == "clientId" {
        return view.object_name(id);
    }
    if let Ok(connection) = id.parse::<ConnectionId>() {
        let connection = view.get::<Connection>((organization, connection))?;
        return Ok(connection.as_ref().and_then(provider_host));
    }
    if let Ok(group) = id.parse::<GroupId>() {
        let group = view.get::<Group>((Scope::Organization(organization), group))?;
        return Ok(group.map(|group| group.name));
    }
    // Each other id would pass as the key of a tenant role.
    if kind != "roleId" {
        return Ok(None);
    }
    Ok(match id.parse() {
        Ok(RoleId::Custom(role)) => view.get::<Role>((organization, role))?.map(|role| role.name),
        // No organization can read the events of a tenant role, so a deleted one has only its key.
        Ok(RoleId::Tenant(key, _)) => {
            Some(view.tenant_role(key)?.map_or_else(|| key.as_str().to_owned(), |role| role.name))
        }
        Ok(RoleId::System(_)) | Err(_) => None,
    })
}

fn provider_host(connection: &Connection) -> Option<String> {
    let issuer = connection.oidc().map(|oidc| &oidc.issuer);
    recorded_names::host(issuer.or(connection.metadata().map(|idp| &idp.sso_url))?)
}

fn account(
    view: &View<'_>,
    user: UserId,
    reader: Option<OrganizationId>,
) -> Result<Option<User>, StorageError> {
    let Some(organization) = reader else { return view.get(user) };
    view.get::<Member>((organization, user))?.map_or(Ok(None), |member| view.account_of(&member))
}

fn person(profile: &Profile) -> String {
    with_login_name(&profile.full_name(), profile.login_name())
}

/// Decision: the name of a person always contains the login name. Users choose their full names, so one of them could
/// otherwise appear as a colleague in the audit log.
pub(super) fn with_login_name(full_name: &str, login_name: &str) -> String {
    if full_name.trim().is_empty() {
        login_name.into()
    } else {
        format!("{full_name} ({login_name})")
    }
}
