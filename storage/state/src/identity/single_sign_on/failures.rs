//! The last failure of a connection, and the fault that makes it failing.

use janua_base::error::StorageError;
use janua_base::ids::ConnectionId;
use janua_base::timestamp::Timestamp;

use super::{Connection, Failure, Protocol, domain_of};
use crate::frame::command::Rejection;
use crate::frame::context::ApplyContext;
use crate::frame::view::View;

impl Connection {
    /// The last failed login. It remains after successful ones.
    pub fn last_failure(&self) -> Option<&Failure> {
        match &self.protocol {
            Protocol::Oidc(oidc) => oidc.last_failure.as_ref(),
            Protocol::Saml(saml) => saml.last_failure.as_ref(),
        }
    }

    /// Writes the connection with a new last failure.
    pub(crate) fn record_failure(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        failure: Failure,
    ) -> Result<(), StorageError> {
        match &mut self.protocol {
            Protocol::Oidc(oidc) => oidc.last_failure = Some(failure),
            Protocol::Saml(saml) => saml.last_failure = Some(failure),
        }
        self.put(context)
    }

    /// Ends the fault of a connection whose provider has confirmed a login.
    pub(crate) fn clear_fault(
        context: &mut ApplyContext<'_, '_>,
        id: ConnectionId,
    ) -> Result<(), StorageError> {
        match context.view().connection(id)? {
            Some(found) if found.fault.is_some() => Self { fault: None, ..found }.put(context),
            _ => Ok(()),
        }
    }

    /// Describes the rule that has refused a user whom the provider has identified.
    ///
    /// Invariant: the message has only the domain of the email address, because it outlives the erasure of a user.
    pub fn describe_refusal(
        &self,
        view: &View<'_>,
        email: Option<&str>,
        rejection: &Rejection,
        at: Timestamp,
    ) -> Result<Failure, StorageError> {
        let expected = match rejection {
            Rejection::AddressNotManaged => {
                let domains = view.domains_of(self.organization)?.into_iter();
                let verified: Vec<_> =
                    domains.filter(|one| one.verified.is_some()).map(|one| one.domain).collect();
                &format!("an email address in a verified domain [{}]", verified.join(", "))
            }
            Rejection::DomainNotAllowed | Rejection::RegistrationDomainNotAllowed => {
                "an email address in an allowed domain"
            }
            Rejection::EmailRequired if self.saml().is_some() => {
                "an attribute with the email address (see attributeMapping)"
            }
            Rejection::EmailRequired => "the claim email",
            Rejection::MembershipRequired => {
                "a member or an invited person, because jitProvisioning is off"
            }
            Rejection::AddressRemoved => {
                "an invitation for a person who was removed from the organization"
            }
            Rejection::MemberLimitReached => "a free seat (member_limit_reached)",
            Rejection::QuotaExceeded => "free storage (quota_exceeded)",
            Rejection::AccountSuspended => "an account that is not suspended",
            Rejection::ApprovalRequired => "an approved account",
            Rejection::EmailNotVerified => "an account with a verified email address",
            Rejection::ManagedByDirectory => "an account that no LDAP directory manages",
            Rejection::IdentityAlreadyLinked => {
                "an identity and an account that have no other link; the backend removes an old one with DELETE /users/{userId}/identities/{connectionId}"
            }
            Rejection::IpNotAllowed => "an IP address in allowedIpRanges",
            Rejection::MfaRequired => "a login with the required second factor",
            Rejection::SsoRequired => "a user whose own organization does not require its login",
            Rejection::InsufficientPermissions => {
                "an existing account, because registration is closed"
            }
            Rejection::DeniedByHook(_) | Rejection::HookFailed => "a login that the hooks allow",
            _ => "a login that the rules about accounts allow",
        };
        let received = match email {
            Some(email) => &format!("a user at {}", domain_of(email)),
            None => "a user without an email address",
        };
        let message = format!("Expected {expected}, received {received}");
        Ok(Failure { reason: "account".into(), message, at })
    }
}
