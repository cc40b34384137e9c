//! Accounts and profiles.

mod account_source;
mod activity;
mod authenticator_apps;
mod erasure;
mod external_ids;
mod ldap;
pub mod lists;
mod login_methods;
mod managed;
pub(super) mod records;
mod registration;
pub mod search;
mod self_service;
mod support;
mod suspension;
mod usernames;

pub use account_source::AccountSource;
pub use activity::{Activity, RecordActivity};
pub use authenticator_apps::{Factors, Totp};
pub use erasure::{Erasure, FormerAddress, delete};
pub(crate) use external_ids::DeletedImport;
pub use lists::Order;
pub use managed::ManagedUser;
pub(crate) use records::FormerIdHolder;
pub use records::{
    Device, EmailOwner, LdapIdentity, MAX_METADATA_BYTES, MAX_PASSKEYS, Passkey, PendingEmail,
    Profile, RequiredAction, Status, SuspendedBy, User,
};
pub use registration::{NewUser, RegisteredUser, Registration};
pub use self_service::{AccountField, AccountSettings};
use serde::{Deserialize, Serialize};
pub use support::MAIL_SENT;
pub(crate) use support::record_mail;
pub use suspension::{approve, reactivate, suspend};

use crate::frame::capability::{Capability, CommandType, JobType, RecordType};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::EventType;
use crate::frame::event_type::details::{EMAIL, FIELDS, METHOD, PROVIDER};
use crate::identity::audit::resources;
use crate::identity::passwords::confirmed_user;
use crate::identity::pictures::is_present_upload;
use crate::identity::{email_verification, groups, linked_accounts, organizations, proofs};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<DeleteOwnAccount>(), CommandType::of::<RecordActivity>()],
    records: &[
        RecordType::of::<User>(),
        RecordType::of::<EmailOwner>(),
        RecordType::of::<records::UsernameHolder>(),
        RecordType::of::<records::ExternalIdHolder>(),
        RecordType::of::<FormerIdHolder>(),
        RecordType::of::<DeletedImport>(),
        RecordType::of::<FormerAddress>(),
        RecordType::of::<search::NameHolder>(),
        RecordType::of::<lists::ListEntry>(),
    ],
    jobs: &[JobType::of::<Erasure>()],
    events: &[CREATED, UPDATED, DELETED, SUSPENDED, REACTIVATED, RESET, MAIL_SENT],
    ..Capability::EMPTY
};

/// An account was created.
pub const CREATED: EventType = EventType::new("user.created", "User account created")
    .with(&[EMAIL, METHOD, PROVIDER])
    .showing(resources::USER);
/// An account was changed.
pub const UPDATED: EventType =
    EventType::new("user.updated", "User profile updated").with(&[FIELDS]).showing(resources::USER);
/// An account was deleted.
pub const DELETED: EventType = EventType::new("user.deleted", "User account deleted");
/// An administrator has suspended a user.
pub const SUSPENDED: EventType =
    EventType::new("user.suspended", "User suspended by an administrator").showing(resources::USER);
/// An administrator has ended the suspension of a user.
pub const REACTIVATED: EventType =
    EventType::new("user.reactivated", "User approved, or suspension ended")
        .showing(resources::USER);

/// The backend has reset an account.
pub const RESET: EventType =
    EventType::new("user.reset", "Account reset by an administrator").showing(resources::USER);

/// The writable fields of a profile, as the API, an import, SCIM and LDAP set them.
/// `None` leaves a field, and `Some(None)` clears it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changes {
    /// Given name.
    pub first_name: Option<Option<String>>,
    /// Family name.
    pub last_name: Option<Option<String>>,
    /// Phone number (E.164). A changed number is unverified.
    pub phone_number: Option<Option<String>>,
    /// URL of a picture.
    pub avatar: Option<Option<String>>,
    /// Language of mails, as a BCP 47 tag.
    pub locale: Option<Option<String>>,
    /// A JSON object in text form, which replaces the old one.
    pub metadata: Option<String>,
}

/// Deletes the account of the current user, after they have confirmed their identity.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteOwnAccount {
    /// Generation of the password that was verified; `None` for a user without one.
    pub verified: Option<u32>,
}

impl Changes {
    /// Creates changes that set or clear both names.
    pub fn of_names(first_name: Option<String>, last_name: Option<String>) -> Self {
        Self { first_name: Some(first_name), last_name: Some(last_name), ..Self::default() }
    }

    /// The given name and the family name that the changes set.
    pub fn names(&self) -> [&Option<String>; 2] {
        [&self.first_name, &self.last_name].map(|name| name.as_ref().unwrap_or(&None))
    }

    /// Returns the changes that set a value, without those that clear one.
    pub fn without_removals(self) -> Self {
        Self {
            first_name: self.first_name.filter(Option::is_some),
            last_name: self.last_name.filter(Option::is_some),
            phone_number: self.phone_number.filter(Option::is_some),
            avatar: self.avatar.filter(Option::is_some),
            locale: self.locale.filter(Option::is_some),
            metadata: self.metadata,
        }
    }

    /// True if the changes would alter this profile.
    pub fn alters(&self, profile: &Profile) -> bool {
        !self.clone().merge_into(&mut profile.clone()).is_empty()
    }

    /// Changes the profile and returns the names of the changed fields.
    pub(crate) fn merge_into(self, profile: &mut Profile) -> Vec<&'static str> {
        let mut changed = Vec::new();
        let mut set = |name, field: &mut Option<String>, value: Option<Option<String>>| {
            if let Some(value) = value
                && *field != value
            {
                *field = value;
                changed.push(name);
            }
        };
        set("firstName", &mut profile.first_name, self.first_name);
        set("lastName", &mut profile.last_name, self.last_name);
        set("phoneNumber", &mut profile.phone_number, self.phone_number);
        let avatar =
            self.avatar.filter(|new| !is_present_upload(profile.avatar.as_deref(), new.as_deref()));
        set("avatar", &mut profile.avatar, avatar);
        set("locale", &mut profile.locale, self.locale);
        if changed.contains(&"phoneNumber") {
            profile.phone_verified = false;
        }
        if let Some(metadata) = self.metadata
            && profile.metadata != metadata
        {
            profile.metadata = metadata;
            changed.push("metadata");
        }
        changed
    }
}

impl Command for DeleteOwnAccount {
    const NAME: &'static str = "users.delete_own_account";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.view().login_policy()?.account.require_deletable()?;
        let user = confirmed_user(context, self.verified)?;
        // A new account with the same address would have no factor, but the same groups at a provider.
        context.require_recent_factor()?;
        Self::delete(context, user)
    }
}

impl DeleteOwnAccount {
    /// Runs the command without the proof of identity, which a confirmation page does not have yet.
    pub fn preview(context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.view().login_policy()?.account.require_deletable()?;
        let user = context.user()?;
        Self::delete(context, user)
    }

    fn delete(context: &mut ApplyContext<'_, '_>, user: User) -> Result<(), ApplyError> {
        context.view().require_no_directory(&user)?;
        organizations::require_other_owners(context, user.profile.id)?;
        erasure::delete(context, user)
    }
}

/// Replaces the address of a user by an unverified one, or removes it. The caller saves the user.
pub(crate) fn change_email(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    email: Option<String>,
) -> Result<(), ApplyError> {
    match &email {
        Some(email) if context.contains::<EmailOwner>(email)? => {
            return Err(Rejection::EmailAlreadyExists.into());
        }
        Some(email) => context.put::<EmailOwner>(email, &EmailOwner(user.profile.id))?,
        // A stranger who has registered the address would otherwise receive the groups of its owner.
        None if user.has_effective_groups()
            && context.view().login_policy()?.usernames.email_optional => {}
        None => return Err(Rejection::EmailRequired.into()),
    }
    // Invariant: an unverified account leaves its groups with its address. Otherwise a stranger could
    // register an employee's address, be added to groups, and activate them by verifying an address of their
    // own.
    if !user.has_effective_groups() && !context.principal.is_server() {
        email_verification::require_no_waiting_directory(context, user)?;
        let defaults = context.view().login_policy()?.default_groups();
        groups::leave_all(context, groups::Scope::Tenant, user.profile.id, defaults)?;
    }
    erasure::give_up_address(context, user)?;
    linked_accounts::unlink_address(context, &user.profile, email.as_deref())?;
    proofs::revoke_tokens(context, user)?;
    user.profile.email = email;
    user.profile.email_verified = false;
    user.profile.pending_email = None;
    // At the former server, the new address may belong to another person.
    user.password_migration = false;
    Ok(linked_accounts::unlink_former_organizations(context, &user.profile)?)
}
