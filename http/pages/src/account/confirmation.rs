//! Confirmation of the visitor's identity by the current password, before a sensitive change.

use janua_actors::runtime::SessionCaller;
use janua_http::error::{Code, Error};
use janua_http::types::fields::{FieldValue, Password};
use janua_services::hashing::Plaintext;

use crate::form_errors::explained;
use crate::page::Page;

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

/// Shows the error of a wrong current password at its field.
pub fn explain_password(page: &Page, error: Error) -> Error {
    if error.code() != Code::InvalidCredentials {
        return error;
    }
    explained(error, FIELD, &page.frame.t.password_wrong)
}
