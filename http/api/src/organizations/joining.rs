//! Joining an organization by the domain of a verified address.

use janua_base::ids::OrganizationId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::Empty;
use janua_http::response::output::Data;
use janua_identity::organizations::Organizations;
use janua_identity::single_sign_on::Domains;
use janua_state::identity::single_sign_on::JoinByDomain;
use serde::Serialize;
use utoipa::ToSchema;

use super::{CreatedOrganization, organization_of};

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/users/me/joinable-organizations", Access::Session, Limit::Api, list).describes(
            "List the organizations that the current user may join by the domain of their address",
        ),
        post("/organizations/{orgId}/join", Access::Session, Limit::Api, join)
            .describes("Join an organization by the domain of the current user's verified address")
            .errors(&[
                Code::OrganizationNotFound,
                Code::MemberAlreadyExists,
                Code::MemberLimitReached,
                Code::EmailDomainNotAllowed,
                Code::SsoRequired,
            ]),
    ]
}

/// The organizations that a user may join.
#[derive(Serialize, ToSchema)]
pub struct JoinableOrganizations {
    /// At most one organization, because a verified domain belongs to one.
    organizations: Vec<JoinableOrganization>,
}

/// An organization that a user may join.
#[derive(Serialize, ToSchema)]
pub struct JoinableOrganization {
    /// Unique id of the organization.
    #[schema(value_type = String, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: OrganizationId,
    /// Display name of the organization.
    #[schema(example = "Acme")]
    name: String,
    /// URL of the organization's logo; `null` if none is set.
    #[schema(example = "https://example.com/logo.png")]
    logo: Option<String>,
}

async fn list(call: Call, _: Empty) -> Result<Data<JoinableOrganizations>, Error> {
    let caller = call.session()?;
    let found = Domains::of(&caller.tenant).joinable(caller).await?;
    let shown = found.map(|organization| JoinableOrganization {
        id: organization.id,
        name: organization.name,
        logo: caller.tenant.picture_url(organization.logo),
    });
    Ok(Data(JoinableOrganizations { organizations: shown.into_iter().collect() }))
}

async fn join(call: Call, _: Empty) -> Result<Data<CreatedOrganization>, Error> {
    let joined = call.propose(JoinByDomain { organization: organization_of(&call)? }).await?;
    let info = Organizations::of(call.tenant()?).get(joined.organization.id).await?;
    Ok(Data(CreatedOrganization::new(info.organization, info.seats_used, Some(joined.member.role))))
}
