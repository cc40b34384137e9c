//! Accounts: registration, profile and deletion.

mod credentials;
mod export;
mod import;
mod imported;
mod managed;
mod search;
mod support;

pub use credentials::ExportedUser;
pub use export::MAX_EVENTS;
pub use import::{
    BATCH, ForeignLine, ForeignOrganization, ForeignUser, ImportStart, RunningImport,
};
pub use imported::KnownUser;
use janua_actors::error::RequestError;
use janua_actors::mail::PostLoginRedirect;
use janua_actors::proposal::{PreparedCommand, ProofOfWork, ProtectedAction};
use janua_actors::request::context::{Context, DeviceInfo};
use janua_actors::runtime::SessionCaller;
use janua_actors::settings::{AssignedBy, Usernames};
use janua_actors::tenant::{LimitKey, TenantRef};
use janua_base::email::EmailAddress;
use janua_base::ids::UserId;
use janua_base::username::Username;
use janua_services::hashing::Plaintext;
use janua_state::features::accounts::Update;
use janua_state::frame::command::Rejection;
use janua_state::identity::email_verification::Register;
use janua_state::identity::sessions::Method;
use janua_state::identity::users as storage;
use janua_state::identity::users::{
    AccountField, AccountSource, Changes, DeleteOwnAccount, Profile, RegisteredUser, Status,
};
pub use managed::{EMAIL_REQUIRED, NewUser, UserUpdate};
pub use search::Search;
pub use support::{LoginFailures, LoginMethods, SupportMail};

use super::passwords;
use crate::email_verification::EmailVerification;
use crate::mfa::{LoginResult, Mfa};
use crate::passwords::Passwords;
use crate::pictures::Pictures;
use crate::reauthentication::Reauthentication;

/// Registration of a new user.
#[derive(Debug, Clone)]
pub struct Registration {
    pub email: EmailAddress,
    /// The username that the person has chosen.
    pub username: Option<Username>,
    pub password: Plaintext,
    /// Given name.
    pub first_name: Option<String>,
    /// Family name.
    pub last_name: Option<String>,
    /// Language of mails, as a BCP 47 tag.
    pub locale: Option<String>,
    /// The version of the terms that the person has accepted.
    pub accepted_terms: Option<String>,
    /// Metadata: a JSON object, as text.
    pub metadata: String,
    /// Parameters for the link in the verification mail.
    pub post_login_redirect: PostLoginRedirect,
}

/// Address that a user requests.
#[derive(Debug, Clone)]
pub struct NewEmail {
    pub address: EmailAddress,
    /// The user's password, if the last login is not recent.
    pub password: Option<Plaintext>,
}

/// New account.
#[derive(Debug, Clone)]
pub struct Registered {
    /// Profile of the user.
    pub profile: Profile,
    pub status: Status,
    /// The first login; `None` if registration starts none.
    pub login: Option<LoginResult>,
}

/// The accounts of a tenant.
#[derive(Clone, Copy)]
pub struct Users<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Users<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Creates an account with a password, and a session for it.
    ///
    /// # Errors
    /// - The rules of registration: it is closed, needs an invitation, excludes the domain, or demands single sign-on.
    /// - `EmailAlreadyExists`, unless the tenant hides accounts. The owner of the address then receives a mail instead.
    /// - A username that is taken or not allowed, and the rejections of [`Passwords::hash_new`].
    /// - A missing proof of work, or the denial of a hook.
    pub async fn register(
        self,
        context: &Context,
        registration: Registration,
    ) -> Result<Registered, RequestError> {
        let settings = self.tenant.settings().await?;
        let hidden = settings.hide_existing_accounts;
        let protected = ProofOfWork::of(self.tenant, ProtectedAction::Registration);
        let registered = protected.propose_with(context, async {
            let email = registration.email.as_str();
            self.require_admission(AccountSource::Own(Method::Password), email).await?;
            let username = self.chosen_name(registration.username.clone()).await?;
            let permit = self.tenant.enter(LimitKey::Registrations(email.into()), 1).await?;
            // This check only avoids an unnecessary hash: `apply` decides. If accounts are hidden,
            // the work is the same for every address.
            if !hidden && context.idempotency.is_none() && self.has_account(email).await? {
                return Err(Rejection::EmailAlreadyExists.into());
            }
            let names = [&registration.first_name, &registration.last_name];
            let rules = passwords::Rules::of(&settings.passwords, email, names);
            let password = Passwords::of(self.tenant)
                .hash_new(self.tenant.payer(None), registration.password, rules)
                .await?;
            let (session, seed) = self.tenant.new_session(context, &DeviceInfo::default()).await?;
            let id = self.tenant.new_id(UserId::new);
            let name = registration.first_name.as_deref();
            let post_login_redirect = &registration.post_login_redirect;
            let register = Register {
                verification: EmailVerification::of(self.tenant)
                    .new_mail(email, name, post_login_redirect)
                    .await?,
                requester: post_login_redirect.requester(),
                notice: EmailVerification::of(self.tenant).already_registered(email).await?,
                registration: storage::Registration {
                    user: storage::NewUser {
                        username,
                        profile: Changes {
                            locale: Some(registration.locale),
                            metadata: Some(registration.metadata),
                            ..Changes::of_names(registration.first_name, registration.last_name)
                        },
                        accepted_terms: registration.accepted_terms,
                        password: Some(password),
                        ..storage::NewUser::with_email(id, email.into())
                    },
                    session: (!hidden && !settings.verifies_registrations()).then_some(session),
                    hides_accounts: hidden,
                },
                limit: self.tenant.node().mail_limits.registration,
            };
            Ok(PreparedCommand::new(&register)?.with_secrets(seed).with_permit(Some(permit)))
        });
        let (registered, seed) = registered.await?.with_secrets()?;
        let RegisteredUser { profile, status, session, .. } = registered;
        let login = match session {
            Some(outcome) => {
                Some(Mfa::of(self.tenant).login_result(context, outcome, &seed).await?)
            }
            None => None,
        };
        Ok(Registered { profile, status, login })
    }

    /// Applies the rules of registration before a form is shown or a password is hashed. `apply` checks them again.
    pub async fn require_admission(
        self,
        source: AccountSource,
        email: &str,
    ) -> Result<(), RequestError> {
        let records = self.tenant.read().await?;
        source.admit(&self.tenant.view(&records), email, false, self.tenant.node().clock.now())?;
        Ok(())
    }

    /// Names the rule that a chosen username violates. `apply` checks it again, and decides if the name is free.
    pub(crate) async fn chosen_name(
        self,
        name: Option<Username>,
    ) -> Result<Option<String>, RequestError> {
        let Some(name) = name else { return Ok(None) };
        if self.tenant.settings().await?.usernames.assigned_by != AssignedBy::Users {
            return Err(RequestError::field(
                "username",
                "needs the setting usernames.assignedBy: users",
            ));
        }
        if !Username::is_choosable(name.as_str()) {
            return Err(RequestError::field("username", "must match [a-z0-9][a-z0-9._-]{0,63}"));
        }
        Ok(Some(name.into()))
    }

    /// True if the tenant uses usernames, by its settings or by an account.
    pub async fn has_usernames(self) -> Result<bool, RequestError> {
        if self.tenant.settings().await?.usernames != Usernames::default() {
            return Ok(true);
        }
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        Ok(view.has_usernames()? || self.tenant.node().has_directory(&view)?)
    }

    pub(crate) async fn has_account(self, email: &str) -> Result<bool, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).user_by_email(email)?.is_some())
    }

    /// Changes the caller's profile. Another address only becomes pending.
    pub async fn update_own(
        self,
        context: &Context,
        caller: &SessionCaller,
        changes: Changes,
        email: Option<NewEmail>,
    ) -> Result<Profile, RequestError> {
        Pictures::of(self.tenant).require_not_erased("avatar", changes.avatar.as_ref()).await?;
        if let Some(NewEmail { address, password }) = email
            && !caller.active.user.profile.has_email(address.as_str())
        {
            // A rejected request must send no mail.
            let settings = self.tenant.settings().await?;
            settings.account.require_editable(AccountField::Email)?;
            settings.account.admit(&changes, &caller.active.user.profile)?;
            // The first of two commands. A retry sends the mail again.
            let context = &context.for_step();
            EmailVerification::of(self.tenant)
                .request_change(context, caller, &address, password)
                .await?;
        }
        self.tenant.propose(&context.by(caller), Update { changes }).await
    }

    /// Deletes the caller's account, after they have confirmed their identity.
    pub async fn delete_own(
        self,
        context: &Context,
        caller: &SessionCaller,
        password: Option<Plaintext>,
    ) -> Result<(), RequestError> {
        let context = &context.by(caller);
        let deleted = self.tenant.propose_with(context, async {
            self.tenant.settings().await?.account.require_deletable()?;
            let confirmed =
                Reauthentication::of(self.tenant).confirm(context, caller, password).await?;
            let delete = DeleteOwnAccount { verified: confirmed.verified };
            Ok(PreparedCommand::new(&delete)?.with_permit(confirmed.permit))
        });
        deleted.await.map(|accepted| accepted.reply)
    }
}
