//! Support for users who cannot sign in: their login methods, and mails on their behalf.

use janua_actors::error::RequestError;
use janua_actors::mail::PostLoginRedirect;
use janua_actors::request::context::Context;
use janua_base::email::EmailAddress;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_state::features::audit::EventFilter;
use janua_state::features::login_check::{Blocker, Services};
use janua_state::features::personal_data::SecondFactors;
use janua_state::frame::command::Rejection;
use janua_state::frame::event::Event;
use janua_state::identity::applications::ApplicationBlocker;
use janua_state::identity::email_verification::MailRequested;
use janua_state::identity::linked_accounts::Identity;
use janua_state::identity::sessions::LOGIN_FAILED;
use janua_state::identity::single_sign_on::Connection;
use janua_state::identity::users::{Passkey, Status, User};

use super::Users;
use crate::email_verification::EmailVerification;
use crate::magic_links::{LinkRequest, MagicLinks, USUAL_TTL};
use crate::password_reset::PasswordReset;
use crate::upstream::UpstreamLogins;

/// The login methods of a user besides password and mail.
#[derive(Debug)]
pub struct LoginMethods {
    pub factors: SecondFactors,
    /// Passkeys, oldest first.
    pub passkeys: Vec<Passkey>,
    /// Accounts at providers.
    pub identities: Vec<Identity>,
}

/// The failed logins of a user.
#[derive(Debug)]
pub struct LoginFailures {
    /// The event of the last one.
    pub last: Option<Event>,
    /// The connection of the user with the latest failure, which may be that of another person.
    pub connection: Option<Connection>,
    /// End of the lock after too many wrong codes.
    pub codes_locked_until: Option<Timestamp>,
}

/// A mail that users can also request themselves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SupportMail {
    PasswordReset,
    Verification,
    MagicLink,
}

impl Users<'_> {
    /// Reads the login methods of a user.
    pub async fn login_methods(self, user: UserId) -> Result<LoginMethods, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        view.get::<User>(user)?.ok_or(Rejection::NotFound)?;
        Ok(LoginMethods {
            factors: SecondFactors::of(&view, user)?,
            passkeys: view.list(user)?,
            identities: view.identities_of(user)?,
        })
    }

    /// Lists the rules that refuse a login of a user.
    pub async fn login_blockers(self, user: UserId) -> Result<Vec<Blocker>, RequestError> {
        let node = self.tenant.node();
        let services = Services {
            providers: UpstreamLogins::of(self.tenant).usable_providers().await?,
            can_deliver_mail: node.mail.can_deliver(&self.tenant.settings().await?.mail),
        };
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).login_blockers(user, &services, node.clock.now())?)
    }

    /// Lists the rules by which the client with this id or `clientId` refuses a user.
    pub async fn application_blockers(
        self,
        user: UserId,
        client_id: &str,
    ) -> Result<Vec<ApplicationBlocker>, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).application_blockers(user, client_id)?)
    }

    /// Reads the failed logins of a user.
    pub async fn login_failures(self, user: UserId) -> Result<LoginFailures, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let types = vec![LOGIN_FAILED.audit_name.into()];
        let account = view.get::<User>(user)?.ok_or(Rejection::NotFound)?;
        let connections = view.connections_of_user(&account)?.into_iter();
        Ok(LoginFailures {
            connection: connections.max_by_key(|one| one.last_failure().map(|last| last.at)),
            last: view.last_event(&EventFilter {
                user: Some(user),
                types,
                ..Default::default()
            })?,
            codes_locked_until: view.codes_locked_until(user, self.tenant.node().clock.now())?,
        })
    }

    /// Sends a mail to a user, within the limits of the address. Unlike the public endpoints, it reports a mail that
    /// would not be sent.
    pub async fn send_support_mail(
        self,
        context: &Context,
        user: UserId,
        mail: SupportMail,
    ) -> Result<MailRequested, RequestError> {
        let user = {
            let records = self.tenant.read().await?;
            self.tenant.view(&records).get::<User>(user)?.ok_or(Rejection::NotFound)?
        };
        if mail != SupportMail::Verification {
            user.require_local()?;
        }
        if user.status == Status::Suspended {
            let reason = "a suspended user receives no mail; reactivate the user first";
            return Err(RequestError::field("kind", reason));
        }
        if mail == SupportMail::Verification && user.profile.email_verified {
            return Err(RequestError::field("kind", "the address is verified already"));
        }
        let invalid = || RequestError::field("kind", "the user has no valid address");
        let email: EmailAddress =
            user.profile.email().and_then(|email| email.parse().ok()).ok_or_else(invalid)?;
        self.tenant.require_mail().await?;
        let post_login_redirect = PostLoginRedirect::default();
        match mail {
            SupportMail::PasswordReset => {
                PasswordReset::of(self.tenant).request(context, &email, &post_login_redirect).await
            }
            SupportMail::Verification => {
                let name = user.profile.first_name.as_deref();
                EmailVerification::of(self.tenant)
                    .request_link(context, email.as_str(), name, &post_login_redirect)
                    .await
            }
            SupportMail::MagicLink => {
                let request = LinkRequest { email, post_login_redirect, ttl: USUAL_TTL };
                MagicLinks::of(self.tenant).send(context, request).await
            }
        }
    }
}
