//! The offer to join an organization by the domain of the visitor's address.

use janua_base::ids::OrganizationId;
use janua_http::call::Call;
use janua_http::error::{Code, Error};
use janua_identity::single_sign_on::Domains;
use janua_state::identity::single_sign_on::JoinByDomain;

use super::organization_id;
use crate::form_errors::{above_form, explained};
use crate::page::Page;
use crate::texts::fill;

/// An organization that the visitor may join.
pub(crate) struct Offer {
    pub id: OrganizationId,
    pub name: String,
    pub logo: Option<String>,
    /// Text of the button.
    pub label: String,
}

/// Finds the offer for the visitor. There is none if `ssoRequired` would reject the session.
pub(crate) async fn find(page: &Page, call: &Call) -> Result<Option<Offer>, Error> {
    let caller = call.session()?;
    let found = Domains::of(&page.owner).joinable(caller).await?;
    if found.is_some() && !Domains::of(&page.owner).accepts_login(caller).await? {
        return Ok(None);
    }
    Ok(found.map(|organization| Offer {
        id: organization.id,
        label: fill(&page.frame.t.organization_join, "name", &organization.name),
        name: organization.name,
        logo: organization.logo,
    }))
}

/// Joins the organization with the id of a form. A second click has the result of the first.
pub(crate) async fn join(page: &Page, call: &Call, id: &str) -> Result<OrganizationId, Error> {
    let organization = organization_id(id)?;
    let Err(error) = call.propose(JoinByDomain { organization }).await else {
        return Ok(organization);
    };
    match error.code() {
        Code::MemberAlreadyExists => Ok(organization),
        Code::OrganizationNotFound | Code::InsufficientPermissions => {
            Err(explained(error, "", &page.frame.t.organization_join_refused))
        }
        _ => Err(above_form(&page.frame, error)),
    }
}
