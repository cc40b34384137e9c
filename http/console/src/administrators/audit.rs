//! The audit log of the tenant `console`.

use janua_api::audit::{AuditEvents, AuditQuery, find_in};
use janua_base::ids::UserId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::Error;
use janua_http::input::OptionalJson;
use janua_http::output::Data;
use janua_state::frame::administrator::AdministratorId;

pub(super) fn endpoint() -> Endpoint {
    post("/admin/audit/events", Access::Operator, Limit::Api, find)
        .describes("Find events about administrators, tenants and the cluster, newest first")
        .idempotent()
        .with_recent_login(false)
}

/// The log stores the user of an administrator. Query and response have the administrator's id instead.
async fn find(
    call: Call,
    OptionalJson(mut query): OptionalJson<AuditQuery>,
) -> Result<Data<AuditEvents>, Error> {
    if let Some(Ok(id)) = query.user_id.as_deref().map(str::parse::<AdministratorId>) {
        query.user_id = Some(id.user().to_string());
    }
    let console = call.app.runtime()?.console().await?;
    let mut found = find_in(&call, console.tenant(), query).await?;
    for event in &mut found.events {
        event.user_id = event.user_id.take().map(as_administrator);
    }
    found.names = found.names.into_iter().map(|(id, name)| (as_administrator(id), name)).collect();
    Ok(Data(found))
}

fn as_administrator(id: String) -> String {
    id.parse::<UserId>().map_or(id, |user| AdministratorId::from(user).to_string())
}
