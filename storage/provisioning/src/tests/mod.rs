//! The rules of SCIM and setup links, and their effect on the rules of the core.

mod entry_size;
mod hostile;
mod organizations;
mod scim;
mod single_sign_on;

use std::time::Duration;

use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::command::{Command, EncodedCommand, Rejection};
use janua_state::frame::outbox::Channel;
use janua_state::frame::record;
use janua_state::identity::audit;
use janua_state::identity::sessions::{LoginOutcome, StartedSession};
use janua_state::identity::users::{NewUser, Registration, User};
use janua_state::testing::fixtures::single_sign_on::oidc;
use janua_state::testing::*;

use crate::CAPABILITY;
use crate::scim::{RecordRequest, ScimToken};
use crate::setup_links::SetupLink;

/// Commands that need no event.
const SILENT: &[(&str, &str)] =
    &[(RecordRequest::NAME, "time of the last request, and requests during a setup")];

/// Adds the extension to the state machine of a fixture of the core.
fn extended(fixture: impl FnOnce() -> World) -> World {
    World::with_extension(&CAPABILITY, &[]);
    World { silent: SILENT, ..fixture() }
}

fn new_world() -> World {
    extended(World::new)
}

#[test]
fn everything_that_was_ever_written_is_read_and_written_alike() {
    golden::check(golden::formats([&CAPABILITY]));
}

#[test]
fn the_recorded_log_replays_to_its_digests() {
    new_world();
    replay::check();
}

/// Returns the profile of a resource that has no family name.
fn given_name(name: Option<&str>) -> janua_state::identity::users::Changes {
    janua_state::identity::users::Changes::of_names(name.map(String::from), None)
}
