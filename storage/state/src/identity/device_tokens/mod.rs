//! Device tokens. A completed login issues one. Later logins with it have their own counters of failed attempts, so a
//! stranger who locks an account does not lock out its owner. A token alone grants no access.

pub(super) mod records;

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{DeviceId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
pub use records::{DeviceToken, DeviceTokenHashes, DeviceTokens};
use serde::{Deserialize, Serialize};

use self::records::SignOuts;
use super::organizations::access;
use super::passwords::Lockout;
use super::sessions::Session;
use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::record;
use crate::frame::view::View;
use crate::identity::callbacks::Callbacks;
use crate::identity::login_policy::LoginPolicy;
use crate::identity::sessions::Login;
use crate::identity::users::EmailOwner;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<RemoveDevice>()],
    records: &[RecordType::of::<DeviceTokens>(), RecordType::of::<SignOuts>()],
    callbacks: Callbacks {
        erase_user: Some(|context, user| {
            end_all(context, user.profile.id);
            Ok(())
        }),
        reset_account: Some(|context, user, _| {
            end_all(context, user.profile.id);
            Ok(())
        }),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

/// Maximum number of a user's devices with a token.
const MAX_DEVICES: usize = 20;

/// Maximum number of a user's devices that count wrong passwords at the same time.
const MAX_COUNTERS: usize = 3;

/// Maximum length of a stored user agent, in characters. Each login writes those of all devices.
const MAX_USER_AGENT: usize = 160;

/// Ends a device token of the current user. The sessions of the device continue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveDevice {
    pub device: DeviceId,
}

impl Command for RemoveDevice {
    const NAME: &'static str = "device_tokens.remove";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let (user, _) = context.user_session()?;
        let DeviceTokens(mut tokens) = context.get(user)?.unwrap_or_default();
        let position = tokens.iter().position(|token| token.device == self.device);
        tokens.remove(position.ok_or(Rejection::NotFound)?);
        context.record(PendingEvent::new(super::users::UPDATED, user).with("fields", "devices"));
        Ok(context.put(user, &DeviceTokens(tokens))?)
    }
}

impl DeviceToken {
    /// The time until which the token replaces the second factor, if it does now. A longer setting extends nothing.
    pub fn remembered_until(&self, policy: &LoginPolicy, now: Timestamp) -> Option<Timestamp> {
        let (since, days) = self.remembered?;
        let days = u64::from(days.min(policy.login.remember_mfa_days));
        Some(since.after(Duration::from_secs(days * 86_400)))
            .filter(|until| days > 0 && now < *until)
    }
}

/// Issues the token of a login. `new_device` is the id for a device without a valid token. Returns false for a
/// restricted login, which receives none.
///
/// Invariant: a login that is restricted to an organization gets no device token. Its identity provider can
/// sign in as a guest at will, and could otherwise collect tokens for more password guesses, or displace the
/// guest's own devices.
pub(super) fn issue(
    context: &mut ApplyContext<'_, '_>,
    session: &Session,
    login: &Login,
    new_device: DeviceId,
    new_token: SecretHash,
) -> Result<bool, StorageError> {
    if access::restriction(&context.view(), session.user, session.connection)?.is_some() {
        return Ok(false);
    }
    let DeviceTokens(mut tokens) = context.get(session.user)?.unwrap_or_default();
    let position =
        login.device_token.and_then(|hash| tokens.iter().position(|one| one.matches(hash)));
    let known = position.map(|position| tokens.remove(position));
    let mut token = DeviceToken {
        device: known.as_ref().map_or(new_device, |known| known.device),
        hashes: DeviceTokenHashes { new: new_token, presented: position.and(login.device_token) },
        issued: session.authenticated,
        user_agent: session
            .origin
            .user_agent
            .as_ref()
            .map(|text| text.chars().take(MAX_USER_AGENT).collect()),
        sign_outs: known.as_ref().map_or(0, |known| known.sign_outs),
        remembered: known.and_then(|known| known.remembered),
    };
    if login.remembers_device {
        token.remembered =
            Some((context.now, context.view().login_policy()?.login.remember_mfa_days));
        token.sign_outs = context.view().sign_outs()?;
        // A copy of the former token must not gain this right.
        token.hashes.presented = None;
    }
    if tokens.len() >= MAX_DEVICES {
        tokens.remove(0);
    }
    tokens.push(token);
    context.put(session.user, &DeviceTokens(tokens))?;
    Ok(true)
}

/// Ends all tokens of a user. Their counters remain until they expire.
pub(crate) fn end_all(context: &mut ApplyContext<'_, '_>, user: UserId) {
    context.delete::<DeviceTokens>(user);
}

/// Makes all devices of a user present a second factor again.
pub(crate) fn require_second_factor(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
) -> Result<(), StorageError> {
    let Some(mut tokens) = context.get::<DeviceTokens>(user)? else { return Ok(()) };
    tokens.forget();
    context.put(user, &tokens)
}

/// Makes the devices of all users present a second factor again.
pub(super) fn forget_in_tenant(context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
    let sign_outs = SignOuts(context.view().sign_outs()?.wrapping_add(1));
    context.put((), &sign_outs)
}

/// Ends all tokens of a user, except those that `keeps` accepts.
pub(super) fn retain(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
    keeps: impl Fn(&DeviceToken) -> bool,
) -> Result<(), StorageError> {
    let Some(DeviceTokens(mut tokens)) = context.get(user)? else { return Ok(()) };
    tokens.retain(keeps);
    context.put(user, &DeviceTokens(tokens))
}

/// Removes the wrong passwords of a user's devices. Returns true if there were any.
pub(super) fn unlock(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
) -> Result<bool, StorageError> {
    let range = record::range::<Lockout>(context.tenant, counter_prefix(user).as_str());
    let keys = context.first_keys(&range, MAX_COUNTERS)?;
    let had_any = !keys.is_empty();
    keys.into_iter().for_each(|key| context.delete_key(key));
    Ok(had_any)
}

/// Prefix of the counters of a user's devices. No email address has this form.
fn counter_prefix(user: UserId) -> String {
    format!("@{user}/")
}

impl View<'_> {
    /// The key of the rate limit for a mail: one for all known devices of the user, else the address.
    ///
    /// Invariant: the known devices of a user have a limit of their own. Otherwise a stranger could use up
    /// the limit of the email address, and its owner would receive no login mail.
    pub(crate) fn mail_counter(
        &self,
        email: &str,
        token: Option<SecretHash>,
    ) -> Result<String, StorageError> {
        if token.is_some()
            && let Some(EmailOwner(user)) = self.get::<EmailOwner>(email)?
            && self.device_of_token(user, token)?.is_some()
        {
            return Ok(counter_prefix(user));
        }
        Ok(email.into())
    }

    /// The key of the [`Lockout`] that applies to a login with a password: that of the device, else the email address.
    ///
    /// Invariant: at most `MAX_COUNTERS` devices have a counter of their own; the others share that of the
    /// email address. Otherwise each further device token would give an attacker more guesses.
    pub fn login_counter(
        &self,
        email: &str,
        user: Option<UserId>,
        token: Option<SecretHash>,
    ) -> Result<String, StorageError> {
        if let Some(user) = user
            && let Some(DeviceToken { device, .. }) = self.device_of_token(user, token)?
        {
            let prefix = counter_prefix(user);
            let name = format!("{prefix}{device}");
            if self.lockout(&name)?.is_some()
                || self.list::<Lockout>(prefix.as_str())?.len() < MAX_COUNTERS
            {
                return Ok(name);
            }
        }
        Ok(email.into())
    }
}
