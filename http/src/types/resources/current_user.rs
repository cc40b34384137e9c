//! The response to a session check.
//!
//! Decision: this response is serialized in this crate, because it is the most frequent one. The crates of
//! the endpoints are optimised for size, so the same code would be slower there.

use std::sync::Arc;

use http::StatusCode;
use janua_actors::session::ActiveSession;
use janua_actors::tenant::TenantRef;
use janua_base::timestamp::Timestamp;

use super::Profile;
use crate::error::Error;
use crate::request::input::Schemas;
use crate::response::output::{Data, Output, Response, envelope};

/// 200 with the profile of a session's user, serialized directly from the cached record.
pub struct CurrentUser {
    active: Arc<ActiveSession>,
    now: Timestamp,
    /// URL of the user's uploaded picture.
    upload: Option<String>,
}

impl CurrentUser {
    /// Describes the user of a session at the present time.
    pub fn of(tenant: &TenantRef, active: Arc<ActiveSession>) -> Self {
        let upload = tenant.uploaded_picture_url(active.user.profile.avatar.as_deref());
        Self { active, now: tenant.node().clock.now(), upload }
    }

    pub(super) fn profile(&self) -> Profile<'_> {
        let user = &self.active.user;
        Profile::of(&user.profile, user.password.is_some(), self.now)
            .with_upload(self.upload.as_deref())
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
