//! Indexes of clients.
//!
//! Invariant: records and access tokens refer to a client by its internal id, and not by `client_id`.
//! Otherwise a new client that reuses the `client_id` of a deleted one would inherit its grants and tokens.

use janua_base::secret::SecretHash;
use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

use crate::{Client, ClientId, SubjectSource};

/// Maximum number of clients whose `homeUrl` is read.
const MAX_HOMES: usize = 1000;

/// The client with a chosen `client_id`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ChosenIdOwner(pub ClientId);

impl Record for ChosenIdOwner {
    const KIND: u16 = 246;
    const BOUND: Bound = Bound::Per("Client");
    type Key<'a> = &'a str;
}

/// A client with an option that only servers set. Readers of such a list skip all registrations of strangers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ListedClient(ClientId);

impl Record for ListedClient {
    const KIND: u16 = 247;
    const BOUND: Bound = Bound::Per("Client");
    /// The list and the client.
    type Key<'a> = (u8, ClientId);
}

impl ListedClient {
    /// The clients with a `homeUrl`.
    const WITH_HOME: u8 = 0;
    /// The clients whose tokens end after some changes of a user or a membership.
    pub(crate) const SELECTIVE: u8 = 1;
    /// The clients that servers have created.
    const OF_SERVERS: u8 = 2;
}

/// An origin of the redirect URIs of an enabled client that a server has created.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RedirectOrigin;

impl Record for RedirectOrigin {
    const KIND: u16 = 248;
    const BOUND: Bound = Bound::Servers;
    /// Digest of the origin, and the client.
    type Key<'a> = (SecretHash, ClientId);
}

/// The origin of an `http` or `https` URI, as a browser sends it.
fn origin_of(uri: &str) -> Option<String> {
    let uri = uri.to_ascii_lowercase();
    let (scheme, rest) = uri.split_once("://")?;
    let authority = rest.split(['/', '?']).next()?;
    let default_port = match scheme {
        "http" => ":80",
        "https" => ":443",
        _ => return None,
    };
    Some(format!("{scheme}://{}", authority.strip_suffix(default_port).unwrap_or(authority)))
}

impl ClientId {
    /// True if a server may choose this `client_id`. It is the `sub` of the client's own tokens, so it is no user's id.
    pub fn can_be_chosen(text: &str) -> bool {
        (3..=64).contains(&text.len())
            && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
            && text.parse::<UserId>().is_err()
    }

    /// The id behind a `client_id`. An unknown one yields an id that no client has.
    pub fn find(view: &View<'_>, client_id: &str) -> Result<Self, StorageError> {
        if Self::can_be_chosen(client_id)
            && let Some(ChosenIdOwner(id)) = view.get::<ChosenIdOwner>(client_id)?
        {
            return Ok(id);
        }
        Ok(Self::of(client_id))
    }

    /// The id of the client that [`Client::find`] returns, if a server has created it. An id decodes no client.
    pub fn of_server(view: &View<'_>, client_id: &str) -> Result<Option<Self>, StorageError> {
        if let Ok(id) = client_id.parse::<Self>()
            && view.contains::<ListedClient>((ListedClient::OF_SERVERS, id))?
        {
            return Ok(Some(id));
        }
        Ok(Client::find(view, client_id)?.filter(|it| !it.is_self_registered()).map(|it| it.id))
    }
}

impl Client {
    /// Finds a stored client by its id or its `client_id`. An id costs one read.
    pub fn find(view: &View<'_>, client_id: &str) -> Result<Option<Self>, StorageError> {
        if let Ok(id) = client_id.parse::<ClientId>()
            && let Some(client) = view.get::<Self>(id)?
        {
            return Ok(Some(client));
        }
        view.get::<Self>(ClientId::find(view, client_id)?)
    }

    /// The clients that servers have created, oldest first.
    pub fn of_servers(view: &View<'_>) -> Result<Vec<Self>, StorageError> {
        let listed = view.list::<ListedClient>(ListedClient::OF_SERVERS)?;
        listed.into_iter().filter_map(|ListedClient(id)| view.get::<Self>(id).transpose()).collect()
    }

    /// True if an enabled client that a server has created has a redirect URI at this origin.
    pub fn has_redirect_origin(view: &View<'_>, origin: &str) -> Result<bool, StorageError> {
        Ok(!view.first::<RedirectOrigin>(SecretHash::of(origin), 1)?.is_empty())
    }

    fn redirect_origins(&self) -> BTreeSet<String> {
        if self.is_self_registered() || !self.settings.is_enabled {
            return BTreeSet::new();
        }
        let uris = self.settings.redirect_uris.iter().chain(&self.settings.allowed_redirect_uris);
        uris.chain(&self.settings.redirect_origins).filter_map(|uri| origin_of(uri)).collect()
    }

    /// Updates the lists for a client that is about to be saved or deleted.
    pub(crate) fn update_lists(
        &self,
        context: &mut ApplyContext<'_, '_>,
        exists: bool,
    ) -> Result<(), StorageError> {
        let stored = context.get::<Self>(self.id)?;
        let former = stored.map(|stored| stored.redirect_origins()).unwrap_or_default();
        let present = if exists { self.redirect_origins() } else { BTreeSet::new() };
        for origin in former.difference(&present) {
            context.delete::<RedirectOrigin>((SecretHash::of(origin), self.id));
        }
        for origin in present.difference(&former) {
            context.put::<RedirectOrigin>((SecretHash::of(origin), self.id), &RedirectOrigin)?;
        }
        let settings = &self.settings;
        let is_selective = settings.access.allow.is_some()
            || settings.offline_groups.is_some()
            || settings.subject != SubjectSource::Id;
        for (list, is_listed) in [
            (ListedClient::WITH_HOME, settings.home_url.is_some() || settings.saml.is_some()),
            (ListedClient::OF_SERVERS, !self.is_self_registered()),
            (ListedClient::SELECTIVE, is_selective),
        ] {
            if exists && is_listed {
                context.put::<ListedClient>((list, self.id), &ListedClient(self.id))?;
            } else if context.contains::<ListedClient>((list, self.id))? {
                context.delete::<ListedClient>((list, self.id));
            }
        }
        Ok(())
    }

    /// The clients that have a `homeUrl` or a `startUrl`.
    pub(crate) fn with_home(view: &View<'_>) -> Result<Vec<Self>, StorageError> {
        let listed = view.first::<ListedClient>(ListedClient::WITH_HOME, MAX_HOMES)?.into_iter();
        listed.filter_map(|(_, ListedClient(id))| view.get::<Self>(id).transpose()).collect()
    }

    /// True if any client has a `homeUrl` or a `startUrl`.
    pub fn has_homes(view: &View<'_>) -> Result<bool, StorageError> {
        Ok(!view.first::<ListedClient>(ListedClient::WITH_HOME, 1)?.is_empty())
    }

    /// The name and the `homeUrl`, or else `startUrl`, of each client with one that admits a user.
    pub fn homes_of(
        view: &View<'_>,
        user: &User,
        start_url: impl Fn(&Self) -> String,
    ) -> Result<Vec<(String, String)>, StorageError> {
        let mut homes = Vec::new();
        for client in Self::with_home(view)? {
            if client.diagnose(view, user, None)?.is_listed() {
                let url = client.settings.home_url.clone().unwrap_or_else(|| start_url(&client));
                homes.push((client.settings.name, url));
            }
        }
        homes.sort_by_cached_key(|(name, _)| name.to_lowercase());
        Ok(homes)
    }
}
