//! Management of accounts by administrators.

use std::collections::BTreeSet;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::tenant::LimitKey;
use janua_base::email::EmailAddress;
use janua_base::ids::UserId;
use janua_base::username::Username;
use janua_services::hashing::Plaintext;
use janua_state::features::accounts::{Create, UpdateAccount};
use janua_state::frame::command::Rejection;
use janua_state::identity::users as storage;
use janua_state::identity::users::{Changes, ManagedUser, RequiredAction, User};

use super::Users;
use crate::password_reset::PasswordReset;
use crate::passwords::{Passwords, Rules};
use crate::pictures::Pictures;

/// The detail for an account without an email address, in a tenant that requires one.
pub const EMAIL_REQUIRED: &str = "is required while the setting usernames.emailOptional is off";

/// Account that an administrator creates.
#[derive(Debug, Clone)]
pub struct NewUser {
    pub email: Option<EmailAddress>,
    pub username: Option<Username>,
    /// True if the address is verified.
    pub email_verified: bool,
    /// Password; `None` for users with other login methods.
    pub password: Option<Plaintext>,
    /// True if a former server verifies the first password.
    pub password_migration: bool,
    /// Fields that users may also change themselves.
    pub profile: Changes,
    /// True if the phone number is verified.
    pub phone_verified: bool,
    /// Id in another system.
    pub external_id: Option<String>,
    /// Metadata that only servers change: a JSON object, as text.
    pub app_metadata: String,
    pub required_actions: BTreeSet<RequiredAction>,
    /// True if the user receives a welcome mail.
    pub sends_welcome: bool,
}

/// Changes by an administrator; `None` leaves a value unchanged.
#[derive(Debug, Clone, Default)]
pub struct UserUpdate {
    /// Fields that users may also change themselves.
    pub changes: Changes,
    /// New address; unverified unless `email_verified` is true. `Some(None)` removes it.
    pub email: Option<Option<EmailAddress>>,
    /// New username; `Some(None)` clears it.
    pub username: Option<Option<Username>>,
    /// Verification status of the address.
    pub email_verified: Option<bool>,
    /// Verification status of the phone number.
    pub phone_verified: Option<bool>,
    /// Id in another system; `Some(None)` clears it.
    pub external_id: Option<Option<String>>,
    /// Metadata that only servers change: a JSON object, as text.
    pub app_metadata: Option<String>,
    /// New password; it ends all sessions.
    pub password: Option<Plaintext>,
    /// True if a former server verifies the first password.
    pub password_migration: Option<bool>,
    /// Actions that replace the present ones.
    pub required_actions: Option<BTreeSet<RequiredAction>>,
}

impl Users<'_> {
    /// Creates an account for another person.
    pub async fn create(
        self,
        context: &Context,
        new: NewUser,
    ) -> Result<ManagedUser, RequestError> {
        let created = self.tenant.propose_with(context, async {
            let settings = self.tenant.settings().await?;
            let email = new.email.as_ref().map(EmailAddress::as_str);
            let username = new.username.as_ref().map(Username::as_str);
            let name = email
                .or(username.filter(|_| settings.usernames.email_optional))
                .ok_or_else(|| RequestError::field("email", EMAIL_REQUIRED))?;
            if new.phone_verified && !matches!(new.profile.phone_number, Some(Some(_))) {
                return Err(RequestError::field("phoneVerified", "requires a phone number"));
            }
            let permit = self.tenant.enter(LimitKey::Registrations(name.into()), 1).await?;
            // This check only avoids an unnecessary hash: `apply` decides.
            if context.idempotency.is_none()
                && let Some(email) = email
                && self.has_account(email).await?
            {
                return Err(Rejection::EmailAlreadyExists.into());
            }
            let rules = Rules::of(&settings.passwords, name, new.profile.names());
            let password = match new.password {
                Some(password) => Some(
                    Passwords::of(self.tenant)
                        .hash_new(self.tenant.payer(None).in_background(), password, rules)
                        .await?,
                ),
                None => None,
            };
            let user = storage::NewUser {
                email_verified: new.email_verified,
                profile: new.profile,
                phone_verified: new.phone_verified,
                external_id: new.external_id,
                app_metadata: new.app_metadata,
                password_migration: new.password_migration,
                password,
                email: email.map(String::from),
                username: username.map(String::from),
                ..storage::NewUser::new(self.tenant.new_id(UserId::new))
            };
            let welcome = if new.sends_welcome {
                let name = user.profile.first_name.as_ref().and_then(Option::as_deref);
                Some(PasswordReset::of(self.tenant).prepare_welcome(user.id, email, name).await?)
            } else {
                None
            };
            let create = Create { user, required_actions: new.required_actions, welcome };
            Ok(PreparedCommand::new(&create)?.with_permit(Some(permit)))
        });
        Ok(created.await?.reply)
    }

    /// Returns a user, as administrators see them.
    pub async fn get(self, user: UserId) -> Result<ManagedUser, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let user = view.get::<User>(user)?.ok_or(Rejection::NotFound)?;
        Ok(ManagedUser::new(&view, user, self.tenant.node().clock.now())?)
    }

    /// Updates the account of another person.
    pub async fn update(
        self,
        context: &Context,
        user: UserId,
        update: UserUpdate,
    ) -> Result<ManagedUser, RequestError> {
        let amended = self.tenant.propose_with(context, async {
            let avatar = update.changes.avatar.as_ref();
            Pictures::of(self.tenant).require_not_erased("avatar", avatar).await?;
            let UserUpdate {
                changes,
                email,
                username,
                email_verified,
                phone_verified,
                external_id,
                app_metadata,
                password,
                password_migration,
                required_actions,
            } = update;
            if email == Some(None) || username == Some(None) || email_verified == Some(true) {
                let profile = self.get(user).await?.profile;
                let has_email = email.as_ref().map_or(profile.email.is_some(), Option::is_some);
                if !has_email && email_verified == Some(true) {
                    return Err(RequestError::field("emailVerified", "requires an email address"));
                }
                if !has_email
                    && !username.as_ref().map_or(profile.username.is_some(), Option::is_some)
                {
                    return Err(RequestError::field(
                        "username",
                        "is required without an email address",
                    ));
                }
            }
            if phone_verified == Some(true) {
                let stored = self.get(user).await?.profile.phone_number;
                if changes.phone_number.as_ref().unwrap_or(&stored).is_none() {
                    return Err(RequestError::field("phoneVerified", "requires a phone number"));
                }
            }
            let email = email.map(|email| email.map(|email| email.to_string()));
            let username = username.map(|name| name.map(String::from));
            let password = match password {
                Some(password) => {
                    let profile = self.get(user).await?.profile;
                    let email =
                        email.as_ref().and_then(Option::as_deref).unwrap_or(profile.login_name());
                    let names = [
                        changes.first_name.as_ref().unwrap_or(&profile.first_name),
                        changes.last_name.as_ref().unwrap_or(&profile.last_name),
                    ];
                    let rules = Rules::of(&self.tenant.settings().await?.passwords, email, names);
                    Some(
                        Passwords::of(self.tenant)
                            .hash_new(self.tenant.payer(None).in_background(), password, rules)
                            .await?,
                    )
                }
                None => None,
            };
            PreparedCommand::new(&UpdateAccount {
                user,
                changes,
                email,
                username,
                email_verified,
                phone_verified,
                external_id,
                app_metadata,
                password,
                password_migration,
                required_actions,
            })
        });
        match amended.await {
            Err(RequestError::Rejected(Rejection::EmailRequired, _)) => Err(RequestError::field(
                "email",
                "is required while usernames.emailOptional is off, or a registration is unverified",
            )),
            amended => Ok(amended?.reply),
        }
    }
}
