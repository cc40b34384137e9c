//! Administrators of the console: their accounts, roles and setup links.

mod audit;
mod confirmation;
pub(crate) mod own;
mod types;

use janua_console_actors::{Console, Invitation};
use janua_console_state::Update;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Json};
use janua_http::response::output::{Created, Data, DoneWith};
use janua_http::types::fields::FieldValue;
use janua_http::types::pagination::{Filtered, ListId};
use janua_identity::failures::Failures;
use janua_state::frame::administrator::Role;

use self::types::{
    Administrator, AdministratorFilter, AdministratorLink, Administrators,
    InviteAdministratorRequest, InvitedAdministrator, RemovedAdministrator,
    UpdateAdministratorRequest, parse_grants,
};

/// An `admin` manages the grants of its tenants.
const MANAGE: Access = Access::OperatorOr(Role::Admin);

const ID: &str = "administratorId";

/// The endpoints for administrators.
pub fn capability() -> Capability {
    let own = own::endpoints().into_iter().chain(confirmation::endpoints());
    let endpoints = own.chain(endpoints()).chain([audit::endpoint()]).collect();
    Capability::new(endpoints).with_path_example(ID, "adm_01jhmz5ajs9p9tbgc0n4d5x9xq")
}

fn endpoints() -> Vec<Endpoint> {
    let one = "/admin/administrators/{administratorId}";
    vec![
        get("/admin/administrators", MANAGE, Limit::Api, list).describes("List the administrators"),
        post("/admin/administrators", MANAGE, Limit::Api, invite)
            .describes("Invite an administrator, or add roles to the account of an address")
            .errors(&[Code::MailNotConfigured]),
        post("/admin/administrators/{administratorId}/invitation", MANAGE, Limit::Api, resend)
            .describes("Send an open invitation again, with a new link")
            .errors(&[Code::MailNotConfigured]),
        patch(one, MANAGE, Limit::Api, update)
            .describes("Change the name or the roles of an administrator")
            .errors(&[Code::LastOwner, Code::PreconditionFailed]),
        delete(one, MANAGE, Limit::Api, remove)
            .describes("Remove the roles of an administrator, and with the last one the account")
            .errors(&[Code::LastOwner]),
        post("/admin/administrators/{administratorId}/link", Access::Operator, Limit::Api, link)
            .describes("Create a link that replaces the login methods of an administrator"),
    ]
}

async fn list(
    call: Call,
    Filtered(filter, page): Filtered<AdministratorFilter>,
) -> Result<Data<Administrators>, Error> {
    let list = ListId::new(&call, "administrators", &filter.email);
    let console = Console::of(call.app.runtime()?).await?;
    let found =
        console.accounts(&call.context(), filter.email.value()?, list.request(page)?).await?;
    let (accounts, page) = list.split_with(found, |account| account);
    let mut administrators = Vec::new();
    for account in accounts {
        let mut last_mail = None;
        if !account.is_active {
            last_mail = Failures::of(console.tenant()).last_mail(&account.email).await?;
        }
        let mut administrator = Administrator::from(account);
        administrator.last_mail = last_mail.map(Into::into);
        administrators.push(administrator);
    }
    Ok(Data(Administrators { administrators, page }))
}

async fn invite(
    call: Call,
    Json(body): Json<InviteAdministratorRequest>,
) -> Result<Created<InvitedAdministrator>, Error> {
    let email = body.email.value()?;
    let local_part = || email.as_str().split('@').next().unwrap_or_default().to_owned();
    let name = body.name.value()?.unwrap_or_else(local_part);
    let runtime = call.app.runtime()?;
    let grants = parse_grants(runtime, &body.grants).await?;
    let keeps_roles = body.keep_roles.unwrap_or_default();
    let invitation = Invitation { email, name, grants, keeps_roles };
    Ok(Created(Console::of(runtime).await?.invite(&call.context(), invitation).await?.into()))
}

async fn resend(call: Call, _: Empty) -> Result<Data<InvitedAdministrator>, Error> {
    let console = Console::of(call.app.runtime()?).await?;
    Ok(Data(console.resend_invitation(&call.context(), call.parameter(ID)?).await?.into()))
}

async fn update(
    call: Call,
    Json(body): Json<UpdateAdministratorRequest>,
) -> Result<Data<Administrator>, Error> {
    let grants = match &body.grants {
        Some(sent) => Some(parse_grants(call.app.runtime()?, sent).await?),
        None => None,
    };
    let id = call.parameter(ID)?;
    let update = Update { id, name: body.name.value()?, grants };
    let console = Console::of(call.app.runtime()?).await?;
    let context = call.context();
    let current =
        async { Ok(Administrator::from(console.managed_account(&context, id).await?).etag) };
    let _permit = call.require_version(console.tenant(), id.to_string(), current).await?;
    Ok(Data(console.update(&context, update).await?.into()))
}

async fn remove(call: Call, _: Empty) -> Result<DoneWith<RemovedAdministrator>, Error> {
    let console = Console::of(call.app.runtime()?).await?;
    let remaining = console.remove(&call.context(), call.parameter(ID)?).await?;
    let remaining = remaining.into_iter().map(Into::into).collect();
    Ok(DoneWith("Administrator removed successfully", RemovedAdministrator { remaining }))
}

async fn link(call: Call, _: Empty) -> Result<Created<AdministratorLink>, Error> {
    let console = Console::of(call.app.runtime()?).await?;
    Ok(Created(console.issue_link(&call.context(), call.parameter(ID)?).await?.into()))
}
