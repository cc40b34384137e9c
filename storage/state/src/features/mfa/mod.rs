//! Multi-factor authentication: the step between a first factor and a session.

mod disown;
mod enrolment;
mod login_enrolment;
mod verification;

pub use disown::Disown;
pub use enrolment::{Disable, Enable, Enroll, RenewBackupCodes, disable, replace_app};
pub(crate) use enrolment::{import_app, remove_imported_app, reset};
use janua_base::named_enum;
pub use login_enrolment::{EnrollAtLogin, NewFactor, PrepareAppAtLogin};
pub(crate) use verification::FailedCodes;
pub use verification::{GUESSES, Proof, StepUp, VerifySecondFactor, unlock};

use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::event::EventType;
use crate::frame::event_type::details::METHOD;
use crate::identity::audit::resources;
use crate::identity::callbacks::Callbacks;
use crate::identity::users::User;
pub use crate::identity::users::{Factors, Totp};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Enroll>(),
        CommandType::of::<Enable>(),
        CommandType::of::<PrepareAppAtLogin>(),
        CommandType::of::<EnrollAtLogin>(),
        CommandType::of::<Disable>(),
        CommandType::of::<RenewBackupCodes>(),
        CommandType::of::<VerifySecondFactor>(),
        CommandType::of::<StepUp>(),
        CommandType::of::<Disown>(),
    ],
    records: &[RecordType::of::<Factors>(), RecordType::of::<FailedCodes>()],
    events: &[ENABLED, DISABLED],
    callbacks: Callbacks {
        erase_user: Some(erase),
        reset_account: Some(disown::after_reset),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

/// A user has enabled a second factor.
pub const ENABLED: EventType = EventType::new("user.mfa_enabled", "MFA enabled for user")
    .published_as("auth.mfa_enabled")
    .with(&[METHOD])
    .showing(resources::USER);
/// The second factor of a user was disabled.
pub const DISABLED: EventType = EventType::new("user.mfa_disabled", "MFA disabled for user")
    .published_as("auth.mfa_disabled")
    .with(&[METHOD])
    .showing(resources::USER);

named_enum! {
    /// A second factor. Append-only.
    SecondFactor {
        /// A code of an authenticator app (RFC 6238).
        Totp = "totp",
        /// A backup code, for a lost authenticator app.
        BackupCode = "backup_code",
        Passkey = "passkey",
    }
}

/// Removes the second factors of a user whose account ends.
fn erase(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    context.delete::<Factors>(user.profile.id);
    unlock(context, user.profile.id).map(drop)
}
