//! Confirmation of the visitor's identity before a sensitive change. It is the current password, a recent login or a
//! factor.

use http::StatusCode;
use janua_actors::runtime::SessionCaller;
use janua_http::error::{Code, Error};
use janua_http::response::output::Raw;
use janua_http::types::fields::{FieldValue, Password};
use janua_services::hashing::Plaintext;

use crate::form_errors::FormErrors;
use crate::page::{Page, see_other};

/// Field with the current password.
const FIELD: &str = "currentPassword";

/// Returns the current password of a form. A user without a password needs a recent login instead.
pub fn current_password(
    caller: &SessionCaller,
    given: &Password,
) -> Result<Option<Plaintext>, Error> {
    if caller.active.user.password.is_none() {
        return Ok(None);
    }
    given.checked(FIELD).map(Some)
}

/// True if the visitor must sign in again or present a factor before the change.
pub fn needs_reauthentication(error: &Error) -> bool {
    matches!(error.code(), Code::ReauthenticationRequired | Code::MfaRequired)
}

impl Page {
    /// Redirects to the login page, which explains the reason and returns to this page.
    pub fn sign_in_again(&self) -> Result<Raw, Error> {
        see_other(&self.frame.sign_in_again()).map(Raw)
    }

    /// Redirects to the page that resolves an error for which [`needs_reauthentication`] is true.
    pub fn reauthenticate(&self, error: &Error) -> Result<Raw, Error> {
        if error.code() == Code::MfaRequired {
            return see_other(&self.frame.step_up()).map(Raw);
        }
        self.sign_in_again()
    }

    /// Adds the error of a sensitive change to the page, and returns the status of the response.
    pub fn add_change_error(&mut self, error: Error) -> Result<StatusCode, Error> {
        if error.code() != Code::InvalidCredentials {
            return self.add_error(error);
        }
        let t = &self.frame.t;
        self.frame.form_errors = FormErrors::field(t, FIELD, &t.password_wrong);
        Ok(error.code().status())
    }
}
