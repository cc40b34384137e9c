//! New accounts.

use std::collections::BTreeSet;

use janua_base::ids::{TenantNumber, UserId};
use janua_base::password::Password;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{
    AccountSource, CREATED, Changes, EmailOwner, Profile, Status, User, search, usernames,
};
use crate::frame::command::{ApplyError, Class, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::identity::sessions::{Login, LoginKind, LoginOutcome, Method, NewSession};
use crate::identity::{decisions, groups, sessions};

/// A new account.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewUser {
    pub id: UserId,
    /// Normalized address.
    pub email: Option<String>,
    /// Normalized username.
    pub username: Option<String>,
    /// True if the user has verified the address.
    pub email_verified: bool,
    /// Names, phone number, picture, language and metadata.
    pub profile: Changes,
    /// True if the user has verified the phone number.
    pub phone_verified: bool,
    /// A JSON object that only servers change, as text.
    pub app_metadata: String,
    /// A password hash that nodes can verify; absent for users who log in by other means.
    pub password: Option<String>,
    /// True if a former server verifies the first password.
    pub password_migration: bool,
    /// The version of the terms that the person has accepted. An outdated one leaves the step open.
    pub accepted_terms: Option<String>,
    /// Id in another system.
    pub external_id: Option<String>,
    /// Time of creation in another system; `None` for now.
    pub created: Option<Timestamp>,
}

impl std::fmt::Debug for NewUser {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NewUser").field("id", &self.id).finish_non_exhaustive()
    }
}

impl NewUser {
    /// Creates an account without a password, with only an address.
    pub fn with_email(id: UserId, email: String) -> Self {
        Self { email: Some(email), ..Self::new(id) }
    }

    /// Creates an account without any values.
    pub fn new(id: UserId) -> Self {
        Self {
            id,
            email: None,
            username: None,
            email_verified: false,
            profile: Changes::default(),
            phone_verified: false,
            app_metadata: "{}".into(),
            password: None,
            password_migration: false,
            external_id: None,
            accepted_terms: None,
            created: None,
        }
    }

    fn into_profile(self, now: Timestamp) -> Profile {
        let mut profile = Profile {
            email: self.email,
            username: self.username,
            email_verified: self.email_verified,
            created: self.created.unwrap_or(now).min(now),
            ..Profile::new(self.id, now)
        };
        self.profile.merge_into(&mut profile);
        profile.phone_verified = self.phone_verified && profile.phone_number.is_some();
        profile
    }

    /// Creates the account. The caller saves the user. A rejection changes nothing, so that other accounts of the
    /// same command can be created.
    pub fn create(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        source: AccountSource,
    ) -> Result<User, ApplyError> {
        let status = source.admit_account(context, &self)?;
        if let Some(email) = &self.email
            && context.contains::<EmailOwner>(email)?
        {
            return Err(Rejection::EmailAlreadyExists.into());
        }
        if self.email.is_none() && self.username.is_none() {
            return Err(Rejection::InvalidInput.into());
        }
        source.admit_username(&context.view(), self.username.as_deref())?;
        if context.contains::<User>(self.id)? {
            return Err(Rejection::AlreadyExists.into());
        }
        // A new account needs the space of an import, also in a login. The users of the cluster are its administrators.
        if context.tenant != TenantNumber::CLUSTER {
            context.require_space(Class::Bulk)?;
        }
        decisions::admit_registration(context, &mut self, source)?;
        usernames::hold(context, self.username.as_deref(), self.id)?;
        let mut created = PendingEvent::new(CREATED, self.id).with("method", source.name());
        if let Some(email) = &self.email {
            context.put::<EmailOwner>(email, &EmailOwner(self.id))?;
            created = created.with_personal("email", email);
        }
        context.record(created);
        self.email_verified &= self.email.is_some();
        let changed = context.now;
        let password = |phc| Password::new(phc, 1, changed);
        let external_id = self.external_id.take();
        let accepted_terms = self.accepted_terms.take();
        let mut user = User {
            password_migration: self.password_migration && self.password.is_none(),
            password: self.password.take().map(password),
            ldap: None,
            status,
            suspended_by: BTreeSet::new(),
            devices: Vec::new(),
            accepted_terms: None,
            required_actions: BTreeSet::new(),
            sessions: 0,
            was_verified: self.email_verified,
            has_left_mfa_group: false,
            needs_kept_factor: false,
            is_self_registered: !matches!(source, AccountSource::Server(_))
                || !context.principal.is_server(),
            password_removed: false,
            external_id: None,
            former_id: None,
            directory_id: None,
            app_metadata: std::mem::take(&mut self.app_metadata),
            is_imported: false,
            profile: self.into_profile(context.now),
        };
        if user.profile.locale.is_none() && !matches!(source, AccountSource::Server(_)) {
            user.profile.locale.clone_from(&context.locale);
        }
        user.set_external_id(context, external_id)?;
        if let Some(version) = accepted_terms {
            user.accept_terms(context, version)?;
        }
        search::add(context, &user.profile)?;
        if source.joins_default_groups(context)? {
            groups::join_defaults(context, user.profile.id)?;
        }
        Ok(user)
    }
}

/// A registration with a password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Registration {
    /// The account.
    pub user: NewUser,
    /// First session of the user; `None` if the address must be verified first.
    pub session: Option<NewSession>,
    /// True if neither the reply nor a login may reveal that the address had an account.
    pub hides_accounts: bool,
}

/// Reply to a registration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredUser {
    /// The account. If the address already had one and the tenant hides that, no user has this id.
    pub profile: Profile,
    pub status: Status,
    /// First session of the user.
    pub session: Option<LoginOutcome>,
    /// The user with the address.
    pub email_owner: UserId,
}

impl Reply for RegisteredUser {
    fn user(&self) -> Option<UserId> {
        Some(self.email_owner)
    }
}

impl Registration {
    /// Creates the account and its session.
    pub(crate) fn complete(
        mut self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<RegisteredUser, ApplyError> {
        if self.hides_accounts
            && let Some(email) = self.user.email.as_deref()
            && let Some(EmailOwner(email_owner)) = context.get(email)?
        {
            let source = AccountSource::Own(Method::Password);
            let status = source.admit_account(context, &self.user)?;
            source.admit_username(&context.view(), self.user.username.as_deref())?;
            // A denial would otherwise reveal that an address has no account.
            decisions::admit_registration(context, &mut self.user, source)?;
            // A username that stayed free would reveal that the address has an account.
            usernames::hold(context, self.user.username.as_deref(), self.user.id)?;
            let profile = self.user.into_profile(context.now);
            return Ok(RegisteredUser { profile, status, session: None, email_owner });
        }
        let mut user = self.user.create(context, AccountSource::Own(Method::Password))?;
        if let Some(password) = &mut user.password {
            password.awaits_verification = self.hides_accounts;
        }
        let status = user.status;
        let start = |new: NewSession| {
            let login = Login {
                kind: LoginKind::Registration,
                ..Login::new(&user, Method::Password, &new)
            };
            sessions::start(context, &mut user, login, new)
        };
        let session = self.session.filter(|_| status == Status::Active).map(start).transpose()?;
        user.save(context)?;
        let email_owner = user.profile.id;
        Ok(RegisteredUser { profile: user.profile, status, session, email_owner })
    }
}
