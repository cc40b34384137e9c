//! The responses to the checks of an application's session. Like `CurrentUser`, they are serialized in this crate for speed.

use http::StatusCode;
use janua_actors::session::{PresentRights, SessionRights};
use janua_base::timestamp::Timestamp;
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations::Organization;
use serde::Serialize;
use utoipa::ToSchema;

use super::{CurrentUser, Profile};
use crate::error::Error;
use crate::request::input::Schemas;
use crate::response::output::{Data, Output, Response, envelope};

/// 200 with the user and the current rights of a session.
pub struct CheckedSession(pub CurrentUser, pub PresentRights);

/// The current session with its current rights.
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

/// 200 with the user and all rights of a session in one organization.
pub struct SessionWithRights(pub CurrentUser, pub SessionRights);

/// A session with all its current rights in one organization.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct SessionCheck<'a> {
    /// Profile of the user.
    user: Profile<'a>,
    /// Organization in which the session acts; `null` if there is none, or if it does not admit the session.
    organization: Option<SessionOrganization>,
    /// All permissions of the user in that organization, also if they are too long for the token.
    #[schema(value_type = Vec<String>, example = json!(["content:read"]))]
    permissions: Vec<Permission>,
    /// New access token with the present claims.
    #[schema(example = "eyJhbGciOiJFUzI1NiIs…")]
    access_token: String,
    /// Expiry time of the access token.
    expires_at: Timestamp,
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

impl From<Organization> for SessionOrganization {
    fn from(Organization { id, name, slug, .. }: Organization) -> Self {
        Self { id: id.to_string(), name, slug }
    }
}

impl Output for CheckedSession {
    fn respond(self) -> Result<Response, Error> {
        let Self(user, PresentRights { organization, access_token }) = self;
        let organization = organization.map(SessionOrganization::from);
        let session = CurrentSession { user: user.profile(), organization, access_token };
        envelope(StatusCode::OK, None, Some(session))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        Data::<CurrentSession<'static>>::describe(schemas)
    }
}

impl Output for SessionWithRights {
    fn respond(self) -> Result<Response, Error> {
        let Self(user, rights) = self;
        let check = SessionCheck {
            user: user.profile(),
            organization: rights.organization.map(SessionOrganization::from),
            permissions: rights.permissions,
            access_token: rights.access_token,
            expires_at: rights.expires,
        };
        envelope(StatusCode::OK, None, Some(check))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        Data::<SessionCheck<'static>>::describe(schemas)
    }
}
