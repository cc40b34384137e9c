//! Hosted page with new backup codes. The server stores only their hashes, so the browser keeps them for some minutes.

use askama::Template;
use http::StatusCode;
use janua_base::ids::UserId;
use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::{Raw, Response};

use crate::form::kept::{KeptSecrets, SHOWN_FOR};
use crate::frame::Frame;
use crate::hosted_flow::parameter;
use crate::page::Page;
use crate::steps::Pending;

const PATH: &str = "/ui/backup-codes";

/// The endpoint of the page. A login with further steps has no session yet.
pub fn endpoints() -> Vec<Endpoint> {
    vec![get(PATH, Access::Public, Limit::Api, show)]
}

/// The event that has produced the codes. It decides where the visitor continues.
#[derive(Clone, Copy)]
pub(crate) enum Occasion {
    /// A change on the account pages.
    Change,
    /// A step of a login.
    Login,
    /// A step of a login that has removed the password.
    LoginWithoutPassword,
}

#[derive(Template)]
#[template(path = "backup_codes.html")]
struct BackupCodes<'a> {
    page: &'a Frame,
    /// Empty if the browser no longer has them.
    codes: Vec<&'a str>,
    /// Address of the next page; `None` if the flow continues as after a login.
    next: Option<String>,
}

/// Redirects to the page, and stores the new codes of a user in the browser.
pub(crate) fn reveal(
    page: &Page,
    kept: KeptSecrets<'_>,
    user: UserId,
    codes: &[Secret],
    occasion: Occasion,
) -> Result<Response, Error> {
    let parameter = match occasion {
        Occasion::Change => "",
        Occasion::Login => "after=login",
        Occasion::LoginWithoutPassword => "after=removal",
    };
    let codes = Vec::from_iter(codes.iter().map(Secret::expose)).join(" ");
    let Raw(response) =
        kept.with(&name(user), &codes, SHOWN_FOR).send(page.go_to_with(PATH, parameter)?)?;
    Ok(response)
}

fn name(user: UserId) -> String {
    format!("backup codes of {user}")
}

async fn show(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call, PATH).await?;
    let flow = &page.frame.flow;
    let after = parameter(&call.query, "after");
    let login = if after.is_some() { Pending::of(&page, &call).await? } else { None };
    let (user, next) = match (login, page.session(&call).await?) {
        (Some(login), _) => (login.user(), Some(flow.to(login.page()))),
        (None, Some(caller)) => {
            let next = match after.as_deref() {
                None => Some(flow.next_page()),
                Some("removal") => Some(flow.with(crate::password::PATH, "removed=1")),
                Some(_) => None,
            };
            (caller.user(), next)
        }
        (None, None) => return page.go_to(crate::sign_in::PATH).map(Raw),
    };
    let kept = KeptSecrets::of(&call).get(&name(user));
    let codes = kept.iter().flat_map(|codes| codes.expose().split(' ')).collect();
    page.show(StatusCode::OK, &BackupCodes { page: &page.frame, codes, next })
}
