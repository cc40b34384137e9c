//! The link that `janua serve --dev` prints. It opens the console signed in, until the program ends.

use janua_base::secret::SecretHash;
use janua_console_actors::Console;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, get};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Raw;
use janua_pages::hosted_flow::parameter;
use janua_pages::page::see_other;

use crate::ConsoleProtocol;
use crate::page::{Page, login_context};

/// Path of the link. Its query has the parameter `token`.
pub const PATH: &str = "/console/dev-server";

/// Returns the endpoint of the link. Only a development server serves it.
pub fn capability() -> Capability {
    let endpoint = get(PATH, Access::Service, Limit::Authentication, sign_in)
        .describes("Console: sign in with the link of a development server")
        .with_protocol(&ConsoleProtocol);
    Capability::new(vec![endpoint]).undocumented()
}

async fn sign_in(call: Call, _: Empty) -> Result<Raw, Error> {
    let page = Page::of(&call);
    let token = SecretHash::of(&parameter(&call.query, "token").unwrap_or_default());
    if call.app.settings.dev_server_token != Some(token) {
        // That page explains where the present link is.
        return Ok(Raw(see_other(&page.to("sign-in"))?));
    }
    let console = Console::of(call.app.runtime()?).await?;
    page.enter(&call, console.start_dev_server_session(&login_context(&call)).await?)
}
