//! Use cases of hooks: their management, and the calls that obtain decisions about registrations, logins and passwords.

mod call;
mod manage;
mod messages;
mod migration;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use futures::future::BoxFuture;
use janua_actors::error::RequestError;
use janua_actors::extension::{DecisionSource, Extension, ExtensionFactory, PasswordVerifier};
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_hooks_state::Hook;
pub use janua_hooks_state::Point;
use janua_state::frame::decision::{Decider, Decision, Occasion, Question};
use serde_json::Value;

pub use self::call::CallResult;
use self::call::Target;
pub use self::messages::{FormerUser, Request, Response, User};

/// The error of a handler. The node logs it, and rejects the action with 503 `hook_failed`.
pub type Failure = Box<dyn std::error::Error + Send + Sync>;

type Handler = Arc<dyn Fn(Request) -> BoxFuture<'static, Result<Response, Failure>> + Send + Sync>;

/// The extension, with the handlers of the application that embeds the node.
#[derive(Clone, Default)]
pub struct Handlers(BTreeMap<Point, Handler>);

impl Handlers {
    /// Sets the handler of a point.
    pub fn set<F>(&mut self, point: Point, handler: impl Fn(Request) -> F + Send + Sync + 'static)
    where
        F: Future<Output = Result<Response, Failure>> + Send + 'static,
    {
        let handler: Handler = Arc::new(move |request| Box::pin(handler(request)));
        self.0.insert(point, handler);
    }

    fn target(&self, point: Point) -> Option<Target> {
        self.0.get(&point).cloned().map(Target::Handler)
    }
}

impl fmt::Debug for Handlers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

/// Returns the extension, for the options of the runtime.
pub fn extension(handlers: Handlers) -> ExtensionFactory {
    Box::new(|_| Ok(Arc::new(handlers)))
}

/// The hooks of one tenant.
#[derive(Clone, Copy)]
pub struct Hooks<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Hooks<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }
}

impl Extension for Handlers {
    fn name(&self) -> &'static str {
        "hooks"
    }

    fn decision_source(&self) -> Option<&dyn DecisionSource> {
        Some(self)
    }

    fn password_verifier(&self) -> Option<&dyn PasswordVerifier> {
        Some(self)
    }
}

impl DecisionSource for Handlers {
    fn embedded(&self) -> Vec<Occasion> {
        let all = [Occasion::Registration, Occasion::Login].into_iter();
        all.filter(|occasion| self.0.contains_key(&Point::from(*occasion))).collect()
    }

    fn decide<'a>(
        &'a self,
        tenant: &'a TenantRef,
        context: &'a Context,
        question: &'a Question,
    ) -> BoxFuture<'a, Result<Decision, RequestError>> {
        Box::pin(async move {
            let question = question.clone();
            let hooks = Hooks::of(tenant);
            let point = Point::from(question.occasion);
            let target = match question.decider {
                Decider::Embedded => self.target(point),
                Decider::Tenant { .. } => {
                    let records = tenant.read().await?;
                    Hook::enabled(&tenant.view(&records), point)?.map(Target::Url)
                }
            };
            // If the hook has changed, `apply` ignores this decision.
            let Some(target) = target.filter(|target| target.decider() == question.decider) else {
                return Ok(Decision::Failure);
            };
            let user = User {
                id: Some(question.user.to_string()),
                email: question.email,
                email_verified: question.email_verified,
                username: question.username,
                first_name: question.first_name,
                last_name: question.last_name,
                group_ids: question.group_ids,
            };
            let mut request = hooks.request(context, point, user, &question.method).await?;
            if let Some(origin) = question.origin {
                (request.ip_address, request.user_agent) = (origin.ip_address, origin.user_agent);
            }
            let allows_failure =
                matches!(&target, Target::Url(hook) if hook.settings.allows_failure);
            Ok(match hooks.call(&target, request).await?.response {
                Ok(Response::Allow { app_metadata, .. }) => {
                    let patch = app_metadata.map(|patch| Value::Object(patch).to_string());
                    Decision::Allow { patch, allows_failure }
                }
                Ok(Response::Deny { message }) => Decision::Deny(message),
                Err(_) if allows_failure => Decision::Allow { patch: None, allows_failure },
                Err(_) => Decision::Failure,
            })
        })
    }
}
