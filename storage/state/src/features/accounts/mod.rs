//! Commands that change an account together with its login methods: updates, administration and import.

mod administration;
pub mod import;

pub use administration::{
    Action, Create, Credential, Delete, EndSessions, Manage, Reactivate, RemoveCredential, Unlock,
    UpdateAccount,
};
pub use import::{Import, ImportOutcome, ImportResult, ImportedUser};
use serde::{Deserialize, Serialize};

use crate::features::phones;
use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Command};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::identity::callbacks::Callbacks;
use crate::identity::pictures::{self, Avatar};
use crate::identity::users::{Changes, Profile, UPDATED, search};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Update>(),
        CommandType::of::<Create>(),
        CommandType::of::<Import>(),
        CommandType::of::<UpdateAccount>(),
        CommandType::of::<Manage>(),
        CommandType::of::<Reactivate>(),
        CommandType::of::<Unlock>(),
        CommandType::of::<EndSessions>(),
        CommandType::of::<Delete>(),
        CommandType::of::<RemoveCredential>(),
    ],
    records: &[
        RecordType::of::<import::CustomRoleOrigin>(),
        RecordType::of::<import::OrganizationOrigin>(),
        RecordType::of::<import::FormerOrganizationId>(),
        RecordType::of::<import::ImportedApp>(),
    ],
    callbacks: Callbacks {
        erase_user: Some(|context, user| Ok(import::ImportedApp::erase(context, user)?)),
        // The record is no way into the account.
        reset_account: Some(|_, _, _| Ok(())),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

/// Changes the profile of the current user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    pub changes: Changes,
}

impl Command for Update {
    const NAME: &'static str = "users.update";
    type Reply = Profile;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Profile, ApplyError> {
        let mut user = context.user()?;
        context.view().login_policy()?.account.admit(&self.changes, &user.profile)?;
        let before = user.profile.clone();
        let fields = self.changes.merge_into(&mut user.profile);
        pictures::release::<Avatar>(
            context,
            before.avatar.as_deref(),
            user.profile.avatar.as_deref(),
        );
        search::update(context, &before, &user.profile)?;
        if fields.contains(&"phoneNumber") {
            phones::withdraw(context, user.profile.id)?;
        }
        if !fields.is_empty() {
            let updated = PendingEvent::new(UPDATED, user.profile.id);
            context.record(updated.with("fields", fields.join(",").as_str()));
            user.save(context)?;
        }
        Ok(user.profile)
    }
}
