//! The internal endpoints that check and end a session.
//!
//! Decision: a check calls an internal endpoint, which no socket reaches, instead of reading the local state.
//! That state may lag and still contain a revoked session. The endpoint has the guarantees of every other
//! read: the leader's lease, a confirmed replica, or one hop to the leader.

use std::sync::Arc;

use janua_actors::tokens::organization_of;
use janua_http::call::Call;
use janua_http::caller::access_token;
use janua_http::capability::Capability;
use janua_http::checks::ParsedBody;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::Empty;
use janua_http::response::output::{self, Raw};
use janua_http::types::resources::SessionOverview;
use janua_identity::organizations::{Organizations, Standing};
use janua_identity::sessions::Sessions;
use janua_pages::PageProtocol;
use janua_pages::account::sign_out;
use serde::{Deserialize, Serialize};
use url::form_urlencoded;

use super::SessionOrganization;

pub(super) const CHECK_PATH: &str = "/session-check";
pub(super) const GROUPS_PATH: &str = "/session-groups";
pub(super) const OVERVIEW_PATH: &str = "/session-overview";
pub(super) const END_PATH: &str = "/session-end";

/// A valid session.
///
/// Invariant: a released field keeps its name. During a rolling upgrade, nodes of two releases exchange this
/// reply, and a renamed field would make their session checks fail.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CheckReply {
    pub id: String,
    pub user_id: String,
    pub email: Option<String>,
    pub username: Option<String>,
    pub email_verified: bool,
    pub restricted_to: Option<String>,
    pub actor: Option<String>,
    pub first_name: Option<String>,
    pub last_name: Option<String>,
    /// URL of the uploaded picture.
    pub avatar: Option<String>,
    pub rights: Rights,
    /// True for an access token, and false for the cookie.
    pub is_token: bool,
    /// The claim `client_id` of the token.
    pub client_id: Option<String>,
}

/// The result of a check of groups. The fields are those of [`janua_actors::session::GroupCheck`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct GroupsReply {
    pub held: Vec<String>,
    pub unknown: Vec<String>,
}

/// The rights of a session in its organization, or the reason why it has none. The variants are those of [`Standing`].
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Rights {
    Member {
        organization: SessionOrganization,
        roles: Vec<String>,
        permissions: Vec<String>,
        features: Vec<String>,
    },
    Rejected {
        organization: String,
        code: String,
        message: String,
    },
    Unselected,
    Excluded,
    LoginRejected,
}

impl CheckReply {
    /// True if the session has a permission in its organization.
    pub fn has(&self, permission: &str) -> bool {
        matches!(&self.rights, Rights::Member { permissions, .. } if permissions.iter().any(|it| it == permission))
    }

    /// True if the session's organization has a feature.
    pub fn has_feature(&self, feature: &str) -> bool {
        matches!(&self.rights, Rights::Member { features, .. } if features.iter().any(|it| it == feature))
    }
}

impl From<Standing> for Rights {
    fn from(standing: Standing) -> Self {
        match standing {
            Standing::Member(organization, membership) => Self::Member {
                features: organization.features.names(),
                organization: SessionOrganization {
                    id: organization.id.to_string(),
                    name: organization.name,
                    slug: organization.slug,
                },
                roles: membership.roles.into_iter().map(|role| role.name()).collect(),
                permissions: membership.permissions.iter().map(ToString::to_string).collect(),
            },
            Standing::Rejected(organization, rule) => {
                let code = Code::from(&rule);
                let message = code.message().into();
                let code = code.as_str().into();
                Self::Rejected { organization: organization.to_string(), code, message }
            }
            Standing::Unselected => Self::Unselected,
            Standing::Excluded => Self::Excluded,
            Standing::LoginRejected => Self::LoginRejected,
        }
    }
}

/// Returns the endpoints. Every node has them, because any node may lead the tenant.
pub(crate) fn capability() -> Capability {
    let of_session = |endpoint: Endpoint| {
        endpoint.internal().with_protocol(&PageProtocol).token_check().allows_restricted_session()
    };
    Capability::new(vec![
        of_session(get(CHECK_PATH, Access::Session, Limit::Free, check)),
        of_session(get(GROUPS_PATH, Access::Session, Limit::Free, check_groups)),
        // A user can raise its cost by joining organizations, so it has a limit.
        of_session(get(OVERVIEW_PATH, Access::Session, Limit::Api, overview)),
        post(END_PATH, Access::Public, Limit::Free, end).internal().with_impersonation(true),
    ])
}

async fn check(call: Call, _: Empty) -> Result<Raw, Error> {
    let caller = call.session()?;
    let named = access_token(&call.headers).and_then(organization_of);
    let standing =
        Organizations::of(&caller.tenant).standing(&call.context(), caller, named).await?;
    let profile = &caller.active.user.profile;
    let reply = CheckReply {
        id: caller.session().to_string(),
        user_id: caller.user().to_string(),
        email: profile.email.clone(),
        username: profile.username.clone(),
        email_verified: profile.email_verified,
        restricted_to: caller.active.restriction.map(|organization| organization.to_string()),
        actor: caller.active.session.impersonator.clone(),
        first_name: profile.first_name.clone(),
        last_name: profile.last_name.clone(),
        avatar: caller.tenant.uploaded_picture_url(profile.avatar.as_deref()),
        rights: standing.into(),
        is_token: caller.token_expires.is_some(),
        client_id: caller.client_id().map(String::from),
    };
    respond_with_value(reply)
}

/// Checks the groups whose names are the values of the query.
async fn check_groups(call: Call, _: Empty) -> Result<Raw, Error> {
    let names = form_urlencoded::parse(call.query.as_bytes()).map(|(_, name)| name.into_owned());
    let names: Vec<_> = names.collect();
    let check = call.session()?.check_groups(&names).await?;
    respond_with_value(GroupsReply { held: check.held, unknown: check.unknown })
}

async fn overview(call: Call, _: Empty) -> Result<Raw, Error> {
    let caller = call.session()?;
    let overview = Organizations::of(&caller.tenant).overview(caller).await?;
    Ok(Raw(output::json(&SessionOverview::of(&caller.tenant, overview))?))
}

/// Returns a response that a caller on this node need not parse.
fn respond_with_value(reply: impl Serialize + Send + Sync + 'static) -> Result<Raw, Error> {
    let mut response = output::json(&reply)?;
    response.extensions_mut().insert(ParsedBody(Arc::new(reply)));
    Ok(Raw(response))
}

/// Ends the session of the token or the cookie, and returns the id of the tenant.
async fn end(call: Call, _: Empty) -> Result<Raw, Error> {
    let tenant = call.tenant()?;
    match call.authenticate().await? {
        Some(caller) => Sessions::of(tenant).log_out_caller(&call.context(), &caller).await?,
        None => sign_out(&call, tenant).await?,
    }
    Ok(Raw(output::json(&tenant.id().as_str())?))
}
