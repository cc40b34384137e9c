//! Hosted page of the link that starts an impersonation.

use http::StatusCode;
use janua_base::secret::{Purpose, Secret};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Form};
use janua_http::response::output::Raw;
use janua_identity::sessions::impersonation::{Impersonations, PAGE};
use janua_state::identity::sessions::OrganizationChoice;

use crate::hosted_flow::{HostedFlow, parameter};
use crate::mailed::{Confirm, TokenForm, token_parameter};
use crate::page::Page;
use crate::texts::fill;

/// The endpoints of the page.
pub fn endpoints() -> Vec<Endpoint> {
    vec![
        get(PAGE, Access::Public, Limit::Free, show),
        post(PAGE, Access::Public, Limit::Authentication, start),
    ]
}

/// Invariant: the page ignores all parameters of the flow except the language. The stored link decides where
/// the login code goes, so an added `redirect_uri` cannot send the impersonation to another application.
async fn page_of(call: &Call, token: &Secret) -> Result<Page, Error> {
    let flow = HostedFlow { language: parameter(&call.query, "lang"), ..HostedFlow::default() };
    let mut page =
        Page::of_secret(call, PAGE, token, Purpose::ImpersonationLink, &flow.query()).await?;
    page.frame.own_parameters = token_parameter(token.expose());
    Ok(page)
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let token = Secret::given(&parameter(&call.query, "token").unwrap_or_default());
    let mut page = page_of(&call, &token).await?;
    let (profile, redirect) = Impersonations::of(&page.owner).open(&token).await?;
    page.frame.flow.redirect = redirect;
    let t = &page.frame.t;
    let confirm = Confirm {
        page: &page.frame,
        title: fill(&t.impersonation_title, "user", profile.login_name()),
        lead: &t.impersonation_lead,
        action: PAGE,
        submit: &t.impersonation_start,
        again: PAGE,
        token: token.expose(),
        is_usable: true,
    };
    page.show(StatusCode::OK, &confirm)
}

async fn start(call: Call, Form(form): Form<TokenForm>) -> Result<Raw, Error> {
    let token = Secret::given(&form.token);
    let mut page = page_of(&call, &token).await?.with_form(&call, &form.form_token)?;
    let (cookie, redirect) =
        Impersonations::of(&page.owner).start(&page.login_context(&call), &token).await?;
    page.frame.flow.redirect = redirect;
    let response = match &page.frame.flow.redirect {
        Some(url) => {
            let session = (cookie.user, cookie.session, Some(cookie.hash));
            page.leave_with_code(&call, url, session, OrganizationChoice::Inherited, None).await?.0
        }
        None => page.go_to("/ui/account")?,
    };
    Ok(page.keep_session(&call, response, &cookie))
}
