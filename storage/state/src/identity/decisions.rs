//! Enforcement of the hooks that decide about registrations and logins.
//!
//! Invariant: `NewUser::create` and `sessions::start` reject a command that lacks the decision of a hook. Its
//! proposer then calls the hook, and proposes the command again. If each login method had to call the hooks
//! itself, a new one could forget it and admit a denied user.

use serde_json::Value;

use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::decision::{Decider, Decision, Occasion, Question};
use crate::frame::event::{Origin, PendingEvent};
use crate::frame::json;
use crate::frame::merge_patch::merge;
use crate::identity::login_policy::LoginMethod;
use crate::identity::sessions::Method;
use crate::identity::users::{AccountSource, Changes, MAX_METADATA_BYTES, NewUser, UPDATED, User};

/// Demands the decisions about a new account, and applies their `appMetadata`.
pub(crate) fn admit_registration(
    context: &ApplyContext<'_, '_>,
    new: &mut NewUser,
    source: AccountSource,
) -> Result<(), ApplyError> {
    let Some(method) = method_name(source) else { return Ok(()) };
    for decider in deciders(context, Occasion::Registration)? {
        let question = Question {
            occasion: Occasion::Registration,
            decider,
            user: new.id,
            email: new.email.clone(),
            email_verified: new.email_verified || source.is_by_mail(),
            username: new.username.clone(),
            first_name: new.profile.first_name.clone().flatten(),
            last_name: new.profile.last_name.clone().flatten(),
            method: method.into(),
            origin: None,
            group_ids: Vec::new(),
        };
        demand(context, question, &mut new.app_metadata)?;
    }
    Ok(())
}

/// Demands the decisions about a registration again, if its user leaves the address without a proof of it.
/// A stranger could otherwise register an admitted address, and then move to a denied one.
pub(crate) fn admit_address(
    context: &ApplyContext<'_, '_>,
    user: &User,
    email: &str,
) -> Result<(), ApplyError> {
    if user.is_verified() || !user.is_self_registered {
        return Ok(());
    }
    let mut new = NewUser {
        email: Some(email.into()),
        username: user.profile.username.clone(),
        profile: Changes::of_names(user.profile.first_name.clone(), user.profile.last_name.clone()),
        ..NewUser::new(user.profile.id)
    };
    admit_registration(context, &mut new, AccountSource::Own(Method::Password))
}

/// Demands the decisions about a login without open steps, and applies their `appMetadata`. The caller saves the user.
pub(crate) fn admit_login(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    source: AccountSource,
    origin: &Origin,
) -> Result<(), ApplyError> {
    let profile = &user.profile;
    let mut is_changed = false;
    for decider in deciders(context, Occasion::Login)? {
        let question = Question {
            occasion: Occasion::Login,
            decider,
            user: profile.id,
            email: profile.email.clone(),
            email_verified: profile.email_verified,
            username: profile.username.clone(),
            first_name: profile.first_name.clone(),
            last_name: profile.last_name.clone(),
            method: method_name(source).unwrap_or_default().into(),
            origin: Some(origin.clone()),
            group_ids: group_ids(context, user)?,
        };
        is_changed |= demand(context, question, &mut user.app_metadata)?;
    }
    if is_changed {
        context.record(PendingEvent::new(UPDATED, profile.id).with("fields", "appMetadata"));
    }
    Ok(())
}

/// The direct and inherited groups that count for a user.
fn group_ids(context: &ApplyContext<'_, '_>, user: &User) -> Result<Vec<String>, ApplyError> {
    if !user.has_effective_groups() {
        return Ok(Vec::new());
    }
    let ids = context.view().group_ids_of(user.profile.id)?;
    Ok(ids.iter().flatten().map(ToString::to_string).collect())
}

/// The `method` of a question; `None` for the action of a server.
fn method_name(source: AccountSource) -> Option<&'static str> {
    match source {
        AccountSource::Own(method) => {
            Some(LoginMethod::of(method).map_or(method.name(), LoginMethod::name))
        }
        AccountSource::OpenProvider => Some(LoginMethod::Provider.name()),
        AccountSource::Invitation(_) => Some("invitation"),
        AccountSource::Connection => Some("connection"),
        AccountSource::Server(_) => None,
    }
}

fn deciders(
    context: &ApplyContext<'_, '_>,
    occasion: Occasion,
) -> Result<Vec<Decider>, ApplyError> {
    let embedded = context.decisions.embedded.contains(&occasion).then_some(Decider::Embedded);
    Ok(embedded.into_iter().chain(context.view().decider(occasion)?).collect())
}

/// Applies the decision of one question. Returns true if it has changed `app_metadata`.
fn demand(
    context: &ApplyContext<'_, '_>,
    question: Question,
    app_metadata: &mut String,
) -> Result<bool, Rejection> {
    let found = context.decisions.obtained.iter().find(|(known, _)| *known == question);
    match found.map(|(_, decision)| decision) {
        None => Err(Rejection::DecisionRequired(Box::new(question))),
        Some(Decision::Deny(message)) => Err(Rejection::DeniedByHook(message.clone())),
        Some(Decision::Failure) => Err(Rejection::HookFailed),
        Some(Decision::Allow { patch: None, .. }) => Ok(false),
        Some(Decision::Allow { patch: Some(patch), allows_failure }) => {
            match patched(app_metadata, patch) {
                Some(text) => Ok(std::mem::replace(app_metadata, text) != *app_metadata),
                None if *allows_failure => Ok(false),
                None => Err(Rejection::HookFailed),
            }
        }
    }
}

/// The metadata after a patch; `None` beyond its limit.
fn patched(metadata: &str, patch: &str) -> Option<String> {
    let mut value: Value = serde_json::from_str(metadata).ok()?;
    merge(&mut value, &serde_json::from_str(patch).ok()?);
    Some(json::to_text(value)).filter(|text| text.len() <= MAX_METADATA_BYTES)
}
