//! The responses to the checks of an application's session. Like `CurrentUser`, they are serialized in this crate for speed.

use http::StatusCode;
use janua_actors::session::{GroupCheck, Overview, PresentRights, SessionRights};
use janua_actors::tenant::TenantRef;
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
pub struct CheckedSession {
    pub user: CurrentUser,
    pub rights: PresentRights,
    pub overview: Option<SessionOverview>,
}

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
    /// The data of the organization switcher. Absent unless the request has asked for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    overview: Option<SessionOverview>,
}

/// 200 with the user and all rights of a session in one organization.
pub struct SessionWithRights {
    pub user: CurrentUser,
    pub rights: SessionRights,
    pub groups: GroupCheck,
    pub overview: Option<SessionOverview>,
}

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
    /// Those of the requested groups that the user has or inherits. An unverified user and a restricted session have none.
    #[schema(example = json!(["staff"]))]
    groups: Vec<String>,
    /// The requested names that no group of the tenant has.
    #[schema(example = json!([]))]
    unknown_groups: Vec<String>,
    /// New access token with the present claims.
    #[schema(example = "eyJhbGciOiJFUzI1NiIs…")]
    access_token: String,
    /// Expiry time of the access token.
    expires_at: Timestamp,
    /// The data of the organization switcher. Absent unless the request has asked for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    overview: Option<SessionOverview>,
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
    /// Features of the organization's plan.
    #[schema(example = json!(["sso", "app:reports"]))]
    features: Vec<String>,
}

/// The organizations of a session's user, and the ways to a further one.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SessionOverview {
    /// All organizations of the user. A restricted session sees only its own.
    organizations: Vec<OverviewOrganization>,
    /// Number of open invitations to the user; 0 for an unverified email address and for a restricted session.
    #[schema(example = 0)]
    invitation_count: u32,
    /// True if the session may create an organization.
    can_create_organization: bool,
}

/// An organization as the switcher shows it.
#[derive(Serialize, ToSchema)]
struct OverviewOrganization {
    /// Unique id of the organization.
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Display name of the organization.
    #[schema(example = "Acme")]
    name: String,
    /// Name of the organization in URLs.
    #[schema(example = "acme")]
    slug: String,
    /// URL of the organization's logo if it is an upload, and otherwise `null`.
    #[schema(example = "https://id.example.com/tenants/default/pictures/…")]
    logo: Option<String>,
}

impl SessionOverview {
    /// Converts an overview.
    ///
    /// Decision: only an uploaded logo is returned. An owner could otherwise set a URL on their own server,
    /// and log the IP address of everybody who views the application's pages.
    pub fn of(tenant: &TenantRef, overview: Overview) -> Self {
        let shown = |Organization { id, name, slug, logo, .. }: Organization| {
            let logo = tenant.uploaded_picture_url(logo.as_deref());
            OverviewOrganization { id: id.to_string(), name, slug, logo }
        };
        Self {
            organizations: overview.organizations.into_iter().map(shown).collect(),
            invitation_count: overview.invitation_count,
            can_create_organization: overview.can_create_organization,
        }
    }
}

impl From<Organization> for SessionOrganization {
    fn from(Organization { id, name, slug, features, .. }: Organization) -> Self {
        Self { id: id.to_string(), name, slug, features: features.names() }
    }
}

impl Output for CheckedSession {
    fn respond(self) -> Result<Response, Error> {
        let Self { user, rights: PresentRights { organization, access_token }, overview } = self;
        let organization = organization.map(SessionOrganization::from);
        let session = CurrentSession { user: user.profile(), organization, access_token, overview };
        envelope(StatusCode::OK, None, Some(session))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        Data::<CurrentSession<'static>>::describe(schemas)
    }
}

impl Output for SessionWithRights {
    fn respond(self) -> Result<Response, Error> {
        let Self { user, rights, groups, overview } = self;
        let check = SessionCheck {
            user: user.profile(),
            organization: rights.organization.map(SessionOrganization::from),
            permissions: rights.permissions,
            groups: groups.held,
            unknown_groups: groups.unknown,
            access_token: rights.access_token,
            expires_at: rights.expires,
            overview,
        };
        envelope(StatusCode::OK, None, Some(check))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        Data::<SessionCheck<'static>>::describe(schemas)
    }
}
