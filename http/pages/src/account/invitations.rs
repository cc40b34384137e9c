//! The invitations of the user, on the account page and in the step for a first organization.

use janua_base::ids::OrganizationId;
use janua_http::call::Call;
use janua_http::error::{Code, Error};
use janua_identity::organizations::{Invitations, ReceivedInvitation};
use janua_state::frame::pagination::PageRequest;

use crate::form_errors::{above_form, explained};
use crate::hosted_flow::parameter;
use crate::page::Page;

/// Maximum number of invitations on a page. Anybody can send them, and they must not displace the rest of the page.
const LIMIT: usize = 10;

/// One page of invitations.
pub(crate) struct InvitationList {
    pub(crate) rows: Vec<ReceivedInvitation>,
    /// Address of the next page.
    pub(crate) next: Option<String>,
}

/// Reads the requested invitations for the page at `path`.
pub(crate) async fn list(page: &Page, call: &Call, path: &str) -> Result<InvitationList, Error> {
    let caller = call.session()?;
    let cursor = parameter(&call.query, "invitations").and_then(|cursor| cursor.parse().ok());
    let request = PageRequest { cursor, offset: 0, limit: LIMIT };
    let found = Invitations::of(&caller.tenant).list_received(caller, request).await?;
    let next =
        found.next.map(|cursor| page.frame.flow.with(path, &format!("invitations={cursor}")));
    Ok(InvitationList { rows: found.items, next })
}

/// Accepts the invitation with the ids of a form.
pub(crate) async fn join(
    page: &Page,
    call: &Call,
    organization: &str,
    id: &str,
) -> Result<OrganizationId, Error> {
    let caller = call.session()?;
    let context = call.context();
    let organization = organization.parse().map_err(|_| Error::not_found())?;
    let id = id.parse().map_err(|_| Error::not_found())?;
    let invitations = Invitations::of(&caller.tenant);
    match invitations.accept_listed(&context, caller, organization, id).await.map_err(Error::from) {
        Ok(_) => Ok(organization),
        Err(error) if error.code() == Code::ResourceNotFound => {
            Err(explained(error, "", &page.frame.t.invitation_ended_title))
        }
        Err(error) => Err(above_form(&page.frame, error)),
    }
}
