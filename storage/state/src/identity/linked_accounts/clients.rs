//! Links after a change of the issuer or client. Subjects may differ from client to client (OpenID Connect Core §8).

use janua_base::error::StorageError;
use janua_base::upstream_account::Account;
use serde_json::Value;

use super::records::{ClientChange, Identity};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::single_sign_on::Connection;

impl Identity {
    /// True if the provider has another issuer or client than at the last login, and the subject is another one.
    pub(super) fn is_obsolete(
        &self,
        view: &View<'_>,
        account: &Account,
        client_id: Option<&str>,
    ) -> Result<bool, StorageError> {
        let Some(client_id) = client_id else { return Ok(false) };
        let is_unused_import = self.client_id.is_none() && self.account.issuer.is_empty();
        Ok((self.account.issuer != account.issuer && !is_unused_import)
            || (self.account.subject != account.subject
                && self.has_other_client(view, client_id)?))
    }

    /// True if the provider has another client than at the last login, and the subject has another address. The
    /// provider may have given it to somebody else.
    pub(super) fn may_be_another_person(
        &self,
        view: &View<'_>,
        account: &Account,
    ) -> Result<bool, StorageError> {
        let has_other_client = match (&account.client_id, account.connection()) {
            (Some(client_id), _) => self.has_other_client(view, client_id)?,
            (None, Some(id)) => {
                view.connection(id)?.as_ref().map(Connection::client_id)
                    != self.client_id.as_deref()
            }
            (None, None) => false,
        };
        let has_same_address = account.email.is_some()
            && account.email == self.account.email
            && (account.email_verified || !self.account.email_verified);
        Ok(has_other_client && !has_same_address)
    }

    fn has_other_client(&self, view: &View<'_>, client_id: &str) -> Result<bool, StorageError> {
        if let Some(own) = &self.client_id {
            return Ok(own != client_id);
        }
        let change = view.get::<ClientChange>(&self.account.provider)?;
        Ok(change.is_some_and(|ClientChange(time)| self.last_used <= time))
    }
}

/// Stores a [`ClientChange`] for each provider whose `clientId` the new settings replace.
pub(crate) fn record_client_changes(
    context: &mut ApplyContext<'_, '_>,
    before: &Value,
    after: &Value,
) -> Result<(), StorageError> {
    for (name, old) in before["oauth"].as_object().into_iter().flatten() {
        let old = old["clientId"].as_str().unwrap_or_default();
        if !old.is_empty() && after["oauth"][name]["clientId"] != old {
            context.put::<ClientChange>(name.as_str(), &ClientChange(context.now))?;
        }
    }
    Ok(())
}
