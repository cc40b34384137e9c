//! The response to a session check.
//!
//! Decision: this most frequent response is serialized here, because the crates of endpoints are optimised for size.

use std::sync::Arc;

use http::StatusCode;
use janua_actors::session::ActiveSession;
use janua_base::timestamp::Timestamp;

use super::Profile;
use crate::error::Error;
use crate::request::input::Schemas;
use crate::response::output::{Data, Output, Response, envelope};

/// 200 with the profile of a session's user at this time, serialized directly from the cached record.
pub struct CurrentUser(pub Arc<ActiveSession>, pub Timestamp);

impl CurrentUser {
    pub(super) fn profile(&self) -> Profile<'_> {
        let user = &self.0.user;
        Profile::of(&user.profile, user.password.is_some(), self.1)
    }
}

impl Output for CurrentUser {
    fn respond(self) -> Result<Response, Error> {
        envelope(StatusCode::OK, None, Some(self.profile()))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        Data::<Profile<'static>>::describe(schemas)
    }
}
