//! The rights of clients, and the epochs since which they exist.
//!
//! Invariant: giving a right back to a client, such as a scope, does not revive the tokens that had lost it.
//! Each change of a client or resource server starts an epoch. A token records the epochs of its
//! authorization, and has only the rights that have existed ever since.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_state::frame::view::View;
use janua_state::identity::organizations::Organization;
use serde::{Deserialize, Serialize};

use crate::{
    Authorization, Client, Denial, Failure, GrantType, ResourceServer, ResourceServerId,
    TrustedIssuerId, Workload, scopes,
};

/// A setting of a client or resource server on which tokens depend. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Right {
    Enabled,
    GrantType(GrantType),
    Organization(Option<OrganizationId>),
    /// The origin of forward authentication, or of an application with an SDK.
    Origin(String),
    Resource(ResourceServerId),
    Scope(ResourceServerId, String),
    SelfRegisteredClients,
    /// A rule of `exchanges` from one resource server to another, or a scope of that rule.
    Exchange(ResourceServerId, ResourceServerId, Option<String>),
    Workload(Workload),
    StandardScope(String),
}

/// The changes of the rights of one client or resource server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RightsHistory {
    epoch: u32,
    /// The current rights that a change has added, each with the epoch of that change.
    added: BTreeMap<Right, u32>,
}

impl RightsHistory {
    /// Starts an epoch. Returns true if a right has ended.
    pub(crate) fn record(&mut self, before: &BTreeSet<Right>, after: &BTreeSet<Right>) -> bool {
        self.epoch += 1;
        self.added.retain(|right, _| after.contains(right));
        self.added.extend(after.difference(before).map(|right| (right.clone(), self.epoch)));
        !before.is_subset(after)
    }

    /// True if a present right has existed since an epoch.
    fn has_kept(&self, right: &Right, since: u32) -> bool {
        self.added.get(right).is_none_or(|added| *added <= since)
    }
}

/// The epochs of a client and its resource server at the time of an authorization.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Epochs {
    client: u32,
    server: u32,
    /// The number of the client's workloads. A deleted or disabled issuer starts no epoch, but lowers this number.
    workloads: u8,
}

impl Epochs {
    /// The current epochs.
    pub fn of(client: &Client, server: Option<&ResourceServer>) -> Self {
        Self {
            client: client.history.epoch,
            server: server.map_or(0, |it| it.history.epoch),
            workloads: u8::try_from(client.settings.workloads().len()).unwrap_or(u8::MAX),
        }
    }

    /// Encodes the epochs for the `jti` of a token.
    pub fn to_bytes(self) -> [u8; 9] {
        let mut bytes = [self.workloads; 9];
        bytes[..4].copy_from_slice(&self.client.to_be_bytes());
        bytes[4..8].copy_from_slice(&self.server.to_be_bytes());
        bytes
    }

    /// Decodes the result of [`Self::to_bytes`].
    pub fn from_bytes([both @ .., workloads]: [u8; 9]) -> Self {
        let both = u64::from_be_bytes(both);
        Self { client: (both >> 32) as u32, server: both as u32, workloads }
    }
}

impl ResourceServer {
    pub(crate) fn rights(&self) -> BTreeSet<Right> {
        let scopes = self.scopes.iter().map(|scope| Right::Scope(self.id, scope.name.clone()));
        scopes.chain(self.allows_self_registered.then_some(Right::SelfRegisteredClients)).collect()
    }
}

impl Client {
    pub(crate) fn rights(&self) -> BTreeSet<Right> {
        let settings = &self.settings;
        let mut rights = BTreeSet::from([Right::Organization(settings.organization)]);
        rights.extend(settings.is_enabled.then_some(Right::Enabled));
        rights.extend(self.origin_right());
        rights.extend(settings.grant_types.iter().copied().map(Right::GrantType));
        rights.extend(self.standard_scopes().map(|name| Right::StandardScope(name.into())));
        for resource in &settings.resources {
            rights.insert(Right::Resource(resource.server));
            let names = resource.scopes.iter().cloned();
            rights.extend(names.map(|name| Right::Scope(resource.server, name)));
        }
        for rule in &settings.exchanges {
            let names = rule.to.scopes.iter().cloned().map(Some).chain([None]);
            rights.extend(names.map(|name| Right::Exchange(rule.from, rule.to.server, name)));
        }
        rights.extend(settings.workloads().iter().cloned().map(Right::Workload));
        rights
    }

    fn origin_right(&self) -> Option<Right> {
        let origin = self.settings.forward_auth.as_ref().map(|site| &site.origin);
        origin.or(self.settings.sdk.as_ref().map(|sdk| &sdk.origin)).cloned().map(Right::Origin)
    }

    /// True if the client has had its origin since one of its epochs.
    pub(crate) fn has_kept_origin(&self, since: u32) -> bool {
        since == self.epoch()
            || self.origin_right().is_some_and(|it| self.history.has_kept(&it, since))
    }

    /// The current epoch of the client.
    pub(crate) fn epoch(&self) -> u32 {
        self.history.epoch
    }

    /// True if the client has been enabled since one of its epochs.
    pub(crate) fn has_stayed_enabled(&self, since: u32) -> bool {
        self.settings.is_enabled && self.history.has_kept(&Right::Enabled, since)
    }

    /// True if the client has had a grant type since an authorization.
    pub fn has_kept_grant_type(&self, grant_type: GrantType, since: Epochs) -> bool {
        self.allows(grant_type)
            && self.history.has_kept(&Right::GrantType(grant_type), since.client)
    }

    /// The standard scopes that the client has had since an authorization.
    pub(crate) fn kept_standard_scopes(&self, since: Epochs) -> impl Iterator<Item = &'static str> {
        self.standard_scopes().filter(move |&name| {
            since.client == self.epoch()
                || self.history.has_kept(&Right::StandardScope(name.into()), since.client)
        })
    }

    /// The scopes of a resource server that the client has had since an authorization; `None` if it has lost the server.
    pub(crate) fn kept_scopes(
        &self,
        server: &ResourceServer,
        since: Epochs,
    ) -> Option<Vec<String>> {
        let mut names = self.scopes_at(server)?;
        if since == Epochs::of(self, Some(server)) {
            return Some(names);
        }
        let scope = |name: &String| Right::Scope(server.id, name.clone());
        names.retain(|name| server.history.has_kept(&scope(name), since.server));
        if self.is_self_registered()
            && server.allows_self_registered
            && server.history.has_kept(&Right::SelfRegisteredClients, since.server)
        {
            return Some(names);
        }
        let listed = self.settings.resources.iter().find(|one| one.server == server.id)?;
        names.retain(|name| {
            listed.scopes.contains(name) && self.history.has_kept(&scope(name), since.client)
        });
        self.history.has_kept(&Right::Resource(server.id), since.client).then_some(names)
    }

    /// True if the client has kept the rights that a user's authorization needs. `server` is its resource server.
    pub(crate) fn has_kept_rights(
        &self,
        authorization: &Authorization,
        server: Option<&ResourceServer>,
    ) -> bool {
        let Authorization { epochs, access, membership, .. } = authorization;
        let has_organization = self
            .settings
            .organization
            .is_none_or(|own| membership.is_some_and(|(id, _)| id == own));
        let has_offline_access = !access.has(scopes::OFFLINE_ACCESS)
            || self.kept_standard_scopes(*epochs).any(|name| name == scopes::OFFLINE_ACCESS);
        let has_resource = access.resource.is_none()
            || server.is_some_and(|server| self.kept_scopes(server, *epochs).is_some());
        let has_origin = !authorization.is_for_cookie || self.has_kept_origin(epochs.client);
        self.has_stayed_enabled(epochs.client)
            && has_origin
            && has_organization
            && has_offline_access
            && has_resource
    }

    /// Starts an epoch in which the workloads of an issuer are new. Returns false if the client has none of them.
    pub(crate) fn restart_workloads(&mut self, issuer: TrustedIssuerId) -> bool {
        let after = self.rights();
        let mut before = after.clone();
        before.retain(|right| !matches!(right, Right::Workload(one) if one.issuer == issuer));
        self.history.record(&before, &after);
        before != after
    }

    /// True if the client has lost no workload since an authorization, also not with its issuer.
    pub(crate) fn has_kept_workloads(
        &self,
        view: &View<'_>,
        since: Epochs,
    ) -> Result<bool, StorageError> {
        let mut kept = 0;
        for workload in self.settings.workloads() {
            let has_entry = self.history.has_kept(&Right::Workload(workload.clone()), since.client);
            kept += usize::from(has_entry && workload.is_active(view)?);
        }
        Ok(kept >= usize::from(since.workloads))
    }

    /// The scopes that an exchanged token can still have. Fails if the client has lost a right that it needs.
    pub(crate) fn kept_exchange_scopes(
        &self,
        view: &View<'_>,
        from: ResourceServerId,
        to: &ResourceServer,
        since: Epochs,
    ) -> Result<Vec<String>, Failure> {
        let has_kept =
            |scope| self.history.has_kept(&Right::Exchange(from, to.id, scope), since.client);
        let has_rights = self.is_trusted()
            && self.has_stayed_enabled(since.client)
            && self.has_kept_grant_type(GrantType::TokenExchange, since)
            && has_kept(None)
            && self.has_kept_workloads(view, since)?;
        let mut rules = self.settings.exchanges.iter();
        let rule = rules.find(|rule| (rule.from, rule.to.server) == (from, to.id));
        let mut names = rule.filter(|_| has_rights).ok_or(Denial::Ended)?.to.scopes.clone();
        names.retain(|name| {
            has_kept(Some(name.clone()))
                && to.has_scope(name)
                && to.history.has_kept(&Right::Scope(to.id, name.clone()), since.server)
        });
        Ok(names)
    }

    /// The scopes that a token of client credentials can still have. Fails if the token has ended.
    pub fn own_kept_scopes(
        &self,
        view: &View<'_>,
        resource: Option<&str>,
        since: Epochs,
    ) -> Result<Vec<String>, Failure> {
        let organization = self.settings.organization;
        if let Some(id) = organization {
            view.get::<Organization>(id)?.ok_or(Denial::Ended)?;
        }
        let has_rights = self.has_stayed_enabled(since.client)
            && self.has_kept_grant_type(GrantType::ClientCredentials, since)
            && self.history.has_kept(&Right::Organization(organization), since.client)
            && self.has_kept_workloads(view, since)?;
        let scopes = match resource {
            Some(identifier) => ResourceServer::find(view, identifier)?
                .and_then(|server| self.kept_scopes(&server, since)),
            None => Some(Vec::new()),
        };
        Ok(scopes.filter(|_| has_rights).ok_or(Denial::Ended)?)
    }
}
