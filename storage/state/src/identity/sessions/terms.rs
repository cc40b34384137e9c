//! Acceptance of the terms of service.

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use super::{Login, LoginOutcome, NewSession, Step};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::identity::users::User;

/// A user has accepted a version of the terms.
pub const TERMS_ACCEPTED: EventType = EventType::new(
    "user.terms_accepted",
    "Terms of service accepted",
)
.with(&[DetailType::text("version", "Version of the terms", "2027-01")]);

/// Accepts the terms as a step of a login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptTerms {
    /// Hash of the temporary token.
    pub temp_token: SecretHash,
    /// The version that the user has seen.
    pub version: String,
    pub new: NewSession,
}

impl Command for AcceptTerms {
    const NAME: &'static str = "sessions.accept_terms";
    const CLASS: Class = Class::Login;
    type Reply = LoginOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<LoginOutcome, ApplyError> {
        let (login, mut user) = Login::resume(context, self.temp_token, Step::AcceptTerms)?;
        if !user.accept_terms(context, self.version)? {
            return Err(Rejection::TermsNotCurrent.into());
        }
        super::start(context, &mut user, login, self.new)
    }
}

impl User {
    /// Records the acceptance of a version. Returns false if it is not the current one. The caller saves the user.
    pub(crate) fn accept_terms(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        version: String,
    ) -> Result<bool, StorageError> {
        let is_current = context.view().login_policy()?.terms.current() == Some(version.as_str());
        if is_current && self.accepted_terms.as_ref() != Some(&version) {
            context.record(
                PendingEvent::new(TERMS_ACCEPTED, self.profile.id)
                    .with("version", version.as_str()),
            );
            self.accepted_terms = Some(version);
        }
        Ok(is_current)
    }
}
