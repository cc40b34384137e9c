//! The answer to the question why a user cannot sign in. It applies the rules of `sessions::start` to each of the
//! user's login methods.

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::timestamp::Timestamp;

use crate::frame::command::{ApplyError, Rejection};
use crate::frame::view::View;
use crate::identity::applications::ApplicationBlocker;
use crate::identity::hooks::application_rules;
use crate::identity::login_policy::{LoginMethod, LoginPolicy};
use crate::identity::organizations::access::Authentication;
use crate::identity::sessions;
use crate::identity::sessions::{LoginKind, Method};
use crate::identity::users::{Passkey, User};

/// A rule that refuses a login of a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Blocker {
    pub rejection: Rejection,
    /// The organization that has set the rule.
    pub organization: Option<OrganizationId>,
}

/// A first factor, with its connection if it is a single sign-on.
type FirstFactor = (Method, Option<(OrganizationId, ConnectionId)>);

impl View<'_> {
    /// Lists the rules that refuse a login of the user. An open step is no blocker, and no hook is called.
    pub fn login_blockers(&self, id: UserId, now: Timestamp) -> Result<Vec<Blocker>, ApplyError> {
        let (user, policy) =
            (self.get::<User>(id)?.ok_or(Rejection::NotFound)?, self.login_policy()?);
        let manager = self.organization_by_address(user.profile.email())?;
        let mut rejections = Vec::new();
        let lock = self.lockout(&user.lockout_key())?.and_then(|lockout| lockout.closed(now));
        if let Some(until) = lock.max(self.codes_locked_until(id, now)?) {
            rejections.push(Rejection::AccountLocked { retry_after: until.since(now) });
        }
        if user.password.is_some() && user.login_password().is_none() {
            rejections.push(Rejection::InvalidCredentials);
        }
        let mut factors = self.first_factors(&policy, &user, manager)?;
        if factors.is_empty() {
            rejections.push(Rejection::LoginMethodDisabled);
            factors.push((Method::Password, None));
        }
        for (method, connection) in factors {
            let login = Authentication { user: id, methods: &[method], connection };
            for rejection in sessions::refusals(self, &policy, &user, login, LoginKind::Ordinary)? {
                if !rejections.contains(&rejection) {
                    rejections.push(rejection);
                }
            }
        }
        let blocker = |rejection| Blocker {
            organization: manager.filter(|_| rejection == Rejection::SsoRequired),
            rejection,
        };
        Ok(rejections.into_iter().map(blocker).collect())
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
