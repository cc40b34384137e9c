//! The bind of a user: the only way to send a user's password to a directory.
//!
//! Invariant: binds that share a lockout counter run one at a time. Each attempt counts as a failure until
//! its result is known, so parallel logins with the right password could otherwise lock each other out.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::request::payer;
use janua_actors::tenant::{LimitKey, Permit};
use janua_base::ids::UserId;
use janua_ldap_state::LdapConnection;
use janua_services::hashing::Plaintext;
use janua_state::frame::command::Rejection;
use janua_state::identity::passwords::{BeginAttempt, EndAttempt};

use crate::Ldap;
use crate::client::{Client, LdapError};
use crate::login::in_time;
use crate::reader::{NamedEntry, Reader};
use crate::service_account::OpenError;

/// Time for which the result of a bind is awaited after its request has failed.
const LATE_RESULT: Duration = Duration::from_secs(60);

/// An entry, with the connection in which a search has found it.
pub(crate) struct Candidate {
    pub connection: LdapConnection,
    pub reader: Reader,
    pub found: NamedEntry,
}

impl Ldap<'_> {
    /// Verifies a password within the lockout: by default that of logins. The caller's task outlives its client.
    pub(crate) async fn bind(
        self,
        context: &Context,
        candidate: &Candidate,
        counter: Option<&str>,
        password: &Plaintext,
    ) -> Result<Permit, OpenError> {
        let settings = &candidate.reader.settings;
        let found = &candidate.found;
        let NamedEntry { dn, entry, has_expired_password, .. } = found;
        let tenant = self.tenant;
        let directories = self.directories()?;
        let (user, of_login) = self.login_counter(context, candidate).await?;
        let counter = counter.map_or(of_login, String::from);
        let permit = in_time(tenant.enter(LimitKey::Resource(counter.clone()), 1)).await?;
        let step = context.for_step();
        let policy = tenant.settings().await?.lockout_policy();
        let ca = settings.ca_certificate.as_deref();
        let mut client = Client::open(&settings.urls, ca, &directories.networks).await?;
        let attempt = tenant.propose(&step, BeginAttempt { counter, policy }).await?;
        context.begin_call()?;
        let result = client.bind(dn, password.expose_sent()).await;
        let rejection = match &result {
            Ok(()) if entry.is_disabled => Some(Rejection::AccountSuspended),
            Ok(()) => has_expired_password.then_some(Rejection::PasswordExpired),
            Err(error) => rejection_of(error),
        };
        let name = entry.username.clone().or_else(|| entry.email.clone()).unwrap_or_default();
        let end = EndAttempt { attempt, user, name, rejection };
        if end.rejection.is_some() {
            return Err(tenant.record_failure(context, &end).await.into());
        }
        tenant.node().propose_to(tenant.number(), &Context::system(), &end).await?;
        if result == Err(LdapError::Timeout) {
            self.count_late_rejection(step, client, end);
        }
        result?;
        Ok(permit)
    }

    /// Counts an attempt if the directory rejects it after the timeout, or if no slot is free to wait for that.
    ///
    /// Invariant: a rejection counts toward the lockout even if it arrives after the timeout. Some
    /// directories delay only their rejections, which would otherwise give an attacker unlimited guesses.
    fn count_late_rejection(self, context: Context, mut client: Client, end: EndAttempt) {
        let tenant = self.tenant.clone();
        payer::spawn("LDAP login", async move {
            if let Ok(_slot) = Ldap::of(&tenant).slot().await
                && client
                    .bind_result(LATE_RESULT)
                    .await
                    .err()
                    .and_then(|it| rejection_of(&it))
                    .is_none()
            {
                return;
            }
            let end = EndAttempt { rejection: Some(Rejection::InvalidCredentials), ..end };
            tenant.record_failure(&context, &end).await;
        })
        .detach();
    }

    /// Reads the account of an entry, and the counter of a login.
    async fn login_counter(
        self,
        context: &Context,
        candidate: &Candidate,
    ) -> Result<(Option<UserId>, String), RequestError> {
        let entry = &candidate.found.entry;
        let connection = candidate.connection.id;
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let user = entry.account(&view, connection)?.map(|user| user.profile.id);
        let of_entry = entry.identity(connection).counter();
        Ok((user, view.login_counter(&of_entry, user, context.device_token)?))
    }
}

/// Returns the rejection of a user's bind; `None` for a failure of the server.
///
/// Decision: the codes 19 (too many attempts) and 53 (inactive account) count as a wrong password.
/// Directories return them whatever the password is, so a specific error would reveal the state of the
/// account to somebody who only guesses.
fn rejection_of(error: &LdapError) -> Option<Rejection> {
    let LdapError::Rejected { code: 19 | 49 | 53, message } = error else { return None };
    // Active Directory has the reason in a message such as `80090308: LdapErr: …, data 533, v1db1`.
    let words = message.split(|character: char| !character.is_ascii_alphanumeric());
    Some(match words.skip_while(|word| *word != "data").nth(1) {
        Some("533" | "701") => Rejection::AccountSuspended,
        Some("532" | "773") => Rejection::PasswordExpired,
        // The text of 389 Directory Server.
        _ if message == "password expired!" => Rejection::PasswordExpired,
        _ => Rejection::InvalidCredentials,
    })
}
