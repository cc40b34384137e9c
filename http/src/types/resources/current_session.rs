//! The response to the check of an application's session. Like `CurrentUser`, it is serialized in this crate for speed.

use http::StatusCode;
use janua_actors::session::PresentRights;
use serde::Serialize;
use utoipa::ToSchema;

use super::{CurrentUser, Profile};
use crate::error::Error;
use crate::request::input::Schemas;
use crate::response::output::{Data, Output, Response, envelope};

/// 200 with the user and the present rights of a session.
pub struct CheckedSession(pub CurrentUser, pub PresentRights);

/// The current session with its present rights.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct CurrentSession<'a> {
    /// Profile of the user.
    user: Profile<'a>,
    /// Organization in which the session acts; `null` if there is none.
    organization: Option<SessionOrganization>,
    /// Replacement for the presented token, with the present claims and the same expiry; `null` if no claim has changed.
    #[schema(example = "eyJhbGciOiJFUzI1NiIs…")]
    access_token: Option<String>,
}

/// The organization in which a session acts.
#[derive(Serialize, ToSchema)]
struct SessionOrganization {
    /// Unique id of the organization.
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Display name of the organization.
    #[schema(example = "Acme")]
    name: String,
    /// Name of the organization in URLs.
    #[schema(example = "acme")]
    slug: String,
}

impl Output for CheckedSession {
    fn respond(self) -> Result<Response, Error> {
        let Self(user, PresentRights { organization, access_token }) = self;
        let organization = organization.map(|it| SessionOrganization {
            id: it.id.to_string(),
            name: it.name,
            slug: it.slug,
        });
        let session = CurrentSession { user: user.profile(), organization, access_token };
        envelope(StatusCode::OK, None, Some(session))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        Data::<CurrentSession<'static>>::describe(schemas)
    }
}
