//! The hook `password`: a former server verifies a password, and Janua stores its own hash.

use futures::future::BoxFuture;
use janua_actors::context::Context;
use janua_actors::error::RequestError;
use janua_actors::extension::{ExternalPassword, PasswordVerifier};
use janua_actors::tenant::TenantRef;
use janua_base::ids::UserId;
use janua_hooks_state::{Hook, MigratePassword, MigratedAddress, Point};
use janua_services::hashing::Plaintext;
use janua_state::frame::command::Rejection;
use janua_state::identity::users::NewUser;
use serde_json::Value;

use crate::call::Target;
use crate::{Handlers, Hooks, Response, User};

impl PasswordVerifier for Handlers {
    fn verify<'a>(
        &'a self,
        tenant: &'a TenantRef,
        context: &'a Context,
        name: &'a str,
        password: &'a Plaintext,
    ) -> BoxFuture<'a, Result<ExternalPassword, RequestError>> {
        Box::pin(async move {
            let (hook, account, has_moved) = {
                let records = tenant.shard().read().await?;
                let view = tenant.view(&records);
                let hook = Hook::enabled(&view, Point::Password)?;
                let has_moved = MigratedAddress::exists(&view, name)?;
                (hook, view.user_by_login_name(name)?, has_moved)
            };
            // Many databases ignore accents. Each such spelling would be a new account with its own lockout.
            let can_create = !has_moved && name.is_ascii() && name.contains('@');
            let is_due = account.as_ref().map_or(can_create, |account| account.password_migration);
            let target = hook.map(Target::Url).or_else(|| self.target(Point::Password));
            let Some(target) = target.filter(|_| is_due) else {
                return Ok(ExternalPassword::Unknown);
            };

            let id = account.as_ref().map(|account| account.profile.id);
            let email = name.contains('@').then(|| name.to_owned());
            let email_verified =
                email.is_some() && account.as_ref().is_some_and(|account| account.owner_verified);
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
            };
            let (hooks, node) = (Hooks::of(tenant), tenant.node());
            let mut request = hooks.request(context, Point::Password, user, "password").await?;
            request.password = Some(password.expose_sent().into());
            let former = match hooks.call(&target, request).await?.response {
                Ok(Response::Allow { user, .. }) => user.unwrap_or_default(),
                Ok(Response::Deny { .. }) => return Ok(ExternalPassword::Wrong),
                Err(_) => return Err(Rejection::HookFailed.into()),
            };

            let (ms, random) = node.clock.id_bits();
            let (is_new, id) = (id.is_none(), id.unwrap_or(UserId::new(ms, random)));
            let user = NewUser {
                password: Some(node.hash_password(tenant.party(None), password.clone()).await?),
                first_name: former.first_name,
                last_name: former.last_name,
                email_verified: former.email_verified.unwrap_or_default(),
                external_id: former.external_id,
                app_metadata: Value::Object(former.app_metadata.unwrap_or_default()).to_string(),
                email,
                username,
                ..NewUser::new(id)
            };
            let migrate = MigratePassword { decider: target.decider(), user, is_new };
            match tenant.propose(&context.for_step(), migrate).await {
                Ok(generation) => Ok(ExternalPassword::Correct { user: id, generation }),
                // Another request has stored a password meanwhile, which now decides.
                Err(RequestError::Rejected(Rejection::Stale, _)) => Ok(ExternalPassword::Unknown),
                Err(RequestError::Rejected(
                    Rejection::InvalidInput | Rejection::IdentifierTaken,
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
