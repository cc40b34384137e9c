//! Commands and callbacks for tests only.

use std::cell::RefCell;

use janua_base::codec::Since;
use janua_base::ids::UserId;
use janua_base::version::NEWEST;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType};
use crate::frame::command::{ApplyError, Command, Reply};
use crate::frame::context::ApplyContext;
use crate::identity::callbacks::Callbacks;
use crate::identity::users::{EmailOwner, RegisteredUser, Registration};

/// Registration of the commands and callbacks.
pub static CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<Register>(), CommandType::of::<Annotate>()],
    callbacks: Callbacks {
        erase_user: Some(|_, _| called("erase_user")),
        reset_account: Some(|_, _, _| called("reset_account")),
        end_session: Some(|_, _, reason| called(reason.name())),
        end_membership: Some(|_, _| called("end_membership")),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

thread_local! {
    static CALLBACK_CALLS: RefCell<Vec<&'static str>> = RefCell::default();
}

fn called<E>(callback: &'static str) -> Result<(), E> {
    CALLBACK_CALLS.with_borrow_mut(|calls| calls.push(callback));
    Ok(())
}

/// The callbacks that have run on this thread since the last call. The end of a session appears as its reason.
pub fn take_callback_calls() -> Vec<&'static str> {
    CALLBACK_CALLS.take()
}

/// Registers a user without a mail.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Register(pub Registration);

impl Command for Register {
    const NAME: &'static str = "test.register";
    type Reply = RegisteredUser;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<RegisteredUser, ApplyError> {
        self.0.complete(context)
    }
}

/// Writes a record, and replies with a field of the next data version, even if the command lacks it.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Annotate {
    #[serde(with = "Since::<{ NEWEST + 1 }>")]
    pub note: String,
}

impl Command for Annotate {
    const NAME: &'static str = "test.annotate";
    type Reply = Self;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Self, ApplyError> {
        context.put::<EmailOwner>("note@example.com", &EmailOwner(UserId::new(1, 1)))?;
        Ok(Self { note: self.note + "!" })
    }
}

impl Reply for Annotate {
    fn user(&self) -> Option<UserId> {
        None
    }
}
