//! The hook `password`: a former server verifies a password, and Janua stores its own hash.

use futures::future::BoxFuture;
use janua_actors::error::RequestError;
use janua_actors::extension::{ExternalPassword, PasswordVerifier};
use janua_actors::request::context::Context;
use janua_actors::tenant::{LimitKey, TenantRef};
use janua_base::ids::UserId;
use janua_hooks_state::{Hook, MigratePassword, MigratedAddress, Point};
use janua_services::hashing::Plaintext;
use janua_state::frame::command::Rejection;
use janua_state::identity::passwords::{BeginAttempt, EndAttempt};
use janua_state::identity::users::{self, Changes, NewUser};
use serde_json::Value;

use crate::call::{Delivery, Target};
use crate::{Handlers, Hooks, Response, User};

impl Handlers {
    /// Returns the hook that verifies the password of a name, if there is one, and the account of the name.
    async fn password_target(
        &self,
        tenant: &TenantRef,
        name: &str,
    ) -> Result<Option<(Target, Option<users::User>)>, RequestError> {
        let records = tenant.read().await?;
        let view = tenant.view(&records);
        let hook = Hook::enabled(&view, Point::Password)?;
        let has_moved = MigratedAddress::exists(&view, name)?;
        let account = view.user_by_login_name(name)?;
        // Many databases ignore accents. Each such spelling would be a new account with its own lockout.
        let can_create = !has_moved && name.is_ascii() && name.contains('@');
        let is_due = account.as_ref().map_or(can_create, |account| account.password_migration);
        let target = hook.map(Target::Url).or_else(|| self.target(Point::Password));
        Ok(target.filter(|_| is_due).map(|target| (target, account)))
    }
}

impl PasswordVerifier for Handlers {
    fn verify<'a>(
        &'a self,
        tenant: &'a TenantRef,
        context: &'a Context,
        name: &'a str,
        counter: &'a str,
        password: &'a Plaintext,
    ) -> BoxFuture<'a, Result<ExternalPassword, RequestError>> {
        Box::pin(async move {
            if self.password_target(tenant, name).await?.is_none() {
                return Ok(ExternalPassword::Unknown);
            }
            // The calls of one counter run one at a time, so that each can withdraw its own count.
            let _permit = tenant.enter(LimitKey::Resource(counter.into()), 1).await?;
            // The previous call may have moved the password.
            let Some((target, account)) = self.password_target(tenant, name).await? else {
                return Ok(ExternalPassword::Unknown);
            };

            let id = account.as_ref().map(|account| account.profile.id);
            let email = name.contains('@').then(|| name.to_owned());
            let email_verified = email.is_some()
                && account.as_ref().is_some_and(|account| account.profile.email_verified);
            let username = account.as_ref().and_then(|account| account.profile.username.clone());
            let names =
                account.map(|account| (account.profile.first_name, account.profile.last_name));
            let (first_name, last_name) = names.unwrap_or_default();
            let user = User {
                id: id.map(|id| id.to_string()),
                email: email.clone(),
                email_verified,
                username: username.clone(),
                first_name,
                last_name,
                group_ids: Vec::new(),
            };
            let hooks = Hooks::of(tenant);
            let node = tenant.node();
            let mut request = hooks.request(context, Point::Password, user, "password").await?;
            request.password = Some(password.expose_sent().into());
            let step = context.for_step();
            let policy = tenant.settings().await?.lockout_policy();
            let attempt =
                tenant.propose(&step, BeginAttempt { counter: counter.into(), policy }).await?;
            // A call that is not sent withdraws the attempt, which a replay must not do for the call of its predecessor.
            context.begin_call()?;
            let result = hooks.call(&target, request).await;
            // A timeout or an error may be the hook's reaction to a wrong password.
            let is_failed = result.as_ref().is_ok_and(|result| {
                result.delivery != Delivery::NotSent
                    && !matches!(result.response, Ok(Response::Allow { .. }))
            });
            let rejection = is_failed.then_some(Rejection::InvalidCredentials);
            let end = EndAttempt { attempt, user: id, name: name.into(), rejection };
            if !is_failed {
                node.propose_to(tenant.number(), &Context::system(), &end).await?;
            }
            let response = result?.response;
            let former = match response {
                Ok(Response::Allow { user, .. }) => user.unwrap_or_default(),
                Ok(Response::Deny { .. }) => {
                    return Err(tenant.record_failure(context, &end).await);
                }
                Err(_) => {
                    if is_failed {
                        tenant.record_failure(&step, &end).await;
                    }
                    return Err(Rejection::HookFailed.into());
                }
            };

            let is_new = id.is_none();
            let id = id.unwrap_or(node.clock.new_id(UserId::new));
            let user = NewUser {
                password: Some(node.hash_password(tenant.payer(None), password.clone()).await?),
                profile: Changes::of_names(former.first_name, former.last_name),
                email_verified: former.email_verified.unwrap_or_default(),
                external_id: former.external_id,
                app_metadata: Value::Object(former.app_metadata.unwrap_or_default()).to_string(),
                email,
                username,
                ..NewUser::new(id)
            };
            let migrate = MigratePassword { decider: target.decider(), user, is_new };
            match tenant.propose(&step, migrate).await {
                Ok(generation) => Ok(ExternalPassword::Correct { user: id, generation }),
                // Another request has stored a password meanwhile, which now decides.
                Err(RequestError::Rejected(Rejection::PasswordAlreadyMigrated, _)) => {
                    Ok(ExternalPassword::Unknown)
                }
                Err(RequestError::Rejected(
                    Rejection::ExternalIdReserved | Rejection::IdentifierTaken,
                    _,
                )) => {
                    let reason = "user.externalId is reserved or taken";
                    tracing::warn!(tenant = %tenant.id(), point = "password", reason, "a hook has failed");
                    Err(Rejection::HookFailed.into())
                }
                Err(error) => Err(error),
            }
        })
    }
}
