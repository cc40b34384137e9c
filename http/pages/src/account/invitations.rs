//! The invitations of the user, on the account page and in the step for a first organization.

use http::StatusCode;
use janua_base::ids::OrganizationId;
use janua_http::call::Call;
use janua_http::error::{Code, Error};
use janua_http::response::output::Raw;
use janua_identity::organizations::{Invitations, ReceivedInvitation};
use janua_state::frame::pagination::PageRequest;

use super::{AccountForm, PATH, render};
use crate::form_errors::{self, FormErrors};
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

/// Accepts an invitation, or shows the page with the reason for a rejection.
pub(super) async fn accept(mut page: Page, call: &Call, form: &AccountForm) -> Result<Raw, Error> {
    match join(call, &form.organization, &form.invitation).await {
        Ok(organization) => {
            page.choose(organization);
            page.go_to_with(PATH, "done=joined").map(Raw)
        }
        Err(error) => {
            let status = add_error(&mut page, error)?;
            render(&page, call, status).await
        }
    }
}

/// Accepts the invitation with the ids of a form.
pub(crate) async fn join(
    call: &Call,
    organization: &str,
    id: &str,
) -> Result<OrganizationId, Error> {
    let caller = call.session()?;
    let context = call.context();
    let organization = organization.parse().map_err(|_| Error::not_found())?;
    let id = id.parse().map_err(|_| Error::not_found())?;
    Invitations::of(&caller.tenant).accept_listed(&context, caller, organization, id).await?;
    Ok(organization)
}

/// Adds the reason for a rejection to the page.
pub(crate) fn add_error(page: &mut Page, error: Error) -> Result<StatusCode, Error> {
    let text = match error.code() {
        Code::ResourceNotFound => Some(page.frame.t.invitation_ended_title.clone()),
        _ => form_errors::text(&error, &page.frame),
    };
    let Some(text) = text else { return Err(error) };
    page.frame.form_errors = FormErrors::general(text);
    Ok(error.code().status())
}
