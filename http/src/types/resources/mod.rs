//! JSON representations of a user's account. The API returns them, and the hosted pages offer them
//! as an export.

mod current_session;
mod current_user;
mod export;
mod last_mail;
mod login_blocker;
mod passkey;
mod second_factors;
mod session;
mod user;
mod user_status;

pub use self::current_session::{CheckedSession, SessionOverview, SessionWithRights};
pub use self::current_user::CurrentUser;
pub use self::export::Exported;
pub use self::last_mail::LastMail;
pub use self::login_blocker::LoginBlocker;
pub use self::passkey::{Passkey, PasskeyList};
pub use self::second_factors::SecondFactorStatus;
pub use self::session::{OwnSessions, Session};
pub use self::user::{ManagedUser, OwnProfile, Profile};
pub use self::user_status::UserStatus;
