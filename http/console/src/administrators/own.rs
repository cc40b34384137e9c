//! The account of the current administrator, with its passkeys and sessions.

use janua_actors::runtime::SessionCaller;
use janua_console_actors::Console;
use janua_http::call::Call;
use janua_http::caller::ConsoleCookie;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get};
use janua_http::error::{Code, Error};
use janua_http::request::input::Empty;
use janua_http::response::output::{Data, Done, WithCookies};
use janua_http::types::resources::{OwnSessions, Passkey, PasskeyList, Session};
use janua_identity::passkeys::Passkeys;
use janua_identity::sessions::Sessions;

use super::types::Administrator;

const OWN: Access = Access::Administrator;

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/admin/me", OWN, Limit::Api, show).describes("Get the current administrator"),
        delete("/admin/me/session", OWN, Limit::Revocation, log_out)
            .describes("End the current session of the console")
            .with_recent_login(false),
        get("/admin/me/sessions", OWN, Limit::Api, sessions)
            .describes("List the sessions of the current administrator"),
        delete("/admin/me/sessions/{sessionId}", OWN, Limit::Revocation, revoke_session)
            .describes("Revoke a session of the current administrator"),
        get("/admin/me/passkeys", OWN, Limit::Api, passkeys)
            .describes("List the passkeys of the current administrator"),
        delete("/admin/me/passkeys/{credentialId}", OWN, Limit::Api, remove_passkey)
            .describes("Remove a passkey of the current administrator")
            .errors(&[Code::LastLoginMethod]),
    ]
}

async fn show(call: Call, _: Empty) -> Result<Data<Administrator>, Error> {
    let console = Console::of(call.app.runtime()?).await?;
    let mut me = Administrator::from(console.account(call.administrator()?.id).await?);
    me.dev_server = call.app.settings.dev_server_token.map(|_| true);
    Ok(Data(me))
}

async fn log_out(call: Call, _: Empty) -> Result<WithCookies<Done>, Error> {
    let user = user(&call).await?;
    Sessions::of(&user.tenant).log_out_caller(&call.context(), &user).await?;
    let cleared = ConsoleCookie::Session.set(&call.app, "", 0);
    Ok(WithCookies(Done("Logged out successfully"), cleared.into_iter().collect()))
}

async fn sessions(call: Call, _: Empty) -> Result<Data<OwnSessions>, Error> {
    let caller = call.administrator()?;
    let sessions = Console::of(call.app.runtime()?).await?.sessions(caller).await?.into_iter();
    let sessions = sessions.map(|session| Session::of(&call, session, Some(caller.session)));
    Ok(Data(OwnSessions { sessions: sessions.collect::<Result<_, _>>()? }))
}

async fn revoke_session(call: Call, _: Empty) -> Result<Done, Error> {
    let user = user(&call).await?;
    Sessions::of(&user.tenant).revoke(&call.context(), &user, call.parameter("sessionId")?).await?;
    Ok(Done("Session revoked successfully"))
}

async fn passkeys(call: Call, _: Empty) -> Result<Data<PasskeyList>, Error> {
    let user = user(&call).await?;
    let passkeys = Passkeys::of(&user.tenant).list(&user).await?;
    Ok(Data(PasskeyList { passkeys: passkeys.into_iter().map(Passkey::from).collect() }))
}

async fn remove_passkey(call: Call, _: Empty) -> Result<Done, Error> {
    let caller = call.administrator()?;
    let id = call.parameter("credentialId")?;
    Console::of(call.app.runtime()?).await?.remove_passkey(&call.context(), caller, id).await?;
    Ok(Done("Passkey removed successfully"))
}

pub(crate) async fn user(call: &Call) -> Result<SessionCaller, Error> {
    Ok(Console::of(call.app.runtime()?).await?.user(call.administrator()?).await?)
}
