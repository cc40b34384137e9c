//! The way back from the account pages to an application for Keycloak, by `referrer` and `referrer_uri`.

use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::response::output::Raw;
use janua_openid_actors::{Callback, OAuthError, ResponseMode};
use janua_pages::hosted_flow::parameter;

use super::departure::{self, Departure};
use super::first_page;
use crate::parameters::check_length;
use crate::protocol;

const ACCOUNT: &str = "/ui/account";

/// Redirects to the account page. Its link "Back to app" leads to `referrer_uri`, or else to the client's `homeUrl`.
pub(crate) async fn open_account(call: &Call) -> Result<Raw, Error> {
    let mut page = first_page(call, &call.query).await?;
    if let Some(back) = way_back(call).await? {
        let flow = &mut page.frame.flow;
        flow.pending = Some(protocol::provider(call)?.encrypt_pending(&back, "")?);
        // A visitor who signs in first still arrives at the account page.
        (flow.return_to, flow.return_page) = (Some(departure::PATH.into()), Some(ACCOUNT.into()));
    }
    page.go_to(ACCOUNT).map(Raw)
}

/// Invariant: the link leads only to a valid redirect URI or the home page of a client that is not
/// self-registered. Anybody can write `referrer_uri`, and could otherwise put a link to a phishing site on
/// the account page.
async fn way_back(call: &Call) -> Result<Option<Departure>, Error> {
    let provider = protocol::provider(call)?;
    let Some(id) = parameter(&call.query, "referrer").filter(|id| !id.contains("://")) else {
        return Ok(None);
    };
    let client = match provider.client(&id).await {
        Ok(client) if !client.is_self_registered() => client,
        Ok(_) | Err(OAuthError::Rejected(..)) => return Ok(None),
        Err(OAuthError::Request(error)) => return Err(error.into()),
    };
    let link = |redirect_uri| Callback { redirect_uri, state: None, mode: ResponseMode::Query };
    // keycloak-js sends the URL of its page, also with a fragment.
    let page = parameter(&call.query, "referrer_uri")
        .and_then(|uri| uri.split('#').next().map(str::to_owned))
        .filter(|uri| check_length("redirect_uri", uri).is_ok())
        .map(link)
        .filter(|page| provider.check_callback(&client, page).is_ok());
    let target = page.or_else(|| client.settings.home_url.clone().map(link));
    Ok(target.map(|target| Departure::new(&client, &target)))
}
