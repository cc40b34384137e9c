//! Discovery of the connection with which the owner of an email address signs in.

use std::ops::ControlFlow;

use janua_base::codec::SkippedText;
use janua_base::error::StorageError;
use janua_base::ids::ConnectionId;

use super::Connection;
use crate::frame::view::View;
use crate::identity::organizations::Organization;

/// Maximum number of connections that the search for an enabled one reads.
const MAX_READ: usize = 20;

/// Connection for the email addresses of a domain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Discovery {
    pub connection: ConnectionId,
    /// True if the organization accepts no other login.
    pub is_required: bool,
}

impl Discovery {
    /// True if a submitted form leads to the connection. `is_chosen` is true if the visitor wants no other method.
    pub fn applies(self, is_chosen: bool) -> bool {
        self.is_required || is_chosen
    }
}

impl View<'_> {
    /// Finds the enabled connection for a normalized email address.
    ///
    /// Invariant: the result depends only on the domain. Anybody can call this, and could otherwise test
    /// which email addresses have an account.
    pub fn discover(&self, email: &str) -> Result<Option<Discovery>, StorageError> {
        let Some(id) = self.organization_by_address(Some(email))? else { return Ok(None) };
        let Some(organization) = self.get::<Organization<SkippedText>>(id)? else {
            return Ok(None);
        };
        let is_required = organization.settings.sso_required;
        let enabled = self.enabled_connections(id)?;
        Ok(enabled.first().map(|first| Discovery { connection: first.id, is_required }))
    }

    /// True if the tenant has an enabled connection, or too many disabled ones to rule that out.
    pub fn offers_single_sign_on(&self) -> Result<bool, StorageError> {
        let mut read = 0;
        let mut is_offered = false;
        self.scan::<Connection>((), None, |connection| {
            read += 1;
            is_offered = connection.is_enabled || read == MAX_READ;
            if is_offered { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;
        Ok(is_offered)
    }
}
