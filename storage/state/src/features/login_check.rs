//! The answer to the question why a user cannot sign in. It applies the rules of `sessions::start` to each of the
//! user's login methods.

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::timestamp::Timestamp;

use crate::features::last_mail::MailState;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::view::View;
use crate::identity::applications::ApplicationBlocker;
use crate::identity::callbacks::application_rules;
use crate::identity::failures::Dependency;
use crate::identity::groups::Scope;
use crate::identity::login_policy::{LoginMethod, LoginPolicy};
use crate::identity::organizations::access::Authentication;
use crate::identity::organizations::{Member, Organization};
use crate::identity::sessions;
use crate::identity::sessions::{LoginKind, Method};
use crate::identity::single_sign_on::{Connection, Failure};
use crate::identity::tenants::Suspension;
use crate::identity::users::{Passkey, SuspendedBy, User};

/// A cause that keeps a user from signing in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Blocker {
    /// A rule, with the organization that has set it.
    Rule(Rejection, Option<OrganizationId>),
    /// The SCIM directory of an organization, or else of the tenant, has deactivated the account.
    DirectoryDeactivation(Option<NamedOrganization>),
    /// The account's entry in its LDAP directory is disabled, expired or missing.
    LdapDeactivation,
    /// The SCIM directory of an organization has deactivated the membership of a guest.
    GuestDeactivation(NamedOrganization),
    /// The organization of the user's domain has removed the user, so its single sign-on needs an invitation.
    Removal(NamedOrganization),
    /// A connection of the user is failing.
    FailingConnection(NamedOrganization, ConnectionId, Failure),
    /// The provider or connection of a linked account is off.
    DisabledProvider(String),
    /// The provider of a linked account is failing, with the cause.
    FailingProvider(String, String),
    /// The user needs a mail, and the last one was given up, with the status code of the mail server.
    RejectedMail(Option<u16>),
}

/// The systems that the configuration of the node and the tenant provides.
#[derive(Debug, Clone)]
pub struct Services {
    /// Names of the providers with which users can sign in.
    pub providers: Vec<String>,
    pub can_deliver_mail: bool,
}

/// The organization of a blocker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NamedOrganization {
    pub id: OrganizationId,
    pub name: String,
}

/// A first factor, with its connection if it is a single sign-on.
type FirstFactor = (Method, Option<(OrganizationId, ConnectionId)>);

impl View<'_> {
    /// Lists the causes that keep the user from signing in. An open step is no blocker, and no hook is called.
    pub fn login_blockers(
        &self,
        id: UserId,
        services: &Services,
        now: Timestamp,
    ) -> Result<Vec<Blocker>, ApplyError> {
        let user = self.get::<User>(id)?.ok_or(Rejection::NotFound)?;
        let policy = self.login_policy()?;
        let manager = self.organization_by_address(user.profile.email())?;
        let mut rejections = Vec::new();
        if self.contains::<Suspension>(())? {
            rejections.push(Rejection::TenantSuspended);
        }
        let lock = self.lockout(&user.lockout_key())?.and_then(|lockout| lockout.closed(now));
        if let Some(until) = lock.max(self.codes_locked_until(id, now)?) {
            rejections.push(Rejection::AccountLocked { retry_after: until.since(now) });
        }
        if user.password.is_some() && user.login_password().is_none() {
            rejections.push(Rejection::InvalidCredentials);
        }
        let mut factors = self.first_factors(&policy, &user, manager)?;
        let is_by_mail = matches!(*factors, [(Method::MagicLink | Method::EmailCode, _)]);
        let broken = self.broken_methods(&policy, &user, &factors, services)?;
        if factors.is_empty() {
            rejections.push(Rejection::LoginMethodDisabled);
            factors.push((Method::Password, None));
        }
        for (method, connection) in factors {
            let login = Authentication { user: id, methods: &[method], connection };
            let kind = LoginKind::Ordinary;
            for rejection in sessions::refusals(self, &policy, &user, login, kind, now)? {
                if !rejections.contains(&rejection) {
                    rejections.push(rejection);
                }
            }
        }
        let mut blockers = self.deactivations(&user)?;
        if !blockers.is_empty() {
            rejections.retain(|rejection| *rejection != Rejection::AccountSuspended);
        }
        let needs_mail = is_by_mail
            || rejections.contains(&Rejection::EmailNotVerified)
            || rejections.contains(&Rejection::InvalidCredentials);
        for rejection in rejections {
            let organization = manager.filter(|_| rejection == Rejection::SsoRequired);
            blockers.push(Blocker::Rule(rejection, organization));
        }
        blockers.extend(broken);
        if needs_mail && let Some(email) = user.profile.email() {
            blockers.extend(self.mail_blocker(email, services)?);
        }
        for (_, member) in self.rules_of(id)?.iter().filter(|(_, member)| member.is_suspended) {
            let organization = self.named_organization(member.organization)?;
            blockers.extend(organization.map(Blocker::GuestDeactivation));
        }
        if let Some(organization) = manager
            && self.needs_invitation(&user, organization, now)?
        {
            blockers.extend(self.named_organization(organization)?.map(Blocker::Removal));
        }
        for connection in self.connections_of_user(&user)? {
            if let Some(fault) = connection.fault
                && let Some(organization) = self.named_organization(connection.organization)?
            {
                blockers.push(Blocker::FailingConnection(organization, connection.id, fault));
            }
        }
        Ok(blockers)
    }

    /// The causes for which the user's passkeys and linked accounts do not work. Empty if any method that the user has set
    /// up still does, because a spare one keeps nobody out.
    fn broken_methods(
        &self,
        policy: &LoginPolicy,
        user: &User,
        factors: &[FirstFactor],
        services: &Services,
    ) -> Result<Vec<Blocker>, StorageError> {
        if factors.iter().any(|(method, through)| *method == Method::Password || through.is_some())
        {
            return Ok(Vec::new());
        }
        let mut causes = Vec::new();
        if factors.contains(&(Method::Passkey, None)) {
            let passkeys = self.list::<Passkey>(user.profile.id)?;
            if passkeys.iter().any(|passkey| !passkey.needs_first_factor) {
                return Ok(Vec::new());
            }
            causes.push(Blocker::Rule(Rejection::PasskeyPaused, None));
        }
        for identity in self.identities_of(user.profile.id)? {
            let name = identity.account.provider.clone();
            let is_enabled = match identity.account.connection() {
                Some(id) => self.connection(id)?.is_some_and(|connection| connection.is_enabled),
                None => policy.allows(LoginMethod::Provider) && services.providers.contains(&name),
            };
            causes.push(if !is_enabled {
                Blocker::DisabledProvider(name)
            } else if identity.is_paused {
                Blocker::Rule(Rejection::LinkPaused, None)
            } else if let Some(failure) = self.failure_of(Dependency::Provider, &name)? {
                Blocker::FailingProvider(name, failure.cause)
            } else {
                return Ok(Vec::new());
            });
        }
        causes.dedup();
        Ok(causes)
    }

    fn mail_blocker(
        &self,
        email: &str,
        services: &Services,
    ) -> Result<Option<Blocker>, StorageError> {
        if !services.can_deliver_mail {
            return Ok(Some(Blocker::Rule(Rejection::MailNotConfigured, None)));
        }
        let failed = self.last_mail(email)?.filter(|mail| mail.state == MailState::Failed);
        Ok(failed.map(|mail| Blocker::RejectedMail(mail.status_code)))
    }

    /// The enabled connections of a user: those of the organization that manages the account, and the linked ones.
    pub fn connections_of_user(&self, user: &User) -> Result<Vec<Connection>, StorageError> {
        let manager = self.organization_by_address(user.profile.email())?;
        let mut found = manager.map_or(Ok(Vec::new()), |id| self.enabled_connections(id))?;
        for identity in self.identities_of(user.profile.id)? {
            let Some(id) = identity.account.connection() else { continue };
            let linked = self.connection(id)?;
            found.extend(linked.filter(|one| one.is_enabled && Some(one.organization) != manager));
        }
        Ok(found)
    }

    /// True if the connections of an organization refuse a user because of a removal.
    fn needs_invitation(
        &self,
        user: &User,
        organization: OrganizationId,
        now: Timestamp,
    ) -> Result<bool, StorageError> {
        Ok(self.has_removed(organization, user.profile.email())?
            && !self.contains::<Member>((organization, user.profile.id))?
            && self.invitation_for(user, organization, now)?.is_none()
            && !self.enabled_connections(organization)?.is_empty())
    }

    /// The suspensions of an account by directories.
    fn deactivations(&self, user: &User) -> Result<Vec<Blocker>, StorageError> {
        let mut found = Vec::new();
        for author in &user.suspended_by {
            found.extend(match *author {
                SuspendedBy::Directory(Scope::Organization(id)) => self
                    .named_organization(id)?
                    .map(|named| Blocker::DirectoryDeactivation(Some(named))),
                SuspendedBy::Directory(Scope::Tenant) => Some(Blocker::DirectoryDeactivation(None)),
                SuspendedBy::Ldap => Some(Blocker::LdapDeactivation),
                SuspendedBy::Server => None,
            });
        }
        Ok(found)
    }

    fn named_organization(
        &self,
        id: OrganizationId,
    ) -> Result<Option<NamedOrganization>, StorageError> {
        Ok(self.get::<Organization>(id)?.map(|found| NamedOrganization { id, name: found.name }))
    }

    /// Lists the rules by which the client with this id or `clientId` refuses the user.
    pub fn application_blockers(
        &self,
        id: UserId,
        client_id: &str,
    ) -> Result<Vec<ApplicationBlocker>, ApplyError> {
        let (user, rules) =
            self.get::<User>(id)?.zip(application_rules()).ok_or(Rejection::NotFound)?;
        Ok(rules.blockers(self, client_id, &user)?.ok_or(Rejection::NotFound)?)
    }

    /// The enabled methods that the user has set up. Without any, one that needs only the email address.
    fn first_factors(
        &self,
        policy: &LoginPolicy,
        user: &User,
        manager: Option<OrganizationId>,
    ) -> Result<Vec<FirstFactor>, StorageError> {
        let is_enabled =
            |method| LoginMethod::of(method).is_some_and(|method| policy.allows(method));
        let identities = self.identities_of(user.profile.id)?;
        let own = [
            (Method::Password, user.password.is_some() || user.password_migration),
            (Method::Passkey, !self.list::<Passkey>(user.profile.id)?.is_empty()),
            (Method::Federated, identities.iter().any(|one| one.account.connection().is_none())),
        ];
        let usable = own.into_iter().filter(|&(method, has)| has && is_enabled(method));
        let mut factors: Vec<_> = usable.map(|(method, _)| (method, None)).collect();
        if let Some(id) = manager
            && let Some(connection) = self.enabled_connections(id)?.first()
        {
            factors.push((Method::Federated, Some((id, connection.id))));
        }
        if factors.is_empty() && user.profile.email.is_some() {
            let by_mail = [Method::MagicLink, Method::EmailCode]
                .into_iter()
                .find(|method| is_enabled(*method));
            factors.extend(by_mail.map(|method| (method, None)));
        }
        if user.ldap.is_some() {
            factors.retain(|(method, _)| matches!(method, Method::Password | Method::Passkey));
        }
        Ok(factors)
    }
}
