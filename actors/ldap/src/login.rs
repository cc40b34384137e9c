//! Logins of a directory's users, by password or passkey, and the check of their current password.

use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use janua_actors::error::RequestError;
use janua_actors::extension::{Directory, DirectoryLogin};
use janua_actors::request::context::Context;
use janua_actors::tenant::{Permit, TenantRef};
use janua_base::error::StorageError;
use janua_base::ids::{LdapConnectionId, UserId};
use janua_ldap_state::groups::GroupEntry;
use janua_ldap_state::{AcceptEntry, AcceptedEntry, EntryAccount, LdapConnection, runs};
use janua_services::hashing::Plaintext;
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
use janua_state::identity::failures::Dependency;
use janua_state::identity::users::LdapIdentity;

use crate::bind::Candidate;
use crate::client::{LdapError, TOO_LARGE};
use crate::service_account::OpenError;
use crate::uid::present_groups;
use crate::{Directories, Ldap};

/// Time for one step of a login, with all its requests to a directory.
const STEP_TIMEOUT: Duration = Duration::from_secs(10);

/// Limits the time of a step.
pub(crate) async fn in_time<T, E: Into<OpenError>>(
    step: impl Future<Output = Result<T, E>>,
) -> Result<T, OpenError> {
    tokio::time::timeout(STEP_TIMEOUT, step)
        .await
        .map_err(|_| LdapError::Timeout)?
        .map_err(Into::into)
}

impl Directory for Directories {
    fn is_in_use(&self, view: &View<'_>) -> Result<bool, StorageError> {
        Ok(!enabled(view)?.is_empty())
    }

    fn has_disabled_accounts(&self, view: &View<'_>) -> Result<bool, StorageError> {
        for LdapConnection { id, settings, .. } in view.list(())? {
            if !settings.enabled && !view.first::<EntryAccount>(id, 1)?.is_empty() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn log_in<'a>(
        &'a self,
        tenant: &'a TenantRef,
        context: &'a Context,
        name: &'a str,
        password: &'a Plaintext,
        has_fallback: bool,
    ) -> BoxFuture<'a, Result<DirectoryLogin, RequestError>> {
        Box::pin(async move {
            let ldap = Ldap::of(tenant);
            let _slot = ldap.slot().await?;
            let connections = {
                let records = tenant.read().await?;
                enabled(&tenant.view(&records))?
            };
            let searches = connections
                .iter()
                .map(|one| ldap.observe(one.id, ldap.find_by_name(one.clone(), name)));
            let mut matches = 0;
            let mut only = None;
            for search in join_all(searches).await {
                let (count, candidate) = search?;
                matches += count;
                only = only.or(candidate);
            }
            let candidate = match (matches, only) {
                (0, _) if has_fallback && in_time(ldap.is_excluded(&connections, name)).await? => {
                    return Ok(DirectoryLogin::Ambiguous);
                }
                (0, _) => return Ok(DirectoryLogin::NoEntry),
                (1, Some(candidate)) => candidate,
                _ => return Ok(DirectoryLogin::Ambiguous),
            };
            let permit = ldap.bind(context, &candidate, None, password).await?;
            let AcceptedEntry { user, generation } = ldap.accept(candidate).await?;
            Ok(DirectoryLogin::Correct { user, generation, permit })
        })
    }

    fn verify<'a>(
        &'a self,
        tenant: &'a TenantRef,
        context: &'a Context,
        identity: &'a LdapIdentity,
        counter: &'a str,
        password: &'a Plaintext,
    ) -> BoxFuture<'a, Result<Permit, RequestError>> {
        Box::pin(async move {
            let ldap = Ldap::of(tenant);
            let _slot = ldap.slot().await?;
            let found = ldap.observe(identity.connection, ldap.find_by_id(identity)).await?;
            let candidate = found.ok_or(Rejection::InvalidCredentials)?;
            Ok(ldap.bind(context, &candidate, Some(counter), password).await?)
        })
    }

    fn refresh<'a>(
        &'a self,
        tenant: &'a TenantRef,
        identity: &'a LdapIdentity,
    ) -> BoxFuture<'a, Result<(), RequestError>> {
        Box::pin(async move {
            let ldap = Ldap::of(tenant);
            // A full pool is no outage: a disabled user could fill it.
            let _slot = ldap.slot().await?;
            let result = match ldap.observe(identity.connection, ldap.find_by_id(identity)).await {
                Ok(Some(one)) if !one.found.entry.is_disabled => ldap.accept(one).await.map(drop),
                Ok(_) => return Err(Rejection::AccountSuspended.into()),
                Err(error) => Err(error),
            };
            // Nor is an entry that its user has made too large to read.
            let is_down =
                matches!(&result, Err(OpenError::Directory(error)) if *error != TOO_LARGE);
            if is_down && ldap.has_recent_run(identity).await? { Ok(()) } else { Ok(result?) }
        })
    }
}

fn enabled(view: &View<'_>) -> Result<Vec<LdapConnection>, StorageError> {
    let mut connections = view.list::<LdapConnection>(())?;
    connections.retain(|connection| connection.settings.enabled);
    Ok(connections)
}

impl Ldap<'_> {
    /// Limits the time of a step of the service account, and records whether the directory works.
    pub(crate) async fn observe<T>(
        self,
        id: LdapConnectionId,
        step: impl Future<Output = Result<T, impl Into<OpenError>>>,
    ) -> Result<T, OpenError> {
        let result = in_time(Box::pin(step)).await;
        let cause = match &result {
            Ok(_) => None,
            Err(OpenError::Directory(error)) if *error != TOO_LARGE => Some(error.to_string()),
            Err(_) => return result,
        };
        self.tenant.report_result(Dependency::Ldap, &id.to_string(), cause.as_deref()).await;
        result
    }

    /// Returns the number of entries with a name, and one of them if it is valid.
    async fn find_by_name(
        self,
        connection: LdapConnection,
        name: &str,
    ) -> Result<(usize, Option<Candidate>), OpenError> {
        let mut reader = self.open(&connection).await?;
        let mut all = reader.find_by_name(name).await?;
        Ok((
            all.len(),
            all.pop().and_then(Result::ok).map(|found| Candidate { connection, reader, found }),
        ))
    }

    /// True if an entry outside of `users.filter` has this name and an account. Its user must not receive a second one.
    async fn is_excluded(
        self,
        connections: &[LdapConnection],
        name: &str,
    ) -> Result<bool, OpenError> {
        for connection in connections {
            let mut reader = self.open(connection).await?;
            reader.settings.users.filter = "(objectClass=*)".into();
            for found in reader.find_by_name(name).await?.into_iter().flatten() {
                let records = self.tenant.read().await?;
                if found.entry.account(&self.tenant.view(&records), connection.id)?.is_some() {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    async fn find_by_id(self, identity: &LdapIdentity) -> Result<Option<Candidate>, OpenError> {
        let Some(connection) = self.connection_of(identity).await? else { return Ok(None) };
        let mut reader = self.open(&connection).await?;
        let found = reader.find_by_id(&identity.entry).await?;
        Ok(found.map(|found| Candidate { connection, reader, found }))
    }

    async fn connection_of(
        self,
        identity: &LdapIdentity,
    ) -> Result<Option<LdapConnection>, RequestError> {
        let records = self.tenant.read().await?;
        Ok(LdapConnection::enabled(&self.tenant.view(&records), identity.connection)?)
    }

    /// Reads the groups of an entry. A disputed `uid` only keeps those that its account has.
    pub(crate) async fn groups_of(
        self,
        candidate: &mut Candidate,
    ) -> Result<Vec<GroupEntry>, OpenError> {
        let Candidate { connection, reader, found } = candidate;
        let listed = reader.groups_of(&found.dn, found.uid.as_ref()).await?;
        let Some(uid) = &found.uid else { return Ok(listed) };
        let records = self.tenant.read().await?;
        let (mut kept, is_taken) = {
            let view = self.tenant.view(&records);
            let mut kept = Vec::new();
            let present = present_groups(&view, connection, &found.entry)?;
            for group in &listed {
                if present.contains(&group.stored_id(&view, connection.id)?) {
                    kept.push(group.clone());
                }
            }
            (kept, uid.is_taken(&view, connection, &found.entry)?)
        };
        if kept == listed || !(is_taken || reader.is_shared(&found.dn, uid).await?) {
            return Ok(listed);
        }
        let by_dn = reader.groups_of(&found.dn, None).await?;
        kept.retain(|group| !by_dn.contains(group));
        Ok([kept, by_dn].concat())
    }

    /// Reads the groups of an entry, and brings its account up to date.
    async fn accept(self, mut candidate: Candidate) -> Result<AcceptedEntry, OpenError> {
        let groups = self.observe(candidate.connection.id, self.groups_of(&mut candidate)).await?;
        let Candidate { connection, reader, found } = candidate;
        let accept = AcceptEntry {
            connection: connection.id,
            revision: connection.revision,
            read: reader.now,
            entry: found.entry,
            groups,
            new_user: self.tenant.new_id(UserId::new),
        };
        Ok(self.tenant.propose(&Context::system(), accept).await?)
    }

    /// True if the last complete run is younger than `maxStaleness`.
    async fn has_recent_run(self, identity: &LdapIdentity) -> Result<bool, RequestError> {
        let Some(connection) = self.connection_of(identity).await? else { return Ok(false) };
        let max = Duration::from_secs(connection.settings.max_staleness.into());
        let records = self.tenant.read().await?;
        let last = runs::last_complete(&self.tenant.view(&records), connection.id)?;
        Ok(last.is_some_and(|last| self.tenant.node().clock.now().distance(last) < max))
    }
}
