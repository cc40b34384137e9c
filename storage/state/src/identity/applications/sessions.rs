//! The sessions of applications, and their end after a denial.
//!
//! Invariant: each use of such a session checks the application's access rule, and a denial ends the session
//! before it is reported. A background review ends the unused ones. Otherwise a denied session would work
//! again when somebody widens the rule.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use super::records::ApplicationSession;
use super::{Application, ApplicationId};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::job::Job;
use crate::frame::view::View;
use crate::identity::callbacks::application_rules;
use crate::identity::sessions::{EndReason, Session};
use crate::identity::users::User;

/// Maximum number of sessions that one step checks. Each check reads the client, which may be large.
const SESSIONS_AT_ONCE: usize = 200;

/// An application that may no longer admit some of its sessions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SessionReview {
    application: ApplicationId,
    /// The last key of the index that a step has read.
    after: Option<Vec<u8>>,
}

impl Job for SessionReview {
    const KIND: u8 = 20;
    type Key = ApplicationId;

    fn key(&self) -> Self::Key {
        self.application
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        for _ in 0..SESSIONS_AT_ONCE {
            if !context.has_room() {
                break;
            }
            let view = context.view();
            let after = self.after.as_deref();
            let next = view.next::<ApplicationSession>(self.application, after, 1)?.pop();
            let Some((key, ApplicationSession(user, id))) = next else { return Ok(true) };
            if let Some(session) = context.get::<Session>((user, id))? {
                session.end_if_denied(context)?;
            }
            context.reads += 3;
            self.after = Some(key);
        }
        Ok(false)
    }
}

impl ApplicationId {
    /// Ends the sessions that the application no longer admits, in steps of limited size.
    pub fn review_sessions(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.run_job(SessionReview { application: self, after: None })
    }
}

impl Application {
    /// Ends the sessions of a user that their applications no longer admit.
    pub fn review_user(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
    ) -> Result<(), StorageError> {
        if Self::exists(&context.view())? {
            for session in context.list::<Session>(user)? {
                context.reads += 1;
                session.end_if_denied(context)?;
            }
        }
        Ok(())
    }
}

impl Session {
    /// True if the session's application no longer admits it. `user` is the account, if the caller has read it.
    pub fn is_denied(&self, view: &View<'_>, user: Option<&User>) -> Result<bool, StorageError> {
        let Some(login) = self.admitted_login() else { return Ok(false) };
        application_rules()
            .map_or(Ok(true), |rules| Ok(!rules.still_admits(view, login, self, user)?))
    }

    /// Returns true if it has ended the session.
    pub(crate) fn end_if_denied(
        &self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<bool, StorageError> {
        let is_denied = self.is_denied(&context.view(), None)?;
        if is_denied {
            self.revoke(context, EndReason::Revoked)?;
        }
        Ok(is_denied)
    }

    pub(crate) fn add_to_application(
        &self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), StorageError> {
        let Some(login) = self.admitted_login() else { return Ok(()) };
        let entry = ApplicationSession(self.user, self.id);
        context.put::<ApplicationSession>((login.application.id, self.id), &entry)
    }

    pub(crate) fn remove_from_application(&self, context: &mut ApplyContext<'_, '_>) {
        if let Some(login) = self.admitted_login() {
            context.delete::<ApplicationSession>((login.application.id, self.id));
        }
    }
}
