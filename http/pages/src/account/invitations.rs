//! The invitations of the user, on the account page.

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
pub(super) struct InvitationList {
    pub(super) rows: Vec<ReceivedInvitation>,
    /// Address of the next page.
    pub(super) next: Option<String>,
}

/// Reads the requested page.
pub(super) async fn list(page: &Page, call: &Call) -> Result<InvitationList, Error> {
    let caller = call.session()?;
    let cursor = parameter(&call.query, "invitations").and_then(|cursor| cursor.parse().ok());
    let request = PageRequest { cursor, offset: 0, limit: LIMIT };
    let found = Invitations::of(&caller.tenant).list_received(caller, request).await?;
    let next =
        found.next.map(|cursor| page.frame.flow.with(PATH, &format!("invitations={cursor}")));
    Ok(InvitationList { rows: found.items, next })
}

/// Accepts an invitation, or shows the page with the reason for a rejection.
pub(super) async fn accept(mut page: Page, call: &Call, form: &AccountForm) -> Result<Raw, Error> {
    let caller = call.session()?;
    let organization = form.organization.parse().map_err(|_| Error::not_found())?;
    let id = form.invitation.parse().map_err(|_| Error::not_found())?;
    let context = call.context();
    let error = match Invitations::of(&caller.tenant)
        .accept_listed(&context, caller, organization, id)
        .await
    {
        Ok(()) => {
            page.choose(organization);
            return page.go_to_with(PATH, "done=joined").map(Raw);
        }
        Err(error) => Error::from(error),
    };
    let text = match error.code() {
        Code::ResourceNotFound => Some(page.frame.t.invitation_ended_title.clone()),
        _ => form_errors::text(&error, &page.frame),
    };
    let Some(text) = text else { return Err(error) };
    page.frame.form_errors = FormErrors::general(text);
    render(&page, call, error.code().status()).await
}
