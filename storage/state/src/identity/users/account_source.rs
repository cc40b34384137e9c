//! The causes of new accounts, and the rules that depend on them.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;

use super::{NewUser, Status};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::login_policy::{LoginMethod, Registration};
use crate::identity::organizations::access;
use crate::identity::sessions::Method;

/// The cause of a new account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccountSource {
    /// The person registers with a login method.
    Own(Method),
    /// The person registers with a provider whose own `registration` is `open`.
    OpenProvider,
    /// The person accepts the invitation of a member, or with `None` that of a server.
    Invitation(Option<UserId>),
    /// The person logs in with the connection of an organization.
    Connection,
    /// A server or a directory creates the account, by the route with this name.
    Server(&'static str),
}

impl View<'_> {
    /// Rejects a normalized address that `registrationDomains` does not admit.
    pub(crate) fn require_domain_of(&self, email: &str) -> Result<(), ApplyError> {
        let is_accepted = self.accepts_domain_of(email)?;
        if is_accepted { Ok(()) } else { Err(Rejection::RegistrationDomainNotAllowed.into()) }
    }
}

impl AccountSource {
    /// Decides if a normalized email address may register in this way, and returns the status of its account.
    /// `is_verified` is true if a provider has verified the email address.
    ///
    /// Invariant: the result depends on no existing account, and on an invitation only once the email address
    /// is proven. Otherwise anybody could test who has an account or an invitation by trying to register.
    ///
    /// # Errors
    ///
    /// `SsoRequired`, `InsufficientPermissions` for the setting `registration`, `LoginMethodDisabled` and
    /// `RegistrationDomainNotAllowed`, in this order.
    pub fn admit(
        self,
        view: &View<'_>,
        email: &str,
        is_verified: bool,
        now: Timestamp,
    ) -> Result<Status, ApplyError> {
        if !matches!(self, Self::Connection | Self::Server(_)) {
            let is_by_provider = matches!(self, Self::Own(Method::Federated) | Self::OpenProvider);
            access::accept_registration(view, email, is_by_provider)?;
        }
        let is_admitted = match (self, view.login_policy()?.registration) {
            (Self::Server(_) | Self::OpenProvider, _) => true,
            (_, Registration::Open | Registration::Approval) => true,
            (_, Registration::Closed) => false,
            // An organization invites its people by connecting its identity provider.
            (Self::Invitation(_) | Self::Connection, Registration::Invite) => true,
            (Self::Own(_), Registration::Invite) => {
                (is_verified || self.is_by_mail()) && view.is_invited(email, now)?
            }
        };
        if !is_admitted {
            return Err(Rejection::InsufficientPermissions.into());
        }
        self.check_method_and_domain(view, email)
    }

    /// Applies [`Self::admit`] to the new account of a command, which may lack an email address.
    pub(super) fn admit_account(
        self,
        context: &ApplyContext<'_, '_>,
        new: &NewUser,
    ) -> Result<Status, ApplyError> {
        let view = context.view();
        let Some(email) = &new.email else {
            let is_optional =
                matches!(self, Self::Server(_)) && view.login_policy()?.usernames.email_optional;
            return if is_optional {
                Ok(Status::Active)
            } else {
                Err(Rejection::EmailRequired.into())
            };
        };
        self.admit(&view, email, new.email_verified, context.now)
    }

    /// Applies `login.methods` and `registrationDomains`, and returns the status of the account.
    fn check_method_and_domain(self, view: &View<'_>, email: &str) -> Result<Status, ApplyError> {
        let method = match self {
            Self::Connection | Self::Server(_) => return Ok(Status::Active),
            Self::Own(method) => LoginMethod::of(method),
            Self::OpenProvider => Some(LoginMethod::Provider),
            Self::Invitation(_) => None,
        };
        method.map_or(Ok(()), |method| view.require_method(method))?;
        view.require_domain_of(email)?;
        let needs_approval = view.login_policy()?.registration == Registration::Approval
            && !matches!(self, Self::Invitation(None) | Self::OpenProvider);
        Ok(if needs_approval { Status::Pending } else { Status::Active })
    }

    /// True for the methods that mark the email address as verified after they have created the account.
    pub(crate) fn is_by_mail(self) -> bool {
        matches!(self, Self::Own(Method::MagicLink | Method::EmailCode))
    }

    /// True if the account joins the groups in `defaultGroupIds`. No organization can give them, also not by an invitation.
    pub(super) fn joins_default_groups(
        self,
        context: &ApplyContext<'_, '_>,
    ) -> Result<bool, StorageError> {
        Ok(match self {
            Self::Invitation(_) | Self::Connection => false,
            // An import brings its own groups. SCIM adds the defaults itself, unless the directory is an organization's.
            Self::Server(route) => !["import", "scim"].contains(&route),
            Self::OpenProvider => true,
            Self::Own(_) => context.view().login_policy()?.registration.is_open(),
        })
    }

    /// The `method` of the event `user.created`.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Own(method) => method.name(),
            Self::Invitation(_) => "invitation",
            Self::OpenProvider | Self::Connection => Method::Federated.name(),
            Self::Server(route) => route,
        }
    }
}
